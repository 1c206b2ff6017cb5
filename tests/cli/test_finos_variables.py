"""The environment variables of finos/5-spot."""

import pytest

from fivespot.agent.commands.run import command as agent
from fivespot.cli.commands.controller import run


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    ("variables", "option", "expected"),
    [
        ("LEASE_DURATION_SECONDS=30", "lease_duration", 30),
        ("LEASE_DURATION_SECONDS=30 FIVESPOT_LEASE_DURATION=40", "lease_duration", 40),
        ("LEASE_RENEW_DEADLINE_SECONDS=12", "renew_deadline", 12),
        ("LEASE_RETRY_PERIOD_SECONDS=3", "retry_period", 3),
        ("FORCE_FINALIZER_ON_TIMEOUT=true", "force_finalizer_on_timeout", True),
        ("FORCE_FINALIZER_ON_TIMEOUT=false", "force_finalizer_on_timeout", False),
        ("RUST_LOG=WARN,kube=debug", "log_level", "warning"),
        ("RUST_LOG=five_spot=trace,error", "log_level", "debug"),
        ("RUST_LOG=hyper", "log_level", "info"),
        ("RUST_LOG=debug FIVESPOT_LOG_LEVEL=info", "log_level", "info"),
        ("RUST_LOG_FORMAT=text", "log_format", "text"),
        ("RUST_LOG_FORMAT=pretty", "log_format", "auto"),
    ],
)
def test_variable_sets_its_option(
    variables: str, option: str, expected: object, monkeypatch: pytest.MonkeyPatch
) -> None:
    for variable in variables.split():
        monkeypatch.setenv(*variable.split("=", 1))
    assert run.make_context("run", [], help_option_names=[]).params[option] == expected


def test_variables_set_the_options_of_the_agent(monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in (
        ("RECLAIM_DETECTOR", "poll"),
        ("RECLAIM_PROC_ROOT", "/"),
        ("SKIP_HOST_ID_CHECK", "true"),
    ):
        monkeypatch.setenv(name, value)
    options = agent.make_context("run", [], help_option_names=[]).params
    assert (options["detector"], options["proc_root"], options["skip_host_id_check"]) == ("poll", "/", True)
