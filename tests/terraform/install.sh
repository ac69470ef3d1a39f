#!/bin/sh
# Installs OpenTofu and, unless the machine has version 1.27 or later, Go from conda-forge; then staticcheck. Prints the folders for the PATH.
set -eu
tofu=1.11.5 staticcheck=v0.8.2
place=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/chronos-tests/terraform-$tofu-$staticcheck
PATH=$place/bin:$place/tofu/bin:$place/go/bin:$PATH

from_conda() { # FOLDER PACKAGE
    command -v micromamba >/dev/null || { echo "SKIPPED: micromamba is not installed" >&2 && exit 77; }
    micromamba create --yes --quiet --prefix "$place/$1" --override-channels --channel conda-forge "$2" >&2
    hash -r
}

[ -x "$place/tofu/bin/tofu" ] || from_conda tofu "opentofu=$tofu"
go version 2>/dev/null | grep -qE 'go1\.(2[7-9]|[3-9][0-9])' || from_conda go 'go-nocgo>=1.27'
[ -x "$place/bin/staticcheck" ] || GOBIN=$place/bin CGO_ENABLED=0 go install "honnef.co/go/tools/cmd/staticcheck@$staticcheck" >&2
echo "$place/bin:$place/tofu/bin:$place/go/bin"
