#!/bin/sh
# Drains and restarts the node $1 once all members are there, and waits until they are again. The restart returns when the node is up to date.
set -eu

is_whole() {
    status=$(chronosctl cluster status 2>&1) && ! echo "$status" | grep -qEw 'Leader: +none|Unreachable|Learner'
}

await_whole() {
    for _ in $(seq 120); do
        ! is_whole || return 0
        sleep 1
    done
    printf '%s\n' "a member of the cluster is missing:" "$status" >&2
    return 1
}

# A node that somebody else has drained stays so.
await_whole
chronosctl node list | awk -v name="$1" '$1 == name' | grep -q ', drained' || trap 'chronosctl node drain "$1" --undo' EXIT
chronosctl node drain "$1" --wait
await_whole
systemctl restart chronos
await_whole
