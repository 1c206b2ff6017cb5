"""Texts for people: decode them, clean them, wrap them, and align them."""
