"""`Pace`, the deprecated name of `Delays`."""

from fivespot.core.tools.simulation.delays import Delays

Pace = Delays
