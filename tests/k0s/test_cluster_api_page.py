"""The host of docs/cluster-api.md is lent, and its owner starts `java`."""

import re

from tests.bench.fleets import SM
from tests.docs import sections
from tests.k0s import page
from tests.k0s.desk import K0sDesk
from tests.support.node.pods import NEVER_ENDS


def test_host_of_the_page_is_lent_and_reclaimed(desk: K0sDesk) -> None:
    terminal = desk.rack.terminal
    *install, _controller = page.commands(page.MACHINE)
    assert "rack/desk-7 should be up" in terminal.type(*install, *page.commands(page.LOAN))
    desk.run_daemon()
    desk.run_pods(NEVER_ENDS)

    desk.host.start_java()
    desk.wait_until_out("Disabled")
    desk.require_reset()
    assert desk.host.runs_java

    desk.host.stop_java()
    (release,) = re.findall("`(5spot reclaim release .*?)`", sections.section(page.PAGE, page.LOAN))
    terminal.type(release)
    desk.wait_until_joined()
    terminal.type("5spot override desk-7 off -n rack")
    desk.wait_until_out("Inactive")
    desk.require_reset()


def test_java_from_before_the_join_reclaims_the_host(desk: K0sDesk) -> None:
    desk.host.start_java()
    desk.describe()
    desk.open_window()
    desk.wait_until_out("Disabled")
    assert "java" in str(desk.get(SM)["status"]["reclaim"])
    desk.require_reset()
    assert desk.host.runs_java
