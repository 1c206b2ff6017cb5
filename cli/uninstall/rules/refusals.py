"""Why `uninstall` deletes nothing: a host has to go back, and cannot, or would be harmed by its reset.

A read that has failed is a refusal, too. The texts lack their subject, which is the ScheduledMachine.
"""

import json
import shlex
from collections.abc import Mapping
from typing import Any

from fivespot.cli.uninstall.rules.deletions import Deletion
from fivespot.core.decision.reading import read_dependent
from fivespot.core.k0smotron.harm import harm_of


def harmful_reset(deletion: Deletion, bootstrap: Mapping[str, Any], infrastructure: Mapping[str, Any]) -> str:
    """Refuse the reset that follows from a loan's two live objects, if it does harm; else return ""."""
    installation = read_dependent(bootstrap).installation
    clean_up = read_dependent(infrastructure).clean_up
    if installation is None or clean_up is None or (harm := harm_of(installation, clean_up)) is None:
        return ""
    meta = deletion.view.metadata
    if harm.correction:
        patch = shlex.quote(json.dumps({"spec": {clean_up.field: harm.correction}}))
        remedy = (
            "A running controller of this release corrects that. Without one: "
            f"kubectl patch remotemachine {meta.name} -n {meta.namespace} --type merge -p {patch}"
        )
    else:
        remedy = (
            "Delete this machine first, and then uninstall the kubelet on its host: "
            f"kubectl delete sm {meta.name} -n {meta.namespace}"
        )
    return f"the reset of its host would do harm: {harm.effect}. {remedy}"


def reset_unread(deletion: Deletion, error: str) -> str:
    """Refuse a reset whose objects could not be read."""
    meta = deletion.view.metadata
    return (
        f"the reset of its host could not be checked: {error}. If you know that the reset is safe, "
        f"delete this machine first: kubectl delete sm {meta.name} -n {meta.namespace}"
    )


def without_leader(deletion: Deletion) -> str:
    """Refuse a removal that no controller would carry out. Call it only for a harmless reset."""
    return f"its host has to go back, and no controller is known to lead; {_removal_by_hand(deletion)}"


def left_running(deletion: Deletion) -> str:
    """Report a Machine with a harmless reset that the deletion of its ScheduledMachine has not removed."""
    return f"it is deleted, but did not own its Machine, which runs on; {_removal_by_hand(deletion)}"


def _removal_by_hand(deletion: Deletion) -> str:
    if not deletion.node_name:
        # Only the controller withholds the reset after a failed installation.
        return "its Machine has no Node, so a deletion by hand could reset another k0s at that address"
    meta = deletion.view.metadata
    return f"to give the host back by hand: kubectl delete machine {meta.name} -n {meta.namespace}"


def request_unread(deletion: Deletion, error: str) -> str:
    """Refuse to keep a host whose owner may be waiting for it."""
    return (
        f"its owner may have requested the host back, and Node {deletion.node_name} could not be read: "
        f"{error}. Run this command where that cluster answers, or while a controller leads that reaches it"
    )


def leader_remedy(why: str) -> str:
    """Return what to do if no controller is known to lead, for this reason."""
    return (
        f"{why}. Start the controller, without --no-leader-elect. "
        "If its Lease has another name, give --lease-name and --lease-namespace"
    )
