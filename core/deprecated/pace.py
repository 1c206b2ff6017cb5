"""`Pace`, the deprecated name of `Delays`."""

from fivespot.core.simulation.delays import Delays

Pace = Delays
