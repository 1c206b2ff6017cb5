"""The record of a machine: how long its host was offered and lent, and where the rest went (ADR/0072)."""
