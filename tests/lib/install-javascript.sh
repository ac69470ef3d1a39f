#!/bin/sh
# Installs ESLint and Prettier from npm into a directory of their own, and prints its node_modules.
set -eu
eslint=10.17.0 rules=10.0.1 prettier=3.10.3 globals=17.16.0
place=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/chronos-tests/eslint-$eslint-$prettier-$globals
if [ ! -e "$place/complete" ]; then
    npm install --prefix "$place" --ignore-scripts --no-audit --no-fund --no-package-lock --loglevel error \
        "eslint@$eslint" "@eslint/js@$rules" "prettier@$prettier" "globals@$globals" >&2
    touch "$place/complete"
fi
echo "$place/node_modules"
