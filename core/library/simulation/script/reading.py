"""Check the entries of a script (docs/simulating.md), and find their objects and instants."""

import difflib
from collections.abc import Iterator, Mapping
from datetime import date, datetime, timedelta
from typing import Any, Final

import attrs

from fivespot.core.api.kinds import KINDS
from fivespot.core.errors import InvalidSpec
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.simulation.schedules import Providers
from fivespot.core.library.simulation.script.entries import ENTRY_OF_VERB
from fivespot.core.library.simulation.script.events import ENDING_VERB_OF, ScriptEvent, Verb
from fivespot.core.library.statements import grouped
from fivespot.core.names import MACHINE_KIND
from fivespot.core.texts.phrases import join_first_names
from fivespot.core.times.instant import add_clamped, format_instant, require_aware
from fivespot.core.times.typed_time import parse_span, parse_time

MAX_EVENTS: Final = 100_000

_Key = tuple[str, str, str]
_EXAMPLE: Final = "{at: tuesday 22:00, reclaim: desk-7}"
_KIND_NAMES: Final = {word: kind.name.lower() for kind in KINDS for word in (kind.short, kind.plural)}


def read_script(script: object, fleet: Fleet, start: datetime) -> tuple[ScriptEvent, ...]:
    """Return the events of a script in order of time. Its entries are mappings, or events.

    Raises:
        InvalidSpec: naming the first field that is refused, such as `script[2].at`.
    """
    if not isinstance(script, list | tuple):
        raise InvalidSpec("script", script, f"write a list of events, such as `- {_EXAMPLE}`")
    if not script:
        return ()
    reader = _Reader(fleet, start)
    events = list[ScriptEvent]()
    for index, entry in enumerate(script):
        try:
            events += reader.events(index, entry)
        except InvalidSpec as error:
            raise error.below(f"script[{index}]") from error
        if max(len(script), len(events)) > MAX_EVENTS:
            raise InvalidSpec("script", "...", f"write at most {MAX_EVENTS:,} events")
    return tuple(sorted(events, key=lambda event: event.at))


class _Reader:
    """Turns the entries of a script into events: it resolves their objects and times against a fleet."""

    def __init__(self, fleet: Fleet, start: datetime) -> None:
        self._start = start
        self._previous_at = start
        self._providers = Providers(fleet.providers)
        # For each object, the provider whose time zone applies. For a provider, that is the provider itself.
        self._provider_of: dict[_Key, _Key | None] = {key: key for key in self._providers}
        for machine in fleet.machines:
            meta = machine.view.metadata
            self._provider_of[MACHINE_KIND, meta.namespace, meta.name] = machine.provider_key
        self._by_name = grouped(self._provider_of, lambda key: key[2])

    def events(self, index: int, entry: Any) -> Iterator[ScriptEvent]:
        """Yield the events of one entry. A time without a zone is in the zone of the objects' schedules."""
        if isinstance(entry, ScriptEvent):
            if entry.target not in self._provider_of or entry.at < self._start:
                raise InvalidSpec(
                    "", str(entry), "this event belongs to another fleet, or to an earlier start"
                )
            yield entry
            return
        verb = _read_verb(entry)
        names = entry[verb.value]
        if not isinstance(names, list | tuple) or not names:
            names = [names]  # an empty list is wrapped, too, so that `_resolve_target` refuses it
        targets = [self._resolve_target(verb, name) for name in names]
        zones = self._zones_of(targets)
        at = self._read_instant(entry, "at", zones, since=self._start)
        self._previous_at = at
        if at < self._start:
            raise InvalidSpec(
                "at",
                entry["at"],
                f"the simulation starts later, at {format_instant(self._start)}; start it earlier",
            )
        end = self._read_end(entry, zones, at)
        details = _read_details(verb, entry)
        timezone = next(iter(zones)) if len(zones) == 1 else "UTC"
        for target in dict.fromkeys(targets):  # an object that is named twice counts once
            event = ScriptEvent(index=index, at=at, verb=verb, target=target, timezone=timezone, **details)
            yield event
            if end is not None:
                yield attrs.evolve(event, at=end, verb=ENDING_VERB_OF[verb])

    def _zones_of(self, targets: list[_Key]) -> set[str]:
        keys = {self._provider_of[target] for target in targets}
        zones = self._providers.timezones(key for key in keys if key is not None and key in self._providers)
        # A provider such as a Prometheus query has no time zone. Use the zones of all schedules then.
        return zones or self._providers.timezones(self._providers)

    def _read_instant(
        self, entry: Mapping[str, Any], field: str, zones: set[str], since: datetime
    ) -> datetime:
        """Return the instant of the field `at` or `until`.

        A duration (`2h`) or a weekday (`friday 08:00`) counts from `since`. A bare time of day (`08:00`)
        counts from the most recently read `at` of the script.
        """
        value = entry.get(field)
        if isinstance(value, datetime):
            return require_aware(value, f"script: {field}")
        if isinstance(value, timedelta):
            return add_clamped(since, value)
        try:
            typed = parse_time(str(value) if isinstance(value, str | int | date) else "")
            is_duration = typed.span is not None
            if is_duration:
                return typed.resolve(now=self._start, zones=zones, after=since)
            earliest = since if typed.weekday is not None else self._previous_at
            # `resolve` finds only times after `after`. Allow `earliest` itself, so events can share a time.
            just_before_earliest = add_clamped(earliest, -timedelta.resolution)
            return typed.resolve(now=self._start, zones=zones, after=just_before_earliest)
        except InvalidSpec as error:
            raise InvalidSpec(field, value, error.remedy) from error

    def _read_end(self, entry: Mapping[str, Any], zones: set[str], at: datetime) -> datetime | None:
        if "until" in entry:
            if "for" in entry:
                raise InvalidSpec("for", entry["for"], "write either `for` or `until`")
            field = "until"
            end = self._read_instant(entry, "until", zones, since=at)
        elif "for" in entry:
            field = "for"
            length = entry["for"]
            try:
                end = add_clamped(at, length if isinstance(length, timedelta) else parse_span(str(length)))
            except InvalidSpec as error:
                raise error.below(field) from error
        else:
            return None
        if end <= at:
            what = "presence" if Verb.PRESENT.value in entry else "outage"
            raise InvalidSpec(
                field, entry[field], f"the {what} must end after its start, {format_instant(at)}"
            )
        return end

    def _resolve_target(self, verb: Verb, text: Any) -> _Key:
        """Return the one object that is called `[KIND/][NAMESPACE/]NAME`, and to which the verb applies."""
        if not isinstance(text, str):
            raise InvalidSpec(
                verb.value,
                text,
                "write a name such as desk-7, floor-2/desk-7 or tbss/nights, or a list of names",
            )
        *qualifiers, name = text.split("/")
        named = [key for key in self._by_name.get(name, ()) if _matches_qualifiers(key, qualifiers)]
        applicable = [key for key in named if not self._why_inapplicable(verb, key)]
        if len(applicable) == 1:
            return applicable[0]
        if applicable:
            remedy = f"say which: {join_first_names(['/'.join(key) for key in applicable])}"
        elif named:
            remedy = self._why_inapplicable(verb, named[0])
        else:
            similar_names = difflib.get_close_matches(name, self._by_name, n=1)
            advice = "add its manifest"
            if similar_names:
                keys = self._by_name[similar_names[0]]
                keys = [key for key in keys if not self._why_inapplicable(verb, key)] or keys
                similar_key = next((key for key in keys if _matches_qualifiers(key, qualifiers)), keys[0])
                advice = f"did you mean {'/'.join(similar_key)}?"
            remedy = f"no object is called so; {advice}"
        raise InvalidSpec(verb.value, text, remedy)

    def _why_inapplicable(self, verb: Verb, key: _Key) -> str:
        is_machine = key not in self._providers
        if is_machine:
            return "this is a machine; name a provider" if verb in (Verb.UNREADABLE, Verb.ANSWER) else ""
        if verb in (Verb.RECLAIM, Verb.RELEASE, Verb.PRESENT):
            return "this is a provider; name a machine"
        kind, _, _ = key
        # The simulation either computes a provider's answer from its spec, or takes it from the script.
        answer_is_computed = self._providers[key].logic is not None
        if verb is Verb.EDIT and not answer_is_computed:
            return f"a simulation does not use the spec of this {kind}; use `answer`"
        if verb is Verb.ANSWER and answer_is_computed:
            return f"the answer of a {kind} follows from its spec; use `edit`"
        return ""


def _matches_qualifiers(key: _Key, qualifiers: list[str]) -> bool:
    kind, namespace, _ = key
    if qualifiers in ([], [namespace]):
        return True
    # KIND may be a short or plural name, and may have its API group after a dot, as for kubectl.
    kind_word = qualifiers[0].lower().partition(".")[0]
    return _KIND_NAMES.get(kind_word, kind_word) == kind.lower() and qualifiers[1:] in ([], [namespace])


def _read_verb(entry: Any) -> Verb:
    if not isinstance(entry, Mapping):
        raise InvalidSpec("", entry, f"write an event, such as {_EXAMPLE}")
    verbs = [name for name in ENTRY_OF_VERB if name in entry]
    if len(verbs) != 1:
        raise InvalidSpec(
            "", entry, f"write exactly one of {', '.join(ENTRY_OF_VERB)} in each event, such as {_EXAMPLE}"
        )
    known = dict.fromkeys(("at", verbs[0], *ENTRY_OF_VERB[verbs[0]].__annotations__))
    for name, value in entry.items():
        if name not in known:
            raise InvalidSpec(str(name), value, f"unknown field; known here: {', '.join(known)}")
    return Verb(verbs[0])


def _read_details(verb: Verb, entry: Mapping[str, Any]) -> dict[str, Any]:
    """Validate the field that a script's verb takes, and return it as an argument for ScriptEvent."""
    if verb is Verb.RECLAIM:
        if not isinstance(reason := entry.get("reason", "requested by the script"), str):
            raise InvalidSpec("reason", reason, "write a text: quote it")
        return {"reason": reason}
    if verb is Verb.EDIT:
        if not isinstance(spec := entry.get("spec"), Mapping) or not spec:
            raise InvalidSpec("spec", spec, "write the fields that change, such as `spec: {enabled: false}`")
        return {"spec": spec}
    if verb is Verb.ANSWER:
        if not isinstance(active := entry.get("active"), bool):
            raise InvalidSpec("active", active, "write `active: true` or `active: false`")
        return {"active": active}
    return {}
