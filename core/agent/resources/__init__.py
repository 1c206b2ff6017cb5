"""The owner's precedence over the pods: processor, memory, and the kernel's settings."""
