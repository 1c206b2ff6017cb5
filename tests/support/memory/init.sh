#!/bin/busybox sh
# The first process of the guest. The kernel's command line sets $CGROUP and $RUNS.
[ $$ = 1 ] || exit 1
/bin/busybox --install -s /bin
mkdir -p /proc /sys /work /etc/sysctl.d
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs dev /dev
if [ "$CGROUP" = v2 ]; then
  mount -t cgroup2 cgroup /sys/fs/cgroup
else
  mount -t tmpfs cgroup /sys/fs/cgroup
  for name in memory cpu; do mkdir /sys/fs/cgroup/$name; mount -t cgroup -o $name cgroup /sys/fs/cgroup/$name; done
fi
AGENT=/5spot-agent HOG=/hog WORK=/work DATA=/dev/nvme0n2 TOP=
. /experiment.sh

sysctls_are() { [ "$(sysctl -n kernel.panic kernel.panic_on_oops vm.overcommit_memory | xargs)" = "$1" ]; }

(
  echo
  # Without `ownerFirst`, the kernel may need a further victim, and would take this shell before the pod.
  echo -1000 >/proc/self/oom_score_adj
  sysctl -qw kernel.panic=10 kernel.panic_on_oops=1 vm.overcommit_memory=1
  await test -e /dev/nvme0n1 -a -e $DATA
  # A disk keeps its page cache only while it is open.
  exec 9<$DATA
  echo "host without swap"
  experiment "$RUNS" open grows mapped $([ "$CGROUP" = v1 ] || echo many)
  mkswap /dev/nvme0n1 >/dev/null && swapon /dev/nvme0n1 || echo "failed: no swap"
  echo "host with swap"
  experiment "$RUNS" open grows crowded cache
  echo y >/sys/kernel/mm/lru_gen/enabled || echo "failed: no MGLRU"
  echo "host with swap and MGLRU"
  experiment "$RUNS" cache

  echo "kernel.panic = 30" >/etc/sysctl.d/50-site.conf
  cp /hog /kubelet
  /kubelet 1 /work/kubelet &
  kubelet=$!
  await test -e /work/kubelet
  start_unit /
  await test -e /work/state/sysctls.json
  sysctls_are "10 1 1" || echo "failed: the sysctls have changed beside the kubelet"
  kill $kubelet
  await sysctls_are "30 0 0"
  stop_unit
  echo "done"
) || tail /work/log
poweroff -f
