"""The objects of a machine after `kubectl delete --cascade=orphan`."""

import attrs

from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.observation import Observation


def disowned(obs: Observation) -> Observation:
    """Return the observation in which the machine owns none of its three objects."""
    parts = {}
    for name in ("capi_machine", "infrastructure", "bootstrap"):
        if isinstance(seen := getattr(obs, name), Present):
            meta = seen.value.metadata
            others = tuple(owner for owner in meta.owners if owner.uid != obs.machine.metadata.uid)
            parts[name] = Present(attrs.evolve(seen.value, metadata=attrs.evolve(meta, owners=others)))
    return attrs.evolve(obs, **parts)
