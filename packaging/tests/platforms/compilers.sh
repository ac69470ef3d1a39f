#!/bin/sh
# Builds with another C library or compiler, with warnings as errors: `compilers.sh musl|oldest`. platforms.sh runs it in a root.
set -eux
sh packaging/install-dependencies.sh build

# Copies the headers of the libraries, but not those of glibc, into one folder.
copy_headers() {
    mkdir -p /headers
    for package in $(sh packaging/tests/platforms/libraries.sh | grep -vx libc6-dev) "$@"; do
        dpkg -L "$package" | grep '^/usr/include/.*\.h$' | while read -r header; do
            name=${header#/usr/include/}
            install -D -p "$header" "/headers/${name#*-linux-gnu/}"
        done
    done
}

configure() { # folder, options
    folder=$1
    shift
    cmake -G Ninja -S . -B "$folder" -DCMAKE_BUILD_TYPE=None -DCMAKE_C_FLAGS="-O1 -idirafter /headers" -DCHRONOS_WERROR=ON "$@"
}

# Debian has no libraries for musl, so nothing is linked, not even the programs that an object waits for.
musl() {
    apt-get install -q -y --no-install-recommends musl-tools
    copy_headers linux-libc-dev
    # Debian builds libxcrypt for glibc, whose macros its header uses.
    sed -i 's|#include <sys/cdefs.h>|#define __BEGIN_DECLS\n#define __END_DECLS\n#define __THROW\n#define __nonnull(x)|' /headers/crypt.h
    export PKG_CONFIG_SYSTEM_INCLUDE_PATH=/usr/include:/usr/include/x86_64-linux-gnu # they have the headers of glibc
    export REALGCC=gcc # musl-gcc would start the older compiler of Debian
    configure build-musl -DCMAKE_C_COMPILER=musl-gcc -DCMAKE_C_LINKER_LAUNCHER=true -DCHRONOS_TESTS=OFF
    ninja -C build-musl -t targets all | sed -n 's/^\(.*\.c\.o\): .*/\1/p' | xargs ninja -C build-musl -k 0
}

# glibc, libuv, libcurl and libpq as in RHEL 9; React and dagre from npm, as there and on Ubuntu 22.04.
oldest() {
    export SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt
    [ -d /old-tools ] || micromamba create -q -y -p /old-tools -c conda-forge gcc_linux-64=16 sysroot_linux-64=2.34
    [ -d /old-libraries ] || micromamba create -q -y -p /old-libraries -c conda-forge libuv=1.42 libcurl=7.76 libpq=13
    mkdir -p /old-modules/curl /old-modules/uv
    cp /old-libraries/lib/pkgconfig/libuv.pc /old-libraries/lib/pkgconfig/libcurl.pc /old-libraries/lib/pkgconfig/libpq.pc /old-modules
    cp -Rp /old-libraries/include/uv* /old-libraries/include/curl /old-libraries/include/libpq* /old-libraries/include/p*_ext.h /old-modules
    sed -i '/^Requires.private/d; s|^Cflags:.*|Cflags: -I/old-modules|' /old-modules/*.pc # that environment has OpenSSL 1.1, too
    copy_headers
    rm -f /usr/share/nodejs/react-dom/package.json
    sh packaging/install-dependencies.sh build
    apt-get install -q -y --no-install-recommends libcmocka-dev openssl faketime
    cp /usr/include/cmocka.h /headers
    PATH=/old-tools/bin:$PATH PKG_CONFIG_PATH=/old-modules configure build-oldest -DCMAKE_C_COMPILER=x86_64-conda-linux-gnu-gcc \
        -DCMAKE_LIBRARY_PATH=/usr/lib/x86_64-linux-gnu -DCMAKE_EXE_LINKER_FLAGS=-Wl,--allow-shlib-undefined -DCHRONOS_WEB=ON \
        -DCHRONOS_ONLY_TESTS='^integration\.(webhook|notifications|https|cluster|cluster_failing|cluster_changing|chronosctl)\.lmdb'
    ninja -C build-oldest -k 0
    grep -q '^CHRONOS_WEB_MODULES:PATH=/usr/local/' build-oldest/CMakeCache.txt
    ldd build-oldest/bin/chronos | grep -c -E 'lib(uv|curl).* => /old-libraries/' | grep -x 2
    ctest --test-dir build-oldest -j 4 -R '^integration\.' --output-on-failure
}

"$1"
