"""The owner at the host: presence, requests, and what the agent answers."""
