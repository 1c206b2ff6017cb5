"""The API server silently drops unknown fields of a provider's objects. A strict dry run finds them early."""

from typing import Final

from fivespot.adapters.kube.client.resources import Object
from tests.live.k0smotron.admission import REFUSAL, REFUSED_LABEL, UNANSWERED_LABEL, WEBHOOK
from tests.live.k0smotron.floor import NAMESPACE
from tests.live.k0smotron.mishaps import USESUDO
from tests.live.k0smotron.workstation import Workstation, bootstrap, named


def misspelt_sudo_creates_nothing(at: Workstation) -> None:
    _require_nothing_created(at, USESUDO, "spec.infrastructureSpec.spec.usesudo")
    at.join()


def misspelt_version_creates_nothing(at: Workstation) -> None:
    _require_nothing_created(
        at, bootstrap(version=None, verison="v1.34.1+k0s.0"), "spec.bootstrapSpec.spec.verison"
    )
    at.join()


def misspelt_host_selector_creates_nothing(at: Workstation) -> None:
    """Without its selector, Metal3 would erase any host."""
    selector = {"matchLabels": {"desk": "7"}}
    _require_nothing_created(at, _metal3(hostselector=selector), "spec.infrastructureSpec.spec.hostselector")
    assert at.floor.world.get(NAMESPACE, "metal3machines") == []
    at.describe(_metal3(hostSelector=selector))
    at.wait("has its objects", lambda: at.status.get("machineRef"))
    assert at.floor.world.get(NAMESPACE, "metal3machines", at.name)["spec"]["hostSelector"] == selector


def typo_in_an_open_window_creates_nothing(at: Workstation) -> None:
    """The machine is wanted before its dry run, and the typo is not in the object that is created first."""
    at.open_window()
    at.describe(USESUDO)
    at.wait_until_kept_out("usesudo")
    assert not any(map(at.all_so_far, at.floor.created))


def refusal_is_reported_before_the_window(at: Workstation) -> None:
    at.close_window()
    at.describe({"machineTemplate": {"labels": {REFUSED_LABEL: "true"}}})
    at.wait_for_warning(REFUSAL)
    assert not any(map(at.all_so_far, at.floor.created))


def unanswered_dry_run_blocks_nothing(at: Workstation) -> None:
    changes = {"machineTemplate": {"labels": {UNANSWERED_LABEL: "true"}}}
    at.close_window()
    at.describe(changes)
    at.wait_for_message(WEBHOOK)
    at.join(changes)


def _metal3(**fields: object) -> Object:
    spec = dict.fromkeys(("address", "port", "user", "useSudo", "sshKeyRef")) | {
        "customDeploy": {"method": "install"}
    }
    kind = {"apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "Metal3Machine"}
    return {"infrastructureSpec": {**kind, "spec": spec | fields}}


def _require_nothing_created(at: Workstation, typo: Object, field: str) -> None:
    at.close_window()
    at.describe(typo)
    at.wait_for_warning(field)
    at.open_window()
    at.wait_until_kept_out(field)
    assert not any(map(at.all_so_far, at.floor.created))


CASES: Final = named(
    misspelt_sudo_creates_nothing,
    misspelt_version_creates_nothing,
    misspelt_host_selector_creates_nothing,
    typo_in_an_open_window_creates_nothing,
    refusal_is_reported_before_the_window,
    unanswered_dry_run_blocks_nothing,
)
