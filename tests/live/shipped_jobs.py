"""The examples of deploy/jobs, and the additions that docs/borrowers.md offers for them."""

import os
from pathlib import Path
from typing import Any

import yaml

from tests.cli.running import ROOT
from tests.docs import sections
from tests.support.node import images

FOLDER = ROOT / "deploy" / "jobs"
IMAGE = "docker.io/library/busybox:1.37"
SHIPPED_STEPS = 100
PODS_AT_ONCE = min(4, os.cpu_count() or 1)
"""How many pods of the unchanged Job run on one real node: each takes a core."""
STEPS = 5
STEP = (
    "[ $step != 2 ] || until [ -e $state.go ]; do : >$state.waits; sleep 0.2; done; echo $step >>$state.steps"
)
"""One step of the work. The third lasts until the test creates a file."""


def edited(file: str, *changes: tuple[str, str]) -> str:
    """Return a file of deploy/jobs, with these texts replaced."""
    text = (FOLDER / file).read_text()
    for old, new in changes:
        assert text.count(old) == 1, old
        text = text.replace(old, new)
    return text


def shipped(file: str, *changes: tuple[str, str]) -> dict[str, Any]:
    """Return a manifest of deploy/jobs, with our image, and with these texts replaced."""
    return yaml.safe_load(edited(file, (IMAGE, images.NAME), *changes))


def with_cpu_request(job: dict[str, Any], cpu: str) -> dict[str, Any]:
    """Give the pods of a Job another request."""
    job["spec"]["template"]["spec"]["containers"][0]["resources"]["requests"]["cpu"] = cpu
    return job


def with_short_tolerations(job: dict[str, Any]) -> dict[str, Any]:
    """Let the pods of a Job wait 20 seconds for a silent host."""
    for toleration in job["spec"]["template"]["spec"]["tolerations"]:
        if "tolerationSeconds" in toleration:
            toleration["tolerationSeconds"] = 20
    return job


def claim_for(folder: Path, volume: str = "work") -> dict[str, Any]:
    """Return a List with the claim `work`, and its volume in a folder."""
    size, shared = {"storage": "1Mi"}, {"accessModes": ["ReadWriteMany"]}
    items = [
        {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "spec": spec | shared}
        for kind, name, spec in (
            ("PersistentVolume", volume, {"capacity": size, "hostPath": {"path": str(folder)}}),
            ("PersistentVolumeClaim", "work", {"resources": {"requests": size}, "volumeName": volume}),
        )
    ]
    return {"apiVersion": "v1", "kind": "List", "items": items}


def extended(manifest: dict[str, Any], heading: str) -> dict[str, Any]:
    """Give the pods of a Job or CronJob the fields that the page has below a heading."""
    (text,) = sections.blocks("borrowers.md", heading, "yaml")
    job = manifest["spec"].get("jobTemplate", manifest)
    job["spec"]["template"]["spec"] |= yaml.safe_load(text)
    return manifest


def short_job(completions: int, parallelism: int, step: str = STEP, steps: int = STEPS) -> dict[str, Any]:
    """Return the Job with the claim `work`, and with other work, which needs no whole core."""
    job = shipped("job.yaml", (f"-lt {SHIPPED_STEPS}", f"-lt {steps}"), ("sleep 1", step))
    job["spec"] |= {"completions": completions, "parallelism": parallelism}
    return extended(with_cpu_request(job, "100m"), "Checkpoints and results")


def right_sums(count: int, steps: int = STEPS) -> list[int]:
    """Return the result of each index of the Job."""
    return [sum(range(1, steps + 1)) + steps * index for index in range(count)]


def has_condition(found: dict[str, Any], condition: str) -> bool:
    """Return whether a condition of an object is true, such as a Job's `Complete`."""
    return any(
        (it["type"], it["status"]) == (condition, "True") for it in found["status"].get("conditions", ())
    )
