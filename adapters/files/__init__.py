"""Manifests from files, read as kubectl reads them."""

from fivespot.adapters.files.fleet import load

__all__ = ["load"]
