"""The parts of a controller that know neither machines nor schedules. Start at `controller`.

A `reflector` caches one kind, with a `watcher` and its `retries`. `watches` keeps the needed reflectors. A
change in a cache enqueues a key in the `workqueue`, and the workers of `controller` reconcile that key.
`manager` runs the controllers while this process leads the `election`.

The modules named `*_state` have the rules, as pure state machines. Their neighbours add I/O and the clock.
"""
