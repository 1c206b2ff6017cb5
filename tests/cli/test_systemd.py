"""`5spot systemd kubeconfig`. tests/live/test_after_the_trial.py runs the unit with its output."""

import base64

import yaml

from fivespot.core.names import CONTROLLER_TOKEN, SYSTEM_NAMESPACE
from tests.cli.floors import Floors, on_floors
from tests.cli.running import one_line
from tests.support.faultyapi.server import TOKEN


@on_floors
def test_kubeconfig_without_the_secret_names_the_remedy(floors: Floors) -> None:
    done = floors.run("systemd kubeconfig")
    assert (done.status, done.out) == (1, "")
    assert one_line(done.err, CONTROLLER_TOKEN, "5spot manifests --systemd")


@on_floors
def test_kubeconfig_is_printed_only_if_it_works(floors: Floors) -> None:
    floors.server.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
    secret = {"metadata": {"name": CONTROLLER_TOKEN}, "data": {"token": base64.b64encode(b"other").decode()}}
    floors.server.create("v1", "secrets", secret, SYSTEM_NAMESPACE)
    floors.server.tokens = {TOKEN: "admin", "other": "controller"}
    assert yaml.safe_load(floors.run("systemd kubeconfig").out)["users"][0]["user"] == {"token": "other"}
    del floors.server.tokens["other"]
    done = floors.run("systemd kubeconfig")
    assert (done.status, done.out) == (1, "")
    assert one_line(done.err, "does not work at", "--context")
