# shellcheck shell=sh disable=SC2154 # common.sh sets jobs
# The gate and its quick part. The gate runs each test in one build: with sanitizers if it has the label `sanitized`, otherwise in the
# release build. It leaves the label `long` to long.sh.

# Most tests wait more than they compute, so the second build is made while the tests of the first one run.
run_gate() {
    prepare gate
    begin release-tests suite build -j $((4 * jobs)) -LE 'sanitized|long'
    begin sanitized-tests sanitized_tests
    end sanitized-tests
    check "quick start" sh packaging/quickstart.sh --check --agents 3
    end release-tests
}

sanitized_tests() {
    build fuzz && suite build-fuzz -j $((6 * jobs)) -L 'sanitized|fuzz' -LE long
}

run_quick() {
    prepare
    suite build -j $((6 * jobs)) -LE long \
        -R '^(unit|world|lint|abi|conformance|openapi|sim|replay)\.|^power\.(kept|seeds)|^integration\.(runs|edits|resources|chronosctl|notifications)\.lmdb'
    check "quick start" sh packaging/quickstart.sh --check
}
