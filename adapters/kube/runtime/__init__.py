"""The parts of a controller that know neither machines nor schedules.

`reflector` caches one kind, `watches` keeps the needed reflectors, and `workqueue` orders the changed keys.
"""
