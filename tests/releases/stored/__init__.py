"""The objects that each release has stored; README.md describes them."""

import json
from pathlib import Path

import yaml

from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.sandbox.apiserver.server import ApiServer

_FOLDER = Path(__file__).parent
RELEASES = (
    "161a7c0", "3cd6df6", "16b439c", "a92d013", "02f304d", "18803d0", "21da6ba", "1bd286f", "2c9c839",
    "6a6d669", "7a81d44", "a9c3100", "3ca60a1", "bdc957d", "e97019c",
)  # fmt: skip
"""The commits, oldest first."""
FIRST, LAST = RELEASES[0], RELEASES[-1]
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
