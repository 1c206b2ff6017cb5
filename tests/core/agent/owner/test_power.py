"""What the supplies and the lid say about the sleep of a host."""

import pytest

from fivespot.core.agent.owner.power import LID_PROPERTIES, Lid, is_on_battery, lid_of
from tests.core.agent.owner.power_supplies import DRAINING, MAINS, PORT, UNPLUGGED

EMPTY = DRAINING | {"capacity": "4"}


def test_only_a_battery_of_the_host_counts(subtests: pytest.Subtests) -> None:
    for name, supplies, on_battery in (
        ("desktop", [], False),
        ("mouse", [EMPTY | {"scope": "Device"}], False),
        ("only USB-C charges", [DRAINING, PORT], False),
        ("battery is spared", [DRAINING | {"capacity": "80"}, MAINS], False),
        (
            "one of two is empty",
            [EMPTY, {"type": "Battery", "status": "Full", "capacity": "99"}, MAINS],
            False,
        ),
        ("empty, but charging", [EMPTY | {"status": "Charging"}, MAINS], False),
        ("no number", [DRAINING | {"capacity": ""}, MAINS], False),
        ("full", [{"type": "Battery", "status": "Full"}, PORT | {"online": "0"}], False),
        ("pulled plug", [DRAINING, UNPLUGGED], True),
        ("stale port", [DRAINING, UNPLUGGED, PORT], True),
        ("weak charger", [EMPTY, MAINS], True),
        ("stale port is the only supply", [EMPTY, PORT], True),
        ("UPS", [DRAINING | {"type": "UPS", "online": "1"}], True),
    ):
        with subtests.test(name):
            assert is_on_battery(supplies) is on_battery


def test_closed_lid_follows_the_rules_of_logind(subtests: pytest.Subtests) -> None:
    stock = dict.fromkeys(LID_PROPERTIES) | {"HandleLidSwitch": "suspend"}
    plasma, spared = (["PowerDevil"], [""]), {"HandleLidSwitchExternalPower": "ignore"}
    gnome = ([], ["gnome"])
    for name, properties, programs, lid in (
        ("GNOME", {}, gnome, Lid.CLOSED),
        ("GNOME, told to stay awake", {}, (["owner"], ["gnome"]), Lid.OPEN),
        ("Plasma", {}, plasma, Lid.CLOSED_FOR_DESKTOP),
        ("known by its session", {}, (["power manager"], ["KDE"]), Lid.CLOSED_FOR_DESKTOP),
        ("Xfce leaves it to logind", {}, ([], ["xfce"]), Lid.CLOSED),
        ("second screen", {"Docked": True}, plasma, Lid.DOCKED),
        ("an account that begins like MATE", {}, (["materials"], ["gnome"]), Lid.OPEN),
        ("an account that is called so", {}, (["mate"], ["gnome"]), Lid.OPEN),
        ("MATE", {}, (["owner"], ["mate"]), Lid.CLOSED_FOR_DESKTOP),
        ("dock that sleeps", {"Docked": True, "HandleLidSwitchDocked": "suspend"}, gnome, Lid.CLOSED),
        ("laptop as a server", {"HandleLidSwitch": "ignore"}, plasma, Lid.OPEN),
        ("the lid only locks", {"HandleLidSwitch": "lock"}, gnome, Lid.OPEN),
        ("spared on mains", spared | {"OnExternalPower": True}, gnome, Lid.OPEN),
        ("not spared on battery", spared | {"OnExternalPower": False}, gnome, Lid.CLOSED),
    ):
        with subtests.test(name):
            assert lid_of(stock | properties, *programs) is lid


def test_dark_monitor_is_a_dock() -> None:
    stock = dict.fromkeys(LID_PROPERTIES) | {"HandleLidSwitch": "suspend"}
    assert lid_of(stock, ["PowerDevil"], [], has_monitor=True) is Lid.DOCKED
