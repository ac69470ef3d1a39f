# shellcheck shell=sh disable=SC2154 # common.sh sets jobs
# The two halves of the gate. Together they run every test without the label `long`: in the sanitized build if it has the label
# `sanitized`, otherwise in build/. The main tests run in build/ even if they have that label.

# These need no root, network, Git history or fixed port, and only the group `test` of packaging/dependencies.txt.
MAIN_TESTS='^(unit|world|replay)\.|^conformance\.(lmdb|sqlite|shell)$|^sim\.hosts$'
MAIN_TESTS=$MAIN_TESTS'|^integration\.(runs|cluster_failing|agent|chronosctl)\.'

# The main tests that `ci` runs instead. Each computes for several seconds, and its module has quicker tests too.
SLOW_TESTS='^unit\.(cluster_(snapshots|upgrade)|executor_shell|https_(file|limits|table)|index_last_runs|job_links|log_store'
SLOW_TESTS=$SLOW_TESTS'|options_secret_text|scheduler_(backlogs|copy_histories|host_histories|host_limits|random|together)|snapshot_rebuild'
SLOW_TESTS=$SLOW_TESTS'|state_(counts|pipelines|random.*|selection|snapshot)|transport_links)$'
SLOW_TESTS=$SLOW_TESTS'|^world\.(blocking|commands|conditions|deadlines|differences|editors|fields|forecast_law|hooks|hosts_(rollout|turns)|inputs'
SLOW_TESTS=$SLOW_TESTS'|job_model|laws|moves|on_call_week|policy|preflight|problems|problems_mixed|repair_advice|restore|retry|rounds'
SLOW_TESTS=$SLOW_TESTS'|rounds_mixed|routes|sets|shares|sources|steps_wait|watched|words|work_law'
SLOW_TESTS=$SLOW_TESTS'|actions|after|again|approval|approved_work|autonomous|calls|joins|on_call|plans|repair)$'

# The ceiling is low, because a container may get far fewer CPUs than it sees, even without a quota.
main_suite() (
    unset http_proxy https_proxy all_proxy no_proxy HTTP_PROXY HTTPS_PROXY ALL_PROXY NO_PROXY # all servers are on this machine
    suite "$(directory_of quick)" -j $((6 * $(sh packaging/parallelism.sh 4))) -R "$MAIN_TESTS" -E "$SLOW_TESTS" -LE long
)

run_main() {
    start
    build "$(gate_preset)" && main_suite
}

# Real nodes have real time limits, so only one suite runs at a time. The second build and clang-tidy use the time in which it waits.
run_ci() {
    if [ "$(id -u)" -ne 0 ]; then
        echo "tests/run.sh ci creates namespaces and mounts: run it as root, on a machine for tests" >&2
        exit 2
    fi
    export TESTS_STRICT=1
    start
    need ci-build

    # The installation uses one CPU. This only works ahead: it may meet a library that is being upgraded, so its result does not count.
    compile fuzz chronos &
    need ci
    wait
    build "$(gate_preset)" || return

    begin sanitized-build when_idle build fuzz
    begin linters when_idle check lint.tidy sh tests/lib/lint.sh tidy
    suite build -j $((2 * jobs)) -E "$MAIN_TESTS|$SLOW_LINTERS|$SIMULATORS" -LE 'sanitized|long'
    suite build -j $((3 * jobs)) -R "$SLOW_TESTS|$SIMULATORS" -LE 'sanitized|long'
    end sanitized-build
    suite build-fuzz -j $((3 * jobs)) -L 'sanitized|fuzz' -LE long
    check_container
    end linters
}

# These main tests need what a container lacks: programs in /dev/shm, IPv6, cgroups, mounts, or a process that reaps orphans.
CONTAINER_TESTS='^(world\.hints|unit\.(http_listen|isolation_remote|plugin_extensions|.*state_mark|.*supervisor))$'

check_container() {
    check "tests in a container" sh tests/stages/container.sh \
        ctest --test-dir build -j $((3 * jobs)) --output-on-failure --no-tests=error -R "$CONTAINER_TESTS"
    check "quick start in a container" sh tests/stages/container.sh \
        env http_proxy=http://127.0.0.1:9 sh packaging/quickstart.sh --check --agents 3
}

SLOW_LINTERS='^lint\.tidy$'
SIMULATORS='^sim\.(full|kept|seeds|leases)$'

# when_idle COMMAND...: gives the calling stage the lowest priority. In a subshell, $$ would be the whole script.
when_idle() {
    read -r stage_pid _ </proc/self/stat
    renice -n 19 -p "$stage_pid" >/dev/null
    "$@"
}
