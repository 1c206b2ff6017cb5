"""`make test-k0s`: docs/cluster-api.md and its mishaps, with the real k0smotron, k0s, sshd, agent and Java.

`rack` builds the site from the `page`, and a `desk` is one host with its machine. All tests share one rack.
"""
