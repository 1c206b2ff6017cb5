"""A host in memory that runs the real decision of the node agent. The model and the seeded runs share it.

| module      | content                                                                      |
| ----------- | ---------------------------------------------------------------------------- |
| `truth`     | what is true on the host, whatever its agent believes                        |
| `host`      | turns that into events, and performs the actions. It has no rule of an agent |
| `network`   | the calls of the API server, with conflicts and losses                       |
| `commands`  | the owner's `status` and `request`                                           |
| `laws`      | the laws about what the agent does                                           |
| `word_laws` | the laws about what it says                                                  |
| `old_agent` | an imitation of an agent from before `awayFor`                               |
"""
