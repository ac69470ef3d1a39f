#!/bin/sh
# Runs one job with a file of a release, and checks its effect and result: `smoke.sh archive|rpm|layer FOLDER`. It also runs with BusyBox.
#
# The forms rpm and layer install Chronos, so use them only as root in a container.
set -eu
kind=${1:-} folder=${2:-}
architecture=$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')
work=$(mktemp -d)
node=""
trap '[ -z "$node" ] || kill -KILL "$node" 2>/dev/null || true; rm -rf "$work"' EXIT

fail() {
    cat "$work/log" >&2
    echo "packaging/release/smoke.sh: $1" >&2
    exit 1
}

unpack() { # ARCHIVE PREFIX
    mkdir -p "$2"
    tar -C "$2" --strip-components 1 -xzf "$1"
    PATH=$2/bin:$PATH
}

case $kind in
archive) unpack "$folder"/chronos-[0-9]*-linux-"$architecture".tar.gz "$work/programs" ;;
layer) unpack "$folder"/chronos-layer-*-"$architecture".tar.gz /opt/chronos ;;
rpm) dnf install -y --allowerasing "$folder"/*.rpm ;;
*)
    echo "usage: sh packaging/release/smoke.sh archive|rpm|layer FOLDER" >&2
    exit 2
    ;;
esac

cd "$work"
echo "{name: smoke, schedule: '@every 1s', command: 'uname >>$work/effect'}" >jobs.yaml
echo '{}' >chronos.yaml
chronosctl validate --jobs jobs.yaml
chronos --config chronos.yaml --jobs jobs.yaml --data-dir "$work/data" --http-address none >log 2>&1 &
node=$!

left_s=60
until grep -qsx Linux effect && grep -q 'run ended job=smoke status=success' log; do
    kill -0 "$node" 2>/dev/null || fail "the node has exited"
    [ "$left_s" -gt 0 ] || fail "the job has not succeeded within a minute"
    left_s=$((left_s - 1))
    sleep 1
done

kill "$node"
wait "$node" || fail "the node has not stopped cleanly"
node=""
echo "A job has run from the $kind."
