#!/bin/sh
# `sh tests/replay/world.sh BUILD` runs the tests of the world, and applies their logs again with a fault at each place
# (tests/unit/state/faults.h). One process applies all logs, so it tries each place only once.
set -eu
build=$(cd "$1" && pwd) work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/logs"
TAP_FOLDER=$work/logs ctest --test-dir "$build" --output-on-failure --no-tests=error -j $((2 * $(nproc))) -R '^world\.'

# The shortest first, each once. Longer logs only repeat their commands.
cd "$work"
find logs -type f -size -1025k -exec cksum {} + | sort -k2,2n -k1,1 | awk '!seen[$1]++ {print $3}' >chosen
xargs "$build/bin/chronos-replay" --record <chosen >recorded
zstd -q -1 recorded
"$build/bin/chronos-replay-faults" recorded.zst
