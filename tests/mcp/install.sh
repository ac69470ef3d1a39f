#!/bin/sh
# Installs the clients of tests/integration/ctl/mcp_sdk.py from npm into a folder of their own, and prints its path.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
place=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/chronos-tests/mcp-$(cksum <"$here/package.json" | cut -d' ' -f1)
if [ ! -e "$place/complete" ]; then
    rm -rf "$place"
    mkdir -p "$place"
    cp "$here/package.json" "$place"
    npm install --prefix "$place" --ignore-scripts --no-audit --no-fund --no-package-lock --loglevel error >&2
    touch "$place/complete"
fi
echo "$place"
