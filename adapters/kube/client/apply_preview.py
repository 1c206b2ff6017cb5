"""Asks the API server what `kubectl apply` would store. Every request is a dry run."""

import asyncio
import re
from collections.abc import Collection, Iterable, Mapping
from typing import Any, Final

import attrs

from fivespot.adapters.kube.client.errors import ApiError, Conflict, Forbidden, Invalid, KindNotServed
from fivespot.adapters.kube.client.gateway import IN_FLIGHT, Gateway
from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.client.sandbox_time import sandbox_time
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import MACHINE_GROUP, PROVIDER_GROUP
from fivespot.core.tools.fleet import Document, Fleet, Problem, object_label
from fivespot.core.tools.views.apply_patch import (
    after_takeover,
    apply_patch,
    as_manifest,
    changes,
    last_applied,
    with_last_applied,
)
from fivespot.core.tools.views.applying import stored_objects

_BY_RBAC: Final = re.compile(r'cannot \w+ resource "')
_TAKEOVER: Final = "a dry run keeps the fields of an earlier client-side apply, which kubectl then removes"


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
        unrecorded: the documents of stored objects from which a client-side apply removes no field.
    """

    answers: dict[str, Object] = attrs.field(factory=dict)
    guessed: dict[str, list[str]] = attrs.field(factory=dict)
    refused: list[Problem] = attrs.field(factory=list)
    unrecorded: list[Document] = attrs.field(factory=list)


async def preview_apply(
    gateway: Gateway,
    documents: Iterable[Document],
    old: Fleet,
    flags: ApplyFlags,
    scopes: Collection[str | None],
) -> Preview:
    """Send a dry run for each machine and provider that may change. Each document must have a namespace.

    `old` has the objects of the namespaces in `scopes`, where None means all namespaces. A document of
    another namespace gets no dry run.

    `old` is the fleet that the cluster stores now. The result shows the user what `kubectl apply` with these
    `flags` would store or refuse.
    """
    found = Preview()
    stored = stored_objects(old)
    ours = filter(_is_ours, documents)
    due = (it for it in ours if None in scopes or it.body["metadata"]["namespace"] in scopes)
    unsupported = "a sandbox has no dry run" if await sandbox_time(gateway) else ""
    # One missing permission must not cause a refused request for each machine of a large fleet.
    forbidden: dict[object, str] = {}

    async def ask(document: Document) -> str:
        """Record the dry run of one document. Return why its result is uncertain; else an empty text.

        Skip a document that a client-side apply would not change. Put the server's result into
        `found.answers`, and its refusal into `found.refused`. `found.unrecorded` gets the document if the
        stored object has no last-applied annotation, because a client-side apply then removes no field.
        """
        label = object_label(document.body)
        manifest = as_manifest(document.body)
        before = stored[label]() if label in stored else None
        last = before and last_applied(before)
        if before is not None and not flags.server_side:
            found.unrecorded += [document] if last is None else []
            if not changes(before, apply_patch(last, manifest)):
                return ""
        right = (manifest["kind"], manifest["metadata"]["namespace"], before is None)
        if why := unsupported or forbidden.get(right):
            return why
        try:
            response = await _dry_run(gateway, manifest, last, flags, exists=before is not None)
        except (ApiError, KindNotServed) as error:
            if isinstance(error, Forbidden) and _BY_RBAC.search(error.message):
                return forbidden.setdefault(right, f"you may not send a dry run; {error.advice()}")
            if not (refusal := _refusal(error)):
                return f"the dry run failed: {getattr(error, 'message', error)}"
            found.refused.append(document.origin.problem(label, InvalidSpec("", None, refusal)))
            return ""
        result = after_takeover(response, last, manifest) if flags.server_side else response
        found.answers[label] = as_manifest(result)
        return _TAKEOVER if result.get("spec") != response.get("spec") else ""

    async def work() -> None:
        """Run one of the parallel workers that share the iterator `due`, and note each uncertain result."""
        for document in due:
            if why := await ask(document):
                found.guessed.setdefault(why, []).append(object_label(document.body))

    await asyncio.gather(*(work() for _ in range(IN_FLIGHT)))
    return found


def _is_ours(document: Document) -> bool:
    """Return whether a document names a machine or a provider. `Fleet` reports those without a name."""
    body = document.body
    meta = document.body.get("metadata")
    return (
        str(body.get("apiVersion")).partition("/")[0] in (MACHINE_GROUP, PROVIDER_GROUP)
        and isinstance(meta, Mapping)
        and all(isinstance(it, str) and it for it in (body.get("kind"), meta.get("name"), meta["namespace"]))
    )


async def _dry_run(
    gateway: Gateway, manifest: Object, last: Any, flags: ApplyFlags, *, exists: bool
) -> Object:
    """Send the request of `kubectl apply` as a dry run, and return the object as it would be stored.

    `last` is the stored object's last-applied configuration, from which a client-side apply computes its
    patch. Without `exists`, a client-side apply creates the object.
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
    """Return why the apply itself would fail; empty if only the dry run has failed."""
    if isinstance(error, KindNotServed) or not error.request.writes:
        return ""
    if isinstance(error, Conflict):
        return f"{error.message}; name its manager with --field-manager, or add --force-conflicts"
    # A 403 without a reason is from a proxy. A webhook with side effects refuses every dry run.
    if isinstance(error, Invalid | Forbidden) and error.reason and "support dry run" not in error.message:
        return f"the API server refuses it: {error.message}"
    return ""
