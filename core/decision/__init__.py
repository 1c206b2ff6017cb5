"""Decide what to do about one machine. All functions are pure.

Start with `decide.py`: an `Observation` goes in, and a `Decision` comes out. Between them, a `context.py` is
built and a `plan.py` is made. Each folder answers one question, and has its wording in a `messages.py`:

* `reading/`: what do the API objects say? It converts them to the parts of an observation.
* `want/`: is the machine wanted, what decides that, and how fast must it leave?
* `reclaim/`: has the owner taken the host back, and until when?
* `node/`: what does its Node need: taints, notice and agent while it is lent, and a drain when it leaves?
* `cluster_api/`: which objects are created (`up/`) or deleted (`down/`), and what have earlier Machines left?
* `status/`: what do the conditions, Events and metrics report?

`want/`, `reclaim/` and `node/` hold for any way of lending: they import nothing of `cluster_api/`, and delete
no Machine and no Node. `lending.py` says whether a host is lent, and whether its owner waits.
Values that live for one decision are not frozen, for speed.
"""
