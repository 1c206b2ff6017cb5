"""Lend the Node of `spec.node`, which stays registered: open it, close it, and never delete it (ADR/0058).

Start with `plan_for` in `lend.py`. The rules follow from these facts:

* A name in a spec proves nothing. A machine touches only a Node that has consented. If the consent ends
  during a loan, or with a deletion of the Node, the machine still closes and drains it once (`consent.py`).
* The state is on the Node, so it outlasts a lost status. `steps.py` has the patches between the states.
* No reset follows a loan. So each pod counts until its kubelet confirms its end, also on a closed Node
  (`pods.py`).

While only the owner's presence keeps a Node closed, the controller *asks* its agent whether the owner is
away: `question.py` writes the ask, and `owner.py` reads the answer. The agent of a closed Node also watches
while that Node has pods.

| state            | taint `closed` | annotation `lent-since` | the agent     | plan         |
| ---------------- | -------------- | ----------------------- | ------------- | ------------ |
| closed           | yes            |                         | rests         | `closed.py`  |
| asked            | yes            |                         | answers       | `closed.py`  |
| about to open    | yes            | yes                     | scans         | `opening.py` |
| open             |                | yes                     | watches       | `opening.py` |
| being drained    | yes            | yes                     | still watches | `closing.py` |
"""
