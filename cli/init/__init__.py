"""The parts of `5spot init`: its options, its pattern, and its two sources of hosts."""
