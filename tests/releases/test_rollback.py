"""What a release adds survives a rollback to its predecessor, or the changelog has a step for it."""

import asyncio
import functools
import importlib
import itertools
import json
import re
import sys
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from pathlib import Path
from types import ModuleType
from zipfile import ZipFile

import pytest

from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.runtime.manager import no_election
from fivespot.cli.sandbox.apiserver.schemas import pruned_and_defaulted
from fivespot.core import names
from fivespot.core.api import reasons
from fivespot.core.decision.reading import read_machine
from fivespot.core.library.history import history_of
from fivespot.core.provider.kinds import PROVIDER_KINDS
from tests.docs.sections import section
from tests.releases.printed import ORDER
from tests.releases.rollback import CONTROLLERS, added, crds_in, names_in, recorded
from tests.releases.stored import AGE, objects_of
from tests.releases.stored.story import answer_true, disturbances, refer_to, stored, take_over
from tests.releases.surface import ROOT
from tests.support.fips import without_blake2
from tests.support.site.lab import Lab, lab
from tests.support.site.scenario import NOON
from tests.support.site.site import CAPI, MACHINES
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.xdist_group("rollback")

HEADINGS = {
    "161a7c0": ("../CHANGELOG.md", "Back to the first release"),
    "3cd6df6": ("../CHANGELOG.md", "Back to 0.1.0"),
    "16b439c": ("../CHANGELOG.md", "Back to 0.2.0"),
    "a92d013": ("../CHANGELOG.md", "Back to 0.3.0"),
    "02f304d": ("../CHANGELOG.md", "Back to 0.4.0"),
    "18803d0": ("../CHANGELOG.md", "Back to 0.5.0"),
    "21da6ba": ("../CHANGELOG.md", "Back to 0.6.0"),
    "1bd286f": ("../CHANGELOG.md", "Back to 0.7.0"),
    "2c9c839": ("../CHANGELOG.md", "Back to 0.8.0"),
    "6a6d669": ("../CHANGELOG.md", "Back to 0.8.1"),
    "7a81d44": ("../CHANGELOG.md", "Back to 0.8.2"),
    "a9c3100": ("../CHANGELOG.md", "Back to 0.8.3"),
    "3ca60a1": ("../CHANGELOG.md", "Back to 0.8.4"),
}
"""Page and heading of the steps that lead from the successor of a release back to it."""

ONLY_READ = {
    names.CAPI_DRAIN_LABEL,
    names.K0SMOTRON_MACHINE,
    names.LAST_APPLIED,
    names.MEMORY_PRESSURE,
    names.NOT_READY_TAINT,
    names.OVERRIDE_OF,
    names.UNREACHABLE_TAINT,
    *(f"node-role.kubernetes.io/{role}" for role in ("control-plane", "master", "controlplane", "etcd")),
}
_REPORT = "It only reports, and the next upgrade writes it again."
_COUNTS_AGAIN = "The older release has no such delay. After the next upgrade, it counts from the start."
SURVIVES = {
    "ScheduledMachine spec.kata": "The CRD refuses it, so no object has it.",
    "ScheduledMachine status.failedJoins": _COUNTS_AGAIN,
    "ScheduledMachine status.lastJoin": _COUNTS_AGAIN,
    "ScheduledMachine status.spotSchedule.changedAt": _COUNTS_AGAIN,
    "ScheduledMachine status.spotSchedule.generation": "The next answer of the provider brings it back.",
    "ScheduledMachine status.spotSchedule.ignoredAnswer": "The older release ignores no answer.",
    names.REPLACED_VALUES: "Only commands read it, and they ignore it after the next apply.",
    names.TEMPLATE_KEYS: "It stays true: the older release never changes the labels of a Machine.",
    "ScheduledMachine status.reclaim.history[].repeats": _COUNTS_AGAIN,
    "ScheduledMachine status.reclaim.inactiveSince": "Only `rejoin` needs it, which has a step.",
    "ScheduledMachine status.reclaim.windowOpenedAt": "Only `rejoin` needs it, which has a step.",
    "ScheduledMachine status.reclaim.runningPods": _REPORT,
    "ScheduledMachine status.returnDeadline": _REPORT,
    **{f"{of.kind.name} status.activeAtLeastUntil": _REPORT for of in PROVIDER_KINDS},
    "ScheduledMachine status.keptUntil": _REPORT,
    "ScheduledMachine status.connectionKept": _REPORT,
    "ScheduledMachine status.specCheck": "Without it, the next upgrade repeats the dry runs.",
    names.AGENT_HEARTBEAT: "The older release does not read it, and it has its time, so it expires.",
    names.K0SMOTRON_FINALIZER: "It is k0smotron's, and 5-Spot only ever removes it.",
    "ScheduledMachine status.reclaim.receivedAt": "Without it, a latency counts from `observedAt`.",
}


def _has_step(name: str, release: str) -> bool:
    """Whether the steps back to a release name a key, or the path of a field."""
    return f"`{name.split(' ', 1)[-1]}`" in section(*HEADINGS[release])


@functools.cache
def _additions() -> dict[str, set[str]]:
    """Return the names that the successor of each release has added. The last successor is this checkout."""
    known = [*map(recorded, ORDER), names_in(ROOT)]
    pairs = zip(ORDER, itertools.pairwise(known), strict=True)
    return {release: added(after, before) for release, (before, after) in pairs}


@pytest.mark.parametrize("release", ORDER)
def test_each_added_name_survives_or_has_a_step(release: str) -> None:
    left = {name for name in _additions()[release] if not _has_step(name, release)}
    advice = f"write a step in {HEADINGS[release]}, or see rollback/README.md"
    assert left - ONLY_READ - SURVIVES.keys() == set(), advice


def test_each_exception_is_an_added_name() -> None:
    assert ONLY_READ | SURVIVES.keys() <= set().union(*_additions().values())


def test_names_below_a_new_field_are_left_out() -> None:
    before = {"Kind", "Kind spec", "Kind spec.way", "a.org/lent"}
    new = {"Other", "Kind spec.node", "Kind spec.nodes", "Kind spec.way: Fast", "a.org/b", "a.org/b.c"}
    below = {"Other spec", "Kind spec.node.name", "Kind spec.nodes[]", "Kind spec.nodes[]: All"}
    assert added(before | new | below, before) == new


# The last release takes over from this checkout


@pytest.fixture(scope="module")
def objects() -> list[Object]:
    return run_virtually(stored)


@pytest.fixture(scope="module")
def checkout(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """Unpack the last release. Its package is called `released`, so that it loads beside today's."""
    folder = tmp_path_factory.mktemp("released")
    with ZipFile(CONTROLLERS) as archive:
        archive.extractall(folder)
    for file in (folder / "fivespot").rename(folder / "released").rglob("*.py"):
        file.write_bytes(re.sub(rb"(?m)^( *from )fivespot\b", rb"\1released", file.read_bytes()))
    sys.path.append(str(folder))
    yield folder
    sys.path.remove(str(folder))


def _released(module: str) -> ModuleType:
    return importlib.import_module(f"released.{module}")


def _keys(objects: list[Object]) -> set[tuple[str, str]]:
    """Return the labels, annotations, finalizers and taints in use, each with the kind that has it."""
    return {
        (item["kind"], key)
        for item in objects
        for key in (
            *(
                key
                for part in ("labels", "annotations", "finalizers")
                for key in item["metadata"].get(part, ())
            ),
            *(taint["key"] for taint in item.get("spec", {}).get("taints", ())),
        )
    }


@asynccontextmanager
async def rolled_back(
    objects: list[Object], checkout: Path, clock: VirtualClock, *, with_crds: bool = True
) -> AsyncIterator[Lab]:
    """Run the last release's controller and providers, with its CRDs, for two minutes on the objects."""
    await asyncio.sleep(AGE)
    async with lab(clock) as here:
        for crd in crds_in(checkout) if with_crds else ():
            here.delete_kind(crd["metadata"]["name"])
            here.management.install([crd])
        take_over(here, [_pruned(here, item) for item in objects])
        config = json.loads(here.management.kubeconfig())
        config["clusters"][0]["cluster"]["insecure-skip-tls-verify"] = True
        (checkout / "kubeconfig").write_text(json.dumps(config))
        connect = _released("adapters.kube.client.gateway").Gateway.connect
        machines, providers = (
            _released(f"adapters.kube.control.{of}.controller") for of in ("machine", "provider")
        )
        async with await connect(kubeconfig=checkout / "kubeconfig") as gateway, asyncio.TaskGroup() as group:
            controllers = [machines.MachineController(gateway, clock, allow_local_child=True)] + [
                providers.ProviderController(
                    gateway, clock, of, clock_trusted_from=NOON, run_query=answer_true
                )
                for of in _released("core.provider.kinds").PROVIDER_KINDS
            ]
            tasks = [group.create_task(controller.run(no_election)) for controller in controllers]
            await here.rest(120)
            yield here
            for task in tasks:
                task.cancel()


def _pruned(here: Lab, item: Object) -> Object:
    """Return an object as the API server serves it with the CRDs that it has now."""
    group, _, version = item["apiVersion"].rpartition("/")
    kind = here.management.world.kinds.find(group, version, f"{item['kind'].lower()}s")
    return pruned_and_defaulted(kind, version, item) if kind and "5spot" in group else item


def _machines(objects: list[Object]) -> dict[str, Object]:
    return {item["metadata"]["name"]: item for item in objects if item["kind"] == "ScheduledMachine"}


@pytest.mark.quick(0)
def test_key_on_another_kind_has_a_step(objects: list[Object]) -> None:
    earlier = _keys(objects_of(ORDER[-1]))
    moved = {key for _, key in _keys(objects) - earlier} & {key for _, key in earlier}
    assert {key for key in moved if not _has_step(key, ORDER[-1])} == set()


@pytest.mark.quick(0)
def test_story_stores_each_new_survivor(objects: list[Object]) -> None:
    for name in _additions()[ORDER[-1]] & SURVIVES.keys():
        word = name if "/" in name else re.findall(r"\w+", name)[-1]
        assert f'"{word}"' in json.dumps(objects), f"add a state with {name} to stored/story.py"


@pytest.mark.quick(0)
def test_last_release_keeps_and_ends_each_loan(objects: list[Object], checkout: Path) -> None:
    phases = {name: machine["status"]["phase"] for name, machine in _machines(objects).items()}
    nodes = {item["metadata"]["name"]: item for item in objects if item["kind"] == "Node"}
    assert nodes["plain-visited"]["spec"]["unschedulable"]
    assert names.RECLAIM_HOLD in nodes["plain-held"]["metadata"]["annotations"]

    async def story(clock: VirtualClock) -> None:
        async with rolled_back(objects, checkout, clock) as here:
            assert disturbances(here) == []
            assert {name: here.phase(name) for name in phases} == phases | {"plain-opening": "Active"}
            assert [name for name in phases if here.condition("StatusStored", name)] == []
            assert here.node("plain-visited")["spec"]["unschedulable"]
            assert here.node("plain-cordoned")["spec"]["unschedulable"]

            here.budget("web", 9)
            for name in phases:
                refer_to(here, name, "closed")
            await here.rest(120)
            assert here.there(CAPI) == ["overridden"]
            assert [name for name in phases if here.phase(name) in ("Active", "ShuttingDown")] == [
                "overridden"
            ]

            refer_to(here, "plain-visited", "open")
            refer_to(here, "plain-held", "open")
            await here.rest()
            assert (here.phase("plain-visited"), here.phase("plain-held")) == ("Active", "Disabled")

    run_virtually(story)


@pytest.mark.quick(0)
def test_last_release_takes_sha256_for_no_edit(checkout: Path) -> None:
    with without_blake2():
        objects = run_virtually(stored)
    assert "sha256:clusterName=" in json.dumps(objects)

    async def story(clock: VirtualClock) -> None:
        async with rolled_back(objects, checkout, clock) as here:
            assert disturbances(here) == []
            assert (here.phase("pending"), here.phase("held")) == ("Pending", "Disabled")

    run_virtually(story)


@pytest.mark.quick(0)
def test_last_release_replaces_unknown_reasons(objects: list[Object], checkout: Path) -> None:
    known = [*vars(_released("core.api.reasons")).values()]
    new = [text for key, text in vars(reasons).items() if key.isupper() and isinstance(text, str)]
    unknown = [text for text in new if text not in known] + ["OfALaterRelease"]
    changed = json.loads(json.dumps(objects))
    for machine, reason in zip(_machines(changed).values(), itertools.cycle(unknown)):
        for condition in machine["status"]["conditions"]:
            if condition["type"] in (reasons.AS_WANTED, reasons.NODE_UNDISTURBED, "Ready"):
                condition["reason"] = reason

    async def story(clock: VirtualClock) -> None:
        async with rolled_back(changed, checkout, clock) as here:
            assert disturbances(here) == []
            for _, machine in here.management.world.store.items(MACHINES):
                assert {each["reason"] for each in machine["status"]["conditions"]}.isdisjoint(unknown)

    run_virtually(story)


@pytest.mark.quick(0)
def test_time_under_the_last_release_is_not_counted_as_lent(objects: list[Object], checkout: Path) -> None:
    """The rollback has left the newer CRD, so a record may stay that no controller updates."""

    async def story(clock: VirtualClock) -> None:
        async with rolled_back(objects, checkout, clock, with_crds=False) as here:
            lent = [name for name in _machines(objects) if here.phase(name) == "Active"]
            for name in lent:
                refer_to(here, name, "closed")
            await here.rest(3600)
            for name in (name for name in lent if here.phase(name) == "Inactive"):
                found = history_of(read_machine(here.machine(name)), clock.now())
                assert sum(each.lent for each in found.windows) < AGE + 600, name
                seen.append(name)

    seen = []
    run_virtually(story)
    assert seen
