#!/bin/sh
# Installs axe-core from npm into a folder of its own, and prints the path of its script.
set -eu
version=4.14.2
place=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/chronos-tests/axe-core-$version
script=$place/node_modules/axe-core/axe.min.js
[ -e "$script" ] || npm install --prefix "$place" --ignore-scripts --no-audit --no-fund --no-package-lock --loglevel error "axe-core@$version" >&2
echo "$script"
