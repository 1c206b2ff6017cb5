"""What `5spot manifests` and `5spot systemd` print, and the roles for people.

The manifests are the files of deploy/, with an operator's settings applied. The controller runs as a
Deployment, as a systemd service, or in a terminal as a trial, and each way needs other objects of these.

`rules` is pure; start at `rules.settings`.
`needed_role` surrounds the other commands, to name the role that a refused user lacks. The click commands
are `cli/commands/manifests.py` and `systemd.py`.
"""
