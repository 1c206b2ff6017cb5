"""Closed Nodes that sleep notify nobody through kube-prometheus, and hide no other failure."""

import json
import re

import pytest

from fivespot.cli.sandbox.apiserver.certs import CertificateAuthority
from tests.support.controlplane.waiting import wait_until
from tests.support.prometheus.alertmanager import Alertmanager
from tests.support.prometheus.around import DeskExporter
from tests.support.prometheus.cluster import ASLEEP, DEAD, THEIR_ALERTS, THEIR_RULES, series
from tests.support.prometheus.promtool import promtool
from tests.support.prometheus.server import PrometheusServer
from tests.support.prometheus.shipped import ALERTMANAGER, RULES

OUR_RULES = [rule for rule in RULES if "NoLeader" not in rule.get("alert", "")]
ALL_RULES = json.dumps({"groups": [{"name": "all", "rules": OUR_RULES + THEIR_RULES}]})
MINUTES = 60
FALLS_ASLEEP = {0: {"closed"}, 20: {"closed", "kubelet-down", "pod-down"}, 22: ASLEEP}
WAKES_AND_OPENS = {0: ASLEEP, 30: {"pod-not-ready", "pod-down"}, 33: ()}
NAPS = {minute: {"closed"} if minute % 5 else ASLEEP for minute in range(MINUTES)}
SLEEPS = {"sleeper": {0: ASLEEP}}
DAEMONS = {"KubeDaemonSetRolloutStuck", "KubeDaemonSetMisScheduled"}
STORIES = {
    "first host falls asleep": ({"desk": FALLS_ASLEEP}, set()),
    "second host falls asleep": (SLEEPS | {"desk": FALLS_ASLEEP}, set()),
    "one host wakes": (SLEEPS | {"desk": WAKES_AND_OPENS}, set()),
    "last host wakes": ({"desk": WAKES_AND_OPENS}, set()),
    "server reboots": (SLEEPS | {"server": {0: (), 30: DEAD, 36: ()}}, set()),
    "only the sleeper is outdated": ({"desk": {0: ASLEEP | {"outdated"}}}, set()),
    "server dies": (SLEEPS | {"server": {0: (), 30: DEAD}}, THEIR_ALERTS),
    "server is dead first": ({"desk": FALLS_ASLEEP, "server": {0: DEAD}}, THEIR_ALERTS),
    "server dies while hosts wake": (SLEEPS | {"desk": NAPS, "server": {0: (), 30: DEAD}}, THEIR_ALERTS),
    "lent host dies": (SLEEPS | {"desk": WAKES_AND_OPENS | {35: DEAD}}, THEIR_ALERTS),
    "target of a closed host fails": (SLEEPS | {"desk": {0: {"closed", "pod-down"}}}, {"TargetDown"}),
    "rollout misses a server": ({"desk": {0: ASLEEP | {"outdated"}}, "server": {0: {"outdated"}}}, DAEMONS),
    "other pod is left on the sleeper": ({"desk": {0: ASLEEP | {"stray-pod"}}}, {"KubePodNotReady"}),
}
"""The state of each Node from a minute on, and the alerts that notify in the end. No other ever does."""


def _notifying() -> str:
    """Return a query for the alerts that no inhibit rule silences. Each counts for a minute after its end."""

    def firing(matchers: list[str]) -> str:
        pairs = ",".join('{}{}"{}"'.format(*matcher.split()) for matcher in matchers)
        return f'max without (alertstate) (last_over_time(ALERTS{{alertstate="firing",{pairs}}}[%s]))'

    return " or ".join(
        f"({firing(rule['target_matchers']) % '90s'} unless on ({','.join(rule['equal'])})"
        f" {firing(rule['source_matchers']) % '30s'})"
        for rule in ALERTMANAGER["inhibit_rules"]
    )


@pytest.mark.quick(0)
@pytest.mark.ci(3)
@pytest.mark.parametrize("story", STORIES)
def test_only_failures_notify_at_any_minute(story, tmp_path) -> None:
    nodes, expected = STORIES[story]
    minutes = [
        series({name: states[max(at for at in states if at <= now)] for name, states in nodes.items()})
        for now in range(MINUTES + 1)
    ]
    inputs = [
        {"series": name, "values": " ".join(str(minute.get(name, "stale")) for minute in minutes)}
        for name in set().union(*minutes)
    ]
    names = f"group by (alertname) ({_notifying()})"
    samples = [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in expected]
    questions = [
        {"expr": query, "eval_time": f"{MINUTES}m", "exp_samples": samples}
        for query in (names, f"max_over_time({names}[{MINUTES}m:1m])")
    ]
    test = {"interval": "1m", "input_series": inputs, "promql_expr_test": questions}
    promtool(tmp_path, json.dumps({"rule_files": ["rules.yaml"], "tests": [test]}), ALL_RULES)


@pytest.mark.slow
@pytest.mark.ci(0)
@pytest.mark.parametrize("dead", ["server", "lent"])
def test_alertmanager_pages_only_for_the_dead(dead, prometheus_program, tmp_path) -> None:
    """Each minute of the rules takes two seconds."""
    rules = tmp_path / "rules.yaml"
    rules.write_text(re.sub(r"\b(\d+)m\b", lambda found: f"{2 * int(found[1])}s", ALL_RULES))
    authority = CertificateAuthority()
    with DeskExporter() as cluster, Alertmanager() as manager:

        def show(**nodes) -> None:
            samples = series({"sleeper-1": ASLEEP, "sleeper-2": ASLEEP, "server": (), "lent": (), **nodes})
            cluster.more = "".join(f"{name} {value}\n" for name, value in samples.items())

        def paged() -> set[str]:
            return {alert["alertname"] for alert in manager.pager.alerts}

        show(lent=ASLEEP)
        job = {"job_name": "all", "honor_labels": True, "static_configs": [{"targets": [cluster.address]}]}
        config = {
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": [str(rules)],
            "alerting": {"alertmanagers": [{"static_configs": [{"targets": [manager.address]}]}]},
        }
        with PrometheusServer(prometheus_program, authority.server(), authority.certificate, [job], **config):
            wait_until(
                lambda: manager.inhibited() | paged() >= THEIR_ALERTS, seconds=240, what="all fire", every=0.5
            )
            assert paged() == set()
            show(**{dead: DEAD})
            wait_until(lambda: paged() == THEIR_ALERTS, seconds=240, what="all notify", every=0.5)
        assert {alert["node"] for alert in manager.pager.alerts if "node" in alert} == {dead}
        assert "sleeper" not in str(manager.pager.alerts)
