"""Judge a fleet and its controllers. Each check returns `Remark`s: an info if it has passed."""
