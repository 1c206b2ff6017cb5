"""The index of the decision records."""

import re

from tests.cli.running import ROOT


def test_index_names_each_record_once():
    linked = re.findall(r"\]\((\d{4}-[^)]+)\)", (ROOT / "ADR" / "README.md").read_text())
    assert sorted(linked) == sorted(path.name for path in ROOT.glob("ADR/[0-9]*.md"))
