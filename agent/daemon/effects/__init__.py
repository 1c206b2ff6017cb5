"""Perform the actions of the decision, and send their results as events. They decide nothing."""
