"""A stand-in for k0smotron 1.x and 2.x, and the hosts on which it installs k0s. `standin.K0smotron` runs it.

It behaves like the controllers in `internal/controller/` of k0smotron 1.10.9 and 2.1.0, with their faults. If
5-Spot fails on such a fault, correct 5-Spot. The stand-in differs in these points:

* Its longest back-off is 2 s instead of 1000 s, and it looks for a Node every 0.3 s instead of every 10 s.
* A connection to a host that is off fails after 2 s instead of 70 s.
* After a forced deletion, a simulated container that ignores SIGTERM runs for 1 s instead of 2 s.
* It has no webhooks, no join tokens and no `provisionJob`.
* It opens no connection: a host is an object in the test process.
"""
