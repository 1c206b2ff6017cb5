"""Which machines a user means: name, namespace and labels. The rules are the same for files and clusters."""

from collections.abc import Iterable, Iterator

import attrs

from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.kubernetes.label_selectors import parse_selector
from fivespot.core.library.fleet import DEFAULT_NAMESPACE, Document, Fleet, Machine, object_label
from fivespot.core.library.machine_names import UnknownMachine as UnknownMachine  # noqa: PLC0414 - raised here
from fivespot.core.library.machine_names import at_least_one, exactly_one
from fivespot.core.library.simulation.schedules import Providers
from fivespot.core.names import MACHINE_GROUP
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import join_first_names


@attrs.frozen(kw_only=True)
class Selection:
    """A user's choice of machines, by names, namespace and labels.

    If no field is set, it selects all machines in files, and those of the context's namespace in a cluster.

    Attributes:
        names: the names of the machines, each `NAME` or `NAMESPACE/NAME`.
        selector: a label selector.
    """

    names: tuple[str, ...] = ()
    namespace: str | None = None
    all_namespaces: bool = False
    selector: str | None = None

    def scope(self, default: str | None = None) -> str | None:
        """Return the namespace to look in; None for all. As for kubectl, `all_namespaces` has precedence."""
        return None if self.all_namespaces else self.namespace or default

    def full_names(self, default: str | None = None) -> list[str]:
        """Return each name once, with its namespace if that is known."""
        scope = self.scope(default)
        return list(
            dict.fromkeys(name if "/" in name or not scope else f"{scope}/{name}" for name in self.names)
        )

    def of(self, fleet: Fleet) -> Fleet:
        """Return the fleet with only the selected machines, and the providers that they may need.

        If a namespace is selected, keep its providers, and those in the namespaces of machines that were
        named. Otherwise keep all providers.

        Raises:
            UnknownMachine: no machine has one of the names.
        """
        scope = self.scope()
        requirements = parse_selector(self.selector) if self.selector else []
        named_keys = {it.key for name in self.full_names() for it in at_least_one(fleet.machines, name)}

        def is_selected(machine: Machine) -> bool:
            is_candidate = machine.key in named_keys if self.names else scope in (None, machine.namespace)
            labels = machine.view.metadata.labels
            return is_candidate and all(requirement.holds(labels) for requirement in requirements)

        machines = tuple(filter(is_selected, fleet.machines))
        namespaces = {scope, *(key.partition("/")[0] for key in named_keys)}
        providers = tuple(each for each in fleet.providers if scope is None or each.namespace in namespaces)
        return attrs.evolve(fleet, machines=machines, providers=providers)


def missing_namespace_warnings(documents: Iterable[Document], scope: str | None) -> Iterator[Remark]:
    """Yield a warning that `-n` does not select the manifests that have no namespace.

    That may surprise, because `kubectl apply -n` would put them into that namespace.
    """
    if scope in (None, DEFAULT_NAMESPACE):
        return
    ours = (it.body for it in documents if f"{MACHINE_GROUP}/" in str(it.body.get("apiVersion")))
    if names := [object_label(it) for it in ours if not value_at(it, "metadata", "namespace")]:
        text = f"-n {scope} does not select objects without a namespace: {join_first_names(names, 10)}"
        yield warning("NamespaceMissing", "-n", text, "set their metadata.namespace, or leave out -n")


def one_called(fleet: Fleet, name: str) -> Machine:
    """Return the machine `NAME` or `NAMESPACE/NAME`. Raise UnknownMachine if there is none, or several."""
    return exactly_one(fleet.machines, name)


def zones_of(fleet: Fleet) -> set[str]:
    """Return the time zones of the machines' schedules; without machines, those of all schedules."""
    providers = Providers(fleet.providers)
    keys = {machine.provider_key for machine in fleet.machines} or set(providers)
    return providers.timezones(key for key in keys if key is not None and key in providers)
