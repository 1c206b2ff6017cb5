"""The API groups from which the bootstrap and infrastructure objects of machines may come.

The controller creates these objects with its own permissions from a user's text, so the operator decides
which groups are allowed. The CRD's schema and the controller both check it, from one `AllowedGroups`.
"""

import re
from typing import Any, Final

import attrs

from fivespot.core.api.schema import Bounds, Schema
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import BOOTSTRAP_GROUPS, INFRASTRUCTURE_GROUPS

VERSION_PATTERN: Final = "v[0-9][a-z0-9]{0,62}"
GROUP_PATTERN: Final = r"[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)+"
"""Groups with a dot. The others are built in, and no machine may create Deployments or Secrets."""
_GROUP: Final = re.compile(GROUP_PATTERN)
_MAX_GROUP_LENGTH: Final = 253
_FORBIDDEN_GROUPS: Final = (
    "rbac.authorization.k8s.io",
    "authentication.k8s.io",
    "admissionregistration.k8s.io",
)
"""Groups that are never allowed: a user who can create their objects can take over the cluster."""


def _validate_groups(_instance: object, field: attrs.Attribute[Any], value: tuple[str, ...]) -> None:
    if not value:
        raise InvalidSpec(field.name, value, "name at least one group")
    for group in value:
        if len(group) > _MAX_GROUP_LENGTH or not _GROUP.fullmatch(group):
            raise InvalidSpec(
                field.name, group, "write an API group with a dot, such as infrastructure.cluster.x-k8s.io"
            )
        if group in _FORBIDDEN_GROUPS:
            raise InvalidSpec(
                field.name, group, "objects of this group give rights away; no machine is made of them"
            )


@attrs.frozen(kw_only=True)
class AllowedGroups:
    """The API groups that the operator allows.

    Raises:
        InvalidSpec: a list is empty, or has an invalid group or one that grants permissions.
    """

    bootstrap: tuple[str, ...] = attrs.field(default=BOOTSTRAP_GROUPS, validator=_validate_groups)
    infrastructure: tuple[str, ...] = attrs.field(default=INFRASTRUCTURE_GROUPS, validator=_validate_groups)

    @property
    def every(self) -> tuple[str, ...]:
        """The bootstrap and the infrastructure groups together, without duplicates."""
        return tuple(dict.fromkeys((*self.bootstrap, *self.infrastructure)))


DEFAULT_GROUPS: Final = AllowedGroups()


def narrowed(machine: Schema, allowed: AllowedGroups) -> Schema:
    """Return the schema of a ScheduledMachine that accepts embedded objects of these groups only."""
    spec = machine.properties["spec"]
    templates = {
        name: _limited_to_groups(spec.properties[name], groups, role)
        for name, groups, role in (
            ("bootstrapSpec", allowed.bootstrap, "bootstrap"),
            ("infrastructureSpec", allowed.infrastructure, "infrastructure"),
        )
    }
    spec = attrs.evolve(spec, properties={**spec.properties, **templates})
    return attrs.evolve(machine, properties={**machine.properties, "spec": spec})


def _limited_to_groups(template: Schema, groups: tuple[str, ...], role: str) -> Schema:
    choice = "|".join(group.replace(".", "[.]") for group in groups)
    bounds = Bounds(
        pattern=f"^({choice})/{VERSION_PATTERN}$",
        max_length=_MAX_GROUP_LENGTH,
        remedy=f"{role} kinds must come from {' or '.join(groups)}, with a version, "
        f"such as {groups[0]}/v1beta1",
    )
    version = attrs.evolve(template.properties["apiVersion"], bounds=bounds)
    return attrs.evolve(template, properties={**template.properties, "apiVersion": version})
