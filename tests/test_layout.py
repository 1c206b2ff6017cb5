"""A test file can be edited, moved or deleted without a look at the others."""

import re
from pathlib import Path

TESTS = Path(__file__).parent
IMPORT = re.compile(r"^ *(?:from (?:tests|\.)\S* import (?:\([^)]*\)|.*)|import tests.*)", re.MULTILINE)


def test_no_module_imports_from_a_test_file() -> None:
    paths = list(TESTS.rglob("*.py"))
    test_files = {path.stem for path in paths if path.stem.startswith("test_")}
    found = [
        f"{path.relative_to(TESTS)}: {statement}"
        for path in paths
        for statement in IMPORT.findall(path.read_text())
        if not test_files.isdisjoint(re.findall(r"\w+", statement))
    ]
    assert not found, "move what they share to a module that is named for its job"
