"""The checks of `5spot doctor`, of which `5spot status` shows some: has the controller all that it needs?

Start at `table`. Each of its rows names a pure rule, and the reads whose results the rule gets. `check` has
the loop that runs rows, and turns a failed read into a remark. `examination` runs it for each command.

The checks read the management cluster and the child clusters as the controller does. They write nothing: the
server stores neither dry runs nor access reviews. No result quotes a refused value, which may be a secret.
"""
