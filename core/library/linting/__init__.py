"""The rules of `5spot lint`.

What admission would refuse is in `Fleet.problems` already. The rules here are about manifests that a cluster
accepts, but whose effect may surprise. Start with `lint` in `findings.py`: it calls each rule, and gives each
finding its subject, file and line. The rules for the spec of a schedule are in `core/schedule/lint.py`.
"""

from fivespot.core.library.linting.findings import lint

__all__ = ["lint"]
