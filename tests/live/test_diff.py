"""`5spot diff NEW` foresees what the real `kubectl apply` stores, and stores nothing itself."""

import json
from pathlib import Path

import pytest

from fivespot.core.api.kinds import KINDS, crd
from tests.cli.running import Ended, manifests, run, written
from tests.live import product
from tests.support.builders import changed
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.desks import EVENING, desks, nights

FLUX = ("--server-side", "--field-manager", "flux")
FORCED = ("--server-side", "--force-conflicts")


def test_diff_agrees_with_kubectl_apply(
    start_control_plane: StartControlPlane, tmp_path: Path, subtests: pytest.Subtests
) -> None:
    def diff(path: Path, *flags: str, user: str = "") -> Ended:
        access = ("--kubeconfig", admin, *(("--as", user) if user else ()))
        return run("diff", path, "--from", EVENING.isoformat(), "-o", "json", *access, *flags)

    plane = start_control_plane()
    admin = plane.kubeconfig("owner", ["system:masters"])
    plane.kubectl("create", "-f", "-", input=manifests(*map(crd, KINDS)))
    plane.wait_for_definitions()
    plane.kubectl("create", "-f", "-", input=manifests(*desks(1)))
    old = written(tmp_path, changed(nights(), {"spec.holidays": ["2026-03-02"]}), name="old.yaml")
    new = written(tmp_path, nights())
    for first, flags, removed, codes in (
        (("create",), (), False, ["FieldsKept"]),
        (("apply",), (), True, []),
        (("apply", *FLUX), FLUX, True, []),
        (("apply", *FLUX), FORCED, False, []),
        (("apply",), FORCED, True, ["ResultGuessed"]),
        (("apply",), (*FLUX, "--force-conflicts"), True, ["ResultGuessed"]),
    ):
        with subtests.test(f"{first} then {flags}"):
            plane.kubectl("delete", "--ignore-not-found", "-f", str(old))
            plane.kubectl(*first, "-f", str(old))
            before = plane.kubectl("get", "-f", str(old), "-o", "json")
            done = diff(new, *flags)
            assert plane.kubectl("get", "-f", str(old), "-o", "json") == before
            plane.kubectl("apply", *flags, "-f", str(new))
            spec = json.loads(plane.kubectl("get", "-f", str(old), "-o", "json"))["spec"]
            found = json.loads(done.out)
            assert (bool(found["joinNow"]), "holidays" not in spec) == (removed, removed)
            assert [it["field"] for it in found["fields"]] == ["spec.holidays"] * removed
            assert [it["code"] for it in found["remarks"]] == [*codes, "LeaseNotFound"]  # no controller runs

    later = written(tmp_path, nights("19:00"), name="later.yaml")
    refused = diff(later, "--server-side", "--field-manager", "other")
    assert (refused.status, "--force-conflicts" in refused.err) == (2, True)
    assert diff(later, "--server-side", "--field-manager", "other", "--force-conflicts").status == 1
    added = json.loads(diff(written(tmp_path, *desks(1, "new"), name="added.yaml")).out)
    assert (added["added"], "guess" in str(added["warnings"])) == (["default/new-01"], False)

    plane.kubectl("apply", "-f", "-", input=manifests(*desks(1, killIfCommands=["java"], reclaim={})))
    labelled = changed(nights(), {"metadata.labels.floor": "2"})
    weaker = written(tmp_path, labelled, *desks(1, reclaim={}), name="weaker.yaml")
    for flags in ((), FORCED):
        found = json.loads(diff(weaker, *flags).out)
        edits = [(it["field"], it["old"], it["new"]) for it in found["fields"]]
        assert edits == [("spec.killIfCommands", ["java"], None), ("metadata.labels.floor", None, "2")]
        assert (found["differs"], len(found["lostProtection"])) == (True, 2)

    resources = ",".join(each.plural for each in KINDS)
    plane.kubectl("create", "role", "read", "--verb=list", f"--resource={resources}")
    plane.kubectl("create", "rolebinding", "read", "--role=read", "--user=reader")
    product.wait_until_allowed(plane, "reader", "list", "scheduledmachines", "-n", "default")
    guessed = diff(later, user="reader")
    assert guessed.status == 1
    assert "default/nights is a guess: you may not send a dry run" in guessed.out
