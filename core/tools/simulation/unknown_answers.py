"""Warn of what a simulation cannot foresee: the answers of some providers, the end of a pause, and owners."""

from collections import Counter
from collections.abc import Collection, Iterator

from fivespot.core.text import counted, listed
from fivespot.core.tools.fleet import Fleet
from fivespot.core.tools.simulation.plain_nodes import awaits_absence
from fivespot.core.tools.simulation.schedules import ProviderKey, Providers, answer_in


def unknown_answers(fleet: Fleet, scripted: Collection[ProviderKey] = ()) -> tuple[str, ...]:
    """Return a warning for each pause, and each needed provider that is neither computed nor `scripted`."""
    providers = Providers(fleet.providers)
    counts = Counter(key for machine in fleet.machines if (key := machine.provider_key) is not None)
    users = {key: {counted(count, "machine")} for key, count in counts.items()} or {
        key: set() for key in providers
    }
    pending = list(users)
    while pending:
        key = pending.pop()
        for reference in providers[key].references if key in providers else ():
            member = (reference.kind, key[1], reference.name)
            if member not in users:
                pending.append(member)
            users.setdefault(member, set()).add(f"{key[0]}/{key[2]}")
    found = []
    for key in sorted(users):
        label = f"{key[0]} {key[1]}/{key[2]}"
        if key not in providers:
            found.append(
                f"{label} is missing, so there is no answer for {listed(users[key])}; "
                "add its manifest, or export all kinds with `kubectl get fivespot -A -o yaml`"
            )
        elif providers[key].logic is None and key not in scripted:
            active = answer_in(providers[key].view.status)
            effect = "it has no answer" if active is None else "its stored status counts for the whole time"
            found.append(
                f"{label} cannot be computed, so {effect}; a script of `5spot simulate` can give its answers"
            )
    return (*found, *_pauses(fleet))


def unknown_absences(fleet: Fleet) -> tuple[str, ...]:
    """Return a warning if stored statuses wait for owners."""
    if not (waiting := [it.key for it in fleet.machines if awaits_absence(it.view)]):
        return ()
    text = (
        f"it is not known when the owners of {listed(waiting)} leave; the simulation assumes that they do "
        "at its start, or never if AgentReady reports a problem"
    )
    return (text,)


def _pauses(fleet: Fleet) -> Iterator[str]:
    paused = (it.view for it in fleet.machines if it.cluster is not None and it.cluster.paused)
    for cluster, count in Counter(
        f"{it.metadata.namespace}/{it.intent.cluster_name}" for it in paused
    ).items():
        yield (
            f"a pause keeps {counted(count, 'machine')} of Cluster {cluster} from joining or leaving "
            "for the whole time; one without a status counts as not lent"
        )
