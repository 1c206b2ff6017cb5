#!/bin/sh
# Request a machine back when one of the named programs runs, with pgrep and kubectl. It ends when it has written the request.
#
#     NODE_NAME=desk-7 deploy/node-agent/reclaim-on-match.sh java blender
#
# This is for a first try on one node. 5spot-agent writes the same annotations, without these races:
#
# * A program that starts and ends between two readings, a second apart, is missed.
# * If the API server is down at the time of the match, the request is lost.
# * If the Node is deleted and created again between match and request, the new Node gets the request of the old one.
#
# pgrep sees only the first 15 characters of a name, also finds programs in pods, and reads a name as a regular expression.
set -eu
[ $# -gt 0 ] || { echo "usage: NODE_NAME=NODE $0 PROGRAM..." >&2; exit 2; }
while :; do
  for program; do
    if pgrep -x "$(printf %.15s "$program")" >/dev/null; then
      # It fails if the Node carries a request already.
      exec kubectl annotate node "${NODE_NAME:-$(uname -n)}" \
        "5spot.finos.org/reclaim-requested=true" \
        "5spot.finos.org/reclaim-reason=process-match: $program" \
        "5spot.finos.org/reclaim-requested-at=$(date -u +%Y-%m-%dT%H:%M:%SZ)"
    fi
  done
  sleep 1
done
