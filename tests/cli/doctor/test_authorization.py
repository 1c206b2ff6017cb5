"""What `5spot doctor` makes of the review of a ServiceAccount that should have no rights."""

from fivespot.cli.doctor.rules.authorization import open_cluster_warnings


def test_denial_gets_no_line() -> None:
    assert open_cluster_warnings({"allowed": False, "reason": "no rule"}) == []


def test_failed_authorizer_is_no_all_clear() -> None:
    (found,) = open_cluster_warnings({"allowed": False, "evaluationError": "timeout"})
    assert found.text == "could not be checked: timeout"


def test_rbac_is_advised_only_if_no_binding_allows() -> None:
    (always,) = open_cluster_warnings({"allowed": True})
    (bound,) = open_cluster_warnings({"allowed": True, "reason": "RBAC: allowed by lax"})
    assert always.remedy.endswith("microk8s enable rbac")
    assert ("lax" in bound.text, "RBAC" in bound.remedy) == (True, False)
