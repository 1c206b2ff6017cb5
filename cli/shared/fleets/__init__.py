"""Read a fleet from manifests (`from_files`), and read or patch it in a cluster (`in_cluster`)."""
