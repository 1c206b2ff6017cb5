"""The ports of the reconcile for one `Life`: with caches, faults, and objects of others.

They find Nodes and pods with the same functions as the controller's observer. They check each decision
against `laws.py`, and each action against `effects.py`.
"""

from collections.abc import Sequence
from datetime import datetime
from typing import TYPE_CHECKING, Any, Final

import attrs

from fivespot.core.api.codec import encode
from fivespot.core.api.machine_status import SpecCheck
from fivespot.core.decision import actions as act
from fivespot.core.decision.actions import Part, Role
from fivespot.core.decision.cluster_api import nodes
from fivespot.core.decision.cluster_api.manifest import creations
from fivespot.core.decision.cluster_api.spec_check import (
    DryRunError,
    passed_short_check,
    result_of,
    sole_create_to_dry_run,
)
from fivespot.core.decision.decide import decide
from fivespot.core.decision.knowledge import Absent, Known, Present, Unknown, value_of
from fivespot.core.decision.node.agent_setup import needs_agent_config
from fivespot.core.decision.observation import (
    BlockedEviction,
    CapiMachineView,
    DependentView,
    MachineView,
    NodeView,
    Observation,
    PodView,
    lookup_keys_of,
    names_of,
)
from fivespot.core.decision.policy import Policy
from fivespot.core.decision.status.metrics import ReclaimTimes
from fivespot.core.decision.status.pruned import pruned_of
from fivespot.core.decision.ways import way_of
from fivespot.core.errors import Outdated, RequestFailed
from fivespot.core.library.simulation.fake_cluster import FakeCluster
from fivespot.core.library.simulation.fake_ports import FakePorts
from fivespot.core.names import AGENT_HEARTBEAT
from fivespot.core.reconcile.memory import Memory
from fivespot.core.reconcile.outcome import Outcome, StepFailed
from tests.model import effects, laws, model, rules
from tests.model.laws import LawBroken
from tests.model.plain_node import owner_laws, states

if TYPE_CHECKING:
    from tests.model.life import Life

ACTION_FAULTS: Final = ("Conflict", "Forbidden", "Unavailable", "done, but Unavailable")
STATUS_FAULTS: Final = ("status: Conflict", "status: Unavailable", "status: done, but Unavailable")
"""With `done, but`, only the response is lost."""
OBJECTS: Final = (Part.MACHINE, Part.INFRASTRUCTURE, Part.BOOTSTRAP)
DEFAULTS: Final = {field.name: field.default for field in attrs.fields(Observation)}

_IN_CHILD: Final = (Part.LAST_NODE, Part.PODS, Part.VOLUMES)
_UNKNOWN_FIELD: Final = f'unknown field "spec.{effects.MISSPELT}"'

_NOT_IN_OLD_CRD: Final = dict.fromkeys(("shutdown", "return_deadline", "last_join"))
_NO_SECRET: Final = Unknown("KubeconfigMissing", "the Secret does not exist")
_NOT_SERVED: Final = "the server could not find the requested resource"
_OVER_QUOTA: Final = (
    "is forbidden: exceeded quota: desks, requested: count=1, used: count=1, limited: count=1"
)


class Crash(Exception):  # noqa: N818 - the event
    """The process ends before a write."""


@attrs.define(kw_only=True, eq=False)
class FaultyPorts(FakePorts):
    """The ports for one step.

    Attributes:
        crash_after: after how many more writes the process ends.
        touched: whether this step has changed anything, or met a fault.
        refused: whether a budget has refused an eviction in this step.
        failed: whether an action has met a fault or a conflict in this step.
        seen: the last observation and its decision.
    """

    life: Life
    crash_after: int | None = None
    touched: bool = False
    refused: bool = False
    failed: bool = False
    seen: laws.Seen | None = None
    asked: frozenset[Part] = frozenset()

    def monotonic(self) -> float:
        return super().monotonic() - self.life.set_by.total_seconds()

    def decide(self, obs: Observation, now: datetime, policy: Policy) -> act.Decision:
        """Decide, and check every law."""
        self.seen = laws.Seen(obs=obs, now=now, decision=decide(obs, now, policy), policy=policy)
        for wrong in laws.broken(self.seen):
            raise LawBroken(wrong)
        unset = self.life.notes.unset
        unset -= {name for name in unset if getattr(obs, name) != DEFAULTS[name]}
        return self.seen.decision

    # The metrics

    def resolved(self, machine: MachineView, answer: object) -> None:
        pass

    def record_reclaim_times(self, times: ReclaimTimes) -> None:
        self.life.history.latency = times.latency

    # The caches

    def cached(self, part: Part) -> Known[Any]:
        """Return one of the three objects as its cache has it. That never has a user's Machine."""
        life = self.life
        if (seen := life.cache.get(part, life.truth(part))) is None:
            return Absent(live=part in life.watched)
        if life.remembers:
            life.watched |= {part}
        return Present(seen)

    def cached_machine(self) -> CapiMachineView | None:
        return self.life.cache.get(Part.MACHINE, self.fake.capi)

    def named(self, name: str) -> Known[NodeView]:
        life = self.life
        known = filter(None, [life.cache[Part.NODE]]) if Part.NODE in life.cache else life.nodes
        return next((Present(node) for node in known if node.name == name), Absent())

    def matching(self, *tokens: str) -> list[NodeView]:
        return [node for token in tokens for node in self.life.nodes if token in lookup_keys_of(node)]

    def observe(self, machine: MachineView, memory: Memory) -> Observation:
        life = self.life
        obs = (self._observe_plain_node if life.plain else self._observe_machine)(machine, memory)
        return attrs.evolve(obs, access_lost=_NO_SECRET) if life.access_lost else obs

    def _observe_machine(self, machine: MachineView, memory: Memory) -> Observation:
        life = self.life
        parts = {part.value: self.cached(part) for part in OBJECTS} | {"cluster": self.fake.cluster}
        parts |= {part.value: model.UNREAD for part in life.unreadable if part.value in parts}
        if life.reaches_child:
            parts |= self._child_cluster(machine, value_of(parts["capi_machine"]), memory)
        else:
            parts |= dict.fromkeys(("node", "last_node", "pods"), model.OUT_OF_REACH)
        return Observation(
            machine=machine,
            provider=self.provider,
            machine_cached=True,
            pods_cached=True,
            spec_check=Absent(),
            capi_version=life.capi_version,
            same_host=self.hosts.other_with_same_host(machine.metadata.key),
            host_users=self._host_users(value_of(parts["infrastructure"])),
            **parts,
        )

    def _observe_plain_node(self, machine: MachineView, memory: Memory) -> Observation:
        same_host = self.hosts.other_with_same_host(machine.metadata.key)
        obs = Observation(machine=machine, provider=self.provider, pods_cached=True, same_host=same_host)
        if not self.life.reaches_child:
            return attrs.evolve(obs, node=model.OUT_OF_REACH, pods=model.OUT_OF_REACH)
        way, config = way_of(machine), self.fake.agent_config
        node, _ = way.find_nodes(machine, None, self, "")
        found = value_of(node)
        has_pods = found is not None and (memory.head_start_is_over or way.needs_pods(machine, found))
        has_config = found is not None and needs_agent_config(machine, way.recorded_node(machine, self))
        return attrs.evolve(
            obs,
            node=node,
            pods=self._pods(found) if has_pods else Absent(),
            agent_config=Present(config) if config and has_config else Absent(),
        )

    def _host_users(self, ours: DependentView | None) -> Known[tuple[DependentView, ...]]:
        life = self.life
        if Part.INFRASTRUCTURE in life.unreadable:
            return model.UNREAD
        found = (ours, life.permanent, life.twin and life.twin.fake.infrastructure)
        return Present(tuple(view for view in found if view is not None and view.host))

    def _child_cluster(self, machine: MachineView, capi: Any, memory: Memory) -> dict[str, Any]:
        node = nodes.find_node(machine, capi, self)
        last = nodes.find_last_node(machine, capi, self, memory.provider_id)
        found, config, ours = value_of(node) or value_of(last), self.fake.agent_config, self.cached_machine()
        claimed = {effects.CLAIMED, ours.provider_id if ours else ""} - {""}
        has_pods = found is not None and (
            memory.head_start_is_over or way_of(machine).needs_pods(machine, found)
        )
        has_config = value_of(node) and needs_agent_config(machine, nodes.recorded_node(machine, self))
        named = self.matching(*names_of(machine.metadata))
        return {
            "node": node,
            "last_node": last,
            "last_node_claimed": isinstance(last, Present) and last.value.provider_id in claimed,
            "unclaimed_nodes": tuple(each for each in named if each.provider_id not in claimed),
            "pods": self._pods(found) if has_pods else Absent(),
            "agent_config": Present(config) if config and has_config else Absent(),
        }

    def _pods(self, node: NodeView | None) -> Known[tuple[PodView, ...]]:
        if Part.PODS in self.life.unreadable:
            return model.OUT_OF_REACH
        return Present(self.fake.pods if self.life.plain or node == self.fake.node else ())

    # Live reads

    async def confirm(self, obs: Observation, parts: Sequence[Part]) -> Observation:
        if self.asked.issuperset(parts):
            raise LawBroken(f"asks again for {parts}")
        self.asked |= set(parts)
        return await super().confirm(obs, parts)

    def read(self, obs: Observation, part: Part) -> Known[Any]:
        life, last = self.life, value_of(obs.last_node)
        if part is Part.SPEC_CHECK:
            first = None if part in life.unreadable else sole_create_to_dry_run(obs)
            passed = first is not None and not self._objection(first)
            return Present(passed_short_check(obs.machine) if passed else self._dry_run(obs.machine))
        if part in _IN_CHILD and (part in life.unreadable or not life.child):
            return model.OUT_OF_REACH
        if part in life.unreadable:
            return model.UNREAD
        match part:
            case Part.PODS:
                return self._pods(value_of(obs.node))
            case Part.VOLUMES:
                return Present(self.fake.node.volumes_attached if self.fake.node else ())
            case Part.LAST_NODE:
                found = value_of(self.named(last.name if last else nodes.last_node_name(obs.machine)))
            case Part.POOLED_HOST:
                found = life.reserved
            case Part.MACHINE:
                found = self.fake.capi or life.users_machine
            case Part.INFRASTRUCTURE | Part.BOOTSTRAP:
                found = life.truth(part)
            case _:
                found = value_of(getattr(obs, part.value))
        return Absent(live=True) if found is None else Present(found)

    def _dry_run(self, machine: MachineView) -> SpecCheck:
        creates = creations(machine.metadata, machine.spec, machine.made_of, self.life.capi_version)
        if Part.SPEC_CHECK in self.life.unreadable:
            errors = [DryRunError(create=each, message="time-out", answered=False) for each in creates]
        else:
            errors = [DryRunError(create=c, message=why) for c in creates if (why := self._objection(c))]
        return result_of(machine, errors, self.at)

    def _objection(self, create: act.Create) -> str:
        """Return why the API server refuses a dry run; empty if it does not."""
        life = self.life
        if life.refuses:
            return _NOT_SERVED
        if effects.misspelt(create) and not life.knows_typo:
            return _UNKNOWN_FIELD
        # Admission counts the quota before the storage finds that the name is taken.
        return _OVER_QUOTA if life.quota and life.truth(Part[create.role.name]) is not None else ""

    # Writes

    def _begin_write(self, *, status: bool) -> str:
        """Count a write, and return how it fails; empty if it does not."""
        life = self.life
        if self.crash_after is not None:
            if self.crash_after == 0:
                raise Crash
            self.crash_after -= 1
        life.writes += 1
        life.fault_after -= 1
        if (fault := life.fault) is None or life.fault_after >= 0 or (fault in STATUS_FAULTS) != status:
            return ""
        self.touched, life.fault_times = True, life.fault_times - 1
        if life.fault_times <= 0:
            life.fault, life.fault_times = None, 1
        return fault.removeprefix("status: ")

    async def write(self, view: MachineView, decision: act.Decision, memory: Memory) -> bool:
        life, fake, status = self.life, self.fake, decision.status
        if fake.gone:
            return False
        life.status_writes += (life.writes,)
        if (fault := self._begin_write(status=True)) == "Conflict":
            return False
        if fault == "Unavailable":
            raise RequestFailed(fault)
        self.touched = True
        life.note_stored(status)
        life.history.note_report(life, decision.events)
        kept = attrs.evolve(status, **_NOT_IN_OLD_CRD) if life.old_crd else status
        fake.machine = attrs.evolve(fake.machine, status=kept)
        if fault:
            raise RequestFailed("Unavailable")
        memory.pruned = pruned_of(status, encode(status), encode(kept)) if life.old_crd else None
        memory.status_written_at = self.at
        return True

    def attempt(self, action: act.Action, outcome: Outcome) -> Exception | None:
        life, fault = self.life, self._begin_write(status=False)
        stale = life.cache.get(Part.NODE, life.fake.node) != life.fake.node
        if isinstance(action, act.ChangeNode):
            # An earlier patch of the same decision has changed the resourceVersion.
            stale |= life.fake.node != value_of(self.seen.obs.node)
        self.failed |= stale or bool(fault)
        life.history.stop_has_failed |= bool(fault) and isinstance(action, act.DeletePod)
        if stale and hasattr(action, "node") and hasattr(action, "resource_version"):
            return Outdated("Conflict")
        for wrong in (*effects.broken(life, action), *rules.broken_by(life, action)):
            raise LawBroken(wrong)
        if isinstance(action, act.Create):
            life.watched -= {Part[action.role.name]}
        elif fault == "Conflict":
            return Outdated(fault)
        fault = self._refusal(action) or fault
        if not fault or fault.startswith("done"):
            self.touched |= self._apply(action, Outcome() if fault else outcome)
            life.cache = {part: life.truth(part) for part in life.cache}
        reason = fault.removeprefix("done, but ")
        return StepFailed(action, reason, reason) if fault else None

    def _refusal(self, action: act.Action) -> str:
        """Return why a server without faults refuses an action; empty if it does not."""
        if not isinstance(action, act.Create):
            reached = self.life.child or isinstance(action, act.ManagementAction)
            return "" if reached else model.OUT_OF_REACH.reason
        if effects.misspelt(action) and not self.life.knows_typo:
            return "BadRequest"
        return "NameConflict" if action.role is Role.MACHINE and self.life.users_machine else ""

    def _apply(self, action: act.Action, outcome: Outcome) -> bool:
        """Perform an action. Return whether it has changed anything."""
        life, fake = self.life, self.fake
        life.history.note_action(life, action)
        owner_laws.note_action(life, action)
        if isinstance(action, act.EvictPod) and life.budget:
            self.refused = True
            outcome.blocked.append(BlockedEviction(uid=action.uid, by="web"))
            return False
        if isinstance(action, act.EvictPod | act.DeletePod):
            outcome.evicted.add(action.uid)
            if isinstance(action, act.EvictPod) or action.grace_seconds:
                return self._terminate(action)
        if isinstance(action, act.UnblockDeletion):
            # With the right key, or without the finalizer, the deletion ends.
            fake.infrastructure = None
            return True
        if life.stray is not None and effects.node_of(life, action) is life.stray:
            beside = FakeCluster(machine=fake.machine, node=life.stray, agent_config=fake.agent_config)
            changed = beside.perform(action, self.at)
            life.stray, fake.agent_config = beside.node, beside.agent_config
            return changed
        if life.plain or life.desk is not None:
            return self._without_the_agent(action)
        return fake.perform(action, self.at)

    def _terminate(self, action: act.EvictPod | act.DeletePod) -> bool:
        """Begin the grace period of a pod, or shorten it. The pod stays until the move `pods_end`."""
        before = self.fake.pods
        grace = action.grace_seconds if self.life.plain or isinstance(action, act.DeletePod) else None

        def terminated(pod: PodView) -> PodView:
            forced = pod.forced or grace == 1
            return attrs.evolve(
                pod, deleting=True, forced=forced, shortened=not forced and (pod.shortened or grace == 2)
            )

        self.fake.pods = tuple(terminated(pod) if pod.uid == action.uid else pod for pod in before)
        return self.fake.pods != before

    def _without_the_agent(self, action: act.Action) -> bool:
        """Perform an action, but without the heartbeat that the simulation adds: the scan is a move."""
        fake, node = self.fake, self.fake.node
        changed = fake.perform(action, self.at)
        if node is None or fake.node is None or fake.node is node:
            return changed
        beat = getattr(action, "annotations", {}).get(AGENT_HEARTBEAT, node.annotations.get(AGENT_HEARTBEAT))
        annotations = {**fake.node.annotations, AGENT_HEARTBEAT: beat}
        fake.node = attrs.evolve(
            fake.node, annotations={k: v for k, v in annotations.items() if v is not None}
        )
        self.life.scanned &= not states.begins_loan(action)
        return changed
