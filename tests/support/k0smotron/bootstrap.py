"""k0smotron's bootstrap controllers: one writes the bootstrap data, one gives Nodes their provider id."""

import contextlib
import json
from typing import Final

from fivespot.adapters.kube.client.errors import AlreadyExists
from fivespot.adapters.kube.client.resources import NODES, SECRETS, Object
from tests.support.k0smotron.kubelets import MACHINE_NAME
from tests.support.k0smotron.manager import Manager, ReconcileError, condition, is_paused, require_condition

_LOOK_AGAIN: Final = 0.3
_AVAILABLE: Final = "DataSecretAvailable"


async def reconcile_config(manager: Manager, config: Object) -> None:
    """Write the Secret of a K0sWorkerConfig, once. Later edits have no effect. It has no finalizer."""
    machine = manager.machine_of(config)
    cluster = manager.cluster_of(machine)
    if is_paused(cluster, config) or config.get("status", {}).get("dataSecretName"):
        return
    require_condition(cluster, "ControlPlaneInitialized")
    kind = manager.release.configs
    try:
        _read_files(manager, config)
    except ReconcileError as error:
        text = f"failed to resolve file content: failed to get file content from source: {error}"
        conditions = [
            condition(config, "Ready", "False", "NotReady", f"* {_AVAILABLE}: {text}"),
            condition(config, _AVAILABLE, "False", "DataSecretGenerationFailed", text),
        ]
        await manager.patch(kind, config, {"status": {"conditions": conditions}})
        raise
    await _write_secret(manager, config, machine)
    conditions = [
        condition(config, "Ready", "True", "Ready"),
        condition(config, _AVAILABLE, "True", "Available"),
    ]
    status = {"dataSecretName": config["metadata"]["name"], "conditions": conditions}
    await manager.patch(kind, config, {"status": status | manager.release.done("dataSecretCreated")})


def _read_files(manager: Manager, config: Object) -> None:
    for file in config["spec"].get("files", []):
        source = file.get("contentFrom", {}).get("secretRef")
        if source and not manager.secret(config["metadata"]["namespace"], source["name"], source["key"]):
            raise ReconcileError("key not found in secret")


async def _write_secret(manager: Manager, config: Object, machine: Object) -> None:
    """Create or replace the Secret. In place of a script, it has the arguments of `Host.provision`."""
    meta, spec, kind = config["metadata"], config["spec"], manager.release.configs
    script = {
        "machine": machine["metadata"]["name"],
        "system_hostname": spec["useSystemHostname"],
        "force": "--force" in spec.get("args", []),
    }
    owner = {"apiVersion": kind.api_version, "kind": kind.kind, "name": meta["name"], "uid": meta["uid"]}
    secret = {
        "metadata": {
            "name": meta["name"],
            "labels": {"cluster.x-k8s.io/cluster-name": machine["spec"]["clusterName"]},
            "ownerReferences": [owner | {"controller": True}],
        },
        "type": "cluster.x-k8s.io/secret",
        "stringData": {"value": json.dumps(script)},
    }
    with contextlib.suppress(AlreadyExists):
        await manager.gateway.create(SECRETS, meta["namespace"], secret)
        return
    await manager.gateway.merge_patch(SECRETS, meta["namespace"], meta["name"], secret)


async def copy_provider_id(manager: Manager, machine: Object) -> float | None:
    """Copy a Machine's provider id to the Node with its name or label, even that of a previous Machine."""
    name, wanted = machine["metadata"]["name"], machine["spec"].get("providerID")
    if not wanted:
        return None
    for node in manager.cache.all(NODES):
        meta = node["metadata"]
        if name in (meta["name"], meta.get("labels", {}).get(MACHINE_NAME)):
            if not node["spec"].get("providerID"):
                changes = {"metadata": {"labels": {MACHINE_NAME: name}}, "spec": {"providerID": wanted}}
                await manager.child.merge_patch(NODES, None, meta["name"], changes)
            return None
    return _LOOK_AGAIN
