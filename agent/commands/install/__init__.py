"""`5spot-agent install` and `uninstall`."""
