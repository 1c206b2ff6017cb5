"""The two controllers. They connect the decisions of `core` to clusters, and decide nothing themselves."""
