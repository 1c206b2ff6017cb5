"""`lint` sees each trap, and has nothing to say after its advice is followed."""

import json
import re
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from hypothesis import example, given, seed
from hypothesis import strategies as st

from fivespot.core.agent.config.mistakes import mistakes
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.linting import lint
from fivespot.core.names import CALENDAR_DAYS
from fivespot.core.public.remarks import Level, Remark
from fivespot.core.times import zones
from tests.support import builders
from tests.support.builders import ABSENT, Manifest, changed, composite, reference, scheduled_machine

AT = datetime(2026, 3, 2, tzinfo=UTC)
UNPROTECTED = "MemoryNotReserved"
COMPOSITE = "CompositeSpotSchedule"


def findings(*documents: Manifest, at: datetime = AT) -> list[Remark]:
    """Lint the documents. If the first one is a provider, a machine refers to it."""
    kind, name = documents[0]["kind"], documents[0]["metadata"]["name"]
    machine = [] if kind == "ScheduledMachine" else [scheduled_machine(schedule=reference(name, kind))]
    found = lint(Fleet.from_documents([*documents, *machine], strict=False), at=at)
    others = ("WindowOf24Hours", UNPROTECTED)
    return [it for it in found if it.code not in others]


def windows(*written: str, name: str = "nights", **spec: Any) -> Manifest:
    listed = [{"days": [days], "start": start, "end": end} for days, start, end in map(str.split, written)]
    return builders.provider("TimeBasedSpotSchedule", name, windows=listed, **{"timezone": "UTC", **spec})


def on_date(**override: Any) -> Manifest:
    return windows("mon-sun 00:00 24:00", overrides=[{"dates": ["2026-05-01"], **override}])


def advised(text: str) -> list[str]:
    return [json.loads(it) for it in re.findall(r'"(?:[^"\\]|\\.)*"', text.partition("write ")[2])]


NIGHTS = windows("mon-fri 19:00 07:00")


def test_advised_time_closes_a_short_gap(subtests: pytest.Subtests) -> None:
    for schedule, field, better in [
        (windows("mon-sun 00:00 23:59"), "windows[0].end", "24:00"),
        (windows("mon 00:00 06:00", "sun 18:00 23:55"), "windows[1].end", "24:00"),
        (windows("wed 19:00 06:59", "thu 07:00 12:00"), "windows[0].end", "07:00"),
        (windows("wed 19:00 24:00", "thu 00:01 12:00"), "windows[1].start", "00:00"),
        (windows("mon 07:00 06:59", "tue 07:02 12:00"), "windows[1].start", "06:59"),
        (on_date(windows=[{"start": "12:00", "end": "23:59"}]), "overrides[0].windows[0].end", "24:00"),
        (on_date(close="23:59"), "overrides[0].close", "24:00"),
        (on_date(open="00:01"), "overrides[0].open", "00:00"),
    ]:
        with subtests.test(str(schedule["spec"])):
            (found,) = findings(schedule)
            assert (found.field, advised(found.words)) == (f"spec.{field}", [better])
            assert findings(changed(schedule, {found.field: better})) == []


def test_gap_between_members_is_found_in_the_composite() -> None:
    both = composite(anyOf=[reference("nights"), reference("early")])
    early = windows("tue 00:00 06:00", name="early")
    (found,) = findings(both, early, windows("mon 18:00 23:59"))
    assert (found.field, advised(f"write {found.words}")) == ("spec.anyOf", ["24:00", "00:00"])
    assert findings(both, early, windows("mon 18:00 24:00")) == []


def test_doubtful_program_gets_entries_that_work(subtests: pytest.Subtests) -> None:
    for entry, better in {
        "java, excel": ["java", "excel"],
        "nocase:java;excel*": ["nocase:java", "nocase:excel"],
        "^(java|idea)$": ["java", "idea"],
        **{
            f"java {mark} excel": ["java", "excel"]
            for mark in (*"/\\+&-\u2013\u2022", "&&", "->", "AND", "and/or")
        },
        **{f"java{mark}excel": ["java", "excel"] for mark in "\t\u00b7\u3001\uff0c"},
        "/usr/bin/java / /usr/bin/gimp + idea": ["/usr/bin/java", "/usr/bin/gimp", "idea"],
        "blender -b / java": ["blender -b", "java"],
        "- java": ["java"],
        "java # for Kim": ["java"],
        "ja\u200bva": ["java"],
        "\u201cjava\u201d": ["java"],
        "\uff4aava": ["java"],
        "blender \u2013b": ["blender -b"],
        "java*": ["java"],
        ".*matlab.*": ["matlab"],
        "/opt/idea-*/bin": ["/opt/idea"],
        "~/bin/pricer": ["/bin/pricer"],
        "exact:~/bin/pricer": ["/bin/pricer"],
        "exact:/opt/games/*": ["/opt/games/"],
        "~/Games/Salt and Sea.exe": ["/Games/Salt and Sea.exe"],
        "java, Excel.exe": ["java", "Excel.exe"],
        "Word.exe and Excel.exe": ["Word.exe", "Excel.exe"],
        "Racer*.exe": ["Racer"],
        "Blender 'My Scene'": ["Blender My Scene"],
        '"blender  -b"': ["blender -b"],
        "Exact:code": ["exact:code"],
        "ignorecase:matlab": ["nocase:matlab"],
        "Exact: code": ["exact:code"],
        "not::gradle": ["except::gradle"],
        "!gradle": ["except:gradle"],
        **{title: [f"argv:{title}"] for title in ("ray::IDLE", "exec::job")},
        "except:VLLM::EngineCore": ["except:argv:VLLM::EngineCore"],
        "ray::*": ["argv:ray::"],
        "*": [],
        "[Jj]ava": [],
        "*.exe": [],
        "-b": [],
    }.items():
        with subtests.test(entry):
            (found,) = findings(scheduled_machine(killIfCommands=["steam", entry]), NIGHTS)
            assert (found.field, advised(found.words)) == ("spec.killIfCommands[1]", better)
            assert mistakes(("steam", *better)) == ()


def test_unusual_programs_are_no_mistake() -> None:
    assert (
        mistakes(("g++", "train --gpus=0,1", "argv:a*b", "C:\\bin\\sap.exe", "Main$Inner", "java -cp a:b"))
        == ()
    )


def test_title_of_a_file_gets_only_a_note(subtests: pytest.Subtests) -> None:
    titles = (
        "Salt and Sea.exe",
        "exact:Run, Robot!.x86_64",
        "/games/Racer [beta].exe",
        "Moon  Farm - 64.exe",
        "Gone Fishin'",
    )
    for entry in titles:
        with subtests.test(entry):
            (found,) = findings(scheduled_machine(killIfCommands=[entry]), NIGHTS)
            assert (found.level, found.code) == (Level.NOTE, "EntryReadAsFile")


def test_apostrophe_in_a_title_is_no_quote() -> None:
    assert mistakes(("Rockin' Racers.exe", "Rockin' Racers", "Rock 'n' Race", "/games/Class of '99/")) == ()


def test_refused_title_is_told_how_to_pass() -> None:
    ((_, text),) = mistakes(("Salt and Sea",))
    assert "put argv: directly before it" in text
    assert mistakes(("argv:Salt and Sea",)) == ()


def test_paths_and_arguments_are_no_list() -> None:
    paths = (
        "/usr/bin/java",
        "bin/java",
        "/opt/Tom & Jerry/run",
        "C:\\Foo - Bar\\x.exe",
        "dvd+rw-format",
        "C:\\d\\x.exe",
    )
    commands = ("find / -name core", "tar -f - home", "sh -c make && run", "npm run dev -- web", "python -")
    titles = ("/games/Half-Life - Source.exe", "/opt/Foo - Bar", "nocase:Mount & Blade")
    assert mistakes((*paths, *commands, *titles, "code . notes", "argv:java / blender", "größe")) == ()


def at_address(address: str) -> list[Remark]:
    return findings(changed(scheduled_machine(), {"spec.infrastructureSpec.spec.address": address}), NIGHTS)


def test_address_of_no_host_is_found(subtests: pytest.Subtests) -> None:
    for kind, addresses in {
        "loopback": "127.0.1.1 ::1 [::1] ::ffff:127.0.0.1 LOCALHOST. localhost.localdomain pc.localhost",
        "placeholder": "0.0.0.0 0.1.2.3 ::",
        "link-local": "169.254.0.7 fe80::7%eth0",
        "multicast": "224.0.0.1 239.1.1.1 ff02::1 ip6-allnodes",
        "broadcast": "255.255.255.255 255.255.255.0 192.0.2.255/24",
        "MAC": "00:00:5e:00:53:0a AA-BB-CC-DD-EE-FF aabb.ccdd.eeff 02:00:5e:10:00:00:00:0a",
    }.items():
        for address in addresses.split():
            with subtests.test(address):
                (found,) = at_address(address)
                assert (found.value, kind in found.words) == (address, True)


def test_unusual_address_of_a_host_passes() -> None:
    hosts = (
        "10.0.0.255 10.0.1.0 192.0.2.1/31 240.0.0.7 fd00::ffff/112 localhost-7 localhost.example.com cafe-01"
    )
    assert [address for address in hosts.split() if at_address(address)] == []


def test_known_kind_in_another_letter_case_is_found() -> None:
    (found,) = findings(
        changed(scheduled_machine(), {"spec.infrastructureSpec.kind": "Remotemachine"}), NIGHTS
    )
    assert found.words.endswith("write RemoteMachine")


@seed(1)
@given(
    st.lists(
        st.sampled_from([*"&#\u200b*,!'\"\\ /~$^[]-=|\n", "java", "exact:", "arg:", "x:"]), max_size=9
    ).map("".join)
)
@example("&\u200b,=")
def test_advised_entries_have_no_mistake(entry: str) -> None:
    for _, text in mistakes(("steam", entry)):
        assert all(mistakes(("steam", better)) == () for better in advised(text))


@pytest.mark.quick(0)
def test_advised_zone_has_the_offset_that_was_meant(subtests: pytest.Subtests) -> None:
    meant = {f"Etc/GMT{hours:+}": hours for hours in range(-11, 13) if hours}
    meant |= {"GMT+8": 8, "utc-5": -5, "UTC+0100": 1, "UTC+14": 14, "etc/gmt+10": 10, "eastern": -5, "cet": 1}
    for name, hours in meant.items():
        with subtests.test(name):
            (found,) = findings(changed(NIGHTS, {"spec.timezone": name}))
            better = re.findall(r"\w+/\w+", found.words)[0]
            assert AT.astimezone(zones.zone(better)).utcoffset() == timedelta(hours=hours)
            assert findings(changed(NIGHTS, {found.field: better})) == []


@pytest.mark.parametrize(
    "end",
    [{"spec.validThrough": "2026-12-31"}, {"metadata.annotations": {CALENDAR_DAYS: "2026-01-01/2026-12-31"}}],
)
def test_calendar_is_reported_from_30_days_before_its_end(end: dict[str, Any]) -> None:
    schedule = changed(NIGHTS, {"spec.timezone": "Asia/Tokyo", **end})
    notice = datetime(2026, 12, 1, 15, tzinfo=UTC)
    assert findings(schedule, at=notice - timedelta(seconds=1)) == []
    for days, word in ((0, "ends"), (30, "ended"), (400, "ended")):
        (found,) = findings(schedule, at=notice + timedelta(days=days))
        assert f"{word} on 2026-12-31" in found.words


@pytest.mark.quick(0)
def test_cycles_and_long_chains_are_reported() -> None:
    machine = scheduled_machine(schedule=reference("c0", COMPOSITE), notice="5m")
    for length, last, text in ((1, "c0", "cycle"), (2, "c0", "cycle"), (400, "c400", "8 levels")):
        names = [*(f"c{index}" for index in range(length)), last]
        chain = [composite(names[at], anyOf=[reference(names[at + 1], COMPOSITE)]) for at in range(length)]
        first = next(it for it in findings(machine, *chain) if it.object.endswith("/c0"))
        assert text in first.words


HOST = "spec.infrastructureSpec.spec"
FOLLOWED: list[tuple[list[Manifest], str, dict[str, Any]]] = [
    ([scheduled_machine(notice="13h"), NIGHTS], "less than 720m", {"spec.notice": "719m"}),
    (
        [scheduled_machine(reclaim={"rejoin": "NextWindow"}), windows("mon-sun 00:00 24:00")],
        "replace rejoin with",
        {"spec.reclaim": {"rejoinAfter": "1h"}},
    ),
    (
        [scheduled_machine(killIfCommands=["except:a"]), NIGHTS],
        "add the owner's",
        {"spec.killIfCommands": ["except:a", "b"]},
    ),
    (
        [scheduled_machine(killIfCommands=["except:a", "a"]), NIGHTS],
        "remove the exception",
        {"spec.killIfCommands": ["a"]},
    ),
    (
        [scheduled_machine(), builders.manual("nights")],
        "there is a ManualSpotSchedule",
        {"spec.schedule.kind": "ManualSpotSchedule"},
    ),
    (
        [composite(allOf=[reference("night")]), NIGHTS],
        "did you mean nights",
        {"spec.allOf[0].name": "nights"},
    ),
    (
        [composite(allOf=[reference(), reference("both", COMPOSITE)]), NIGHTS],
        "remove the last",
        {"spec.allOf[1]": ABSENT},
    ),
    (
        [changed(builders.time_based(), {"spec.hoursOfDay": ["19-6"]})],
        'start: "19:00", end: "07:00"',
        {"spec": NIGHTS["spec"]},
    ),
    ([on_date()], "write windows: []", {"spec.overrides[0].windows": []}),
    ([on_date(dates=[], windows=[])], "at least 1", {"spec.overrides[0].dates": ["2026-05-01"]}),
    (
        [changed(NIGHTS, {"apiVersion": "5spot.finos.org/v1beta1"})],
        NIGHTS["apiVersion"],
        {"apiVersion": NIGHTS["apiVersion"]},
    ),
    (
        [scheduled_machine(rejoinAfter="1h"), NIGHTS],
        "belongs in `reclaim`",
        {"spec.rejoinAfter": ABSENT, "spec.reclaim.rejoinAfter": "1h"},
    ),
    (
        [changed(NIGHTS, {"spec.validThrough": "2026-03-03"})],
        "later date",
        {"spec.validThrough": "9999-12-31"},
    ),
    (
        [windows("mon-fri 09:00 17:00", holidays=["2025-12-25"]) | {"kind": "CapitalMarketsSchedule"}],
        "no holiday after 2025",
        {"spec.holidays[0]": "2026-12-25"},
    ),
    (
        [builders.prometheus(query="a < 1 and b < 1")],
        "`(a) * (b)`",
        {"spec.query": "(a < bool 1) * (b < bool 1)"},
    ),
    ([builders.prometheus(query="jobs > 5", onEmpty="Hold")], "`> bool`", {"spec.query": "jobs > bool 5"}),
]


def test_followed_advice_leaves_no_finding(subtests: pytest.Subtests) -> None:
    for (first, *others), advice, change in FOLLOWED:
        with subtests.test(advice):
            assert advice in findings(first, *others)[0].words
            assert findings(changed(first, change), *others) == []


def test_only_a_desk_without_protection_gets_a_note(subtests: pytest.Subtests) -> None:
    default, bootstrap = {"spec.killIfCommands": ["java"]}, "spec.bootstrapSpec.spec"
    desk = {**default, "spec.reclaim": {"ownerFirst": False}}

    def flags(text: str) -> dict[str, Any]:
        return {**desk, bootstrap: {"args": [f'--kubelet-extra-args="{text}"']}}

    for change, noted in (
        ({}, False),
        (desk, True),
        ({"spec.reclaim": {}}, True),
        (default, False),
        ({**desk, "spec.reclaim": {"ownerFirst": True}}, False),
        (flags("--system-reserved=cpu=0.5,ephemeral-storage=9Gi,memory=8Gi"), False),
        (flags("--kube-reserved=memory=0.5Gi"), False),
        (flags("--system-reserved=memory=0"), True),
        (flags("--system-reserved=cpu=1 --eviction-hard=memory.available<1Gi"), True),
        ({**desk, bootstrap: {"files": [{"content": "systemReserved:\n  cpu: 1\n  memory: 8Gi"}]}}, False),
    ):
        with subtests.test(str(change)):
            found = lint(Fleet.from_documents([changed(scheduled_machine(), change), NIGHTS]))
            assert [it.level.value for it in found if it.code == UNPROTECTED] == ["note"] * noted


def test_ended_timetable_is_not_advised_to_drop_its_end(subtests: pytest.Subtests) -> None:
    by_hand = windows("mon-sun 19:00 07:00", validThrough="2026-03-10")
    stored = changed(by_hand, {"metadata.annotations": {CALENDAR_DAYS: "2026-01-05/2026-03-10"}})
    unknown = {"spec.otherDaysUnknown": True}
    from_today = "--years 2026-03-02/LAST-DAY"
    for schedule, effect, advice in (
        (by_hand, "under `not` it lends at all hours", "remove validThrough"),
        (changed(by_hand, unknown), "nothing, also under `not`", "write a later validThrough"),
        (changed(stored, unknown), "nothing, also under `not`", from_today),
        (stored, "under `not` it lends at all hours", from_today),
        (changed(stored, {"spec.validThrough": ABSENT}), "no holidays or events", from_today),
        (changed(stored, {**unknown, "spec.validThrough": "2026-03-08"}), "`not`", "up to 2026-03-10"),
    ):
        with subtests.test(effect=effect, advice=advice):
            (found,) = findings(schedule)
            assert found.code == "CalendarEnds"
            assert (found.text.endswith(effect), found.remedy.endswith(advice)) == (True, True)


def test_later_calendar_is_advised_to_begin_today() -> None:
    """At `AT`, it is still 1 March in Toronto."""
    days = {"validFrom": "2026-03-02", "validThrough": "2026-12-31", "otherDaysUnknown": True}
    by_hand = windows("mon-sun 19:00 07:00", timezone="America/Toronto", **days)
    generated = changed(by_hand, {"metadata.annotations": {CALENDAR_DAYS: "2026-03-02/2026-12-31"}})
    for schedule, advice in (
        (by_hand, "validFrom: 2026-03-01"),
        (generated, "--years 2026-03-01/2026-12-31"),
    ):
        (found,) = findings(schedule)
        assert (found.code, found.remedy.endswith(advice)) == ("CalendarBeginsLater", True)
    assert findings(changed(by_hand, {"spec.validFrom": "2026-03-01"})) == []
    assert findings(changed(by_hand, {"spec.otherDaysUnknown": ABSENT})) == []
