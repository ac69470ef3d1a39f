#!/bin/sh
# Builds the image from the debs in OUT, as root: `image.sh WORK OUT VERSION`. It needs no registry and no daemon.
set -eu
source=$(cd "$(dirname "$0")/../.." && pwd)
work=$1/image out=$2 version=$3
. "$source/packaging/tests/root.sh"
engine() { podman --root "$work/storage" --runroot "$run" --storage-driver vfs --events-backend none --cgroup-manager cgroupfs "$@"; }

rm -rf "$work"
mkdir -p "$work/context/packaging/container" "$work/context/packages"
run=$(mktemp -d) # its path must be short
trap 'rm -rf "$run" "$work"' EXIT
cp "$out"/*.deb "$work/context/packages"
cp "$source/packaging/container/chronos.yaml" "$work/context/packaging/container"

# As debian:RELEASE-slim, of the release that the debs are for.
base=$work/base release=$(this_release)
make_minimal "$base" "$release"
printf 'deb http://deb.debian.org/%s main\n' "debian $release" "debian-security $release-security" >"$base/etc/apt/sources.list"
printf '#!/bin/sh\nexit 101\n' >"$base/usr/sbin/policy-rc.d" && chmod +x "$base/usr/sbin/policy-rc.d" # no service starts
chroot "$base" sh -ec 'apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get upgrade -q -y && apt-get clean'
rm -rf "$base"/var/lib/apt/lists/* "$base"/usr/share/locale/* "$base"/usr/share/man/*/* "$base/etc/hostname" "$base/etc/resolv.conf"
find "$base/usr/share/doc" -type f ! -name copyright -delete
tar -C "$base" -c . | engine import --change ENV=PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin - localhost/base

# The last stage of the Dockerfile.
sed '1,/^FROM [^ ]*$/d; /^COPY --from=build /{s/--from=build //; s| /packages/chronos| packages/chronos|g;}' "$source/packaging/container/Dockerfile" |
    sed '1i FROM localhost/base' >"$work/context/Dockerfile"
name=docker.io/library/chronos:$version # which Docker calls chronos:VERSION
engine build --format docker --isolation chroot --layers=false --pull=never --tag "$name" "$work/context"
# Docker before version 25 loads no other format.
engine save --format docker-archive --output "$work/image.tar" "$name"
gzip -n <"$work/image.tar" >"$out/chronos-image-$version-$(dpkg --print-architecture).tar.gz"
