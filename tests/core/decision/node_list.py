"""A cache of Nodes, as a list."""

from fivespot.core.decision.observation import lookup_keys_of
from tests.model.observations import CACHED


class NodeList(list):
    def named(self, name):
        return next((seen for seen in self if seen.value.name == name), CACHED)

    def matching(self, *tokens):
        return [seen.value for seen in self if set(tokens) & set(lookup_keys_of(seen.value))]
