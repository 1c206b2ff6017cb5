"""The `5spot` command. Start at `main.py`, which lists the commands and turns errors into exit statuses.

It has three floors, and each imports only from those below it:

* `commands/` has each command's click function, with its options and its help. A small command needs no more.
* A folder with the command's name, such as `doctor/`, has its reads and its output. No such folder imports
  another.
* `shared/` has what several commands, or the library, need.

On both lower floors, a `rules` package or module is pure: it imports no I/O, no clock and no client. The
logic behind `simulate`, `explain`, `lint` and `history` is public, so it is in `fivespot.core.library`.
"""
