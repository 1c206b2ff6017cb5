"""A remedy that `5spot init` prints works as printed."""

import re
import shlex
import subprocess
from datetime import UTC, datetime, timedelta
from pathlib import Path

from fivespot.core.names import CONSENT_LABEL
from tests.cli.floors import Floors, on_floors
from tests.cli.init_runs import add_node, apply, beside, codes, init, names, of_sheet, printed, refusal, says
from tests.cli.running import one_line, run, written
from tests.support import builders
from tests.support.desks import nights, plain_desk


def shell_words(text: str) -> list[str]:
    """Return the arguments into which `sh` splits a pasted text."""
    done = subprocess.run(["sh", "-c", f"printf '%s\\n' {text}"], capture_output=True, text=True, check=True)
    return done.stdout.splitlines()


@on_floors
def test_advised_form_of_nodes_selects_both_words(floors: Floors) -> None:
    add_node(floors, "desk-7", ("row", "a"))
    add_node(floors, "desk-8")
    for typed, meant in {
        "desk-7 desk-8": ["desk-7", "desk-8"],
        "desk-7, desk-8": ["desk-7", "desk-8"],
        "desk-7 ,desk-8": ["desk-7", "desk-8"],
        "row=a desk-8": ["desk-7", "desk-8"],
        "desk-8 row=a": ["desk-7", "desk-8"],
        "role=desk 'row in (a)'": ["desk-7"],
    }.items():
        advised = one_line(floors.run("init --nodes", *shlex.split(typed)).err, "Error").rpartition(": ")[2]
        assert names(floors.run("init", *shell_words(advised)))[1:] == meant, typed


def test_advised_only_survives_the_shell(tmp_path: Path) -> None:
    sheet = 'node,"Don\'t lend\n(1=no)"\na,1\nb,0\n'
    advised = re.findall(r", add (.*)\. Or else", of_sheet(tmp_path, sheet).err)[0]
    assert of_sheet(tmp_path, sheet, *shell_words(advised)).status == 1
    assert names(of_sheet(tmp_path, sheet, *shell_words(advised.replace("VALUE", "0"))))[1:] == ["b"]


def test_advised_calendar_prints_a_schedule(tmp_path: Path) -> None:
    ics = tmp_path / "term.ics"
    lecture = f"DTSTART:{datetime.now(UTC) + timedelta(days=2):%Y%m%d}T090000Z\nDURATION:PT1H"
    ics.write_text(f"BEGIN:VCALENDAR\nBEGIN:VEVENT\n{lecture}\nEND:VEVENT\nEND:VCALENDAR\n")
    file = written(tmp_path, plain_desk("a"))
    (command,) = re.findall("`5spot (.*?)`", of_sheet(tmp_path, "node\na\n", "--schedule", file).err)
    file.write_text(run(*({"FILE": ics, "NAME": "term"}.get(word, word) for word in command.split())).out)
    assert names(of_sheet(tmp_path, "node\na\n", "--schedule", file)) == ["term", "a"]


@on_floors
def test_advice_to_keep_a_schedule_keeps_its_hours(floors: Floors) -> None:
    add_node(floors, "desk-7")
    file = written(floors.kubeconfig.parent, nights(name="timetable", timezone="Asia/Tokyo"))
    apply(floors, beside(floors, "node\ndesk-7\n", "--schedule", file))
    (name,) = re.findall(r"desk-7 \((.*)\); .* --schedule", refusal(beside(floors, "node\ndesk-7\n")))
    ended = beside(floors, "node\ndesk-7\n", f"--schedule={name}")
    assert (names(ended), "OutputDiffers" in codes(ended)) == (["timetable", "desk-7"], False)


def test_advised_column_survives_the_shell(tmp_path: Path) -> None:
    command = (tmp_path, "PC (tag),IP\ndesk-1,192.0.2.1\n", "--column", "name=PC (tag)")
    (advised,) = re.findall("add (--column .*)", of_sheet(*command).err)
    assert names(of_sheet(*command, *shell_words(advised)))[1:] == ["desk-1"]


def test_advised_column_separates_two_labels(tmp_path: Path) -> None:
    command = (tmp_path, "node,büro,buro\na,1,2\n", "--label=buro")
    advice = one_line(of_sheet(*command, "--label=büro").err, "--column KEY=HEADING")
    kept = [] if "instead of its --label" in advice else ["--label=büro"]
    _, machine = printed(of_sheet(*command, *kept, "--column=office=büro"))
    assert machine["metadata"]["labels"] == {"office": "1", "buro": "2"}


def test_column_ssh_secret_ends_its_warning(tmp_path: Path) -> None:
    own_key = {"spec.infrastructureSpec.spec.sshKeyRef": {"name": "desk-9-key"}}
    like = written(tmp_path, builders.changed(builders.scheduled_machine("desk-9"), own_key))
    sheet = "name,address,ssh_secret\na,192.0.2.1,a-key\nb,192.0.2.2,"
    assert says(init(tmp_path, sheet, "--like", like), "HostNameInSpec", "ssh_secret")
    ended = init(tmp_path, f"{sheet}b-key", "--like", like)
    assert ("desk-9" in ended.out, "HostNameInSpec" in codes(ended)) == (False, False)


@on_floors
def test_consent_goes_to_the_cluster_that_was_read(floors: Floors) -> None:
    add_node(floors, "desk-7")
    kubeconfig = floors.kubeconfig.rename(floors.kubeconfig.with_name("my lab"))
    cluster = ["--kubeconfig", str(kubeconfig), "--context", "5spot"]
    for ended in (
        run("init", "--nodes=desk-7", *cluster),
        of_sheet(kubeconfig.parent, "node\ndesk-7\n", *cluster),
    ):
        words = shell_words(one_line(ended.err, "kubectl label"))
        assert words[-5:] == [f"{CONSENT_LABEL}=default", *cluster]
    remote = written(kubeconfig.parent, nights(), plain_desk("a", kubeconfigSecretRef={"name": "far"}))
    ended = of_sheet(kubeconfig.parent, "node\ndesk-7\n", "--like", remote, *cluster)
    assert one_line(ended.err, "kubectl label").endswith(f"{CONSENT_LABEL}=default")
