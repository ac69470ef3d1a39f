#!/bin/sh
# Builds parts of a release from a clone of HEAD, and tests them: `sh packaging/tests/release.sh CHECK...`, as root on amd64.
#
#   amd64       the archives on old systems; the tests of the bundled libraries; the time of a first run
#   again       after amd64: a second build, in another folder and without a cache, gives the same files
#   installer   the archives for amd64 under systemd: install.sh, and the page for three machines
#   layer       the layer for amd64 under Docker, on three bases; crontabs beside BusyBox's crond
#   arm64       the archives on old systems, under qemu-user
#   published   packages, chart, site, checksums and signature
#   rpms        after published: rpm.sh with its rpms
#   image       the image under Docker
#   publishing  the scripts of the release workflow, against a local registry and web server
#
# $RELEASES: a folder that keeps the builds, so that a later run continues in them. The last line is "N passed, N failed".
# shellcheck disable=SC2317 # the checks are called by name
set -u
cd "$(dirname "$0")/../.." || exit 1
. packaging/release/debian.sh
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
trap 'exit 1' INT TERM
work=${RELEASES:-$scratch}
out=$work/first/build-release

release() { # CLONE ARGUMENT...
    clone=$work/$1
    shift
    git init -q "$clone" && git -c "safe.directory=$PWD" push -q --force "$clone" HEAD:refs/heads/tested &&
        git -C "$clone" checkout -q --force --detach tested && sh "$clone/packaging/release.sh" "$@"
}

check_amd64() {
    release first amd64 && python3 -B tests/integration/install/old_systems.py "$out" amd64 || return
    tar -C "$scratch" -xf "$out"/chronos-[0-9]*-linux-amd64.tar.gz || return
    # An archive has no programs with a stepped clock. The page for three machines sends mail.
    for test in plugins/test_webhook.py access/test_https.py "cluster/test_tls.py Tls" plugins/test_sql.py plugins/test_mqtt.py; do
        # shellcheck disable=SC2086 # a file and its class
        CHRONOS_BUILD=$(echo "$scratch"/chronos-*-amd64) python3 -B tests/integration/$test || return
    done
    python3 -B tests/bench/first_run.py "$out"
}

check_again() (
    export CCACHE_DISABLE=1
    umask 077
    release second/clone amd64 && cd "$out" && grep -- -amd64 "$work/second/clone/build-release/SHA256SUMS" | sha256sum --check
)

check_installer() {
    release first amd64 || return
    for name in test_installer three_machines; do
        RELEASE_FOLDER=$out CHRONOS_TEST_SCALE=full CHRONOS_TEST_DEADLINE=120 python3 -B tests/integration/install/$name.py || return
    done
}

check_layer() {
    release first layer && python3 -B tests/docker/beside_crond.py "$out" && RELEASE_FOLDER=$out python3 -B tests/docker/layer.py &&
        REAL_BUSYBOX=$(sh tests/docker/busybox.sh)/bin/busybox python3 -B tests/integration/commands/test_guards.py -k busybox
}

# qemu comes from Debian 13: version 7.2 cannot map a file that is larger than the memory.
check_arm64() {
    release first arm64 || return
    (cd "$scratch" && debian_apt "$work/first/build-release-work/apt" download qemu-user && dpkg -x qemu-user_*.deb qemu) &&
        python3 -B tests/integration/install/old_systems.py "$out" arm64 "$scratch/qemu/usr/bin/qemu-aarch64"
}

check_published() (
    export GNUPGHOME="$scratch/gnupg"
    trap 'gpgconf --kill gpg-agent' EXIT
    mkdir -m 700 "$GNUPGHOME" && gpg --batch --passphrase '' --quick-generate-key release@example.org ed25519 &&
        release first --key release@example.org deb rpm chart site && cd "$out" &&
        gpg --verify SHA256SUMS.asc SHA256SUMS && sha256sum --check SHA256SUMS &&
        grep -q ' chronos_.*_debian[0-9]*_amd64\.deb$' SHA256SUMS && grep -q ' chronos-agent-.*\.debian[0-9]*\..*\.rpm$' SHA256SUMS &&
        tar -tf chronos-[0-9]*.tgz chronos/Chart.yaml && tar -tf chronos-manual-*.tar.gz --wildcards '*/operation/installation*'
)

check_rpms() { sh packaging/install-dependencies.sh package-test && PACKAGES=$out sh packaging/tests/rpm.sh; }

check_image() { release first image && python3 -B tests/docker/image.py "$out"; }

check_publishing() (
    version=$(sed -n 's/^version: //p' packaging/helm/Chart.yaml)
    export RELEASE_URL="http://github.localhost/Example/Chronos/releases/download/v$version" RELEASE_IMAGE=127.0.0.1:5000/example/chronos
    sh packaging/install-dependencies.sh publish && sh tests/docker/install.sh && release first amd64 image chart &&
        RELEASE_FOLDER=$out python3 -B tests/integration/install/publishing.py
)

passed=0 failed=0
for name; do
    if "check_$name"; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "FAILED: $name"
    fi
done
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
