#!/bin/sh
# `install.sh VERSION`: installs this ansible-core from PyPI into a folder of its own, and prints the folder of its programs. New versions need a
# newer Python than Debian 12 has, so micromamba gets one from conda-forge.
set -eu
place=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/chronos-tests/ansible-$1
if [ ! -e "$place/complete" ]; then
    rm -rf "$place"
    {
        micromamba create -q -y -p "$place" -c conda-forge python=3.13 pip
        "$place/bin/pip" install -q --disable-pip-version-check --root-user-action=ignore "ansible-core==$1"
        touch "$place/complete"
    } >&2
fi
echo "$place/bin"
