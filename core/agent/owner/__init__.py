"""The owner at the host: presence, requests, sleep, and what the agent answers.

These modules do not change the agent's state. They compute values and texts for `rules/` and the commands.

| subject                               | modules                                  |
| ------------------------------------- | ---------------------------------------- |
| is the owner there?                   | `presence`, `sessions`, `load`           |
| which requests count, and until when? | `delivery`, `keeping`, `authors`         |
| when does the host sleep and wake?    | `sleep`, `waking`, `power`               |
| the replies of `status` and `request` | `status`, `by_hand`, `ending_pods`       |
| the loan that may have left pods      | `seen_loan`                              |
| the warnings of `check`               | `obstacles`, `stopping`                  |
"""
