"""The examples for Dask, Ray and Spark, with the real engines, kubelets, scheduler and CoreDNS."""

import json
from collections.abc import Callable, Iterator

import pytest

from tests.docs import sections
from tests.live.engines.borrower import Borrower, borrowing
from tests.live.engines.cluster import DESKS, SERVER, Cluster, running
from tests.live.shipped_jobs import SHIPPED_STEPS, right_sums
from tests.support.controlplane.waiting import wait_until
from tests.support.engines.programs import PACKAGES

# Run these tests one after the other, because `test_node.py` compares the state of the whole machine.
pytestmark = [pytest.mark.xdist_group("node"), pytest.mark.ci(0), pytest.mark.timeout(3600)]

SUMS = dict(enumerate(right_sums(8, SHIPPED_STEPS)))
ACTOR_INDEX = 0
"""Ray's example gives this index to an actor. It finishes last, so that each interruption hits the actor."""

_WITHOUT_CERTIFICATE = """
import socket, ssl
context = ssl.create_default_context(cafile="/tls/dask.pem")
with context.wrap_socket(socket.create_connection(("dask", 8786)), server_hostname="dask") as server:
    server.recv(1)
"""
STRANGERS = {
    "dask": ({"args": ["python", "-c", _WITHOUT_CERTIFICATE]}, "alert certificate required"),
    "ray": ({}, "InvalidAuthToken"),
    "spark": ({}, "Exception while bootstrapping client"),
}
"""For each engine: the fields to replace in a worker's container, and the error that it then prints."""


@pytest.fixture
def cluster(control_plane_programs, node_programs, engine_programs, tmp_path) -> Iterator[Cluster]:
    with running(control_plane_programs, node_programs, engine_programs, tmp_path) as started:
        yield started


@pytest.fixture(params=PACKAGES)
def borrower(request, cluster: Cluster, control_plane_programs) -> Iterator[Borrower]:
    with borrowing(cluster, request.param, control_plane_programs) as made:
        yield made


def finish_all_but_two(borrower: Borrower) -> set[int]:
    """Return the two tasks that then run, one on each desk."""
    finished: set[int] = set()
    while len(finished) < len(SUMS) - len(DESKS):
        borrower.until("a task runs", lambda: borrower.starts().keys() - finished - {ACTOR_INDEX})
        finished.add(min(borrower.starts().keys() - finished - {ACTOR_INDEX}))
        borrower.let_finish(*finished)
        borrower.until("its result is written", lambda: borrower.results().keys() == finished)
    borrower.until("the last tasks run", lambda: borrower.starts().keys() == SUMS.keys())
    return SUMS.keys() - finished


def interrupt(
    borrower: Borrower, tasks: set[int], leave: Callable[[], None], back: Callable[[], None]
) -> None:
    leave()
    borrower.until("all workers have ended", lambda: not borrower.hosts_of_workers())
    before = borrower.starts()
    back()
    borrower.until("the tasks run again", lambda: (borrower.starts() - before).keys() >= tasks)


def await_total(borrower: Borrower) -> None:
    borrower.until("the Job is complete", lambda: borrower.job_is("Complete"))
    assert f"total {sum(SUMS.values())}" in borrower.logs().splitlines()


def finish_without_repeats(borrower: Borrower, last: set[int]) -> None:
    borrower.let_finish(*last)
    await_total(borrower)
    assert borrower.results() == SUMS
    assert {index for index, count in borrower.starts().items() if count > 1} == last


def test_work_survives_a_morning_and_four_reclaims(borrower: Borrower, cluster: Cluster) -> None:
    """It is submitted by day."""
    cluster.morning()
    borrower.start_waiting_tasks()
    borrower.until("the workers wait", lambda: "untolerated taint" in str(borrower.workers()))
    cluster.evening()
    last = finish_all_but_two(borrower)
    borrower.until("each desk has a worker", lambda: borrower.hosts_of_workers() == set(DESKS))
    for _ in range(4):
        interrupt(borrower, last, cluster.reclaim, cluster.release)
    interrupt(borrower, last, cluster.morning, cluster.evening)
    finish_without_repeats(borrower, last)
    assert borrower.tries_used() == 0


def test_restarted_program_goes_on_from_its_results(borrower: Borrower, cluster: Cluster) -> None:
    """It meets a power cut, and then an eviction."""
    borrower.start_waiting_tasks()
    last = finish_all_but_two(borrower)
    before = borrower.starts()
    cluster.nodes[SERVER].cut_power()
    borrower.until("a task runs again", lambda: borrower.starts() - before)
    cluster.plane.kubectl("drain", SERVER, "--delete-emptydir-data")
    cluster.plane.kubectl("uncordon", SERVER)
    finish_without_repeats(borrower, last)
    assert borrower.tries_used() == 1


def test_unchanged_example_ends_and_takes_no_next_night(borrower: Borrower, cluster: Cluster) -> None:
    borrower.start()
    await_total(borrower)
    # On a busy machine, Spark's client of Kubernetes logs the stack of a slow thread as an exception.
    logs = borrower.logs().replace("VertxException: Thread blocked", "")
    assert "Exception" not in logs, "for example, for a right that Spark lacks"
    cluster.morning()
    cluster.evening()
    wait_until(
        lambda: all("match pod affinity" in str(it["status"]) for it in borrower.workers()),
        seconds=120,
        what="the scheduler refuses each worker that is left",
    )
    wait, _, delete = sections.commands("engines.md", "See the result")
    borrower.type(*(command.replace("dask", borrower.engine) for command in (wait, delete)))
    wait_until(lambda: not borrower.get("pods"), seconds=60, what="all pods are gone")


def test_wrong_program_fails_with_its_own_error(borrower: Borrower) -> None:
    borrower.start("1 / (index - 3)")
    borrower.until("the Job has failed", lambda: borrower.job_is("Failed"))
    assert "ZeroDivisionError: division by zero" in borrower.logs()
    assert borrower.tries_used() == 1


def test_stranger_without_the_secret_is_refused(borrower: Borrower) -> None:
    borrower.start_waiting_tasks()
    borrower.until("a task runs", borrower.starts)
    changes, refusal = STRANGERS[borrower.engine]
    spec = borrower.workers()[0]["spec"] | {"nodeName": SERVER, "nodeSelector": {}, "restartPolicy": "Never"}
    (container,) = spec["containers"]
    container |= {"resources": {}, **changes}
    container["env"] = [
        {"name": it["name"], "value": "a-guess"} if it["name"].endswith(("AUTH_TOKEN", "AUTH_SECRET")) else it
        for it in container["env"]
    ]
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "stranger"}, "spec": spec}
    borrower.type("kubectl create -f -", text=json.dumps(pod))
    borrower.until("it has failed", lambda: borrower.get("pod", "stranger")["status"]["phase"] == "Failed")
    assert refusal in borrower.logs(pod="stranger")
