"""From an operator's settings to manifests and units, and from a refused request to the role for it."""
