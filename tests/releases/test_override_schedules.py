"""`5spot override` ends an override in stored format 1, which is two schedules."""

from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

import pytest
import yaml

from fivespot.adapters.kube.client.resources import Object
from fivespot.core.names import OVERRIDE, PROVIDER_GROUP
from tests.cli.running import Ended, run
from tests.releases.stored import FIRST, restore
from tests.support.command_server import command_server
from tests.support.faultyapi import FakeApi
from tests.support.site.scenario import NAMESPACE, install
from tests.support.site.site import MACHINES

NAME = "overridden-override"
COMPOSITES, MANUALS = (f"{kind}spotschedules.{PROVIDER_GROUP}" for kind in ("composite", "manual"))


class State(NamedTuple):
    schedule: str
    annotation: str | None
    schedules_left: int


UNCHANGED = State(NAME, None, 2)


def _stored(server: FakeApi, resource: str, name: str = NAME) -> Object:
    return server.world.store.get(resource, (NAMESPACE, name)) or {}


def override(
    folder: Path, line: str, prepare: Callable[[FakeApi], object] = lambda _: None
) -> tuple[Ended, State]:
    kubeconfig = folder / "kubeconfig"
    with command_server(kubeconfig) as server:
        install(server)
        restore(FIRST, server, server)
        prepare(server)
        words = f"override sm/overridden -n {NAMESPACE} {line}".split()
        done = run(*words, "--kubeconfig", kubeconfig)
        machine = _stored(server, MACHINES, "overridden")
        annotations = machine["metadata"].get("annotations") or {}
        left = sum(bool(_stored(server, resource)) for resource in (COMPOSITES, MANUALS))
        return done, State(machine["spec"]["schedule"]["name"], annotations.get(OVERRIDE), left)


@pytest.mark.quick(0)
@pytest.mark.parametrize(("line", "annotation"), [("--clear", None), ("off", "off")])
def test_stored_override_is_replaced(line: str, annotation: str | None, tmp_path: Path) -> None:
    done, state = override(tmp_path, line)
    assert (done.status, state) == (0, State("closed", annotation, 0))
    assert done.out.endswith("ManualSpotSchedule/closed decides\n")


def test_dry_run_prints_the_patch_and_changes_nothing(tmp_path: Path) -> None:
    done, state = override(tmp_path, "off --dry-run")
    patch = yaml.safe_load(done.out)
    assert (done.status, state) == (0, UNCHANGED)
    assert (patch["metadata"]["annotations"], patch["spec"]["schedule"]["name"]) == (
        {OVERRIDE: "off"},
        "closed",
    )


def test_schedule_of_a_user_stays(tmp_path: Path) -> None:
    done, state = override(
        tmp_path, "--clear", lambda server: _stored(server, COMPOSITES)["metadata"].pop("labels")
    )
    assert (done.status, state) == (0, UNCHANGED)


def _allow_only_patches(server: FakeApi) -> None:
    server.authorizer = lambda _, asked: asked.verb == "patch" or not asked.resource


OBSTACLES: dict[str, Callable[[FakeApi], object]] = {
    "was edited": lambda server: _stored(server, COMPOSITES)["spec"]["firstOf"].reverse(),
    "does not exist": lambda server: server.world.store.remove(COMPOSITES, (NAMESPACE, NAME)),
    "cannot be read": _allow_only_patches,
}


@pytest.mark.quick(0)
@pytest.mark.parametrize("why", OBSTACLES)
def test_clear_fails_if_the_override_stays(why: str, tmp_path: Path) -> None:
    done, state = override(tmp_path, "--clear", OBSTACLES[why])
    assert (done.status, done.out, state.schedule) == (1, "", NAME)
    assert f"CompositeSpotSchedule/{NAME}, which {why}" in done.err


def test_new_override_needs_only_the_right_to_patch(tmp_path: Path) -> None:
    done, state = override(tmp_path, "off", _allow_only_patches)
    assert (done.status, state) == (0, State(NAME, "off", 2))
    assert "Warning: sm/overridden still has an override" in done.err
