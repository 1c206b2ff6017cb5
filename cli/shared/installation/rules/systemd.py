"""The controller as a systemd service of a server: its unit, and its objects in the cluster (ADR/0064)."""

import copy
from collections.abc import Sequence
from typing import Any, Final

from fivespot.cli.shared.installation.rules.settings import for_trial
from fivespot.core.names import CONTROLLER_ACCOUNT, CONTROLLER_TOKEN, SYSTEM_NAMESPACE

UNIT: Final = """\
# Printed by `5spot systemd unit`. Add options in a drop-in: systemctl edit 5spot-controller
[Unit]
Description=5-Spot controller: lends machines to a Kubernetes cluster
Wants=network-online.target
After=network-online.target time-sync.target
# The controller also ends if the API server is down at its start, for however long.
StartLimitIntervalSec=0

[Service]
Type=exec
# Only root may read the file. systemd gives the service a copy.
LoadCredential=kubeconfig:/etc/5spot-controller.kubeconfig
# Root owns this virtual environment.
ExecStart=/opt/5spot/bin/5spot controller run --with-providers \\
    --log-format text --kubeconfig ${CREDENTIALS_DIRECTORY}/kubeconfig
Restart=always
RestartSec=5

# This also makes the file system read-only, and gives the service its own /tmp.
DynamicUser=yes
CapabilityBoundingSet=
ProtectHome=yes
PrivateDevices=yes
ProtectClock=yes
ProtectControlGroups=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
RestrictAddressFamilies=AF_INET AF_INET6 AF_NETLINK AF_UNIX
RestrictNamespaces=yes
LockPersonality=yes
SystemCallArchitectures=native
SystemCallFilter=@system-service
SystemCallErrorNumber=EPERM

[Install]
WantedBy=multi-user.target
"""

_ACCOUNT: Final = {"name": CONTROLLER_ACCOUNT, "namespace": SYSTEM_NAMESPACE}


def for_systemd(manifests: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
    """Return the cluster objects that the controller needs when it runs as a systemd service.

    They are the objects that any controller outside the cluster needs (`for_trial`), all ServiceAccounts,
    roles and bindings, and a Secret with the token of the controller's ServiceAccount.

    The service also does the work of the providers, so the controller's account needs their roles. It gets
    them through copies of the providers' bindings, named `*-systemd`. The original bindings are unchanged, so
    a later Helm installation can adopt them without taking a role from the service.
    """
    objects = for_trial(manifests)
    controller_account = [{"kind": "ServiceAccount", **_ACCOUNT}]
    for manifest in [each for each in manifests if each not in objects]:
        is_binding = manifest["kind"] in ("RoleBinding", "ClusterRoleBinding")
        is_provider_binding = is_binding and manifest["subjects"] != controller_account
        if is_provider_binding:
            renamed = manifest["metadata"] | {"name": f"{manifest['metadata']['name']}-systemd"}
            objects.append(copy.deepcopy(manifest | {"metadata": renamed, "subjects": controller_account}))
        if is_binding or manifest["kind"] in ("Role", "ClusterRole", "ServiceAccount"):
            objects.append(manifest)
    # The token in this Secret does not expire, unlike one from `kubectl create token`. Kubernetes invalidates
    # an unused token only if the ServiceAccount lists the Secret in its field `secrets`.
    metadata = {
        "name": CONTROLLER_TOKEN,
        "namespace": SYSTEM_NAMESPACE,
        "annotations": {"kubernetes.io/service-account.name": CONTROLLER_ACCOUNT},
    }
    kind = "kubernetes.io/service-account-token"
    return [*objects, {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "type": kind}]
