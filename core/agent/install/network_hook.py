"""The script that keeps the network up until the pods have ended before a suspend (ADR/0070)."""

from typing import Final

NETWORK_HOOK_SCRIPT: Final = """\
#!/bin/sh
# Written by `5spot-agent install`. `5spot-agent uninstall` removes it.
# NetworkManager ends each connection when a suspend begins, but it waits for this script.
# The script waits while the agent delays the suspend, so that the cluster learns that the pods have ended.
logind() {
    verb=$1
    shift
    busctl "$verb" org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager "$@"
}
while logind get-property PreparingForSleep PreparingForShutdown | grep -q true &&
    logind call ListInhibitors | grep -q '"5-Spot" "[^"]*" "delay"'; do
    sleep 0.2
done
"""
