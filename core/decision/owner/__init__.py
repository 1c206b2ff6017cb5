"""Why does the owner have the host, and until when? `need.py` has the one value that answers this."""
