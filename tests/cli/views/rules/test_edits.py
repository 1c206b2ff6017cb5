"""The comparison finds each field of each schema, and tells a lost protection from a gained one."""

from collections.abc import Iterator
from typing import Any

import attrs
import pytest

from fivespot.cli.diff.rules.edits import HIDDEN, edited_fields
from fivespot.cli.shared.fleets.rules.protection import compare_protection
from fivespot.core.api.codec import decode
from fivespot.core.api.kinds import KINDS, SCHEDULED_MACHINE, Kind
from fivespot.core.api.machine_spec import ReclaimPolicy, ScheduledMachineSpec
from fivespot.core.api.schema import Schema, Type, schema_of
from fivespot.core.library.fleet import Fleet, Provider
from tests.support.builders import changed, provider, scheduled_machine
from tests.support.desks import nights, plain_desk


def leaves(schema: Schema, path: str) -> Iterator[tuple[str, Schema]]:
    if schema.type is Type.OBJECT:
        for name, child in schema.properties.items():
            yield from leaves(child, f"{path}.{name}")
    elif schema.type is Type.ARRAY and schema.item.type is Type.OBJECT:
        yield from leaves(schema.item, f"{path}[0]")
    elif schema.type in (Type.MAP, Type.OPEN):
        yield f"{path}.a", schema.item or schema
    else:
        yield path, schema


def sample(schema: Schema, n: int) -> Any:
    """Return value 0 or 1 of a schema, with all fields. It can be decoded, but breaks the rules."""
    if schema.type is Type.OBJECT:
        return {name: sample(child, n) for name, child in schema.properties.items()}
    if schema.item:
        return [sample(schema.item, n)] if schema.type is Type.ARRAY else {"a": sample(schema.item, n)}
    if schema.bounds.enum:
        return (*schema.bounds.enum, None)[n]
    text = f"202{n}-01-01T00:00:00Z" if schema.bounds.format else f"{n}m"
    return {Type.OPEN: {"a": text}, Type.INTEGER: n, Type.BOOLEAN: bool(n), Type.STRING: text}[schema.type]


def unchecked(kind: Kind, body: dict) -> Fleet:
    if kind is not SCHEDULED_MACHINE:
        one = Provider(kind=kind.name, api_version=kind.api_version, namespace="a", name="b", body=body)
        return Fleet(providers=[one])
    (machine,) = Fleet.from_documents(scheduled_machine()).machines
    spec = decode(body["spec"], ScheduledMachineSpec)
    view = attrs.evolve(machine.view, spec=spec, computed_from=spec)
    return Fleet(machines=[attrs.evolve(machine, view=view)])


def fleets(*manifests: dict) -> list[Fleet]:
    found = [Fleet.from_documents(it) for it in manifests]
    assert not [problem for it in found for problem in it.problems]
    return found


def edits(old: dict, new: dict) -> list[tuple]:
    return [it for each in edited_fields(*fleets(old, new)).values() for it in each]


@pytest.mark.parametrize("kind", KINDS, ids=lambda it: it.short)
def test_each_field_of_the_schema_is_named(kind: Kind, subtests: pytest.Subtests) -> None:
    spec = kind.schema.properties["spec"]
    body = {"metadata": {}, "spec": sample(spec, 0)}
    for path, leaf in leaves(spec, "spec"):
        with subtests.test(path):
            new = unchecked(kind, changed(body, {path: sample(leaf, 1)}))
            values = (HIDDEN, HIDDEN) if leaf.type is Type.OPEN else (sample(leaf, 0), sample(leaf, 1))
            assert list(edited_fields(unchecked(kind, body), new).values()) == [((path, *values),)]


def test_default_or_other_unit_is_no_edit() -> None:
    assert not edits(scheduled_machine(), scheduled_machine(priority=50, nodeDrainTimeout="300s"))


def test_new_empty_object_is_an_edit() -> None:
    assert edits(scheduled_machine(), scheduled_machine(reclaim={})) == [("spec.reclaim", None, {})]


def test_inserted_entry_does_not_edit_later_ones() -> None:
    windows = [*nights("12:00", "13:00")["spec"]["windows"], *nights()["spec"]["windows"]]
    found = edits(nights(), changed(nights(), {"spec.windows": windows}))
    assert {(it.field.rpartition(".")[0], it.old) for it in found} == {("spec.windows[0]", None)}


def test_spec_of_a_third_party_is_named_and_hidden() -> None:
    old, new = (provider("ThirdSpotSchedule", "theirs", login={"pin": it}) for it in (1, 2))
    assert edits(old, new) == [("spec.login.pin", HIDDEN, HIDDEN)]


def programs(*entries: str) -> dict:
    return {"killIfCommands": list(entries)}


def reclaim(**fields: Any) -> dict:
    return programs("java") | {"reclaim": fields}


LOSSES = (
    # The field, and the stronger and the weaker spec.
    ("killIfCommands", programs("java", "gimp"), programs("java")),
    ("killIfCommands", programs("java"), programs("java", "except:Gradle")),
    ("killIfCommands", programs("java"), programs("exact:java")),
    ("killIfCommands", programs("nocase:Java"), programs("java")),
    ("killIfCommands", programs("java", "except:exact:a"), programs("java", "except:a")),
    ("reclaim", {"reclaim": {"rejoinAfter": "1h"}}, {}),
    ("reclaim.onUnlock", reclaim(onUnlock=True, awayFor="5m"), reclaim(awayFor="5m")),
    ("reclaim.awayFor", reclaim(onUnlock=True), reclaim(onUnlock=True, awayFor="1m")),
    ("reclaim.awayFor", reclaim(onUnlock=True, awayFor="1h"), reclaim(onUnlock=True)),
    ("reclaim.onLoad", reclaim(onLoad="1", awayFor="1h"), reclaim(awayFor="1h")),
    ("reclaim.onLoad", reclaim(onLoad="500m", awayFor="1h"), reclaim(onLoad="2", awayFor="1h")),
    ("reclaim.awayFor", reclaim(awayFor="1h"), programs("java")),
    ("reclaim.awayFor", reclaim(awayFor="1h"), reclaim(awayFor="5m")),
    ("reclaim.rejoinAfter", reclaim(rejoinAfter="1h"), reclaim(rejoinAfter="5m")),
    ("reclaim.rejoinAfter", reclaim(rejoin="NextWindow"), reclaim(rejoinAfter="5m")),
    ("reclaim.rejoin", reclaim(), reclaim(rejoin="NextWindow")),
    ("onDrainTimeout", {}, {"onDrainTimeout": "Hold"}),
    ("reclaim.ownerFirst", reclaim(), reclaim(ownerFirst=False)),
    ("reclaim.requireAgent", reclaim(), reclaim(requireAgent=False)),
    ("gracefulShutdownTimeout", {}, {"gracefulShutdownTimeout": "1h"}),
    ("nodeDrainTimeout", {"nodeDrainTimeout": "1m"}, {}),
)


def test_loss_is_named_and_gain_is_not(subtests: pytest.Subtests) -> None:
    for field, strong, weak in LOSSES:
        with subtests.test(f"{strong} to {weak}"):
            old, new = fleets(plain_desk("desk", **strong), plain_desk("desk", **weak))
            assert [it.field for it in compare_protection(old, new)["default/desk"]] == [f"spec.{field}"]
            assert compare_protection(new, old) == {}


def test_each_field_of_reclaim_is_judged() -> None:
    judged = {row[0].removeprefix("reclaim.") for row in LOSSES}
    assert schema_of(ReclaimPolicy).properties.keys() - judged == {"keepAwake", "wakeUp"}


def test_same_programs_in_other_words_lose_nothing() -> None:
    lists = programs("java", "exact:nocase:gimp"), programs("nocase:exact: gimp", "java", "exact:java")
    assert compare_protection(*fleets(*(plain_desk("desk", **it) for it in lists))) == {}


def test_case_is_ignored_as_the_agent_ignores_it() -> None:
    lists = programs("nocase:straße"), programs("nocase:STRASSE")
    assert compare_protection(*fleets(*(plain_desk("desk", **it) for it in lists))) == {}


def test_new_name_for_a_host_hides_no_loss() -> None:
    old = plain_desk("a", "pc", **programs("java"))
    assert list(compare_protection(*fleets(old, plain_desk("b", "pc")))) == ["default/b"]
    assert not compare_protection(*fleets(old, plain_desk("b", "other")))


def test_swapped_hosts_hide_no_loss() -> None:
    old, new = (
        Fleet.from_documents([plain_desk("a", one, **programs("java")), plain_desk("b", other)])
        for one, other in ("xy", "yx")
    )
    assert list(compare_protection(old, new)) == ["default/b"]


def test_next_window_may_come_before_a_long_hold_ends() -> None:
    specs = reclaim(rejoinAfter="24h"), reclaim(rejoin="NextWindow")
    (loss,) = compare_protection(*fleets(*(plain_desk("desk", **it) for it in specs)))["default/desk"]
    assert "sooner than 24h" in loss.why


@pytest.mark.parametrize(
    ("removed", "named"),
    [
        ("memory=8Gi,", "memory"),
        ("cpu=1,", "cpu"),
        (",ephemeral-storage=50Gi", "ephemeral-storage"),
        ("--taints=5spot.finos.org/agent-not-ready:NoSchedule", "start-up taint"),
    ],
)
def test_removed_setting_of_the_kubelet_is_a_loss(removed: str, named: str) -> None:
    args = "--system-reserved=memory=8Gi,cpu=1,ephemeral-storage=50Gi"
    args += " --taints=5spot.finos.org/agent-not-ready:NoSchedule"
    specs = ({"spec.bootstrapSpec.spec.args": it.split()} for it in (args, args.replace(removed, "")))
    old, new = fleets(*(changed(scheduled_machine(), it) for it in specs))
    ((loss,),) = compare_protection(old, new).values()
    assert named in loss.why
    assert not compare_protection(new, old)
