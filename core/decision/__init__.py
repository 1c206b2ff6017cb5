"""Decide what to do about one machine. All functions are pure.

Start with `decide` in `decide.py`. It takes an `Observation` and returns a `Decision`: the new status, actions, Events, and when to
requeue the machine. It uses:

* `verdict.py`: the provider's answer; `override.py`: the user's override; `reclaim.py`: the owner's request
* `target.py`: whether the machine is wanted, what decides that, and how fast it must leave
* `ownership.py`, `nodes.py`: which objects and which Node are the machine's
* `context.py`: all of this in one value
* `up/`: create the machine and keep it up to date; `down/`: remove it; `leftovers/`: what an earlier Machine has left
* `phase.py`, `status/`: the phase, the conditions and Events
* `messages.py`: the wording of conditions and Events

Around `decide`: `reading/` converts API objects to the parts of an observation, `needs.py` says which to read, and `memory.py`
carries an `outcome.py` to the next one. `caps.py` and `urgency.py` order the machines that wait.
"""
