"""Judge a fleet and its controllers. Start at `checks`, which has `CheckResult`."""
