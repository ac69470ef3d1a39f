#!/bin/sh
# Installs the dependencies, builds, and runs every test; the last line is "N passed, N failed".
#
#   sh tests/run.sh           everything, as CI does
#   sh tests/run.sh quick     the release build: unit tests, linters and the basic integration tests
#   sh tests/run.sh long      the release build: ten minutes each of the laws, from a random seed, and of the simulator; five of disasters;
#                             ten of faults with agents; the mutants; large snapshots and files; heavy peers, such as Keycloak; some hours of other
#                             platforms; and, in all three builds, what CI leaves out
#
# There are three builds: release (gcc); everything with ASan and UBSan, and the fuzz targets (clang); the parts with threads with TSan
# (gcc; CHRONOS_ONLY_TESTS in CMakePresets.json names them). Most tests wait more than they compute, so the builds follow each other during
# the tests, and the tests of all builds run at the same time. The output of a stage is shown when the stage has ended.
set -u
cd "$(dirname "$0")/.." || exit 1

mode=${1:-all}
jobs=$(nproc)
begun_s=$(date +%s)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
: >"$work/counts"
# The simulator runs this long in each of two builds, release and sanitized, from a seed that depends on the sources (tests/sim/explore.sh).
[ "$mode" = all ] && SIM_SECONDS=${SIM_SECONDS:-30} && export SIM_SECONDS
# A second run on one machine compiles only what has changed. "/": also in clones and temporary folders. The packages are built with another
# locale and home. The compiler names the headers (DEPEND), so no file needs the preprocessor twice. The packages differ from the release build in -Werror only.
if command -v ccache >/dev/null; then
    CMAKE_C_COMPILER_LAUNCHER=ccache CCACHE_BASEDIR=/ CCACHE_NOHASHDIR=1 CCACHE_SLOPPINESS=locale CCACHE_DEPEND=1
    CCACHE_DIR=${CCACHE_DIR:-${XDG_CACHE_HOME:-$HOME/.cache}/ccache}
    export CCACHE_IGNOREOPTIONS=-Werror CMAKE_C_COMPILER_LAUNCHER CCACHE_BASEDIR CCACHE_NOHASHDIR CCACHE_SLOPPINESS CCACHE_DEPEND CCACHE_DIR
fi

# To stay within 30 minutes, CI leaves these to "long". All but the manual's also run in CI with another build, backend or size.
release_long='^integration\.((api|restart|retention)\.sqlite|manual_(backup|troubleshooting))|^faults\.mix\.5'
sanitized_long='^sim\.(kept|mutants_apply)'
tsan_long='^unit\.cluster_snapshots|^conformance\.sqlite|^integration\.cluster\.'
TSAN_OPTIONS="suppressions=$PWD/tests/lib/tsan.supp" && export TSAN_OPTIONS

count() { # passed, failed
    echo "$1 $2" >>"$work/counts"
}

# Counts a check that is not a ctest by its exit code.
check() {
    name=$1
    shift
    if "$@"; then
        count 1 0
    elif [ $? -eq 77 ]; then # it has said why
        echo "SKIPPED: $name"
    else
        echo "FAILED: $name"
        count 0 1
    fi
}

# The release build has the flags of the packages, so that ccache has nearly all objects for them.
build_release() (
    if command -v dpkg-buildflags >/dev/null; then
        CFLAGS="$(DEB_BUILD_MAINT_OPTIONS=hardening=+all dpkg-buildflags --get CFLAGS) $(dpkg-buildflags --get CPPFLAGS)"
        export CFLAGS
        option=-DCMAKE_BUILD_TYPE=None # no flags but these
    fi
    build release
)

build() { # preset [nice]
    preset=$1
    shift
    "$@" cmake --preset "$preset" -G Ninja ${option:+"$option"} >"$work/build-$preset.log" 2>&1 &&
        "$@" cmake --build --preset "$preset" -j "$jobs" >>"$work/build-$preset.log" 2>&1 && return 0
    tail -40 "$work/build-$preset.log"
    return 1
}

# Runs the ctests of a build and counts them.
suite() { # folder, arguments of ctest
    directory=$1
    shift
    output=$work/suite-$directory-$(date +%s%N)
    ctest --test-dir "$directory" --output-on-failure "$@" >"$output" 2>&1
    code=$?
    grep -vE '^ *Start ' "$output"
    summary=$(grep -E 'tests passed, [0-9]+ tests failed out of [0-9]+' "$output" | tail -1)
    total=$(echo "$summary" | sed -n 's/.*out of \([0-9]*\).*/\1/p')
    bad=$(echo "$summary" | sed -n 's/.*passed, \([0-9]*\) tests failed.*/\1/p')
    if [ -z "$total" ] || { [ "$code" -ne 0 ] && [ "$bad" -eq 0 ]; }; then
        count 0 1
    fi
    [ -z "$total" ] || count $((total - bad)) "$bad"
}

# The last line of packaging/tests/run.sh has the number of its checks.
packages() {
    sh packaging/tests/run.sh short >"$work/packages" 2>&1
    code=$?
    cat "$work/packages"
    last=$(grep -E '^[0-9]+ passed, [0-9]+ failed$' "$work/packages" | tail -1 | tr -dc '0-9 ' | tr -s ' ')
    # shellcheck disable=SC2086 # two numbers
    [ -n "$last" ] && count $last
    if [ -z "$last" ] || { [ "$code" -ne 0 ] && [ "${last#* }" -eq 0 ]; }; then
        count 0 1
    fi
}

# begin NAME COMMAND...: runs it in the background; end NAME: waits for it and shows its output.
begin() {
    name=$1
    shift
    {
        printf '\n== %s (%s)\n' "$name" "$(date -u +%H:%M:%S)"
        "$@"
        printf '== %s ended (%s); processor time of the shell, then of its programs:\n' "$name" "$(date -u +%H:%M:%S)"
        times
    } >"$work/stage-$name" 2>&1 &
    echo $! >"$work/pid-$name"
}

end() {
    wait "$(cat "$work/pid-$1")"
    cat "$work/stage-$1"
}

# The seconds of all processors without work since the start of the machine.
idle_s() {
    awk '/^cpu /{printf "%d", $5 / 100}' /proc/stat
}

finish() {
    echo "$(($(date +%s) - begun_s)) s; $((($(idle_s) - idle_before_s) / jobs)) s of them without work for the processors"
    awk '{passed += $1; failed += $2} END {printf "\n%d passed, %d failed\n", passed, failed; exit failed > 0}' "$work/counts"
    exit
}

idle_before_s=$(idle_s)
if ! sh packaging/install-dependencies.sh build || ! sh packaging/install-dependencies.sh test; then
    echo "0 passed, 1 failed"
    exit 1
fi
begin release-build check "release build" build_release
end release-build
if [ "$mode" = quick ]; then
    suite build -j $((6 * jobs)) \
        -R '^(unit|lint|abi|conformance|openapi)\.|^(sim|power)\.kept|^sim\.mutants_apply|^integration\.(runs|edits|resources|chronosctl|notifications)\.lmdb'
    check "quickstart" sh packaging/quickstart.sh --check
    finish
fi

if [ "$mode" = long ]; then
    export CHRONOS_LAWS_SEED="${CHRONOS_LAWS_SEED:-random}" CHRONOS_LAWS_SECONDS="${CHRONOS_LAWS_SECONDS:-600}" SIM_SECONDS="${SIM_SECONDS:-600}"
    export CHRONOS_TEST_SEEDS="${CHRONOS_TEST_SEEDS:-200}"
    suite build -R '^integration\.(laws|store_repair)|^sim\.explore'
    suite build -L long
    suite build -j $((2 * jobs)) -R "^unit\\.|$release_long"
    check "sanitized build" build fuzz
    suite build-fuzz -R "$sanitized_long"
    check "TSan build" build tsan
    suite build-tsan -R "$tsan_long"
    check "mutants" tests/sim/mutants.sh
    check "simulator with hosts" build/bin/chronos-sim --start 2000000000000 --seconds "$SIM_SECONDS"
    check "copies of 10,000 hosts" env CHRONOS_TEST_SCALE=full build/tests/test_scheduler_copies
    check "handovers" build/tests/test_scheduler_copy_histories
    check "masks of 64 MiB" env CHRONOS_TEST_OUTPUT_MIB=64 build/tests/test_run_masker
    check "cost of pauses" env CHRONOS_TEST_SCALE=full CHRONOS_TEST_DEADLINE=120 CHRONOS_BUILD="$PWD/build" \
        python3 -B tests/integration/test_pauses_of_teams.py Cost
    check "turns of the loop" env CHRONOS_TEST_SCALE=full CHRONOS_TEST_DEADLINE=120 CHRONOS_BUILD="$PWD/build" \
        python3 -B tests/integration/test_loop.py
    check "a host with 10,000 crontab lines" env CHRONOS_TEST_SCALE=full CHRONOS_TEST_DEADLINE=120 CHRONOS_BUILD="$PWD/build" \
        python3 -B tests/integration/test_cron_fleet.py -k full
    check "autonomous jobs with faults" build/tests/test_agent_copies
    check "1,000 autonomous jobs in one second" env CHRONOS_TEST_COPIES=1000 CHRONOS_BUILD="$PWD/build" \
        python3 -B tests/integration/test_autonomous.py -k many
    check "Docker and a registry" env CHRONOS_BUILD="$PWD/build" python3 -B tests/docker/test_docker.py
    check "disasters" python3 -B tests/integration/faults/run.py --all --fault disasters --minutes 5
    for backend in lmdb sqlite; do
        check "faults of hosts, $backend" python3 -B tests/integration/faults/run_hosts.py --backend $backend --rounds 4
    done
    for cron in debian cronie; do
        check "adoption on twenty hosts, $cron" env CHRONOS_TEST_SCALE=full CHRONOS_TEST_CRON=$cron CHRONOS_TEST_DEADLINE=120 \
            CHRONOS_BUILD="$PWD/build" python3 -B tests/integration/test_adoption.py
    done
    check "tools for the peers" sh packaging/install-dependencies.sh long
    for peer in tests/kubernetes/test_*.py tests/kubernetes/check_migrate.py tests/integration/keycloak.py tests/integration/postfix.py; do
        check "$peer" env CHRONOS_TEST_DEADLINE=240 CHRONOS_BUILD="$PWD/build" /usr/bin/python3 -B "$peer"
    done
    check "platforms" sh packaging/tests/platforms.sh
    finish
fi

begin release-tests suite build -j $((4 * jobs)) -LE 'sanitized|long' -E "$release_long"
begin sanitized-build check "sanitized build" build fuzz nice
end sanitized-build
begin sanitized-tests suite build-fuzz -j $((3 * jobs)) -LE 'fuzz|long' -E "$sanitized_long"
begin tsan-build check "TSan build" build tsan nice
end tsan-build
begin tsan-tests suite build-tsan -j $((2 * jobs)) -E "$tsan_long"
begin packages packages # needs root
end release-tests
check "quickstart" sh packaging/quickstart.sh --check --agents 3
check "Kubernetes" env CHRONOS_BUILD="$PWD/build" /usr/bin/python3 -B tests/kubernetes/run.py
end sanitized-tests
begin fuzzing suite build-fuzz -j "$jobs" -L fuzz
end tsan-tests
end fuzzing
end packages
finish
