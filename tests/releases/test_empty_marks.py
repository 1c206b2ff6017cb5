"""A cancelled removal of the first release loses its empty annotations, and users keep theirs."""

import attrs

from fivespot.core.decision.actions import AnnotateMachine
from fivespot.core.decision.observation import Observation
from fivespot.core.names import (
    CREATED_FROM_ANNOTATION,
    EXCLUDE_NODE_DRAINING,
    EXCLUDE_VOLUME_DETACH,
    SKIP_REMEDIATION,
)
from tests.model.observations import actions, capi, cluster, follow, look, machine, shutdown, up, with_status

DRAIN = {SKIP_REMEDIATION: ""}
DELETION = {**DRAIN, EXCLUDE_NODE_DRAINING: "", EXCLUDE_VOLUME_DETACH: ""}


def _cancelled(annotations: dict[str, str]) -> Observation:
    marked = capi(annotations={CREATED_FROM_ANNOTATION: "bootstrapSpec=0", **annotations})
    return with_status(up(capi_machine=marked), shutdown=shutdown())


def _removed(obs: Observation) -> set[str]:
    return {
        key
        for action in actions(look(obs))
        if isinstance(action, AnnotateMachine)
        for key in action.annotations
    }


def test_marks_of_a_cancelled_deletion_are_removed() -> None:
    assert _removed(_cancelled(DELETION)) == set(DELETION)


def test_marks_are_still_known_after_a_pause() -> None:
    obs, _ = follow(attrs.evolve(_cancelled(DRAIN), cluster=cluster(paused=True)))
    assert not _removed(obs)
    assert _removed(attrs.evolve(obs, cluster=cluster())) == set(DRAIN)


def test_annotations_of_users_stay() -> None:
    assert not _removed(with_status(_cancelled(DRAIN), shutdown=None))
    assert not _removed(_cancelled({SKIP_REMEDIATION: "true"}))
    assert not _removed(_cancelled({**DRAIN, CREATED_FROM_ANNOTATION: machine().made_of}))
    assert _removed(_cancelled({**DRAIN, EXCLUDE_VOLUME_DETACH: ""})) == set(DRAIN)
