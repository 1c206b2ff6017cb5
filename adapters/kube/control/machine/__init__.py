"""The controller of ScheduledMachines."""
