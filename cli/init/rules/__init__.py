"""From a spreadsheet of hosts, or from the Nodes of a cluster, to the manifests of a fleet.

* The pattern: `pattern`, changed by `reclaim`, `reservation`, `schedule_file` and `taint`.
* A sheet: `sheet` finds the rows, `row_selection` chooses among them, and `doubtful_columns` refuses to
  overlook a column. `columns`, `labels`, `programs` and `spelling` read the cells for `manifests`.
* A row's schedule: `row_schedules` combines those of `hour_columns`, `schedule_column` and the pattern, as
  `generated` objects with `days_off`. `owners` tells desks from servers, and `unused_options` finds what fits
  no row.
* Nodes: `choice`, then `nodes`.
* Beside the `existing` objects: `stock_schedule`, `defaults`, `switch_off`, `dropped_schedules`,
  `lost_protection` and `addition`.
* Remarks: `notes`, `node_notes`, `apply_notes` and `hours_text`. `report` sorts them.
"""
