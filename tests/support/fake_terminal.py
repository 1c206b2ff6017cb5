"""A fake terminal, for output that differs between a terminal and a pipe."""

import io


class Terminal(io.StringIO):
    def isatty(self) -> bool:
        return True
