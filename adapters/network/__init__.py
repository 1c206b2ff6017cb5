"""Rules about network addresses and certificates, for every client."""
