#!/bin/busybox sh
# The first process of the guest with a kubelet. The second serial port gets the desk's shell.
[ $$ = 1 ] || exit 1
/bin/busybox --install -s /bin
export PATH=/bin WORK=/work TOP=
mkdir -p /proc /sys /dev /run /tmp /var/log
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs dev /dev
mount -t tmpfs run /run
mount -t cgroup2 cgroup /sys/fs/cgroup
mount --make-rshared /
echo +cpu +cpuset +memory +pids >/sys/fs/cgroup/cgroup.subtree_control
fallocate -l 1G /swap && mkswap /swap && swapon /swap || exit 1

for name in virtio_ring virtio virtio_pci_legacy_dev virtio_pci_modern_dev virtio_pci failover net_failover virtio_net; do
  insmod /modules/$name.ko || exit 1
done
ip link set lo up
ip link set eth0 up
ip address add "$ADDRESS/24" dev eth0
echo "127.0.0.1 localhost" >/etc/hosts
echo "root:x:0:0::/:/bin/sh" >/etc/passwd
tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id

cd $WORK
mkdir /sys/fs/cgroup/system
(
  echo 0 >/sys/fs/cgroup/system/cgroup.procs
  echo -999 >/proc/self/oom_score_adj
  containerd --config containerd.toml >containerd.log 2>&1 &
  until [ -e containerd.sock ]; do sleep 0.2; done
  kubelet --config kubelet.json --kubeconfig kubeconfig --hostname-override "$NODE" --node-ip "$ADDRESS" >kubelet.log 2>&1 &
  ctr --address $WORK/containerd.sock --namespace k8s.io images import --local --snapshotter native image.tar
) || exit 1

exec </dev/ttyS1 >/dev/ttyS1
stty raw -echo
sh desk.sh
