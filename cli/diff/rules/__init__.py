"""Compare two fleets. Start at `difference.py`, which derives the report from their timelines.

`diff` also needs what a simulation cannot show: the fleet after an apply (`applying.py`), the edited fields
(`edits.py`), other answers of providers (`possible_answers.py`), and the drain of a Node that runs pods now
(`first_drain.py`). It shares with `init` the rule for the protections that owners lose.
"""
