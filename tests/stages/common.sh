# shellcheck shell=sh
# Builds, counts and background stages, for all modes of tests/run.sh.
#
# There are three builds: build (the preset quick or release; gcc); build-fuzz (everything with ASan and UBSan, and the fuzz targets; clang);
# and build-tsan (the parts with threads, which CMakePresets.json names; gcc).

umask 022 # a node loads no plugin that others can change
jobs=$(sh packaging/parallelism.sh)
begun_s=$(date +%s)
# Otherwise a race shows only in the exit code, which a killed node lacks.
export TSAN_OPTIONS="halt_on_error=1 suppressions=$PWD/tests/lib/tsan.supp"
# A second run on one machine compiles only what has changed. "/": also in clones and temporary folders.
# The compiler names the headers (DEPEND), so no file needs the preprocessor twice. Precompiled headers need pch_defines and time_macros.
export CCACHE_BASEDIR=/ CCACHE_NOHASHDIR=1 CCACHE_SLOPPINESS=locale,pch_defines,time_macros CCACHE_DEPEND=1
export CCACHE_DIR="${CCACHE_DIR:-${XDG_CACHE_HOME:-$HOME/.cache}/ccache}"

usage() {
    sed -n 's/^#   /usage: /p' tests/run.sh >&2
    exit 2
}

is_strict() {
    [ "${TESTS_STRICT:-}" = 1 ]
}

count() { # PASSED FAILED [SKIPPED]
    echo "$1 $2 ${3:-0}" >>"$work/counts"
}

# check NAME COMMAND...: counts a check that is not a ctest by its exit code. True if it has passed.
check() {
    name=$1
    shift
    if "$@"; then
        count 1 0
    elif [ $? -eq 77 ] && ! is_strict; then # it has said why
        echo "SKIPPED: $name"
        count 0 0 1
    else
        echo "FAILED: $name"
        count 0 1
        return 1
    fi
}

# suite FOLDER ARGUMENT...: runs the ctests of a build and counts them.
suite() {
    python3 -B tests/stages/suite.py "$work/counts" "$@" || count 0 1
}

# directory_of PRESET: prints the real path of its build.
directory_of() {
    case $1 in
    quick | release) sh packaging/private-directory.sh build ;;
    *) sh packaging/private-directory.sh "build-$1" ;;
    esac
}

# The preset of the gate. An optimised build that exists already is quicker than any new one.
gate_preset() {
    if grep -qsE '^CMAKE_BUILD_TYPE:[A-Z]+=(None|Rel)' build/CMakeCache.txt; then
        echo release
    else
        echo quick
    fi
}

configure() { # PRESET ARGUMENT...
    # The packages have the same optimisation. Full debug information would only make compiling and linking slower.
    [ "$1" != release ] || set -- "$@" -DCMAKE_BUILD_TYPE=None "-DCMAKE_C_FLAGS=-O2 -g1 -pipe"
    # The directory keeps this setting, so that a change between the modes compiles nothing again.
    ! is_strict || set -- "$@" -DCHRONOS_WERROR=ON
    launcher=$(command -v ccache)
    mkdir -p "$CCACHE_DIR" 2>/dev/null
    [ -w "$CCACHE_DIR" ] || launcher="" # a user without a home directory
    # Unlike -G, the variable accepts a directory that the user has configured for make.
    CMAKE_GENERATOR=Ninja CMAKE_C_COMPILER_LAUNCHER=$launcher cmake -C packaging/unpacked.cmake --preset "$@"
}

compile() { # PRESET TARGET
    {
        directory=$(directory_of "$1") && configure "$1" -B "$directory" && cmake --build "$directory" -j "$jobs" --target "$2"
    } >"$work/building-$1" 2>&1
    code=$?
    mv "$work/building-$1" "$work/build-$1.log"
    return $code
}

# build PRESET [TARGET]: counts a build that fails as a failed test.
build() {
    say "building the preset $1"
    compile "$1" "${2:-all}" && say "built the preset $1" && return
    tail -40 "$work/build-$1.log"
    echo "FAILED: the build $1"
    count 0 1
    return 1
}

say() {
    echo "== $(($(date +%s) - begun_s)) s: $*"
}

# Prints a line every 20 seconds until tests/run.sh ends, because a build or a single test can be silent for minutes.
show_progress() {
    ticks=0
    while sleep 1 && kill -0 $$ 2>/dev/null && [ -d "$work" ]; do
        ticks=$((ticks + 1))
        [ $((ticks % 20)) -eq 0 ] || continue
        step=$(grep -hso '^\[[ 0-9/%]*\]' "$work"/building-* | tail -1)
        say "running${step:+; the build is at $step}"
    done
}

# begin NAME COMMAND...: runs it in the background; end NAME: waits for it.
begin() {
    stage=$1
    shift
    (
        say "$stage begins"
        ("$@")
        times >"$work/times-$stage"
        say "$stage has ended; user and system CPU time: $(tail -1 "$work/times-$stage")"
    ) 2>&1 &
    echo $! >"$work/pid-$stage"
}

end() {
    wait "$(cat "$work/pid-$1")"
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
    awk '{passed += $1; failed += $2; skipped += $3}
        END {printf "\n%d passed, %d failed, %d skipped\n", passed, failed, skipped; exit failed > 0}' "$work/counts"
    exit
}

# need MODE: installs the packages for this mode of install-dependencies.sh, or ends the run.
need() {
    sh packaging/install-dependencies.sh "$1" && (cd tests && python3 -B -m support.libraries) && return
    echo "FAILED: the installation"
    count 0 1
    finish
}

# Each mode begins with this.
start() {
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    trap 'exit 130' INT TERM
    : >"$work/counts"
    idle_before_s=$(idle_s)
    need test # before any line of progress, because sudo may ask for a password
    if ! TMPDIR=$(python3 -B tests/support/scratch.py); then
        count 0 1
        finish
    fi
    export TMPDIR
    (show_progress &)
}

# prepare PRESET: starts a mode that needs all tools of the gate.
prepare() {
    start
    need ci
    build "$1" || finish
}
