"""A script for 0.4.0 pipes an edited sheet into `kubectl apply`, beside the machines of its last run."""

import pytest
import yaml

from fivespot.cli.init.rules.existing import full_spec
from fivespot.cli.shared.fleets.rules.apply_patch import apply_patch, last_applied, with_last_applied
from fivespot.core.api.merge_patch import merged
from tests.cli.floors import Floors, on_floors
from tests.cli.running import run
from tests.releases.printed import INPUTS, ORDER, recorded

SCRIPT = "5spot init hosts.csv --cluster grid --timezone UTC --k0s-version v1.31.2+k0s.0"


@on_floors
def test_piped_sheet_updates_its_machines_and_keeps_their_schedule(floors: Floors) -> None:
    released = next(
        recorded(it)[SCRIPT] for it in reversed(ORDER[: ORDER.index("02f304d") + 1]) if SCRIPT in recorded(it)
    )
    schedule, *machines = before = list(yaml.safe_load_all(released.out))
    stored = [with_last_applied(body) for body in before]
    stored[0] = merged(stored[0], {"spec": {"holidays": ["2027-02-08"]}})
    for body in stored:
        floors.add("default", body)
    sheet = floors.kubeconfig.with_name("hosts.csv")
    sheet.write_text((INPUTS / "hosts.csv").read_text().replace("java", "steam", 1))
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("KUBECONFIG", str(floors.kubeconfig))
        ended = run("init", sheet, *SCRIPT.split()[3:])
    assert ended.status == 0
    printed = list(yaml.safe_load_all(ended.out))
    assert printed[1:] == yaml.safe_load(yaml.safe_dump(machines).replace("java", "steam", 1)) != machines
    applied = merged(stored[0], apply_patch(last_applied(stored[0]), printed[0]))
    assert full_spec(applied) == full_spec(stored[0]) != full_spec(schedule)
