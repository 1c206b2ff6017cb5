"""The experiment in which a pod and the owner compete for memory."""
