"""The node agent's decisions: which processes request the machine back for its owner. Pure, on bytes.

The agent runs all day on every machine that has it, so these modules need no package except attrs.
"""
