"""The manifests on which our validator and a real API server must agree.

`tests/core/api/test_admission.py` checks our validator, `tests/live/test_parity.py` the server. If only one
of them can refuse a manifest, the row says which one and why.
"""

from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME
from tests.support.parity import machines, providers, schedules

ROWS = (*machines.ROWS, *schedules.ROWS, *providers.ROWS)

BROKEN = tuple(
    row
    for row in ROWS
    if row.kind in PROVIDER_KIND_BY_NAME
    and row.refused_by("ours")
    and isinstance(row.document.get("spec"), dict)
    # The controller of a provider does not check the metadata.
    if str(row.refused_at).startswith("spec")
)
"""Manifests whose spec the controller of a provider must refuse, in case the API server has accepted them."""
