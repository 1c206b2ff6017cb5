"""One reconcile around `decide`, for the controller and the simulation. Start with `reconciler.py`."""
