"""`5spot systemd` reads the service's token here. Its unit is made in `cli/shared/installation/`."""
