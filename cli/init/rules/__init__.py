"""From a spreadsheet of hosts, or from the Nodes of a cluster, to the manifests of a fleet.

* The pattern: `pattern`. Options change it through `reclaim`, `reservation`, `schedule_file` and `taint`.
* From a sheet to machines: `sheet` finds the rows, `columns`, `labels` and `spelling` read their cells, and
  `manifests` makes the machines.
* From Nodes to machines: `choice`, then `nodes`.
* What to print, given the `existing` objects: `update` prints all machines, and `addition` changes no stored
  object. Either way, `stock_schedule` decides which schedule the machines follow.
* Further notes: `headings` with `participation`, `notes`, `node_notes` and `retirement`.
"""
