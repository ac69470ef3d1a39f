#!/bin/sh
# Prints how many compilers may run at once: `sh packaging/parallelism.sh [CEILING]`. The default ceiling is 16.
#
# A container sees all CPUs and all memory of its host, so this also reads the limits of the cgroups, in version 1 and 2.
# Tests set $SYSTEM_ROOT to a directory with their own proc/ and sys/.
set -u
BYTES_EACH=$((512 * 1024 * 1024))
root=${SYSTEM_ROOT:-}
count=${1:-16}

# at_most AMOUNT AMOUNT_EACH. An amount of "max", -1 or nothing is no limit.
at_most() {
    case $1 in
    '' | *[!0-9]*) return ;;
    esac
    [ $(($1 / $2)) -ge "$count" ] || count=$(($1 / $2))
}

read_limits() { # DIRECTORY
    quota=$(cat "$1/cpu.max" "$1/cpu.cfs_quota_us" "$1/cpu.cfs_period_us" 2>/dev/null)
    # shellcheck disable=SC2086 # the quota and its period
    [ -z "$quota" ] || at_most $quota

    for file in memory.max memory.high memory.limit_in_bytes; do
        [ ! -r "$1/$file" ] || at_most "$(cat "$1/$file")" $BYTES_EACH
    done
}

# The limits of the parents apply too. A container may have its own cgroup at the top, while the path is that on the host.
read_hierarchy() { # CONTROLLERS PATH
    path=${2%/}/
    while [ -n "$path" ]; do
        path=${path%/*}
        read_limits "$root/sys/fs/cgroup/$1$path"
    done
}

# nproc would print the settings of OpenMP, even if the machine has fewer CPUs.
at_most "$(env -u OMP_NUM_THREADS -u OMP_THREAD_LIMIT nproc)" 1
at_most "$(awk '/^MemTotal:/ {print $2}' "$root/proc/meminfo")" $((BYTES_EACH / 1024))

if [ -r "$root/proc/self/cgroup" ]; then
    while IFS=: read -r _ controllers cgroup; do
        read_hierarchy "$controllers" "$cgroup"
    done <"$root/proc/self/cgroup"
fi
echo $((count > 0 ? count : 1))
