"""`5spot uninstall` beside a real controller: the hosts that go back, and the refusals."""

import asyncio
import json
import shlex
from collections.abc import Awaitable, Callable
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from fivespot.core.names import (
    FIELD_MANAGER,
    LEADER_LEASE,
    RECLAIM_REQUESTED,
    SKIP_REMEDIATION,
    SYSTEM_NAMESPACE,
)
from tests.cli.running import Ended, one_line, run
from tests.support.builders import changed
from tests.support.site.scenario import DESK, NAMESPACE
from tests.support.site.site import BOOTSTRAPS, CAPI, HOSTS, MACHINES, Site, running, site

pytestmark = [pytest.mark.one_way("a plain Node has no Machine"), pytest.mark.quick(0)]
BY_HAND = f"kubectl delete machine {DESK} -n {NAMESPACE}"
CUT_FOLDER = {"spec.args": ["--kubelet-root-dir=/home/.k0s/kubelet"]}

type Uninstall = Callable[..., Awaitable[Ended]]


def with_lent_host(story: Callable[[Site, Uninstall], Awaitable[None]]) -> Callable[[Path], None]:
    """Make a test of a story that begins with one lent host, and a stopped controller."""

    async def whole(folder: Path) -> None:
        kubeconfig = folder / "kubeconfig"
        async with site(start=False) as here:
            here.add_machine(reclaim={})
            async with running(here):
                await here.until_phase("Active")
            (folder / "kubeconfig").write_text(here.management.kubeconfig())
            await story(
                here,
                lambda *options: asyncio.to_thread(run, "uninstall", *options, "--kubeconfig", kubeconfig),
            )

    return lambda tmp_path: asyncio.run(whole(tmp_path))


def hold_lease(here: Site, holder: str = "a-controller") -> None:
    if here.management.world.namespace(SYSTEM_NAMESPACE) is None:
        here.management.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
    now = datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
    spec = {"holderIdentity": holder, "renewTime": now, "leaseDurationSeconds": 3600}
    lease = {"metadata": {"name": LEADER_LEASE}, "spec": spec}
    here.management.create("coordination.k8s.io/v1", "leases", lease, SYSTEM_NAMESPACE)


def edit(here: Site, label: str, changes: dict[str, Any]) -> None:
    store, key = here.management.world.store, (NAMESPACE, DESK)
    store.put(label, key, changed(store.get(label, key), changes))


async def refusal(here: Site, uninstall: Uninstall, *options: str) -> str:
    """Return the error of `--yes`, which must have changed nothing."""
    writes = len(here.management.writes)
    done = await uninstall("--yes", "--timeout=0s", *options)
    assert (done.status, len(here.management.writes)) == (1, writes), done
    assert "nothing was deleted" in done.err
    return done.err


def test_lent_host_is_drained_and_goes_back(tmp_path: Path) -> None:
    async def story() -> None:
        async with site() as here:
            here.add_machine()
            await here.until_phase("Active")
            here.add_pod("job")
            hold_lease(here)
            (tmp_path / "kubeconfig").write_text(here.management.kubeconfig())
            done = await asyncio.to_thread(run, "uninstall", "--yes", "--kubeconfig", tmp_path / "kubeconfig")
            assert (done.status, "its host goes back to its owner" in done.out) == (0, True), done
            assert [here.there(label) for label in (MACHINES, CAPI, HOSTS)] == [[], [], []]
            assert [it.asked.name for it in here.child.writes if it.asked.subresource == "eviction"] == [
                "job"
            ]

    asyncio.run(story())


@with_lent_host
async def test_without_a_leader_nothing_is_deleted(here: Site, uninstall: Uninstall) -> None:
    here.add_machine("idle")
    assert BY_HAND in await refusal(here, uninstall)
    hold_lease(here, holder="")
    assert "no controller is the leader" in await refusal(here, uninstall)


@with_lent_host
async def test_dry_run_names_the_refusal(here: Site, uninstall: Uninstall) -> None:
    shown = await uninstall("-o", "json")
    assert here.there(MACHINES) == [DESK]
    assert (shown.status, "--yes would refuse" in shown.err) == (0, True)
    assert BY_HAND in json.loads(shown.out)["machines"][0]["refusal"]


@with_lent_host
async def test_machine_deleted_by_hand_needs_no_leader(here: Site, uninstall: Uninstall) -> None:
    here.others.delete(CAPI, (NAMESPACE, DESK))
    await here.until(lambda: not here.there(CAPI))
    assert ((await uninstall("--yes")).status, here.there(MACHINES)) == (0, [])


@with_lent_host
async def test_machine_without_a_node_gets_no_command(here: Site, uninstall: Uninstall) -> None:
    edit(here, MACHINES, {"status.nodeRef": None})
    edit(here, CAPI, {"status.nodeRef": None})
    assert "kubectl delete machine" not in await refusal(here, uninstall)


def make_reset_harmful(here: Site) -> None:
    edit(here, BOOTSTRAPS, CUT_FOLDER)
    edit(here, HOSTS, {"spec.customCleanUpCommands": None})


@with_lent_host
async def test_harmful_live_reset_is_refused(here: Site, uninstall: Uninstall) -> None:
    make_reset_harmful(here)
    assert "kubectl delete machine" not in await refusal(here, uninstall)
    hold_lease(here)
    assert "deletes all of /home" in await refusal(here, uninstall)
    assert (await uninstall("--yes", "--keep-machines")).status == 0


@with_lent_host
async def test_printed_patch_ends_the_refusal(here: Site, uninstall: Uninstall) -> None:
    make_reset_harmful(here)
    hold_lease(here)
    command = one_line((await uninstall()).out, "kubectl patch").partition("kubectl patch")[2]
    patch = json.loads(shlex.split(command)[-1])
    edit(here, HOSTS, {f"spec.{field}": commands for field, commands in patch["spec"].items()})
    assert "refuse" not in (await uninstall()).out


@with_lent_host
async def test_reset_without_a_correction_names_the_deletion(here: Site, uninstall: Uninstall) -> None:
    edit(here, HOSTS, {"spec.provisionJob": {"sshCommand": "ssh"}})
    hold_lease(here)
    assert f"kubectl delete sm {DESK} -n {NAMESPACE}" in await refusal(here, uninstall)


@with_lent_host
async def test_harm_that_is_only_in_the_spec_is_spared(here: Site, uninstall: Uninstall) -> None:
    edit(here, MACHINES, {"spec.bootstrapSpec.spec.args": CUT_FOLDER["spec.args"]})
    hold_lease(here)
    assert "refuse" not in (await uninstall()).out


@with_lent_host
async def test_failed_read_is_no_all_clear(here: Site, uninstall: Uninstall) -> None:
    hold_lease(here)
    for resource in ("remotemachines", "k0sworkerconfigs", "leases"):
        here.management.authorizer = lambda _, asked, resource=resource: asked.resource != resource
        said = await refusal(here, uninstall)
        assert resource in said
        assert "docs/roles.md" in said


@with_lent_host
async def test_silent_leader_leaves_the_finalizer(here: Site, uninstall: Uninstall) -> None:
    hold_lease(here)
    done = await uninstall("--yes", "--timeout=0s")
    assert one_line(done.err, "may still be lent", DESK)
    assert (done.status, here.there(MACHINES), here.there(CAPI)) == (1, [DESK], [DESK])


@with_lent_host
async def test_machine_that_was_never_adopted_is_reported(here: Site, uninstall: Uninstall) -> None:
    hold_lease(here)
    edit(here, MACHINES, {"metadata.finalizers": []})
    edit(here, CAPI, {"metadata.ownerReferences": []})
    done = await uninstall("--yes")
    assert (done.status, BY_HAND in done.err) == (1, True)


@with_lent_host
async def test_request_on_the_node_ends_the_keeping(here: Site, uninstall: Uninstall) -> None:
    options = ("--keep-machines", "--allow-local-child")
    assert f"Machine {DESK} with Node" in (await uninstall(*options)).out
    here.annotate_node(**{RECLAIM_REQUESTED: "true"})
    assert BY_HAND in await refusal(here, uninstall, *options)


@with_lent_host
async def test_unread_node_is_kept_only_beside_a_leader(here: Site, uninstall: Uninstall) -> None:
    here.give_kubeconfig("broken")
    assert "may have requested the host back" in await refusal(here, uninstall, "--keep-machines")
    hold_lease(here)
    assert ((await uninstall("--yes", "--keep-machines")).status, here.there(CAPI)) == (0, [DESK])


@with_lent_host
async def test_kept_machine_loses_only_our_annotations(here: Site, uninstall: Uninstall) -> None:
    theirs = {"machine.cluster.x-k8s.io/exclude-node-draining": ""}
    edit(here, CAPI, {"metadata.annotations": theirs | {SKIP_REMEDIATION: FIELD_MANAGER}})
    assert (await uninstall("--yes", "--keep-machines", "--allow-local-child")).status == 0
    assert here.management.world.store.get(CAPI, (NAMESPACE, DESK))["metadata"]["annotations"] == theirs
