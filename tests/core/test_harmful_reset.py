"""`lint` warns if a reset may delete a folder that does not belong to k0s, or leave k0s running.

The expected folders are the results of k0smotron's pattern in Go.
"""

import itertools
import re
import shlex

import yaml

from fivespot.core.library.fleet import Fleet
from fivespot.core.library.linting import lint
from tests.support.builders import changed, scheduled_machine, time_based

HOST = "spec.infrastructureSpec.spec"
K0S = "spec.bootstrapSpec.spec"
OLD = f"{HOST}.customCleanUpCommands"
V1BETA2 = {"spec.infrastructureSpec.apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2"}
CONTROLLER = {"spec.bootstrapSpec.kind": "K0sControllerConfig"}
FLAG = "--kubelet-root-dir"
CUT = {f"{K0S}.args": [f"{FLAG}=/home/.k0s/kubelet"]}
STOP = "systemctl stop k0sworker || rc-service k0sworker stop || service k0sworker stop"
RESET = "/usr/local/bin/k0s reset"


def warnings(changes):
    fleet = Fleet.from_documents([time_based(), changed(scheduled_machine(), changes)])
    assert not fleet.problems
    return [each for each in lint(fleet) if each.code == "HarmfulReset" and "provisionJob" not in each.field]


def advised(warning):
    line = re.search(f"write `(.*)` in {HOST}", warning.words)[1]
    return {f"{HOST}.{field}": commands for field, commands in yaml.safe_load(line).items()}


def test_cut_path_names_the_deleted_folder_and_commands(subtests):
    for args, deleted, meant in [
        ([f"{FLAG}=/home/.k0s/kubelet"], "/home/", "/home/.k0s/kubelet"),
        (["--debug", FLAG, "/data/k0s-1.34"], "/data/k0s-1", "/data/k0s-1.34"),
        ([f"{FLAG}=/home/jürgen/k0s"], "/home/j", "/home/jürgen/k0s"),
        ([rf"{FLAG}=/mnt/my\ disk/k0s"], "/mnt/my", "/mnt/my disk/k0s"),
        ([f"{FLAG}=/d/'a k0s'"], "/d/", "/d/a k0s"),
        ([f"{FLAG}=/old", f"{FLAG}=/k0s"], "/old", "/k0s"),
    ]:
        with subtests.test(str(args)):
            changes = {f"{K0S}.args": args}
            (warning,) = warnings(changes)
            assert (warning.field, warning.value) == (f"{K0S}.args", meant)
            assert f"deletes all of {deleted};" in warning.words
            stop, reset = advised(warning)[OLD]
            assert (stop, shlex.split(reset)) == (STOP, [*RESET.split(), f"{FLAG}={meant}"])
            assert not warnings(changes | advised(warning))


def test_flag_in_an_earlier_command_wins():
    earlier = {f"{K0S}.preStartCommands": [f"k0s reset {FLAG} /home/.old/k; true"]}
    (warning,) = warnings(earlier | {f"{K0S}.args": [f"{FLAG}=/k0s"]})
    assert warning.field == f"{K0S}.preStartCommands"
    assert "deletes all of /home/;" in warning.words
    assert advised(warning) == {OLD: [STOP, f"{RESET} {FLAG}=/k0s"]}


def test_failed_installation_is_reset_with_the_cut_path():
    (warning,) = warnings({f"{K0S}.args": [f"{FLAG}=/home/.k0s/kubelet", "--labels='a"]})
    assert "deletes all of /home/;" in warning.words


def test_unknown_or_shared_folder_is_left_out_of_the_commands(subtests):
    for args, deleted, reset in [
        ([f"{FLAG}=/data/$(hostname)"], "/data/", RESET),
        ([f"{FLAG}=/home/ann.lee"], "/home/ann", RESET),
        ([f"{FLAG}=/home/.k0s/k", "--data-dir=/data"], "/home/", f"{RESET} {FLAG}=/home/.k0s/k"),
    ]:
        with subtests.test(str(args)):
            changes = {f"{K0S}.args": args}
            (warning,) = warnings(changes)
            assert f"deletes all of {deleted};" in warning.words
            assert advised(warning) == {OLD: [STOP, reset]}
            assert not warnings(changes | advised(warning))


def test_default_folder_does_not_excuse_an_earlier_flag():
    (warning,) = warnings({f"{K0S}.args": [f"{FLAG}=/home/ann/data", f"{FLAG}=/var/lib/k0s/kubelet"]})
    assert f"all of /home/ann/data; k0smotron reads only the first {FLAG};" in warning.words
    assert advised(warning) == {OLD: [STOP, RESET]}


def test_empty_list_gets_the_commands(subtests):
    leave = ["/usr/local/bin/k0s etcd leave", STOP.replace("worker", "controller"), RESET]
    for changes, field, commands in [
        ({}, OLD, [STOP, RESET]),
        (V1BETA2, f"{HOST}.cleanUpCommands", [STOP, RESET]),
        (CUT, OLD, [STOP, f"{RESET} {FLAG}=/home/.k0s/kubelet"]),
        (CONTROLLER, OLD, leave),
    ]:
        with subtests.test(str(changes)):
            (warning,) = warnings(changes | {field: []})
            assert (warning.field, advised(warning)) == (field, {field: commands})
            assert "neither stops nor resets" in warning.words
            assert not warnings(changes | advised(warning))


def test_folder_of_unknown_use_needs_a_name_or_commands(subtests):
    folders = (
        "/data",
        "/raid",
        "/mnt/ssd/pods",
        "/var/lib/k8s",
        "/raid/nik0s",
        "/raid/k0stas",
        "/home/k0s-admin/data",
        "/k0s/../d",
    )
    for flag, folder in itertools.product((FLAG, "--data-dir"), folders):
        with subtests.test(f"{flag}={folder}"):
            unknown = {f"{K0S}.args": [f'{flag}="{folder}"' if "." in folder else f"{flag}={folder}"]}
            (warning,) = warnings(unknown)
            assert (warning.field, warning.value) == (f"{K0S}.args", folder)
            assert advised(warning) == {OLD: [STOP, f"{RESET} {flag}={folder}"]}
            assert not warnings(unknown | advised(warning))


def test_home_or_unknown_path_is_refused_without_a_command(subtests):
    homes = (
        "/",
        "/root",
        "/home",
        "/home/nik0s",
        "/home/k0s/",
        "/export/home/k0s",
        "/k0s/home",
        "/Users/kubelet",
    )
    unknown = ("k0s", "./kubelet", "~/k0s", "$DISK/k0s", "/raid/k0s*", "/{k0s,raid}")
    for flag, folder in itertools.product((FLAG, "--data-dir"), homes + unknown):
        with subtests.test(f"{flag}={folder}"):
            (warning,) = warnings({f"{K0S}.args": [f"{flag}={folder}"]})
            assert f"reset {flag}" not in warning.words


def test_other_runtime_needs_commands():
    socket = {f"{K0S}.args": ["--cri-socket", "remote:/run/c.sock", "--data-dir=/d/k0s"]}
    (warning,) = warnings(socket)
    assert advised(warning) == {OLD: [STOP, f"{RESET} --cri-socket=remote:/run/c.sock --data-dir=/d/k0s"]}
    assert not warnings(socket | advised(warning))


def test_other_resets_are_spared(subtests):
    for changes in [
        {},
        {OLD: None},
        {f"{K0S}.args": [f"{FLAG}=/var/lib/k0s/kubelet"]},
        {f"{K0S}.args": [f"{FLAG}=/var/lib/kubelet"]},
        {f"{K0S}.args": [FLAG, "/var/lib/kubelet/", "--labels=a.b/c=d"]},
        {f"{K0S}.args": [f"{FLAG}=/data/k0s_1-a/."]},
        {f"{K0S}.args": [f'{FLAG}="/home/.k0s/kubelet"']},
        {f"{K0S}.args": [f"{FLAG}=/mnt/K0s/pods"]},
        {f"{K0S}.args": ["--data-dir=/var/lib/k0s/", "--data-dir="]},
        {f"{K0S}.args": ["--data-dir=/raid/k0s-data", f"{FLAG}=/home/ann/kubelet"]},
        {f"{K0S}.args": ['--kubelet-extra-args="-v=1 --data-dir=/d"']},
        {f"{K0S}.args": [f"{FLAG}=/mnt/k0s"]},
        {f"{K0S}.args": [f"{FLAG}=/media/ssd/kubelet"]},
        {f"{K0S}.postStartCommands": [f"echo '{FLAG}=/var/lib/kubelet' >> /etc/flags"]},
        {f"{K0S}.preStartCommands": [f"(k0s reset {FLAG}=/var/lib/kubelet)"]},
        CUT | {OLD: [STOP, f"{RESET} {FLAG}=/home/.k0s/kubelet"]},
        CUT | {f"{HOST}.pool": "desks"},
        CUT | {f"{HOST}.provisionJob": {"sshCommand": "ssh"}},
        {OLD: [], f"{HOST}.pool": "desks"},
        {OLD: [], f"{HOST}.provisionJob": {"sshCommand": "ssh"}},
        CUT | {"spec.infrastructureSpec.kind": "DockerMachine"},
    ]:
        with subtests.test(str(changes)):
            assert not warnings(changes)
