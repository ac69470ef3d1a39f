# shellcheck shell=sh disable=SC2154 # common.sh sets jobs
# The two halves of the gate. Together they run the tiers `main` and `ci`: in the sanitized build if a test has the label `sanitized`,
# otherwise in build/. The main tests run in build/ even if they have that label.

# The ceiling is low, because a container may get far fewer CPUs than it sees, even without a quota.
main_suite() (
    unset http_proxy https_proxy all_proxy no_proxy HTTP_PROXY HTTPS_PROXY ALL_PROXY NO_PROXY # all servers are on this machine
    suite "$(directory_of quick)" -j $((6 * $(sh packaging/parallelism.sh 4))) -L '^tier=main$'
)

run_main() {
    start
    build "$(gate_preset)" && main_suite
}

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

    ci_suites
}

# Real nodes have real time limits, so only one suite runs at a time. The second build and clang-tidy use the time in which it waits.
ci_suites() {
    begin sanitized-build when_idle if_chosen sanitized-build build fuzz
    begin linters when_idle if_chosen lint.tidy check lint.tidy sh tests/lib/lint.sh tidy
    suite build -j $((2 * jobs)) -L '^tier=ci$' -LE '^(sanitized|computes|background)$'
    suite build -j $((3 * jobs)) -L '^tier=ci$' -L '^computes$' -LE '^sanitized$'
    end sanitized-build
    if_chosen sanitized-build suite build-fuzz -j $((3 * jobs)) -L '^sanitized$'

    if_chosen container check "tests in a container" sh tests/stages/container.sh \
        ctest --test-dir build -j $((3 * jobs)) --output-on-failure --no-tests=error -L '^container$'
    if_chosen quickstart check "quick start in a container" sh tests/stages/container.sh \
        env http_proxy=http://127.0.0.1:9 sh packaging/quickstart.sh --check --agents 3
    end linters
}

# if_chosen STEP COMMAND...: runs the command, unless `changed` has made a list that lacks the step.
if_chosen() {
    [ -z "${TESTS_CHOSEN:-}" ] || grep -qxF "$1" "$TESTS_CHOSEN" || return 0
    shift
    "$@"
}

# when_idle COMMAND...: gives the calling stage the lowest priority. In a subshell, $$ would be the whole script.
when_idle() {
    read -r stage_pid _ </proc/self/stat
    renice -n 19 -p "$stage_pid" >/dev/null
    "$@"
}
