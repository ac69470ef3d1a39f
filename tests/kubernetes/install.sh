#!/bin/sh
# Installs Kubernetes, etcd, CoreDNS and Helm from conda-forge into a folder of their own, and prints the folder with the programs.
# Debian's container runtime is only unpacked there, since its package would start a service.
# Exit code 77: these programs cannot be had here; the last line of the standard error says why.
set -eu
conda="kubernetes-server=1.34.3 kubernetes-node=1.34.3 kubernetes-client=1.34.3 kubernetes-helm=4.2.0 coredns=1.8.4 etcd=3.4.16"
debian="containerd runc containernetworking-plugins"
place=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/chronos-tests/kubernetes-$(echo "$conda $debian" | cksum | cut -d' ' -f1)

skip() {
    echo "$1" >&2
    exit 77
}

install_from_conda() {
    command -v micromamba >/dev/null || skip "micromamba is not installed; it gets Kubernetes from conda-forge"
    # shellcheck disable=SC2086 # a list
    micromamba create --yes --quiet --prefix "$place" --override-channels --channel conda-forge $conda >&2 ||
        skip "conda-forge cannot be reached, or it lacks one of: $conda"
}

# With package lists of its own: those of the machine may be missing or outdated.
unpack_from_debian() (
    mkdir -p "$place/apt/lists/partial"
    cd "$place/apt"
    set -- -qq -o "Dir::State::Lists=$PWD/lists" -o "Dir::Cache=$PWD" -o APT::Sandbox::User=root
    apt-get "$@" update
    # shellcheck disable=SC2086 # a list
    apt-get "$@" download $debian
    for file in ./*.deb; do
        dpkg-deb --extract "$file" "$place/debian"
    done
    rm -r "$place/apt"
)

[ "$(uname -m)" = x86_64 ] || skip "the tests with Kubernetes need an x86-64 machine"
mkdir -p "${place%/*}"
exec 9>"$place.lock"
flock 9
if [ ! -e "$place/complete" ]; then
    rm -rf "$place"
    install_from_conda
    unpack_from_debian >&2
    touch "$place/complete"
fi
echo "$place/bin"
