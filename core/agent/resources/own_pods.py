"""The pods that belong to a Node and not to a borrower: static pods, and those of DaemonSets.

The agent lists them in a file for `owner-first`, which ends them only after the borrowers' pods.
"""

import json
import re
from collections.abc import Mapping
from typing import Any, Final

import attrs

from fivespot.core.names import MIRROR_POD

OWN_PODS_NAME: Final = "own-pods.json"
"""The name of the file with the own pods. It is beside the agent's socket."""
WANTED_NAME: Final = "owner-first-wanted"
"""The name of an empty file beside it, which exists while the Node's machine has `ownerFirst`."""
_QOS_GROUP: Final = re.compile(r"(.*-)?(burstable|besteffort)(\.slice)?")
_FIRST_WAIT: Final = 2.0
_LAST_WAIT: Final = 300.0
"""Seconds between two lists of the pods. They double, because DaemonSets start soon after a join."""
_RETRY: Final = 30.0


@attrs.frozen
class OwnPods:
    """The uids of the Node's own pods, and whether the Node is closed, as the agent tells `owner-first`.

    Without an agent, `owner-first` takes every pod for a borrower's.
    """

    uids: frozenset[str] = frozenset()
    closed: bool = False

    def encoded(self) -> bytes:
        """Return the content of the file."""
        return json.dumps({"uids": sorted(self.uids), "closed": self.closed}).encode()


@attrs.frozen
class ListSchedule:
    """When the agent lists the pods next, and for how many seconds it waits after that. Each loan has one."""

    due_at: float = 0.0
    wait: float = _FIRST_WAIT

    def after_list(self, now: float, *, succeeded: bool) -> "ListSchedule":
        """Return the schedule after a request to list the pods."""
        wait = self.wait if succeeded else min(self.wait, _RETRY)
        return ListSchedule(now + wait, min(2 * wait, _LAST_WAIT))

    def after_shortage(self, now: float) -> "ListSchedule":
        """Return a schedule that lists the pods soon, because `owner-first` reports a changed shortage.

        That report may name a DaemonSet's pod that has started since the last list.
        """
        return ListSchedule(min(self.due_at, now + _FIRST_WAIT), self.wait)


def own_pods_in(text: str) -> OwnPods:
    """Parse the file. If it is empty or invalid, each pod counts as a borrower's."""
    try:
        document = json.loads(text)
        return OwnPods(frozenset(document["uids"]), document["closed"] is True)
    except (ValueError, TypeError, KeyError):
        return OwnPods()


def own_uids(pod_list: Mapping[str, Any]) -> frozenset[str]:
    """Return the uids of the own pods in a PodList. No removal ends these pods."""
    uids = set()
    metadata_by_uid = {pod["metadata"]["uid"]: pod["metadata"] for pod in pod_list["items"] or ()}
    for meta in metadata_by_uid.values():
        owners = meta.get("ownerReferences") or ()
        # A mirror pod's annotation has the uid by which the kubelet knows the static pod.
        annotations = meta.get("annotations") or {}
        static_uid = annotations.get(MIRROR_POD)
        # No listed pod has a static pod's uid. If one does, the annotation was forged to protect that pod.
        if static_uid and static_uid not in metadata_by_uid:
            uids.add(static_uid)
        elif any(owner.get("controller") and owner.get("kind") == "DaemonSet" for owner in owners):
            uids.add(meta["uid"])
    return frozenset(uids)


def has_pod_groups(name: str) -> bool:
    """Whether the control group `name` below `kubepods` contains the groups of pods.

    The group of a QoS class, such as `burstable`, does. Any other group there belongs to a single pod.
    """
    return _QOS_GROUP.fullmatch(name) is not None


def uid_of_group(name: str) -> str:
    """Return the uid in the name of a pod's group: `podUID`, or `kubepods-podUID.slice` with underscores."""
    return name.removesuffix(".slice").rpartition("pod")[2].replace("_", "-") or name
