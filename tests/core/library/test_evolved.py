"""A value that a program has changed with `attrs.evolve` is obeyed or refused."""

import copy
import pickle
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from attrs import evolve, fields

from fivespot.adapters.kube.control.streams import machines_stream
from fivespot.core import Fleet, InvalidSpec, Observation, Present, decide, explain, simulate
from fivespot.core.api.allowed import DEFAULT_GROUPS
from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.observation import MachineView, ProviderView
from fivespot.core.decision.reading import read_machine
from fivespot.core.names import FINALIZER
from tests.core.library.simulation.spec_samples import SAMPLES, WAYS, ways_with, with_field
from tests.support import builders
from tests.support.desks import nights, plain_desk

NIGHT = datetime(2027, 3, 3, 23, tzinfo=UTC)


def with_spec(view: MachineView, **changes: Any) -> MachineView:
    return evolve(view, spec=evolve(view.spec, **changes))


def test_each_evolved_field_gives_the_view_of_its_manifest(subtests: pytest.Subtests) -> None:
    for field, values in SAMPLES.items():
        for way in ways_with(field):
            before = read_machine(WAYS[way]("desk-1"))
            for value in values:
                with subtests.test(field=field, way=way, value=value):
                    after = read_machine(with_field(way, "desk-1", field, value))
                    assert evolve(before, spec=after.spec) == after
                    assert evolve(after, spec=before.spec) == before


def test_evolved_spec_gets_its_own_host_and_harm() -> None:
    manifest = builders.scheduled_machine()
    edits = {
        "spec.infrastructureSpec.spec.address": "192.0.2.77",
        "spec.bootstrapSpec.spec.args": ["--kubelet-root-dir=/data"],
    }
    before = read_machine(manifest)
    after = read_machine(builders.changed(manifest, edits))
    assert (before.harm is None, after.harm is None, before.host == after.host) == (True, False, False)
    assert evolve(before, spec=after.spec) == after
    assert evolve(after, spec=before.spec) == before


def test_valid_spec_ends_the_problems_of_an_invalid_one() -> None:
    valid = read_machine(plain_desk("desk-1"))
    invalid = read_machine(plain_desk("desk-1", priority=999))
    assert invalid.problems
    assert evolve(invalid, spec=valid.spec) == valid


def test_evolved_kill_switch_stops_only_its_machine() -> None:
    fleet = Fleet.from_documents([nights(), *(plain_desk(f"desk-{n}") for n in range(3))])
    first, second, third = fleet.machines
    killed = evolve(second, view=with_spec(second.view, kill_switch=True))
    fleet = evolve(fleet, machines=[first, killed, third])
    run = simulate(fleet, start=NIGHT, end=NIGHT + timedelta(hours=1))
    assert [run.timeline(it.name)[-1].phase for it in fleet.machines] == ["Active", "Terminated", "Active"]
    assert [explain(fleet, it.name, NIGHT).target.up for it in fleet.machines] == [True, False, True]


def test_decide_obeys_an_evolved_observation() -> None:
    view = read_machine(plain_desk("desk-1"))
    view = evolve(view, metadata=evolve(view.metadata, finalizers=(FINALIZER,)))
    seen = Observation(machine=view, provider=Present(ProviderView(status={"active": True})))
    killed = evolve(seen, machine=with_spec(view, kill_switch=True))
    assert [decide(it, NIGHT).status.decided_by for it in (seen, killed)] == ["Provider", "KillSwitch"]


def test_value_that_a_manifest_may_not_have_is_refused(subtests: pytest.Subtests) -> None:
    view = read_machine(plain_desk("desk-1"))
    for name, value, field in [
        ("kill_switch", "false", "spec.killSwitch"),
        ("priority", 256, "spec.priority"),
        ("kill_if_commands", (" ",), "spec.killIfCommands[0]"),
        ("cluster_name", "grid", "spec.clusterName"),
    ]:
        with subtests.test(name):
            with pytest.raises(InvalidSpec) as refused:
                with_spec(view, **{name: value})
            assert refused.value.field == field


def test_value_of_a_wrong_class_is_refused_in_each_field(subtests: pytest.Subtests) -> None:
    view = read_machine(builders.scheduled_machine())
    for field in fields(ScheduledMachineSpec):
        with subtests.test(field.name), pytest.raises((TypeError, InvalidSpec)):
            with_spec(view, **{field.name: timedelta(minutes=5)})
    for changes in {"kill_if_commands": "java"}, {"notice": "java"}, {"reclaim": {"java": 1}}:
        with subtests.test(str(changes)), pytest.raises(TypeError, match="java"):
            with_spec(view, **changes)
    with pytest.raises(TypeError, match="ScheduledMachineSpec"):
        evolve(view, spec={"killSwitch": True})


def test_list_of_programs_becomes_a_tuple() -> None:
    view = with_spec(read_machine(plain_desk("desk-1")), kill_if_commands=["java"])
    assert view == read_machine(plain_desk("desk-1", killIfCommands=["java"]))


def test_other_changes_and_copies_compute_nothing_again() -> None:
    read = read_machine(plain_desk("desk-1"))
    view = evolve(read, intent=evolve(read.intent, kill_switch=True), host="placeholder")
    for made in view, copy.copy(view), copy.deepcopy(view), pickle.loads(pickle.dumps(view)):
        changed = evolve(made, status=read.status)
        assert (changed.intent.kill_switch, changed.host) == (True, "placeholder")
        assert changed.spec is made.spec
        assert with_spec(changed, enabled=False).intent == evolve(read.intent, enabled=False)


def test_cache_keeps_only_the_packed_spec() -> None:
    large = {"spec.bootstrapSpec.spec.preStartCommands": ["true"] * 500}
    manifest = builders.changed(builders.scheduled_machine(), large)
    view = value_of(machines_stream(DEFAULT_GROUPS).read(manifest, None))
    assert view is not None
    assert len(pickle.dumps(view)) < len(pickle.dumps(read_machine(manifest))) - 500
    assert with_spec(view, kill_switch=True).made_of == view.made_of


def test_evolved_body_of_a_provider_is_obeyed() -> None:
    fleet = Fleet.from_documents([nights(), plain_desk("desk-1")])
    (provider,) = fleet.providers
    assert explain(fleet, "desk-1", NIGHT).target.up
    mornings = {"spec.windows": [{"days": ["mon-sun"], "start": "09:00", "end": "10:00"}]}
    edited = evolve(provider, body=builders.changed(dict(provider.body), mornings))
    assert not explain(evolve(fleet, providers=[edited]), "desk-1", NIGHT).target.up


def test_evolved_intent_is_not_grouped_with_its_twin() -> None:
    fleet = Fleet.from_documents([nights(), plain_desk("desk-1"), plain_desk("desk-2")])
    first, second = fleet.machines
    killed = evolve(second, view=evolve(second.view, intent=evolve(second.view.intent, kill_switch=True)))
    run = simulate(evolve(fleet, machines=(first, killed)), start=NIGHT, end=NIGHT + timedelta(hours=1))
    assert [bool(story.hours_active) for story in run.machines] == [True, False]
