#!/bin/sh
# From a bare machine to jobs that run: `sh packaging/quickstart.sh`.
#
# Installs the tools, builds what it shows, starts a node without a configuration file, creates a shell job and a webhook job that run
# every few seconds, and shows their runs. Ctrl-C ends it. `--check` ends after at most 20 seconds, with 0 if all jobs ran as scheduled.
# `--agents 3` also starts three agents on this machine, and a job that runs on each of them.
set -eu
umask 022
cd "$(dirname "$0")/.."
root=$(pwd)

check=no
agents=0
usage() {
    echo "usage: sh packaging/quickstart.sh [--check] [--agents 1..99]" >&2
    exit 2
}
while [ $# -gt 0 ]; do
    case $1:${2:-} in
    --check:*) check=yes ;;
    --agents:[1-9] | --agents:[1-9][0-9]) agents=$2 && shift ;;
    *) usage ;;
    esac
    shift
done

say() { printf '\n\033[1m%s\033[0m\n' "$*"; }
[ -t 1 ] || say() { printf '\n%s\n' "$*"; }

say "1. Install what is missing"
sh packaging/install-dependencies.sh quickstart

# Without optimisation and debug information, the compiler needs less than half of the time. A build that exists in build/ is quicker still.
build=""
[ ! -f build/build.ninja ] || build=$(sh packaging/private-directory.sh build)
[ -f "$build/build.ninja" ] || build=$(sh packaging/private-directory.sh build-quickstart)
plugins="storage_lmdb executor_shell executor_http executor_smtp"
targets="chronos chronosctl $plugins"
[ "$agents" = 0 ] || targets="$targets chronos-agent"

compile() {
    [ -f "$build/build.ninja" ] || cmake -G Ninja -S . -B "$build" -DCMAKE_BUILD_TYPE=Debug -DCMAKE_C_FLAGS_DEBUG="-O0 -pipe" -DCHRONOS_TESTS=OFF \
        -DCHRONOS_PLUGINS="$(echo "$plugins" | tr ' ' ';')" -C packaging/unpacked.cmake || return
    # shellcheck disable=SC2086 # a list
    NINJA_STATUS='step %f %t ' ninja -C "$build" -j "$(sh packaging/parallelism.sh)" $targets
}

show_progress() {
    shown=0
    while read -r word made all _; do
        [ "$word" = step ] && [ "$all" -ge 10 ] && [ $((made * 10 / all)) -gt "$shown" ] || continue
        shown=$((made * 10 / all))
        echo "${shown}0%, after $(($(date +%s) - began)) s"
    done
}

say "2. Build the node and chronosctl, in ${build#"$root"/}/"
log=$(mktemp)
began=$(date +%s)
{ compile 2>&1 && echo built; } | tee "$log" | show_progress
if [ "$(tail -1 "$log")" != built ]; then
    tail -40 "$log"
    echo "The build failed; the whole log is $log" >&2
    exit 1
fi
rm "$log"

# All further requests stay on this machine. Docker passes the proxy of its host to each container.
export no_proxy='*'

# A node accepts no jobs with less than 256 MiB of free space, and a container's /tmp may be smaller.
temporary=${TMPDIR:-/tmp}
[ "$(df -Pm "$temporary" | awk 'NR == 2 {print $4}')" -ge 512 ] || temporary=/var/tmp
work=$(mktemp -d "$temporary/chronos-quickstart.XXXXXX")
node=""
receiver=""
watcher=""
keepers=""
cleanup() {
    trap - EXIT INT TERM
    for pid in $watcher $keepers $node $receiver; do kill "$pid" 2>/dev/null || true; done
    for pid in $watcher $keepers $node $receiver; do wait "$pid" 2>/dev/null || true; done
    rm -rf "$work"
}
trap cleanup EXIT
trap 'echo; echo "Stopping."; exit 0' INT TERM

# The target of the webhook job: answers every POST, on a free port of this machine.
python3 packaging/quickstart-receiver.py "$work/port" >"$work/receiver.log" 2>&1 &
receiver=$!

say "3. Start a node (embedded defaults, data in $work/chronos-data)"
cd "$work"
agents_address=""
[ "$agents" = 0 ] || agents_address=CHRONOS_AGENTS_ADDRESS=${CHRONOS_AGENTS_ADDRESS:-127.0.0.1:7100}
env ${agents_address:+"$agents_address"} "$build/bin/chronos" 2>"$work/chronos.log" &
node=$!
cd "$root"
server=${CHRONOS_SERVER_HTTP_ADDRESS:-127.0.0.1:8080}
url=http://$server
ctl() { CHRONOSCTL_LAYOUT=people "$build/bin/chronosctl" --server "$url" "$@"; }

is_port_taken() {
    python3 -c 'import socket, sys; socket.create_connection((sys.argv[1].strip("[]"), sys.argv[2]), 2)' "${server%:*}" "${server##*:}" 2>/dev/null
}

stop_for_port() {
    echo "Another program uses $server. Stop it, or choose another port: CHRONOS_SERVER_HTTP_ADDRESS=127.0.0.1:8081 sh packaging/quickstart.sh" >&2
    exit 1
}

waited=0
until curl -fsS --max-time 2 "$url/ready" >/dev/null 2>&1 && [ -s "$work/port" ]; do
    if ! kill -0 "$node" 2>/dev/null; then
        cat "$work/chronos.log" >&2
        ! is_port_taken || stop_for_port
        echo "The node did not start; its log above says why." >&2
        exit 1
    fi
    waited=$((waited + 1))
    if [ "$waited" -gt 100 ]; then
        cat "$work/chronos.log" "$work/receiver.log" >&2
        echo "The node is not ready after 10 seconds." >&2
        exit 1
    fi
    sleep 0.1
done
# Another daemon on this port would answer too, so check that this node runs.
if ! grep -q "became leader" "$work/chronos.log"; then
    cat "$work/chronos.log" >&2
    stop_for_port
fi
grep -E "became leader|web page" "$work/chronos.log"

# The node writes this file if it cannot recognize this user. chronosctl finds it, but the other programs do not.
token_file=$(sed -n 's/.* token_file=\([^ ]*\).*/\1/p' "$work/chronos.log")
[ -z "$token_file" ] || { CHRONOS_TOKEN=$(cat "$token_file") && export CHRONOS_TOKEN; }

say "4. Create two jobs"
ctl job create --name hello --schedule '*/3 * * * * *' --command 'echo "Hello from $CHRONOS_JOB_NAME, scheduled for $CHRONOS_SCHEDULED_TIME"'
ctl job create --name ping --schedule '@every 4s' --webhook "http://127.0.0.1:$(cat "$work/port")/ping"

# Each agent has its own folder, and runs jobs as the user of this script.
start_agent() { # NAME
    "$build/bin/chronos" agent join "$work/token" --data-dir "$work/$1" --name "$1" --allow-user "$(id -un)"
    "$build/bin/chronos" agent run --data-dir "$work/$1" 2>"$work/$1.log" &
    keepers="$keepers $!"
}

await_agents() {
    waited=0
    until [ "$(ctl host list --status up -o name | wc -l)" -eq "$agents" ]; do
        waited=$((waited + 1))
        if [ "$waited" -gt 200 ]; then
            cat "$work"/web-*.log >&2
            echo "Not all agents are connected after 20 seconds." >&2
            exit 1
        fi
        sleep 0.1
    done
}

step=5
if [ "$agents" -gt 0 ]; then
    say "5. Start $agents agents, and run a job on each"
    ctl host token create web --names 'web-*' --tag role=web --uses "$agents" -o name >"$work/token"
    for number in $(seq "$agents"); do start_agent "web-$number"; done
    await_agents
    ctl host list
    ctl job create --name fleet --schedule '@every 5s' --hosts 'web-*' --placement all --at-once 2 --user "$(id -un)" --command 'echo "Hello from a host"'
    ctl job trigger fleet --wait
    step=6
fi

say "$step. Watch them run"
if [ "$check" = yes ]; then
    python3 packaging/quickstart-watch.py "$url" --check --seconds 18 --hosts "$agents"
    say "All jobs ran as scheduled."
    exit 0
fi
shown="$build/bin/chronosctl --server $url"
link=$(grep -o 'http[^ "]*#/sign-in/first/[0-9a-f]*' "$work/chronos.log" || true)
cat <<END
In a browser: $url/
              If the page asks you to sign in, as after sudo or behind a forwarded port, open this link within 15 minutes:
              $link
The API:      $url/api/v1/jobs
Try next, in another terminal:
  $shown job list
  $shown job upcoming hello
  $shown run list --job hello
  $shown job trigger hello --wait
  $shown job create --name nightly --schedule '0 4 * * *' --timezone Europe/Berlin --command 'echo good night'
  curl -s $url/metrics
END
[ "$agents" = 0 ] || cat <<END
  $shown host list
  $shown run list --job fleet
END
cat <<END
Read on in docs/guides/getting-started.md. Ctrl-C stops the node; its data is deleted with it.

END
# In the background, because the shell handles signals only between commands.
python3 packaging/quickstart-watch.py "$url" &
watcher=$!
wait "$watcher"
