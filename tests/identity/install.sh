#!/bin/sh
# Installs the identity provider of tests/integration/access/test_sign_in.py from npm into a folder of its own, and prints the path of the
# package. Without a change of the version it does nothing more.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
place=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/chronos-tests/identity-$(cksum <"$here/package.json" | cut -d' ' -f1)
if [ ! -e "$place/complete" ]; then
    rm -rf "$place"
    mkdir -p "$place"
    cp "$here/package.json" "$place"
    npm install --prefix "$place" --ignore-scripts --no-audit --no-fund --no-package-lock --loglevel error >&2
    touch "$place/complete"
fi
echo "$place/node_modules/oidc-provider"
