"""Asks the API server what `kubectl apply` would store. Every request is a dry run."""

import asyncio
import re
from collections.abc import Callable, Collection, Iterable, Mapping
from typing import Any, Final, NamedTuple

import attrs

from fivespot.adapters.kube.client.errors import ApiError, Conflict, Forbidden, Invalid, KindNotServed
from fivespot.adapters.kube.client.gateway import MAX_IN_FLIGHT, Gateway
from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.diff.rules.applying import stored_objects
from fivespot.cli.shared.connection import Connection
from fivespot.cli.shared.fleets.rules.apply_patch import (
    after_takeover,
    apply_patch,
    as_manifest,
    changes,
    last_applied,
    with_last_applied,
)
from fivespot.core.errors import Denial, InvalidSpec
from fivespot.core.library.fleet import Document, Fleet, Problem, object_key, object_label
from fivespot.core.library.provider_copies import without_copies
from fivespot.core.names import MACHINE_GROUP, PROVIDER_GROUP

_RBAC_DENIAL: Final = re.compile(r'cannot \w+ resource "')
_CLIENT_SIDE_APPLY_TEXT: Final = (
    "a dry run keeps the fields of an earlier client-side apply, which kubectl then removes"
)


@attrs.frozen(kw_only=True)
class ApplyFlags:
    """The flags of `kubectl apply` that change its result."""

    server_side: bool = False
    field_manager: str | None = None
    force_conflicts: bool = False

    @property
    def manager(self) -> str:
        """The field manager, with kubectl's defaults."""
        return self.field_manager or ("kubectl" if self.server_side else "kubectl-client-side-apply")


@attrs.define
class Preview:
    """The results of the dry runs. Objects are named by `object_label`.

    Attributes:
        answers: the objects as they would be stored.
        guessed: the objects whose result is not certain, grouped by the reason.
        denial_by_reason: the missing permission, for each reason of `guessed` that is a refusal.
        unrecorded: the documents of stored objects from which a client-side apply removes no field.
    """

    answers: dict[str, Object] = attrs.field(factory=dict)
    guessed: dict[str, list[str]] = attrs.field(factory=dict)
    denial_by_reason: dict[str, Denial | None] = attrs.field(factory=dict)
    refused: list[Problem] = attrs.field(factory=list)
    unrecorded: list[Document] = attrs.field(factory=list)


async def preview_apply(
    connection: Connection,
    documents: Iterable[Document],
    old: Fleet,
    flags: ApplyFlags,
    scopes: Collection[str | None],
) -> Preview:
    """Send a dry run for each machine and provider that may change. Each document must have a namespace.

    The result shows what `kubectl apply` with these `flags` would store or refuse. `old` has the objects that
    the cluster stores now in the namespaces `scopes`, where None means all namespaces. A document of another
    namespace gets no dry run.
    """
    stored = stored_objects(old)
    ours = filter(_is_machine_or_provider, without_copies(documents))
    remaining = (each for each in ours if None in scopes or each.body["metadata"]["namespace"] in scopes)
    in_sandbox = await connection.is_sandbox()
    previewer = _Previewer(gateway=connection.gateway, flags=flags, stored=stored, in_sandbox=in_sandbox)

    async def worker() -> None:
        for document in remaining:
            if why_uncertain := await previewer.add(document):
                previewer.preview.guessed.setdefault(why_uncertain, []).append(object_label(document.body))

    await asyncio.gather(*(worker() for _ in range(MAX_IN_FLIGHT)))
    return previewer.preview


class _Permission(NamedTuple):
    kind: str
    namespace: str
    creates: bool


@attrs.define(kw_only=True)
class _Previewer:
    """Sends the dry runs of one apply, and collects their results in `preview`.

    Each method returns why the result for its document is uncertain or missing; else "".
    """

    _gateway: Gateway
    _flags: ApplyFlags
    _stored: Mapping[str, Callable[[], Mapping[str, Any]]]
    _in_sandbox: bool
    # One missing permission must not cause a refused request for each machine of a large fleet.
    _denials: dict[_Permission, str] = attrs.field(init=False, factory=dict)
    preview: Preview = attrs.field(init=False, factory=Preview)

    async def add(self, document: Document) -> str:
        """Add the dry run of a document, unless a client-side apply would not change the object."""
        label = object_label(document.body)
        manifest = as_manifest(document.body)
        current = self._stored[label]() if label in self._stored else None
        last = None if current is None else last_applied(current)
        if current is not None and not self._flags.server_side:
            if last is None:
                # No last-applied annotation is recorded, so a client-side apply removes no field.
                self.preview.unrecorded.append(document)
            if not changes(current, apply_patch(last, manifest)):
                return ""
        return await self._add_dry_run(document, manifest, last, exists=current is not None)

    async def _add_dry_run(self, document: Document, manifest: Object, last: Any, *, exists: bool) -> str:
        permission = _Permission(manifest["kind"], manifest["metadata"]["namespace"], creates=not exists)
        if self._in_sandbox and self._flags.server_side:
            return "a sandbox has no server-side apply"
        if permission in self._denials:
            return self._denials[permission]
        try:
            response = await _dry_run(self._gateway, manifest, last, self._flags, exists=exists)
        except (ApiError, KindNotServed) as error:
            return self._add_failure(document, permission, error)
        result = after_takeover(response, last, manifest) if self._flags.server_side else response
        self.preview.answers[object_label(document.body)] = as_manifest(result)
        # The server has not computed such a change of the spec, so it is only our guess.
        takeover_changes_spec = result.get("spec") != response.get("spec")
        return _CLIENT_SIDE_APPLY_TEXT if takeover_changes_spec else ""

    def _add_failure(
        self, document: Document, permission: _Permission, error: ApiError | KindNotServed
    ) -> str:
        """If the real apply would fail too, the result is certain: add it to `preview.refused`."""
        if isinstance(error, Forbidden) and _RBAC_DENIAL.search(error.message):
            why = self._denials.setdefault(permission, f"you may not send a dry run; {error.advice()}")
            self.preview.denial_by_reason.setdefault(why, error.denial)
            return why
        refusal = _refusal(error)
        if not refusal:
            return f"the dry run failed: {getattr(error, 'message', error)}"
        self.preview.refused.append(
            document.origin.problem(object_key(document.body), InvalidSpec("", None, refusal))
        )
        return ""


def _is_machine_or_provider(document: Document) -> bool:
    """Return whether a document is a machine or a provider, and has a kind, a name and a namespace.

    A document without a name needs no error here, because loading the `Fleet` reports it.
    """
    body = document.body
    meta = body.get("metadata")
    group, _, _ = str(body.get("apiVersion")).partition("/")
    if group not in (MACHINE_GROUP, PROVIDER_GROUP) or not isinstance(meta, Mapping):
        return False
    names = (body.get("kind"), meta.get("name"), meta["namespace"])
    return all(isinstance(name, str) and name for name in names)


async def _dry_run(
    gateway: Gateway, manifest: Object, last: Any, flags: ApplyFlags, *, exists: bool
) -> Object:
    """Send the request of `kubectl apply` as a dry run, and return the object as it would be stored.

    `last` is the manifest of the last client-side apply, or None.
    """
    group, _, version = manifest["apiVersion"].partition("/")
    resource = await gateway.resolve(group, manifest["kind"], version)
    if flags.server_side:
        force = flags.force_conflicts
        return await gateway.dry_run_patch(resource, manifest, flags.manager, server_side=True, force=force)
    body = with_last_applied(manifest)
    if exists:
        return await gateway.dry_run_patch(resource, apply_patch(last, body), flags.manager)
    return await gateway.create(resource, body["metadata"]["namespace"], body, flags.manager, dry_run=True)


def _refusal(error: ApiError | KindNotServed) -> str:
    """Return why the real apply would fail, given a dry run's error; empty if it might succeed."""
    if isinstance(error, KindNotServed) or not error.request.writes:
        return ""  # the lookup of the kind has failed, so the dry run was never sent
    if isinstance(error, Conflict):
        return f"{error.message}; name its manager with --field-manager, or add --force-conflicts"
    if not isinstance(error, Invalid | Forbidden):
        return ""
    is_from_proxy = not error.reason  # the API server gives a reason with each 403
    # A webhook with side effects refuses every dry run, but may accept the real apply.
    if is_from_proxy or "support dry run" in error.message:
        return ""
    return f"the API server refuses it: {error.message}"
