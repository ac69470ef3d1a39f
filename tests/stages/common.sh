# shellcheck shell=sh
# Builds, counts and background stages, for all modes of tests/run.sh.
#
# There are three builds: build (release, gcc); build-fuzz (everything with ASan and UBSan, and the fuzz targets; clang); and build-tsan
# (the parts with threads, which CMakePresets.json names; gcc).

jobs=$(nproc)
begun_s=$(date +%s)
export TSAN_OPTIONS="suppressions=$PWD/tests/lib/tsan.supp"
# A second run on one machine compiles only what has changed. "/": also in clones and temporary folders. The packages are built with another
# locale and home. The compiler names the headers (DEPEND), so no file needs the preprocessor twice. The packages differ from the release build in -Werror only.
export CMAKE_C_COMPILER_LAUNCHER=ccache CCACHE_BASEDIR=/ CCACHE_NOHASHDIR=1 CCACHE_SLOPPINESS=locale CCACHE_DEPEND=1 CCACHE_IGNOREOPTIONS=-Werror
export CCACHE_DIR="${CCACHE_DIR:-${XDG_CACHE_HOME:-$HOME/.cache}/ccache}"

usage() {
    sed -n 's/^#   /usage: /p' tests/run.sh >&2
    exit 2
}

count() { # PASSED FAILED
    echo "$1 $2" >>"$work/counts"
}

# check NAME COMMAND...: counts a check that is not a ctest by its exit code. True if it has passed.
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
        return 1
    fi
}

# counted COMMAND...: for a script whose last line is "N passed, N failed".
counted() {
    output=$(mktemp "$work/output.XXXXXX")
    "$@" >"$output" 2>&1
    code=$?
    sed -E 's/^([0-9]+) passed, ([0-9]+) failed$/passed: \1, failed: \2/' "$output"
    add_counts "$code" "$(sed -En 's/^([0-9]+) passed, ([0-9]+) failed$/\1 \2/p' "$output" | tail -1)"
}

# suite FOLDER ARGUMENT...: runs the ctests of a build and counts them.
suite() {
    output=$(mktemp "$work/output.XXXXXX")
    ctest --output-on-failure --no-tests=error --test-dir "$@" >"$output" 2>&1
    code=$?
    grep -vE '^ *Start ' "$output"
    add_counts "$code" "$(awk '/tests passed, [0-9]+ tests failed out of/ {counts = ($NF - $4) " " $4} END {print counts}' "$output")"
}

# add_counts EXIT_CODE "PASSED FAILED": a program that fails without a failed test counts as one.
add_counts() {
    [ -z "$2" ] || count "${2% *}" "${2#* }"
    if [ -z "$2" ] || { [ "$1" -ne 0 ] && [ "${2#* }" -eq 0 ]; }; then
        count 0 1
    fi
}

# compile PRESET TARGET [ARGUMENT of cmake]
compile() {
    preset=$1 target=$2
    shift 2
    { cmake -G Ninja --preset "$preset" "$@" && cmake --build --preset "$preset" -j "$jobs" --target "$target"; } >"$work/build-$preset.log" 2>&1
}

# It has the flags of the packages, so that ccache has nearly all objects for them.
compile_release() ( # TARGET
    CFLAGS="$(DEB_BUILD_MAINT_OPTIONS=hardening=+all dpkg-buildflags --get CFLAGS) $(dpkg-buildflags --get CPPFLAGS)"
    export CFLAGS
    compile release "$1" -DCMAKE_BUILD_TYPE=None # no flags but these
)

# build PRESET [TARGET]: counts a build that fails as a failed test.
build() {
    if [ "$1" = release ]; then
        compile_release "${2:-all}"
    else
        compile "$1" "${2:-all}"
    fi && return
    tail -40 "$work/build-$1.log"
    echo "FAILED: the build $1"
    count 0 1
    return 1
}

# begin NAME COMMAND...: runs it in the background; end NAME: waits for it and shows its output.
begin() {
    stage=$1
    shift
    {
        printf '\n== %s (%s)\n' "$stage" "$(date -u +%H:%M:%S)"
        "$@"
        printf '== %s ended (%s); processor time of the shell, then of its programs:\n' "$stage" "$(date -u +%H:%M:%S)"
        times
    } >"$work/stage-$stage" 2>&1 &
    echo $! >"$work/pid-$stage"
}

end() {
    wait "$(cat "$work/pid-$1")"
    cat "$work/stage-$1"
}

# The seconds of all processors without work since the start of the machine.
idle_s() {
    awk '/^cpu /{printf "%d", $5 / 100}' /proc/stat
}

has_failed() {
    awk '$2 > 0 {failed = 1} END {exit !failed}' "$work/counts"
}

finish() {
    echo "$(($(date +%s) - begun_s)) s; $((($(idle_s) - idle_before_s) / $(nproc --all))) s of them without work for the processors"
    awk '{passed += $1; failed += $2} END {printf "\n%d passed, %d failed\n", passed, failed; exit failed > 0}' "$work/counts"
    exit
}

# prepare [TARGET of the release build]: each mode begins with this.
prepare() {
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    : >"$work/counts"
    idle_before_s=$(idle_s)
    check "installation of the compiler" sh packaging/install-dependencies.sh test-build || finish
    # The installation uses one processor. This only works ahead: it may meet a library that is being upgraded, so its result does not count.
    compile_release product &
    check "installation" sh packaging/install-dependencies.sh test
    wait
    ! has_failed || finish
    begin release-build build release "${1:-all}"
    end release-build
    ! has_failed || finish
}
