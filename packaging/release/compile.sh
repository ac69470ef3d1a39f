#!/bin/sh
# Compiles Chronos for old systems: `compile.sh WORK amd64|arm64`. The build is WORK/ARCHITECTURE/build.
#
# One build serves node and agent, against glibc 2.17. A second call compiles only what has changed.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
source=$(cd "$here/../.." && pwd)
work=$1
case $2 in
amd64) platform=linux-64 machine=x86_64 gcc=16.2.0 binutils=2.46.1 ;;
arm64) platform=linux-aarch64 machine=aarch64 gcc=15.2.0 binutils=2.45.1 ;;
esac
target=$machine-conda-linux-gnu
root=$work/$2
prefix=$root/usr/lib/chronos
tools=$root/tools

recipe=$(cat "$here/compile.sh" "$here/libraries.sh" "$here/libraries.txt" "$here/private.py" "$source/plugins/system_authorities.h" | cksum)
if [ "$(cat "$root/recipe" 2>/dev/null)" != "$recipe" ]; then
    rm -rf "$root"
    micromamba create -q -y --override-channels -c conda-forge -p "$tools" "gcc_impl_$platform==$gcc" "binutils_impl_$platform==$binutils" \
        "sysroot_$platform==2.17" patchelf==0.17.2
    rm "$tools/lib/gcc/$target"/*/specs # it gives each program this folder as a search path
    echo "$recipe" >"$root/recipe"
fi

export work root prefix platform target PATH="$tools/bin:$PATH" CC="$target-gcc" AR="$target-ar" RANLIB="$target-ranlib" STRIP="$target-strip"
export CFLAGS="-ffile-prefix-map=$source=. -ffile-prefix-map=$root=." CPPFLAGS="" LDFLAGS="-Wl,--as-needed -Wl,-rpath-link,$prefix/lib"
export PKG_CONFIG_LIBDIR="$prefix/lib/pkgconfig" PKG_CONFIG_SYSROOT_DIR="$root" PKG_CONFIG_PATH=""
sh "$here/libraries.sh"

cmake -G Ninja -S "$source" -B "$root/build" -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR="$machine" -DCMAKE_BUILD_TYPE=Release \
    -DCMAKE_C_FLAGS_RELEASE=-O2 -DCHRONOS_TESTS=OFF -DCHRONOS_WEB=ON -DCHRONOS_WEB_MODULES=/usr/share/nodejs \
    -DLLHTTP_SOURCES=/usr/share/llhttp -DLLHTTP_INCLUDE=/usr/share/include/llhttp \
    "-DCMAKE_PROJECT_chronos_INCLUDE=$here/portable.cmake" "-DKERNEL_HEADERS=$prefix/$target/sysroot/usr/include"
ninja -C "$root/build" archived
