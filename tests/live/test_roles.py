"""Each command under each role, as docs/roles.md binds them and as its table promises.

The tests share one cluster. The last three end its outage, and remove its machines and its roles.
"""

import asyncio
import contextlib
import itertools
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from fivespot.adapters.kube.client.errors import Forbidden
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Resource
from fivespot.cli.shared.installation.rules.roles import BORROWER, ON_CALL, ROLES, TEAM, VIEWER
from fivespot.core.names import CONSENT_LABEL, SYSTEM_NAMESPACE
from tests.adapters.node.started import unique
from tests.cli.running import Ended, lines, manifests, run, written
from tests.docs.roles_table import LEAST_ROLE, ORDER
from tests.docs.sections import bash, commands, environment_with
from tests.live import product
from tests.live.own_node import host_agent
from tests.live.product import World
from tests.live.team import assert_team_lends_only_in
from tests.support import builders
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.shipped import output_of
from tests.support.site.plain_node import CLOSED
from tests.support.standins.kubelets import ALWAYS_ON

NAMESPACE = "floor-2"
PROGRAM = unique()
REASON = "dentist"
PLAIN = ("desk-1", "desk-2")
JOINING = ("desk-3", "desk-4")
LINES = {
    "pool": "",
    "status": "-n floor-2 --allow-local-child",
    "explain": "floor-2/desk-1",
    "history": "-n floor-2",
    "reclaim status": "-n floor-2 --allow-local-child",
    "diff": "{folder}/fleet.yaml",
    "init": "{folder}/nodes.csv -n floor-2",
    "override": "--all -n floor-2 off --until 2h",
    "kill-switch": "--all -n floor-2 --yes",
    "reclaim release": "desk-2 desk-4 -n floor-2",
    "reclaim request": "floor-2/desk-1",
    "doctor": "--allow-local-child",
    "systemd kubeconfig": "",
    "uninstall": "-n floor-2 --yes",
    "uninstall --open-nodes": "-n floor-2 --yes",
}
REMOVALS = ("uninstall", "uninstall --open-nodes")
WITHOUT_OUTAGES = ("pool", "init", "systemd kubeconfig")


class User(NamedTuple):
    group: str
    role: str | None
    everywhere: bool = True


TENANT = User("floor-2", TEAM, everywhere=False)
ADMIN = User("system:masters", None)
USERS = (
    User("borrowers", BORROWER, everywhere=False),
    User("all-borrower", BORROWER),
    User("floor-viewer", VIEWER, everywhere=False),
    User("viewers", VIEWER),
    User("floor-on-call", ON_CALL, everywhere=False),
    User("on-call", ON_CALL),
    TENANT,
    User("all-team", TEAM),
    ADMIN,
)


def _shell(plane: ControlPlane, programs: Path, *typed: str) -> None:
    settings = {"KUBECONFIG": str(plane.admin_kubeconfig), "HOME": str(plane.folder)}
    output_of(*bash(*typed), env=environment_with(programs) | settings)


def _bindings() -> Iterator[str]:
    """Yield the manual's commands, and the same for the other roles."""
    cluster_wide = commands("roles.md", "In the whole cluster")
    own, system = commands("roles.md", "In one namespace")
    yield from (*commands("roles.md", "Borrowers"), *cluster_wide)
    for name in ("borrower", "team"):
        yield cluster_wide[0].replace("viewers", f"all-{name}").replace("viewer", name)
    for name in ("viewer", "on-call"):
        yield own.replace("team", name).replace("=floor-2", f"=floor-{name}")
        yield system.replace("floor-2", f"floor-{name}")
    yield own.replace("5spot-team -n", "half-bound -n").replace("=floor-2", "=half-bound")
    yield from (own, system)


def _fleet() -> list[dict[str, Any]]:
    machines = [product.machine(NAMESPACE, name, killIfCommands=[PROGRAM]) for name in PLAIN + JOINING]
    for name, machine in zip(PLAIN, machines, strict=False):
        machine["spec"] = {
            "node": {"name": name},
            "schedule": builders.reference(),
            "killIfCommands": [PROGRAM],
        }
    return [product.open_now(NAMESPACE), *machines]


def _kubeconfig(world: World, group: str) -> Path:
    return world.plane.kubeconfig("alice", [group])


def _run(world: World, group: str, line: str) -> Ended:
    return run(*line.format(folder=world.folder).split(), "--kubeconfig", _kubeconfig(world, group))


def _unfolded(done: Ended) -> str:
    return " ".join((done.out + done.err).split())


def _apply_as_team(world: World) -> None:
    world.plane.kubectl(
        "apply", "-f", "-", input=manifests(*_fleet()), kubeconfig=_kubeconfig(world, TENANT.group)
    )


@pytest.fixture(scope="module")
def world(
    start_control_plane: StartControlPlane,
    control_plane_programs: Path,
    tmp_path_factory: pytest.TempPathFactory,
) -> Iterator[World]:
    """An outage. Each way of lending has a reclaimed host, and a lent host whose owner waits."""
    plane = start_control_plane()
    plane.kubectl("apply", "-f", "-", input=run("manifests", "--systemd", "--lend-nodes").out)
    with product.world(plane, tmp_path_factory.mktemp("roles")) as running:
        product.namespace_with_cluster(running, NAMESPACE, "grid")
        _shell(plane, control_plane_programs, *_bindings())
        product.wait_until_allowed(
            plane, "alice", "get", "leases", "--as-group=floor-2", "-n", SYSTEM_NAMESPACE
        )
        for name in PLAIN:
            meta = {"name": name, "labels": {CONSENT_LABEL: NAMESPACE, ALWAYS_ON: ""}}
            running.apply(
                {"apiVersion": "v1", "kind": "Node", "metadata": meta, "spec": {"taints": [CLOSED]}}
            )
        _apply_as_team(running)
        with host_agent(plane, "desk-1"), host_agent(plane, "desk-2"):
            running.wait_for_phases(NAMESPACE, dict.fromkeys(PLAIN + JOINING, "Active"), seconds=240)
        request = f"reclaim request -n {NAMESPACE} --yes --reason {REASON}"
        assert _run(running, ADMIN.group, f"{request} desk-2 desk-4").status == 0
        running.wait_for_phases(NAMESPACE, {"desk-2": "Disabled", "desk-4": "Disabled"}, seconds=240)
        wait_until(lambda: running.get(SYSTEM_NAMESPACE, "cm", "5spot-pool"), seconds=240, what="the pool")
        running.controller.stop()
        running.provider.stop()
        assert _run(running, ADMIN.group, f"{request} desk-1 desk-3").status == 0
        written(running.folder, product.closed_now(NAMESPACE))
        running.apply({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "desk-9"}})
        (running.folder / "nodes.csv").write_text("node\ndesk-9\n")
        yield running


def _run_row(world: World, user: User, command: str) -> Ended | None:
    """Run a command, and compare the result with the manual. Return None if it is rightly refused."""
    done = _run(world, user.group, f"{command} {LINES[command]}")
    needed = LEAST_ROLE[command]
    if ORDER.index(user.role) >= ORDER.index(needed):
        # These two report a difference and an outage.
        assert done.status == (1 if command in ("diff", "doctor") else 0), done
        assert "Error" not in done.err
        assert user != ADMIN or "Note: `5spot" not in done.err
        return done
    # `doctor` only warns of the checks that it may not make.
    assert done.status != 0 or (command == "doctor" and "could not be checked" in done.out), done
    need = (
        f"needs the role {needed} in the namespace {NAMESPACE}"
        if needed
        else "is a command for administrators"
    )
    assert f"`5spot {command}` {need}" in done.err
    return None


@pytest.mark.parametrize("command", [each for each in LEAST_ROLE if each not in REMOVALS])
def test_command_works_or_names_its_role(world: World, subtests: pytest.Subtests, command: str) -> None:
    for user in USERS:
        with subtests.test(user.group):
            done = _run_row(world, user, command)
            if done and command not in WITHOUT_OUTAGES:
                said = _unfolded(done)
                assert command == "doctor" or "without a leader" in said
                assert "without a provider" in said
                assert "you lack the permission" not in said


@pytest.mark.parametrize("command", ["status", "reclaim status"])
def test_waiting_owner_is_named_or_said_to_be_unknown(world: World, command: str) -> None:
    for user in (each for each in USERS if each.role != BORROWER):
        done = _run(world, user.group, f"{command} {LINES[command]}")
        said = _unfolded(done)
        for name, sees, need in (
            ("desk-1", user.everywhere, f"{VIEWER} in the whole cluster to list nodes"),
            ("desk-3", user == ADMIN, "an administrator to list secrets"),
        ):
            assert (f"{name} is requested back" in said) == sees, (user, said)
            unknown = re.search(f"requests on the Nodes [^:]*{name}[^:]*: could not be checked", said)
            assert bool(unknown) != sees, (user, said)
            assert (need in done.err) != sees, (user, said)


@pytest.mark.parametrize("name", ["desk-1", "desk-3"], ids=["plain Node", "Cluster API"])
def test_only_an_administrator_sees_the_pods(world: World, name: str) -> None:
    plane = world.plane if name in PLAIN else world.child
    spec = {"nodeName": name, "containers": [{"name": "sums", "image": "sums"}]}
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "namespace": "default"},
        "spec": spec,
    }
    plane.kubectl("apply", "-f", "-", input=manifests(pod))
    line = f"explain {NAMESPACE}/{name.upper().replace('-', '_')} --allow-local-child -o json"
    found = [json.loads(_run(world, group, line).out).get("pods") for group in (ADMIN.group, "all-team")]
    plane.kubectl("delete", "pod", name, "-n", "default", "--force")
    assert found == [[f"default/{name}"], None]


def test_history_has_the_size_in_and_after_a_loan(world: World) -> None:
    machines = json.loads(_run(world, "viewers", f"history -n {NAMESPACE} -o json").out)["machines"]
    assert len(machines) == len(PLAIN + JOINING)
    for machine in machines:
        cores = machine["lastSize"]["millicores"] / 1000
        window = machine["windows"][0]
        assert cores > 0
        assert window["coreHours"] == pytest.approx(window["seconds"]["lent"] / 3600 * cores, abs=0.0001)


@pytest.mark.parametrize(
    ("group", "line", "note"),
    [
        ("strangers", "pool", f"{BORROWER} in the namespace 5spot-system"),
        ("floor-2", "reclaim status", "use -n NAMESPACE"),
        ("floor-2", "override default/desk-1 off", f"{ON_CALL} in the namespace default"),
        ("floor-2", "init --nodes desk-1 -n floor-2", f"{VIEWER} in the whole cluster to list nodes"),
        (
            "half-bound",
            "override floor-2/desk-1 off",
            f"{VIEWER} in the namespace 5spot-system to check for an outage",
        ),
    ],
)
def test_note_says_where_the_role_is_missing(world: World, group: str, line: str, note: str) -> None:
    (only,) = lines(_run(world, group, line).err, "docs/roles.md")
    assert note in only


def _resources(plane: ControlPlane) -> Iterator[Resource]:
    for row in plane.kubectl("api-resources", "--verbs=list", "--no-headers").splitlines():
        plural, *_, api_version, namespaced, kind = row.split()
        group, _, version = api_version.rpartition("/")
        yield Resource(group, version, plural, kind, namespaced=namespaced == "true")


@pytest.mark.parametrize("group", ["borrowers", "all-borrower"])
def test_borrower_reads_nothing_of_an_owner(world: World, group: str) -> None:
    stored = []
    readable = []

    async def try_each_object() -> None:
        async with (
            await Gateway.connect(kubeconfig=str(world.plane.admin_kubeconfig)) as admin,
            await Gateway.connect(kubeconfig=str(_kubeconfig(world, group))) as borrower,
        ):
            # A list of ComponentStatuses makes the server probe fixed ports outside this test.
            for resource in (each for each in _resources(world.plane) if each.kind != "ComponentStatus"):
                objects = list((await admin.list(resource)).each())
                stored.extend(objects)
                keys = [(each["metadata"].get("namespace"), each["metadata"]["name"]) for each in objects]
                for namespace in {None, *dict(keys)}:
                    with contextlib.suppress(Forbidden):
                        readable.extend((await borrower.list(resource, namespace)).each())
                for key in keys:
                    with contextlib.suppress(Forbidden):
                        readable.append(await borrower.get(resource, *key))

    asyncio.run(try_each_object())
    assert [each["metadata"]["name"] for each in readable] == ["5spot-pool"]
    for private in (PROGRAM, REASON, "desk-"):
        assert private in json.dumps(stored)
        assert private not in json.dumps(readable)


def test_no_role_has_a_right_of_an_administrator(world: World) -> None:
    """Bound in the whole cluster, the team has all that any role gives."""
    listed = world.plane.kubectl(
        "auth", "can-i", "--list", "--no-headers", kubeconfig=_kubeconfig(world, "all-team")
    )
    verbs = {
        row.split()[0]: row.rpartition("[")[2].rstrip("] ") for row in listed.splitlines() if row[0] != " "
    }
    elsewhere = ("5spot.finos.org", "cluster.x-k8s.io", "selfsubject")
    built_in = {name: each for name, each in verbs.items() if not any(part in name for part in elsewhere)}
    assert built_in == {"configmaps": "get", "nodes": "list", "leases.coordination.k8s.io": "get list"}


def test_team_reaches_no_other_namespace(world: World) -> None:
    world.controller.start()
    world.provider.start()
    assert_team_lends_only_in(world, NAMESPACE)
    world.controller.stop()
    world.provider.stop()


@pytest.mark.ci(0)
def test_uninstall_works_or_names_its_role(world: World, subtests: pytest.Subtests) -> None:
    world.controller.start()
    wait_until(
        lambda: "would refuse" not in _run(world, ADMIN.group, f"uninstall -n {NAMESPACE}").out,
        seconds=240,
        what="a leader",
    )
    for command, user in itertools.product(REMOVALS, USERS):
        if not world.phases(NAMESPACE):
            _apply_as_team(world)
        with subtests.test(f"{command}, {user.group}"):
            if _run_row(world, user, command):
                assert not world.phases(NAMESPACE)


def test_removal_spares_the_namespace(world: World, control_plane_programs: Path) -> None:
    def names() -> set[str]:
        found = world.plane.kubectl(
            "get", "clusterroles,clusterrolebindings,rolebindings", "-A", "-o", "json"
        )
        return {each.get("roleRef", each["metadata"])["name"] for each in json.loads(found)["items"]}

    others = names() - set(ROLES)
    _shell(world.plane, control_plane_programs, *commands("roles.md", "Remove the roles"))
    assert names() == others
    assert world.get("", "namespace", SYSTEM_NAMESPACE)["status"]["phase"] == "Active"
    _shell(world.plane, control_plane_programs, *commands("roles.md", "In a child cluster"))
    assert names() == others | {BORROWER}
