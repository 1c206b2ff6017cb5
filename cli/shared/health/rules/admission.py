"""Check our admission policies. The API server enforces a policy only through a binding that denies."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Final, NamedTuple

from fivespot.core.names import RECLAIM_HOLD
from fivespot.core.public.remarks import Remark, info, warning
from fivespot.core.texts.phrases import join_first_names

SUBJECT: Final = "admission policies"


class ShippedPolicy(NamedTuple):
    """An admission policy that 5-Spot ships in `file`, with a binding of the same name.

    `risk` says what can happen without the policy.
    """

    name: str
    file: str
    risk: str
    newest_guarded_key: str = ""
    """A key that only the current policy guards. An installed policy without it is outdated."""


class StoredPolicies(NamedTuple):
    """The ValidatingAdmissionPolicies of a cluster, and their bindings."""

    policies: Sequence[Mapping[str, Any]]
    bindings: Sequence[Mapping[str, Any]]


_CONTROLLER: Final = "deploy/controller/admission.yaml"
MANAGEMENT_CLUSTER_POLICIES: Final = (
    ShippedPolicy("5spot-schedule-group", _CONTROLLER, "only the CRD limits the API group of a schedule"),
    ShippedPolicy(
        "5spot-embedded-objects", _CONTROLLER, "a user can create objects with the controller's permissions"
    ),
    ShippedPolicy("5spot-dead-entries", _CONTROLLER, "killIfCommands accepts entries that never match"),
    ShippedPolicy("5spot-drain-first", _CONTROLLER, "a foreground deletion stops a host without a drain"),
)
CHILD_CLUSTER_POLICIES: Final = (
    ShippedPolicy(
        "5spot-reclaim-annotations",
        "deploy/node-agent/admission.yaml",
        "every account that may change a Node can reclaim its machine",
        RECLAIM_HOLD,
    ),
)
GRACE_POLICY: Final = ShippedPolicy(
    "5spot-grace-limit", "deploy/grace-limit/admission.yaml", "a long grace period can keep an owner waiting"
)
"""Optional, and part of no installation."""


def check_enforcement(
    shipped: Iterable[ShippedPolicy],
    policies: Sequence[Mapping[str, Any]],
    bindings: Sequence[Mapping[str, Any]],
    subject: str = SUBJECT,
) -> list[Remark]:
    """Return a warning for each shipped policy that is not enforced or is outdated; else one info."""
    installed = [each["metadata"]["name"] for each in policies]
    names = []
    warnings = []
    for policy in shipped:
        names.append(policy.name)
        again = " again" if partly_installed([policy], [*policies, *bindings]) else ""
        fix = f"apply {policy.file}{again}; until then, {policy.risk}"
        warnings += [
            warning("PolicyNotEnforced", subject, gap, fix)
            for gap in _why_not_enforced(policy.name, installed, bindings)
        ]
        specs = [str(each.get("spec")) for each in policies if policy.name in each["metadata"]["name"]]
        if specs and not any(policy.newest_guarded_key in spec for spec in specs):
            message = (
                f"ValidatingAdmissionPolicy {policy.name} is outdated: "
                f"it does not guard {policy.newest_guarded_key}"
            )
            warnings.append(
                warning("PolicyOutdated", subject, message, f"apply {policy.file} of this release")
            )
    return warnings or [info("PoliciesEnforced", subject, f"enforced: {join_first_names(names)}")]


def check_policies(
    stored: StoredPolicies,
    shipped: Iterable[ShippedPolicy],
    *,
    optional: bool = False,
    subject: str = SUBJECT,
) -> list[Remark]:
    """Return the results of `check_enforcement`. An `optional` policy is checked only if it exists."""
    wanted = partly_installed(shipped, [*stored.policies, *stored.bindings]) if optional else shipped
    return check_enforcement(wanted, *stored, subject) if wanted else []


def partly_installed(
    shipped: Iterable[ShippedPolicy], found: Iterable[Mapping[str, Any]]
) -> list[ShippedPolicy]:
    """Return the shipped policies that are at least partly installed: `found` has a policy or binding."""
    names = [each["metadata"]["name"] for each in found]
    return [policy for policy in shipped if any(policy.name in name for name in names)]


def _why_not_enforced(
    name: str, installed: Sequence[str], bindings: Sequence[Mapping[str, Any]]
) -> Iterator[str]:
    """Yield why the policy `name` is not enforced; nothing if it is.

    `installed` has the names of the cluster's ValidatingAdmissionPolicies. Names are matched by substring,
    because a kustomization may have added a prefix or suffix.
    """
    policies = [each for each in installed if name in each]
    binding_specs = {each["metadata"]["name"]: each.get("spec") or {} for each in bindings}
    related_bindings = {
        key: spec for key, spec in binding_specs.items() if name in key or name in spec.get("policyName", "")
    }
    effective_bindings = {
        key: spec for key, spec in related_bindings.items() if spec.get("policyName") in policies
    }
    if any("Deny" in spec.get("validationActions", ()) for spec in effective_bindings.values()):
        return
    if not policies:
        binding = f", but its binding {min(related_bindings)} does" if related_bindings else ""
        yield f"ValidatingAdmissionPolicy {name} does not exist{binding}"
        return
    if effective_bindings:
        why = f"its binding {min(effective_bindings)} lacks Deny in validationActions"
    elif related_bindings:
        first = min(related_bindings)
        why = f"the binding {first} names the policy {related_bindings[first].get('policyName')}"
    else:
        why = "it has no ValidatingAdmissionPolicyBinding"
    yield f"ValidatingAdmissionPolicy {policies[0]} refuses nothing: {why}"
