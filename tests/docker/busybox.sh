#!/bin/sh
# Compiles the BusyBox of Debian 13 against musl, and prints the path of a root that has both. Debian's own build uses glibc, and lacks flock.
# Its crond has the options of Alpine. With FEATURE_CROND_CALL_SENDMAIL, crond ignores PATH in a crontab.
set -eu
# shellcheck source=packaging/release/debian.sh
. "$(dirname "$0")/../../packaging/release/debian.sh"
place=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/chronos-tests/busybox-$(cksum <"$0" | cut -d' ' -f1)
options="BUSYBOX LFS LONG_OPTS ASH ASH_BASH_COMPAT ASH_ECHO ASH_PRINTF ASH_TEST ASH_CMDCMD FEATURE_SH_MATH CAT CHMOD CHOWN CROND
    FEATURE_CROND_D FEATURE_CROND_CALL_SENDMAIL FEATURE_CROND_SPECIAL_TIMES DATE ECHO ENV FALSE FLOCK GREP ID MKDIR RM RUN_PARTS SLEEP TEST TOUCH TRUE"

compile() {
    debian_apt "$place/apt" source --download-only busybox
    tar -xf busybox_*.orig.tar.bz2 --strip-components=1
    mkdir kernel
    ln -s /usr/include/linux /usr/include/asm-generic "/usr/include/$(uname -m)-linux-gnu/asm" kernel

    make allnoconfig
    for option in $options; do
        sed -i "s/^# CONFIG_$option is not set/CONFIG_$option=y/" .config
    done
    sed -i 's|^CONFIG_FEATURE_CROND_DIR=.*|CONFIG_FEATURE_CROND_DIR="/var/spool/cron"|' .config
    make -j "$(nproc)" CC=musl-gcc "EXTRA_CFLAGS=-idirafter $PWD/kernel" busybox

    install -D -t "$place/new/bin" busybox
    for name in $(./busybox --list); do
        ln -s busybox "$place/new/bin/$name"
    done
    install -D -t "$place/new/lib" /lib/ld-musl-*.so.1
}

if [ ! -d "$place/root" ]; then
    rm -rf "$place"
    mkdir -p "$place/source"
    cd "$place/source"
    compile >/dev/null </dev/null
    mv "$place/new" "$place/root"
    rm -rf "$place/source" "$place/apt"
fi
echo "$place/root"
