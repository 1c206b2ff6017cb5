"""Is the machine reclaimed? The owner's request, the hold that follows it, and its release."""
