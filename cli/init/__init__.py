"""The parts of `5spot init`: its options, the manifests that it copies, and reading a sheet or Nodes."""
