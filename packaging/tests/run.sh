#!/bin/sh
# Builds and tests the packages of HEAD: `sh packaging/tests/run.sh [short|same|upgrade|survival|everyday|leaving_cron|patch_day|ansible]`, as root. The last line is "N passed, N failed".
#
#   short   the Debian packages, in an overlay of this machine's system; upgrades from the same build under an older version
#   same    as short, in a clean root made by debootstrap
#   upgrade only the upgrade from the packages of the newest release, in an overlay
#   survival only commands that outlive restarts and upgrades, in clean roots of Debian 12 and 13; $ROOTS keeps these roots
#   everyday only everyday cron jobs and the service for commands outside the sandbox, in the same roots
#   leaving_cron only the guide from cron to Chronos and back, in the root of Debian 12
#   patch_day only reboots of three nodes over the due times of those jobs, on Debian 12
#   ansible only the Ansible role, with each of $ansible_versions
#   (none)  all of these, and: the same build twice, rpms, the Ansible role, an upgrade from an earlier commit with its data
#
# $PACKAGES: a folder with Debian packages of build.sh, to test instead of a new build. $KEEP=1 keeps the work folder.
# $ROOT: an existing clean root; the tests do not change it. $CHRONOS_TEST_UPGRADE_FROM: the earlier commit for the upgrade.
set -u
cd "$(dirname "$0")/../.." || exit 1
. packaging/tests/root.sh
. packaging/tests/machine.sh
. packaging/tests/checks.sh
. packaging/tests/agent.sh
. packaging/tests/from-source.sh
. packaging/tests/released.sh
mode=${1:-full}
# Of ansible-core: that of this machine's Debian, that of Debian 13, and the newest.
ansible_versions="debian 2.19.4 2.22.0"
# The clone may belong to another user than root.
git_() { git -c "safe.directory=$PWD" "$@"; }
head=$(git_ rev-parse HEAD) # HEAD may move during the tests
passed=0
failed=0
mounted=""
work=$(mktemp -d)
mkdir "$work/share"

trap leave EXIT
trap 'exit 1' INT TERM

# check NAME COMMAND...
check() {
    checked=$1
    shift
    begun_s=$(date +%s)
    if "$@"; then
        passed=$((passed + 1))
        echo "ok      $checked ($(($(date +%s) - begun_s)) s)"
    else
        failed=$((failed + 1))
        echo "FAILED  $checked"
        return 1
    fi
}

finish() {
    echo "$passed passed, $failed failed"
    [ "$failed" -eq 0 ]
    exit
}

build() { # KIND FOLDER [COMMIT]
    mkdir -p "$2" && PACKAGES=$2 nice packaging/build.sh "$1" "${3:-$head}" >"$work/build.log" 2>&1 || {
        tail -20 "$work/build.log"
        return 1
    }
}

# Watchdog, sandbox and readiness need systemd, so there is no init script. The lintian of Debian 13 lacks this tag, and refuses its name.
lint_debs() {
    no_init=$(lintian-explain-tags --list-tags | grep -x package-supports-alternative-init-but-no-init.d-script)
    lintian --allow-root --fail-on error,warning,info --display-info ${no_init:+"--suppress-tags=$no_init"} "$packages"/chronos_*.changes
}

# The loader of a glibc before 2.36 refuses packed relocations.
declares_glibc() {
    for deb in "$packages"/chronos-common_*.deb "$packages"/chronosctl_*.deb; do
        dpkg-deb --fsys-tarfile "$deb" | grep -c GLIBC_ABI_DT_RELR >/dev/null || continue
        dpkg --compare-versions "$(dpkg-deb -f "$deb" Depends | sed 's/.*libc6 (>= \([0-9.]*\)).*/\1/')" ge 2.36 || return 1
    done
}

# The pages are not compressed, so that links between them work.
unpacked_pages() {
    dpkg-deb -x "$packages"/chronos_*.deb "$work/files" && dpkg-deb -x "$packages"/chronos-common_*.deb "$work/files" || return 1
    ! find "$work/files/usr/share/doc/chronos" -name '*.gz' ! -name 'changelog*' | grep .
}

# Tests packaging/kubernetes with the files of the packages instead of an image.
pods() {
    dpkg-deb -x "$packages"/chronosctl_*.deb "$work/files" && python3 -B packaging/tests/kubernetes.py "$work/files"
}

same() {
    build deb "$work/again" && for file in "$work/again"/*.deb; do
        cmp "$file" "$packages/$(basename "$file")" || return 1
    done
}

# Copies of $packages with an older version number. As in the releases, chronos has the files of chronos-common.
older_of_the_same() {
    mkdir "$work/older"
    for name in chronos chronosctl; do
        dpkg-deb -R "$packages"/${name}_*.deb "$work/older/$name" || return 1
    done
    dpkg-deb -x "$packages"/chronos-common_*.deb "$work/older/chronos" &&
        rm -r "$work/older/chronos/usr/share/doc/chronos-common" "$work/older/chronos/etc/pam.d" || return 1
    libraries=$(dpkg-deb -f "$packages"/chronos-common_*.deb Depends)
    for name in chronos chronosctl; do
        sed -i "s/^Version: .*/Version: 0older/; s/(= [^)]*)/(= 0older)/; s/chronos-common (= 0older)/$libraries/" "$work/older/$name/DEBIAN/control" &&
            dpkg-deb -Znone -b "$work/older/$name" "$packages/${name}_0older_all.deb" >/dev/null || return 1
    done
}

# The previous release.
older_of_another_commit() {
    older_is_release=1
    commit=${CHRONOS_TEST_UPGRADE_FROM:-6321b959bde47ed9a7c5b92c924a233ccfc4f59b}
    VERSION=0older build deb "$work/older" "$commit" && cp "$work/older"/chronos_*.deb "$work/older"/chronosctl_*.deb "$packages"
}

# Makes a repository as in repo.md, with a temporary key. The root sees it as /packages/repository.
repository() {
    GNUPGHOME=$work/gnupg
    export GNUPGHOME
    mkdir -m 0700 "$GNUPGHOME" &&
        gpg --batch --quiet --passphrase '' --quick-generate-key 'Chronos packages <packages@example.org>' ed25519 sign 1d 2>/dev/null &&
        packaging/repository.sh "$packages/repository" packages@example.org "$packages"/*.deb >"$work/repository.log" 2>&1 || {
        tail -5 "$work/repository.log"
        return 1
    }
    gpgconf --kill gpg-agent
}

try_ansible() {
    for version in $ansible_versions; do
        check "the Ansible role, ansible-core $version" sh packaging/tests/ansible.sh "$packages" "$version"
    done
}

# on_server RELEASE TEST
on_server() {
    system=${ROOTS:-$work}/server-$1
    make_server "$system" "$1" && SYSTEM=$system PACKAGES=$packages CHRONOS_TEST_DEADLINE=60 python3 -B "tests/integration/$2"
}

# mail_packages RELEASE: downloads two further mail programs for that server, each with the packages that it lacks.
mail_packages() {
    system=${ROOTS:-$work}/server-$1
    make_server "$system" "$1" || return 1
    MAIL_PACKAGES=$work/mail
    export MAIL_PACKAGES
    for package in postfix msmtp-mta; do
        folder=$MAIL_PACKAGES/${package%-mta}
        mkdir -p "$folder/partial" &&
            apt-get install -q -y --download-only --no-install-recommends -o "Dir=$system" -o "Dir::State::status=$system/var/lib/dpkg/status" \
                -o "Dir::Cache=$folder" -o "Dir::Cache::archives=$folder" -o Debug::NoLocking=1 $package >"$work/fetch.log" 2>&1 || {
            tail -5 "$work/fetch.log" >&2
            return 1
        }
    done
}

# The other packages leave again, because later checks install an older version.
the_advice() {
    others="chronos-agent chronos-executor-container chronos-executor-kubernetes chronos-executor-mqtt chronos-executor-sql"
    # shellcheck disable=SC2086 # a list
    apt_get install $others && python3 -B tests/integration/install/advice_installed.py "$leader"
    code=$?
    # shellcheck disable=SC2086 # a list
    apt_get purge $others && return $code
}

start_root() { # FOLDER
    newest=$(dpkg-deb -f "$(ls "$packages"/chronos_*.deb | grep -v _0older_)" Version)
    installed="chronos=$newest chronosctl=$newest"
    check "systemd starts in the root" boot "$1" && check "a signed repository" use_repository
}

overlay_of_this_machine() {
    check "repository" repository
    check "root" mount_overlay "$work/overlay" / && check "tools for jobs" download "$work/overlay/root" "$tools_for_jobs"
}

# All tests of the Debian packages in the root $1. They first install an older version, then upgrade.
try_in() {
    start_root "$1" || return 0
    check "install, start, first run" install_to_first_run
    check "what is there after installing" what_is_there
    check "who may do what" who_may_do_what
    check "start to ready" start_to_ready
    check "sandbox" the_sandbox
    check "webhook-only.conf" the_webhook_drop_in
    check "watchdog" the_watchdog
    check "reload" reload
    check "security.strict" strict
    check "a broken configuration" broken_configuration
    check "data of a newer version" newer_data
    check "sqlite" sqlite
    # shellcheck disable=SC2086 # a list
    check "chronos-dev" apt_get install chronos-dev $2 && check "a plugin built with it" a_plugin
    check "the paths and settings that Chronos advises" the_advice
    check "purge" purge
    # The release build of the tests, if there is one.
    [ ! -e build/bin/chronos-plugin-check ] || { check "install from source" install_from_source "$1" && check "its service" service_from_source; }
    check "an older version" apt_get install --allow-downgrades chronos=0older chronosctl=0older
    check "upgrade of a node, and back" one_node_upgraded
    check "three nodes" three_nodes
    check "upgrade" upgrade
    check "remove" remove
    check "install again, with the data of before" again
    check "purge" purge
    try_agent
    [ "$mode" != full ] || try_released
    halt
}

if [ "$(id -u)" -ne 0 ]; then
    echo "packaging/tests/run.sh mounts and starts systemd: run it as root" >&2
    exit 1
fi
sh packaging/install-dependencies.sh package-test || exit 1

packages=$work/packages
if [ "${PACKAGES:-}" ]; then
    cp -R "$PACKAGES" "$packages"
else
    check "build" build deb "$packages" || finish
fi
if [ "$mode" = upgrade ]; then
    overlay_of_this_machine && start_root "$work/overlay/root" && check "cron" apt_get install cron && try_released
    [ "${CHRONOS_TEST_RELEASED:-}" ] || check "$released: three nodes and two agents" cluster_upgraded
    finish
fi
if [ "$mode" = survival ]; then
    for release in bookworm trixie; do
        check "commands survive on $release" on_server $release commands/survival_guests.py
    done
    finish
fi
if [ "$mode" = everyday ]; then
    for release in bookworm trixie; do
        check "everyday jobs on $release" on_server $release commands/everyday.py
        check "commands outside the sandbox on $release" on_server $release commands/as_cron_guests.py
        check "each subset of the processes is killed on $release" on_server $release commands/test_killed_processes.py
    done
    finish
fi
if [ "$mode" = leaving_cron ]; then
    check "from cron and back" on_server bookworm cron/leaving_cron.py
    check "mail programs" mail_packages bookworm && check "the server after the import" on_server bookworm cron/imported_server.py
    check "the first five pages of the manual" on_server bookworm install/five_pages.py
    finish
fi
if [ "$mode" = patch_day ]; then
    check "patch day" on_server bookworm cluster/patch_day.py
    finish
fi
if [ "$mode" = ansible ]; then
    check "repository" repository && try_ansible
    finish
fi
check "lintian" lint_debs
check "the packages declare their glibc" declares_glibc
check "pages are as they were written" unpacked_pages
check "pods of Kubernetes" pods
# Debian has user-mode-linux for x86 only.
[ "$(uname -m)" != x86_64 ] || check "jobs with limits and users, with cgroup v2" in_machine packaging/tests/in-machine.sh

if [ "$mode" = short ]; then
    check "an older version to upgrade from" older_of_the_same
    overlay_of_this_machine && try_in "$work/overlay/root" ""
    finish
fi

if [ -z "${PACKAGES:-}" ] && [ "$mode" = full ]; then
    check "twice the same" same
    check "rpms" sh packaging/tests/rpm.sh "$head"
fi
build_plugin="gcc libc6-dev make pkg-config openssl" # the advice needs the last one
if [ "$mode" = same ]; then
    check "an older version to upgrade from" older_of_the_same
else
    check "an earlier commit's packages" older_of_another_commit
fi
check "repository" repository
try_ansible
# Stays unchanged, so that $ROOT can name it in later runs.
[ "${ROOT:-}" ] || check "clean root" make_clean "$work/clean" || finish
check "root" mount_overlay "$work/overlay" "${ROOT:-$work/clean}" && check "dependencies" fetch "$work/overlay/root" "$build_plugin $tools_for_jobs" &&
    try_in "$work/overlay/root" "$build_plugin"
finish
