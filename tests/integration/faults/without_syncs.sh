#!/bin/sh
# Shows that the fault tests find what goes wrong without syncs: `sh tests/integration/faults/without_syncs.sh nodes|agents`.
set -u
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fails_without_syncs() { # PATTERN SCRIPT [FLAG...]
    finding=$1 script=tests/integration/faults/$2
    shift 2
    CHRONOS_FAULTS_KEEP=$work python3 -B "$script" --no-syncs "$@" >"$work/no-syncs" 2>&1
    grep -m1 "$finding" "$work/no-syncs" && return
    cat "$work/no-syncs"
    return 1
}

# If one disk has kept more than the others, its node finds the loss before the test does, and exits with 80.
loss='^documents: .* lost or wrong [1-9]\| ended \(by itself \)\?with 80:'
case $1 in
nodes) fails_without_syncs "$loss" run.py --fault power_cut_all --faults 1 ;;
agents) fails_without_syncs '^WRONG: twice: ' run_hosts.py ;;
*) exit 2 ;;
esac
