"""The two major releases of k0smotron, and their kinds."""

from typing import Final

from fivespot.adapters.kube.client.resources import Object, Resource
from tests.support import provider_crds


class Release:
    """A release of k0smotron: the folder of its CRDs, and its kinds in the API version that it stores."""

    def __init__(self, crds: str, version: str) -> None:
        def kind(group: str, name: str) -> Resource:
            return Resource(f"{group}.cluster.x-k8s.io", version, f"{name.lower()}s", name, namespaced=True)

        self.crds = crds
        self.configs = kind("bootstrap", "K0sWorkerConfig")
        self.remote_machines = kind("infrastructure", "RemoteMachine")
        self.pooled_machines = kind("infrastructure", "PooledRemoteMachine")
        self.remote_clusters = kind("infrastructure", "RemoteCluster")
        self.control_planes = kind("controlplane", "K0smotronControlPlane")

    def done(self, step: str) -> Object:
        """Return the status with which an object tells Cluster API that it is ready.

        `step` is the field's name in 2.x.
        """
        return {"ready": True} if self is V1 else {"initialization": {step: True}}


V1: Final = Release(provider_crds.K0SMOTRON_1, "v1beta1")
V2: Final = Release(provider_crds.K0SMOTRON_2, "v1beta2")
