"""The keys of a Node that the admission policy must guard."""

from fivespot.core import names
from fivespot.core.protocol.keys import TABLE

_TAINT = "kubelets register with taints, and a person must always be able to close a Node"
UNGUARDED = {
    names.CONSENT_LABEL: "no permission tells an administrator from another account that may patch Nodes",
    names.CLOSED_TAINT: _TAINT,
    names.LEAVING_TAINT: _TAINT,
    names.AGENT_TAINT: _TAINT,
    names.MEMORY_TAINT: _TAINT,
}
"""The keys that each account that may patch the Node can set, and why."""
GUARDED = [key for key in TABLE if key.name not in UNGUARDED]
OF_CLOSING = {
    names.CLAIMED_BY_ANNOTATION,
    names.LENT_SINCE,
    names.CORDONED_BY,
    names.AWAY_FOR_ANNOTATION,
    names.WANTED_UNTIL_ANNOTATION,
    names.HAS_PODS_ANNOTATION,
    names.WAKE_AT_ANNOTATION,
    names.RECHECK_AT_ANNOTATION,
    names.ON_LOAD_ANNOTATION,
}
"""Open in a patch that closes the Node: a controller that has lost its other permissions sends them there."""
OF_KUBELET = {names.LENT_LABEL_AND_TAINT, names.AGENT_LABEL}
"""Open to the Node's own kubelet: a site may have them among the labels in its configuration."""
