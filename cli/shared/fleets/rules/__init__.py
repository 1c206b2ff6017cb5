"""What an apply sends (`apply_patch`), and whether it would undo a command's change (`appliers`)."""
