# shellcheck shell=sh disable=SC2154 # install-dependencies.sh sets manager
# A part of install-dependencies.sh: gets llhttp's sources and the modules of the web page into $UNPACKED, where unpacked.cmake finds them.
# The build needs only their files. Their packages would need root, and depend on Node.js and up to 200 others.

# Debian 12's package, for a distribution without llhttp. The archive drops a replaced version, and the snapshots keep it under its SHA-1.
LLHTTP_PATH=pool/main/n/node-undici/node-llhttp_8.1.0~5.15.0+dfsg1+~cs20.10.9.3-1+deb12u4_all.deb
LLHTTP_SHA1=d96064fc52b3c6c7bf32e695c68641ae8f7e255b
LLHTTP_SHA256=fa9fe58b10e813e67f31713b48ac2b489a1ed3bf808f0bc89d137a18c6d0b67c

# Downloads apt's package lists into $UNPACKED, for the rest of this script. False if the lists are current already.
refresh_lists() {
    [ -z "${has_updated:-}${has_own_lists:-}" ] || return 1
    has_own_lists=yes
    mkdir -p "$UNPACKED/apt/lists/partial"
    printf 'Dir::State::Lists "%s";\nDir::Cache "%s";\nAcquire::Languages "none";\n' "$UNPACKED/apt/lists" "$UNPACKED/apt" >"$UNPACKED/apt/settings"
    export APT_CONFIG="$UNPACKED/apt/settings"
    apt-get update -qq -o "APT::Sandbox::User=$(id -un)" || true # A repository that is down may not be the one that has the packages.
}

# from_apt COMMAND...: tries it with the system's package lists, and then with current ones.
from_apt() {
    [ "$manager" = apt ] || return 1
    "$@" && return
    refresh_lists && "$@"
}

# unpack NAME COMMAND...: the command downloads Debian packages into its directory. Their files go to $UNPACKED/NAME, all or none.
unpack() (
    directory=$UNPACKED/$1
    shift
    rm -rf "$directory" "$directory.new"
    mkdir -p "$directory.new" && cd "$directory.new" || exit
    "$@" || exit
    for package in *.deb; do
        if command -v dpkg-deb >/dev/null; then
            dpkg-deb -x "$package" . || exit
        else
            ar p "$package" data.tar.xz | tar -xJf - || exit
        fi
    done
    mv "$directory.new" "$directory"
    echo "Unpacked into $directory"
)

download_with_apt() {
    apt-get download -qq -o "APT::Sandbox::User=$(id -un)" "$@" 2>/dev/null
}

# $DEBIAN_MIRROR replaces Debian's archive.
download_llhttp() {
    for url in "${DEBIAN_MIRROR:-http://deb.debian.org/debian}/$LLHTTP_PATH" "https://snapshot.debian.org/file/$LLHTTP_SHA1"; do
        curl --fail --silent --show-error --location --connect-timeout 30 --max-time 300 --output llhttp.deb "$url" || continue
        [ "$(sha256sum <llhttp.deb)" != "$LLHTTP_SHA256  -" ] || return 0
        echo "$url has a wrong checksum." >&2
        return 1
    done
    return 1
}

has_llhttp() {
    if [ "${LLHTTP_SOURCES:-}" ] || [ -d "$UNPACKED/llhttp" ] || [ -e /usr/share/llhttp/llhttp.c ]; then
        return 0
    fi
    ! builds_rpms || return 1
    pkg-config --exists libllhttp || [ -e /usr/include/llhttp.h ]
}

llhttp_from_apt() {
    if apt_offers libllhttp-dev; then
        (unset APT_CONFIG && apt_install libllhttp-dev)
    else
        unpack llhttp download_with_apt node-llhttp
    fi
}

unpack_llhttp() {
    has_llhttp || from_apt llhttp_from_apt || unpack llhttp download_llhttp ||
        stop "llhttp is missing, and the download of Debian's package has failed. Unpack a release of llhttp 8 or 9 (the archive 'release/v...')," \
            "and set LLHTTP_SOURCES to its directory."
}

unpack_missing() {
    unpack_llhttp

    if ! has_web_modules && [ ! -d "$UNPACKED/web" ] && [ ! -d "$UNPACKED/npm" ]; then
        from_apt unpack web download_with_apt node-react node-react-dom node-scheduler node-dagre-layout node-graphlibrary node-lodash node-marked \
            bootstrap-icons || true
    fi
    unset APT_CONFIG
    rm -rf "$UNPACKED/apt"

    for modules in "$UNPACKED/web/usr/share/nodejs" "$UNPACKED/npm/node_modules"; do
        ! has_web_modules_in "$modules" || return 0
    done
    rm -rf "$UNPACKED/web"
    has_web_modules || install_web_from_npm "$UNPACKED/npm"
}
