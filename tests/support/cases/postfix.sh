#!/bin/sh
# Unpacks Debian's Postfix and Cyrus SASL for postfix.py into the cache folder, and prints its path. An installation would start a
# service and replace sendmail.
set -eu
place=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/chronos-tests/postfix-$(cksum </etc/debian_version | cut -d' ' -f1)
if [ ! -e "$place/complete" ]; then
    rm -rf "$place"
    mkdir -p "$place"
    cd "$place"
    apt-get -qq download postfix sasl2-bin libsasl2-modules libsasl2-modules-db >&2
    for package in ./*.deb; do
        dpkg -x "$package" .
        rm "$package"
    done
    touch complete
fi
echo "$place"
