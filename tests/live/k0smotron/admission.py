"""A site's own admission rules for Machines: a policy that refuses, and a webhook that hangs on dry runs."""

import contextlib
import json
import socket
from collections.abc import Iterator
from typing import Final

from fivespot.adapters.kube.client.resources import Object
from tests.live.product import World
from tests.support.controlplane.errors import KubectlFailed
from tests.support.controlplane.waiting import wait_until

REFUSED_LABEL, UNANSWERED_LABEL = "example.com/refused", "example.com/unanswered"
"""Each rule applies to the Machines with its label."""
REFUSAL: Final = "this team may not have machines"
WEBHOOK: Final = "silent.example.com"

_RULES: Final = [
    {
        "apiGroups": ["cluster.x-k8s.io"],
        "apiVersions": ["*"],
        "operations": ["CREATE"],
        "resources": ["machines"],
    }
]


@contextlib.contextmanager
def enforced(world: World) -> Iterator[None]:
    """Install both rules, and wait until they are in force. The webhook's port is open during the block."""
    with socket.create_server(("127.0.0.1", 0)) as silent:
        policy = {
            "matchConstraints": {
                "resourceRules": _RULES,
                "objectSelector": {"matchLabels": {REFUSED_LABEL: "true"}},
            },
            "validations": [{"expression": "false", "message": REFUSAL}],
        }
        webhook = {
            "name": WEBHOOK,
            "clientConfig": {"url": f"https://127.0.0.1:{silent.getsockname()[1]}"},
            "rules": _RULES,
            "objectSelector": {"matchLabels": {UNANSWERED_LABEL: "true"}},
            "matchConditions": [{"name": "dry-run", "expression": "request.dryRun"}],
            "timeoutSeconds": 1,
            "sideEffects": "None",
            "admissionReviewVersions": ["v1"],
        }
        world.apply(
            _object("ValidatingAdmissionPolicy", spec=policy),
            _object(
                "ValidatingAdmissionPolicyBinding", spec={"policyName": "site", "validationActions": ["Deny"]}
            ),
            _object("ValidatingWebhookConfiguration", webhooks=[webhook]),
        )
        wait_until(
            lambda: REFUSAL in _error(world, REFUSED_LABEL) and WEBHOOK in _error(world, UNANSWERED_LABEL),
            seconds=30,
            what="the site's admission rules are in force",
        )
        yield


def _object(kind: str, **fields: object) -> Object:
    return {
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": kind,
        "metadata": {"name": "site"},
        **fields,
    }


def _error(world: World, label: str) -> str:
    """Return why a dry run of a Machine with this label fails; empty if it passes."""
    host = {"apiGroup": "infrastructure.cluster.x-k8s.io", "kind": "RemoteMachine", "name": "probe"}
    machine = {
        "apiVersion": "cluster.x-k8s.io/v1beta2",
        "kind": "Machine",
        "metadata": {"name": "probe", "labels": {label: "true"}},
        "spec": {"clusterName": "probe", "infrastructureRef": host, "bootstrap": {"dataSecretName": "probe"}},
    }
    try:
        world.plane.kubectl(
            "create", "--dry-run=server", "--validate=false", "-f", "-", input=json.dumps(machine)
        )
    except KubectlFailed as error:
        return str(error)
    return ""
