"""`5spot init`: print the manifests of a fleet, from a sheet of hosts or from the Nodes of a cluster.

The *pattern* is one machine with its schedules: built in, or from the file of `--like`. The options change
the pattern, and each host gets a copy of its machine. Standard output has the manifests, and standard error
has the remarks. If the fleet might not be the one that the input describes, nothing is printed (ADR/0073).

`rules` is pure. Of the modules beside it, `options`, `pattern`, `schedule` and `rows` read the command line
and its files, and `cluster` and `existing` read the cluster, which the command never changes. `sheet` and
`nodes` each make the machines of their source, the first with `sheet_schedules`, and `fleet` does the rest.
"""
