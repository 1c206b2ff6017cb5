"""`5spot manifests`. tests/packaging/test_chart.py compares its output with kustomize and Helm."""

import json
from typing import Any

import pytest

from fivespot.adapters.files.installation import shipped_objects
from fivespot.cli.shared.installation.rules.roles import ROLES
from fivespot.core.decision.observation import Intent
from tests.cli.running import run


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "name", ["5spot", "registry.example.com:5000/a/b-c:v1.0_x", f"a/b@sha256:{'0' * 64}"]
)
def test_pods_get_the_image(name: str) -> None:
    assert f"image: {name}\n" in run("manifests", "--image", name, "--node-agent", "pod").out


@pytest.mark.quick(0)
@pytest.mark.parametrize("name", ["", "a b", "a:", "a/B:1", "https://example.com/a", "a@sha256:0", "a:1\n"])
def test_invalid_image_is_refused(name: str) -> None:
    done = run("manifests", "--image", name)
    assert (done.status, done.out) == (2, "")
    assert f"{name!r} is not the name of an image" in done.err


def test_trial_has_no_pod_and_no_binding() -> None:
    kinds = {each["kind"] for each in json.loads(run("manifests", "--trial", "-o", "json").out)["items"]}
    policy = "ValidatingAdmissionPolicy"
    assert kinds == {"CustomResourceDefinition", "Namespace", "ClusterRole", policy, f"{policy}Binding"}


@pytest.mark.quick(1)
@pytest.mark.parametrize("options", ["--trial", "--systemd --lend-nodes", "--image a --lend-nodes"])
def test_installation_has_the_roles_and_grants_none(options: str) -> None:
    done = run("manifests", *options.split(), "--bootstrap-group", "b.example", "-o", "json")
    items = json.loads(done.out)["items"]
    roles = [each for each in items if each["metadata"]["name"] in ROLES]
    # A label could aggregate a role.
    assert [each["metadata"] for each in roles] == [{"name": name} for name in ROLES]
    assert not any("aggregationRule" in each for each in roles)
    assert not {each["roleRef"]["name"] for each in items if "roleRef" in each} & set(ROLES)
    assert "b.example" in roles[-1]["rules"][-1]["apiGroups"]


def test_child_gets_the_namespace_and_the_borrowers_role() -> None:
    namespace, role = json.loads(run("manifests", "--borrower-role", "-o", "json").out)["items"]
    assert namespace in shipped_objects("node-agent")
    assert role == shipped_objects("roles")[0]


@pytest.mark.quick(0)
def test_service_has_the_roles_of_the_pods_and_no_pod() -> None:
    def printed(*options: str) -> dict[tuple[str, str], Any]:
        line = ("manifests", *options, "--lend-nodes", "--bootstrap-group", "example.com", "-o", "json")
        return {
            (each["kind"], each["metadata"]["name"]): each for each in json.loads(run(*line).out)["items"]
        }

    service, pods = printed("--systemd"), printed("--image", "a")
    own = {("ClusterRoleBinding", "5spot-provider-systemd"), ("RoleBinding", "5spot-provider-systemd")}
    assert service.keys() - pods.keys() == {("Secret", "5spot-controller-token"), *own}
    of_pods = {"Deployment", "NetworkPolicy", "PodDisruptionBudget", "Service"}
    assert {kind for kind, _ in pods.keys() - service.keys()} == of_pods
    # So an installation with pods takes nothing from the service.
    assert all(service[key] == pods[key] for key in service.keys() & pods.keys())
    for kind, name in own:
        usual = (kind, "5spot-provider")
        assert service[kind, name]["roleRef"] == pods[usual]["roleRef"]
        assert [who["name"] for who in service[kind, name]["subjects"]] == ["5spot-controller"]
        assert [*service].index((kind, name)) < [*service].index(usual), "an upgrade would leave a gap"


def test_grace_policy_defaults_to_the_default_drain() -> None:
    printed = run("manifests", "--grace-limit", Intent().node_drain_timeout.text, "-o", "json").out
    assert json.loads(printed)["items"] == shipped_objects("grace-limit")


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "options", ["--trial", "--systemd --lend-nodes", "--image a --lend-nodes", "--image a --node-agent pod"]
)
def test_no_installation_has_the_grace_policy(options: str) -> None:
    done = run("manifests", *options.split())
    assert (done.status, "5spot-grace-limit" in done.out) == (0, False)


@pytest.mark.parametrize(
    "options",
    [
        "",
        "--lend-nodes",
        "--trial --image a",
        "--trial --lend-nodes",
        "--trial --node-agent pod",
        "--systemd --trial",
        "--systemd --image a",
        "--systemd --node-agent pod",
        "--image a --lend-nodes --node-agent pod",
        "--borrower-role --trial",
        "--borrower-role --image a",
        "--borrower-role --grace-limit 0",
        "--grace-limit soon",
        "--grace-limit 5m --trial",
        "--grace-limit 5m --systemd",
        "--grace-limit 5m --lend-nodes",
        "--grace-limit 0 --image a",
        "--grace-limit 5m --node-agent pod",
    ],
)
def test_options_that_do_not_fit_print_nothing(options: str) -> None:
    done = run("manifests", *options.split())
    assert (done.status, done.out) == (2, "")
