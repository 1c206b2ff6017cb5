"""The Kubernetes client.

`gateway` connects to a cluster with `credentials`. `operations` has the requests, and `http` sends each within its limits.
This file imports nothing: the node agent uses some of these modules, and must not load aiohttp.
"""
