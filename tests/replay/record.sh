#!/bin/sh
# Records logs with a release, into logs/NAME-*.zst: `sh tests/replay/record.sh NAME TREE`. TREE is a checkout of the release with all
# targets built in build/. The script links programs there anew.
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
compile -DABI_FIXTURE_DIR="\"$(dirname "$(find "$PWD" -name storage_memory.so | head -1)")\"" "$here/replay.c" -o "$work/replay" \
    core/state/libchronos_state.a core/lib/schedule/*.a core/lib/plugin/*.a core/lib/options/*.a core/lib/base/*.a -lcrypto -lzstd -lcjson -luv -lm

tap chronos-sim
for seed in $(seq 1 20) $(seq 2000000000001 2000000000008); do
    keep "simulator/$seed" 1 bin/chronos-sim --full --start $((seed + seed % 1000 * 100)) --seeds 1
done

tap chronos-stepped
for seed in 1 2 3; do
    keep "laws/$seed" 1 env CHRONOS_TEST_SEED=$seed CHRONOS_TEST_SEEDS=1 python3 -B ../tests/integration/cluster/test_laws.py
done

# The world reaches the corners that random work rarely does. Its program has the tap already.
for file in ../tests/world/test_*.py; do
    keep "world/$(basename "$file" .py)" 120 env TAP_FOLDER="$work/tap" python3 -B "$file"
done

cd "$work"
mkdir -p "$here/logs"
for source in simulator laws world; do
    find $source -type f | sort | xargs ./replay --record >"$source.recorded"
    zstd -q -f -19 --long=24 "$source.recorded" -o "$here/logs/$name-$source.zst"
done
