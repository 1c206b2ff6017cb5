"""The units that `5spot-agent install` writes, and their copies in deploy/node-agent."""

from pathlib import Path

from fivespot.core.agent.units import OWNER_FIRST, agent_unit

DEPLOY = Path(__file__).parents[3] / "deploy" / "node-agent"


def test_shipped_units_are_those_that_install_writes() -> None:
    assert (DEPLOY / "5spot-reclaim-agent.service").read_text() == agent_unit()
    assert (DEPLOY / "5spot-owner-first.service").read_text() == OWNER_FIRST


def test_path_with_special_characters_is_one_word() -> None:
    path = '/srv/100% "k0s"/$conf'
    unit = agent_unit(kubeconfig=path, leaves_with=path)
    assert r'Environment="KUBECONFIG=/srv/100%% \"k0s\"/$conf" ' in unit
    assert r'--while-exists "/srv/100%% \"k0s\"/$$conf"' in unit
