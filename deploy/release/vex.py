"""The OpenVEX document of a release. Each statement is the result of a check of the released file."""

import uuid
from collections.abc import Sequence
from datetime import datetime
from typing import Any

import attrs

VULNERABLE_MODULES = {"CVE-2024-7592": "http.cookies", "CVE-2024-9287": "venv"}
"""Vulnerabilities of Python that lie in one module. Source: the changelog of Debian's package python3.11."""


@attrs.frozen
class Product:
    """A released file that contains Python, with the modules that were found in it."""

    purl: str
    sha256: str
    modules: set[str]


def document(products: Sequence[Product], now: datetime) -> dict[str, Any]:
    """Return a document with a statement for each vulnerable module that a product lacks."""
    return {
        "@context": "https://openvex.dev/ns/v0.2.0",
        "@id": uuid.uuid4().urn,
        "author": "5-Spot",
        "tooling": "make release",
        "timestamp": now.isoformat(timespec="seconds"),
        "version": 1,
        "statements": [
            {
                "vulnerability": {"name": name},
                "products": [{"@id": product.purl, "hashes": {"sha-256": product.sha256}}],
                "status": "not_affected",
                "justification": "vulnerable_code_not_present",
                "impact_statement": f"The build has checked that the Python module {module} is not in this "
                "file.",
            }
            for name, module in VULNERABLE_MODULES.items()
            for product in products
            if module not in product.modules
        ],
    }
