#!/bin/sh
# Installs the linter and the type checker for Python from PyPI into a folder of their own, and prints the folder of their programs.
set -eu
ruff=0.17.9 mypy=2.5.0
place=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/chronos-tests/lint-$ruff-$mypy
if [ ! -e "$place/complete" ]; then
    rm -rf "$place"
    {
        python3 -m venv "$place"
        "$place/bin/pip" install -q --disable-pip-version-check "ruff==$ruff" "mypy==$mypy"
        touch "$place/complete"
    } >&2
fi
echo "$place/bin"
