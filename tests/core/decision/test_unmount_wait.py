"""Cluster API waits for the volumes of a Machine that we have deleted, but for 30 seconds at most."""

from fivespot.core.decision.actions import AnnotateMachine
from fivespot.core.names import EXCLUDE_NODE_DRAINING, EXCLUDE_VOLUME_DETACH, FIELD_MANAGER, SKIP_REMEDIATION
from tests.model import observations as o
from tests.model.observations import HOUR, NOW, SECOND, capi, cordoned, leaving, leaving_now, look

_VOLUMES = ("kubernetes.io/csi/x^1",)
_MARKS = dict.fromkeys((SKIP_REMEDIATION, EXCLUDE_NODE_DRAINING), FIELD_MANAGER)
_DELETED = {
    "capi_machine": capi(deleting=True, annotations=_MARKS),
    "node": cordoned(volumes_attached=_VOLUMES),
}


def test_wait_for_volumes_ends_when_it_cannot_help(subtests):
    silent = cordoned(volumes_attached=_VOLUMES, ready=False, reachable=False)
    for name, (obs, after, ends) in {
        "the kubelet has time left": (leaving(**_DELETED), 29 * SECOND, False),
        "the time is up": (leaving_now(**_DELETED), 30 * SECOND, True),
        "wanted again, with time left": (o.up(**_DELETED), 29 * SECOND, False),
        "wanted again, and the time is up": (o.up(**_DELETED), 30 * SECOND, True),
        "the Node is unreachable": (leaving(**_DELETED | {"node": silent}), SECOND, True),
        "the drain has waited": (leaving(removal=o.shutdown(drained_at=NOW), **_DELETED), SECOND, True),
        "the server's clock is far ahead": (leaving_now(**_DELETED), -HOUR, True),
        "paused": (leaving(cluster=o.cluster(paused=True), **_DELETED), HOUR, False),
        "the Machine is not deleted": (o.up(capi_machine=capi(annotations=_MARKS)), HOUR, False),
    }.items():
        with subtests.test(name):
            patches = [it for it in o.actions(look(obs, NOW + after)) if isinstance(it, AnnotateMachine)]
            assert any(patch.annotations.get(EXCLUDE_VOLUME_DETACH) for patch in patches) == ends
