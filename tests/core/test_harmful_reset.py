"""`lint` warns if k0smotron would delete another folder than the kubelet's, or leave k0s running.

The expected folders are the results of k0smotron's pattern in Go.
"""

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
STOP = "systemctl stop k0sworker"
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
        ([f"{FLAG}=/home/jürgen/k"], "/home/j", "/home/jürgen/k"),
        ([rf"{FLAG}=/mnt/my\ disk/k"], "/mnt/my", "/mnt/my disk/k"),
        ([f"{FLAG}=/d/'a b'"], "/d/", "/d/a b"),
        ([f"{FLAG}=/old", f"{FLAG}=/k"], "/old", "/k"),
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
    (warning,) = warnings(earlier | {f"{K0S}.args": [f"{FLAG}=/k"]})
    assert warning.field == f"{K0S}.preStartCommands"
    assert "deletes all of /home/;" in warning.words
    assert advised(warning) == {OLD: [STOP, f"{RESET} {FLAG}=/k"]}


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
    leave = ["/usr/local/bin/k0s etcd leave", "systemctl stop k0scontroller", RESET]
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


def test_shared_folder_needs_a_folder_of_its_own_or_commands(subtests):
    for folder in ("/data", "/data2", "/mnt/ssd", "/media/ssd", "/media/ann/films", "/run/media/ann/films"):
        with subtests.test(folder):
            shared = {f"{K0S}.args": [f"{FLAG}={folder}"]}
            (warning,) = warnings(shared)
            assert f"deletes all of {folder}, where the owner may have files" in warning.words
            assert not warnings(shared | advised(warning))


def test_other_resets_are_spared(subtests):
    for changes in [
        {},
        {OLD: None},
        {f"{K0S}.args": [f"{FLAG}=/var/lib/k0s/kubelet"]},
        {f"{K0S}.args": [f"{FLAG}=/var/lib/kubelet"]},
        {f"{K0S}.args": [FLAG, "/var/lib/kubelet/", "--labels=a.b/c=d"]},
        {f"{K0S}.args": [f"{FLAG}=/data/k0s_1-a/."]},
        {f"{K0S}.args": [f'{FLAG}="/home/.k0s/kubelet"']},
        {f"{K0S}.args": [f"{FLAG}=/mnt/ssd/pods"]},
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
