"""`5spot explain`: why a machine is up or down."""

import shutil
import sys
from collections.abc import Callable, Iterator, Sequence
from datetime import datetime
from typing import TYPE_CHECKING, assert_never

import attrs
import click

from fivespot.cli.fleets import PATH, advice_last, file_options, load_fleet, require_sound
from fivespot.cli.options.cluster import ClusterAccess, cluster_and_user_options, local_child_option
from fivespot.cli.options.election import lease_options
from fivespot.cli.options.groups import group_options
from fivespot.cli.options.instants import TIME, ZONE, follow_clock, instant_of, present
from fivespot.cli.options.objects import MACHINE
from fivespot.cli.options.selection import selection_options
from fivespot.cli.output import clock, columns, echo_json, echo_remarks, instant_or_null, output_option, span
from fivespot.cli.simulation.verdicts import verdict_text
from fivespot.cli.terminal import progress
from fivespot.cli.trees import tree_as_lines
from fivespot.cli.views.history import last_window_line, period_as_json
from fivespot.cli.views.words import warn_unchecked
from fivespot.core.api.codec import encode
from fivespot.core.api.machine_status import Decider, ReclaimState, Shutdown
from fivespot.core.decision.node.notice import Notice
from fivespot.core.decision.reclaim.manual import release_command
from fivespot.core.decision.reclaim.request import repeats_of
from fivespot.core.folding import rows_of
from fivespot.core.instant import NO_END, format_instant
from fivespot.core.names import LEADER_LEASE, OVERRIDE
from fivespot.core.protocol.features import AWAY_FOR, KEEP_AWAKE, WAKE_UP, events_of
from fivespot.core.text import counted, listed, one_line
from fivespot.core.tools.explanation import Explanation, explain
from fivespot.core.tools.fleet import Fleet
from fivespot.core.tools.history import histories, last_write, lost_in_a_row, past_warnings
from fivespot.core.tools.outages import node_outage
from fivespot.core.tools.selection import Selection, UnknownMachine, one_called
from fivespot.core.tools.simulation.unknown_answers import provider_warnings
from fivespot.core.tools.views.attention import holdups
from fivespot.core.tools.views.obstacles import Obstacles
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
    help="Compute the answers of all schedules for this time, such as 08:00, "
    "friday or 2026-03-04T19:00+01:00.  [default: now, with the stored answers]",
)
@click.option("--display-tz", type=ZONE, help="Time zone of the local times.  [default: the provider's]")
@output_option("table", "json")
@cluster_and_user_options
@group_options
@lease_options(LEADER_LEASE)
@local_child_option
def command(
    selection: Selection,
    paths: tuple[str, ...],
    more_paths: tuple[str, ...],
    at: TypedTime | None,
    display_tz: str | None,
    output: str,
    cluster: ClusterAccess,
    allowed: "AllowedGroups",
    lease_name: str | None,
    lease_namespace: str,
    allow_local_child: bool,
) -> None:
    """Explain why a machine is up or down: which rule decides, and what the controller waits for.

    MACHINE is desk-7, sm/desk-7 or NAMESPACE/desk-7. Without PATH, -f and -k, the command reads the cluster.
    A composite is shown as a tree, down to the cause of its answer.

    Without --at, the command uses the stored status: the published answer of the provider, and the last
    status of the machine. In files, it computes the answer of a schedule that has no status. With --at, it
    computes all answers, also for the past. `5spot history` shows the record of the past.
    """
    paths += more_paths
    with advice_last():
        if paths:
            fleet = load_fleet(paths, allowed)
            obstacles = Obstacles()
        else:
            lease = (lease_namespace, lease_name)
            fleet, obstacles = _from_cluster(
                cluster, selection, allowed, lease, allow_local=allow_local_child
            )
        require_sound(fleet, paths, "explained")
        try:
            machine = one_called(fleet, selection.full_names()[0])
        except UnknownMachine as error:
            raise click.BadParameter(str(error), param_hint="'MACHINE'") from error
        read_at = last_write(fleet) if paths else present()
        neighbours = [it for it in fleet.sharing_host(machine) if it is not machine]
        fleet = attrs.evolve(fleet, machines=(machine,))
        when = instant_of(at, "--at", fleet, display_tz=display_tz) if at is not None else present()
        # A cluster's own answers need no computation, and its conditions say what is wrong with them.
        if paths or at is not None:
            echo_remarks(warnings=provider_warnings(fleet, through=when))
        echo_remarks(warnings=past_warnings(fleet, when, present()))
        warn_unchecked(obstacles.unchecked)
    explained = explain(
        attrs.evolve(fleet, machines=(machine, *neighbours)), machine.key, when, stored=at is None
    )
    # In files, a missing or old status says nothing about the controller.
    found = () if paths else (*obstacles.outages.findings, *holdups(fleet, present()))
    warnings = [one_line(f"{each.subject}: {each.message}") for each in found]
    if not paths and (outage := node_outage(machine.view)):
        warnings.append(one_line(f"it {outage.warning}"))
    if paths and machine.paused_by:
        warnings.append(f"paused by {machine.paused_by}, so it neither joins nor leaves")
    history = histories(fleet, read_at, led_until=obstacles.outages.led_until)[0]
    if output == "json":
        window = {"lastWindow": period_as_json(history.last_window)} if history.last_window else {}
        echo_json(_as_json(explained) | {"warnings": warnings} | window)
    else:
        timezone = display_tz or explained.timezone
        # A script gets the released lines, unless the window was lost.
        is_shown = sys.stdout.isatty() or lost_in_a_row(history) > 0
        lines = list(
            _as_lines(explained, timezone, warnings, last_window_line(history, timezone) if is_shown else "")
        )
        click.echo("\n".join([*lines, "", lines[0]] if _scrolls(lines) else lines))


def _scrolls(lines: Sequence[str]) -> bool:
    """Return whether the first line, which is the answer, would leave the screen of a terminal."""
    width, height = shutil.get_terminal_size()
    # A prompt may take two rows.
    return sys.stdout.isatty() and sum(len(rows_of(line, width)) for line in lines) > height - 2


def _from_cluster(
    cluster: ClusterAccess,
    selection: Selection,
    allowed: "AllowedGroups",
    lease: tuple[str, str | None],
    *,
    allow_local: bool,
) -> tuple[Fleet, Obstacles]:
    import asyncio  # noqa: PLC0415 - files need no client

    from fivespot.adapters.kube.client.fleet import read_fleet  # noqa: PLC0415
    from fivespot.adapters.kube.doctor.obstacles import read_obstacles_and_owners  # noqa: PLC0415

    async def read() -> tuple[Fleet, Obstacles]:
        async with await cluster.connect() as gateway:
            with progress("reading the cluster"):
                fleet = await read_fleet(gateway, selection, allowed)
                obstacles = await read_obstacles_and_owners(
                    gateway, fleet.machines, *lease, allow_local=allow_local
                )
                await follow_clock(gateway)
                return fleet.with_pauses(obstacles.pauses), obstacles

    return asyncio.run(read())


def _as_lines(
    explained: Explanation, timezone: str, warnings: Sequence[str], last_window: str
) -> Iterator[str]:
    local = zone(timezone)

    def instant(at: datetime) -> str:
        at = at.replace(microsecond=0)
        away = at - explained.at
        far = (
            f"in {span(away)}" if at > explained.at else f"{span(-away)} ago" if at < explained.at else "now"
        )
        return f"{format_instant(at)} ({clock(at, local)}), {far}"

    yield f"{explained.machine} should be {'up' if explained.target.up else 'down'}: {explained.target.why}"
    yield ""
    tree = explained.tree
    phase = explained.phase
    waiting = explained.waiting
    kept = explained.kept_until
    facts = [
        ("at", f"{format_instant(explained.at)} ({clock(explained.at, local)}, {local.key})"),
        (
            "phase",
            "unknown: it has no status" if phase is None else f"{phase.value}, according to its status",
        ),
        ("node", explained.node),
        ("", "" if explained.node_report == waiting else explained.node_report),
        ("provider", _provider(explained)),
        ("", tree.why if tree and explained.verdict.resolved and not tree.members else ""),
        ("", f"since {instant(explained.since)}" if explained.since is not None else ""),
        ("last answer", _last_answer(explained)),
        ("next", _next(explained, instant(end) if (end := explained.decides_until) else None)),
        ("owner", f"keeps the Node closed until {instant(kept)}" if kept and kept != end else ""),
        ("controller", "" if waiting == explained.target.why else waiting or "has nothing to do"),
        *(("warning", text) for text in (*warnings, explained.agent_report)),
        *_notice(explained.notice, instant),
        *_removal(explained.stored.shutdown, instant),
        *_reclaim(explained, instant),
        *(("" if number else "node agent", text) for number, text in enumerate(_agent(explained))),
        ("last window", last_window),
    ]
    yield from columns([fact for fact in facts if fact[1]], indent="  ")
    yield ""
    if tree is not None and tree.members:
        yield from (f"  {line}" for line in tree_as_lines(tree))
        yield ""
    yield "  The first of these that applies decides:"
    first = next((step for step in explained.steps if step.decides), None)
    rows = [("=>" if step is first else "  ", step.decider.value, step.text) for step in explained.steps]
    yield from columns(rows, indent="  ")


def _agent(explained: Explanation) -> Iterator[str]:
    yield from (f'"{program.entry}" {program.reason}' for program in explained.programs)
    yield from events_of(explained.triggers)
    if explained.on_load is not None:
        yield f"onLoad: the limit is {explained.on_load}, in cores over 30 seconds"
    if explained.away_for is not None:
        yield f"awayFor: the Node opens only when the owner has been away for {explained.away_for.text}"
    if explained.keep_awake:
        yield "keepAwake: while the host is lent, it does not sleep, unless it runs on battery"
    if explained.wake_up:
        yield "wakeUp: if the host sleeps, a timer of its own wakes it for the next loan"


def _provider(explained: Explanation) -> str:
    verdict = explained.verdict
    if not explained.provider:
        return verdict.message
    said = f"{explained.provider}: {verdict_text(explained)}"
    if not verdict.resolved:
        return f"{said}: {verdict.message}"
    return f"{said}, {'computed for this instant' if explained.computed else 'according to its status'}"


def _last_answer(explained: Explanation) -> str:
    """Return the last answer in status. It counts while the provider has none."""
    if explained.held is None:
        return ""
    answer = "active" if explained.held else "inactive"
    answer += f", from {explained.held_from}" if explained.held_from else ""
    return f"{answer}; it counts now" if explained.target.decider is Decider.HELD else answer


def _next(explained: Explanation, instant: str | None) -> str:
    """Return what will change the decision, and when."""
    provider = explained.provider or "the provider"
    decider = explained.target.decider
    match decider:
        case Decider.DELETED:
            return "nothing: it is being deleted"
        case Decider.KILL_SWITCH:
            return "when spec.killSwitch is set to false"
        case Decider.RECLAIM:
            return _release(explained, instant)
        case Decider.DISABLED:
            return "when spec.enabled is set to true"
        case Decider.CLUSTER_DELETING:
            return "nothing: its Cluster is being deleted"
        case Decider.OWNER:
            away = "when the node agent reports that the owner is away"
            away += "" if explained.agent_report else "; that needs no command"
            return f"the owner's request ends {instant}" if instant else away
        case Decider.OVERRIDE:
            removed = f"when the annotation {OVERRIDE} is removed"
            return f"{provider} decides again {instant}" if instant else removed
        case Decider.PROVIDER:
            up = "up" if explained.until == explained.decides_until else f"{provider} turns active"
            change = f"{'down' if explained.target.up else up} {instant}"
            return change if instant else f"unknown: {provider} announces no change"
        case Decider.HELD:
            ends = "stops changing its answer" if explained.verdict.resolved else "can be read again"
            return f"when {provider} {ends}"
        case Decider.NEVER_RESOLVED:
            return f"when {provider} can be read"
        case _:
            assert_never(decider)


def _release(explained: Explanation, instant: str | None) -> str:
    namespace, _, name = explained.machine.partition("/")
    when = ", ".join(filter(None, ("at the next window" if explained.rejoin else None, instant)))
    ways = (explained.hold_ends, when, f"with: {release_command(namespace, name)}")
    return f"released {', or '.join(filter(None, ways))}"


def _notice(notice: Notice | None, instant: Callable[[datetime], str]) -> Iterator[tuple[str, str]]:
    if notice is None:
        return
    if notice.leaves_at is not None:
        yield "notice", f"the Node is labelled to leave at {instant(notice.leaves_at)}"
    elif notice.stays_until is not None:
        yield "notice", "no end is announced, so the Node has the label hours-left, but no taint"
    else:
        yield "notice", "no end is announced, so the Node has neither label nor taint"
    if notice.stays_until is not None and notice.stays_until < NO_END:
        yield "", f"hours-left counts until {instant(notice.stays_until)}; it may stay longer"
    if notice.taint_at is not None:
        yield "", f"it takes no new pods from {instant(notice.taint_at)}"


def _removal(shutdown: Shutdown | None, instant: Callable[[datetime], str]) -> Iterator[tuple[str, str]]:
    if shutdown is None:
        return
    begun = "not started yet" if shutdown.started_at is None else f"since {instant(shutdown.started_at)}"
    yield "removal", f"{shutdown.manner.value}, {begun}"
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


def _reclaim(explained: Explanation, instant: Callable[[datetime], str]) -> Iterator[tuple[str, str]]:
    reclaim = explained.stored.reclaim
    kept = "kept closed" if explained.node else "kept out of the cluster"
    if reclaim is None or reclaim.state is None:
        return
    state = "in progress" if reclaim.state is ReclaimState.IN_PROGRESS else kept
    # With --at, the stored hold may have ended by then.
    applies = any(step.decides for step in explained.steps if step.decider is Decider.RECLAIM)
    yield "reclaim", f"{state if applies else 'has ended'}: {reclaim.reason or 'no reason given'}"
    if reclaim.observed_at is not None:
        yield "", f"noticed {instant(reclaim.observed_at)}"
    if reclaim.running_pods:
        yield "", f"it has not ended these pods: {listed(reclaim.running_pods, 10)}"
    if repeats := repeats_of(reclaim):
        yield "", f"a repeated reclaim: rejoinAfter is doubled {counted(repeats, 'time')}, up to 24h"


def _as_json(explained: Explanation) -> dict[str, object]:
    shutdown = explained.stored.shutdown
    reclaim = explained.stored.reclaim
    return {
        "machine": explained.machine,
        "at": format_instant(explained.at),
        "up": explained.target.up,
        "decidedBy": explained.target.decider.value,
        "why": explained.target.why,
        "until": instant_or_null(explained.until),
        "manner": None if explained.target.up else explained.target.manner.value,
        "chain": [{"step": s.decider.value, "decides": s.decides, "text": s.text} for s in explained.steps],
        "provider": explained.provider,
        "tree": explained.tree and attrs.asdict(explained.tree),
        "verdict": verdict_text(explained),
        "verdictMessage": explained.verdict.message,
        "verdictSince": instant_or_null(explained.since),
        "verdictComputed": explained.computed,
        "nextTransition": instant_or_null(explained.next_transition),
        "held": explained.held,
        "heldFrom": explained.held_from,
        "phase": explained.phase.value if explained.phase is not None else None,
        "waiting": explained.waiting,
        "shutdown": encode(shutdown) if shutdown is not None else None,
        "reclaim": encode(reclaim) if reclaim is not None else None,
        "rejoin": explained.rejoin.value if explained.rejoin is not None else None,
        "notice": explained.notice
        and {
            "leavesAt": instant_or_null(explained.notice.leaves_at),
            "taintAt": instant_or_null(explained.notice.taint_at),
        },
        "programs": [
            {"entry": program.entry, "list": program.destination.value, "pattern": program.pattern}
            for program in explained.programs
        ],
        **{trigger.field: getattr(explained, trigger.key) for trigger in explained.triggers},
        **({AWAY_FOR.field: explained.away_for.text} if explained.away_for else {}),
        **({KEEP_AWAKE.field: True} if explained.keep_awake else {}),
        **({WAKE_UP.field: True} if explained.wake_up else {}),
        **({"holdEnds": explained.hold_ends} if explained.hold_ends else {}),
        **({"keptUntil": format_instant(explained.kept_until)} if explained.kept_until else {}),
        **({"agentReport": explained.agent_report} if explained.agent_report else {}),
        **({"node": explained.node} if explained.node else {}),
        **({"nodeReport": explained.node_report} if explained.node_report else {}),
    }
