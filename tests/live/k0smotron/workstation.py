"""One workstation of a floor: its manifest, its host, and the states that tests wait for."""

import json
import uuid
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Final

import pytest

from fivespot.adapters.kube.client.resources import EVENTS, NODES, PODS, Object, Resource
from fivespot.cli.sandbox.local_cluster.clusterapi import MACHINES
from fivespot.core.api.merge_patch import merged
from tests.bench.fleets import PROVIDERS, SM
from tests.live import managed, product
from tests.live.k0smotron.floor import NAMESPACE, Floor
from tests.support.controlplane.waiting import wait_until
from tests.support.standins.cache import condition_of

TAINT: Final = {"key": "example.com/lent", "value": "true", "effect": "NoSchedule"}


def is_protected(node: Object) -> bool:
    """Whether a Node has the machine's taint, or is cordoned."""
    return node["spec"].get("unschedulable", False) or TAINT in node["spec"].get("taints", [])


def bootstrap(**fields: object) -> Object:
    """Return a change of `bootstrapSpec.spec`, for `Workstation.describe`."""
    return {"bootstrapSpec": {"spec": fields}}


def infrastructure(**fields: object) -> Object:
    """Return a change of `infrastructureSpec.spec`, for `Workstation.describe`."""
    return {"infrastructureSpec": {"spec": fields}}


class Workstation:
    """A host, and the ScheduledMachine of the same name. Without a `schedule`, it has its own one."""

    def __init__(self, floor: Floor, name: str, schedule: str = "") -> None:
        self.floor = floor
        self.name = name
        self.host = managed.host(floor.world, name)
        self.changes: Object = {}
        self._schedule = schedule or name

    def describe(self, changes: Object | None = None) -> None:
        """Apply the correct manifest, with a merge patch of its spec."""
        self.changes = changes or {}
        # The pods of a host that is off never end, so its drain lasts until the timeout.
        fields = {"nodeTaints": [TAINT], "nodeDrainTimeout": "3s"}
        spec = managed.machine(NAMESPACE, self.name, self.floor.release, **fields)["spec"]
        spec["schedule"]["name"] = self._schedule
        self.floor.put(SM, self.name, merged(spec, self.changes))

    def open_window(self) -> None:
        """Activate the schedule."""
        self.floor.put(PROVIDERS, self._schedule, product.open_now(NAMESPACE)["spec"])

    def close_window(self) -> None:
        """Deactivate the schedule."""
        self.floor.put(PROVIDERS, self._schedule, product.closed_now(NAMESPACE)["spec"])

    def join(self, changes: Object | None = None) -> None:
        """Apply the manifest, open the window, and wait until the host has joined."""
        self.describe(changes)
        self.open_window()
        self.wait_until_joined()

    def leave(self) -> None:
        """Close the window, and check that the owner gets the host back without k0s."""
        self.close_window()
        self.wait_until_out()
        assert self.host.is_reset, self.report()

    def run_pod(self, changes: Object | None = None) -> None:
        """Bind a pod to the Node, with a merge patch, and wait until it runs."""
        name, floor = f"work-{uuid.uuid4()}", self.floor
        pod = merged(managed.pod("default", name, self.name), changes or {})
        floor.call(floor.child.create(PODS, "default", pod))
        self.wait("a pod runs", lambda: condition_of(floor.cache.get(PODS, "default", name), "Ready"))

    def get(self, kind: Resource) -> Object:
        """Return its object of a kind; an empty one if there is none."""
        return self.floor.cache.get(kind, NAMESPACE, self.name)

    def all_so_far(self, kind: Resource) -> list[Object]:
        """Return the last state of each object of a kind that it has ever had, oldest first."""
        return list({body["metadata"]["uid"]: body for body in self.floor.history[kind, self.name]}.values())

    @property
    def status(self) -> Object:
        """The status of the ScheduledMachine."""
        return self.get(SM).get("status", {})

    def says(self, text: str) -> bool:
        """Whether a condition of the ScheduledMachine has this text in its message."""
        return any(text in entry["message"] for entry in self.status.get("conditions", []))

    def warnings(self) -> list[str]:
        """Return the Warnings about the ScheduledMachine, as `reason: message`."""
        return [
            f"{event['reason']}: {event['note']}"
            for event in self.floor.cache.all(EVENTS)
            if (event["type"], event["regarding"]["kind"], event["regarding"]["name"])
            == ("Warning", SM.kind, self.name)
        ]

    def wait(self, what: str, check: Callable[[], object]) -> None:
        """Wait until `check` is true. Fail with the state of the host and its objects."""
        try:
            wait_until(check, seconds=60, what=f"{self.name}: {what}", every=0.1)
        except TimeoutError as error:
            raise AssertionError(f"{error}\n{self.report()}") from None

    def wait_for_message(self, text: str) -> None:
        """Wait until a condition has this text."""
        self.wait(f"a condition says {text}", lambda: self.says(text))

    def wait_for_warning(self, text: str) -> None:
        """Wait for a Warning with this text."""
        self.wait(f"a Warning says {text}", lambda: any(text in warning for warning in self.warnings()))

    def wait_until_joined(self) -> None:
        """Wait for an Active machine whose Node is Ready, tainted, uncordoned and known to Cluster API."""

        def joined() -> bool:
            node, machine = self.get(NODES), self.get(MACHINES)
            return (
                machine.get("status", {}).get("phase") == "Running"
                and condition_of(node, "Ready").get("status") == "True"
                and TAINT in node["spec"].get("taints", [])
                and not node["spec"].get("unschedulable")
                and self.status.get("phase") == "Active"
                and self.status.get("nodeRef", {}).get("uid") == node["metadata"]["uid"]
                and self.host.running
            )

        self.wait("has joined", joined)

    def wait_until_out(self, phase: str = "Inactive") -> None:
        """Wait until the machine has this phase, and its three objects and its Node are gone."""
        kinds = (*self.floor.created, NODES)
        self.wait("is out", lambda: self.status.get("phase") == phase and not any(map(self.get, kinds)))

    def wait_until_kept_out(self, text: str) -> None:
        """Wait until the machine is in its window, and its status gives this text as why it does not join."""
        self.wait(
            f"is kept out by {text}", lambda: self.status.get("inSchedule") and text in self.status["message"]
        )

    def boot_with_old_kubelet(self) -> None:
        """Boot a host that has missed its reset, and wait until the Node that it registers is protected."""
        before = len(self.all_so_far(NODES))
        self.host.switch_on()
        self.wait(
            "its old kubelet's Node is protected",
            lambda: any(map(is_protected, self.all_so_far(NODES)[before:])),
        )

    def report(self) -> str:
        """Return the state of the host and its objects, for a failing test."""
        objects = (f"{kind.kind}: {json.dumps(self.get(kind))}" for kind in (SM, *self.floor.created, NODES))
        return "\n".join(
            (repr(self.host), f"status: {self.status.get('message')}", *self.warnings(), *objects)
        )


Case = Callable[[Workstation], None]
"""A test on one workstation."""


def run_side_by_side(floor: Floor, cases: Mapping[str, Case], subtests: pytest.Subtests) -> None:
    """Run each case in a thread, on a workstation with its name."""
    with ThreadPoolExecutor(len(cases)) as pool:
        started = {
            name: pool.submit(case, Workstation(floor, name.replace("_", "-")))
            for name, case in cases.items()
        }
    for name, outcome in started.items():
        with subtests.test(name):
            outcome.result()


def named(*cases: Case) -> dict[str, Case]:
    """Return cases by their names."""
    return {case.__name__: case for case in cases}
