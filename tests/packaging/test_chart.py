"""The chart, the kustomize folders and `5spot manifests` install the same, and each chart value works."""

import json
import re
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml

from fivespot._version import VERSION
from fivespot.agent.commands.install.command import install_command
from fivespot.cli.commands import controller, provider
from fivespot.core.api.allowed import _FORBIDDEN_GROUPS
from fivespot.core.names import CONSENT_LABEL
from tests.cli.running import ROOT, run
from tests.docs.sections import blocks
from tests.support.prometheus.shipped import ALERTS
from tests.support.shipped import output_of

CHART = ROOT / "deploy" / "chart"
IMAGE = f"localhost/5spot:{VERSION}"
OFF, ON = {"enabled": False}, {"enabled": True}
CONTROLLER, PROVIDER = "Deployment/5spot-controller", "Deployment/5spot-provider"
AGENT = "DaemonSet/5spot-reclaim-agent"

Objects = dict[str, Any]
Render = Callable[..., Objects]


def objects(text: str) -> Objects:
    """Return the objects by `KIND/NAME`."""
    documents = list(filter(None, yaml.load_all(text, yaml.CSafeLoader)))
    # kustomize adds empty lines to folded CEL expressions.
    documents = json.loads(re.sub(r"(\\n)+", r"\1", json.dumps(documents)))
    found = {f"{each['kind']}/{each['metadata']['name']}": each for each in documents}
    assert len(found) == len(documents)
    return found


def container(workload: Objects) -> Objects:
    return workload["spec"]["template"]["spec"]["containers"][0]


@pytest.fixture
def helm(tools: Path) -> Render:
    def render(**values: Any) -> Objects:
        template = (tools / "helm", "template", "5spot", CHART, "--namespace=other", "--values=-")
        found = objects(output_of(*template, input=json.dumps(values)))
        assert found["Namespace/5spot-system"]["metadata"].pop("annotations") == {
            "helm.sh/resource-policy": "keep"
        }
        return found

    return render


@pytest.fixture
def kustomize(control_plane_programs: Path) -> Render:
    kubectl = control_plane_programs / "kubectl"
    return lambda folder: objects(output_of(kubectl, "kustomize", ROOT / "deploy" / folder))


def test_chart_passes_lint_and_has_our_version(tools: Path) -> None:
    output_of(tools / "helm", "lint", "--strict", CHART)
    chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
    assert chart["version"] == chart["appVersion"] == VERSION


@pytest.mark.parametrize(
    ("folder", "mode"), [(".", None), ("node-agent", "service"), ("node-agent-pod", "pod")]
)
def test_chart_and_wheel_equal_kustomize(
    helm: Render, kustomize: Render, installed_wheel: Path, tmp_path: Path, folder: str, mode: str | None
) -> None:
    expected = kustomize(folder)
    values = {"controller": OFF, "providers": OFF, "nodeAgent": ON | {"mode": mode}} if mode else {}
    assert helm(**values) == expected
    flags = ["--image", IMAGE, *(["--node-agent", mode] if mode else [])]
    assert (
        objects(output_of(installed_wheel / "5spot", "manifests", *flags, cwd=tmp_path, env={})) == expected
    )


def test_all_parts_fit_into_one_release(helm: Render, kustomize: Render) -> None:
    assert helm(nodeAgent=ON, monitoring=ON) == kustomize(".") | kustomize("node-agent") | kustomize(
        "monitoring"
    )


def test_nodes_are_lent_only_on_request(helm: Render, kustomize: Render) -> None:
    usual, more = kustomize("."), kustomize("own-cluster")
    of_accounts = usual.keys() - kustomize("roles").keys()
    assert "'nodes'" not in str([usual[name].get("rules") for name in of_accounts])
    assert helm(lendNodes=True) == usual | more
    assert objects(run("manifests", "--image", IMAGE, "--lend-nodes").out) == usual | more
    assert not more.keys() & helm(lendNodes=True, controller=OFF, nodeAgent=ON).keys()


def test_no_affinity_lets_our_pods_onto_a_lent_node(helm: Render) -> None:
    required = "requiredDuringSchedulingIgnoredDuringExecution"
    ours, zone = {"key": CONSENT_LABEL, "operator": "DoesNotExist"}, {"key": "zone", "operator": "Exists"}
    named = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["a"]}]}
    terms = {"nodeAffinity": {required: {"nodeSelectorTerms": [{"matchExpressions": [zone]}, named]}}}
    apart = {"podAntiAffinity": {required: [{"topologyKey": "zone"}]}}
    found = helm(controller={"affinity": terms}, providers={"affinity": apart})
    both = [{"matchExpressions": [zone, ours]}, named | {"matchExpressions": [ours]}]
    assert [found[name]["spec"]["template"]["spec"]["affinity"] for name in (CONTROLLER, PROVIDER)] == [
        {"nodeAffinity": {required: {"nodeSelectorTerms": both}}},
        apart | {"nodeAffinity": {required: {"nodeSelectorTerms": [{"matchExpressions": [ours]}]}}},
    ]


def test_groups_reach_crd_role_and_flags(helm: Render) -> None:
    found = helm(apiGroups={"bootstrap": ["b.example"], "infrastructure": ["i.example", "b.example"]})
    flags = container(found[CONTROLLER])["args"][2:]
    assert found == objects(run("manifests", "--image", IMAGE, *flags).out)
    for role in ("5spot-controller", "5spot-team"):
        granted = [rule["apiGroups"] for rule in found[f"ClusterRole/{role}"]["rules"]]
        assert ["b.example", "i.example"] in granted
        assert "k0smotron.io" not in str(granted)


@pytest.mark.parametrize("other", [[], ["i.example"]])
def test_team_gets_no_k0smotron_group_even_if_named(helm: Render, other: list[str]) -> None:
    found = helm(apiGroups={"bootstrap": ["k0smotron.io"], "infrastructure": ["k0smotron.io", *other]})
    assert found == objects(run("manifests", "--image", IMAGE, *container(found[CONTROLLER])["args"][2:]).out)
    assert "k0smotron.io" in str(found["ClusterRole/5spot-controller"])
    assert "k0smotron.io" not in str(found["ClusterRole/5spot-team"])
    assert all(rule["apiGroups"] for rule in found["ClusterRole/5spot-team"]["rules"])


def test_borrowers_role_equals_kustomize(kustomize: Render) -> None:
    assert objects(run("manifests", "--borrower-role").out) == kustomize("borrower-role")


def test_limits_are_flags_of_the_controller(helm: Render) -> None:
    limits = {
        "maxProvisioning": 1,
        "maxProvisioningPerCluster": 2,
        "maxDraining": 10**6,
        "maxDrainingPerCluster": 4,
    }
    flags = container(helm(limits=limits)[CONTROLLER])["args"][2:]
    assert "--max-draining=1000000" in flags
    known = {name for option in controller.command.commands["run"].params for name in option.opts}
    assert len(known & {flag.partition("=")[0] for flag in flags}) == len(limits)


def test_pod_values_reach_every_workload(helm: Render) -> None:
    resources = {"requests": {"cpu": 1, "memory": "1Gi"}, "limits": {"memory": "2Gi"}}
    variable, marks, digest = {"name": "A", "value": "1"}, {"team": "grid"}, f"sha256:{'0' * 64}"
    common = {"resources": resources, "extraArgs": ["--poll"], "extraEnv": [variable]}
    common |= {"podLabels": marks, "podAnnotations": marks}
    placement = {"nodeSelector": marks, "tolerations": [{"key": "a"}], "priorityClassName": "high"}
    found = helm(
        image={"repository": "example.com:5000/a", "tag": "1", "digest": digest, "pullPolicy": "Never"},
        imagePullSecrets=[{"name": "registry"}],
        controller=common | placement | {"replicas": 0},
        providers=common,
        nodeAgent=common | ON,
    )
    for name in (CONTROLLER, PROVIDER, AGENT):
        pod, main = found[name]["spec"]["template"], container(found[name])
        assert (main["image"], main["imagePullPolicy"]) == (f"example.com:5000/a:1@{digest}", "Never")
        assert (main["resources"], main["args"][-1], main["env"][-1]) == (resources, "--poll", variable)
        assert pod["spec"]["imagePullSecrets"] == [{"name": "registry"}]
        assert pod["metadata"]["labels"].keys() >= {"app", "team"}
        assert pod["metadata"]["annotations"]["team"] == "grid"
    assert found[CONTROLLER]["spec"]["template"]["spec"].items() >= placement.items()
    assert [found[name]["spec"]["replicas"] for name in (CONTROLLER, PROVIDER)] == [0, 2]


def test_usual_values_add_to_the_defaults(helm: Render) -> None:
    volume, mount = {"name": "ca", "emptyDir": {}}, {"name": "ca", "mountPath": "/ca"}
    common = {
        "extraVolumes": [volume],
        "extraVolumeMounts": [mount],
        "podSecurityContext": {"runAsUser": 2000001},
    }
    common |= {"securityContext": {"readOnlyRootFilesystem": False}}
    spread = {"topologySpreadConstraints": [{"topologyKey": "zone"}]}
    found = helm(
        image={"tag": 1234567},
        commonLabels={"owner": "a"},
        kubeconfigSecrets={"floor": ["grid"]},
        prometheus={"url": "https://example.com", "caSecret": {"name": "pki"}},
        controller=common | spread,
        providers=common,
        nodeAgent=common | ON | {"mode": "pod"},
        monitoring=ON,
    )
    assert {each["metadata"]["labels"]["owner"] for each in found.values()} == {"a"}
    for name in (CONTROLLER, PROVIDER, AGENT):
        pod, main = found[name]["spec"]["template"], container(found[name])
        assert (main["image"], pod["metadata"]["labels"]["owner"]) == ("localhost/5spot:1234567", "a")
        assert volume in pod["spec"]["volumes"]
        assert mount in main["volumeMounts"]
        assert len(pod["spec"]["volumes"]) == len(main["volumeMounts"]) > 1
        assert pod["spec"]["securityContext"]["runAsUser"] == 2000001
        assert main["securityContext"]["readOnlyRootFilesystem"] is False
        assert main["securityContext"]["capabilities"]["drop"] == ["ALL"]
    (zones,) = found[CONTROLLER]["spec"]["template"]["spec"]["topologySpreadConstraints"]
    assert (zones["topologyKey"], zones["labelSelector"]) == ("zone", found[CONTROLLER]["spec"]["selector"])


def test_agent_takes_the_flags_of_its_mode(helm: Render) -> None:
    from_the_spec = ("owner_first", "programs", "on_unlock")
    flags = [option.opts[0] for option in install_command.params if option.name not in from_the_spec]
    assert container(helm(nodeAgent=ON | {"extraArgs": flags})[AGENT])["args"][3:] == flags
    pod = helm(nodeAgent=ON | {"mode": "pod", "extraArgs": ["--dry-run", "--metrics-port", "9000"]})
    assert container(pod[AGENT])["readinessProbe"]["httpGet"]["port"] == 9000


def test_policies_allow_proxy_and_dns_of_openshift(helm: Render) -> None:
    proxies = {"HTTPS_PROXY": "http://a:1@proxy:3128/", "http_proxy": "socks5://proxy", "NO_PROXY": "a:1"}
    found = helm(providers={"extraEnv": [{"name": name, "value": url} for name, url in proxies.items()]})
    rules = [found[f"NetworkPolicy/5spot-{name}"]["spec"]["egress"] for name in ("controller", "provider")]
    assert all({"port": 5353, "protocol": "UDP"} in egress[0]["ports"] for egress in rules)
    assert rules[1][1:] == [{"ports": [{"port": 3128}]}, {"ports": [{"port": 1080}]}]


def test_one_alert_is_off_and_flux_spares_the_dashboard(helm: Render) -> None:
    found = helm(monitoring=ON | {"disabledAlerts": ["FiveSpotHostNotJoining"]})
    left = {rule.get("alert") for rule in found["PrometheusRule/5spot"]["spec"]["groups"][0]["rules"]}
    assert ALERTS.keys() - left == {"FiveSpotHostNotJoining"}
    (dashboard,) = (each for each in found.values() if "${" in str(each))
    assert dashboard["metadata"]["annotations"] == {"kustomize.toolkit.fluxcd.io/substitute": "disabled"}


def test_chart_and_manuals_overlay_link_the_runbook(helm: Render, kustomize: Render, tmp_path: Path) -> None:
    url, name = "https://git.example.com/5spot/docs/runbook.md", "PrometheusRule/5spot"
    (tmp_path / "deploy").symlink_to(ROOT / "deploy")
    (tmp_path / "kustomization.yaml").write_text(*blocks("monitoring.md", "Links to the runbook", "yaml"))
    spec = helm(monitoring=ON | {"runbookUrl": url})[name]["spec"]
    assert spec == kustomize(tmp_path)[name]["spec"]
    links = {rule["annotations"]["runbook_url"] for rule in spec["groups"][0]["rules"] if "alert" in rule}
    assert links == {f"{url}#{alert.lower()}" for alert in ALERTS}


def test_prometheus_secrets_are_the_providers_files(helm: Render) -> None:
    secrets = {"tokenSecret": {"name": "reader"}, "caSecret": {"name": "pki", "key": "root"}}
    found = helm(prometheus={"url": "https://example.com", "tenant": "grid", **secrets})[PROVIDER]
    (volume,), (mount,) = found["spec"]["template"]["spec"]["volumes"], container(found)["volumeMounts"]
    files = {
        (source["secret"]["name"], item["key"]): f"{mount['mountPath']}/{item['path']}"
        for source in volume["projected"]["sources"]
        for item in source["secret"]["items"]
    }
    flags = dict(flag.split("=") for flag in container(found)["args"][2:])
    assert flags == {
        "--prometheus-url": "https://example.com",
        "--prometheus-tenant": "grid",
        "--prometheus-token-file": files["reader", "token"],
        "--prometheus-ca-file": files["pki", "root"],
    }
    assert flags.keys() <= {
        name for option in provider.command.commands["run"].params for name in option.opts
    }


@pytest.mark.parametrize(
    ("url", "target", "port"),
    [("http://a", 0, 80), ("https://a:8481/b:1", 0, 8481), ("http://a", 8080, 8080)],
)
def test_network_policy_allows_prometheus(helm: Render, url: str, target: int, port: int) -> None:
    policy = helm(prometheus={"url": url, "targetPort": target})["NetworkPolicy/5spot-provider"]
    assert {"ports": [{"port": port}]} in policy["spec"]["egress"]


def test_network_policy_allows_further_ports(helm: Render) -> None:
    policy = helm(networkPolicies={"providerPorts": [8443]})["NetworkPolicy/5spot-provider"]
    assert policy["spec"]["egress"][1:] == [{"ports": [{"port": 8443}]}]


def test_monitoring_has_labels_and_relabelings(helm: Render) -> None:
    found = helm(monitoring=ON | {"labels": {"release": "a"}, "finosRelabelings": True})
    assert "metricRelabelings" in found["ServiceMonitor/5spot-controller"]["spec"]["endpoints"][0]
    for name in ("ServiceMonitor/5spot-controller", "PrometheusRule/5spot", "ConfigMap/5spot-dashboard"):
        assert found[name]["metadata"]["labels"]["release"] == "a"


def test_parts_can_be_left_out(helm: Render) -> None:
    found = helm(
        providers=OFF, networkPolicies=OFF, monitoring=ON | {"serviceMonitors": False, "dashboard": False}
    )
    assert not [
        name for name in found if name.startswith((PROVIDER, "NetworkPolicy", "ServiceMonitor", "ConfigMap"))
    ]
    assert 'component="controller"' in str(found["PrometheusRule/5spot"])
    assert 'component="provider"' not in str(found["PrometheusRule/5spot"])


@pytest.mark.parametrize(
    ("values", "named"),
    [
        ({"limit": {}}, "limit"),
        ({"limits": {"maxDraining": -1}}, "maxDraining"),
        ({"image": {"repository": "example.com/5spot:1"}}, "repository"),
        ({"kubeconfigSecrets": {"floor": []}}, "floor"),
        ({"controller": {"podLabels": {"app": "a"}}}, "podLabels"),
        ({"providers": {"resources": {"limits": {"memory": "1GB"}}}}, "memory"),
        ({"nodeAgent": {"mode": "systemd"}}, "mode"),
        ({"nodeAgent": ON | {"extraArgs": ["--dry-run"]}}, "--dry-run"),
        ({"image": {"tag": 1.1}}, "tag"),
        ({"commonLabels": {"app": "a"}}, "commonLabels"),
        *(
            ({"monitoring": {"runbookUrl": url}}, "runbookUrl")
            for url in ("wiki/a", "http://a#b", "http://{{a")
        ),
        ({"monitoring": ON | {"disabledAlerts": ["FiveSpotTypo"]}}, "FiveSpotTypo"),
        ({"prometheus": {"url": "http://a", "tokenSecret": {"name": "a"}}}, "https"),
        ({"prometheus": {"url": "http://a", "caSecret": {"name": "a"}}}, "https"),
        ({"prometheus": {"url": "http://a", "tenant": "a b"}}, "tenant"),
        ({"prometheus": {"url": "http://a/b@c"}}, "url"),
        ({"prometheus": {"tenant": "a"}}, "prometheus.url"),
        *(
            ({"apiGroups": {"bootstrap": [group]}}, "bootstrap")
            for group in ("*", "apps", *_FORBIDDEN_GROUPS)
        ),
    ],
)
def test_wrong_value_is_named(helm: Render, values: Objects, named: str) -> None:
    with pytest.raises(AssertionError, match=f"(?s)Error: .*{named}"):
        helm(**values)


def test_kustomization_of_the_manual_applies(kustomize: Render, tmp_path: Path) -> None:
    shutil.copytree(ROOT / "deploy", tmp_path / "5-spot" / "deploy", symlinks=True)
    (text,) = blocks("installing.md", "Overlays", "yaml")
    (tmp_path / "kustomization.yaml").write_text(text)
    main = container(kustomize(tmp_path)[CONTROLLER])
    assert (main["image"], main["args"][-1]) == (
        f"registry.example.com/5spot:{VERSION}",
        "--max-provisioning=10",
    )
