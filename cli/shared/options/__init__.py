"""Options and arguments that several commands share.

Most are decorators. A decorator adds a group of options, checks them, and gives the command one value for the
group: `cluster_options` gives it `cluster` instead of `kubeconfig` and `context`. An invalid value is a usage
error. `instants.py` and `objects.py` have the parameter types for times and for names.
"""
