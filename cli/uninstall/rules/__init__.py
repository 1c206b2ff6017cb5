"""The rules of `uninstall`, as pure functions.

`deletions` decides which hosts go back, and `refusals` when the command must not begin. `machine_deletion`
says what stays of a machine, and `node_cleanup` what `--open-nodes` removes from a Node.
"""
