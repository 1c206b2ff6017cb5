"""Names and stored forms that only the first release (commit 161a7c0) had. They keep working; new code does not use them (ADR/0040)."""
