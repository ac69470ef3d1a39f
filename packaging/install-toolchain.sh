#!/bin/sh
# Installs tools that a distribution has only in older versions: `sh packaging/install-toolchain.sh [gcc|cmake|python|node]...`, as root.
# Without an argument, it installs all four. They come from conda-forge, so micromamba must be in the PATH.
#
# Each tool gets a directory below /usr/local/lib/chronos-tools, and its programs get names in /usr/local/bin. There they come before those
# of the distribution. GCC uses the headers and libraries of this system, so its programs need nothing from conda-forge.
set -eu
umask 022
tools=/usr/local/lib/chronos-tools
machine=$(uname -m)

stop() {
    echo "packaging/install-toolchain.sh: $1" >&2
    exit "${2:-1}"
}

create() { # NAME PACKAGE...
    place=$tools/$1
    shift
    micromamba create -q -y --always-copy --override-channels -c conda-forge -p "$place" "$@"
}

link() { # PROGRAM...
    for program; do
        ln -sf "$place/bin/$program" /usr/local/bin
    done
}

wrap() { # NAME PROGRAM OPTIONS
    rm -f "/usr/local/bin/$1"
    printf '#!/bin/sh\nexec %s %s "$@"\n' "$place/bin/$machine-conda-linux-gnu-$2" "$3" >"/usr/local/bin/$1"
    chmod 0755 "/usr/local/bin/$1"
}

install_gcc() {
    platform=linux-$(echo "$machine" | sed s/x86_64/64/)
    create gcc "gcc_impl_$platform=16" "gxx_impl_$platform=16"
    rm -f "$place"/lib/gcc/*/*/specs # It gives each program this directory as a search path.

    # Debian keeps a part of the C library in directories that are named after the architecture.
    libraries=/usr/lib/$machine-linux-gnu
    options="--sysroot=/ -idirafter /usr/include/$machine-linux-gnu -B$libraries -Wl,-rpath-link,$libraries"
    for name in cc gcc c++ g++; do
        wrap $name $name "$options"
    done
    for name in gcc-ar gcc-nm gcc-ranlib; do
        wrap $name $name ""
    done
}

install_cmake() { create cmake cmake=4.4 && link cmake ctest; }
install_python() { create python python=3.15 && link python3 python3.15; }
install_node() { create node nodejs=26 && link node npm npx; }

[ $# -gt 0 ] || set -- gcc cmake python node
for tool; do
    case $tool in
    gcc | cmake | python | node) ;;
    *) stop "there is no tool $tool; choose from gcc, cmake, python and node" 2 ;;
    esac
done
[ "$(id -u)" -eq 0 ] || stop "it writes to /usr/local, so run it as root"
command -v micromamba >/dev/null || stop "micromamba is missing; install it, or install GCC 16 and CMake 4.4 in another way"

for tool; do
    "install_$tool"
done
