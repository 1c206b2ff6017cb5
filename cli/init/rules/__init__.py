"""From a spreadsheet of hosts, or from the Nodes of a cluster, to the manifests of a fleet.

* The pattern: `pattern`. Options change it through `reclaim`, `reservation`, `schedule_file` and `taint`.
* From a sheet to machines: `sheet` finds the rows, `row_selection` chooses among them, `columns`, `labels`
  and `spelling` read their cells, `manifests` makes the machines, and `schedule_column` may give each its
  schedule. `column_lookup` finds the column that an option names.
* From Nodes to machines: `choice`, then `nodes`.
* For each machine of either source: `programs` refuses entries that never match, and `defaults` adds fields.
* What to print, given the `existing` objects: `update` prints all machines, and `addition` changes no stored
  object. Either way, `stock_schedule` decides which schedule the machines follow.
* Further notes: `headings` with `participation`, `notes`, `node_notes`, `hours_text` and `retirement`.
  `report` sorts them.
"""
