"""Why a cluster has no pool for its borrowers. Lending needs no pool, so each result is a warning."""

from typing import Final

import attrs

from fivespot.cli.doctor.rules.permissions import RIGHTS_TO_CONFIGURE_AGENTS
from fivespot.core.names import SYSTEM_NAMESPACE
from fivespot.core.public.remarks import Remark, warning

SUBJECT: Final = "pool"
_LOSS: Final = "borrowers see no pool, or an old one"
POOL_RIGHTS: Final = tuple(
    attrs.evolve(right, effect_if_denied=_LOSS) for right in RIGHTS_TO_CONFIGURE_AGENTS
)


def namespace_missing(subject: str) -> Remark:
    """Return the warning for a cluster that has no place for the pool."""
    return warning(
        "PoolNamespaceMissing",
        subject,
        f"borrowers see no pool: the namespace {SYSTEM_NAMESPACE} does not exist",
        "with that cluster's kubeconfig, run: 5spot manifests --borrower-role | kubectl apply -f -",
    )


def write_refused(subject: str, why: str) -> Remark:
    """Return the warning for a quota or an admission policy that refuses the pool."""
    return warning(
        "PoolRefused",
        subject,
        f"{_LOSS}: {why}",
        "allow that ConfigMap; the controller tries again within five minutes",
    )
