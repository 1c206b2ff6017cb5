"""What if? `reading.py` checks the events of a script, and `effects.py` applies them."""
