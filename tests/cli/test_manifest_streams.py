"""A script may append the outputs of several commands: kubectl still reads each object."""

import yaml

from tests.cli.calendar_runs import FREEZE
from tests.cli.running import EXAMPLES, run


def test_each_stream_begins_with_a_separator(tmp_path, subtests):
    (tmp_path / "a.ics").write_text(FREEZE)
    (tmp_path / "a.csv").write_text("node\ndesk-1\n")
    for command in (
        ("init", tmp_path / "a.csv"),
        ("calendar", "--ics", tmp_path / "a.ics", "--years=2026", "--name=a"),
        ("migrate", EXAMPLES / "lab.yaml"),
        ("manifests", "--borrower-role"),
        ("crds",),
    ):
        with subtests.test(command[0]):
            text = run(*command).out
            assert text.startswith("---\n")
            assert all(yaml.load_all(text, yaml.CSafeLoader))  # no document is empty


def test_overrides_for_pasting_have_no_separator(tmp_path):
    (tmp_path / "a.ics").write_text(FREEZE)
    text = run("calendar", "--ics", tmp_path / "a.ics", "--years=2026").out
    assert [*yaml.safe_load(f"timezone: UTC\n{text}")] == ["timezone", "overrides"]
