"""The controller of the provider kinds."""
