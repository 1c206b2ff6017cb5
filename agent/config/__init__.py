"""Reads the agent's configuration: from a file, its Node, or a ConfigMap."""
