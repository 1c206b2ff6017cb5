"""Find or build the programs of CI's live tiers. Otherwise all test workers would wait for one build."""

import os
import sys
from importlib import import_module

from tests.conftest import pytest_plugins
from tests.support.gobuild.errors import ProgramsUnavailable
from tests.support.gobuild.programs import EVERY

for plugin in pytest_plugins:
    import_module(plugin)

unavailable = False
for programs in (it for it in EVERY if it.in_ci):
    try:
        programs.find(programs.report)
    except ProgramsUnavailable as reason:
        unavailable = True
        print(f"NOT RUN: every test {programs.how} {programs.what}: {reason}", file=sys.stderr)
sys.exit(unavailable and os.environ.get("FIVESPOT_REQUIRE_LIVE") == "1")
