"""The errors that the bootstrap provider and the infrastructure provider report about a machine."""

from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.observation import CapiMachineView


def failure_of(context: CapiContext, capi: CapiMachineView) -> str:
    """Return why the Machine fails; empty if it does not.

    Cluster API's providers report a failure on the infrastructure or bootstrap object. That report is
    preferred to the copy that Cluster API puts on the Machine, because Cluster API never clears the copy, and
    makes no copy for k0smotron 2.x.
    """
    infrastructure = value_of(context.infrastructure)
    bootstrap = value_of(context.bootstrap)
    provider_failure = next(
        (view.failure for view in (infrastructure, bootstrap) if view is not None and view.failure), ""
    )
    is_provisioned = bool(capi.provider_id) or (infrastructure is not None and infrastructure.done)
    if is_provisioned:
        # A provisioned host counts as failed only while both the Machine and a provider report a failure.
        return provider_failure if capi.failure else ""
    return provider_failure or capi.failure


def with_provider_error(context: CapiContext, message: str) -> str:
    """Return the message of a wait, followed by a provider's error if there is one."""
    for view in (value_of(context.infrastructure), value_of(context.bootstrap)):
        if view is not None and (error := view.failure or view.warning):
            return f"{message}; {messages.provider_error(view.kind, error)}"
    return message
