#!/bin/sh
# The usual linters. A FILE is a path from the root of the repository.
#
#   sh tests/lib/lint.sh c|python|shell         clang-format, Ruff and mypy, or ShellCheck
#   sh tests/lib/lint.sh tidy [FILE]...         clang-tidy, with the compiler flags of build/ or $CHRONOS_BUILD
#   sh tests/lib/lint.sh javascript [FILE]...   ESLint and Prettier
#   sh tests/lib/lint.sh prettify [FILE]...     lets Prettier rewrite the files
#
# Without a FILE, the last three take the new files: those that release 0.4.0 does not have, under any name.
set -eu
cd "$(dirname "$0")/../.."
LAST_WITHOUT_LINTERS=9f311b7c

skip() {
    echo "SKIPPED: $1" >&2
    exit 77
}

files() { # PATTERN
    find core plugins sdk tests configs packaging -name "$1" -not -path 'tests/abi/v*' -print0
}

git_here() {
    git -c "safe.directory=$PWD" "$@"
}

new_files() { # PATTERN...
    git_here cat-file -e $LAST_WITHOUT_LINTERS 2>/dev/null || skip "it needs the Git history to find the new files"
    set -- "$@" ':!tests/abi/v*'
    git_here diff --name-only --find-renames -l0 --diff-filter=A $LAST_WITHOUT_LINTERS -- "$@" &&
        git_here ls-files --others --exclude-standard -- "$@"
}

linter=${1:-}
[ $# -eq 0 ] || shift
chosen=$*
case $linter in
c)
    command -v clang-format-14 >/dev/null || grep -q bookworm /etc/os-release ||
        skip "only Debian 12 has clang-format 14, and other versions format differently"
    files '*.[ch]' | xargs -0 clang-format-14 --dry-run --Werror
    ;;
tidy)
    command -v clang-tidy-22 >/dev/null || skip "it needs clang-tidy-22"
    [ -n "$chosen" ] || chosen=$(new_files '*.[ch]')
    # `tests/run.sh changed` lists the changed files, and those that include them.
    if [ -n "${TESTS_CHANGED_FILES:-}" ] && ! grep -q 'clang-tidy$\|/tidy\.py$' "$TESTS_CHANGED_FILES"; then
        chosen=$(echo "$chosen" | grep -xFf "$TESTS_CHANGED_FILES" || true)
    fi
    echo "$chosen" | xargs -r python3 -B tests/lib/tidy.py "${CHRONOS_BUILD:-build}" "$(sh packaging/parallelism.sh)"
    ;;
javascript | prettify)
    [ -n "$chosen" ] || chosen=$(new_files '*.js' '*.[cm]js')
    modules=$(sh tests/lib/install-javascript.sh)
    if [ "$linter" = prettify ]; then
        echo "$chosen" | xargs -r "$modules/.bin/prettier" --write
    else
        echo "$chosen" | NODE_PATH=$modules xargs -r "$modules/.bin/eslint" --max-warnings 0 --config tests/lib/eslint.config.cjs
        echo "$chosen" | xargs -r "$modules/.bin/prettier" --check
    fi
    ;;
python)
    tools=$(sh tests/lib/install.sh)
    "$tools/ruff" check --no-cache --config tests/lib/ruff.toml .
    # The tools that have type annotations.
    MYPYPATH=tests "$tools/mypy" --cache-dir /dev/null --follow-imports silent \
        packaging/release/*.py tests/stages/*.py tests/year/*.py tests/lib/clock_check.py tests/coverage/report.py tests/support/simulation.py \
        tests/bench/measured_build.py tests/support/scratch.py tests/lib/tidy.py
    ;;
shell)
    shellcheck --external-sources tests/run.sh tests/stages/*.sh tests/lib/*.sh tests/coverage/*.sh tests/fuzz/*.sh tests/integration/faults/*.sh tests/mcp/*.sh tests/terraform/*.sh \
        packaging/release.sh packaging/release/*.sh packaging/tests/release.sh packaging/install.sh packaging/agent-setup packaging/setup.in \
        packaging/apt-without-services.sh packaging/tests/platforms/readme.sh packaging/private-directory.sh packaging/unpack.sh \
        packaging/install-service.sh packaging/install-toolchain.sh packaging/parallelism.sh packaging/systemd/before-start packaging/systemd/after-stop \
        packaging/systemd/before-removal packaging/consent-setup .ci/run
    ;;
*)
    sed -n 's/^#   /usage: /p' tests/lib/lint.sh >&2
    exit 2
    ;;
esac
