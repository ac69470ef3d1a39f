# shellcheck shell=sh disable=SC2154 # common.sh sets jobs
# What the gate leaves out. A part of parts.txt runs the tests that declare it, unless it has a function part_NAME.

part_sanitizers() {
    build fuzz && suite build-fuzz -j $((6 * jobs)) -LE '^sanitized$'
}

part_threads() {
    build tsan && suite build-tsan -j $((2 * jobs))
}

part_release() {
    suite build -C long -j $((3 * jobs)) -L '^(sanitized|part=release)$'
}

part_workflow() {
    check "actionlint's installation" micromamba create -q -y -p "$work/actionlint" -c conda-forge actionlint &&
        check "actionlint" "$work/actionlint/bin/actionlint" .github/workflows/*.yml
}

# Shows the output of each test, because some print figures.
run_declared() { # PART
    for group in $(python3 -B tests/stages/catalog.py build "$1"); do
        check "the packages of $group" sh packaging/install-dependencies.sh "$group" || return
    done
    suite build -C long -j 2 --verbose -L "^part=$1\$" -L '^tier=long$'
}

list_parts() {
    grep -v '^#' tests/stages/parts.txt
}

run_long() {
    if [ "${1:-}" = list ]; then
        list_parts
        exit
    fi
    # shellcheck disable=SC2046 # a list of names
    [ $# -gt 0 ] || set -- $(list_parts | cut -d' ' -f1)
    for part; do
        if ! list_parts | cut -d' ' -f1 | grep -qxF -- "$part"; then
            printf '%s\ntests/run.sh long has no part "%s"; its parts are above\n' "$(list_parts)" "$part" >&2
            exit 2
        fi
    done
    prepare release
    for part; do
        if command -v "part_$part" >/dev/null; then
            begin "$part" "part_$part"
        else
            begin "$part" run_declared "$part"
        fi
        end "$part"
    done
}
