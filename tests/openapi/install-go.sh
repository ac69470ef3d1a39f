#!/bin/sh
# Installs Go from conda-forge, unless the machine has version 1.26 or later, and oapi-codegen. Prints the folders for the PATH.
set -eu
version=v2.9.0
place=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/chronos-tests/oapi-codegen-$version
PATH=$place/bin:$place/go/bin:$PATH
if ! go version 2>/dev/null | grep -qE 'go1\.(2[6-9]|[3-9][0-9])'; then
    command -v micromamba >/dev/null || { echo "SKIPPED: neither Go 1.26 nor micromamba is installed" >&2 && exit 77; }
    micromamba create --yes --quiet --prefix "$place/go" --override-channels --channel conda-forge 'go-nocgo>=1.26' >&2
    hash -r
fi
[ -x "$place/bin/oapi-codegen" ] || GOBIN=$place/bin CGO_ENABLED=0 go install "github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@$version" >&2
echo "$place/bin:$place/go/bin"
