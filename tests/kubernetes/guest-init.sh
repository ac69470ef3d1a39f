#!/bin/sh
# Process 1 of the guest. The kernel's command line sets WORK, TOOLS and SERVICES.
# The guest sees this machine's files read-only. It writes to its own memory and to WORK.
export PATH="$TOOLS/bin:$TOOLS/debian/usr/bin:$TOOLS/debian/usr/sbin:/usr/sbin:/usr/bin:/sbin:/bin" TMPDIR=/run
[ $$ = 1 ] && mount -t proc proc /proc && grep -q 'User Mode Linux' /proc/cpuinfo || exit 1 # never on a real kernel
outside=10.99.0.1 node=10.99.0.2

mount -t sysfs sysfs /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
for folder in /run /var/lib /var/log; do mount -t tmpfs -o mode=755 tmpfs $folder; done
mkdir /run/work /run/lib /dev/pts /dev/shm
mount -t devpts devpts /dev/pts
mount -t hostfs -o "$WORK" work /run/work
mount --make-rshared /

# The modules of user-mode Linux are not where modprobe looks.
ln -s /usr/lib/uml/modules /run/lib/modules
printf '#!/bin/sh\nexec /sbin/modprobe -d /run "$@"\n' >/run/modprobe
chmod +x /run/modprobe
echo /run/modprobe >/proc/sys/kernel/modprobe
/run/modprobe -a overlay veth nf_conntrack

# The kubelet does not start without a clock speed.
{ cat /proc/cpuinfo && echo 'cpu MHz : 1000.000'; } >/run/cpuinfo
mount --bind /run/cpuinfo /proc/cpuinfo

hostname guest
ip link set lo up
ip address add $node/24 dev vec0
ip link set vec0 up
ip route add default via $outside

cd /run/work || exit 1
containerd --config containerd.toml >containerd.log 2>&1 &
until [ -S /run/containerd/containerd.sock ]; do sleep 0.1; done
for file in images/*.tar; do ctr -n k8s.io images import "$file"; done
kubelet --config kubelet.json --kubeconfig kubelet.conf --node-ip $node >kubelet.log 2>&1 &

if [ "$SERVICES" = yes ]; then
    for number in 0 1 2 3 4 5 6 7; do mkdir -p /var/lib/volumes/$number; done
    mkdir /run/legacy # the guest's kernel lacks nftables for IP
    for name in iptables iptables-save iptables-restore ip6tables ip6tables-save ip6tables-restore; do
        ln -s /usr/sbin/xtables-legacy-multi /run/legacy/$name
    done
    PATH=/run/legacy:$PATH kube-proxy --kubeconfig admin.conf --conntrack-max-per-core 0 --healthz-bind-address "" \
        --metrics-bind-address "" >proxy.log 2>&1 &
    until /run/legacy/iptables-save >/run/rules && grep -q $outside:31900 /run/rules && grep -q $outside:31905 /run/rules; do sleep 1; done
    touch services-work
fi
wait
