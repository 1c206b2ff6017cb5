"""What one controller process keeps for all its machines: their views, the hosts and the slots."""

import copy

import attrs

from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.policy import DEFAULT_POLICY
from fivespot.core.reconcile.caps import Caps, SlotTable, Stage
from fivespot.core.reconcile.hosts import Hosts
from tests.model.faulty_ports import FaultyPorts


@attrs.define(eq=False)
class Process:
    """A controller that has just started. If it is `capped`, one machine joins at a time, and one drains."""

    capped: bool = False
    views: dict[str, MachineView] = attrs.field(factory=dict, init=False)
    created: dict[str, bool] = attrs.field(factory=dict, init=False)
    hosts: Hosts = attrs.field(init=False)
    slots: SlotTable = attrs.field(init=False)

    def __attrs_post_init__(self) -> None:
        self.hosts = Hosts(self.views, self._exists, lambda _: None)
        self.slots = SlotTable(dict.fromkeys(Stage, Caps(overall=1)) if self.capped else {}, DEFAULT_POLICY)

    def _exists(self, view: MachineView) -> bool:
        return self.created[view.metadata.key]

    def copy(self) -> Process:
        """Return an independent copy. It shares the views, which are frozen."""
        return copy.deepcopy(self, {id(value): value for value in (*self.views.values(), DEFAULT_POLICY)})

    def mark(self) -> object:
        """Return which machines have reserved their host, have a slot, and wait for one."""
        stages = [(frozenset(each.busy), frozenset(each.waiting)) for each in self.slots._tables.values()]
        return frozenset(self.hosts._creating), *stages

    def watch(self, ports: FaultyPorts) -> None:
        """Take a machine from the caches, as the controller does after an event of a watch."""
        view = ports.life.view
        key = view.metadata.key
        self.created[key] = ports.cached_machine() is not None
        if ports.fake.gone:
            self.views.pop(key, None)
            self.slots.cancel_request(key, None)
        elif self.views.get(key) is not view:
            self.views[key] = view
            self.slots.seen(view, ports.monotonic(), ports.now())
        self.hosts.changed(key)
