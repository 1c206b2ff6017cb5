"""The installation of the agent as a service."""
