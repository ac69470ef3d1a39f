#!/bin/sh
# Gets the glibc of Debian 13 for the layer: `glibc.sh WORK amd64|arm64`. WORK/ARCHITECTURE/glibc then has lib/, licence and purl.
set -eu
# shellcheck source=packaging/release/debian.sh
. "$(dirname "$0")/debian.sh"
place=$1/$2/glibc
DEBIAN_ARCHITECTURE=$2

# Each call takes the latest security patches.
rm -rf "$place"
mkdir -p "$place/lib" "$place/package"
cd "$place/package"
debian_apt "$PWD/apt" download libc6
dpkg-deb --extract libc6_*.deb .
version=$(dpkg-deb --field libc6_*.deb Version)

# A file that is missing here would be taken from the image's own glibc. Users vanish under `passwd: compat` without the last one.
cp usr/lib/*-linux-gnu/ld-linux-* ../lib
for name in c m dl pthread resolv rt util nss_compat; do
    cp usr/lib/*-linux-gnu/"lib$name".so.[0-9] ../lib
done

printf 'pkg:deb/debian/libc6@%s?arch=%s&distro=trixie&upstream=glibc' "$version" "$2" >../purl
printf 'These are unchanged files of libc6 %s of Debian 13, and you may replace them.\nSource: https://snapshot.debian.org/package/glibc/%s/\n\n' \
    "$version" "$version" | cat - usr/share/doc/libc6/copyright /usr/share/common-licenses/LGPL-2.1 >../licence
rm -rf "$place/package"
