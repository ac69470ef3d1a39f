#!/bin/sh
# Prints the name of this distribution as it stands in the file names of packages, such as debian12.
# shellcheck source=/dev/null
. /etc/os-release
echo "$ID${VERSION_ID:-${VERSION_CODENAME:-}}"
