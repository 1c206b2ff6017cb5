"""Import another party's package without the dependencies that we never make it use (PEP 810)."""

import sys
from collections.abc import Collection, Iterator
from contextlib import contextmanager


@contextmanager
def lazy_dependencies(package: str, dependencies: Collection[str]) -> Iterator[None]:
    """Let the modules of `package` that the block imports load these packages only at their first use.

    Python has one mode and one filter for all threads. The filter keeps every other import eager during the
    block, and both are restored after it.
    """

    def is_lazy(importer: str | None, imported: str, _names: tuple[str, ...] | None) -> bool:
        return (importer or "").partition(".")[0] == package and imported.partition(".")[0] in dependencies

    previous_mode = sys.get_lazy_imports()
    previous_filter = sys.get_lazy_imports_filter()
    sys.set_lazy_imports_filter(is_lazy)
    sys.set_lazy_imports("all")
    try:
        yield
    finally:
        sys.set_lazy_imports(previous_mode)
        sys.set_lazy_imports_filter(previous_filter)
