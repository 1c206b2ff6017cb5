"""The rules of the running agent, by subject. `decide.py` calls their handlers (`on_…`) and plans.

| module       | question                                                          |
| ------------ | ----------------------------------------------------------------- |
| `scans`      | which list is in force, and when are the processes read?          |
| `triggers`   | what do `onUnlock` and `onLoad` show of the owner?                |
| `watch`      | is the owner there, or is the agent blind?                        |
| `requests`   | what requests the host back?                                      |
| `keeps`      | until when does the owner keep the host?                          |
| `heartbeats` | when does the Node get a heartbeat, and what does that say?       |
| `joins`      | is the host joining its cluster?                                  |
| `last_loan`  | which loan may have left pods behind?                             |
| `node_sync`  | which call of the API server comes next, and when?                |
| `sleep_lock` | may the host sleep?                                               |
| `wake_timer` | when does it wake?                                                |
| `host_stop`  | for how long does the agent delay a suspend or a shutdown?        |
| `lifetime`   | when does the agent end?                                          |

`owner_first` has no handler: it tells the memory monitor whether the service `owner-first` should act.

A rule that calls the API server, logind or systemd marks that call as in flight in the state. It starts no
second call before the result has come.
"""
