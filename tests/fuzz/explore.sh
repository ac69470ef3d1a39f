#!/bin/sh
# explore.sh BUILD SECONDS: runs the fuzz targets one after the other from new seeds, for SECONDS in all. BUILD is a
# build of the preset fuzz. BUILD/fuzz keeps the inputs that reach new code, for the next search, and those that fail.
# Copy a failing input to its folder in corpus/: the gate replays these.
set -u
if [ $# -ne 2 ] || [ ! -f "$1/fuzz/targets" ]; then
    echo "usage: explore.sh BUILD SECONDS, with a build of the preset fuzz" >&2
    exit 2
fi
build=$1
corpora=$(dirname "$0")/corpus
count=$(wc -l <"$build/fuzz/targets")
seconds=$(($2 > count ? $2 / count : 1))
failed=0
while read -r target corpus; do
    found=$build/fuzz/$target
    mkdir -p "$found"
    if "$build/tests/$target" -max_total_time="$seconds" -timeout=60 -rss_limit_mb=2048 -artifact_prefix="$found-" \
        "$found" "$corpora/$corpus" </dev/null >"$found.log" 2>&1; then
        echo "$target: $(tail -1 "$found.log")"
    else
        tail -60 "$found.log"
        echo "FAILED: $target, $(grep -m1 'Seed:' "$found.log")"
        failed=1
    fi
done <"$build/fuzz/targets"
exit "$failed"
