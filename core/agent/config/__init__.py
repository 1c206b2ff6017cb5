"""The agent's list of programs: its file, its entries, and the forms in which the controller writes it."""
