"""`5spot explain`: why a machine is up or down."""

from collections.abc import Callable, Iterator
from datetime import datetime
from typing import TYPE_CHECKING

import attrs
import click

from fivespot.cli.fleets import PATH, file_options, load_fleet, require_sound
from fivespot.cli.options.cluster import ClusterAccess, acting_as_option, cluster_options
from fivespot.cli.options.groups import group_options
from fivespot.cli.options.instants import TIME, ZONE, follow_clock, instant_of, present
from fivespot.cli.options.objects import MACHINE
from fivespot.cli.options.selection import selection_options
from fivespot.cli.output import clock, columns, echo_json, instant_or_null, output_option, span
from fivespot.cli.simulation.verdicts import verdict_text
from fivespot.cli.terminal import progress
from fivespot.cli.trees import tree_as_lines
from fivespot.core.api.codec import encode
from fivespot.core.api.scheduled_machine import Decider, Reclaim, ReclaimState, Shutdown
from fivespot.core.decision.manual_reclaim import release_command
from fivespot.core.decision.notice import Notice
from fivespot.core.decision.reclaim import repeats_of
from fivespot.core.explanation import Explanation, explain
from fivespot.core.fleet import Fleet
from fivespot.core.instant import format_instant
from fivespot.core.names import OVERRIDE
from fivespot.core.selection import Selection, UnknownMachine, one_called
from fivespot.core.text import counted
from fivespot.core.typed_time import TypedTime
from fivespot.core.zones import zone

if TYPE_CHECKING:
    from fivespot.core.api.allowed import AllowedGroups


@click.command("explain")
@click.argument("machines", type=MACHINE, metavar="MACHINE")
@click.argument("more_paths", nargs=-1, type=PATH, metavar="[PATH]...")
@file_options
@selection_options("the namespace of the context; in files, all", labels=False)
@click.option(
    "--at",
    type=TIME,
    help="Compute the answers of all schedules for this time, such as 08:00, friday or 2026-03-04T19:00+01:00.  "
    "[default: now, with the stored answers]",
)
@click.option("--display-tz", type=ZONE, help="Time zone of the local times.  [default: the provider's]")
@output_option("table", "json")
@cluster_options
@acting_as_option
@group_options
def command(
    selection: Selection,
    paths: tuple[str, ...],
    more_paths: tuple[str, ...],
    at: TypedTime | None,
    display_tz: str | None,
    output: str,
    cluster: ClusterAccess,
    allowed: "AllowedGroups",
) -> None:
    """Explain why a machine is up or down: which rule decides, and what the controller waits for.

    MACHINE is desk-7, sm/desk-7 or NAMESPACE/desk-7. Without PATH, -f and -k, the command reads the cluster. A composite is shown as
    a tree, down to the cause of its answer.

    Without --at, the command uses the stored status: the published answer of the provider, and the last status of the machine.
    In files, it computes the answer of a schedule that has no status. With --at, it computes all answers.
    """
    paths += more_paths
    fleet = load_fleet(paths, allowed) if paths else _from_cluster(cluster, selection, allowed)
    require_sound(fleet, paths, "explained")
    try:
        machine = one_called(fleet, selection.full_names()[0])
    except UnknownMachine as error:
        raise click.BadParameter(str(error), param_hint="'MACHINE'") from error
    fleet = attrs.evolve(fleet, machines=(machine,))
    when = instant_of(at, "--at", fleet, display_tz=display_tz) if at is not None else present()
    found = explain(fleet, machine.key, when, stored=at is None)
    if output == "json":
        echo_json(_as_json(found))
    else:
        click.echo("\n".join(_as_lines(found, display_tz or found.timezone)))


def _from_cluster(cluster: ClusterAccess, selection: Selection, allowed: "AllowedGroups") -> Fleet:
    import asyncio  # noqa: PLC0415 - files need no client

    from fivespot.adapters.kube.client.fleet import read_fleet  # noqa: PLC0415

    async def read() -> Fleet:
        async with await cluster.connect() as gateway:
            with progress("reading the cluster"):
                fleet = await read_fleet(gateway, selection, allowed)
                await follow_clock(gateway)
                return fleet

    return asyncio.run(read())


def _as_lines(found: Explanation, timezone: str) -> Iterator[str]:
    local = zone(timezone)

    def instant(at: datetime) -> str:
        at = at.replace(microsecond=0)
        away = at - found.at
        far = f"in {span(away)}" if at > found.at else f"{span(-away)} ago" if at < found.at else "now"
        return f"{format_instant(at)} ({clock(at, local)}), {far}"

    yield f"{found.machine} should be {'up' if found.target.up else 'down'}: {found.target.why}"
    yield ""
    facts = [
        ("at", f"{format_instant(found.at)} ({clock(found.at, local)}, {local.key})"),
        ("phase", _phase(found)),
        ("provider", _provider(found)),
        ("", found.tree.why if found.tree and found.verdict.resolved and not found.tree.members else ""),
        ("", f"since {instant(found.since)}" if found.since is not None else ""),
        ("last answer", _last_answer(found)),
        ("next", _next(found, instant(found.until) if found.until is not None else None)),
        ("controller", "" if found.waiting == found.target.why else found.waiting or "has nothing to do"),
        *_notice(found.notice, instant),
        *_removal(found.stored.shutdown, instant),
        *_reclaim(found.stored.reclaim, instant),
        *(
            ("" if number else "node agent", f'"{program.entry}" {program.reason}')
            for number, program in enumerate(found.programs)
        ),
    ]
    yield from columns([fact for fact in facts if fact[1]], indent="  ")
    yield ""
    if found.tree is not None and found.tree.members:
        yield from (f"  {line}" for line in tree_as_lines(found.tree))
        yield ""
    yield "  The first of these that applies decides:"
    rows = []
    decided = False
    for step in found.steps:
        mark = "=>" if step.decides and not decided else "  "
        rows.append((mark, step.decider.value, step.text))
        decided = decided or step.decides
    yield from columns(rows, indent="  ")


def _phase(found: Explanation) -> str:
    return (
        f"{found.phase.value}, according to its status"
        if found.phase is not None
        else "unknown: it has no status"
    )


def _provider(found: Explanation) -> str:
    verdict = found.verdict
    if not found.provider:
        return verdict.message
    said = f"{found.provider}: {verdict_text(found)}"
    if not verdict.resolved:
        return f"{said}: {verdict.message}"
    return f"{said}, {'computed for this instant' if found.computed else 'according to its status'}"


def _last_answer(found: Explanation) -> str:
    """Return the last answer in status. It counts while the provider has none."""
    if found.held is None:
        return ""
    answer = "active" if found.held else "inactive"
    answer += f", from {found.held_from}" if found.held_from else ""
    return f"{answer}; it counts now" if found.target.decider is Decider.HELD else answer


def _next(found: Explanation, instant: str | None) -> str:
    """Return what will change the decision, and when."""
    provider = found.provider or "the provider"
    if found.target.decider is Decider.RECLAIM:
        namespace, _, name = found.machine.partition("/")
        when = ", ".join(filter(None, ("at the next window" if found.rejoin else None, instant)))
        by_itself = f"released {when}, or " if when else "released "
        return f"{by_itself}with: {release_command(namespace, name)}"
    if instant is not None and found.target.decider is Decider.OVERRIDE:
        return f"{provider} decides again {instant}"
    if instant is not None:
        return f"{'down' if found.target.up else 'up'} {instant}"
    return {
        Decider.DELETED: "nothing: it is being deleted",
        Decider.KILL_SWITCH: "when spec.killSwitch is set to false",
        Decider.DISABLED: "when spec.enabled is set to true",
        Decider.CLUSTER_DELETING: "nothing: its Cluster is being deleted",
        Decider.OVERRIDE: f"when the annotation {OVERRIDE} is removed",
        Decider.PROVIDER: f"unknown: {provider} announces no change",
        Decider.HELD: f"when {provider} {'stops changing its answer' if found.verdict.resolved else 'can be read again'}",
        Decider.NEVER_RESOLVED: f"when {provider} can be read",
    }[found.target.decider]


def _notice(notice: Notice | None, instant: Callable[[datetime], str]) -> Iterator[tuple[str, str]]:
    if notice is None:
        return
    if notice.leaves_at is None:
        yield "notice", "no end is announced, so the Node has neither label nor taint"
        return
    yield "notice", f"the Node is labelled to leave at {instant(notice.leaves_at)}"
    if notice.taint_at is not None:
        yield "", f"it takes no new pods from {instant(notice.taint_at)}"


def _removal(shutdown: Shutdown | None, instant: Callable[[datetime], str]) -> Iterator[tuple[str, str]]:
    if shutdown is None:
        return
    begun = (
        f", since {instant(shutdown.started_at)}" if shutdown.started_at is not None else ", not started yet"
    )
    yield "removal", f"{shutdown.manner.value}{begun}"
    if shutdown.drained_at is not None:
        yield "", f"drained {instant(shutdown.drained_at)}"
    elif shutdown.drain_deadline is not None:
        yield "", f"drains until {instant(shutdown.drain_deadline)}"
    if shutdown.deadline is not None:
        yield "", f"ends at the latest {instant(shutdown.deadline)}"
    if shutdown.remaining_pods:
        yield "", f"{counted(shutdown.remaining_pods, 'pod')} left"
    for protected in shutdown.blocked_by:
        yield "", f"protected: {protected}"


def _reclaim(reclaim: Reclaim | None, instant: Callable[[datetime], str]) -> Iterator[tuple[str, str]]:
    if reclaim is None or reclaim.state is None:
        return
    state = "in progress" if reclaim.state is ReclaimState.IN_PROGRESS else "kept out of the cluster"
    yield "reclaim", f"{state}: {reclaim.reason or 'no reason given'}"
    if reclaim.observed_at is not None:
        yield "", f"noticed {instant(reclaim.observed_at)}"
    if repeats := repeats_of(reclaim):
        yield "", f"a repeated reclaim: rejoinAfter is doubled {counted(repeats, 'time')}, up to 24h"


def _as_json(found: Explanation) -> dict[str, object]:
    shutdown, reclaim = found.stored.shutdown, found.stored.reclaim
    return {
        "machine": found.machine,
        "at": format_instant(found.at),
        "up": found.target.up,
        "decidedBy": found.target.decider.value,
        "why": found.target.why,
        "until": instant_or_null(found.until),
        "manner": None if found.target.up else found.target.manner.value,
        "chain": [{"step": s.decider.value, "decides": s.decides, "text": s.text} for s in found.steps],
        "provider": found.provider,
        "tree": found.tree and attrs.asdict(found.tree),
        "verdict": verdict_text(found),
        "verdictMessage": found.verdict.message,
        "verdictSince": instant_or_null(found.since),
        "verdictComputed": found.computed,
        "nextTransition": instant_or_null(found.next_transition),
        "held": found.held,
        "heldFrom": found.held_from,
        "phase": found.phase.value if found.phase is not None else None,
        "waiting": found.waiting,
        "shutdown": encode(shutdown) if shutdown is not None else None,
        "reclaim": encode(reclaim) if reclaim is not None else None,
        "rejoin": found.rejoin.value if found.rejoin is not None else None,
        "notice": found.notice
        and {
            "leavesAt": instant_or_null(found.notice.leaves_at),
            "taintAt": instant_or_null(found.notice.taint_at),
        },
        "programs": [
            {"entry": program.entry, "list": program.destination.value, "pattern": program.pattern}
            for program in found.programs
        ],
    }
