#!/bin/sh
# Builds the packages for this machine, installs them, and starts the node: `sh packaging/install-service.sh`. It also upgrades a node.
#
# It needs apt or dnf, and root or sudo for the installation. build-service/ then has the packages for further nodes.
# In a clone it builds HEAD; otherwise it builds the files as they are.
#
# With `build` or `install` it does only that step, so that an upgrade drains the node only for the installation.
# It builds an optional package only if that is installed. With `all`, it also builds the others, into build-service/more/.
set -eu
umask 022
export PATH="$PATH:/usr/sbin:/sbin"
cd "$(dirname "$0")/.."

fail() {
    echo "install-service.sh: $1" >&2
    exit "${2:-1}"
}

say() { printf '\n%s\n' "$*"; }

as_root() {
    if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi
}

is_installed() { # PACKAGE
    if [ "$kind" = deb ]; then
        dpkg-query -W -f '${Status}\n' "$1" 2>/dev/null | grep -q 'ok installed'
    else
        rpm -q --quiet "$1"
    fi
}

name_of() { # FILE
    if [ "$kind" = deb ]; then dpkg-deb -f "$1" Package; else rpm -qp --queryformat '%{NAME}' "$1"; fi
}

# build.sh builds a commit, so a source archive gets one, outside of its directory.
commit_sources() {
    export GIT_DIR="$out/git" GIT_WORK_TREE="$PWD"
    git init --quiet
    git add --all
    git -c user.name=Chronos -c user.email=chronos@localhost -c commit.gpgsign=false commit --quiet --no-verify --message "A source archive"
}

# Prints the optional packages that are not installed, as build.sh names them.
unused_packages() {
    for name in container kubernetes mqtt sql ssh; do
        is_installed "chronos-executor-$name" || printf '%s ' "$name"
    done
    is_installed chronos-dev || is_installed chronos-devel || printf dev
}

build_packages() (
    [ -e .git ] || commit_sources
    FAST_BUILD=yes UNPACKED=$out/unpacked PACKAGES=$out/more sh packaging/build.sh "$kind" >/dev/null
)

# An installed executor needs the same version as the node.
choose_packages() {
    for file in "$out"/more/*."$kind"; do
        name=$(name_of "$file")
        case $name in
        chronos | chronos-common | chronosctl | chronos-agent) ;;
        *) is_installed "$name" || continue ;;
        esac
        mv "$file" "$out"
    done
}

install_packages() {
    if [ "$kind" = rpm ]; then
        as_root dnf install -y --allowerasing "$out"/*.rpm
        [ "$is_upgrade" ] || [ ! -d /run/systemd/system ] || as_root systemctl enable --now chronos || true
        return
    fi
    # apt reads the files as root, because its own user may not enter this directory. An edited chronos.yaml stays.
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -q -y -o DPkg::Lock::Timeout=900 -o APT::Sandbox::User=root \
        -o Dpkg::Options::=--force-confold "$out"/*.deb
}

check_service() {
    [ -d /run/systemd/system ] ||
        fail "the packages are installed, but systemd is not running. Start the node as the user chronos: chronos --config /etc/chronos/chronos.yaml"
    systemctl is-active --quiet chronos && return
    as_root journalctl --unit chronos --lines 10 --no-pager --output cat >&2
    fail "the packages are installed, but the node does not run; its log is above. Correct the cause, then run: sudo systemctl restart chronos"
}

print_next_steps() {
    install="sudo apt-get update && sudo apt-get install -y ./*.deb"
    [ "$kind" = deb ] || install="sudo dnf install -y --allowerasing ./*.rpm && sudo systemctl enable --now chronos"
    cat <<END

The node is running. Create a job, and run it:

  sudo chronosctl job create --name hello --schedule '0 4 * * *' --command 'echo hello'
  sudo chronosctl job trigger hello --wait

Commands run in a sandbox, which hides home directories and keeps most files read-only. To run a job as under cron, allow its user once:

  sudo chronos-setup allow-user root

Then create the job with --user root. Each administrator of Chronos gains that account, so prefer a user such as postgres or www-data.

To move this machine's crontabs into Chronos, run: sudo chronos-setup import-cron

The web page is at http://127.0.0.1:8080/, and asks for the token in /etc/chronos/admin.token.

For a cluster of three, you need two more machines with the same distribution, version and architecture:

  1. Copy these files into an empty directory on each of them: $out/*.$kind
  2. In that directory, run: $install
  3. On this machine, run: sudo chronosctl node token create
  4. On the other two, run the command that it prints, with sudo.
END
}

print_optional_packages() {
    set -- "$out"/more/*."$kind"
    if [ -e "$1" ]; then
        say "The optional packages that are not installed are in $out/more."
    elif [ "$(unused_packages)" ]; then
        say "To also build the packages for SQL, container, Kubernetes, MQTT and SSH jobs, run: sh packaging/install-service.sh all"
    fi
}

case $* in
"" | build | install) only=$* builds_all="" ;;
all) only="" builds_all=yes ;;
"build all" | "all build") only=build builds_all=yes ;;
*) fail "usage: sh packaging/install-service.sh [all | build | build all | install]" 2 ;;
esac
[ "$(id -u)" -eq 0 ] || command -v sudo >/dev/null || fail "the installation needs root, and sudo is not installed; run this as root"
[ ! -s /var/lib/chronos-installed ] ||
    fail "install.sh has installed Chronos on this machine; upgrade it with the install.sh of a release, or uninstall it first"
kind=rpm
[ ! -e /etc/debian_version ] || kind=deb

out=$(sh packaging/private-directory.sh build-service)
if [ "$only" != install ]; then
    export OMIT_PACKAGES=""
    [ "$builds_all" ] || OMIT_PACKAGES=$(unused_packages)

    say "1. Install what the build needs"
    sh packaging/install-dependencies.sh service

    say "2. Build the packages"
    rm -rf "$out/more" "$out/git" "$out"/*."$kind"
    build_packages
    rm -rf "$out/git"
    choose_packages
fi
if [ "$only" = build ]; then
    say "The packages are in $out. To install them, run: sh packaging/install-service.sh install"
    print_optional_packages
    exit
fi
set -- "$out"/*."$kind"
[ -e "$1" ] || fail "$out has no packages; first run: sh packaging/install-service.sh build"

say "3. Install them"
is_upgrade=""
! is_installed chronos || is_upgrade=yes
install_packages
check_service

if [ "$is_upgrade" ]; then
    say "The node runs the new version. For the other nodes, follow docs/operation/upgrade.md with these files: $out/*.$kind"
else
    print_next_steps
fi
print_optional_packages
