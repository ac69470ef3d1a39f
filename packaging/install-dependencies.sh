#!/bin/sh
# Installs what Chronos needs, with apt or dnf: `sh packaging/install-dependencies.sh [MODE]`. It needs root only if a package is missing.
#
#   build (default)  to build and run Chronos
#   quickstart       only what quickstart.sh needs of that
#   package          to build its packages
#   service          the same, for install-service.sh
#   release          to run release.sh
#   publish          to run release/publish.sh, and nothing else
#   test             to run `tests/run.sh`
#   ci-build         to build with sanitizers, in addition
#   ci               to run `tests/run.sh ci`; also gets a few tools from PyPI and npm
#   package-test     to test the packages
#   ansible-test     to test the Ansible role, in addition
#   pam-test         to test with logind, in addition
#   selinux-test     to query a policy of SELinux, in addition
#   long             to run `tests/run.sh long`, in addition
#   coverage         to run `tests/run.sh coverage`, in addition
#   bench            to run the benchmarks
#
# The versions of GCC, CMake, Python and Node.js that Chronos needs may be newer than those of the distribution; see install-toolchain.sh.
# dependencies.txt lists the packages. Their services stay disabled and stopped.
# Without apt and dnf, the modes build, quickstart and test only list what is missing.
# $LLHTTP_SOURCES: an unpacked release of llhttp, to use instead of a package.
# $OMIT_PACKAGES: as for build.sh; their libraries are not installed.
set -eu
umask 022
here=$(cd "$(dirname "$0")" && pwd)
what=${1:-build}
# core/node/web/CMakeLists.txt looks here first.
WEB_PREFIX=/usr/local/lib/chronos-web
# Three modes get llhttp and the modules of the web page with unpack.sh, into their build directory.
case $what in
quickstart | service) UNPACKED=$(sh "$here/private-directory.sh" "build-$what")/unpacked ;;
test) UNPACKED=$(sh "$here/private-directory.sh" build)/unpacked ;;
*) UNPACKED="" ;;
esac

stop() {
    printf '%s\n' "$@" >&2
    exit 1
}

as_root() {
    if [ "$(id -u)" -eq 0 ]; then
        "$@"
    elif command -v sudo >/dev/null; then
        sudo "$@"
    else
        stop "This step needs root, and sudo is not installed: $*" "Run as root: sh $0 $what"
    fi
}

# The packages of $groups in this column of the table.
listed() {
    awk -v groups=" $groups " -v column="$1" 'index(groups, " " $1 " ") && $column != "-" && !seen[$column]++ {print $column}' \
        "$here/dependencies.txt"
}

apt_is_satisfied() {
    case $1 in
    libllhttp-dev\|*) [ -z "${LLHTTP_SOURCES:-}$UNPACKED" ] || return 0 ;;
    user-mode-linux) [ "$(uname -m)" = x86_64 ] || return 0 ;; # Debian has it for x86 only
    # These may come from elsewhere; Debian's npm would replace a newer nodejs.
    maven) command -v mvn >/dev/null && return 0 ;;
    default-jre-headless) command -v java >/dev/null && return 0 ;;
    npm) command -v npm >/dev/null && return 0 ;;
    esac
    # shellcheck disable=SC2046 # the alternatives
    dpkg-query -W -f '${Status}\n' $(echo "$1" | tr '|' ' ') 2>/dev/null | grep -q 'ok installed'
}

# Another apt may be at work, such as the daily upgrade. apt-get waits for its installation, but not for its download of the package lists.
apt_update() {
    wait_s=900
    until said=$(as_root env LC_ALL=C apt-get update -qq 2>&1); do
        case $said in
        *'get lock'*) [ "$wait_s" -gt 0 ] || stop "$said" ;;
        *) stop "$said" ;;
        esac
        [ "$wait_s" -lt 900 ] || echo "Another apt is at work; waiting for it, at most 15 minutes" >&2
        wait_s=$((wait_s - 5))
        sleep 5
    done
    has_updated=yes
}

apt_offers() {
    LC_ALL=C apt-cache policy "$1" | grep -q 'Candidate: [0-9]'
}

# Prints the first of the alternatives that apt can install.
apt_choice() {
    for name in $(echo "$1" | tr '|' ' '); do
        if apt_offers "$name"; then
            echo "$name"
            return
        fi
    done
    case $1 in
    libllhttp-dev*) stop "This distribution has no package of llhttp. Unpack a release of llhttp 8 or 9 (the archive 'release/v...')," \
        "then set LLHTTP_SOURCES to its folder, for this script and for the build." ;;
    *) stop "apt has no package $1. On Ubuntu, enable the component universe: add-apt-repository universe" ;;
    esac
}

apt_install() {
    missing=""
    for entry; do
        apt_is_satisfied "$entry" || missing="$missing $entry"
    done
    [ -n "$missing" ] || return 0
    echo "Installing:$missing"
    apt_update
    names=""
    for entry in $missing; do
        case $entry in
        *'|'*) entry=$(apt_choice "$entry") ;;
        esac
        names="$names $entry"
    done
    # shellcheck disable=SC2086 # a list
    as_root sh "$here/apt-without-services.sh" install -q -y --no-install-recommends -o DPkg::Lock::Timeout=900 $names
}

# An rpm has llhttp compiled in, so it needs the sources and not the library.
builds_rpms() {
    [ "$manager:$what" = dnf:package ] || [ "$manager:$what" = dnf:service ]
}

dnf_install() {
    missing=""
    for name; do
        [ "$name" != llhttp-devel ] || ! builds_rpms || continue
        rpm -q --quiet --whatprovides "$name" || missing="$missing $name"
    done
    [ -n "$missing" ] || return 0
    echo "Installing:$missing"
    case $missing in
    *libcurl-full*) missing="--allowerasing$missing" ;; # It replaces libcurl-minimal, which has no SMTP.
    esac
    # shellcheck disable=SC2086 # a list
    as_root dnf install -y --setopt=install_weak_deps=False $missing ||
        stop "On RHEL, AlmaLinux and Rocky Linux some packages are in the repositories EPEL and CRB. Enable them, then run this script again:" \
            "  dnf install epel-release && /usr/bin/crb enable     (RHEL: install epel-release as the documentation of EPEL says)"
}

# is_present KIND:NAME, from the last column of the table.
is_present() {
    case $1 in
    program:*) command -v "${1#*:}" >/dev/null ;;
    library:*) pkg-config --exists "${1#*:}" 2>/dev/null ;;
    file:*) [ -e "${1#*:}" ] ;;
    esac
}

# Without a package manager, the user must install what is missing.
manual_install() {
    missing=""
    for entry; do
        is_present "$entry" || missing="$missing
  $(awk -v entry="$entry" '$4 == entry {sub(/:/, " ", $4); sub(/\|.*/, "", $2); print $4 " (Debian: " $2 ")"; exit}' "$here/dependencies.txt")"
    done
    [ -z "$missing" ] || stop "This system has neither apt nor dnf. Install these with its package manager, and try again:$missing"
}

has_web_modules_in() {
    grep -qsE '"version": *"(1[89]|[2-9][0-9])\.' "$1/react-dom/package.json" && [ -e "$1/dagre/package.json" ] && [ -e "$1/lodash/package.json" ] &&
        [ -e "$1/marked/package.json" ] && { [ -d "$1/bootstrap-icons/icons" ] || [ -d "$1/../bootstrap-icons/svg" ]; }
}

# The build takes all modules from one folder: the first that has React.
has_web_modules() {
    modules=$WEB_PREFIX/node_modules
    [ -e "$modules/react-dom/package.json" ] || modules=/usr/share/nodejs
    has_web_modules_in "$modules"
}

# install_web_from_npm PREFIX [as_root]. Fedora and RHEL have no packages of React and dagre, and Ubuntu 22.04 has React 17.
install_web_from_npm() {
    if [ "$manager" != manual ]; then
        command -v npm >/dev/null || "${manager}_install" npm
    elif [ "${2:-}" ] || ! command -v npm >/dev/null; then
        echo "The build leaves out the web page, because its modules are missing. The quick start and the tests get them if npm is installed." >&2
        return
    fi
    ${2:-} npm install --prefix "$1" --ignore-scripts --no-audit --no-fund --no-package-lock --loglevel error \
        react@18.3.1 react-dom@18.3.1 dagre@0.8.5 marked@4.2.3 bootstrap-icons@1.10.3 esbuild@0.17.19
}

case $what in
build) groups="compile web optional run" ;;
quickstart) groups="compile run" ;;
package) groups="compile web optional package" ;;
service) groups="compile optional package service" ;;
release) groups="compile web optional run package release" ;;
test) groups="compile optional run test" ;;
ci) groups="compile web optional run test ci-build ci" ;;
package-test) groups="compile web optional run package package-test" ;;
ci-build) groups="compile web ci-build" ;;
ansible-test | pam-test | selinux-test | long | coverage | publish) groups=$what ;;
bench) groups="compile web optional run bench" ;;
*)
    echo "usage: $0 [build|quickstart|package|service|release|publish|test|ci-build|ci|package-test|ansible-test|pam-test|selinux-test|long|coverage|bench]" >&2
    exit 2
    ;;
esac

case $groups in
*optional*)
    for name in sql mqtt; do
        case " ${OMIT_PACKAGES:-} " in
        *" $name "*) ;;
        *) groups="$groups $name" ;;
        esac
    done
    ;;
esac

if command -v apt-get >/dev/null && [ -e /etc/debian_version ]; then
    manager=apt column=2
elif command -v dnf >/dev/null; then
    manager=dnf column=3
else
    manager=manual column=4
fi
case $manager:$what in
apt:* | *:build | *:quickstart | *:test | dnf:package | dnf:service) ;;
*:package | *:service) stop "Packages need apt or dnf. On this system, install from source: docs/reference/installation.md#from-source" ;;
*) stop "Releases, CI and benchmarks need Debian." ;;
esac

# shellcheck disable=SC2046 # a list
"${manager}_install" $(listed "$column")
[ "$groups" != "$what" ] || exit 0 # only an addition to another mode
# shellcheck source=packaging/unpack.sh
. "$here/unpack.sh"
if [ "$UNPACKED" ]; then
    unpack_missing
else
    has_web_modules || install_web_from_npm "$WEB_PREFIX" as_root
    if builds_rpms; then
        UNPACKED=${here%/*}/build-unpacked # where build.sh looks
        unpack_llhttp
    fi
fi
if [ "$what" = ci ]; then
    pids=""
    for tools in openapi/install identity/install web/install lib/install lib/install-javascript; do
        sh "$here/../tests/$tools.sh" >/dev/null &
        pids="$pids $!"
    done
    for pid in $pids; do
        wait "$pid"
    done
fi
