"""Warn at the end of `5spot controller run` of the hosts that stay lent.

A controller that stops gives no host back. Unless another one runs, nothing answers the owners then. The API
server may be down at that time, so a plain Node that cannot be read gets a warning, too.

`rules` is pure, and returns the warnings. `warning` reads the cluster, and logs them. The click command is
`cli/commands/controller.py`.
"""
