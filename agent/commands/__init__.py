"""The commands of `5spot-agent`, and the options that they share."""
