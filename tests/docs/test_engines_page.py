"""What docs/engines.md says of the examples, as far as the files show it. `tests/live/engines` runs them."""

import re

import pytest
import yaml

from fivespot.core.names import LENT_LABEL_AND_TAINT
from tests.cli.running import ROOT
from tests.docs import sections

EXAMPLES = {it: (ROOT / f"deploy/jobs/{it}.yaml").read_text() for it in ("dask", "ray", "spark")}
each_engine = pytest.mark.parametrize("engine", EXAMPLES)


def objects(engine):
    return {it["kind"]: it for it in yaml.safe_load_all(EXAMPLES[engine])}


def program_and_worker(engine):
    found = objects(engine)
    executor = found["ConfigMap"]["data"].get("executor.yaml")
    worker = yaml.safe_load(executor) if executor else found["Deployment"]["spec"]["template"]
    return found["Job"]["spec"]["template"]["spec"], worker["spec"]


@each_engine
def test_example_has_the_settings_of_the_page(engine):
    row = rf"(?mi)^\|[^|]*{engine}.*\| `([^`]*)` \|$"
    settings = re.findall(row, sections.section("engines.md", "Retry settings"))
    assert settings
    assert [it for it in settings if it not in EXAMPLES[engine]] == []


@each_engine
def test_only_workers_take_lent_hosts_even_untainted(engine):
    program, worker = program_and_worker(engine)
    required = program["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
    not_lent = {"key": LENT_LABEL_AND_TAINT, "operator": "DoesNotExist"}
    assert required["nodeSelectorTerms"] == [{"matchExpressions": [not_lent]}]
    assert worker["nodeSelector"] == {LENT_LABEL_AND_TAINT: "true"}


@each_engine
def test_example_has_no_outer_port_and_no_secret(engine):
    assert not re.findall("hostNetwork|hostPort|NodePort|LoadBalancer|externalIPs", EXAMPLES[engine])
    assert objects(engine).keys().isdisjoint({"Secret", "Ingress"})


@each_engine
def test_only_the_driver_of_spark_has_credentials(engine):
    has_token = [it.get("automountServiceAccountToken", True) for it in program_and_worker(engine)]
    assert has_token == [engine == "spark", False]


def test_each_image_of_an_example_names_its_registry():
    """CRI-O can refuse a short name."""
    text = "".join(it.read_text() for files in ("deploy/jobs/*.yaml", "docs/*.md") for it in ROOT.glob(files))
    images = re.findall(r'(?m)(?:^ +image: |, image: "|[-.]image=)([^\s"]+)', text)
    assert images
    assert [it for it in images if not re.match(r"[^/]+\.[^/]+/", it)] == []
