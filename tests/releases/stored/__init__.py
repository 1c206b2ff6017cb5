"""The objects that each release has stored; README.md describes them."""

import json
from pathlib import Path

import yaml

from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.sandbox.apiserver.server import ApiServer

_FOLDER = Path(__file__).parent
RELEASES = sorted(file.stem for file in _FOLDER.glob("*.jsonl"))
FIRST = "161a7c0"
OWN = "plain-own"
"""The only Node of the management cluster."""
AGE = 151
"""Seconds from the start of a test's clock until the objects were stored."""
LOCK = "LockSpotSchedule"
"""A third party's kind."""


def install_lock(server: ApiServer) -> None:
    if server.world.kinds.find("spotschedules.5spot.finos.org", "v1", "lockspotschedules") is None:
        crd = _FOLDER.parents[2] / "deploy/examples/third-party/crd.yaml"
        server.install([yaml.safe_load(crd.read_text())])


def objects_of(release: str) -> list[Object]:
    return [json.loads(line) for line in (_FOLDER / f"{release}.jsonl").read_text().splitlines()]


def restore(release: str, management: ApiServer, child: ApiServer) -> None:
    put(objects_of(release), management, child)


def put(objects: list[Object], management: ApiServer, child: ApiServer) -> None:
    """Put objects into the storage of two servers, with their uids and statuses."""
    for item in objects:
        if item["kind"] == LOCK:
            install_lock(management)
        group, metadata = item["apiVersion"].rpartition("/")[0], item["metadata"]
        server = child if group in ("", "policy") and metadata["name"] != OWN else management
        resource = f"{item['kind'].lower()}s.{group}".rstrip(".")
        server.world.store.put(resource, (metadata.get("namespace", ""), metadata["name"]), item)
