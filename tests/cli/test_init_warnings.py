"""What `5spot init` leaves out of a sheet or replaces, it names in a warning, before its advice."""

import contextlib

import pytest

from fivespot.cli.init.rules.columns import program_entries
from fivespot.cli.shared.printing.terminal import escaped_output
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.core.public.remarks import info, warning
from tests.cli.init_runs import init, printed, says, warned
from tests.cli.running import lines, written
from tests.support.fake_terminal import Terminal


def with_columns(folder, headings, cells, *flags):
    return init(folder, f"name,address,{headings}\ndesk-1,192.0.2.1,{cells}\n", *flags)


def test_lists_of_other_languages_are_split():
    for cell in ("[a, b]", "['a', 'b']", '[\n "a",\n "b"\n]', "{a,b}", "('a', 'b',)", '@("a","b")', "'a'; b"):
        assert program_entries(cell) == ["a", "b"], cell
    for cell in ("(sd-pam)", "argv:[x", "train --gpus=0,1", "Baldur's Gate", "[Jj]ava"):
        assert program_entries(cell) == [cell]
    assert program_entries('["run --on=a,b"]') == ["run --on=a,b"]
    for cell in ("[a", "a, b]", "[[a, b]]", "c(a, b)", "killIfCommands: [a, b]", "[argv:a, b"):
        with pytest.raises(ValueError, match="brackets"):
            program_entries(cell)


def test_program_is_read_unless_it_has_another_use(tmp_path):
    done = with_columns(tmp_path, "Program,processor,support", '"[java, blender]",i7,x')
    assert printed(done)[1]["spec"]["killIfCommands"] == ["java", "blender"]
    assert not warned(done)
    for flag in ("--label=program", "--column=course=program"):
        assert (
            "killIfCommands"
            not in printed(with_columns(tmp_path, "program", "physics", flag, "--ignore=program"))[1]["spec"]
        )
    assert "two columns" in with_columns(tmp_path, "program,Program", "a,b").err


def test_unsafe_host_gets_a_warning_before_notes(tmp_path, subtests):
    for headings, cells, flags, code, data in (
        ("Anwendungen", "java", "", "OwnerUnprotected", "desk-1"),
        ("programs", "java\ndesk-2,192.0.2.2", "", "OwnerUnprotected", ": desk-2;"),
        ("programs", "java\n#desk-2,192.0.2.2", "", "NothingSwitchedOff", "may stay lent"),
    ):
        with subtests.test(data):
            ended = with_columns(tmp_path, headings, cells, *flags.split())
            assert says(ended, code, data)
            assert code in warned(ended)
            assert "\n".join(["What needs attention:", *lines(ended.err, "Warning: ")]) in ended.err
    assert not warned(with_columns(tmp_path, "namespace", "West", "-n", "west", "--on-unlock"))


def test_lost_values_of_the_pattern_are_named(tmp_path):
    schedule, machine = printed(with_columns(tmp_path, "programs", "java"))
    like = written(tmp_path, schedule, machine)
    assert not warned(with_columns(tmp_path, "programs", "steam; java", "--like", like))
    machine["spec"] |= {"killSwitch": True, "clusterName": "day", "kubeconfigSecretRef": {"name": "day"}}
    ended = with_columns(tmp_path, "programs", "steam", "--like", written(tmp_path, schedule, machine))
    assert says(ended, "ProgramsReplaced", ": java")
    assert says(ended, "StateNotCopied", "spec.killSwitch")
    assert says(ended, "FieldOfOtherCluster", "spec.kubeconfigSecretRef")


@pytest.mark.parametrize(("no_color", "mark"), [("", "\x1b[33m\x1b[1mWarning: \x1b[0m"), ("1", "Warning: ")])
def test_terminal_colours_only_the_mark(monkeypatch, no_color, mark):
    for name, value in {"COLUMNS": "80", "TERM": "xterm", "NO_COLOR": no_color}.items():
        monkeypatch.setenv(name, value)
    with contextlib.redirect_stderr(Terminal()) as screen, escaped_output():
        RemarkLog().echo([info("Advice", "", "advice"), warning("Control", "", "\x1b[2J")])
    assert screen.getvalue() == f"{mark}\\u001b[2J\nadvice\n"
