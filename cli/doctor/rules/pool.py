"""Why a cluster has no pool for its borrowers. Lending needs no pool, so each result is a warning."""

from typing import Final, NamedTuple

import attrs

from fivespot.cli.doctor.rules.access import Access, check_access
from fivespot.cli.doctor.rules.permissions import RIGHTS_TO_CONFIGURE_AGENTS
from fivespot.core.names import SYSTEM_NAMESPACE
from fivespot.core.public.remarks import Remark, warning

SUBJECT: Final = "pool"
_LOSS: Final = "borrowers see no pool, or an old one"
POOL_RIGHTS: Final = tuple(
    attrs.evolve(right, effect_if_denied=_LOSS) for right in RIGHTS_TO_CONFIGURE_AGENTS
)


class PoolTrial(NamedTuple):
    """Whether the controller may write the pool, and the result of a dry run of that write."""

    access: Access
    has_namespace: bool = True
    refusal: str = ""
    """The message of a quota or an admission policy."""


def check_pool(trial: PoolTrial) -> list[Remark]:
    """Return why the cluster has no pool; nothing if the controller can write it."""
    if trial.access.denied:
        return check_access(trial.access, SUBJECT)
    if not trial.has_namespace:
        text = f"borrowers see no pool: the namespace {SYSTEM_NAMESPACE} does not exist"
        fix = "with that cluster's kubeconfig, run: 5spot manifests --borrower-role | kubectl apply -f -"
        return [warning("PoolNamespaceMissing", SUBJECT, text, fix)]
    fix = "allow that ConfigMap; the controller tries again within five minutes"
    return [warning("PoolRefused", SUBJECT, f"{_LOSS}: {trial.refusal}", fix)] if trial.refusal else []
