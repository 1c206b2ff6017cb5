"""Is the machine wanted? `target.py` decides that from the provider's verdict, an override and the spec."""
