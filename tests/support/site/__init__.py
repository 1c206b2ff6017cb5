"""The real controllers on API servers in the test's process, with stand-ins around them."""
