"""What the commands that change a machine share: `kill-switch`, `override` and `reclaim`.

A write that succeeds may still have no effect. A stronger rule may keep the machine out, an outage may keep
the controller from acting (ADR/0071), or the next apply of a manifest may undo the change (ADR/0026). The
results warn of these cases.

`rules` is pure: it computes the patches, and what may overrule them. `machines` reads the selected
machines, runs a command's change on each, checks for outages, and prints the results; start at `change_each`.
The click commands are in `cli/commands/`.
"""
