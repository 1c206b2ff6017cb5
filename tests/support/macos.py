"""Run a command without what Python lacks on macOS: `python -P macos.py MODULE ...` calls its `main`.

This imitates names, files and one limit. The kernel is still Linux.
"""

import errno
import importlib
import os
import re
import resource
import sys
from typing import Any

_LINUX_ONLY = {
    "time": r"CLOCK_(BOOTTIME|TAI)|pthread_getcpuclockid",
    "select": r"epoll|EPOLL.*",
    "socket": r"AF_(NETLINK|PACKET)|NETLINK_.*|SOCK_(NONBLOCK|CLOEXEC)"
    r"|SO_(PEERCRED|PASSCRED|MARK|BINDTODEVICE)|TCP_(KEEPIDLE|USER_TIMEOUT|QUICKACK|CORK|INFO)",
    "signal": r"sigtimedwait|sigwaitinfo|pidfd_send_signal|SIG(RT.*|PWR|POLL)",
    "resource": r"prlimit|RLIMIT_(NICE|RTPRIO|RTTIME|MSGQUEUE|SIGPENDING)",
    "fcntl": r"F_(.ETPIPE_SZ|.*SEAL.*)",
    "os": r"memfd_create|pidfd_open|eventfd.*|setns|unshare|pipe2|splice|copy_file_range|fdatasync|getrandom"
    r"|posix_f(advise|allocate)|.etres.id|.*xattr|sched_.et(affinity|scheduler|param)"
    r"|waitid|O_(PATH|TMPFILE|DIRECT|NOATIME)",
}
_OPEN_MAX = 10240


def _without_proc() -> None:
    def hide(path: Any) -> None:
        if re.match(r"(b')?/(proc|sys)\b", str(path)):
            raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), path)

    def on_event(event: str, arguments: tuple[Any, ...]) -> None:
        if event in ("open", "os.listdir", "os.scandir"):
            hide(arguments[0])

    def stat(path: Any, **options: Any) -> os.stat_result:
        """`stat` has no audit event."""
        hide(path)
        return real_stat(path, **options)

    real_stat, os.stat = os.stat, stat
    for functions in (os.supports_dir_fd, os.supports_fd, os.supports_follow_symlinks):
        functions.add(stat)
    sys.addaudithook(on_event)


def _with_infinite_hard_limit() -> None:
    """Report the limits of open files as on macOS. Print the soft limit that the command sets."""

    def set_limits(_which: int, limits: tuple[int, int]) -> None:
        if limits[0] > _OPEN_MAX:
            raise ValueError("current limit exceeds maximum limit")
        print(f"open files: {limits[0]}", file=sys.stderr)

    resource.getrlimit = lambda _which: (256, sys.maxsize)
    resource.setrlimit = set_limits


if __name__ == "__main__":
    for name, pattern in _LINUX_ONLY.items():
        module = importlib.import_module(name)
        for found in [each for each in vars(module) if re.fullmatch(pattern, each)]:
            delattr(module, found)
    # `socket` has imported it while epoll existed.
    importlib.reload(importlib.import_module("selectors"))
    sys.modules.update(pyroute2=None, psutil=None)
    _without_proc()
    _with_infinite_hard_limit()
    importlib.import_module(sys.argv.pop(1)).main()
