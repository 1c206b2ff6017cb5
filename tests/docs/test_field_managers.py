"""Flux removes what kubectl writes under its own name, so the manual's commands name another (ADR/0026)."""

import re

from tests.cli.running import ROOT
from tests.docs.pages import commands, prose

_WRITES = re.compile(
    r"kubectl .*\b((patch|annotate|label) (.* )?(sm|scheduledmachines?)\b|taint .*/closed:NoSchedule(?!-))"
)
_LASTS = re.compile(r'--field-manager[= ]5spot\b|"finalizers":null')


def test_manuals_kubectl_commands_outlast_flux():
    texts = {page.name: page.read_text() for page in (ROOT / "README.md", *ROOT.glob("docs/*.md"))}
    writes = [
        (page, command)
        for page, text in texts.items()
        for command in (*commands(text), *re.findall("`(kubectl [^`]*)`", prose(text).replace("\n", " ")))
        if _WRITES.search(command)
    ]
    assert {"keeping-out.md", "runbook.md"} <= dict(writes).keys()
    assert [(page, command) for page, command in writes if not _LASTS.search(command)] == []
