# shellcheck shell=sh disable=SC2154 # common.sh sets work
# The part of the gate that a change can affect. changed.py chooses the tests, and gate.sh runs them in their usual builds.

# configure_only PRESET: is enough to list the tests.
configure_only() {
    directory=$(directory_of "$1") && configure "$1" -B "$directory" >"$work/configure.log" 2>&1 && return
    tail -40 "$work/configure.log"
    echo "FAILED: the configuration of $1"
    count 0 1
    finish
}

run_changed() { # [BASE]
    [ $# -le 1 ] || usage
    base=${1:-$(git -c "safe.directory=$PWD" rev-parse --abbrev-ref '@{upstream}' 2>/dev/null || echo HEAD)}
    if ! git -c "safe.directory=$PWD" rev-parse --quiet --verify "$base^{commit}" >/dev/null; then
        echo "tests/run.sh changed: \"$base\" is no commit or branch of this checkout" >&2
        usage
    fi
    start

    builds=build
    if [ "$(id -u)" -eq 0 ]; then
        export TESTS_STRICT=1
        need ci
        configure_only fuzz
        builds="build build-fuzz"
    fi
    configure_only "$(gate_preset)"

    # shellcheck disable=SC2086 # a list
    python3 -B tests/stages/changed.py "$base" "$work" $builds || exit 2
    export TESTS_CHOSEN="$work/chosen" TESTS_CHANGED_FILES="$work/files"

    build "$(gate_preset)" || return
    main_suite
    if [ "$(id -u)" -eq 0 ]; then
        ci_suites
    else
        echo "Also left out, because they need root: the tier ci, the sanitizers and the linters."
    fi
}
