"""`5spot-agent match` names each entry that matches nothing, and shows what runs instead."""

import json
import os
import sys
from pathlib import Path

import pytest

from tests.adapters.node.started import fake_process, running, unique
from tests.agent.running import command, in_process


@pytest.fixture
def proc(tmp_path: Path) -> Path:
    root = tmp_path / "proc"
    fake_process(root, 1, comm=b"init", argv=[b"init"], exe="/sbin/init", uid=0, mebibytes=900)
    fake_process(root, 5, comm=b"java", argv=[b"java", b"ij.ImageJ"], exe="/bin/java", mebibytes=60)
    fake_process(root, 6, comm=b"xstata-mp", argv=[b"xstata-mp"], exe="/opt/\x1b/xstata-mp", mebibytes=300)
    fake_process(root, 7, comm=b"perl", argv=[b"perl", b"-e", b"secret"], exe="/bin/perl")
    return root


def notes(proc, *entries):
    """Return the output from its first note on."""
    done = in_process("match", "--proc-root", proc, *(f"--program={entry}" for entry in entries))
    assert (done.returncode, done.stderr) == (0, "")
    return "".join(done.stdout.partition("Note: ")[1:])


def test_missed_entry_is_named_beside_the_programs(proc):
    first, calming, _, *table = notes(proc, "stata", "java", "Image J").splitlines()
    assert first == "Note: no running program matches 'stata', 'Image J'."
    assert "Rscript" in calming
    assert [" ".join(row.split()) for row in table] == [
        "ENTRY MEMORY EXECUTABLE REMARK",
        "xstata-mp 300 MiB /opt/\\x1b/xstata-mp",
        "ij.ImageJ 60 MiB /bin/java",
        "perl 1 MiB /bin/perl too wide: an interpreter, so write your script's name",
        "init 900 MiB /sbin/init system account",
    ]


def test_program_of_unknown_size_comes_last(proc):
    (proc / "6" / "status").unlink()  # as if the process had just ended
    assert notes(proc, "stata").splitlines()[-1].split() == ["xstata-mp", "unknown", "/opt/\\x1b/xstata-mp"]


def test_entries_that_fire_for_one_process_get_no_note(proc):
    assert notes(proc, "java", "ij.ImageJ", "exact:java", "except:GradleDaemon") == ""


def test_program_that_an_entry_names_is_not_shown(proc):
    assert "ImageJ" not in notes(proc, "nocase:imagej", "GNU Octave")


def test_entry_is_tried_alone_with_the_exceptions(proc):
    first, *rest = notes(proc, "xstata", "exact:xstata", "java", "except:ImageJ").splitlines()
    assert first == "Note: no running program matches 'java', 'exact:xstata'."
    assert "java" not in "".join(rest)


def test_argument_that_names_no_file_is_not_shown(proc):
    fake_process(proc, 8, comm=b"python3", argv=[b"python3", b"/no/secret"], exe="/bin/python3")
    shown = notes(proc, "stata")
    assert ("  python3  " in shown, "secret" in shown) == (True, False)


def test_entries_of_a_file_are_named_as_written(proc, tmp_path):
    (tmp_path / "list").write_text('match_commands = ["JAVA", "GIMP"]\nignore_case = true\n')
    done = in_process("match", "--proc-root", proc, "--config", tmp_path / "list", "-o", "json")
    assert json.loads(done.stdout)["notes"][0].startswith("no running program matches 'GIMP'.\n")


def test_unknown_prefix_before_a_path_gets_its_advice(proc):
    assert 'write "/bin/perl"' in notes(proc, "cmd: /bin/perl")
    assert 'write "except:/bin/"' in notes(proc, "perl", "except:cmd: /bin/")
    assert "may never match" not in notes(proc, "argv:cmd: /bin/perl")


def test_prefix_after_argv_gets_the_right_order(proc):
    assert "Write 'nocase:argv:imagej' instead" in notes(proc, "argv:nocase:imagej")


@pytest.mark.quick(0)
def test_real_script_is_shown_with_its_memory(tmp_path):
    script = tmp_path / unique()
    script.write_text("import sys\nheld = b'x' * 2**28\nopen(sys.argv[1], 'w').close()\nsys.stdin.read()\n")
    ready = tmp_path / "ready"
    os.mkfifo(ready)
    with running([sys.executable, script, ready, "--token=secret"]) as pid:
        ready.read_text()
        # A folder with only this process: other programs of this computer may be larger.
        (tmp_path / "proc").mkdir()
        (tmp_path / "proc" / str(pid)).symlink_to(f"/proc/{pid}")
        done = command("match", "--proc-root", tmp_path / "proc", "--program", "My Solver 3")
    entry, mebibytes, *_ = done.stdout.splitlines()[-1].split()
    assert (entry, int(mebibytes) >= 256, "secret" in done.stdout) == (script.name, True, False)
