"""The pods of those Nodes of a child cluster on which the controller may have to end pods (ADR/0084).

Each such Node is listed once. One watch for the whole cluster then keeps all of them current, and its events
about other Nodes are dropped. So no Node has a connection of its own, and no other pod is kept.

The controller asks `cache`. That queues the `lists` and runs the `watch`, and `state` merges what they send.
"""
