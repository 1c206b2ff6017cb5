"""Errors of a control plane and of kubectl."""


class ControlPlaneFailed(Exception):  # noqa: N818 - a state of the machine
    """A program of the control plane failed. The message ends with the tail of its log."""


class KubectlFailed(Exception):  # noqa: N818 - as above
    """kubectl exited with an error; `stderr` is its error output."""

    def __init__(self, command: str, stderr: str) -> None:
        super().__init__(f"{command}\n{stderr.strip()}")
        self.stderr = stderr
