"""`5spot init`: the values of its options, and which options go together."""

import re
import shlex
import sys
from collections.abc import Callable, Mapping, Sequence
from datetime import timedelta
from typing import IO, Any, BinaryIO, Final

import attrs
import click

from fivespot.adapters.node.files import is_missing
from fivespot.cli.init.rules.choice import names_in
from fivespot.cli.init.rules.days_off import read_days_off
from fivespot.cli.init.rules.pattern import FleetPattern
from fivespot.cli.init.rules.reclaim import duration_text, has_away_for, needs_agent, rejoin_field
from fivespot.cli.init.rules.reservation import SIZE
from fivespot.cli.init.rules.sheet import column_name
from fivespot.cli.init.schedule import ScheduleFile, advice_on_name
from fivespot.cli.shared.options.cluster import ClusterAccess
from fivespot.cli.shared.options.selection import checked_selector
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.api.cores import REMEDY as CORES_REMEDY
from fivespot.core.api.cores import cores_in
from fivespot.core.errors import InvalidSpec, short_repr_for_message
from fivespot.core.protocol.features import FLAG_TRIGGERS, LOAD, TRIGGERS
from fivespot.core.schedule.typed_hours import read_zone

_K0S_VERSION: Final = re.compile(r"v[0-9]+\.[0-9]+\.[0-9]+(-[a-z]+\.[0-9]+)?\+k0s\.[0-9]+")


@attrs.frozen(kw_only=True)
class InitOptions:
    """The options of `5spot init`, as `--help` describes them.

    Attributes:
        triggers: the values of options such as `--on-unlock`, by their field of `spec.reclaim`.
        rejoin: the fields of `spec.reclaim` that `--rejoin` sets.
        mapped: the heading that `--column` gives to each column.
    """

    nodes: Sequence[str]
    programs: Sequence[str]
    triggers: Mapping[str, bool | str | None]
    away_for: str | None
    keep_awake: bool
    wake_up: bool
    owner_first: bool
    rejoin: Mapping[str, str] | None
    overwrite: bool
    cluster_name: str | None
    namespace: str | None
    like: str | None
    timezone: str | None
    schedules: Sequence[str | ScheduleFile]
    schedule_by: str | None
    days_off: Sequence[str]
    only: Sequence[str]
    ignored: Sequence[str]
    k0s_version: str | None
    labels: Sequence[str]
    mapped: Mapping[str, str]
    taint: bool | None
    reserve_memory: str | None
    reserve_disk: str | None
    allowed: AllowedGroups
    kustomize: bool
    output: str
    cluster: ClusterAccess

    @property
    def schedule_files(self) -> list[ScheduleFile]:
        """The values of `--schedule` that name files."""
        return [it for it in self.schedules if isinstance(it, ScheduleFile)]

    @property
    def schedule_name(self) -> str | None:
        """The value of `--schedule` that names no file."""
        return next((it for it in self.schedules if isinstance(it, str)), None)

    @property
    def uses_stock_hours(self) -> bool:
        """Whether no option gives the machines a schedule."""
        return not self.schedules and self.like is None

    @property
    def for_agent(self) -> list[str]:
        """The given options that need a program or a trigger."""
        values = {
            "--away-for": self.away_for,
            "--keep-awake": self.keep_awake,
            "--wake-up": self.wake_up,
            "--owner-first": self.owner_first,
        }
        return [option for option, value in values.items() if value]

    @property
    def for_owners(self) -> list[str]:
        """The given options that describe an owner, and so do not apply to a server."""
        triggers = [trigger.option for trigger in TRIGGERS if self.triggers[trigger.field]]
        return [*triggers, *(["--program"] if self.programs else []), *self.for_agent]

    @property
    def only_adds(self) -> bool:
        """Whether the output must change no stored object."""
        return bool(self.nodes) and not self.overwrite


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


def timezone(_context: click.Context, _option: click.Parameter, text: str | None) -> str | None:
    """Click callback: return the zone as a cell would give it, else fail."""
    try:
        return None if text is None else read_zone(text)
    except ValueError as error:
        raise click.BadParameter(f"{text!r}: {error}") from error


def schedules[T](_context: click.Context, _option: click.Parameter, values: Sequence[T]) -> list[T]:
    """Click callback: return each value of `--schedule` once."""
    return [*dict.fromkeys(values)]


def days_off(_context: click.Context, _option: click.Parameter, texts: Sequence[str]) -> list[str]:
    """Click callback: return the dates and ranges of `--days-off` in order."""
    try:
        return read_days_off(texts)
    except InvalidSpec as error:
        raise click.BadParameter(f"{short_repr_for_message(error.value)}: {error.remedy}") from error


def k0s_version(_context: click.Context, _option: click.Parameter, text: str | None) -> str | None:
    """Click callback: return the text if it is a version of k0s, else fail."""
    if text is not None and not _K0S_VERSION.fullmatch(text):
        raise click.BadParameter(f"{text!r}: write a version such as v1.37.2+k0s.0")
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


def require_fitting_options(options: InitOptions, sheet: BinaryIO | None) -> None:
    """Fail with a usage error if the options contradict each other, or name no hosts."""
    if (sheet is None) == (not options.nodes):
        raise click.UsageError(f"give SHEET or --nodes NAME{', but not both' if options.nodes else ''}")
    for text in options.nodes:
        if not names_in(text):  # not a list of Node names, so it must be a label selector
            checked_selector(text, "--nodes")
    if options.nodes:
        _refuse("--nodes", "--context chooses the cluster of the Nodes", {"--cluster": options.cluster_name})
        columns: dict[str, object] = {
            "--column": options.mapped,
            "--only": options.only,
            "--ignore": options.ignored,
        }
        columns |= {"--schedule-by": options.schedule_by, "--days-off": options.days_off}
        _refuse("--nodes", "Nodes have no columns", columns)
    if options.schedules[1:] and (name := options.schedule_name):
        raise click.UsageError(
            f"--schedule {name} is read as a name, and a repeated --schedule takes only files; "
            f"{advice_on_name(name)}"
        )
    if options.like is not None:
        _refuse("--like", "it takes the version from its file", {"--k0s-version": options.k0s_version})
    if options.schedule_by is not None and not options.schedule_files:
        why = f"; {advice_on_name(options.schedule_name)}" if options.schedule_name else ""
        raise click.UsageError(
            f"--schedule-by needs --schedule with a file or a folder of the schedules{why}"
        )
    is_sheet_piped = sheet is not None and sheet is getattr(sys.stdin, "buffer", None)
    if sum([is_sheet_piped, options.like == "-", ScheduleFile("-") in options.schedules]) > 1:
        raise click.UsageError("only one of SHEET, --like and --schedule can be -; save the others as files")


def require_one_way_of_lending(options: InitOptions, pattern: FleetPattern) -> None:
    """Fail if an option for Cluster API is given for plain Nodes, or the other way round."""
    if pattern.is_plain:
        sizes = {"--reserve-memory": options.reserve_memory, "--reserve-disk": options.reserve_disk}
        source = "--nodes" if options.nodes else "plain Nodes, which a sheet lists without --cluster"
        why = "5-Spot does not install the kubelet of such a Node"
        _refuse(source, why, {"--k0s-version": options.k0s_version} | sizes)
        return
    _refuse("Cluster API", "the sheet has the column programs", {"--program": options.programs})
    between_loans = {LOAD.option: options.triggers[LOAD.field], "--away-for": options.away_for}
    why = "no agent runs between two loans; use plain Nodes"
    _refuse("Cluster API", why, between_loans | {"--wake-up": options.wake_up})


def _refuse(source: str, why: str, values: Mapping[str, object]) -> None:
    for option, value in values.items():
        if value:
            raise click.UsageError(f"{option} does not work with {source}: {why}")


def require_agent(options: InitOptions, pattern: FleetPattern, *, has_programs: bool) -> None:
    """Fail with a usage error if an option needs the node agent, but the machines would get none.

    `has_programs` says that the sheet adds programs. Also refuse `--on-load` without `awayFor`.
    """
    if options.triggers[LOAD.field] and not has_away_for(pattern.machine):
        raise click.UsageError("--on-load needs --away-for: for how long the load has to be low, such as 10m")
    given = options.for_agent
    if given and not has_programs and not needs_agent(pattern.machine):
        programs = "--program NAME" if options.nodes else "the column programs"
        triggers = " or ".join(trigger.option for trigger in FLAG_TRIGGERS)
        raise click.UsageError(
            f"{given[0]} needs the node agent, which watches for the owner: add {programs} or {triggers}"
        )
