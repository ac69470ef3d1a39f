#!/bin/sh
# Runs a command with the default limits of a Docker container, except for its seccomp filter: `sh tests/stages/container.sh COMMAND...`, as root.
#
# The command has few capabilities, a /dev/shm of 64 MiB with noexec, read-only cgroups, no machine id, and only the loopback of IPv4.
# Process 1 reaps no orphans.
set -eu
[ "$1" = --inside ] || exec unshare --mount --net --ipc --pid --fork --kill-child --mount-proc sh "$0" --inside "$@"
shift

ip link set lo up
[ ! -d /proc/sys/net/ipv6 ] || echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6

mount -t tmpfs -o size=64m,noexec,nosuid,nodev shm /dev/shm
mount --bind -o ro /proc/sys /proc/sys
for place in $(findmnt -Rrno TARGET /sys); do
    mount -o remount,bind,ro "$place"
done
[ ! -e /etc/machine-id ] || mount --bind /dev/null /etc/machine-id

kept=+chown,+dac_override,+fowner,+fsetid,+kill,+setgid,+setuid,+setpcap,+net_bind_service,+net_raw,+sys_chroot,+mknod,+audit_write,+setfcap
exec setpriv --bounding-set "-all,$kept" python3 -c 'import subprocess, sys; sys.exit(subprocess.call(sys.argv[1:]))' "$@"
