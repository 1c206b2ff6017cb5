# Functions for sh. A pod and the owner's program compete for 1 GiB: a whole guest, or the limited group $TOP.
# $AGENT and $HOG are the programs, $WORK is an empty folder, and $DATA is a file or disk of 600 MiB.

if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
  MEMORY=/sys/fs/cgroup/$TOP CPU=/sys/fs/cgroup/$TOP LIMIT=memory.max
else
  MEMORY=/sys/fs/cgroup/memory/$TOP CPU=/sys/fs/cgroup/cpu/$TOP LIMIT=memory.limit_in_bytes
fi
KUBELETS=$((950 << 20))
# The adjustments of the unit, a Guaranteed pod, a Burstable one and a desktop program.
# A negative one needs CAP_SYS_RESOURCE.
if (echo -1000 >/proc/self/oom_score_adj) 2>/dev/null; then
  OF_UNIT=-1000 OF_POD=-997 OF_PLUGIN=999 OF_OWNER=200
else
  OF_UNIT=0 OF_POD=0 OF_PLUGIN=999 OF_OWNER=1000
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
pod_limit() { cat "$MEMORY/kubepods/pod/$LIMIT"; }
pod_is_unlimited() { [ "$(pod_limit)" = "$unlimited" ]; }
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
busy_owner() {
  loops=
  for _ in 1 2; do start owner $OF_OWNER sh -c 'while :; do :; done'; loops="$loops $!"; done
  owner "$1"
  kill $loops
  wait $loops 2>/dev/null
}
# A pod of the Node's own, such as its network plugin.
plugin() { rm -f "$WORK/plugin"; start kubepods/burstable/podplugin $OF_PLUGIN "$HOG" 40 "$WORK/plugin"; plugin=$!; await settled plugin $plugin; }
# The unit has read the memory since this call: it takes a new limit for the kubelet's, and lowers it.
followed() { ! protected || { echo $KUBELETS >"$MEMORY/kubepods/$LIMIT"; await limit_below 949; }; }

# The owner's program is open, and a pod wants all memory that its limit allows.
# If the unit is late, the pod reaches the limit of all pods, and the kernel ends the plugin first.
open() { owner 300; ! protected || await limit_below 600; pod 850; }
# The same, but the pod stops in the reserve, below the limit of all pods. So the result does not depend on speed.
enters_reserve() { owner 300; pod 440; ! protected || await ended $pod; }
# A pod holds its memory and rests. The owner's program grows as fast as it can.
grows() { pod 520; owner 600; }
# The same while the owner keeps two cores busy. A pod that ends needs a core, too.
crowded() { pod 520; busy_owner 600; }
# The same with a pod of thirty processes. Only cgroup v2 can end them at once.
many() {
  processes=
  for _ in $(seq 30); do pod 17; rm "$WORK/pod"; processes="$processes $pod"; done
  pod=$processes
  busy_owner 600
}
# The owner's program grows in two steps. The first fits into the reserve, so the result does not depend on speed.
steps() { ! protected || await limit_above 600; pod 560; owner 220; ! protected || { await ended $pod; wait $pod; }; owner 360; }
# The owner's program rests, and the files of the owner's day fill the page cache. Then a pod takes what fits,
# even while the kernel boosts its watermarks, which takes up to 100 MiB from MemAvailable.
cache() {
  owner 300
  for _ in 1 2; do start owner $OF_OWNER dd if="$DATA" of=/dev/null bs=1M 2>/dev/null; wait $!; done
  pod 150
  spared=$pod
}
# The owner maps a clean file, which takes nothing from a pod.
mapped() {
  pod 200
  start owner $OF_OWNER "$HOG" map "$DATA" "$WORK/0"
  owners=$! spared=$pod
  await settled 0 $owners
  followed
}

start_unit() {
  start unit $OF_UNIT "$HOG" -- "$AGENT" owner-first --while-wanted --state-dir "$WORK/state" --own-pods "$WORK/own-pods.json" \
    --pods-cgroup "$TOP/kubepods" --owner-cgroup "$TOP/owner" --sysctl-root "$1" 2>>"$WORK/log"
  unit=$!
  await test -e "$WORK/state/in-force"
}
stop_unit() { kill $unit; wait $unit || echo "failed: the unit ended with $?"; unit=; }

# measure CASE RUNS prints a line for each run: the case, whether protected, whether the owner's programs survived,
# their percent in swap, and whether the pods that fit survived.
measure() {
  for _ in $(seq "$2"); do
    ! protected || { await limit_above 560; await pod_is_unlimited; }
    ! ended $plugin || plugin
    owners= spared=
    $1
    survived=yes swapped=0 pods=yes
    for pid in $plugin $spared; do ! ended $pid || pods=no; done
    for pid in $owners; do
      ! ended $pid || survived=no
      share=$(awk '/^VmRSS/ {r=$2} /^VmSwap/ {print int(100*$2/($2+r))}' "/proc/$pid/status" 2>/dev/null)
      [ "${share:-0}" -le $swapped ] || swapped=$share
    done
    echo "run $1 $(protected && echo yes || echo no) $survived $swapped $pods"
    for pid in $owners $pod; do ended $pid || kill $pid; wait $pid; done 2>/dev/null
    rm -f "$WORK/pod" "$WORK"/[0-9]*
  done
}

settings() { cat $(find "$MEMORY" -name memory.swappiness -o -name memory.swap.max -o -name $LIMIT); }

# experiment RUNS CASE... runs each case once without the protection, and then RUNS times with it.
experiment() {
  runs=$1 unit=
  shift
  for group in kubepods/pod kubepods/burstable/podplugin owner unit; do mkdir -p "$MEMORY/$group" "$CPU/$group"; done
  if [ $LIMIT = memory.max ]; then
    for group in . kubepods kubepods/burstable; do echo +memory +cpu >"$MEMORY/$group/cgroup.subtree_control"; done
    echo 10000 >"$CPU/unit/cpu.weight"
    # The kubelet's defaults: the kernel ends all processes of a container together, and pods do not swap.
    echo 1 >"$MEMORY/kubepods/pod/memory.oom.group"
    for group in pod burstable; do echo 0 >"$MEMORY/kubepods/$group/memory.swap.max"; done
  else
    echo 102400 >"$CPU/unit/cpu.shares"
  fi
  echo $KUBELETS >"$MEMORY/kubepods/$LIMIT"
  echo '{"uids": ["plugin"], "closed": false}' >"$WORK/own-pods.json"
  touch "$WORK/owner-first-wanted"
  # As below a user's service manager.
  chown 1000 "$MEMORY"/owner/memory.swap*
  before=$(settings) unlimited=$(pod_limit)
  plugin
  for case in "$@"; do measure $case 1; done
  start_unit "$WORK"
  for case in "$@"; do measure $case "$runs"; done
  stop_unit
  ended $plugin || kill $plugin
  wait $plugin 2>/dev/null
  [ "$(settings)" = "$before" ] || echo "failed: a limit or a swappiness is not restored"
}
