"""What providers and health checks report about a Machine."""

import attrs
import pytest

from fivespot.core.decision.reading import read_capi_machine, read_dependent
from tests.model.observations import (
    GONE,
    HOUR,
    NAME,
    NOW,
    at_rest,
    capi,
    cluster,
    follow,
    infrastructure,
    kinds,
    look,
    reporting,
    standing,
    up,
    warnings,
    young_capi,
)

_FAILURE = {"failureReason": "ProvisionFailed", "failureMessage": "ssh:\n\x1bno route"}


def _reported(status):
    read = read_dependent({"metadata": {"name": NAME}, "status": status})
    return reporting(infrastructure(), failure=read.failure, warning=read.warning)


@pytest.mark.parametrize("status", [_FAILURE, {"deprecated": {"v1beta1": _FAILURE}}])
def test_failure_of_either_k0smotron_reaches_status(status):
    made = look(standing(capi_machine=young_capi(), infrastructure=_reported(status), node=GONE))
    assert (made.status.phase, warnings(made)) == ("Error", ["MachineCreationFailed"])
    assert made.status.message.endswith("ProvisionFailed: ssh: no route")


def test_failed_command_names_the_reset_and_the_log():
    status = _FAILURE | {"failureMessage": "failed to run command: Process exited with status 1"}
    made = look(standing(capi_machine=young_capi(), infrastructure=_reported(status), node=GONE))
    assert "may have missed its last reset" in made.status.message
    assert "kubectl logs -n k0smotron" in made.status.message


def test_error_in_a_condition_is_shown_and_replaces_nothing():
    failed = {"status": "False", "reason": "DataSecretGenerationFailed", "message": "no Secret ca"}
    obs = at_rest(
        standing(capi_machine=young_capi(), infrastructure=_reported({"conditions": [failed]}), node=GONE)
    )
    assert "no Secret ca" in obs.machine.status.message
    assert kinds(look(obs, NOW + HOUR)) == []


@pytest.mark.parametrize(
    "parts",
    [
        {"capi_machine": young_capi(failure="ProvisionFailed", provider_id="metal://desk-042")},
        {"infrastructure": reporting(infrastructure(), done=True)},
    ],
)
def test_provider_id_overtakes_a_failure(parts):
    failing = at_rest(standing(capi_machine=young_capi(failure="ProvisionFailed"), node=GONE))
    made = look(attrs.evolve(failing, **parts), NOW + HOUR)
    assert (made.status.phase, kinds(made)) == ("Pending", [])


@pytest.mark.parametrize(("healthy", "expected"), [("False", ["Replacement"]), ("True", [])])
def test_health_check_has_the_machine_replaced(healthy, expected):
    found = [
        {"type": "OwnerRemediated", "status": "False"},
        {"type": "HealthCheckSucceeded", "status": healthy},
    ]
    read = read_capi_machine({"metadata": {"name": NAME}, "status": {"conditions": found}})
    obs, first = follow(up(capi_machine=capi(unhealthy=read.unhealthy)))
    causes = [removal.cause for removal in [look(obs).status.shutdown] if removal]
    assert (kinds(first), warnings(first), causes) == (
        [],
        ["MachineUnhealthy"] * len(expected),
        expected,
    )
    assert look(attrs.evolve(obs, cluster=cluster(paused=True))).status.shutdown is None
