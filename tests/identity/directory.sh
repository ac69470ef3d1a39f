#!/bin/sh
# Unpacks Debian's Apache and OpenLDAP for tests/integration/access/ldap_guide.py into the cache folder, and prints its path. An installation
# would start their services.
set -eu
place=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/chronos-tests/directory-$(cksum </etc/debian_version | cut -d' ' -f1)
if [ ! -e "$place/complete" ]; then
    rm -rf "$place"
    mkdir -p "$place"
    cd "$place"
    set -- apache2 apache2-bin slapd ldap-utils
    missing=$(apt-get --simulate --no-install-recommends install "$@" | awk '$1 == "Inst" { print $2 }')
    # shellcheck disable=SC2086
    printf '%s\n' "$@" $missing | sort -u | xargs apt-get -qq download >&2
    for package in ./*.deb; do
        dpkg -x "$package" .
        rm "$package"
    done
    touch complete
fi
echo "$place"
