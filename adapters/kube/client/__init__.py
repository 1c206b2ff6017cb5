"""The Kubernetes client. Start at `gateway`, which connects to a cluster with `credentials`.

`operations` has the requests, `http` sends each within its limits, and `errors` has the exceptions.

* A failed read is retried for a few seconds. A failed write is not: it may have been applied. Only a
  command repeats a write, and only after a 429.
* Of a controller's replicas, only the leader may write. A fence (`http.Fence`) checks that before each write,
  except those of the election itself.
* Urgent work (a reclaim or a kill switch) has its own limit on requests in flight.
* A tenant writes the kubeconfig of a child cluster, so neither that text nor its server is trusted.

Nothing is imported here: the node agent uses some modules, and must not load aiohttp.
"""
