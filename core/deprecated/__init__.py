"""Names and stored forms of earlier releases. They work; new code avoids them (ADR/0040)."""
