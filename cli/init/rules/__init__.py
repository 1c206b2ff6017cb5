"""From a spreadsheet of hosts, or from the Nodes of a cluster, to the manifests of a fleet.

* The pattern: `pattern`, changed by `reclaim`, `reservation`, `schedule_file` and `taint`.
* A sheet: `sheet` finds the rows, `row_selection` chooses among them, and `doubtful_columns` refuses to
  overlook a column. `columns`, `labels`, `programs` and `spelling` read the cells for `manifests`.
* A row's schedule: `hour_columns` with `generated`, or `schedule_column`.
* Nodes: `choice`, then `nodes`.
* Beside the `existing` objects: `stock_schedule`, `defaults`, `switch_off`, `dropped_schedules`, `addition`.
* Remarks: `notes`, `node_notes`, `apply_notes` and `hours_text`. `report` sorts them.
"""
