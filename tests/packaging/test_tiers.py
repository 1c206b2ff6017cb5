"""The three tiers of tests lose no case, and a release requires them."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from fivespot._version import VERSION
from tests.cli.running import ROOT
from tests.support import provider_crds
from tests.support.shipped import output_of

SAMPLED = "tests/sandbox/test_random_fleets.py"


def collected(*arguments: str, size: str = "") -> str:
    command = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", "--collect-only", "-q", *arguments]
    return output_of(*command, cwd=ROOT, env=os.environ | {"FIVESPOT_SIZE": size})


def selected(*arguments: str, size: str = "") -> set[str]:
    return {line for line in collected(*arguments, size=size).splitlines() if "::" in line}


def test_release_tier_has_the_cases_that_ci_leaves_out() -> None:
    in_ci = selected(SAMPLED, "--tier=fast")
    in_release = selected(SAMPLED, "--tier=release")
    assert len(in_ci) == 4
    assert in_release == selected(SAMPLED, size="full") - in_ci != set()


def test_folder_gets_the_quick_tier_whatever_the_markers() -> None:
    quick = selected("tests/contract", "--tier=quick")
    assert quick == selected("tests/contract", "-m", "slow or not slow")
    assert quick < selected("tests/contract", "--tier=all")


def test_quick_tier_says_what_it_left_out() -> None:
    assert "real servers (make test-slow)" in collected("tests/gitops")


def test_named_file_has_its_slow_tests() -> None:
    assert set() < selected(__file__) < selected(__file__, "tests/gitops")


def test_tests_without_their_crds_are_skipped_even_in_ci(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("FIVESPOT_REQUIRE_LIVE", "1")
    monkeypatch.setenv("FIVESPOT_PROVIDER_CRDS", str(tmp_path))
    with pytest.raises(pytest.skip.Exception, match="has no YAML files"):
        provider_crds.folder(provider_crds.METAL3)


def test_missing_crds_are_named_with_their_remedy(tmp_path: Path) -> None:
    (tmp_path / "metal3").mkdir()
    (tmp_path / "metal3" / "machines.yaml").touch()
    with pytest.raises(AssertionError, match=r"in k0smotron-v1.*tinkerbell.*tests/README.md") as refused:
        output_of("make", "crds", f"FIVESPOT_PROVIDER_CRDS={tmp_path}", cwd=ROOT)
    assert "metal3" not in str(refused.value)


@pytest.mark.parametrize(
    ("ci", "edited", "released"),
    [
        ("true", False, True),
        ("true", True, False),
        ('test "$1" != crds', False, False),
        ('test "$1" != test-release', False, False),
        ("test $# = 1", False, False),
    ],
    ids=["all pass", "not committed", "no CRDs", "test-release fails", "CI fails"],
)
def test_release_requires_every_tier(tmp_path: Path, ci: str, edited: bool, released: bool) -> None:
    for name in ("Makefile", "src/fivespot/_version.py", ".ci/run"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, tmp_path / name)
    (tmp_path / ".ci/run").write_text(f"#!/bin/sh\n{ci}\n")
    steps = yaml.safe_load((ROOT / ".github/workflows/build.yaml").read_text())["jobs"]["release"]["steps"]
    (check,) = (step["run"] for step in steps if "make tag" in step.get("name", ""))
    script = f"""
        git init && git config user.name tests && git config user.email tests@example.org
        git add . && git commit --message first && {"touch new" if edited else "true"} || exit 9
        make tag || git tag v{VERSION}
        {check}
    """
    variables = {"PATH": os.environ["PATH"], "GITHUB_REF_NAME": f"v{VERSION}"}
    done = subprocess.run(["sh", "-c", script], cwd=tmp_path, env=variables, capture_output=True, check=False)
    assert done.returncode == (0 if released else 1), done.stderr


def test_part_is_skipped_only_on_the_commit_that_it_passed(tmp_path: Path) -> None:
    makefile = (ROOT / "Makefile").read_text()
    (tmp_path / "Makefile").write_text(f"{makefile}\nrun-mine:\n\t@echo ran; exit $(STATUS)\n")
    (tmp_path / ".gitignore").write_text("build\n")
    script = """
        git init && git config user.name tests && git config user.email tests@example.org
        git add . && git commit --message first || exit 9
        part() { echo "== $1: $(make test-release-mine PARTS=mine STATUS=$2 | grep -cx ran)"; }
        part fails 1; part passes 0; part again 0
        touch new; part edited 0; part "still edited" 0
        git add . && git commit --message second; part committed 0
    """
    printed = output_of("sh", "-c", script, cwd=tmp_path, env={"PATH": os.environ["PATH"]})
    runs = dict(line[3:].split(": ") for line in printed.splitlines() if line.startswith("== "))
    assert {case for case, count in runs.items() if count == "0"} == {"again"}
    assert len(runs) == 6
