"""Flux's own library for applying manifests, without its controllers and without Git."""
