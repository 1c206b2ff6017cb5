"""Packs the agent as one archive."""
