"""Notice what happens on the host, and send events. They decide nothing."""
