"""The Kubernetes client.

`gateway` connects to a cluster with `credentials`. `operations` has the requests, and `http` sends each
within its limits. Nothing is imported here: the node agent uses some modules, and must not load aiohttp.
"""
