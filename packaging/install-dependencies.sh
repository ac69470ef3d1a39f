#!/bin/sh
# Installs what Chronos needs from the distribution's packages: `sh packaging/install-dependencies.sh [build|test|package|bench]`.
# build (default): to build and run Chronos. test: also for the tests, with a few tools from PyPI and npm. package: to build and test the
# packages. bench: also the servers for comparison.
set -eu

what=${1:-build}
packages="gcc libc6-dev cmake ninja-build pkg-config libuv1-dev libcjson-dev libyaml-dev liblmdb-dev libsqlite3-dev
 libcurl4-openssl-dev libssl-dev libzstd-dev zlib1g-dev libpq-dev libmosquitto-dev llhttp-dev esbuild node-react node-react-dom tzdata ca-certificates curl python3"
case $what in
build) ;;
test) packages="$packages ccache make g++ clang libclang-rt-14-dev libcmocka-dev abigail-tools git prometheus iproute2 nftables openssl cron faketime postgresql pgbouncer mosquitto mosquitto-clients podman busybox-static python3-aiosmtpd
 systemd-container procps python3-venv nodejs npm node-typescript chromium-headless-shell chromium-driver" ;;
package) packages="$packages build-essential dpkg-dev debhelper fakeroot lintian rpm rpmlint debootstrap systemd-container apt-utils gnupg git
 iproute2 nftables openssl python3-yaml tini" ;;
bench) packages="$packages etcd-server nginx-light wrk" ;;
*)
    echo "usage: $0 [build|test|package|bench]" >&2
    exit 2
    ;;
esac

if ! command -v apt-get >/dev/null; then
    echo "This script needs apt-get. Without it, install the packages that docs/dependencies.md lists." >&2
    exit 1
fi

# Debian has user-mode-linux for x86 only.
case $what$(uname -m) in
testx86_64 | packagex86_64) packages="$packages user-mode-linux" ;;
esac

missing=""
for package in $packages; do
    # llhttp-dev is a virtual package of node-llhttp on Debian 12.
    case $package in
    llhttp-dev) [ -e /usr/share/include/llhttp/llhttp.h ] || [ -e /usr/include/llhttp.h ] || missing="$missing $package" ;;
    # They may come from elsewhere; Debian's npm would replace a newer nodejs.
    python3-venv) python3 -c 'import ensurepip' 2>/dev/null || missing="$missing $package" ;;
    nodejs) command -v node >/dev/null || missing="$missing $package" ;;
    npm) command -v npm >/dev/null || missing="$missing $package" ;;
    *) dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'ok installed' || missing="$missing $package" ;;
    esac
done

# Tools from PyPI and npm, after the packages.
install_tools() {
    [ "$what" != test ] || sh "$(dirname "$0")/../tests/openapi/install.sh" >/dev/null
    [ "$what" != test ] || sh "$(dirname "$0")/../tests/identity/install.sh" >/dev/null
    [ "$what" != test ] || sh "$(dirname "$0")/../tests/web/install.sh" >/dev/null
}
if [ -z "$missing" ]; then
    install_tools
    exit
fi

as_root=""
if [ "$(id -u)" -ne 0 ]; then
    if ! command -v sudo >/dev/null; then
        echo "These packages are missing and need root to install:$missing" >&2
        echo "Run as root: apt-get update && apt-get install -y$missing" >&2
        exit 1
    fi
    as_root=sudo
fi
echo "Installing:$missing"

# Another apt may be at work, such as the daily upgrade. apt-get waits for its installation, but not for its download of the package lists.
wait_s=900
log=$(mktemp)
trap 'rm -f "$log"' EXIT
until $as_root env LC_ALL=C apt-get update -q 2>"$log"; do
    if ! grep -q 'get lock' "$log" || [ "$wait_s" -le 0 ]; then
        cat "$log" >&2
        exit 1
    fi
    [ "$wait_s" -lt 900 ] || echo "Another apt is at work; waiting for it, at most 15 minutes" >&2
    wait_s=$((wait_s - 5))
    sleep 5
done
# shellcheck disable=SC2086 # a list
$as_root env DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends -o DPkg::Lock::Timeout=900 $missing
install_tools
