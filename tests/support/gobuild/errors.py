"""The error for programs that are neither installed nor can be built."""


class ProgramsUnavailable(Exception):  # noqa: N818 - a state of the machine
    """The programs are not on this machine, and cannot be built here. The message is one line."""
