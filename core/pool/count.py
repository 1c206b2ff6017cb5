"""Sum up a cluster's hosts. The Nodes say what is lent, and the machines say what is announced."""

from collections import defaultdict
from collections.abc import Container, Iterable, Mapping, Sequence
from datetime import datetime
from typing import Final

from fivespot.core import names
from fivespot.core.api.machine_spec import NodeTaint
from fivespot.core.api.machine_status import HostSize
from fivespot.core.api.pool import Capacity, Pool, PoolChange
from fivespot.core.decision.node.usable import is_usable
from fivespot.core.decision.observation import NodeView
from fivespot.core.pool.offers import Offer
from fivespot.core.times.instant import NO_END

type _Sizes = list[HostSize | None]
MOST_TIMES: Final = 20
"""The most ends, and the most starts. Each host may have its own time, and a ConfigMap holds only 1 MB."""


def pool_of(nodes: Iterable[NodeView] | None, offers: Sequence[Offer], now: datetime) -> Pool:
    """Return the pool of a cluster. `nodes` are all its Nodes; None if they cannot be read."""
    updated_at = now.replace(microsecond=0)
    if nodes is None:
        return Pool(updated_at=updated_at)
    spec_taints = {offer.node_name: offer.node_taints for offer in offers if offer.node_taints}
    lent = {node.name: node.size for node in nodes if _is_lent(node, spec_taints.get(node.name, ()))}
    first_offers = _one_for_each_host(offers, lent)

    end_by_node = {offer.node_name: offer.changes_at for offer in first_offers if offer.is_on}
    ends: defaultdict[datetime | None, _Sizes] = defaultdict(list)
    for name, size in lent.items():
        ends[end_by_node.get(name)].append(size)

    out = [offer for offer in first_offers if offer.node_name not in lent]
    starts: defaultdict[datetime | None, _Sizes] = defaultdict(list)
    for offer in out:
        if not offer.is_on:
            starts[offer.changes_at].append(offer.size)

    return Pool(
        updated_at=updated_at,
        stale_at=min((offer.changes_at for offer in first_offers if offer.changes_at), default=None),
        lent=_capacity(list(lent.values())),
        ends=_changes(ends),
        offered=_capacity([offer.size for offer in out if offer.is_on]),
        starts=_changes(starts),
    )


def _one_for_each_host(offers: Iterable[Offer], lent: Container[str]) -> list[Offer]:
    """Machines that share a host take turns, so only the one counts that has it, or gets it next."""

    def rank(offer: Offer) -> tuple[bool, bool, bool, datetime]:
        return (
            offer.node_name not in lent,
            not offer.stays_with_owner,
            not offer.is_on,
            offer.changes_at or NO_END,
        )

    by_host: dict[tuple[str, str], Offer] = {}
    for offer in offers:
        if (other := by_host.setdefault(offer.host, offer)) is not offer:
            by_host[offer.host] = min(other, offer, key=rank)._replace(size=other.size or offer.size)
    return list(by_host.values())


def _is_lent(node: NodeView, in_spec: Iterable[NodeTaint]) -> bool:
    return node.labels.get(names.LENT_LABEL_AND_TAINT) == names.LENT_VALUE and is_usable(node, in_spec)


def _changes(sizes: Mapping[datetime | None, _Sizes]) -> tuple[PoolChange, ...]:
    times = sorted(at for at in sizes if at is not None)
    changes = [PoolChange(at=at, capacity=_capacity(sizes[at])) for at in times[:MOST_TIMES]]
    if later := times[MOST_TIMES:]:
        rest = _capacity([size for at in later for size in sizes[at]])
        changes.append(PoolChange(at=later[0], or_later=True, capacity=rest))
    if None in sizes:
        changes.append(PoolChange(capacity=_capacity(sizes[None])))
    return tuple(changes)


def _capacity(sizes: Sequence[HostSize | None]) -> Capacity:
    known = [size for size in sizes if size is not None]
    return Capacity(
        hosts=len(sizes),
        millicores=sum(size.millicores for size in known),
        memory_bytes=sum(size.memory_bytes for size in known),
        gpus=sum(size.gpus for size in known),
        hosts_of_unknown_size=len(sizes) - len(known),
    )
