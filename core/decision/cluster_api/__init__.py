"""What happens in Cluster API: `up/` creates a Machine, `down/` deletes it, `leftovers/` cleans up."""
