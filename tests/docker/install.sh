#!/bin/sh
# Unpacks Debian's Docker and image registry for test_docker.py into a folder of their own, and prints its path. Installing them would
# start services and change the firewall. Compose comes from conda-forge, because Debian 12 has only its first version.
set -eu
place=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/chronos-tests/docker-$(cksum </etc/debian_version | cut -d' ' -f1)
unpack() {
    apt-get -qq download "$@" >&2
    for package in *.deb; do
        dpkg -x "$package" .
        rm "$package"
    done
}
if [ ! -e "$place/complete" ]; then
    rm -rf "$place"
    mkdir -p "$place"
    cd "$place"
    unpack docker.io containerd runc docker-registry
    [ -e usr/bin/docker ] || unpack docker-cli # since Debian 13
    touch complete
fi
if [ ! -e "$place/usr/bin/docker-compose" ]; then
    micromamba create -q -y --always-copy --override-channels -c conda-forge -p "$place/compose" docker-compose=5 >&2
    ln -s ../../compose/bin/docker-compose "$place/usr/bin"
fi
echo "$place"
