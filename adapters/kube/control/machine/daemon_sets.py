"""Checks that the DaemonSet which a pod names as its controller exists.

A drain and a reclaim spare the pods of DaemonSets, and any pod's author can name one in an owner reference. A
pod whose DaemonSet does not exist has to leave like any other.
"""

import asyncio
import itertools
import logging
import re
from collections.abc import Callable, Iterable
from typing import Final

import attrs

from fivespot.adapters.clock import wait_for_event_or_time
from fivespot.adapters.kube.client.backoff import JITTER, REMOVAL_BACKOFF, WORK_BACKOFF
from fivespot.adapters.kube.client.discovery import resource_of, versions_of
from fivespot.adapters.kube.client.errors import Forbidden, unless_gone
from fivespot.adapters.kube.client.operations import Operations
from fivespot.adapters.kube.client.resources import DAEMON_SETS, Resource, group_version_path
from fivespot.core.api.common import OwnerReference
from fivespot.core.decision.knowledge import Known, Present
from fivespot.core.decision.observation import PodView
from fivespot.core.names import group_of
from fivespot.core.ports import Clock

_LOG: Final = logging.getLogger(__name__)
type _Ref = tuple[str, OwnerReference]


@attrs.define(eq=False, repr=False)
class DaemonSets:
    """The checks of one child cluster: one for each DaemonSet, kept while a watched pod names it."""

    _client: Operations
    _clock: Clock
    _enqueue: Callable[[frozenset[str]], None]
    _refs_by_machine: dict[str, set[_Ref]] = attrs.field(init=False, factory=dict)
    _checks: dict[_Ref, tuple[asyncio.Task[None], asyncio.Event]] = attrs.field(init=False, factory=dict)
    _missing: set[_Ref] = attrs.field(init=False, factory=set)

    def want(self, machine: str, pods: Iterable[PodView]) -> None:
        """Check each DaemonSet that the pods on a machine's Node name. Cancel the checks that are unused."""
        old_refs = self._refs_by_machine.pop(machine, set())
        refs: set[_Ref] = set()
        for pod in pods:
            if pod.daemon and pod.controller:
                ref = (pod.namespace, pod.controller)
                # A pod that ends soon starts no new check, because its DaemonSet may really have existed:
                # on a sleeping host, a pod remains after its DaemonSet was deleted.
                if ref in old_refs or not pod.ends_soon:
                    refs.add(ref)
        if refs:
            self._refs_by_machine[machine] = refs
        for ref in refs.difference(self._checks):
            self._start_check(ref)
        for ref in old_refs - refs:
            self._cancel_check_if_unused(ref)

    def _start_check(self, ref: _Ref) -> None:
        tried = asyncio.Event()
        task = asyncio.create_task(self._check(ref, tried), name="check DaemonSet")
        self._checks[ref] = (task, tried)

    def _cancel_check_if_unused(self, ref: _Ref) -> None:
        if any(ref in refs for refs in self._refs_by_machine.values()):
            return
        task, _tried = self._checks.pop(ref)
        task.cancel()
        self._missing.discard(ref)

    def with_daemon_flag_verified(self, pods: Known[tuple[PodView, ...]]) -> Known[tuple[PodView, ...]]:
        """Return the pods, with `daemon` cleared for those whose DaemonSet is known not to exist."""
        if not self._missing or not isinstance(pods, Present):
            return pods
        orphan_uids = {pod.uid for pod in pods.value if (pod.namespace, pod.controller) in self._missing}
        return Present(
            tuple(attrs.evolve(pod, daemon=False) if pod.uid in orphan_uids else pod for pod in pods.value)
        )

    async def wait_for_checks(self, machine: str, seconds: float) -> None:
        """Wait at most `seconds` for the lookups of the DaemonSets that a machine's pods name.

        Wait only for each lookup's first attempt, even if that attempt fails.
        """
        until = self._clock.monotonic() + seconds
        for _, tried in [self._checks[ref] for ref in self._refs_by_machine.get(machine, ())]:
            await wait_for_event_or_time(tried, self._clock, until)

    async def close(self) -> None:
        """End all checks."""
        tasks = [task for task, _ in self._checks.values() if task.cancel()]
        await asyncio.gather(*tasks, return_exceptions=True)

    async def _check(self, ref: _Ref, tried: asyncio.Event) -> None:
        for failures in itertools.count(1):
            try:
                exists = await self._exists(*ref)
                break
            except Exception as error:  # noqa: BLE001 - no code awaits this task, so an error would end it
                if failures == 1:
                    _LOG.warning("pods that name this DaemonSet stay, although it may not exist: %s", error)
                # A missing permission is not fixed soon, so use WORK_BACKOFF, which has longer pauses.
                backoff = WORK_BACKOFF if isinstance(error, Forbidden) else REMOVAL_BACKOFF
                pause = backoff.delay(failures, JITTER)
            finally:
                tried.set()
            await self._clock.sleep_until(self._clock.monotonic() + pause)
        if not exists:
            self._missing.add(ref)
            self._enqueue(frozenset(key for key, named in self._refs_by_machine.items() if ref in named))

    async def _exists(self, namespace: str, owner: OwnerReference) -> bool:
        # An invalid name cannot belong to a DaemonSet. Do not request it: that could fail at every retry.
        valid = re.fullmatch("[a-z0-9][a-z0-9.-]{0,252}", owner.name)
        if not valid or (resource := await self._resource(group_of(owner.api_version))) is None:
            return False
        found = await unless_gone(self._client.get(resource, namespace, owner.name))
        return found is not None and found["metadata"]["uid"] == owner.uid

    async def _resource(self, group: str) -> Resource | None:
        """Return the resource of the kind DaemonSet in an API group; None if the group has no such kind.

        This does not use the client's `resolve`: during an outage, a proxy may respond with 404, and
        `resolve` would conclude that the kind does not exist.
        """
        if group == DAEMON_SETS.group:
            return DAEMON_SETS
        groups = (await self._client.document("/apis"))["groups"]
        for version in [version for it in groups if it["name"] == group for version in versions_of(it)]:
            served = await self._client.document(group_version_path(group, version))
            if resource := resource_of(served, group, version, DAEMON_SETS.kind):
                return resource
        return None
