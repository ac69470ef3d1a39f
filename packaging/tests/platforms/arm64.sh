#!/bin/sh
# Builds for arm64 with conda-forge's cross compiler and Debian's libraries, and tests under qemu-user: `arm64.sh AMD64_BUILD`. platforms.sh runs it in a root.
set -eux
dpkg --add-architecture arm64
# qemu comes from Debian 13: version 7.2 cannot map a file that is larger than the memory, and 10.0.2 deadlocks in forked children.
sed -n 's/ bookworm / trixie /p' /etc/apt/sources.list >/etc/apt/sources.list.d/trixie.list
printf 'Package: *\nPin: release n=trixie\nPin-Priority: 1\n' >/etc/apt/preferences.d/trixie
apt-get update -q
libraries=$(sh packaging/tests/platforms/libraries.sh | sed 's/$/:arm64/')
# The first list is for the programs of amd64.
dpkg -s qemu-user >/dev/null 2>&1 || sh packaging/install-dependencies.sh build
# shellcheck disable=SC2086 # a list
apt-get install -q -y --no-install-recommends libc6-dev:arm64 qemu-user/trixie pkgconf:arm64 libcmocka-dev:arm64 libpam-modules:arm64 \
    $libraries openssl procps \
    node-llhttp # the sources, because Debian 13 has offered a library for amd64

[ -d /cross ] || SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt micromamba create -q -y -p /cross -c conda-forge gcc_impl_linux-aarch64=15
rm -f /cross/lib/gcc/*/*/specs # It gives each program this directory as a search path.
system="--sysroot=/ -idirafter /usr/include/aarch64-linux-gnu -B/usr/lib/aarch64-linux-gnu -Wl,-rpath-link,/usr/lib/aarch64-linux-gnu"

# The tests start programs of arm64, which the kernel must pass to qemu. A user namespace keeps that setting from the machine (Linux 6.7).
mkfifo /run/unshared
unshare --user --mount sh -c 'echo >/run/unshared; exec sleep infinity' &
namespace=$!
trap 'kill $namespace' EXIT
read -r _ </run/unshared
echo '0 0 65536' | tee /proc/$namespace/uid_map >/proc/$namespace/gid_map
emulated() { nsenter --target $namespace --user --mount --wd="$PWD" "$@"; }
emulated sh -c 'mount -t binfmt_misc binfmt_misc /mnt && cat /usr/share/qemu/binfmt.d/qemu-aarch64.conf >/mnt/register'

emulated cmake -G Ninja -S . -B build-arm64 -DCMAKE_BUILD_TYPE=None -DCMAKE_C_FLAGS="-O2 $system" -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=aarch64 \
    -DCMAKE_C_COMPILER=/cross/bin/aarch64-conda-linux-gnu-gcc -DPKG_CONFIG_EXECUTABLE=aarch64-linux-gnu-pkg-config -DCMAKE_CROSSCOMPILING_EMULATOR=env
emulated ninja -C build-arm64 -k 0
export CHRONOS_TEST_DEADLINE=120
emulated env CHRONOS_BUILD="$PWD/build-arm64" python3 -B packaging/tests/platforms/architectures.py "$1"
emulated ctest --test-dir build-arm64 -j $((3 * $(nproc))) -R '^unit\.' -E '^unit\.executor_shell$' --output-on-failure
# qemu-user ignores limits of the address space, so exactly one case of this test fails.
emulated build-arm64/tests/test_executor_shell >build-arm64/shell.log 2>&1 || cat build-arm64/shell.log
grep -A1 -F '[  FAILED  ] 1 test(s)' build-arm64/shell.log | grep -w test_limits
