"""`5spot doctor`: check that the clusters have all that the controller needs, and say how to fix the rest.

It reads the management cluster and the child clusters as the controller does. It writes nothing: the server
stores neither dry runs nor access reviews. Each check returns `Remark`s. A read that fails usually gives
the warning "could not be checked", and the other checks go on.

`rules` is pure, and judges objects. The modules beside it read them, often for the rule of the same name.
Start at `Examination.sections` in `examination`. The click command, `cli/commands/doctor.py`, prints the
sections. The checks that other commands make too are in `cli/shared/health/`.

Three parameters recur:

* `subject` is the title of a check's results.
* `subject_suffix` is appended to that title, to name a child cluster.
* `account` is the namespace and name of the ServiceAccount whose permissions are checked; None for the
  gateway's own user.
"""
