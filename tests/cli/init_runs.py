"""Run `5spot init`, read the objects that it prints, and store them in a cluster."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import yaml

from fivespot.cli.shared.fleets.rules.apply_patch import apply_patch, last_applied, with_last_applied
from fivespot.core.api.merge_patch import merged
from fivespot.core.kubernetes.bodies import name_of
from fivespot.core.public.remarks import Level, Remark
from tests.cli.floors import Floors
from tests.cli.running import Ended, run
from tests.support.command_server import command_server

PLAIN = "name,address\ndesk-1,10.0.0.1\ndesk-2,desk-2.example.com\n"


HOURS = "out-of-hours"


MACHINES = "scheduledmachines.5spot.finos.org"


def init(folder, text, *flags, encoding="utf-8"):
    (folder / "hosts.csv").write_bytes(text.encode(encoding))
    return run("init", folder / "hosts.csv", "--cluster", "night", *flags)


def of_sheet(folder, text: str | bytes, *flags) -> Ended:
    (folder / "desks.csv").write_bytes(text if isinstance(text, bytes) else text.encode())
    return run("init", folder / "desks.csv", *flags)


def beside(floors: Floors, sheet: str, *flags) -> Ended:
    """Run `init` for a sheet, with the cluster of `floors`."""
    return of_sheet(floors.kubeconfig.parent, sheet, *flags, "--kubeconfig", floors.kubeconfig)


def codes(ended: Ended) -> list[str]:
    """Return the codes of all remarks, including the infos."""
    return ended.codes(Level.INFO)


def warned(ended: Ended) -> list[str]:
    """Return the codes of the warnings, except the one of each run without a cluster."""
    return [code for code in ended.codes(Level.WARNING) if code != "ClusterUnread"]


def remarks(ended: Ended, *wanted: str) -> list[Remark]:
    return [remark for remark in ended.remarks if remark.code in wanted]


def says(ended: Ended, code: str, *data: str) -> bool:
    """Whether exactly one remark has this code and all these names, values or commands."""
    return sum(all(part in each.message for part in data) for each in remarks(ended, code)) == 1


def refusal(ended: Ended) -> str:
    """Return the error of a run that has printed nothing."""
    assert (ended.status, ended.out) == (1, ""), ended.err
    return ended.err


def switched_off(ended: Ended) -> list[str]:
    """Return `namespace/name` of each machine that is printed with `enabled: false`."""
    return sorted(name_of(body) for body in printed(ended) if body["spec"].get("enabled") is False)


def add_node(floors: Floors, name: str, *labels: tuple[str, str], **metadata: Any) -> None:
    body = {"name": name, "labels": {"role": "desk", **dict(labels)}, **metadata}
    floors.server.create("v1", "nodes", {"metadata": body})


@contextmanager
def floors_with_nodes(folder, *nodes: str) -> Iterator[Floors]:
    with command_server(folder / "kubeconfig") as server:
        floors = Floors(server, folder / "kubeconfig")
        for name in nodes:
            add_node(floors, name)
        yield floors


def printed(ended: Ended) -> list[dict[str, Any]]:
    assert ended.status == 0, ended.err
    return list(yaml.safe_load_all(ended.out))


def names(ended: Ended) -> list[str]:
    return [one["metadata"]["name"] for one in printed(ended)]


def live(floors: Floors, name: str, resource: str = MACHINES) -> Any:
    return floors.server.world.store.get(resource, ("default", name))


def apply(floors: Floors, ended: Ended) -> None:
    """Create or update the printed objects, as `kubectl apply` does."""
    store = floors.server.world.store
    for body in printed(ended):
        resource = f"{body['kind'].lower()}s.{body['apiVersion'].partition('/')[0]}"
        key = (body["metadata"].get("namespace", "default"), body["metadata"]["name"])
        if (stored := store.get(resource, key)) is None:
            floors.add(key[0], with_last_applied(body))
        else:
            store.put(
                resource, key, merged(stored, apply_patch(last_applied(stored), with_last_applied(body)))
            )
