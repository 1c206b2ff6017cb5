"""Decide what to do about one machine. All functions are pure.

Start with `decide.py`: an `Observation` goes in, and a `Decision` comes out. Between them, a `context.py` is
built and a `plan.py` is made. Each folder answers one question, and has its wording in a `messages.py`:

* `reading/`: what do the API objects say? It converts them to the parts of an observation.
* `want/`: is the machine wanted, what decides that, and how fast must it leave?
* `reclaim/`: has the owner taken the host back, and until when?
* `node/`: what does its Node need: taints, notice and agent while it is lent, and a drain when it leaves?
* `cluster_api/`: which objects are created (`up/`) or deleted (`down/`), and what have earlier Machines left?
* `plain_node/`: how is a plain Node, that of `spec.node`, opened and closed?
* `status/`: what do the conditions, Events and metrics report?

`ways.py` chooses between `cluster_api/` and `plain_node/`. The other folders and `gate.py` hold for both
ways, and import neither. Only `cluster_api/` deletes a Machine or a Node. `lending.py` says whether a host is
lent, and whether its owner waits; `returned.py` what follows when the owner has it back.
Values that live for one decision are not frozen, for speed.
"""
