"""The output of `5spot explain`. The explanation itself is in `fivespot.core.library.explanation`."""
