#!/bin/sh
# Gets or compiles the libraries of libraries.txt for one architecture: `libraries.sh`, with the variables of compile.sh.
#
# They go to $prefix, with their licences and origins in $prefix/origins/PACKAGE/. They believe to be in /usr/lib/chronos, so only root can
# give OpenSSL a configuration or modules, and the system's openssl.cnf, which is for another version, has no effect.
# shellcheck disable=SC2154,SC2086 # the variables of compile.sh; lists of flags
set -eu
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=packaging/release/debian.sh
. "$here/debian.sh"

column() { awk -v from="$1" -v column="$2" '$1 == from {gsub(",", " ", $4); print $column}' "$here/libraries.txt"; }
version_of() { awk -v package="$1" '$2 == package {print $3}' "$here/libraries.txt"; }

from_conda() {
    specs=""
    for package in $(column conda 2); do
        specs="$specs $package==$(version_of "$package")"
    done
    # zlib has the headers of libzlib. With the headers of a new kernel, the programs use its calls where it has them.
    micromamba create -q -y --override-channels -c conda-forge --platform "$platform" --no-deps --always-copy -p "$prefix" \
        --relocate-prefix /usr/lib/chronos $specs "zlib==$(version_of libzlib)" "kernel-headers_$platform==6.12.0"
    for package in $(column conda 2); do
        mkdir -p "$prefix/origins/$package"
        python3 - "$prefix/conda-meta/$package"-[0-9]*.json "$prefix/origins/$package" <<'END'
import json, pathlib, sys
record, origin = json.load(open(sys.argv[1])), pathlib.Path(sys.argv[2])
(origin / "purl").write_text("pkg:conda/{name}@{version}?build={build}&channel=conda-forge&subdir={subdir}".format_map(record))
licences = sorted(path for path in pathlib.Path(record["extracted_package_dir"], "info/licenses").rglob("*") if path.is_file())
(origin / "licence").write_bytes(b"\n".join(path.read_bytes() for path in licences) or record["license"].encode())
END
    done
    # shellcheck disable=SC2046 # a list
    python3 "$here/private.py" "$prefix/lib" $(column conda 4)
}

# link NAME PKG-CONFIG-NAME ARGUMENT...: compiles a small library.
link() {
    name=$1 module=$2
    shift 2
    $CC $CFLAGS -shared -o "$prefix/lib/lib$name.so" "-Wl,-soname,lib$name.so" "$@" $LDFLAGS -Wl,-z,defs
    describe "$name" "$module"
}

describe() { # NAME PKG-CONFIG-NAME
    printf 'Name: %s\nDescription:\nVersion: %s\nLibs: -L/usr/lib/chronos/lib -l%s\nCflags: -I/usr/lib/chronos/include\n' \
        "$2" "$version" "$1" >"$prefix/lib/pkgconfig/$2.pc"
}

# The library contains its compiler flags and the time of its build. So the flags have no paths, and the time is that of Debian's package.
compile_openssl() {
    CFLAGS="-O2 -fstack-protector-strong -D_FORTIFY_SOURCE=2" ./Configure "linux-${target%%-*}" --prefix=/usr/lib/chronos --libdir=lib \
        shared no-apps no-docs no-tests no-afalgeng
    SOURCE_DATE_EPOCH=$(dpkg-parsechangelog -S Timestamp) make -j "$(nproc)" build_generated crypto/buildinf.h
    make -j "$(nproc)" libcrypto.so libssl.so
    cp -L libcrypto.so libssl.so "$prefix/lib"
    install -D -t "$prefix/include/openssl" include/openssl/*.h
    describe crypto libcrypto
    describe ssl libssl
}

compile_sqlite3() {
    make -f Makefile.linux-gcc TOP=. sqlite3.c
    link sqlite3 sqlite3 -pthread -DHAVE_FDATASYNC -DHAVE_USLEEP -DSQLITE_ENABLE_DBSTAT_VTAB -DSQLITE_OMIT_LOAD_EXTENSION sqlite3.c -lm
    cp sqlite3.h "$prefix/include"
}

compile_cjson() {
    link cjson libcjson -DENABLE_LOCALES cJSON.c -lm
    install -D -t "$prefix/include/cjson" cJSON.h
    sed -i 's|^Cflags:.*|& -I/usr/lib/chronos/include/cjson|' "$prefix/lib/pkgconfig/libcjson.pc"
}

compile_lmdb() {
    link lmdb lmdb -pthread libraries/liblmdb/mdb.c libraries/liblmdb/midl.c
    cp libraries/liblmdb/lmdb.h "$prefix/include"
}

compile_mosquitto() {
    link mosquitto libmosquitto -pthread -DWITH_TLS -DWITH_TLS_PSK -DWITH_THREADING -DWITH_UNIX_SOCKETS -DOPENSSL_API_COMPAT=0x10100000L \
        -I. -Ilib -Iinclude -Ideps lib/*.c -Wl,--version-script=lib/linker.version -lssl -lcrypto
    cp include/mosquitto.h include/mqtt_protocol.h "$prefix/include"
}

# libcurl knows one file of CAs, and each distribution has another. So its default becomes a function.
compile_curl() {
    sed -i -e 's/^#ifdef CURL_CA_BUNDLE/#if 1/; s/CURL_CA_BUNDLE/system_authorities_file()/' \
        -e '/^#include "curl_setup.h"/a #include "system_authorities.h"' lib/url.c
    grep -q system_authorities_file lib/url.c
    cp "$here/../../plugins/system_authorities.h" lib
    set --
    # RTSP stays, because plugins/executor_http/stream.c needs one of its options.
    for protocol in DICT FILE FTP GOPHER IMAP IPFS LDAP MQTT POP3 SMB TELNET TFTP WEBSOCKETS; do
        set -- "$@" "-DCURL_DISABLE_$protocol=ON"
    done
    cmake -G Ninja -S . -B build -DCMAKE_SYSTEM_NAME=Linux "-DCMAKE_FIND_ROOT_PATH=$root" -DCMAKE_PREFIX_PATH=/usr/lib/chronos "$@" \
        -DCURL_USE_OPENSSL=ON -DCURL_ZLIB=ON -DUSE_NGHTTP2=ON -DCURL_CA_BUNDLE=none -DCURL_CA_PATH=none -DPICKY_COMPILER=OFF \
        -DCURL_ZSTD=OFF -DCURL_BROTLI=OFF -DCURL_USE_LIBPSL=OFF -DCURL_USE_LIBSSH2=OFF -DUSE_LIBIDN2=OFF -DUSE_LIBRTMP=OFF \
        -DBUILD_CURL_EXE=OFF -DBUILD_TESTING=OFF -DBUILD_EXAMPLES=OFF -DBUILD_LIBCURL_DOCS=OFF -DBUILD_MISC_DOCS=OFF \
        -DCMAKE_UNITY_BUILD=ON -DCMAKE_UNITY_BUILD_BATCH_SIZE=30
    ninja -C build
    cp -L build/lib/libcurl.so "$prefix/lib"
    install -D -t "$prefix/include/curl" include/curl/*.h
    describe curl libcurl
}

# Only libpq, and of its two helper libraries only the form that it needs.
compile_postgresql() {
    ./configure --host="$target" --prefix=/usr --sysconfdir=/etc --disable-rpath --with-openssl --without-icu --without-readline --without-zlib \
        --with-system-tzdata=/usr/share/zoneinfo
    make -C src/backend generated-headers
    make -j "$(nproc)" -C src/port libpgport_shlib.a
    make -j "$(nproc)" -C src/common libpgcommon_shlib.a
    make -j "$(nproc)" -C src/interfaces/libpq -o submake-libpgport all-shared-lib
    cp -L src/interfaces/libpq/libpq.so "$prefix/lib"
    cp src/interfaces/libpq/libpq-fe.h src/include/postgres_ext.h src/include/pg_config_ext.h "$prefix/include"
    describe pq libpq
}

from_debian() { # PACKAGE
    mkdir -p "$work/sources/$1" "$prefix/origins/$1"
    cd "$work/sources/$1"
    debian_apt "$work/apt" source --download-only "$1"
    version=$(sed -n 's/^Version: //p' ./*.dsc | head -1)
    case $version in
    "$(version_of "$1")"[-.+]*) ;;
    *) echo "Debian has $1 $version; update packaging/release/libraries.txt" >&2 && exit 1 ;;
    esac
    dpkg-source --extract ./*.dsc "$root/sources/$1"
    cd "$root/sources/$1"
    "compile_${1%-17}"
    # shellcheck disable=SC2046 # a list
    python3 "$here/private.py" "$prefix/lib" $(awk -v package="$1" '$2 == package {print $4}' "$here/libraries.txt" | tr , ' ')
    cp debian/copyright "$prefix/origins/$1/licence"
    printf 'pkg:deb/debian/%s@%s?arch=source&distro=trixie' "$1" "$version" >"$prefix/origins/$1/purl"
}

expired=$(awk -v today="$(date -u +%F)" '!/^#/ && $5 != "rolling" && $5 < today {printf " %s", $2}' "$here/libraries.txt")
if [ -n "$expired" ]; then
    echo "The support has ended for:$expired. Update packaging/release/libraries.txt." >&2
    exit 1
fi

# Each step that has succeeded stays.
mkdir -p "$root/sources"
if [ ! -e "$prefix/lib/libchronos-nghttp2.so" ]; then
    rm -rf "$prefix"
    from_conda
fi
export CFLAGS="$CFLAGS -O2 -fPIC -fstack-protector-strong -D_FORTIFY_SOURCE=2 -ffunction-sections -fdata-sections -I$prefix/include"
export LDFLAGS="$LDFLAGS -L$prefix/lib -Wl,--gc-sections -Wl,-z,relro -Wl,-z,now"
for package in $(column debian 2); do
    [ ! -e "$prefix/origins/$package/purl" ] || continue
    rm -rf "$root/sources/$package"
    from_debian "$package"
done

# Headers alone: chronosctl loads the system's libical if a file of holidays needs it.
cp -R /usr/include/libical "$prefix/include"
printf 'Name: libical\nDescription:\nVersion: 3\n' >"$prefix/lib/pkgconfig/libical.pc"
