"""`5spot init`: print the manifests of a fleet, from a sheet of hosts or from the Nodes of a cluster.

The *pattern* is one machine with its schedules: built in, or from the file of `--like`. The options change
the pattern, and each host gets a copy of its machine. Standard output has the manifests, and standard error
has the remarks. Those on the options and their files are deferred, so that they join the others' groups.

The command only reads the cluster, to learn what an apply of the output would change there (ADR/0073):

* A sheet gives a machine for every chosen row. Warnings name what an apply replaces or duplicates.
* `--nodes` only adds objects, unless `--overwrite` is given.
* The user has not written the built-in (*stock*) schedule, so it never replaces a stored one that is found.

`rules` is pure. Of the modules beside it, `options`, `pattern`, `schedule` and `rows` read the command line
and its files, and `cluster` and `existing` read the cluster. The click command, `cli/commands/init.py`,
builds the pattern. Start there, and go on at `sheet.print_rows` or `nodes.print_machines`.
"""
