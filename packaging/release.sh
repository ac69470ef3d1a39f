#!/bin/sh
# Builds what a release publishes. packaging/README.md has the details.
#
#   sh packaging/release.sh [--out FOLDER] [--key KEY] [PART]...
#   sh packaging/release.sh [--out FOLDER] [--key KEY] --from-build BUILD
#
#   PART          amd64 or arm64 (archives and layer), deb, rpm, image, chart, site; default: all
#                 layer stands for the architecture of this machine
#   --out         default: build-release
#   --key         a key of gpg, which signs SHA256SUMS
#   --from-build  packs an existing build, for tests: these archives need the libraries of this machine
#
#   $RELEASE_URL and $RELEASE_IMAGE say where the files and the image will be published, for install.sh and the chart.
#   The part checksums builds nothing; use it after you have added rpms from another system to the folder.
set -eu
umask 022
export LC_ALL=C TZ=UTC
source=$(cd "$(dirname "$0")/.." && pwd)
steps=$source/packaging/release
# Compilers, libraries and objects stay here for the next call.
work=${RELEASE_WORK:-$source/build-release-work}
native=$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')

fail() {
    echo "packaging/release.sh: $1" >&2
    exit "${2:-1}"
}

git_() { git -c "safe.directory=$source" -C "$source" "$@"; }

# logged NAME COMMAND...: shows the output only after a failure.
logged() {
    log=$work/$1.log
    shift
    "$@" >"$log" 2>&1 || { tail -30 "$log" >&2 && fail "a step has failed; its whole output is in $log"; }
}

pack() { python3 -B "$steps/archives.py" --version "$version" --commit "$commit" "$@" "$out"; }

make_archives() { # ARCHITECTURE
    logged "$1" sh "$steps/compile.sh" "$work" "$1"
    logged "glibc-$1" sh "$steps/glibc.sh" "$work" "$1"
    STRIP=$(echo "$work/$1"/tools/bin/*-strip) PATCHELF=$work/$1/tools/bin/patchelf \
        pack --architecture "$1" --libraries "$work/$1/usr/lib/chronos" --glibc "$work/$1/glibc" "$work/$1/build"
}

make_packages() { # deb|rpm
    rm -rf "${work:?}/$1"
    PACKAGES=$work/$1 sh "$source/packaging/build.sh" "$1" >/dev/null
    for file in "$work/$1"/*."$1"; do
        name=${file##*/}
        [ "$1" = rpm ] || name=${name%_*}_$(sh "$steps/distribution.sh")_${name##*_} # the name of an rpm has it already
        cp "$file" "$out/$name"
    done
}

make_image() {
    [ -n "$(find "$out" -name 'chronos-common_*.deb')" ] || make_packages deb
    logged image sh "$steps/image.sh" "$work" "$out" "$version"
}

archive_folder() { # PARENT NAME FILE
    tar -C "$1" --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX -cf "$work/folder.tar" "$2"
    gzip -9n <"$work/folder.tar" >"$out/$3"
}

make_chart() {
    rm -rf "$work/chart" && mkdir "$work/chart"
    cp -RL "$source/packaging/helm" "$work/chart/chronos"
    # The published image exists only for amd64.
    [ -z "${RELEASE_IMAGE:-}" ] ||
        sed -i -e "/^  # Build it from/d; s|^  repository: chronos$|  repository: $RELEASE_IMAGE|" \
            -e 's|^nodeSelector: {}$|nodeSelector: {kubernetes.io/arch: amd64}|' "$work/chart/chronos/values.yaml"
    archive_folder "$work/chart" chronos "chronos-$version.tgz"
}

make_site() {
    rm -rf "$work/site"
    logged site python3 -B "$source/packaging/site/build.py" "$work/site/chronos-manual-$version"
    archive_folder "$work/site" "chronos-manual-$version" "chronos-manual-$version.tar.gz"
}

# The installer has the checksums of the archives, so its own checksum pins them all.
write_installer() {
    sums=$(cd "$out" && find . -name "chronos*-$version-linux-*.tar.gz" -printf '%P\n' | sort | xargs -r sha256sum)
    [ -n "$sums" ] || return 0
    sums=$sums awk '$0 == "@CHECKSUMS@" {$0 = ENVIRON["sums"]} {print}' "$source/packaging/install.sh" |
        sed "s/@VERSION@/$version/g; s|@URL@|${RELEASE_URL:-}|" >"$out/install.sh"
    chmod +x "$out/install.sh"
}

write_checksums() (
    cd "$out"
    find . -maxdepth 1 -type f \( -name 'chronos*' -o -name install.sh \) -printf '%P\n' | sort | xargs sha256sum >SHA256SUMS
    [ -z "$key" ] || gpg --batch --local-user "$key" --armor --detach-sign SHA256SUMS
)

out=$source/build-release key="" build="" parts=""
while [ $# -gt 0 ]; do
    case $1 in
    --out | --key | --from-build)
        [ -n "${2:-}" ] || fail "$1 needs a value" 2
        case $1 in
        --out) out=$2 ;;
        --key) key=$2 ;;
        --from-build) build=$2 ;;
        esac
        shift
        ;;
    amd64 | arm64 | deb | rpm | image | chart | site | checksums) parts="$parts $1" ;;
    layer) parts="$parts $native" ;;
    -h | --help) sed -n 's/^#   //p' "$0" && exit ;;
    *) fail "unknown argument $1; see --help" 2 ;;
    esac
    shift
done
case ${RELEASE_URL:-}${RELEASE_IMAGE:-} in
*[!A-Za-z0-9:/._~%-]*) fail "RELEASE_URL and RELEASE_IMAGE can contain only letters, digits and : / . _ ~ % -" 2 ;;
esac
[ -z "$build" ] || [ -z "$parts" ] || fail "--from-build takes no part" 2
[ -z "$build" ] || [ -x "$build/bin/chronos" ] || fail "$build is no build of Chronos: it lacks bin/chronos"
[ -z "$key" ] || gpg --batch --list-secret-keys -- "$key" >/dev/null 2>&1 || fail "gpg has no secret key $key"

version=$(sed -n 's/^project(chronos VERSION \([0-9.]*\).*/\1/p' "$source/CMakeLists.txt")
commit=$(git_ rev-parse HEAD)
SOURCE_DATE_EPOCH=$(git_ log -1 --format=%ct)
export SOURCE_DATE_EPOCH
if [ -z "$build" ]; then
    [ -z "$(git_ status --porcelain)" ] || fail "the clone has uncommitted changes; a release is built from a commit"
    [ -n "$parts" ] || parts="amd64 arm64 deb rpm image chart site"
    case $parts in
    *64*) command -v micromamba >/dev/null || fail "the archives need micromamba on the PATH: https://mamba.readthedocs.io" ;;
    esac
    case $parts in
    *image*) [ "$(id -u)" = 0 ] || fail "the image needs root; run this as root, or name the other parts" ;;
    esac
    sh "$source/packaging/install-dependencies.sh" release
    mkdir -p "$work"
    work=$(cd "$work" && pwd)
fi

# Parts of one commit add up. Files of another commit must not get into the checksums.
mkdir -p "$out"
out=$(cd "$out" && pwd)
if [ "$(cat "$out/.commit" 2>/dev/null)" != "$commit${build:+ from a build}" ]; then
    [ -e "$out/.commit" ] || [ -z "$(ls "$out")" ] || fail "$out has other files; name an empty folder"
    rm -f "$out"/chronos* "$out/install.sh"
    echo "$commit${build:+ from a build}" >"$out/.commit"
fi
rm -f "$out/SHA256SUMS" "$out/SHA256SUMS.asc"

[ -z "$build" ] || pack --architecture "$native" "$build"
for part in $parts; do
    echo "packaging/release.sh: making $part" >&2
    case $part in
    amd64 | arm64) make_archives "$part" ;;
    deb | rpm) make_packages "$part" ;;
    image) make_image ;;
    chart) make_chart ;;
    site) make_site ;;
    esac
done
write_installer
write_checksums
echo "chronos $version: $out"
