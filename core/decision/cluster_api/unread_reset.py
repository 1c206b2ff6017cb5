"""A Machine is not deleted while an unread object may hide a reset that destroys data.

`safe_reset.py` and `host_users.py` judge the bootstrap object and the RemoteMachine. If one of them cannot be
read, the pods still end, but the Machine goes only if the rest shows that its reset is safe.
"""

import attrs

from fivespot.core.decision import messages as shared
from fivespot.core.decision.actions import Part
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.safe_reset import installation_of_loan, machine_deletion_index
from fivespot.core.decision.knowledge import Absent, Unknown, gone, value_of
from fivespot.core.decision.plan import Plan, read_live_first
from fivespot.core.k0smotron.harm import deletes_data
from fivespot.core.names import K0SMOTRON_KIND


def without_blind_reset(context: CapiContext, plan: Plan) -> Plan:
    """Return the plan without the Machine's deletion, if that may destroy data for all that was read."""
    if (index := machine_deletion_index(plan.groups)) is None or not _may_have_remote_machine(context):
        return plan
    parts = ((Part.INFRASTRUCTURE, context.infrastructure), (Part.BOOTSTRAP, context.bootstrap))
    unread = next((seen for _, seen in parts if isinstance(seen, Unknown) and seen.served), None)
    uncached = [part for part, seen in parts if isinstance(seen, Absent) and not seen.live]
    if (unread is None and not uncached) or _is_known_to_be_safe(context):
        return plan
    if unread is None:
        return read_live_first(*uncached)
    text = messages.reset_unchecked(unread.why)
    return attrs.evolve(plan, groups=plan.groups[:index], message=text, remedy_if_stalled=shared.RUN_DOCTOR)


def _may_have_remote_machine(context: CapiContext) -> bool:
    if gone(context.infrastructure):
        return False
    spec = context.machine.spec
    named = context.status.infrastructure_ref or (spec.infrastructure_spec if spec is not None else None)
    return named is not None and named.kind == K0SMOTRON_KIND


def _is_known_to_be_safe(context: CapiContext) -> bool:
    installation = installation_of_loan(context)
    if (ours := value_of(context.infrastructure)) is not None:
        # With a known installation, `safe_reset.py` corrects what is harmful.
        return installation is not None or ours.clean_up is None or bool(ours.clean_up.commands)
    capi = value_of(context.capi)
    has_installed_host = bool(capi.provider_id if capi is not None else context.status.provider_id)
    return has_installed_host and installation is not None and not deletes_data(installation)
