"""From a spreadsheet of hosts to the manifests of a fleet."""
