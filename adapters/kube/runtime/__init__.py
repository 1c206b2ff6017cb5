"""The parts of a controller that know neither machines nor schedules.

`reflector` caches one kind, `watches` keeps the reflectors that are needed, and `workqueue` orders the keys of changed objects.
"""
