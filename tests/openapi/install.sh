#!/bin/sh
# Installs the tools of tests/integration/api/test_openapi.py from PyPI and npm into a folder of their own, and prints its path:
# schemathesis, openapi-python-client, openapi-typescript. Without a change of the versions it does nothing more.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
versions=$(cat "$here/requirements.txt" "$here/package.json" | cksum | cut -d' ' -f1)
place=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/chronos-tests/openapi-$versions
mkdir -p "${place%/*}"
exec 9>"$place.lock"
flock 9 # several tests begin together
if [ ! -e "$place/complete" ]; then
    rm -rf "$place"
    mkdir -p "$place"
    {
        python3 -m venv "$place/python"
        "$place/python/bin/pip" install -q --disable-pip-version-check -r "$here/requirements.txt"
        cp "$here/package.json" "$place"
        npm install --prefix "$place" --ignore-scripts --no-audit --no-fund --no-package-lock --loglevel error
        touch "$place/complete"
    } >&2
fi
echo "$place"
