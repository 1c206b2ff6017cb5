"""`lint` names what a user's own clean-up commands may miss or delete."""

import yaml

from tests.cli.running import EXAMPLES, one_line, run, written
from tests.support.builders import ABSENT, changed, scheduled_machine, time_based

HOST = "spec.infrastructureSpec.spec"
K0S = "spec.bootstrapSpec.spec"
OLD = "customCleanUpCommands"
STOP = "systemctl stop k0sworker || rc-service k0sworker stop || service k0sworker stop"
RESET = "/usr/local/bin/k0s reset"
ROOT = {f"{HOST}.user": "root"}


def lint(folder, changes, *flags):
    done = run("lint", written(folder, changed(scheduled_machine(), changes)), *flags)
    assert done.status == 0, done.out
    return done


def notes(done):
    return [each for each in done.remarks if each.code.startswith("Reset")]


def said(done):
    return "\n".join(each.words for each in notes(done))


def notes_with_an_edit(done):
    return [each.words for each in notes(done) if each.code != "ResetDeletesFolder"]


def test_own_bare_reset_gets_the_full_path(tmp_path):
    for commands in ([STOP, "k0s reset"], [f"{STOP} && sudo k0s reset"]):
        assert f"write `{RESET}` in {HOST}.{OLD}" in lint(tmp_path, {f"{HOST}.{OLD}": commands}).out


def test_other_hosts_get_no_note(tmp_path, subtests):
    bare = {f"{HOST}.{OLD}": [STOP, "k0s reset"]}
    for changes in [
        {},
        {f"{K0S}.args": ["--data-dir=/d/k0s"]},
        bare | {f"{HOST}.useSudo": False},
        bare | {f"{HOST}.user": "root"},
        bare | {f"{HOST}.user": ABSENT},
        bare | {f"{HOST}.pool": "desks"},
        {f"{HOST}.provisionJob": {"sshCommand": "ssh"}},
        {f"{HOST}.{OLD}": ["/opt/clean-up"]},
        {f"{HOST}.{OLD}": ["PATH=/usr/local/bin:$PATH k0s reset"]},
        bare | {f"{K0S}.k0sInstallDir": "/usr/bin/"},
        {"spec.bootstrapSpec.kind": "KubeadmConfig"},
        {"spec.infrastructureSpec.kind": "DockerMachine"},
    ]:
        with subtests.test(str(changes)):
            assert "ResetMayFail" not in lint(tmp_path, changes).codes()


def test_pool_with_moved_folders_gets_a_note(tmp_path, subtests):
    for arg, has_note in [
        ("--kubelet-root-dir=/var/lib/k8s", True),
        ("--data-dir=/raid", True),
        ("--data-dir=/raid/k0s", True),
        ("--kubelet-root-dir=/raid/kubelet", False),
    ]:
        with subtests.test(arg):
            done = lint(tmp_path, {f"{HOST}.pool": "desks", f"{K0S}.args": [arg]})
            assert ("ResetMayFail" in done.codes()) == has_note


def test_shipped_examples_get_no_note():
    assert "ResetMayFail" not in run("lint", EXAMPLES).codes()


def test_fleet_with_sudo_gets_no_note(tmp_path):
    sheet = tmp_path / "hosts.csv"
    sheet.write_text("name,address,ssh_user\na,10.0.0.1,ops\nb,10.0.0.2,root\n")
    done = run("init", sheet, "--cluster", "night")
    linted = run("lint", "--strict", written(tmp_path, *yaml.safe_load_all(done.out)))
    assert (notes(done), linted.status, notes(linted)) == ([], 0, [])


def test_own_reset_gets_the_flag_that_it_lacks(tmp_path):
    for flag in ("--data-dir", "--kubelet-root-dir", "--cri-socket"):
        done = lint(tmp_path, {f"{K0S}.args": [f"{flag}=/k0s"], f"{HOST}.{OLD}": [STOP, RESET]})
        assert f"write `{RESET} {flag}=/k0s` in {HOST}.{OLD}" in said(done)


def test_folder_that_the_shell_expands_is_not_copied(tmp_path):
    done = lint(
        tmp_path, ROOT | {f"{K0S}.args": ["--data-dir=/d/$(hostname -s)"], f"{HOST}.{OLD}": [STOP, RESET]}
    )
    assert "with the same --data-dir as in" in said(done)
    assert "/d/" not in said(done)


def test_reset_that_needs_no_flag_gets_no_note(tmp_path, subtests):
    for arg, commands in [
        ("--data-dir=/var/lib/k0s/", []),
        ("--data-dir=", []),
        ("--data-dir='/d", []),
        ("--kubelet-root-dir=/kubelet", []),
        ("--kubelet-root-dir='/var/lib/k0s/kubelet'", []),
        ("--kubelet-root-dir=/scratch", [STOP, "/opt/clean-up-k0s"]),
        ('--kubelet-extra-args="-v=1 --data-dir=/d"', []),
        ("--data-dir=/d", [STOP, "/opt/clean-up-k0s"]),
        ("--data-dir=/d/k0s", [STOP, "k0s reset --data-dir /d/k0s"]),
    ]:
        with subtests.test(f"{arg} {commands}"):
            changes = ROOT | {f"{K0S}.args": [arg], f"{HOST}.{OLD}": commands or None}
            assert not notes(lint(tmp_path, changes))


def test_shared_folder_gets_no_command_that_deletes_it(tmp_path):
    for folder in ("/", ".", "/home/", "/home/ann", "/data"):
        words = said(
            lint(tmp_path, ROOT | {f"{K0S}.args": [f"--data-dir={folder}"], f"{HOST}.{OLD}": [STOP, RESET]})
        )
        assert (RESET in words, "a folder that only k0s uses" in words) == (False, True)


def test_folder_that_a_reset_empties_is_a_note(tmp_path, subtests):
    for arg, commands, folder in [
        ("--kubelet-root-dir=/scratch", [STOP, f"{RESET} --kubelet-root-dir /scratch"], "/scratch"),
        ("--data-dir=/mnt/ssd/lent", [STOP, f"{RESET} --data-dir=/mnt/ssd/lent"], "/mnt/ssd/lent"),
        ("--data-dir=/d/k0s", [STOP, f"{RESET} --data-dir=/d/k0s/../ssd"], "/d/k0s/../ssd"),
        ("--data-dir=$DISK", [STOP, f"{RESET} --data-dir=$DISK"], "the folder of --data-dir"),
    ]:
        with subtests.test(f"{arg} {commands}"):
            done = lint(tmp_path, ROOT | {f"{K0S}.args": [arg], f"{HOST}.{OLD}": commands})
            note = done.remark("ResetDeletesFolder").words
            assert f"each reset deletes all of {folder};" in note
            subfolder = note.partition("append ")[2].split()[0]
            followed = {f"{HOST}.{OLD}": [STOP, commands[1] + subfolder]}
            assert not notes(lint(tmp_path, ROOT | {f"{K0S}.args": [arg + subfolder]} | followed))


def test_folder_of_k0s_or_with_other_advice_gets_no_such_note(tmp_path, subtests):
    for arg, commands in [
        ("--kubelet-root-dir=/mnt/ssd/kubelet", None),
        ("--kubelet-root-dir=/mnt/K0s/pods", None),
        ("--kubelet-root-dir=/scratch", None),
        ("--kubelet-root-dir=/mnt/ssd/.pods", None),
        ("--data-dir=/mnt/ssd", None),
        ("--cri-socket=remote:/run/c.sock", [STOP, f"{RESET} --cri-socket=remote:/run/c.sock"]),
    ]:
        with subtests.test(f"{arg} {commands}"):
            assert (
                "ResetDeletesFolder"
                not in lint(tmp_path, {f"{K0S}.args": [arg], f"{HOST}.{OLD}": commands}).codes()
            )


def test_commands_without_k0s_get_its_stop_and_reset(tmp_path, subtests):
    logs = ["rm -rf /var/log/pods"]
    controller = ["/usr/local/bin/k0s etcd leave", STOP.replace("worker", "controller"), RESET]
    for changes, commands, added in [
        ({}, logs, [STOP, RESET]),
        ({}, ["rm -f /etc/k0s.token", "/opt/k0s-clean-up"], [STOP, RESET]),
        ({}, ["systemctl disable k0sworker", "systemctl enable --now k0sworker"], [STOP, RESET]),
        ({}, ["systemctl stop cron; systemctl status k0sworker", "pkill k0s"], [STOP, RESET]),
        ({}, ["systemctl stop k0scontroller"], [STOP, RESET]),
        ({f"{K0S}.args": ["--data-dir=/d/k0s"]}, logs, [STOP, f"{RESET} --data-dir=/d/k0s"]),
        ({f"{K0S}.args": ["--data-dir=/home"]}, logs, [STOP, RESET]),
        ({"spec.bootstrapSpec.kind": "K0sControllerConfig"}, logs, controller),
    ]:
        with subtests.test(f"{changes} {commands}"):
            done = lint(tmp_path, changes | {f"{HOST}.{OLD}": commands})
            items = done.remark("ResetMayNotStop").remedy.split("`")[1]
            assert yaml.safe_load(f"[{items}]") == added
            assert (
                "ResetMayNotStop" not in lint(tmp_path, changes | {f"{HOST}.{OLD}": added + commands}).codes()
            )


def test_reset_before_any_stop_gets_the_stop(tmp_path, subtests):
    for commands in ([RESET], [RESET, STOP], [f"{RESET} && {STOP}"], [f"{RESET} --data-dir=/home"]):
        with subtests.test(str(commands)):
            done = lint(tmp_path, {f"{HOST}.{OLD}": commands})
            note = done.remark("ResetMayNotStop").words
            added = yaml.safe_load(f"[{note.split('`')[1]}]")
            followed = lint(tmp_path, {f"{HOST}.{OLD}": added + commands})
            assert added == [STOP]
            assert notes_with_an_edit(done) == [note, *notes_with_an_edit(followed)]


def test_commands_that_stop_k0s_get_no_such_note(tmp_path, subtests):
    for commands in (
        None,
        [],
        [STOP],
        ["sudo /bin/systemctl -q stop cron 'k0sworker.service' || true", RESET],
        ["systemctl disable --now k0sworker", RESET],
        ["systemctl stop 'k0s*'", RESET],
        ["rc-service k0sworker stop", RESET],
        [f'"/usr/local/bin/k0s" stop; {RESET}'],
        ["rm -r /var/log/pods && k0s stop"],
        ["rm /a", STOP],
    ):
        with subtests.test(str(commands)):
            assert "ResetMayNotStop" not in lint(tmp_path, {f"{HOST}.{OLD}": commands}).codes()


def test_diff_and_sandbox_name_a_refused_reset(tmp_path):
    harmful = changed(scheduled_machine(), {f"{K0S}.args": ["--kubelet-root-dir=/data"]})
    for folder in ("old", "new"):
        (tmp_path / folder).mkdir()
    old = written(tmp_path / "old", time_based(), scheduled_machine())
    new = written(tmp_path / "new", time_based(), harmful)
    assert run("diff", old, new).codes() == ["HarmfulReset"]
    done = run("sandbox", new, "--for", "1m")
    assert (done.status, "Every machine did" in done.out) == (1, False)


def test_init_warns_of_a_harmful_reset_in_its_pattern(tmp_path):
    sheet = tmp_path / "hosts.csv"
    sheet.write_text("name,address\na,10.0.0.1\nb,10.0.0.2\n")
    like = written(tmp_path, changed(scheduled_machine(), {f"{K0S}.args": ["--kubelet-root-dir=/home/.k/k"]}))
    done = run("init", sheet, "--like", like)
    assert done.status == 0
    assert one_line(done.err, "--kubelet-root-dir").startswith("Warning: a, b: ")
