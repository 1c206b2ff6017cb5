"""Names and stored forms of only the first release (161a7c0). They work; new code avoids them (ADR/0040)."""
