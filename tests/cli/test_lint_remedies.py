"""A remedy of `lint` that is followed as printed ends the finding, and keeps what the manifest meant."""

import json
import re
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
import yaml

from fivespot.core.names import AGENT_TAINT
from fivespot.core.schedule import TIME_BASED, compile_schedule
from tests.cli.running import manifests, run, written
from tests.support import builders
from tests.support.builders import ABSENT, Manifest, changed, scheduled_machine
from tests.support.prometheus.promtool import promtool

AT = datetime(2026, 3, 2, tzinfo=UTC)
BOOTSTRAP = "spec.bootstrapSpec.spec"


def schedule(*windows: str, name: str = "nights", **spec: Any) -> Manifest:
    listed = [{"days": [days], "start": start, "end": end} for days, start, end in map(str.split, windows)]
    return builders.provider(TIME_BASED, name, windows=listed, **{"timezone": "UTC", **spec})


NIGHTS = schedule("mon-sun 19:00 07:00")


def findings(folder: Path, *documents: Manifest, typed: str = "") -> list[dict[str, Any]]:
    """Lint the documents. `typed` is YAML text that takes the place of the value TYPED."""
    path = folder / "fleet.yaml"
    path.write_text(manifests(*documents).replace("TYPED", typed))
    found = json.loads(run("lint", path, "-o", "json", "--at", AT.isoformat()).out)
    return [each for each in found if each["code"] != "ResetMayFail"]


def errors(folder: Path, machine: Manifest, typed: str = "") -> list[str]:
    return [it["text"] for it in findings(folder, machine, NIGHTS, typed=typed) if it["level"] == "error"]


def test_advised_override_is_text_in_yaml(tmp_path: Path) -> None:
    machine = changed(scheduled_machine(), {"metadata.annotations": {"5spot.finos.org/override": "TYPED"}})
    (found,) = findings(tmp_path, machine, NIGHTS, typed="till six")
    (values,) = re.findall("write (.+), (.+), or either with an end: (.+)", found["text"])
    for value in values:
        assert [it["level"] for it in findings(tmp_path, machine, NIGHTS, typed=value)] == ["note"]


def test_advised_cores_are_text_in_yaml(tmp_path: Path) -> None:
    spec = {
        "schedule": builders.reference(),
        "node": {"name": "desk"},
        "reclaim": {"onLoad": "TYPED", "awayFor": "10m"},
    }
    machine = scheduled_machine() | {"spec": spec}
    (text,) = errors(tmp_path, machine, "150%")
    for value in text.partition("such as ")[2].split(" or "):
        assert errors(tmp_path, machine, value) == []


@pytest.mark.parametrize("reclaim", [{"onLoad": "2"}, {"onLoad": "2", "awayFor": "10m"}])
def test_advice_on_load_with_cluster_api_has_an_end(tmp_path: Path, reclaim: dict[str, str]) -> None:
    (text,) = errors(tmp_path, scheduled_machine(reclaim=reclaim))
    last_choice = text.rpartition(";")[2]
    removed = "".join(re.findall("(?:remove|instead of) (.+)", last_choice)).split(" and ")
    kept = {field: value for field, value in reclaim.items() if field not in removed}
    assert errors(tmp_path, scheduled_machine(reclaim=kept)) == []


@pytest.mark.parametrize("field", ["namespace", "restartService", "data"])
def test_unknown_field_is_not_sent_to_a_refused_one(tmp_path: Path, field: str) -> None:
    (text,) = errors(tmp_path, scheduled_machine(**{field: "lab"}))
    moved = {parent: {field: "lab"} for parent in re.findall("belongs in `(.+)`", text)}
    renamed = dict.fromkeys(re.findall("did you mean `(.+)`", text), "lab")
    assert errors(tmp_path, scheduled_machine(**moved, **renamed)) == []


def arguments_after(text: str, arguments: list[str]) -> list[str]:
    """Return the arguments of k0s with the advised addition. The last of them has the flag to extend."""
    ((addition, place),) = re.findall(r"add (\S+) to ([^,]+)", text)
    if place == f"{BOOTSTRAP}.args":
        return [*arguments, addition]
    assert place.split()[-1] in " ".join(arguments)
    return [*arguments[:-1], f"{arguments[-1]},{addition}"]


@pytest.mark.parametrize(
    ("reclaim", "arguments", "expected"),
    [
        (
            {"requireAgent": False, "ownerFirst": False},
            ["--kubelet-extra-args=--system-reserved=cpu=2"],
            ["--kubelet-extra-args=--system-reserved=cpu=2,memory=8Gi"],
        ),
        (
            {"requireAgent": True, "ownerFirst": True},
            ["--kubelet-extra-args=--register-with-taints=a:NoSchedule"],
            [f"--kubelet-extra-args=--register-with-taints=a:NoSchedule,{AGENT_TAINT}:NoSchedule"],
        ),
    ],
)
def test_advice_extends_a_flag_that_would_override_it(
    tmp_path: Path, reclaim: dict[str, bool], arguments: list[str], expected: list[str]
) -> None:
    desk = scheduled_machine(killIfCommands=["java"], reclaim=reclaim)
    (found,) = findings(tmp_path, changed(desk, {f"{BOOTSTRAP}.args": arguments}), NIGHTS)
    followed = arguments_after(found["text"], arguments)
    assert followed == expected
    assert findings(tmp_path, changed(desk, {f"{BOOTSTRAP}.args": followed}), NIGHTS) == []


def test_advice_extends_the_reservation_of_a_file(tmp_path: Path) -> None:
    def desk(content: str) -> Manifest:
        return changed(scheduled_machine(reclaim={}), {f"{BOOTSTRAP}.files": [{"content": content}]})

    content = "systemReserved:\n  cpu: 2\n"
    (found,) = findings(tmp_path, desk(content), NIGHTS)
    (line,) = re.findall("add `(.+)` to the kubelet's systemReserved", found["text"])
    assert findings(tmp_path, desk(f"{content}  {line}\n"), NIGHTS) == []


def overrides_after(text: str, overrides: list[Manifest]) -> list[Manifest]:
    ((field, clock),) = re.findall(r'(open|close): "(.+?)"', text)
    if found := re.search(r"give (\S+) an override", text):
        return [*overrides, {"dates": [found[1]], field: clock}]
    (index,) = map(int, re.findall(r"overrides\[(\d+)\]", text))
    entry = overrides[index]
    others = [it for it in overrides if it is not entry]
    if found := re.search(r"move (\S+) from", text):
        rest = {**entry, "dates": [day for day in entry["dates"] if day != found[1]]}
        return [*others, rest, {**entry, "dates": [found[1]], field: clock}]
    return [*others, {**entry, field: clock}]


@pytest.mark.parametrize("dates", [["2026-06-30"], ["2026-06-30", "2026-07-08"]])
@pytest.mark.parametrize("start_day", [0, -1])
def test_advice_gives_no_date_a_second_override(tmp_path: Path, dates: list[str], start_day: int) -> None:
    holiday = "2026-06-29" if start_day else "2026-07-01"
    overrides = [{"dates": dates, "windows": [{"start": "20:00", "end": "06:00", "startDay": start_day}]}]
    nights = changed(NIGHTS, {"spec.windows[0].startDay": start_day, "spec.holidays": [holiday]})
    (found,) = findings(tmp_path, changed(nights, {"spec.overrides": overrides}), scheduled_machine())
    followed = changed(nights, {"spec.overrides": overrides_after(found["text"], overrides)})
    assert findings(tmp_path, followed, scheduled_machine()) == []


@pytest.mark.parametrize(
    "windows",
    [
        ("mon 07:00 23:59", "tue 00:01 00:01"),
        ("mon 07:00 24:00", "tue 00:01 00:01"),
        ("tue 23:59 23:59", "thu 00:00 19:00"),
    ],
)
def test_advised_start_keeps_the_hours_of_its_window(tmp_path: Path, windows: tuple[str, str]) -> None:
    def active_hours(manifest: Manifest) -> list[int]:
        compiled = compile_schedule(TIME_BASED, manifest["spec"])
        return [hour for hour in range(7 * 24) if compiled.active(AT + timedelta(hours=hour, minutes=30))]

    before = schedule(*windows)
    (found,) = (it for it in findings(tmp_path, before, scheduled_machine()) if it["level"] == "warning")
    clocks = re.findall('"(.+?)"', found["text"])
    followed = changed(before, dict(zip((found["field"], "spec.windows[1].start"), clocks, strict=False)))
    assert active_hours(followed) == active_hours(before)


@pytest.mark.parametrize("zones", [("CET", "Europe/London"), ("CST6CDT", "EST5EDT")])
def test_advised_zone_of_an_ambiguous_time_is_read(tmp_path: Path, zones: tuple[str, str]) -> None:
    names = ("nights", "others")
    schedules = [
        changed(NIGHTS, {"metadata.name": n, "spec.timezone": z}) for n, z in zip(names, zones, strict=True)
    ]
    machines = [scheduled_machine(name, schedule=builders.reference(name)) for name in names]
    path = written(tmp_path, *schedules, *machines)
    times = re.findall("'(08:00 .+?)'", run("lint", path, "--at", "08:00").err)
    assert [run("lint", path, "--at", time).status for time in times] == [0, 0]


@pytest.mark.quick(0)
@pytest.mark.parametrize("operator", ["and", "or", "unless"])
def test_advised_query_keeps_the_truth_of_each_series(tmp_path: Path, operator: str) -> None:
    def advice(query: str) -> list[str]:
        machine = scheduled_machine(schedule=builders.reference("idle", "PrometheusSpotSchedule"))
        return [it["text"] for it in findings(tmp_path, machine, builders.prometheus(query=query))]

    query = f"x < 1 {operator} y < 1"
    (text,) = advice(query)
    forms = re.findall(f"`([^`]+)` for `a {operator} b`", text) or [f"(a) {operator} (b)"]
    followed = forms[0].replace("(a)", "(x < bool 1)").replace("(b)", "(y < bool 1)")
    assert advice(followed) == []
    # Each series is true, false or missing on each host.
    values = {"true": 0, "false": 5, "missing": ABSENT}
    series = [
        {"series": f'{name}{{host="{x}-{y}"}}', "values": str(values[state])}
        for x in values
        for y in values
        for name, state in (("x", x), ("y", y))
        if values[state] is not ABSENT
    ]
    differences = (f"({query}) unless ({followed}) != 0", f"({followed}) != 0 unless ({query})")
    checks = [{"expr": each, "eval_time": "0m", "exp_samples": []} for each in differences]
    test = {"interval": "1m", "input_series": series, "promql_expr_test": checks}
    promtool(tmp_path, yaml.safe_dump({"tests": [test]}))
