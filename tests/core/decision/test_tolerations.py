"""For how long Kubernetes leaves a pod on a Node that is unreachable."""

import pytest

from fivespot.core.decision.reading.child_cluster import read_pod
from fivespot.core.names import UNREACHABLE_TAINT

STOCK = {"key": UNREACHABLE_TAINT, "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 300}


@pytest.mark.parametrize(
    ("tolerations", "seconds"),
    [
        ([STOCK], 300),
        ([], 0),
        ([{"operator": "Exists"}, STOCK], None),
        ([STOCK, {"operator": "Exists"}], 300),
        ([{"key": UNREACHABLE_TAINT}], None),
        ([{"key": UNREACHABLE_TAINT, "value": "other"}, STOCK], 300),
        ([{"operator": "Exists", "effect": "NoSchedule"}, STOCK], 300),
        ([STOCK | {"key": "node.kubernetes.io/not-ready", "tolerationSeconds": 5}, STOCK], 300),
    ],
)
def test_first_matching_toleration_counts(tolerations: list[dict], seconds: int | None) -> None:
    pod = {
        "metadata": {"name": "job", "namespace": "default", "uid": "u"},
        "spec": {"tolerations": tolerations},
    }
    assert read_pod(pod).unreachable_seconds == seconds
