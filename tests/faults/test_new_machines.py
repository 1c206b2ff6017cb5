"""New machines in an open window: which requests they take, and what a refused spec leaves behind."""

import asyncio
from collections import Counter

import pytest

from fivespot.cli.sandbox.apiserver.requests import RequestInfo
from tests.support.faultyapi.faults import Answer
from tests.support.faultyapi.server import DRY_RUN, WRITES
from tests.support.site.lab import Death, Lab, lab, story_of_a_lab
from tests.support.site.site import BOOTSTRAPS, CAPI, HOSTS
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.one_way("only Cluster API has objects to create")

MADE = (BOOTSTRAPS, HOSTS, CAPI)
TYPO = Answer(400, "BadRequest", 'strict decoding error: unknown field "spec.usesudo"')
INVALID = Answer(422, "Invalid", "spec.port: Invalid value")
DENIED = Answer(403, "Forbidden", 'admission webhook "policy.example.org" denied the request')
FULL = Answer(403, "Forbidden", "is forbidden: exceeded quota: desks")


def refuse(here: Lab, label: str, answer: Answer) -> list:
    """Refuse the creates and dry runs of a kind. Return the rules."""
    faults, resource = here.management.faults, label.partition(".")[0]
    return [faults.add(answer, times=None, verb=verb, resource=resource) for verb in ("create", DRY_RUN)]


def writes(here: Lab) -> list[tuple[str, str]]:
    asked = (entry.asked for entry in here.management.audit)
    return [(it.verb, it.subresource or it.resource) for it in asked if it.verb in {*WRITES, DRY_RUN}]


def left(here: Lab) -> list[str]:
    return [label for label in MADE if here.there(label)]


@pytest.mark.quick(0)
@story_of_a_lab
async def test_new_machines_take_four_requests_each(here: Lab) -> None:
    """They arrive so slowly that the controller has time for statuses. Only the first one gets its own."""
    names = [f"desk-{number}" for number in range(6)]
    here.others.joins = False
    await here.start_controller()
    for name in names:
        here.add_machine(name)
        await here.rest(0.1)
    assert here.created(CAPI) == len(names)
    assert [name for name in names if here.phase(name)] == names[:1]
    await here.rest(1)
    assert {here.condition("SpecAccepted", name)["reason"] for name in names} == {"DryRunPassed"}
    assert Counter(write for write in writes(here) if write[1] not in ("events", "status")) == {
        ("patch", "scheduledmachines"): len(names),
        (DRY_RUN, "remotemachines"): 1,
        **{("create", label.partition(".")[0]): len(names) for label in MADE},
    }


@pytest.mark.quick(1)
@pytest.mark.parametrize("change", [{"enabled": False}, {"killSwitch": True}])
@story_of_a_lab
async def test_waiting_report_delays_no_removal(here: Lab, change: dict[str, bool]) -> None:
    here.others.joins = False
    await here.start_controller()
    for number in range(8):
        here.add_machine(f"desk-{number}")
        await here.rest(0.1)
        if number == 2:
            here.edit("desk-1", **change)
    assert ("delete", "machines") in writes(here)


@pytest.mark.quick(1)
@pytest.mark.parametrize("label", [BOOTSTRAPS, HOSTS])
@story_of_a_lab
async def test_typo_creates_nothing(here: Lab, label: str) -> None:
    refuse(here, label, TYPO)
    await here.start_controller()
    here.add_machine()
    await here.rest(100)
    assert not any(map(here.created, MADE))
    assert here.phases() == ["Pending"]
    assert {here.condition(name)["reason"] for name in ("Ready", "SpecAccepted")} == {"UnknownFields"}


@story_of_a_lab
async def test_field_that_was_known_earlier_leaves_nothing(here: Lab) -> None:
    """An upgrade of the provider has removed a field, so only the create finds it."""
    await here.start_controller()
    here.add_machine("first")
    await here.until(lambda: here.created(CAPI))
    refuse(here, HOSTS, TYPO)
    here.add_machine()
    await here.rest(10)
    assert [here.there(label) for label in MADE] == [["first"]] * 3
    assert here.condition("SpecAccepted")["reason"] == "UnknownFields"


@pytest.mark.quick(1)
@pytest.mark.parametrize(
    ("label", "answer"), [(CAPI, FULL), (CAPI, DENIED), (HOSTS, INVALID), (BOOTSTRAPS, INVALID)]
)
@story_of_a_lab
async def test_refused_spec_leaves_nothing_behind(here: Lab, label: str, answer: Answer) -> None:
    rules = refuse(here, label, answer)
    await here.start_controller()
    here.add_machine()
    for seconds in (20, 80):
        await here.rest(seconds)
        assert not left(here)
        assert here.condition("SpecAccepted")["reason"] == "DryRunRefused"
        assert answer.message in here.machine()["status"]["message"]
    assert here.phases()[-1:] == ["Error"]
    assert here.phases().count("Error") == 1
    assert here.created(BOOTSTRAPS) <= 3, "one try for each dry run"
    for rule in rules:
        rule.remove()
    await here.until_phase("Active")
    assert here.condition("SpecAccepted")["reason"] == "DryRunPassed"


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:Exception ignored in:pytest.PytestUnraisableExceptionWarning")
@pytest.mark.parametrize(
    ("label", "answer", "reason"),
    [(BOOTSTRAPS, TYPO, "UnknownFields"), (HOSTS, TYPO, "UnknownFields"), (CAPI, FULL, "DryRunRefused")],
)
def test_crash_after_a_refusal_leaves_nothing_behind(label: str, answer: Answer, reason: str) -> None:
    def lived(death: Death | None) -> list[RequestInfo]:
        async def story(clock: VirtualClock) -> list[RequestInfo]:
            async with lab(clock) as here, here.counted(death):
                refuse(here, label, answer)
                await here.start_controller()
                here.add_machine()
                await asyncio.sleep(20)
                await here.end()
                assert (left(here), here.condition("SpecAccepted")["reason"]) == ([], reason), death
                return [call.asked for call in here.calls]

        return run_virtually(story)

    for call, asked in enumerate(lived(None), 1):
        if asked.verb in WRITES and asked.resource != "events":
            # With `done`, the server would carry out the request that it has to refuse.
            lived(Death(call=call, done=asked.resource != label.partition(".")[0]))
