"""The agent's credentials, and its client of the API server."""
