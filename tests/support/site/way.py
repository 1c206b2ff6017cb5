"""A way of lending, as the verbs that a story needs. So a story is written once, and runs for both ways."""

from abc import ABC, abstractmethod
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any, ClassVar

from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.sandbox.apiserver.store import Revision
from tests.support.site.scenario import DESK, NAMESPACE, machine
from tests.support.site.standins import CAPI, CLUSTER, CLUSTERS, MACHINES, MADE

if TYPE_CHECKING:
    from tests.support.site.site import Site


class Way(ABC):
    """How the machines of one site lend their hosts. A host and its Node have the name of their machine.

    Attributes:
        name: the id of a test's case.
        resets: whether a reset ends a loan. It ends all pods, and the Node is deleted.
    """

    name: ClassVar[str]
    resets: ClassVar[bool]

    def __init__(self, here: Site) -> None:
        self.here = here

    @abstractmethod
    def add_machine(self, name: str, host: str, **spec: Any) -> None:
        """Create a machine for a host."""

    @abstractmethod
    def pause(self, *, paused: bool) -> None:
        """Pause all machines, or end their pause."""

    @abstractmethod
    def let_hosts_join(self, *, join: bool) -> None:
        """Say whether the hosts of new machines get a Ready Node. If so, those that wait get one, too."""

    @abstractmethod
    def lent(self) -> list[str]:
        """Return the hosts whose loan has begun, and has not ended."""

    @abstractmethod
    def is_taken_back(self, name: str = DESK) -> bool:
        """Whether the request that takes a host out of the cluster has arrived, or the host is not lent."""

    @abstractmethod
    def is_back(self, name: str = DESK) -> bool:
        """Whether the owner has the host, and nothing of its loan is left."""

    @abstractmethod
    def begins_a_loan(self, change: Revision) -> bool:
        """Whether a change begins a loan."""

    @abstractmethod
    def ends_a_loan(self, change: Revision) -> bool:
        """Whether a change ends a loan."""

    def loans(self) -> int:
        """Return how many loans have begun."""
        return sum(map(self.begins_a_loan, self.here.changes))

    def returns(self) -> list[str]:
        """Return the host of each loan that has ended."""
        return [change.key[1] for change in self.here.changes if self.ends_a_loan(change)]

    def _store(self, label: str, name: str, item: Object) -> None:
        self.here.management.world.store.put(label, (NAMESPACE, name), item)


class ClusterApiWay(Way):
    """A loan is a Machine."""

    name, resets = "cluster-api", True

    def add_machine(self, name: str, host: str, **spec: Any) -> None:
        body = machine(name, **{"infrastructureSpec": machine(host)["spec"]["infrastructureSpec"], **spec})
        self.here.management.create(body["apiVersion"], MACHINES.partition(".")[0], body, NAMESPACE)

    def pause(self, *, paused: bool) -> None:
        found = self.here.management.world.store.get(CLUSTERS, (NAMESPACE, CLUSTER))
        assert found is not None
        meta = {**found["metadata"], "generation": found["metadata"]["generation"] + 1}
        self._store(CLUSTERS, CLUSTER, found | {"metadata": meta, "spec": found["spec"] | {"paused": paused}})

    def let_hosts_join(self, *, join: bool) -> None:
        self.here.others.joins = join
        self.here.others.look_again()

    def lent(self) -> list[str]:
        return self.here.there(CAPI)

    def is_taken_back(self, name: str = DESK) -> bool:
        found = self.here.management.world.store.get(CAPI, (NAMESPACE, name))
        return found is None or "deletionTimestamp" in found["metadata"]

    def is_back(self, name: str = DESK) -> bool:
        return not any(name in self.here.there(label) for label in (*MADE, "nodes"))

    def begins_a_loan(self, change: Revision) -> bool:
        return change.resource == CAPI and change.old is None

    def ends_a_loan(self, change: Revision) -> bool:
        return change.resource == CAPI and change.new is None


CHOSEN: ContextVar[type[Way] | None] = ContextVar("way", default=ClusterApiWay)
"""The way of the running test, which `choice.py` sets. None if the test has not said which."""
