"""Check the bootstrap and infrastructure kinds that machines embed, and the dry runs of their objects."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Final

import attrs

from fivespot.cli.doctor.rules.access import Access, check_access
from fivespot.cli.doctor.rules.cluster_api import check_contract_label
from fivespot.cli.shared.health.rules.checks import KIND_NOT_SERVED
from fivespot.cli.shared.health.rules.fleet_health import dry_run_problem
from fivespot.core.api import reasons
from fivespot.core.api.machine_status import SpecCheck
from fivespot.core.decision.observation import MachineView
from fivespot.core.public.remarks import Remark, failure, info, warning
from fivespot.core.texts.phrases import count_with_noun

DRY_RUN: Final = "dry run"


@attrs.frozen(kw_only=True)
class EmbeddedKind:
    """A kind in the version that `machine_count` machines ask for, and what the cluster has of it.

    Attributes:
        plural: its resource; empty if no version is served, as `why_missing` says.
        served_version: `version` if that is served, else the preferred one.
        definition: its CRD, if that may be read.
        unread: the warning, if the kind could not be looked up. The other kinds are still checked.
    """

    group: str
    name: str
    version: str
    machine_count: int
    plural: str = ""
    served_version: str = ""
    why_missing: str = ""
    definition: Mapping[str, Any] | None = None
    unread: Remark | None = None

    @property
    def subject(self) -> str:
        """Name for messages."""
        return f"{self.name} of {self.group}"


def check_kinds(kinds: Iterable[EmbeddedKind]) -> Iterator[Remark]:
    """Check the version and the contract label of each kind."""
    for kind in kinds:
        subject = kind.subject
        served = f"{kind.group}/{kind.served_version}"
        count = kind.machine_count
        if kind.unread:
            yield kind.unread
        elif not kind.plural:
            text = f"{count_with_noun(count, 'machine needs', 'machines need')} it: {kind.why_missing}"
            yield failure(KIND_NOT_SERVED, subject, text, "install the provider: clusterctl init")
        elif kind.served_version != kind.version:
            machines_ask = count_with_noun(count, "machine asks", "machines ask")
            text = f"{machines_ask} for {kind.version}, which is not served"
            fix = f"change apiVersion in their specs to {served}, and check the fields beside it"
            yield failure("VersionNotServed", subject, text, fix)
        elif kind.definition is not None and (problem := check_contract_label(kind.definition)):
            yield problem
        else:
            yield info(
                "KindServed",
                subject,
                f"{served} is served, and {count_with_noun(count, 'machine uses', 'machines use')} it",
            )


@attrs.frozen
class DryRuns:
    """The user's rights to create the machines' objects, the dry runs, and how many were left out."""

    access: Access
    results: Sequence[tuple[MachineView, SpecCheck]] = ()
    untried_count: int = 0


def check_dry_runs(runs: DryRuns) -> list[Remark]:
    """Check that the API server would create each machine's objects."""
    if runs.access.denied:
        text = f"skipped for this user: {check_access(runs.access)[0].text}"
        return [warning("DryRunNotPermitted", DRY_RUN, text, "run the command as an administrator")]
    problems = [problem for each in runs.results if (problem := dry_run_problem(*each))]
    if runs.untried_count:
        text = f"skipped for {count_with_noun(runs.untried_count, 'more machine')}"
        problems.append(warning("DryRunAbandoned", DRY_RUN, text, "try again"))
    text = f"the API server accepts the objects of {count_with_noun(len(runs.results), 'machine')}"
    return problems or [info(reasons.DRY_RUN_PASSED, DRY_RUN, text)]
