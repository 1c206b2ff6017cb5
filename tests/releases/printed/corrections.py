"""Where today's output differs from a release's on purpose, and why. Every other difference is a break."""

from collections.abc import Iterator
from typing import NamedTuple


class Correction(NamedTuple):
    """A change of the recorded output: `re.sub(old, new, output)`, for command lines that match `command`.

    In the output, columns are two blanks apart. `status` replaces the exit status.
    """

    reason: str
    releases: str
    command: str
    old: str
    new: str
    status: int | None = None


_BLOCKED = "A blocked drain keeps a host lent, so it needs attention."
_DRAIN = "ns/draining: draining Node draining: 1 pod left"
_POD = "(default/web-1); protected: default/web-1: PodDisruptionBudget web"
_FIX = (
    "make room for the pods on other Nodes, or correct the budget; "
    "see its conditions and Events: kubectl describe sm draining -n ns"
)
_ENTRY = f'"subject": "DrainBlocked", "message": "{_DRAIN} {_POD}", "fix": "{_FIX}"'

_UNPROTECTED = (
    "fleet.yaml:{}: note: ScheduledMachine default/desk-{}: spec.bootstrapSpec: pods may take all memory, "
    "and then the kernel kills the owner's open programs; set spec.reclaim.ownerFirst, or add "
    "--kubelet-extra-args=--system-reserved=memory=8Gi to spec.bootstrapSpec.spec.args, "
    "with the size that the owner needs\n"
)

_OTHER = "The second machine has another pod, or another reason for its reclaim. The fix did not help it."


def _own_finding(command: str, first: str, second: str, subject: str, message: str, fix: str) -> Correction:
    """Return the correction that takes `second` out of the finding of `first`, and puts its own below it."""
    also = rf"\s+\(also\s+ns/{second}\)"
    if "json" in command:
        section = '"section": "machines", ' * ("doctor" in command)
        own = (
            f'{{{section}"level": "warning", "subject": "{subject}", "message": "{message}", "fix": "{fix}"}}'
        )
        return Correction(
            _OTHER, "a92d013", command, rf'{also}(",\s+"fix": ".*{first}.*"\s+}})', rf"\1, {own}"
        )
    own = f"  warn  {subject}: {message}\n        fix: {fix}\n"
    return Correction(_OTHER, "a92d013", command, rf"{also}(\n +fix: .*{first}.*\n)", rf"\1{own}")


def _own_findings() -> Iterator[Correction]:
    start = "ns/plain-draining: draining Node plain-draining: 1 pod"
    end = "left (default/web-2); protected: default/web-2: PodDisruptionBudget web"
    fix, release = (
        _FIX.replace("sm draining", "sm plain-draining"),
        "5spot reclaim release sm/plain-held -n ns",
    )
    for command in ("doctor CLUSTER", "doctor -o json", "5spot status -A CLUSTER", "5spot status -A -o json"):
        message = f"{start}\n        {end}" if command == "5spot status -A CLUSTER" else f"{start} {end}"
        yield _own_finding(command, "draining", "plain-draining", "DrainBlocked", message, fix)
        held = ("Reclaimed", "ns/plain-held stays out until it is released: no reason given", release)
        if "doctor" in command:
            held = (
                "EmergencyReclaimDisabledSchedule",
                (
                    "ns/plain-held: kept out of the cluster after a reclaim: no reason given; to release it: "
                    "kubectl annotate sm -n ns plain-held --overwrite "
                    "5spot.finos.org/reclaim-release=2026-03-02T12:00:59.999999Z"
                ),
                f"{release}; see its conditions and Events: kubectl describe sm plain-held -n ns",
            )
        yield _own_finding(command, "held", "plain-held", *held)
    yield Correction(_OTHER, "a92d013", "doctor CLUSTER", "29 checks: 2 failed, 6", "31 checks: 2 failed, 8")


def _daemon_sets() -> Iterator[Correction]:
    why = (
        "doctor asks for one more permission. The test's server now has DaemonSets, so that check runs, too."
    )
    granted, found = "are granted to admin", "0 on 1 Node of spec.node, and none needs a change"
    text = f"all 13 {granted}\n  ok  DaemonSets: {found}"
    entry = f'"section": "Nodes of this cluster", "level": "ok", "subject": "DaemonSets", "message": "{found}'
    document = rf"all 13 {granted}\1, {{{entry}\1"
    yield Correction(why, "a92d013 02f304d", "doctor CLUSTER", f"all 12 {granted}", text)
    yield Correction(why, "a92d013 02f304d", "doctor -o json", f'all 12 {granted}("[^}}]*}})', document)
    yield Correction(why, "a92d013", "doctor CLUSTER", "31 checks", "32 checks")
    yield Correction(why, "02f304d", "doctor CLUSTER", "32 checks", "33 checks")


CORRECTIONS = (
    *_own_findings(),
    Correction(
        "These cities are only spelt alike, and Vienna has another clock.",
        "161a7c0 3cd6df6 16b439c",
        "lint invalid.yaml",
        " or Europe/Lisbon or Europe/Vienna",
        "",
    ),
    Correction(
        "Pods can cost the owners of these desks their open programs. A note changes no exit status.",
        "161a7c0 3cd6df6 16b439c",
        "lint fleet.yaml",
        r"\A\Z",
        _UNPROTECTED.format(14, 1) + _UNPROTECTED.format(27, 2),
    ),
    Correction(
        "0.2.0 printed a placeholder instead of the name.",
        "16b439c",
        r"simulate (fleet|one-host).yaml DAY$",
        r"(?s)(default/(desk-\d)(?:(?!default/desk).)*?Machine )0(.*?Node )0",
        r"\1\2\3\2",
    ),
    Correction(
        "0.2.0 changed the word. No text equals both, and a third would also break the programs for 0.2.0.",
        "3cd6df6",
        "reclaim status",
        "  released  ",
        "  you release it  ",
    ),
    Correction(
        "Since 0.2.0, a line below the provider says why it answers so. The other lines are the same.",
        "3cd6df6",
        r"explain \S+ -f fleet.yaml NOON$",
        r"(?m)^  provider  .*\n",
        r"\g<0>              closed until 2026-03-02T18:30:00Z\n",
    ),
    Correction(
        "Following this advice removed the machines of the other namespaces from their clusters.",
        "3cd6df6",
        "uninstall --yes -n default",
        r"(?s)To delete the rest.*",
        "Keep 5-Spot and its CRDs: deleting them removes all remaining machines from their clusters.\n"
        "6 ScheduledMachines are left in ns: kubectl get sm -A\n",
    ),
    Correction(
        "One host was lent to two machines at once, which no controller does.",
        "161a7c0 3cd6df6 16b439c",
        "simulate one-host.yaml",
        r"(?s)(default/desk-2.*?)12.0 h up, 4(.*?Pending  ).*(2 machines.*)24.0 h up in total, 8",
        r"\g<1>0.0 h up, 2\g<2>12h  waiting for host 192.0.2.1:22: ScheduledMachine desk-1 still has it\n"
        r"  2026-03-03T06:30:00Z  Tue 2026-03-03 06:30:00 +00:00  Inactive  5h30m+  "
        r"its schedule is inactive\n\n\g<3>12.0 h up in total, 6",
    ),
    Correction(
        _BLOCKED,
        "16b439c",
        "5spot status -A CLUSTER",
        "(?=  warn  spec.reclaim.requireAgent)",
        f"  warn  DrainBlocked: {_DRAIN}\n        {_POD}\n        fix: {_FIX}\n",
    ),
    Correction(
        _BLOCKED,
        "16b439c",
        "5spot status -A -o json",
        '(?="subject": "spec.reclaim.requireAgent")',
        f'{_ENTRY}}}, {{"level": "warning", ',
    ),
    Correction(
        _BLOCKED,
        "16b439c",
        "doctor CLUSTER",
        "(?s)(  warn  EmergencyReclaim.*)23 checks: 1 failed, 3",
        rf"  warn  DrainBlocked: {_DRAIN} {_POD}\n        fix: {_FIX}\n\g<1>24 checks: 1 failed, 4",
    ),
    Correction(
        _BLOCKED,
        "16b439c",
        "doctor -o json",
        '(?="subject": "EmergencyReclaim)',
        f'{_ENTRY}}}, {{"section": "machines", "level": "warning", ',
    ),
    Correction(
        "A hold that ends by itself needs no attention, and the remedy for another is its release.",
        "16b439c",
        "doctor",
        r'(?s) \(also ns/waiting\)(.*?fix"?: "?)',
        r"\g<1>5spot reclaim release sm/held -n ns; ",
    ),
    Correction(
        "A pod of the last loan can be on a closed Node, too, and has no fault in its spec.",
        "a92d013",
        "doctor|status -A",
        "remove their toleration or `nodeName`,",
        "remove the toleration or `nodeName` of those that arrive,",
    ),
    Correction(
        "The fix did nothing for a pod in its grace period.",
        "a92d013 02f304d 18803d0 21da6ba",
        "doctor|status",
        "remove the toleration or `nodeName` of those that arrive,",
        "to end a terminating pod, run `kubectl delete pod NAME -n NAMESPACE --grace-period=1 --wait=false`, "
        r"and then restart the kubelet; \g<0>",
    ),
    Correction(
        "An apply replaced the schedule and the programs of these machines. --overwrite still prints them.",
        "a92d013",
        "init --nodes",
        "(?s).+",
        "",
        status=1,
    ),
    *(
        Correction(
            "The report did not say which field was edited. It has one more line.",
            "16b439c a92d013 02f304d",
            "diff",
            f"(?m)^{dash}Edited: (.*)\n",
            rf'\g<0>{dash}Field of \1: {tick}spec.windows[0].start: "18:30" -> "20:00"{tick}\n',
        )
        for dash, tick in (("", ""), ("- ", "`"))
    ),
    *_daemon_sets(),
    Correction(
        "At a mistyped address, the advised reset would wipe another worker.",
        "a92d013 02f304d 18803d0 21da6ba 1bd286f",
        "uninstall",
        "k0s reset` on the host",
        r"\g<0> (check its address first: this wipes any worker)",
    ),
    Correction(
        "A new machine's Node is tainted and drained if its schedule has never resolved.",
        "3cd6df6 16b439c a92d013 02f304d 18803d0 21da6ba 1bd286f",
        "dangling.yaml",
        "without any answer yet, the machine stays as it is",
        "a schedule that has never resolved counts as inactive",
    ),
    Correction(
        "A new machine's Node is tainted and drained if its schedule is missing.",
        "3cd6df6 16b439c a92d013 02f304d 18803d0 21da6ba 1bd286f",
        "dangling.yaml",
        "until it exists, the machine stays as it is",
        "until it exists, the last known state holds, and for a new machine the schedule counts as inactive",
    ),
)
