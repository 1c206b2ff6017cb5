"""Remove a machine from its cluster, gracefully or at once, and clean up what is left."""
