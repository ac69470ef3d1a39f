#!/bin/sh
# Records logs with a release, into logs/NAME-*.zst: `sh tests/replay/record.sh NAME TREE`. TREE is a checkout of the release with a build/
# from its `tests/run.sh`. The script links programs there anew.
set -eu
name=$1 tree=$(cd "$2" && pwd) here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$tree/build"

compile() { cc -O1 -D_GNU_SOURCE -I../core -I../sdk/include -I/usr/include/cjson "$@"; }

tap() { # TARGET
    eval "$(ninja -t commands "$1" | tail -1 | sed "s|/cc |&$work/tap.o -Wl,--wrap=state_apply |")"
}

# keep SOURCE COUNT COMMAND...: runs the command, and keeps the COUNT longest different logs below 1 MiB.
keep() {
    folder=$work/$1 count=$2
    shift 2
    mkdir -p "$work/tap" "$folder"
    "$@" >"$work/output" 2>&1 || { tail "$work/output" && exit 1; }
    find "$work/tap" -type f -size -1025k -exec cksum {} + | sort -k2,2nr -k1,1 | awk '!seen[$1]++ {print $3}' | head -n "$count" | xargs -r mv -t "$folder"
    rm -r "$work/tap"
}

compile -DTAP_FOLDER="\"$work/tap\"" -c "$here/tap.c" -o "$work/tap.o"
[ -d ../core/lib ] && groups=lib/ || groups=""
sed "s|\"lib/|\"$groups|" "$here/replay.c" >"$work/replay.c"
compile -DABI_FIXTURE_DIR="\"$(dirname "$(find "$PWD" -name storage_memory.so | head -1)")\"" "$work/replay.c" -o "$work/replay" \
    core/state/libchronos_state.a core/${groups}plugin/*.a core/${groups}options/*.a core/${groups}base/*.a -lcrypto -lzstd -lcjson -luv -lm

tap chronos-sim
for seed in $(seq 1 30) $(seq 2000000000001 2000000000008); do
    keep "simulator/$seed" 1 bin/chronos-sim --full --start $((seed + seed % 1000 * 100)) --seeds 1
done

tap chronos
for seed in 1 2 3 4 5 6; do
    keep "laws/$seed" 1 env CHRONOS_LAWS_SEED=$seed CHRONOS_LAWS_SECONDS=0 python3 -B ../tests/integration/test_laws.py
done

# The unit tests reach the corners that random work rarely does.
for unit in state_approval state_audit state_calls state_decide state_follow state_idempotency state_inventory state_jobs state_kept \
    state_level2 state_pause_limits state_pipelines state_report state_restore state_rewind state_rules state_runs state_strikes state_sweep \
    state_trends state_unusual scheduler_all_nodes scheduler_approvals scheduler_backfills scheduler_backlogs scheduler_copies \
    scheduler_deadlines scheduler_detached scheduler_host_features scheduler_host_health scheduler_hosts scheduler_offers scheduler_overlap \
    scheduler_reports; do
    tap "test_$unit"
    keep "units/$unit" 60 "tests/test_$unit"
done

cd "$work"
mkdir -p "$here/logs"
for source in simulator laws units; do
    find $source -type f | sort | xargs ./replay --record >"$source.recorded"
    zstd -q -f -19 --long=24 "$source.recorded" -o "$here/logs/$name-$source.zst"
done
