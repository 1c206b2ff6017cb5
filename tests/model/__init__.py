"""A model of one machine and its world, and the laws that the controller must keep in it.

| part                  | modules                                                                          |
| --------------------- | -------------------------------------------------------------------------------- |
| the world             | `life`, `history`, `process`; `faulty_ports` connects it to the real reconcile   |
| what can happen       | `moves`, `mishaps`, `neighbours`; `recovery` ends all faults                     |
| laws of a decision    | `laws`: they know only what was observed                                         |
| laws of the world     | `effects`, `rules`, `borrower_laws`: they know what exists, and what has happened |
| upkeep and requests   | `hearing_laws`: the Node matches its spec, a request ends pods, views are true   |
| ways through it       | `worlds` for `walk`, which tells states apart by `fingerprint`; `scenarios`      |
| values for other tests | `model` (all combinations), `observations` (defaults), `situations` (statuses)  |

`plain_node/` adds the states, moves, laws and worlds of `spec.node`. Its modules `owner*` have those of
`awayFor`, `request --until` and `keepAwake`, and `feature_worlds` has the moves of `wakeUp` and `onLoad`.
Their host is `tests/support/agent_host/`: it runs the agent's real decision, and has the agent's laws.

`agent/` checks these laws in both ways of lending. In a `scene`, agent and controller share one clock.
Its `walk` makes each short sequence of the `moves` of its `worlds`. `cluster` connects a host to a `Life`.

The tests that run the model are in `tests/core/decision/`: `test_model*`, `test_crash` and `test_invariants`.
"""
