"""Random fleets for tests of grouping: their desks are alike in most things, and differ in a few."""

import random
from datetime import datetime, timedelta

import attrs

from fivespot.core import names
from fivespot.core.times.instant import format_instant
from tests.support import builders
from tests.support.builders import Manifest
from tests.support.desks import MONDAY, nights, plain_desk, stored

_LISTS = (
    None,
    [],
    ["java"],
    ["java", "steam"],
    ["steam", "exact:java"],
    ["except:java"],
    ["argv:x"],  # too short, so the agent leaves it out
    ["argv:x", "except:argv:y"],
    ["argv:x", "java"],
    ["java*"],
)
_TRIGGERS = ({}, {}, {"onUnlock": True}, {"onUnlock": False})
_TRIGGERS_OF_PLAIN_NODES = (
    {"awayFor": "10m"},
    {"awayFor": "3h"},
    {"awayFor": "10m", "onUnlock": True},
    {"awayFor": "10m", "onLoad": "500m"},
    {"awayFor": "10m", "onLoad": "2", "onUnlock": True},
)
_POLICIES = (
    {},
    {},
    {"rejoin": "NextWindow"},
    {"rejoinAfter": "20m"},
    {"requireAgent": False},
    {"requireAgent": True, "keepAwake": True},
)
_NEED_AN_AGENT = frozenset({"awayFor", "requireAgent", "keepAwake", "wakeUp"})
_EDITS = (
    {"killIfCommands": ["java"]},
    {"killIfCommands": ["steam", "java"]},
    {"reclaim": {"onUnlock": True}},
    {"reclaim": {"rejoinAfter": "1h", "rejoin": None}},
    {"killSwitch": True},
    {"enabled": False},
)
_STARTS = (timedelta(hours=12), timedelta(hours=18, minutes=31), timedelta(hours=22), timedelta(hours=31))
"""After MONDAY: at noon, while hosts join, at night, and just after it."""
_STATES = ("new", "at rest", "reclaimed", "released", "paused", "overridden", "shared hosts")
_STATES_OF_PLAIN_NODES = ("owner present", "kept", "agent silent", "no consent", "opening", "draining")
CASES = (
    *((state, plain) for state in _STATES for plain in (True, False)),
    *((state, True) for state in _STATES_OF_PLAIN_NODES),
)
"""Each state of a fleet, and whether it lends plain Nodes."""
_DESKS = 10
_WEEKS = 8
_ZONES = ("Europe/London", "America/New_York", "Australia/Lord_Howe")
_CLOCK_CHANGES = (timedelta(days=4), timedelta(days=25), timedelta(days=32))
"""After MONDAY: the Friday before each zone changes its clocks."""


@attrs.frozen
class RandomFleet:
    """Documents, the start of their simulation, and a script from then on."""

    documents: list[Manifest]
    start: datetime
    script: list[dict]


def random_fleet(seed: int | str, state: str, *, plain: bool) -> RandomFleet:
    """Return desks for one of the CASES. Each has its own programs, triggers, labels and size."""
    chance = random.Random(f"{seed} {state} {plain}")
    start = MONDAY + chance.choice(_STARTS)
    policy = chance.choice([*_POLICIES, *[{"keepAwake": True, "wakeUp": True}] * plain])
    # Few variants, so that many desks differ in only one thing.
    lists = chance.sample(_LISTS, 4)
    triggers = chance.sample([*_TRIGGERS, *_TRIGGERS_OF_PLAIN_NODES * plain], 3)
    notice = chance.choice([{}, {}, {"notice": "1h"}])
    desks = [
        _desk(n, chance.choice(lists), policy | chance.choice(triggers), notice, plain=plain)
        for n in range(_DESKS)
    ]
    if state == "shared hosts":
        desks = _on_shared_hosts(chance, desks, plain=plain)
    documents = [nights(), *desks]
    if state != "new" and (state != "shared hosts" or chance.random() < 0.5):
        schedule, *desks = stored(documents, start, script=_past_events(state, desks))
        documents = [schedule, *(_in_state(chance, desk, state, start) for desk in desks)]
    start += timedelta(hours=chance.choice([0, 0, 12]))  # an export may be older than the simulation
    return RandomFleet(documents, start, _script(chance, desks, start))


def random_fleet_with_weeks(seed: int | str, state: str, *, plain: bool, **spec: object) -> RandomFleet:
    """Return desks for one of the CASES that differ mostly in their schedules. All have the fields `spec`."""
    chance = random.Random(f"weeks {seed} {state} {plain}")
    start = MONDAY + chance.choice(_CLOCK_CHANGES) + chance.choice(_STARTS)
    start += chance.choice([timedelta(), timedelta(seconds=chance.uniform(0, 600))])
    policy = chance.choice([*_POLICIES, *[{"keepAwake": True, "wakeUp": True}] * plain])
    triggers = chance.choice([*_TRIGGERS, *_TRIGGERS_OF_PLAIN_NODES * plain])
    if state in {"owner present", "agent silent"}:
        triggers = chance.choice(_TRIGGERS_OF_PLAIN_NODES)
    lists = [chance.choice(_LISTS), ["java"]]
    weeks = [_week(chance, "nights" if n == 0 else f"week-{n}") for n in range(_WEEKS)]
    references = [builders.reference(it["metadata"]["name"]) for it in weeks]
    desks = [
        _desk(
            n, lists[n % 5 == 0], policy | triggers, spec | {"schedule": references[n % _WEEKS]}, plain=plain
        )
        for n in range(_WEEKS + 4)
    ]
    if state == "shared hosts":
        desks = _on_shared_hosts(chance, desks, plain=plain)
    if state != "new":
        objects = stored([*weeks, *desks], start, script=_past_events(state, desks))
        weeks = objects[:_WEEKS]
        # Here, a window may be open during a drain. The drain is older than the wait for an agent's scan.
        since = start - timedelta(minutes=1) if state == "draining" else start
        desks = [_in_state(chance, desk, state, since) for desk in objects[_WEEKS:]]
    start += timedelta(hours=chance.choice([0, 0, 0, 12, 24]))  # an export may be older than the simulation
    return RandomFleet([*weeks, *desks], start, _script(chance, desks[:2], start))


def _week(chance: random.Random, name: str) -> Manifest:
    """Return a schedule of nights. Some have a weekend, a short window, a short gap, or a last day."""
    opens = chance.choice(["18:30", "18:31", f"{chance.randrange(17, 23)}:{chance.randrange(60):02}"])
    minute = f"{chance.choice([1, 2, 9, 11, 12, 13, 40]):02}"
    night = {"days": [chance.choice(["mon-fri", "mon-sun"])], "start": opens, "end": "06:00"}
    others = [
        {"days": ["sat-sun"], "start": "00:00", "end": "24:00"},
        {"days": ["sun"], "start": "01:30", "end": "02:30"},  # while the clocks change
        {"days": ["mon-sun"], "start": "12:00", "end": f"12:{minute}"},
        {"days": ["mon-sun"], "start": f"06:{minute}", "end": "07:00"},
    ]
    windows = [night, *chance.sample(others, chance.choice([0, 1, 1, 2]))]
    last_day = {"validThrough": "2026-03-30", "otherDaysUnknown": chance.random() < 0.5}
    zone = chance.choice([_ZONES[0], *_ZONES])
    limits = last_day if chance.random() < 0.1 else {}
    return builders.provider("TimeBasedSpotSchedule", name, timezone=zone, windows=windows, **limits)


def _desk(number: int, programs: list[str] | None, reclaim: dict, others: dict, *, plain: bool) -> Manifest:
    if not (programs or reclaim.get("onUnlock") or reclaim.get("onLoad")):
        reclaim = {field: value for field, value in reclaim.items() if field not in _NEED_AN_AGENT}
    spec = {"killIfCommands": programs, "reclaim": reclaim or None, **others}
    make = plain_desk if plain else builders.scheduled_machine
    desk = make(f"desk-{number}", **{field: value for field, value in spec.items() if value is not None})
    return builders.changed(desk, {"metadata.labels": {"owner": f"user-{number}"}})


def _on_shared_hosts(chance: random.Random, desks: list[Manifest], *, plain: bool) -> list[Manifest]:
    field = "spec.node.name" if plain else "spec.infrastructureSpec.spec.address"
    hosts = [f"host-{n // 2}.invalid" for n in range(len(desks))]
    chance.shuffle(hosts)
    killed = chance.choice([(), hosts[:4]])
    return [
        builders.changed(desk, {field: host, "spec.killSwitch": host in killed and hosts.index(host) == n})
        for n, (desk, host) in enumerate(zip(desks, hosts, strict=True))
    ]


def _names(desks: list[Manifest]) -> list[str]:
    return [desk["metadata"]["name"] for desk in desks]


def _past_events(state: str, desks: list[Manifest]) -> list[dict]:
    everyone = _names(desks)
    if state in {"owner present", "agent silent"}:
        return [{"at": "0s", "present": everyone, "for": "2h"}]
    reclaims = [{"at": "10m", "reclaim": name, "reason": f"process-match: {name}-tool"} for name in everyone]
    return {"reclaimed": reclaims, "released": [*reclaims, {"at": "20m", "release": everyone}]}.get(state, [])


def _in_state(chance: random.Random, desk: Manifest, state: str, now: datetime) -> Manifest:
    """Return a stored desk in a state that a simulation passes at once, or does not reach."""
    just_now = format_instant(now - timedelta(seconds=chance.choice([1, 20, 200])))
    tomorrow = format_instant(now + timedelta(days=1))

    def with_condition(kind: str, reason: str) -> dict:
        others = [each for each in desk["status"]["conditions"] if each["type"] != kind]
        condition = {"type": kind, "status": "False", "reason": reason, "message": f"{reason} on its host"}
        return {"status.conditions": [*others, condition]}

    changes = {
        "paused": {"metadata.annotations": {names.CAPI_PAUSED_ANNOTATION: ""}},
        "overridden": {
            "metadata.annotations": {names.OVERRIDE: f"{chance.choice(['on', 'off'])} until {tomorrow}"}
        },
        "agent silent": with_condition("AgentReady", "AgentSilent"),
        "kept": {"status.keptUntil": tomorrow, **with_condition("Scheduled", "KeptByOwner")},
        "no consent": with_condition("Ready", "NoConsent"),
        "opening": {"status.phase": "Pending", "status.ready": False, "status.lentSince": just_now},
        "draining": {
            "status.phase": "ShuttingDown",
            "status.lentSince": just_now,
            "status.shutdown": {"startedAt": just_now, "cause": "Provider", "manner": "Graceful"},
        },
    }
    size = {"millicores": 8000, "memoryBytes": 2**35 - chance.randrange(2**20)}
    # A simulation makes up its Nodes, so a real status never has the uid of one.
    uid = {"status.lastNode.uid": f"{chance.getrandbits(64):x}"} if "lastNode" in desk["status"] else {}
    return builders.changed(desk, {"status.lastSize": size, **uid, **changes.get(state, {})})


def _script(chance: random.Random, desks: list[Manifest], start: datetime) -> list[dict]:
    everyone = _names(desks)
    events = [
        {"present": everyone, "for": chance.choice(["5m", "4h"])},
        {"present": everyone, "for": "14h"},
        {"reclaim": everyone},
        {"reclaim": everyone, "reason": "process-match: java"},
        {"release": everyone},
        {"edit": everyone, "spec": chance.choice(_EDITS)},
        {"edit": everyone, "spec": chance.choice(_EDITS)},
        {"unreadable": "tbss/nights", "for": "3h"},
    ]
    minutes = sorted(chance.sample(range(0, 24 * 60, 30), chance.randint(1, 3)))
    return [{"at": start + timedelta(minutes=at), **chance.choice(events)} for at in minutes]
