"""Decide what to do about one machine. All functions are pure.

Start with `decide.py`: an `Observation` goes in, and a `Decision` comes out. Between them, it builds a
context (`context.py`), makes a plan (`plan.py`), and derives the status. A decision has no state of its own:
the caller passes the time, and all that it has read or remembers. ARCHITECTURE.md follows a night and a
reclaim through this package.

Each folder answers one question, and has its wording, if any, in a `messages.py`:

* `reading/`: what do the API objects say? It converts them to the parts of an observation.
* `want/`: is the machine wanted, what decides that, and how fast must it leave?
* `owner/`: why does the owner have the host, and until when?
* `reclaim/`: what does the owner's request start, and how is its hold stored?
* `node/`: what does its Node need: taints, notice and agent while it is lent, and a drain when it leaves?
* `cluster_api/`: which objects are created (`up/`) or deleted (`down/`), and what have earlier Machines left?
* `plain_node/`: how is a plain Node, that of `spec.node`, opened and closed?
* `status/`: what do the conditions, Events and metrics report? `phase.py` derives the phase.
* `record/`: how long was the host offered and lent, and where did the rest go?

`ways.py` chooses between `cluster_api/` and `plain_node/`. The other folders and `gate.py` hold for both
ways. They import neither. Only `cluster_api/` deletes a Machine or a Node. `lending.py` says whether a host
is lent, and whether its owner waits; `returned.py` what follows when the owner has it back.

Values that live for one decision are not frozen, for speed.
"""
