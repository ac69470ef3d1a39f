#!/bin/sh
# Puts Debian's Dovecot and conda-forge's ntfy for message_servers.py into the cache folder, and prints its path. An installation of
# Dovecot would start a service.
set -eu
place=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/chronos-tests/message-servers-$(cksum </etc/debian_version | cut -d' ' -f1)
if [ ! -e "$place/complete" ]; then
    rm -rf "$place"
    mkdir -p "$place"
    cd "$place"
    apt-get -qq download dovecot-core dovecot-submissiond liblua5.4-0 libsodium23 libunwind8 libwrap0 >&2
    for package in ./*.deb; do
        dpkg -x "$package" .
        rm "$package"
    done
    micromamba create --yes --quiet --prefix "$place/ntfy" --override-channels --channel conda-forge ntfy=2.21.0 >&2
    touch complete
fi
echo "$place"
