"""A lax CRD may store a spec that we refuse. The value may be a secret, so no controller repeats it."""

import itertools
import json
import logging
from collections.abc import Iterator
from typing import Any

import pytest

from fivespot.cli.sandbox.apiserver import definitions
from fivespot.core.api.admission import problems_of_document
from fivespot.core.api.kinds import KINDS
from fivespot.core.api.schema import Schema, Type
from fivespot.core.decision.knowledge import Unknown
from fivespot.core.names import group_of
from tests.support import builders
from tests.support.faultyapi import FakeApi
from tests.support.faultyapi.faults import Answer
from tests.support.faultyapi.server import DRY_RUN
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.providers import create_provider, running_providers
from tests.support.site.scenario import NAMESPACE, WATCHED, Watched, our_crds
from tests.support.site.site import MACHINES

MARKER = "hunter2"
VALUES = (
    f"{MARKER} !",
    f"{MARKER * 50} !",
    [[MARKER]],
    [f"{MARKER} !"],
    [{"key": f"{MARKER} !"}],
    {"a": [MARKER]},
)


def _paths(schema: Schema, path: str) -> Iterator[str]:
    yield path
    for name, child in schema.properties.items():
        yield from _paths(child, f"{path}.{name}")
    if schema.type is Type.OBJECT:
        yield f"{path}.password"
    if schema.type is Type.MAP:
        yield f"{path}.a"


def _refused_specs(valid: dict[str, Any]) -> Iterator[dict[str, Any]]:
    """Yield a spec for each field, with the marker in a value that we refuse there."""
    (kind,) = (each for each in KINDS if each.name == valid["kind"])
    for path in _paths(kind.schema.properties["spec"], "spec"):
        manifests = [builders.changed(valid, {path: value}) for value in VALUES]
        refused = [(each, problems) for each in manifests if (problems := problems_of_document(each))]
        assert not any(MARKER in problem.remedy for _, problems in refused for problem in problems)
        yield from (manifest["spec"] for manifest, _ in refused[:1] if path != "spec")


def _install_lax_crds(server: FakeApi) -> None:
    lax = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    for crd in our_crds():
        schema = {"spec.versions[0].schema.openAPIV3Schema": lax}
        definitions.serve_changed_crd(server.world, builders.changed(crd, schema))


def _store_spec(server: FakeApi, label: str, name: str, spec: dict[str, Any]) -> None:
    store = server.world.store
    found = store.get(label, (NAMESPACE, name))
    meta = found["metadata"] | {"generation": found["metadata"]["generation"] + 1}
    store.put(label, (NAMESPACE, name), found | {"metadata": meta, "spec": spec})


def _leaks(here: Lab, caplog: pytest.LogCaptureFixture) -> set[str]:
    written = (it.new if it.resource == "events" else it.new.get("status") for it in here.changes if it.new)
    texts = [*map(json.dumps, written), caplog.text, *(repr(vars(each)) for each in caplog.records)]
    return {text[max(0, at - 150) : at + 50] for text in texts if (at := text.find(MARKER)) >= 0}


@pytest.mark.quick(0)
@pytest.mark.usefixtures("way")
@pytest.mark.parametrize("lent", [False, True])
@story_of_a_lab
async def test_machine_reports_no_refused_value(
    here: Lab, lent: bool, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.DEBUG, "fivespot")
    here.add_machine(enabled=lent)
    await here.start_controller()
    await here.until_phase("Active" if lent else "Disabled")
    valid = {key: value for key, value in here.machine().items() if key != "status"}
    valid["metadata"] = {"name": valid["metadata"]["name"]}
    valid["spec"] = valid["spec"] | {"enabled": True}
    _install_lax_crds(here.management)
    for spec in _refused_specs(valid):
        _store_spec(here.management, MACHINES, valid["metadata"]["name"], spec)
        await here.rest(2)
        assert here.condition("ReferencesValid")["reason"] == "ReferencesInvalid", spec
    assert not sorted(_leaks(here, caplog))


@pytest.mark.quick(0)
@pytest.mark.one_way("a machine only repeats the message of its provider")
@pytest.mark.parametrize(
    "valid",
    [
        builders.time_based("it"),
        builders.capital_markets(),
        builders.manual(),
        builders.composite(),
        builders.prometheus(),
    ],
    ids=lambda it: it["kind"],
)
@story_of_a_lab
async def test_provider_reports_no_refused_value(
    here: Lab, valid: dict[str, Any], caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.DEBUG, "fivespot")
    label = f"{valid['kind'].lower()}s.{group_of(valid['apiVersion'])}"
    here.add_machine(schedule=create_provider(here, valid))
    await here.start_controller()
    async with running_providers(here):
        _install_lax_crds(here.management)
        for spec in _refused_specs(valid):
            _store_spec(here.management, label, valid["metadata"]["name"], spec)
            await here.rest(2)
            assert "InvalidSpec spec." in here.status()["spotSchedule"]["message"], spec
    assert not sorted(_leaks(here, caplog))


@pytest.mark.one_way("only Cluster API has objects to create")
@story_of_a_lab
async def test_refused_create_reports_only_the_field(here: Lab, caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.DEBUG, "fivespot")
    cause = {"reason": "FieldValueInvalid", "field": "spec.user", "message": f'Invalid value: "{MARKER}"'}
    refusal = Answer(422, "Invalid", f"spec.user: {cause['message']}", details={"causes": [cause]})
    for verb in ("create", DRY_RUN):
        here.management.faults.add(refusal, times=None, verb=verb, resource="remotemachines")
    await here.start_controller()
    here.add_machine()
    await here.until_phase("Error")
    await here.rest(20)
    assert here.condition("SpecAccepted")["reason"] == "DryRunRefused"
    assert all("spec.user" in here.condition(name)["message"] for name in ("SpecAccepted", "Ready"))
    assert not sorted(_leaks(here, caplog))


@pytest.mark.parametrize("watched", WATCHED, ids=str)
def test_unreadable_object_reports_no_value(watched: Watched, caplog: pytest.LogCaptureFixture) -> None:
    body = builders.changed(watched.body("one"), {"metadata.name": "one"})
    paths = ("metadata.labels", "metadata.annotations.a", "metadata.generation", "metadata.finalizers")
    paths += ("metadata.ownerReferences", "status.reclaim", "status.reclaim.state")
    for path, value in itertools.product(paths, VALUES):
        view = watched.stream.read(builders.changed(body, {path: value}), None)
        assert not isinstance(view, Unknown) or MARKER not in view.why
    assert MARKER not in caplog.text
