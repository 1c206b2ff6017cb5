"""The running agent. Threads only notice and perform; `core/agent/decide.py` decides (ADR/0069).

`store.py` has the one state, and `wiring.py` connects the threads to it. A thread runs the decision itself
when it sends an event. Reads of /proc, D-Bus and the network can hang, so each has a thread of its own.

| thread        | module                  | owns                               | starts                     |
| ------------- | ----------------------- | ---------------------------------- | -------------------------- |
| main          | `monitors/watcher.py`   | the detector, the matched programs | always                     |
| clock         | `monitors/clock.py`     | the time of the next tick          | always                     |
| sessions      | `monitors/sessions.py`  | the sessions of logind             | with `onUnlock`            |
| memory        | `monitors/memory.py`    | the file of the Node's own pods    | with `ownerFirst`          |
| node          | `effects/node.py`       | the connection to the API server   | with a cluster             |
| sleep lock    | `effects/sleep_lock.py` | the descriptor of the lock         | with `keepAwake`           |
| delay lock    | `effects/delay_lock.py` | the descriptor of that lock        | with a loan, or `wakeUp`   |
| stops         | `effects/delay_lock.py` | logind's signals about a stop      | with the delay lock        |
| wake-up timer | `effects/wake_timer.py` | the timer of systemd               | with `wakeUp`              |
| files         | `effects/files.py`      | the files for the next agent       | at the first write         |
| log           | `effects/process.py`    | log lines, and the exit after them | always                     |
| removal       | `effects/process.py`    | the last process of Kubernetes     | when the host has left     |
| owner         | `answers.py`            | the socket                         | with a cluster             |

Further threads hold no state of the agent: one for each answer, each lookup of its caller, each read of
/proc and each attempt to connect, one for /metrics, and one that copies a ConfigMap.
"""
