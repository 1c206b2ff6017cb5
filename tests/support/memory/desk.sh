# The shell of a desk. It runs each line of its input, and then prints "status" and the exit status.
# $WORK has the scripts, the programs, and the kubelet's kubeconfig. $TOP is the group above the pods, if any.
cd "$WORK" || exit 1
AGENT=$WORK/5spot-agent HOG=$WORK/hog
. ./experiment.sh

for group in owner unit agent; do mkdir -p "$MEMORY/$group" "$CPU/$group"; done
if [ $LIMIT = memory.max ]; then
  echo 10000 >"$CPU/unit/cpu.weight"
else
  echo 102400 >"$CPU/unit/cpu.shares"
fi

# The two services have the arguments of a plain `install`, and talk through their usual folders in /run.
start_services() {
  mkdir -p /run/5spot /run/5spot-owner-first /var/lib/5spot
  start unit $OF_UNIT "$HOG" -- "$AGENT" $(cat 5spot-owner-first.arguments) --sysctl-root "$WORK" \
    --pods-cgroup "$TOP/kubepods" --owner-cgroup "$TOP/owner" >unit.log 2>&1
  start agent 0 "$AGENT" $(cat 5spot-reclaim-agent.arguments) --kubeconfig kubeconfig >agent.log 2>&1
}

# start_owner ARGUMENT... returns when the owner's program has its memory, or has ended.
start_owner() {
  rm -f filled
  start owner $OF_OWNER "$HOG" "$@" filled
  owner=$!
  until [ -e filled ] || ended $owner; do sleep 0.2; done
}

# Prints "survived" if the owner's program has lived until now.
stop_owner() {
  kill $owner
  wait $owner
  [ $? != 143 ] || echo survived
} 2>/dev/null

# Prints the MiB that a program can take without swap.
available() {
  if [ -n "$TOP" ]; then
    awk -v size="$(cat "$MEMORY/$LIMIT")" '/^total_rss / { print int((size - $2) / 1048576) }' "$MEMORY/memory.stat"
  else
    awk '/^MemAvailable/ { print int($2 / 1024) }' /proc/meminfo
  fi
}

echo "status 0"
while read -r line; do
  eval "$line" 2>&1
  echo "status $?"
done
