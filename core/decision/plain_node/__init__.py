"""Lend the Node of `spec.node`, which stays registered: open it, close it, and never delete it (ADR/0058).

The state is on the Node, so it outlasts a lost status. `steps.py` has the patches between the states,
and `pods.py` the rules for the pods that a closed Node still has. A closed Node is asked while only
the owner's presence keeps it closed: `question.py` and `owner.py`.
Its agent also watches while it has pods.

| state            | taint `closed` | annotation `lent-since` | the agent     | plan         |
| ---------------- | -------------- | ----------------------- | ------------- | ------------ |
| closed           | yes            |                         | rests         | `closed.py`  |
| asked            | yes            |                         | answers       | `closed.py`  |
| about to open    | yes            | yes                     | scans         | `opening.py` |
| open             |                | yes                     | watches       | `opening.py` |
| being drained    | yes            | yes                     | still watches | `closing.py` |
"""
