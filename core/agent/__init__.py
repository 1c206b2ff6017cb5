"""The node agent's decisions. They are pure: `decide.step(state, event, clocks)` returns state and actions.

| part                                  | content                                                     |
| ------------------------------------- | ----------------------------------------------------------- |
| `state.py`, `events.py`, `actions.py` | what the running agent knows, notices and does              |
| `decide.py`, `rules/`                 | the step, and its rules by subject                          |
| `view.py`                             | the state as `5spot-agent status` and `request` show it     |
| `node.py`, `owner/`                   | the values that the rules use, and the words for the owner  |
| `config/`, `matching/`                | the list, and which processes match it                      |
| `install/`, `resources/`              | the installation, and `ownerFirst`                          |

The agent runs all day on every machine that has it, so these modules need no package except attrs.
"""
