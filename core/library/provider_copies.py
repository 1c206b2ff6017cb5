"""Equal copies of a provider are one object, also in commands that print or send the documents themselves.

Each output of `5spot init` has all the schedules of its machines, so files that share a freeze repeat it.
`Fleet.from_documents` decides which copies are equal.
"""

from collections.abc import Iterable, Iterator
from typing import Final

import attrs

from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.library.fleet import DEFAULT_NAMESPACE, Document, Fleet, Problem
from fivespot.core.library.statements import grouped
from fivespot.core.names import PROVIDER_GROUP, group_of
from fivespot.core.public.remarks import ObjectKey, Remark, note

SAME_EDIT: Final = "if several files are meant to share it, make the same edit in each copy, and rename none"


def is_provider(document: Document) -> bool:
    """Whether the document is in the providers' API group. It may be invalid."""
    return group_of(str(document.body.get("apiVersion"))) == PROVIDER_GROUP


def without_copies(documents: Iterable[Document]) -> Iterator[Document]:
    """Yield the documents, but of each provider only the first."""
    seen = set()
    for document in documents:
        if is_provider(document):
            if (key := _key(document)) in seen:
                continue
            seen.add(key)
        yield document


def problems_of_copies(providers: Iterable[Document]) -> tuple[Problem, ...]:
    """Return the problems of the providers that have several documents, such as copies that differ."""
    repeated = (each for same in grouped(providers, _key).values() if len(same) > 1 for each in same)
    return Fleet.from_documents(repeated, strict=False).problems


def differing_copy_notes(fleet: Fleet) -> list[Remark]:
    """Return a note for each provider of which a later document was refused, because it differs."""
    # The first document has the same name and was accepted, so nothing else can be wrong with that name.
    refused = {problem.about for problem in fleet.problems if problem.field == "metadata.name"}
    return [
        attrs.evolve(
            note("CopiesDiffer", provider.label, f"the copies of {provider.label} differ", SAME_EDIT),
            about=ObjectKey(*provider.key),
        )
        for provider in fleet.providers
        if provider.key in refused
        or (provider.namespace == DEFAULT_NAMESPACE and (provider.kind, "", provider.name) in refused)
    ]


def _key(document: Document) -> tuple[str, str, str]:
    body = document.body
    namespace = value_at(body, "metadata", "namespace") or DEFAULT_NAMESPACE
    return str(body.get("kind")), str(namespace), str(value_at(body, "metadata", "name"))
