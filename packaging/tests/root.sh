# Makes roots to install packages in, and boots systemd there; sourced by run.sh. A root has only its own loopback as network.
#
# clean: made by debootstrap, in minutes. overlay: this machine's system, with changes in memory; made in seconds, but not clean.

# The apt mirror of this machine.
mirror() {
    apt-get indextargets --format '$(SITE)' 'Created-By: Packages' | head -1
}

this_release() {
    sed -n 's/^VERSION_CODENAME=//p' /etc/os-release
}

# make_minimal FOLDER RELEASE [OPTION OF DEBOOTSTRAP]
make_minimal() {
    debootstrap --variant=minbase ${3:+"$3"} "$2" "$1" "$(mirror)" >"$work/debootstrap.log" 2>&1 || {
        tail -5 "$work/debootstrap.log" >&2
        return 1
    }
}

# make_clean FOLDER: this machine's release, with systemd.
make_clean() {
    make_minimal "$1" "$(this_release)" --include=systemd,systemd-sysv
}

# make_server FOLDER RELEASE: a small server with what our packages and tests/support/everyday_jobs.py need. Keeps an existing one.
make_server() {
    [ ! -d "$1" ] || return 0
    rm -rf --one-file-system "$1.new"
    make_minimal "$1.new" "$2" || return 1
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$1.new/usr/sbin/policy-rc.d"
    # shellcheck disable=SC2046 # a list
    DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8 unshare --mount --pid --fork sh -c 'mount -t proc proc "$0/proc" && exec chroot "$0" "$@"' "$1.new" \
        apt-get install -q -y --no-install-recommends -o Dpkg::Options::=--force-unsafe-io \
        systemd systemd-sysv dbus libpam-systemd cron curl iproute2 procps needrestart sudo \
        postgresql nginx exim4-daemon-light bsd-mailx restic rsync sqlite3 logrotate $(dependencies) >"$work/fetch.log" 2>&1 || {
        tail -5 "$work/fetch.log" >&2
        return 1
    }
    rm "$1.new/usr/sbin/policy-rc.d"
    mv "$1.new" "$1"
}

# fetch FOLDER PACKAGES: downloads these and the dependencies of our packages into apt's archive of the root, for installation without a network.
fetch() {
    rm -f "$1/usr/sbin/policy-rc.d"
    # shellcheck disable=SC2046,SC2086 # lists
    chroot "$1" apt-get update -q >/dev/null &&
        chroot "$1" apt-get install -q -y --download-only --no-install-recommends $(dependencies) $2 >"$work/fetch.log" 2>&1 || {
        tail -5 "$work/fetch.log" >&2
        return 1
    }
}

# download FOLDER PACKAGES: as fetch, for an overlay. It updates apt's lists only if they are missing or outdated.
download() {
    # shellcheck disable=SC2086 # a list
    chroot "$1" apt-get install -q -y --download-only --no-install-recommends $2 >"$work/fetch.log" 2>&1 || fetch "$1" "$2"
}

# The names in Depends of our packages.
dependencies() {
    for deb in "$packages"/*.deb; do
        dpkg-deb -f "$deb" Depends | tr ',' '\n' | sed 's/|.*//; s/(.*//; s/ //g'
    done | sort -u | grep -v '^chronos'
}

# mount_overlay FOLDER LOWER: FOLDER/root shows LOWER; changes stay in memory.
mount_overlay() {
    mkdir -p "$1"
    mount -t tmpfs -o mode=755 chronos-packages "$1" || return 1
    mounted="$1 $mounted"
    mkdir "$1/upper" "$1/work" "$1/root" # upper layer and work folder must not be on the file system of LOWER
    mount -t overlay -o "lowerdir=$2,upperdir=$1/upper,workdir=$1/work" chronos-packages "$1/root" || return 1
    mounted="$1/root $mounted"
    rm -f "$1/root/usr/sbin/policy-rc.d" # images have it to prevent services from starting
    rm -f "$1/root/etc/apt/apt.conf.d/docker-clean" # it deletes downloads that a later check installs
    rm -f "$1/root/var/lib/man-db/auto-update" # saves minutes for an index of all man pages
}

# boot FOLDER: boots systemd there up to basic.target, without the services of this machine.
boot() {
    booted=$1
    boots=$((${boots:-0} + 1))
    mkfifo "$work/init-$boots"
    python3 -B tests/support/nspawn.py "chronos-$$-$boots" "$1" --private-network --bind-ro "$packages:/packages" --bind "$work/share:/share" \
        </dev/null >"$work/init-$boots" 2>"$work/boot.log" &
    nspawn=$!
    read -r leader <"$work/init-$boots" && inside systemctl start basic.target && return
    tail -20 "$work/boot.log" >&2
    return 1
}

# inside COMMAND...: runs it in the booted root, without rights that could change the machine, such as its clock.
inside() {
    setpriv --bounding-set=-sys_time,-sys_module,-sys_boot,-sys_rawio \
        nsenter --target "$leader" --mount --uts --ipc --net --pid --root env -i -C / PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
        DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8 HOME=/root "$@"
}

halt() {
    [ -n "${nspawn:-}" ] || return 0
    kill "$nspawn" 2>/dev/null || true
    wait "$nspawn" 2>/dev/null || true
    nspawn=""
}

# After `trap leave EXIT`; $KEEP=1 keeps the work folder.
leave() {
    trap - EXIT
    halt
    unmount_all
    [ "${KEEP:-}" ] || rm -rf --one-file-system "$work"
}

unmount_all() {
    for folder in $mounted; do
        umount --recursive "$folder" 2>/dev/null || umount --lazy "$folder" || true
    done
    mounted=""
}
