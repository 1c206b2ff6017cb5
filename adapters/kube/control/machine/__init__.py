"""The controller of ScheduledMachines. Start at `controller`, which wires the other modules together.

`core/reconcile` runs each reconcile. This package implements its ports:

* `observe` reads the caches, and `live_reads` asks the server where a cache is not proof enough.
* `perform` sends the actions, by `management_writes` and `child_writes`.
* `status` writes the status, and `slots` limits how many machines join or drain at the same time.

`watch_router` turns watch events into the keys of machines. `children` keeps the connections to the child
clusters, which have the Nodes and the `pods`.

A machine is urgent while a person waits for its host: in a reclaim, or with the kill switch. Urgent work has
its own workers and request slots. Work for which no host waits is postponed: see `deletions_first`,
`idle_work`, `later_reports` and `pool_publisher`.
"""
