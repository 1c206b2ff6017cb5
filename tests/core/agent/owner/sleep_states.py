"""The states of a Node that decide whether its host may sleep."""

from datetime import timedelta

import attrs

from fivespot.core.api.duration import Duration
from tests.core.agent.owner.states import CLOSED, NOW

MINUTE = timedelta(minutes=1)
LENT = attrs.evolve(CLOSED, closed=False, lent_since="x")
WANTED = attrs.evolve(CLOSED, wake_at=NOW, away_for=Duration.parse("5m"))
