#!/bin/sh
# Tests HEAD on other platforms, each in a root of its own: `sh packaging/tests/platforms.sh [CHECK]...`, as root. Without a CHECK it runs
# all, which takes about three hours on two cores. The last line is "N passed, N failed".
#
#   package:RELEASE      builds the packages on a bare Debian (bookworm, trixie), installs them on another one, and runs a job
#   readme:RELEASE       the README's two commands on a bare Debian (also sid), as an ordinary user, from a source archive
#   clone:RELEASE        the same from a clone with the mode 0777
#   gate:RELEASE         what CI runs, on a bare Debian
#   arm64                cross build; unit tests and jobs under qemu-user; data and a cluster shared with build/ of Debian 12, which must exist
#   musl                 compiles the sources with musl's headers
#   oldest               builds and tests with the oldest libraries of Ubuntu 22.04 and RHEL 9, from conda-forge
#   dnf                  install-dependencies.sh with the real dnf and a repository of empty packages
#
# The roots get their compiler from conda-forge, so this machine needs micromamba.
# $ROOTS: a folder that keeps the roots, so that a later run continues in them.
set -u
cd "$(dirname "$0")/../.." || exit 1
. packaging/tests/root.sh
head=$(git -c "safe.directory=$PWD" rev-parse HEAD)
mounted=""
offline=""
work=$(mktemp -d)
roots=${ROOTS:-$work}
trap leave EXIT
trap 'exit 1' INT TERM

# within COMMAND...: runs it in $root, with its own processes. It has this machine's network, or only a loopback if $offline is set.
# Podman and systemd-nspawn do not work after chroot.
within() {
    # shellcheck disable=SC2016 # for the inner shell
    unshare ${offline:+--net} --mount --pid --fork --kill-child sh -ec "${offline:+ip link set lo up}"'
        mount --bind "$0" "$0" && cd "$0"
        mount --rbind /dev dev && mount --rbind /sys sys && mount -t proc proc proc && mount -t tmpfs -o mode=755 tmpfs run
        pivot_root . mnt && umount --lazy /mnt && cd /src
        env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive \
            PIP_CERT=/etc/ssl/certs/ca-certificates.crt NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt "$@"
        exit' "$root" "$@"
}

# bare_root NAME RELEASE: sets $root to a minimal Debian with a clone of HEAD in /src.
bare_root() {
    root=$roots/$1-$2
    [ -d "$roots/$2" ] || make_minimal "$roots/$2" "$2" || return 1
    if [ ! -d "$root" ]; then
        cp -a "$roots/$2" "$root" && git init -q "$root/src" || return 1
        printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d" && chmod +x "$root/usr/sbin/policy-rc.d" # no service starts
        echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/unsafe-io"
        echo "127.0.0.1 localhost $(uname -n)" >"$root/etc/hosts"
        # The root uses the mirror of this machine, which may be a snapshot, so it needs the same settings.
        apt-config dump Acquire::Check-Valid-Until Acquire::Check-Date >"$root/etc/apt/apt.conf.d/mirror"
        # The authorities of a proxy.
        [ ! -d /usr/local/share/ca-certificates ] || cp -R /usr/local/share/ca-certificates "$root/usr/local/share"
    fi
    git -c "safe.directory=$PWD" push -q --force "$root/src" "$head:refs/heads/tested" && git -C "$root/src" checkout -q --force --detach tested
}

# building_root NAME RELEASE: the same, with the versions of the tools that Chronos needs.
building_root() {
    bare_root "$@" && cp "$(command -v micromamba)" "$root/usr/local/bin" || return 1
    [ ! -e "$root/usr/local/bin/npx" ] || return 0
    within sh -c 'apt-get update -qq && apt-get install -qq -y --no-install-recommends ca-certificates' &&
        within env SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt sh packaging/install-toolchain.sh
}

megabytes() { du -sxm --exclude=var/cache --exclude=var/lib/apt --exclude=src "$1" | cut -f1; }

check_package() {
    building_root package "$1" && within sh packaging/install-dependencies.sh package || return 1
    echo "figure: the tools for the packages take $(($(megabytes "$root") - $(megabytes "$roots/$1"))) MB"
    rm -rf "$root/src/build-packages" "$roots/installed-$1"
    within sh packaging/build.sh deb || return 1
    built=$root/src/build-packages
    bare_root installed "$1" && cp -R "$built" "$root/src" && within sh packaging/tests/platforms/installed.sh
}

follow_readme() (
    within sh packaging/tests/platforms/readme.sh online || exit 1
    offline=yes
    within sh packaging/tests/platforms/readme.sh offline
)

check_readme() { building_root readme "$1" && git -C "$root/src" archive -o ../src.tar HEAD && follow_readme; }

check_clone() { building_root clone "$1" && follow_readme; }

# A bare root has no machine id, and integration.agent would skip a case without one.
check_gate() { building_root gate "$1" && tr -d - </proc/sys/kernel/random/uuid >"$root/etc/machine-id" && within sh .ci/run; }

check_arm64() {
    building_root arm64 bookworm && rm -rf "$root/amd64" && mkdir "$root/amd64" && cp -R build/bin build/lib "$root/amd64" &&
        within sh packaging/tests/platforms/arm64.sh /amd64
}

check_musl() { building_root compilers bookworm && within sh packaging/tests/platforms/compilers.sh musl; }

check_oldest() {
    building_root compilers bookworm && within sh packaging/tests/platforms/compilers.sh oldest
}

check_dnf() { rm -rf "$roots/dnf-bookworm" && bare_root dnf bookworm && within sh packaging/tests/platforms/dnf.sh; }

if [ "$(id -u)" -ne 0 ]; then
    echo "packaging/tests/platforms.sh makes roots: run it as root" >&2
    exit 1
fi
sh packaging/install-dependencies.sh package-test || exit 1
[ $# -gt 0 ] || set -- musl oldest dnf arm64 package:bookworm readme:bookworm gate:bookworm package:trixie clone:trixie gate:trixie readme:sid
passed=0
failed=0
for name; do
    if "check_${name%:*}" "${name#*:}" >"$roots/$name.log" 2>&1; then
        passed=$((passed + 1))
        echo "ok      $name"
        grep '^figure: ' "$roots/$name.log"
    else
        failed=$((failed + 1))
        tail -40 "$roots/$name.log"
        echo "FAILED  $name"
    fi
done
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
