"""The links, manifests and commands of all pages."""

import re
import shlex
import shutil
from pathlib import Path

import pytest
import yaml

from fivespot.agent.main import cli as agent
from fivespot.cli.main import cli
from fivespot.core import Fleet
from tests.cli.running import EXAMPLES, ROOT, run
from tests.docs.command_lines import parse
from tests.docs.command_reference import command_reference
from tests.docs.pages import PAGES, anchor_of, blocks, commands, prose
from tests.support.desks import nights

INDEX = ROOT / "docs" / "README.md"
PROGRAMS = {"5spot": cli, "5spot-agent": agent}
OFFLINE = {"init", "lint", "simulate", "explain", "diff", "calendar", "crds", "manifests", "migrate"}


def links(page):
    for target in re.findall(r"\]\(([^)\s]+)\)", prose(page.read_text())):
        if "://" not in target:
            path, _, anchor = target.partition("#")
            yield (page.parent / path).resolve() if path else page, anchor


def anchors(page):
    return set(map(anchor_of, re.findall(r"^#+ (.*)", prose(page.read_text()), re.MULTILINE)))


def section_at(page, anchor):
    """Return the section that a link opens. Without an anchor, that is the text above the first section."""
    top, *sections = re.split(r"(?m)^##+ ", page.read_text())
    if not anchor:
        return top
    (found,) = (text for text in sections if anchor_of(text.partition("\n")[0]) == anchor)
    return found


def simple_commands(page):
    """Yield the words of each command of each pipeline, and the file that its output goes to."""
    for line in commands(page.read_text()):
        line = re.sub(r"\s2>\S+|<<.*", "", line)  # noqa: PLW2901
        lexer, words = shlex.shlex(line, posix=True, punctuation_chars=True), []
        lexer.whitespace_split = True
        for word in (tokens := iter([*lexer, ";"])):
            if word.strip("|&;<>()"):
                words += [word] if words or not re.match(r"sudo$|\w+=", word) else []
            elif words:
                yield words, next(tokens) if word == ">" else None
                words = []


def test_links_and_paths_lead_somewhere():
    broken = []
    for page in PAGES:
        broken += [
            (page.name, to.name, anchor)
            for to, anchor in links(page)
            if not to.exists() or (anchor and anchor not in anchors(to))
        ]
        paths = re.findall(
            r"(?<![\w/.-])(?:core|adapters|cli|agent|deploy|tests|docs|ADR)/[\w./-]*\w", page.read_text()
        )
        broken += [(page.name, path) for path in paths if not any(ROOT.glob(f"{path}*"))]
    assert broken == []


def test_pages_that_the_product_names_exist():
    """Messages, help, alerts and the comments in code and manifests."""
    named = {
        found
        for folder in ("core", "adapters", "cli", "agent", "deploy", "src")
        for file in (ROOT / folder).rglob("*")
        if file.is_file() and file.suffix != ".pyc"
        for found in re.findall(r"\bdocs/([\w-]+\.md)(?:#([\w-]+))?", file.read_text(errors="replace"))
    }
    assert {("owners.md", ""), ("runbook.md", "fivespotdrainblocked")} <= named
    docs = ROOT / "docs"
    assert {name for name, _ in named if not (docs / name).exists()} == set()
    assert {(name, anchor) for name, anchor in named if anchor not in {"", *anchors(docs / name)}} == set()


@pytest.mark.parametrize(
    ("task", "answer"),
    [
        ("lend one host", "5spot init --nodes"),
        ("run a lab from week to week", "sh fleet.sh | kubectl apply"),
        ("end the trial", "5spot uninstall --yes"),
        ("keep a floor out tonight", "5spot override -l floor=2 off --until"),
        ("write a Job that survives", "podFailurePolicy"),
        ("find why a host is out", "5spot explain"),
        ("upgrade", "pipx install --force"),
        ("roll back", "helm rollback"),
    ],
)
def test_index_links_a_task_to_its_answer(task, answer):
    (target,) = re.findall(rf"\[{task}\]\((.*?)\)", INDEX.read_text())
    path, _, anchor = target.partition("#")
    assert answer in section_at(INDEX.parent / path, anchor)


def test_index_leads_to_every_page():
    assert set(ROOT.glob("docs/*.md")) - {INDEX} <= {to for to, _ in links(INDEX)}


def test_reference_of_commands_is_up_to_date():
    assert (ROOT / "docs" / "commands.md").read_text() == command_reference(), "run `make generate`"


def test_cluster_would_accept_the_manifests():
    for page in PAGES:
        for block in blocks(page.read_text(), "yaml"):
            whole = [
                one
                for one in yaml.safe_load_all(block)
                if isinstance(one, dict) and {"kind", "metadata"} <= set(one)
            ]
            assert Fleet.from_documents(whole, strict=False).problems == (), page.name


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "page", [page for page in PAGES if commands(page.read_text())], ids=lambda page: page.name
)
def test_commands_run_or_at_least_parse(page, tmp_path, monkeypatch):
    """A command runs if it needs no cluster, and if its files are the examples or come from the manual."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    # A copy, because some commands write there.
    shutil.copytree(ROOT / "deploy", "deploy", symlinks=True)
    Path("fleet.yaml").write_text((EXAMPLES / "trading-floor.yaml").read_text())
    Path("fleet").mkdir()
    Path("fleet/fleet.yaml").symlink_to(tmp_path / "fleet.yaml")
    sheets = blocks((ROOT / "docs" / "fleet.md").read_text(), "csv")
    for name, sheet in zip(("lab.csv", "desks.csv", "hosts.csv"), sheets, strict=True):
        Path(name).write_text(sheet)
    Path("freeze.yaml").write_text(*blocks((ROOT / "docs" / "fleet.md").read_text(), "yaml"))
    Path("schedules").mkdir()
    Path("schedules/all.yaml").write_text(
        yaml.safe_dump_all(nights(name=name) for name in ("g12", "no-exam"))
    )
    targets = re.findall(r"^([\w-]+):", (ROOT / "Makefile").read_text(), re.MULTILINE)
    for (program, *words), output in simple_commands(page):
        if program == "make":
            assert {word for word in words if "=" not in word} <= set(targets)
        if program not in PROGRAMS or not words:
            continue
        files = parse(PROGRAMS[program], words)
        needs_cluster = "--nodes" in words or len(files) < {"explain": 1, "diff": 2}.get(words[0], 0)
        if words[0] in OFFLINE and not needs_cluster and all(Path(file).exists() for file in files):
            done = run(*words)
            assert done.status == 0 or (words[0], done.status) == ("diff", 1), (words, done.out, done.err)
            if output:
                Path(Path(output).name).write_text(done.out)
