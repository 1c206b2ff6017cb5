"""No loan begins with a harmful or incomplete reset, and that of a running loan is corrected."""

import attrs
import pytest

from fivespot.core.decision.actions import Create, Part, Role, SetCleanUpCommands, actions_in
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.observation import Failure, HostAccess, StepKind
from fivespot.core.decision.reading import read_dependent
from tests.model.observations import (
    CACHED,
    GONE,
    NOW,
    UNREADABLE,
    at_rest,
    bootstrap,
    cluster,
    condition,
    deleted,
    down,
    events,
    infrastructure,
    kinds,
    look,
    machine,
    node,
    provider,
    reason,
    reporting,
    requested,
    standing,
    with_spec,
    young_capi,
)

FLAG = "--kubelet-root-dir"
CUT = {"args": [f"{FLAG}=/home/.k0s/kubelet"]}
JOB = {"provisionJob": {"sshCommand": "ssh"}}
STOP = "systemctl stop k0sworker || rc-service k0sworker stop || service k0sworker stop"
RESET = "/usr/local/bin/k0s reset"
SUDO = {"user": "ops", "useSudo": True}
POOL = {"pool": "desks"}
COMMANDS = "customCleanUpCommands"


def spec(installation=None, host=None, *, kind="K0sWorkerConfig", provider_kind="RemoteMachine"):
    return {
        "bootstrapSpec": {
            "apiVersion": "bootstrap.cluster.x-k8s.io/v1beta1",
            "kind": kind,
            "spec": installation or {},
        },
        "infrastructureSpec": {
            "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta1",
            "kind": provider_kind,
            "spec": {"address": "192.0.2.7", **(host or {})},
        },
    }


def lent(began_with, edited_to=None):
    """Return a running loan whose objects were created from a spec."""
    k0s, remote = (read_dependent({**each, "metadata": {"name": "x"}}) for each in began_with.values())
    return at_rest(
        standing(
            machine(**(edited_to or began_with)),
            bootstrap=reporting(bootstrap(kind=k0s.kind), installation=k0s.installation),
            infrastructure=reporting(infrastructure(), host=remote.host, clean_up=remote.clean_up, done=True),
        )
    )


def corrections(obs):
    return [it.commands for it in actions_in(look(obs).groups) if isinstance(it, SetCleanUpCommands)]


HARMFUL = {
    "cut folder": (spec(CUT), "spec.bootstrapSpec.spec.args"),
    "shared folder": (spec({"args": [f"{FLAG}=/data"]}), "spec.bootstrapSpec.spec.args"),
    "unlisted folder": (spec({"args": [f"{FLAG}=/raid"]}), "spec.bootstrapSpec.spec.args"),
    "unknown data": (spec({"args": ["--data-dir=/raid"]}), "spec.bootstrapSpec.spec.args"),
    "other runtime": (spec({"args": ["--cri-socket=remote:/run/k0s.sock"]}), "spec.bootstrapSpec.spec.args"),
    "empty list": (spec(host={COMMANDS: []}), COMMANDS),
    "job": (spec(host=JOB), "provisionJob"),
    "kubeadm": (spec(kind="KubeadmConfig"), COMMANDS),
}
HARMLESS = {
    "default": spec(),
    "own folder": spec({"args": [f"{FLAG}=/data/kubelet"]}),
    "own commands": spec({"args": [f"{FLAG}=/data"]}, {COMMANDS: [STOP, f"{RESET} {FLAG}=/data"]}),
    "own commands with sudo": spec({"args": ["--data-dir=/data/k0s"]}, SUDO | {COMMANDS: ["/opt/leave"]}),
    "sudo finds k0s": spec({"k0sInstallDir": "/usr/bin"}, SUDO),
    "root with useSudo": spec(host={"useSudo": True}),
    "pool with sudo": spec({"args": ["--data-dir=/data/k0s"]}, SUDO | POOL),
    "pool with unknown data": spec({"args": ["--data-dir=/raid"]}, POOL),
    "server with Metal3": spec(provider_kind="Metal3Machine"),
    "kubeadm with commands": spec(host={COMMANDS: ["kubeadm reset -f"]}, kind="KubeadmConfig"),
    "another provider": spec(kind="KubeadmConfig", provider_kind="DockerMachine"),
}


@pytest.mark.parametrize("name", HARMFUL)
def test_harmful_reset_begins_no_loan(name):
    made = look(at_rest(down(machine(**HARMFUL[name][0]), provider=provider())))
    assert (kinds(made), reason(made)) == ([], "HarmfulReset")


@pytest.mark.parametrize("name", HARMFUL)
def test_status_names_the_field_by_day(name):
    fields, field = HARMFUL[name]
    summary = condition(look(down(machine(**fields))).status, "AsWanted")
    assert (summary.status, summary.reason) == ("False", "HarmfulReset")
    assert f"{field}: " in summary.message


@pytest.mark.parametrize(
    "fields", [*HARMLESS.values(), spec(CUT, {"pool": "desks"})], ids=[*HARMLESS, "pool"]
)
def test_other_resets_begin_a_loan(fields):
    assert "Create machine" in kinds(look(down(machine(**fields), provider=provider())))


@pytest.mark.parametrize("name", HARMLESS)
def test_other_resets_are_not_corrected(name):
    assert corrections(lent(HARMLESS[name])) == []


@pytest.mark.parametrize(
    ("began_with", "flags"),
    [
        (spec(CUT), f" {FLAG}=/home/.k0s/kubelet"),
        (spec(CUT, {"pool": "desks"}), f" {FLAG}=/home/.k0s/kubelet"),
        (spec({"args": [f"{FLAG}=/data"]}), ""),
        (spec({"args": [f"{FLAG}=/home/ann/.work"]}), ""),
        (spec({"args": [f"{FLAG}=/var/lib/k8s"]}), ""),
        (spec({"args": ["--data-dir=/home/k0s"]}, SUDO), ""),
        (
            spec({"args": [f"{FLAG}=/mnt/ssd", "--data-dir=/mnt/k0s", "--cri-socket=x"]}, {COMMANDS: []}),
            " --data-dir=/mnt/k0s",
        ),
    ],
)
def test_correction_deletes_only_folders_of_k0s(began_with, flags):
    assert corrections(lent(began_with)) == [(STOP, RESET + flags)]


def created(fields, role):
    made = look(down(machine(**fields), provider=provider()))
    (create,) = (it for it in actions_in(made.groups) if isinstance(it, Create) and it.role is role)
    return create.manifest["spec"]


@pytest.mark.parametrize("name", HARMLESS)
def test_other_resets_are_created_unchanged(name):
    assert created(HARMLESS[name], Role.INFRASTRUCTURE) == HARMLESS[name]["infrastructureSpec"]["spec"]


INCOMPLETE = {
    "sudo": (spec(host=SUDO), RESET),
    "data folder": (spec({"args": ["--data-dir", "/data/k0s"]}), f"{RESET} --data-dir=/data/k0s"),
    "quoted folder": (spec({"args": [f'{FLAG}="/my disk/kubelet"']}), f"{RESET} {FLAG}='/my disk/kubelet'"),
    "sudo and folder": (spec({"args": [f"{FLAG}=/raid/kubelet"]}, SUDO), f"{RESET} {FLAG}=/raid/kubelet"),
    "moved program": (spec({"k0sInstallDir": "/opt/bin/"}), "/opt/bin/k0s reset"),
}


@pytest.mark.parametrize("name", INCOMPLETE)
def test_incomplete_reset_gets_commands_at_the_create(name):
    fields, reset = INCOMPLETE[name]
    assert created(fields, Role.INFRASTRUCTURE)[COMMANDS] == [STOP, reset]


@pytest.mark.parametrize("name", INCOMPLETE)
def test_incomplete_reset_of_a_running_loan_gets_commands(name):
    fields, reset = INCOMPLETE[name]
    obs = lent(fields)
    assert (corrections(obs), kinds(look(obs))) == ([(STOP, reset)], ["SetCleanUpCommands"])


@pytest.mark.parametrize("kind", ["Metal3Machine", "TinkerbellMachine"])
@pytest.mark.parametrize("owner", [{"killIfCommands": ["java"]}, {"reclaim": {"onUnlock": True}}])
def test_owners_disk_is_not_erased(kind, owner):
    made = look(at_rest(down(machine(**spec(provider_kind=kind), **owner), provider=provider())))
    assert (kinds(made), reason(made)) == ([], "HarmfulReset")


@pytest.mark.parametrize("name", ["unknown data", "other runtime"])
def test_running_reset_that_lacks_a_flag_is_not_corrected(name):
    assert corrections(lent(HARMFUL[name][0])) == []


def test_mended_spec_does_not_hide_the_running_reset():
    assert corrections(lent(spec(CUT), edited_to=spec())) == [(STOP, f"{RESET} {FLAG}=/home/.k0s/kubelet")]


def test_harmful_edit_does_not_touch_the_running_reset():
    obs = lent(spec(), edited_to=spec(CUT))
    assert (corrections(obs), obs.machine.status.phase) == ([], "Active")


@pytest.mark.parametrize(
    "end",
    [
        lambda obs: attrs.evolve(obs, provider=provider(active=False)),
        lambda obs: with_spec(obs, killSwitch=True),
        lambda obs: with_spec(attrs.evolve(obs, cluster=cluster(paused=True)), killSwitch=True),
        deleted,
    ],
    ids=["morning", "killed", "killed in a pause", "deleted"],
)
def test_correction_is_required_before_the_deletion(end):
    obs = end(attrs.evolve(lent(spec(CUT)), node=down().node))
    later = look(at_rest(obs)).wake_at
    groups = next(
        made.groups
        for made in (look(at_rest(obs)), look(at_rest(obs), later))
        if "Delete machine" in kinds(made)
    )
    required = [type(group.actions[0]).__name__ for group in groups if group.required]
    assert required == ["SetCleanUpCommands", "Delete"]


@pytest.mark.parametrize(
    ("began_with", "failed", "is_required"),
    [
        (spec(CUT), StepKind.CORRECT_HOST, True),
        (spec(host=SUDO), StepKind.CORRECT_HOST, False),
        (spec({"args": ["--data-dir=/raid"]}, SUDO), StepKind.CORRECT_HOST, False),
        (spec(host=SUDO), StepKind.OTHER, True),
    ],
)
def test_only_harm_keeps_the_machine_if_the_patch_fails(began_with, failed, is_required):
    obs = at_rest(with_spec(attrs.evolve(lent(began_with), node=down().node), **began_with, killSwitch=True))
    failure = Failure(kind=failed, step="update RemoteMachine", reason="Forbidden", message="no", since=NOW)
    (patch,) = (
        it
        for it in look(attrs.evolve(obs, failure=failure)).groups
        if isinstance(it.actions[0], SetCleanUpCommands)
    )
    assert patch.required == is_required


def reclaimed(fields):
    obs = with_spec(lent(fields), **fields, reclaim={})
    return at_rest(attrs.evolve(obs, node=node(annotations=requested())))


@pytest.mark.parametrize(
    ("host", "commands"),
    [
        ({}, None),
        ({"address": None}, None),
        ({COMMANDS: ["/opt/leave"]}, ("/opt/leave",)),
        (SUDO, (STOP, RESET)),
    ],
)
def test_reclaimed_host_leaves_its_pool_before_the_deletion(host, commands):
    obs = reclaimed(spec(host=POOL | host))
    done = kinds(look(obs))
    assert corrections(obs) == [commands]
    assert done.index("SetCleanUpCommands") < done.index("Delete machine")


def test_reclaim_without_a_pool_patches_nothing():
    assert corrections(reclaimed(spec())) == []


def test_killed_host_returns_to_its_pool():
    done = kinds(killed(spec(host=POOL), spec(host=POOL)))
    assert ("Delete machine" in done, "SetCleanUpCommands" in done) == (True, False)


def test_deleted_machine_names_the_host_that_stays_reserved():
    obs = deleted(down(machine(**spec(host=POOL))))
    assert look(obs).confirm == (Part.POOLED_HOST,)
    made = look(attrs.evolve(obs, pooled_host=Present(HostAccess(pool_entry="desk-9"))))
    (text,) = (it.message for it in made.events if it.reason == "HostStillReserved")
    assert "kubectl patch pooledremotemachine desk-9 " in text
    assert kinds(made) == ["RemoveFinalizer"]


@pytest.mark.parametrize("pooled_host", [GONE, UNREADABLE])
def test_pool_without_a_known_reservation_delays_no_deletion(pooled_host):
    made = look(deleted(down(machine(**spec(host=POOL)), pooled_host=pooled_host)))
    assert (kinds(made), "HostStillReserved" in events(made)) == (["RemoveFinalizer"], False)


def killed(began_with, edited_to, **parts):
    obs = with_spec(attrs.evolve(lent(began_with), **parts), **edited_to, killSwitch=True)
    return look(at_rest(obs))


@pytest.mark.parametrize("unread", ["bootstrap", "infrastructure"])
def test_unread_object_keeps_the_machine_of_a_mended_spec(unread):
    assert "Delete machine" not in kinds(killed(spec(CUT), spec(), **{unread: UNREADABLE}))


@pytest.mark.parametrize("unread", [["bootstrap"], ["infrastructure"], ["bootstrap", "infrastructure"]])
def test_unread_objects_do_not_keep_a_machine_with_a_safe_reset(unread):
    assert "Delete machine" in kinds(killed(spec(), spec(), **dict.fromkeys(unread, UNREADABLE)))


def test_unread_remote_machine_keeps_a_machine_that_has_not_joined():
    made = killed(spec(), spec(), infrastructure=UNREADABLE, capi_machine=young_capi(), node=GONE)
    assert "Delete machine" not in kinds(made)


def test_remote_machine_that_the_cache_lacks_is_read_before_the_deletion():
    assert killed(spec(CUT), spec(), infrastructure=CACHED).confirm == (Part.INFRASTRUCTURE,)


def test_pooled_host_that_is_still_being_installed_is_corrected_only_before_its_deletion():
    pooled = spec(CUT, {"pool": "desks", "address": None})
    assert corrections(lent(pooled)) == []
    assert "SetCleanUpCommands" in kinds(killed(pooled, pooled))


def test_other_bootstrap_gets_the_commands_of_its_mended_spec():
    obs = lent(spec(kind="KubeadmConfig"), edited_to=HARMLESS["kubeadm with commands"])
    assert corrections(obs) == [("kubeadm reset -f",)]


@pytest.mark.parametrize(("name", "command"), [("job", RESET), ("kubeadm", 'kubeadm)" reset')])
def test_reset_without_a_correction_leaves_its_command_in_the_status(name, command):
    obs = lent(HARMFUL[name][0])
    after_loan = condition(at_rest(down(obs.machine)).machine.status, "HostReset")
    assert (corrections(obs), after_loan.reason) == ([], "HostNotReset")
    assert command in after_loan.message
