"""Which processes are the owner's programs."""
