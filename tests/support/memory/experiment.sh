# Functions for sh. A pod and the owner's program compete for 1 GiB: a whole guest, or the limited group $TOP.
# $AGENT and $HOG are the programs, and $WORK is an empty folder.

if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
  MEMORY=/sys/fs/cgroup/$TOP CPU=/sys/fs/cgroup/$TOP LIMIT=memory.max
else
  MEMORY=/sys/fs/cgroup/memory/$TOP CPU=/sys/fs/cgroup/cpu/$TOP LIMIT=memory.limit_in_bytes
fi
KUBELETS=$((950 << 20))
# The adjustments of the unit, a Guaranteed pod and a desktop program. A negative one needs CAP_SYS_RESOURCE.
if (echo -1000 >/proc/self/oom_score_adj) 2>/dev/null; then
  OF_UNIT=-1000 OF_POD=-997 OF_OWNER=200
else
  OF_UNIT=0 OF_POD=0 OF_OWNER=1000
fi

await() {
  tries=0
  until "$@"; do
    [ $((tries += 1)) -lt 1200 ] || { echo "failed: waited in vain for $*"; exit 1; }
    sleep 0.1
  done
}
ended() { ! grep -qs '^VmRSS' "/proc/$1/status"; }
settled() { [ -e "$WORK/$1" ] || ended "$2"; }
limit_below() { [ "$(cat "$MEMORY/kubepods/$LIMIT")" -lt $(($1 << 20)) ]; }
limit_above() { ! limit_below "$1"; }
protected() { [ -n "$unit" ]; }

# start GROUP ADJUSTMENT COMMAND...
start() {
  group=$1 adjustment=$2
  shift 2
  (echo 0 >"$MEMORY/$group/cgroup.procs" && echo 0 >"$CPU/$group/cgroup.procs" &&
    echo "$adjustment" >/proc/self/oom_score_adj && exec "$@") &
}
pod() { start kubepods/pod $OF_POD "$HOG" "$1" "$WORK/pod"; pod=$!; await settled pod $pod; }
owner() { start owner $OF_OWNER "$HOG" "$1" "$WORK/$1"; owners="$owners $!"; await settled "$1" $!; }

# The owner's program is open, and a pod wants all memory that its limit allows.
open() { owner 300; ! protected || await limit_below 500; pod 850; }
# A pod holds its memory and rests. The owner's program grows as fast as it can.
grows() { pod 550; owner 600; }
# The same in two steps. The first fits into the reserve, so the result does not depend on speed.
steps() { ! protected || await limit_above 600; pod 580; owner 240; ! protected || { await ended $pod; wait $pod; }; owner 360; }

start_unit() {
  start unit $OF_UNIT "$HOG" -- "$AGENT" owner-first --state-dir "$WORK/state" \
    --pods-cgroup "$TOP/kubepods" --owner-cgroup "$TOP/owner" --sysctl-root "$1" 2>>"$WORK/log"
  unit=$!
  await test -e "$WORK/state/in-force"
}
stop_unit() { kill $unit; wait $unit || echo "failed: the unit ended with $?"; unit=; }

# measure CASE RUNS prints a line for each run: the case, whether protected, survived, percent swapped.
measure() {
  for _ in $(seq "$2"); do
    ! protected || await limit_above 560
    owners=
    $1
    survived=yes swapped=0
    for pid in $owners; do
      ! ended $pid || survived=no
      share=$(awk '/^VmRSS/ {r=$2} /^VmSwap/ {print int(100*$2/($2+r))}' "/proc/$pid/status" 2>/dev/null)
      [ "${share:-0}" -le $swapped ] || swapped=$share
    done
    echo "run $1 $(protected && echo yes || echo no) $survived $swapped"
    for pid in $owners $pod; do ended $pid || kill $pid; wait $pid; done 2>/dev/null
    rm -f "$WORK/pod" "$WORK"/[0-9]*
  done
}

# experiment RUNS CASE... runs each case once without the protection, and then RUNS times with it.
experiment() {
  runs=$1 unit=
  shift
  for group in kubepods/pod owner unit; do mkdir -p "$MEMORY/$group" "$CPU/$group"; done
  if [ $LIMIT = memory.max ]; then
    for group in . kubepods; do echo +memory +cpu >"$MEMORY/$group/cgroup.subtree_control"; done
    echo 10000 >"$CPU/unit/cpu.weight"
    # The kubelet's default: pods do not swap.
    echo 0 >"$MEMORY/kubepods/pod/memory.swap.max"
  else
    echo 102400 >"$CPU/unit/cpu.shares"
  fi
  echo $KUBELETS >"$MEMORY/kubepods/$LIMIT"
  for case in "$@"; do measure $case 1; done
  start_unit "$WORK"
  for case in "$@"; do measure $case "$runs"; done
  stop_unit
  [ "$(cat "$MEMORY/kubepods/$LIMIT")" = $KUBELETS ] || echo "failed: the kubelet's limit is not restored"
}
