"""`5spot init`: the values of its options, and which options go together."""

import shlex
from collections.abc import Callable, Mapping, Sequence
from datetime import timedelta
from typing import IO, Any, BinaryIO, Final

import click
from click.core import ParameterSource

from fivespot.adapters.node.files import is_missing
from fivespot.cli.init.rules.choice import names_in
from fivespot.cli.init.rules.existing import SEVERAL_SCHEDULES_REMEDY
from fivespot.cli.init.rules.headings import ONE_SHEET_EACH
from fivespot.cli.init.rules.pattern import FleetPattern
from fivespot.cli.init.rules.reclaim import duration_text, has_away_for, needs_agent, rejoin_field
from fivespot.cli.init.rules.reservation import SIZE
from fivespot.cli.init.rules.sheet import column_name
from fivespot.cli.init.schedule import ScheduleFile
from fivespot.cli.shared.options.selection import checked_selector
from fivespot.core.api.cores import REMEDY as CORES_REMEDY
from fivespot.core.api.cores import cores_in
from fivespot.core.errors import InvalidSpec
from fivespot.core.protocol.features import FLAG_TRIGGERS, LOAD

_ONLY_WITH_SHEET: Final = {
    "cluster_name": "--context chooses the cluster of the Nodes",
    "mapped": "Nodes have no columns",
    "only": "Nodes have no columns; a selector such as role=desk chooses them",
    "schedule_by": "Nodes have no columns; make one run for each schedule, or use a sheet",
}
_ONLY_WITH_CLUSTER_API: Final = dict.fromkeys(
    ("k0s_version", "reserve_memory", "reserve_disk"), "5-Spot does not install the kubelet of such a Node"
)
_ONLY_WITH_PLAIN_NODES: Final = {
    "programs": "the sheet has the column programs",
    "away_for": "no agent can report between two loans; use plain Nodes, or --rejoin instead",
    "on_load": "it needs --away-for, and so a plain Node",
    "wake_up": "no agent can set a timer between two loans; use plain Nodes, or --keep-awake",
}


class SheetFile(click.File):
    """The click type of the argument SHEET."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> IO[Any]:
        """Open the file that the argument SHEET names.

        In `--nodes a b`, click takes `b` for SHEET. If no such file exists, tell the user to write `a,b`.
        """
        nodes = ctx.params.get("nodes") if ctx is not None else None
        if nodes and value != "-" and is_missing(value):
            raise click.UsageError(_advice_on_two_words(nodes[-1], value), ctx)
        return super().convert(value, param, ctx)


def _advice_on_two_words(first: str, second: str) -> str:
    first = first.rstrip(",")
    second = second.strip(",") or "NAME"
    if bool(names_in(first)) != bool(names_in(second)):  # in a selector, a name would be read as a label
        return f"repeat the option: {shlex.join(['--nodes', first, '--nodes', second])}"
    return f"put commas between the names: --nodes {shlex.quote(f'{first},{second}')}"


def size(_context: click.Context, _option: click.Parameter, text: str | None) -> str | None:
    """Click callback: return the text if it is a size such as `8Gi`, else fail with a usage error."""
    if text is not None and not SIZE.fullmatch(text):
        raise click.BadParameter(f"{text!r}: write a size above 0 with Mi, Gi or Ti, such as 8Gi")
    return text


def rejoin(_context: click.Context, _option: click.Parameter, text: str | None) -> dict[str, str] | None:
    """Click callback: return the fields of `spec.reclaim` that `--rejoin` sets; None without the option."""
    try:
        return None if text is None else rejoin_field(text)
    except InvalidSpec as error:
        raise click.BadParameter(f"{text!r}: {error.remedy}") from error


def away_for(_context: click.Context, _option: click.Parameter, span: timedelta | None) -> str | None:
    """Click callback: return the duration of `--away-for` in the format of the API, such as `10m`."""
    try:
        return None if span is None else duration_text(span)
    except InvalidSpec as error:
        raise click.BadParameter(error.remedy) from error


def cores(_context: click.Context, _option: click.Parameter, text: str | None) -> str | None:
    """Click callback: return the text if it is a number of cores such as `500m`, else fail."""
    if text is not None and cores_in(text) is None:
        raise click.BadParameter(f"{text!r}: {CORES_REMEDY}")
    return text


def trigger_options(function: Callable[..., None]) -> Callable[..., None]:
    """Add a flag to `5spot init` for each trigger that needs no value, such as `--on-unlock`."""
    for trigger in reversed(FLAG_TRIGGERS):
        text = f"Give the host back at {trigger.event}.  [default: that of --like; else no]"
        function = click.option(trigger.option, trigger.key, is_flag=True, help=text)(function)
    return function


def mapping(_context: click.Context, _option: click.Parameter, texts: Sequence[str]) -> dict[str, str]:
    """Click callback: return the `COLUMN=HEADING` values of `--column` as the heading of each column."""
    mapped: dict[str, str] = {}
    for text in texts:
        column, _, heading = map(column_name, text.partition("="))
        if not column or not heading:
            raise click.BadParameter(f"{text!r}: write COLUMN=HEADING, such as address=DNSHostName")
        if mapped.setdefault(column, heading) != heading:
            raise click.BadParameter(f"{text!r}: {column} is {mapped[column]} already; remove one")
    return mapped


def conditions(_context: click.Context, _option: click.Parameter, texts: Sequence[str]) -> Sequence[str]:
    """Click callback: return the values of `--only` if each has the form `COLUMN=VALUE`."""
    for text in texts:
        heading, equals, _ = text.partition("=")
        if not equals or not heading.strip():
            raise click.BadParameter(f"{text!r}: write COLUMN=VALUE, with the value of the rows to lend")
        if heading.endswith("!"):
            raise click.BadParameter(
                f"{text!r}: there is no !=; write COLUMN=VALUE, and repeat the option for each value to lend"
            )
    return texts


def require_one_source(sheet: BinaryIO | None, nodes: Sequence[str]) -> None:
    """Fail with a usage error unless exactly one of SHEET and --nodes is given.

    With --nodes, also refuse an invalid selector, and the options that only work with a sheet.
    """
    if sheet is None and not nodes:
        raise click.UsageError("give SHEET or --nodes NAME")
    if sheet is not None and nodes:
        raise click.UsageError("give SHEET or --nodes NAME, but not both")
    for text in nodes:
        if not names_in(text):  # not a list of Node names, so it must be a label selector
            checked_selector(text, "--nodes")
    if nodes:
        _refuse_options(_refusals(_ONLY_WITH_SHEET | _ONLY_WITH_CLUSTER_API, "--nodes"))


def require_one_way_of_lending(pattern: FleetPattern) -> None:
    """Fail if an option for Cluster API is given for plain Nodes, or the other way round."""
    _refuse_options(_refusals_of_other_way(pattern))


def unusable_options(pattern: FleetPattern) -> dict[str, str]:
    """Return, by flag, the advice that replaces an option which does not fit the given ones."""
    given = click.get_current_context().params
    advice = {option.opts[0]: text for option, text in _refusals_of_other_way(pattern).items()}
    in_file = "the file of {} sets this for all rows; {}"
    if given["like"] is not None:
        advice.setdefault("--k0s-version", in_file.format("--like", ONE_SHEET_EACH))
        advice["--timezone"] = in_file.format("--like", SEVERAL_SCHEDULES_REMEDY)
    if given["schedule_by"] is not None:
        advice["--timezone"] = "each schedule of --schedule has its own time zone"
    elif isinstance(given["schedule"], ScheduleFile):
        advice["--timezone"] = in_file.format("--schedule", SEVERAL_SCHEDULES_REMEDY)
    if pattern.is_plain:
        advice["--cluster"] = f"{_ONLY_WITH_SHEET['cluster_name']}; {ONE_SHEET_EACH}"
    return advice


def _refusals_of_other_way(pattern: FleetPattern) -> dict[click.Parameter, str]:
    if pattern.is_plain:
        return _refusals(_ONLY_WITH_CLUSTER_API, "plain Nodes, which a sheet lists without --cluster")
    return _refusals(_ONLY_WITH_PLAIN_NODES, "Cluster API")


def _refusals(reasons: Mapping[str, str], source: str) -> dict[click.Parameter, str]:
    """Return the message for each option that `reasons` has, by the name of its parameter."""
    return {
        option: f"{option.opts[0]} does not work with {source}: {reasons[option.name]}"
        for option in click.get_current_context().command.params
        if option.name in reasons
    }


def _refuse_options(refusals: Mapping[click.Parameter, str]) -> None:
    context = click.get_current_context()
    for option, message in refusals.items():
        if context.get_parameter_source(option.name or "") is ParameterSource.COMMANDLINE:
            raise click.UsageError(message)


def require_agent(pattern: FleetPattern, *, has_programs: bool, programs_hint: str) -> None:
    """Fail with a usage error if an option needs the node agent, but the machines would get none.

    A machine gets the agent only if it has a program or a trigger. `has_programs` says that the sheet adds
    programs. `programs_hint` is the advice on how to add programs, for the error message. Also refuse
    `--on-load` without `awayFor`.
    """
    given = click.get_current_context().params
    if given[LOAD.key] and not has_away_for(pattern.machine):
        raise click.UsageError("--on-load needs --away-for: for how long the load has to be low, such as 10m")
    for option in ("--away-for", "--keep-awake", "--wake-up", "--owner-first"):
        parameter = option.removeprefix("--").replace("-", "_")
        if given[parameter] and not needs_agent(pattern.machine, has_programs=has_programs):
            trigger_flags = " or ".join(trigger.option for trigger in FLAG_TRIGGERS)
            raise click.UsageError(
                f"{option} needs the node agent, which watches for the owner: "
                f"add {programs_hint} or {trigger_flags}"
            )
