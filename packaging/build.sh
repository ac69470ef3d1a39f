#!/bin/sh
# Builds the packages of a commit into build-packages/ (or $PACKAGES): `packaging/build.sh deb|rpm|all [COMMIT]`.
#
# It builds the commit (default: HEAD), not the working tree. Two builds of one commit are the same, byte for byte, with the same compiler and
# libraries. VERSION overrides the version. `packaging/install-dependencies.sh package` installs the tools: for deb with apt, for rpm with dnf.
# $UNPACKED: the directory in which unpack.sh has put build dependencies.
# $OMIT_PACKAGES: the optional packages to leave out, of "container kubernetes mqtt sql ssh dev".
# FAST_BUILD=yes: no link-time optimisation, and less optimisation of rarely used code. Not for published packages.
# $MAINTAINER ("NAME <ADDRESS>") and $HOMEPAGE: the publisher of the packages.
set -eu
umask 022
export LC_ALL=C TZ=UTC
root=$(cd "$(dirname "$0")/.." && pwd)
git_() { git -c "safe.directory=$root" -C "$root" "$@"; }
jobs=$(sh "$root/packaging/parallelism.sh")
# A deb must have an address, and .invalid is the reserved way to say that there is no real one.
maintainer=${MAINTAINER:-Chronos maintainers <no-address@chronos.invalid>}

what=${1:-}
case $what in
deb | rpm | all) ;;
*)
    echo "usage: packaging/build.sh deb|rpm|all [COMMIT]" >&2
    exit 2
    ;;
esac
require() { # program, its package
    command -v "$1" >/dev/null && return
    echo "packaging/build.sh: $1 is missing: install the package $2" >&2
    exit 1
}
require git git
[ "$what" = rpm ] || require dh debhelper
[ "$what" = deb ] || require rpmbuild "rpm-build (Debian: rpm)"
if ! commit=$(git_ rev-parse --verify --quiet "${2:-HEAD}^{commit}"); then
    echo "packaging/build.sh: ${2:-HEAD} is no commit here; packages are built in a git clone" >&2
    exit 1
fi
if [ -z "${2:-}" ] && [ -n "$(git_ status --porcelain --untracked-files=no)" ]; then
    echo "packaging/build.sh: uncommitted changes are not built" >&2
fi

SOURCE_DATE_EPOCH=$(git_ log -1 --format=%ct "$commit")
export SOURCE_DATE_EPOCH
base=$(git_ show "$commit:CMakeLists.txt" | sed -n 's/^project(chronos VERSION \([0-9.]*\).*/\1/p')
# Without the tag of its version, a commit sorts before that version and after all older commits.
version=$base~git$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y%m%d%H%M%S).$(echo "$commit" | cut -c1-8)
if [ "$(git_ tag --points-at "$commit" --list "v$base")" ]; then
    version=$base
fi
version=${VERSION:-$version}
echo "packaging/build.sh: building chronos $version, which takes some minutes" >&2

packages=${PACKAGES:-$root/build-packages}
mkdir -p "$packages"
packages=$(cd "$packages" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' INT TERM
tree=$work/chronos-$version
mkdir "$tree"
git_ archive "$commit" | tar -x -C "$tree"

# watched COMMAND...: runs a build, keeps its output in $log, and shows how much is compiled: on a terminal in one line, else each tenth.
watched() {
    { "$@" 2>&1 && echo 0 >"$work/code" || echo $? >"$work/code"; } | show_progress
    if [ "$(cat "$work/code")" != 0 ]; then
        tail -40 "$log" >&2
        return 1
    fi
}

show_progress() {
    step=10
    end='\n'
    [ ! -t 2 ] || { step=1 && end='\r'; }
    next=$step
    while IFS= read -r line; do
        printf '%s\n' "$line" >>"$log"
        case $line in
        "["[0-9]*/[0-9]*"] "*) ;; # of ninja
        *) continue ;;
        esac
        count=${line%%]*}
        count=${count#[}
        percent=$((100 * ${count%/*} / ${count#*/}))
        [ "$percent" -ge "$next" ] || continue
        next=$((percent - percent % step + step))
        # shellcheck disable=SC2059 # the end of the line
        printf "compiled: %3d %%$end" "$percent" >&2
    done
    [ "$step" = 10 ] || echo >&2
}

build_deb() {
    log=$work/deb.log
    cp -R "$tree/packaging/debian" "$tree/debian"
    sed -i "/^Maintainer:/d; 1a Maintainer: $maintainer" "$tree/debian/control"
    [ -z "${HOMEPAGE:-}" ] || sed -i "1a Homepage: $HOMEPAGE" "$tree/debian/control"
    cat >"$tree/debian/changelog" <<END
chronos ($version) unstable; urgency=medium

  * Commit $commit.
    /usr/share/doc/chronos/CHANGELOG.md says what changed.

 -- $maintainer  $(date -u -R -d "@$SOURCE_DATE_EPOCH")
END
    cd "$tree"
    has_own_sources=${LLHTTP_SOURCES:-}${UNPACKED:-}
    # build-essential would ask for a C++ compiler.
    DEB_BUILD_OPTIONS="parallel=$jobs ${DEB_BUILD_OPTIONS:-}" watched dpkg-buildpackage --build=binary --no-sign --no-pre-clean \
        --ignore-builtin-builddeps ${has_own_sources:+--no-check-builddeps}
    cd "$root"
    mv "$work"/*.deb "$work"/*.changes "$work"/*.buildinfo "$packages"
    rm -rf "$tree/debian" "$tree"/obj-*
}

# rpm sets its own compiler flags, so the options for paths must be repeated here.
build_rpm() {
    log=$work/rpm.log
    mkdir -p "$work/rpm/SOURCES"
    tar -C "$work" --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner -czf \
        "$work/rpm/SOURCES/chronos-$version.tar.gz" "chronos-$version"
    export UNPACKED="${UNPACKED:-$root/build-unpacked}"
    set -- --define "maintainer_ $maintainer"
    [ -z "${HOMEPAGE:-}" ] || set -- "$@" --define "homepage_ $HOMEPAGE"
    for name in ${OMIT_PACKAGES:-}; do
        set -- "$@" --without "$name"
    done
    # On Debian the build dependencies have other names (packaging/install-dependencies.sh), and rpm has no name for the distribution.
    [ ! -e /etc/debian_version ] || set -- "$@" --nodeps --define "dist .$(sh "$root/packaging/release/distribution.sh")"
    watched rpmbuild -bb "$@" --define "_topdir $work/rpm" --define "version_ $version" --define "_smp_mflags -j$jobs" \
        --define "date_ $(date -u -d "@$SOURCE_DATE_EPOCH" '+%a %b %d %Y')" --define "commit_ $commit" \
        --define "_buildhost localhost" --define "use_source_date_epoch_as_buildtime 1" \
        --define "clamp_mtime_to_source_date_epoch 1" "$tree/packaging/rpm/chronos.spec"
    find "$work/rpm/RPMS" -name '*.rpm' -exec mv {} "$packages" \;
}

[ "$what" = rpm ] || build_deb
[ "$what" = deb ] || build_rpm
echo "chronos $version: $packages"
