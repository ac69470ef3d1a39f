# Tests the service in a virtual machine; sourced by run.sh. The roots of root.sh share this machine's kernel, which may have no cgroup v2 with
# controllers. Debian's user-mode-linux runs a kernel with cgroup v2 as one process.

# in_machine SCRIPT: installs $packages in an overlay of this system, boots it, and runs SCRIPT as root. Fails if the script fails.
in_machine() {
    mount_overlay "$work/machine" / || return 1
    machine=$work/machine/root
    mkdir "$machine/share" && cp "$1" "$machine/share/script" && cp "$packages"/*.deb "$machine/share" && rm -f "$machine"/share/*_0older_* &&
        mount --bind /dev "$machine/dev" || return 1
    sed -n 's/^    {"\(.*\)", SANDBOX_\(.*\)},$/\2 \1/p' core/lib/sandbox/sandbox.c >"$machine/share/sandbox"
    # systemd does not run yet, so this enables the service but does not start it.
    chroot "$machine" sh -c 'DEBIAN_FRONTEND=noninteractive dpkg -i /share/chronos_*.deb /share/chronosctl_*.deb /share/chronos-common_*.deb \
        /share/chronos-agent_*.deb' >"$work/machine.log" 2>&1 || {
        tail -5 "$work/machine.log" >&2
        return 1
    }
    umount "$machine/dev" && only_what_is_needed && boot_machine
}

# Turns off services that wait for hardware or delete files that the test needs.
only_what_is_needed() {
    for name in binfmt firstboot hwdb-update journal-flush pstore random-seed repart sysusers timesyncd tmpfiles-setup update-utmp; do
        ln -sf /dev/null "$machine/etc/systemd/system/systemd-$name.service"
    done
    echo >"$machine/etc/machine-id"
    cat >"$machine/etc/systemd/system/script.service" <<'END'
[Unit]
After=basic.target
[Service]
Type=oneshot
Environment=HOME=/root LC_ALL=C.UTF-8
ExecStart=/bin/sh -c 'sh /share/script >/share/said 2>&1; echo $? >/share/code'
ExecStopPost=/sbin/poweroff -f
END
    # On the file system of the host all files belong to the caller, so files of other users need a file system in memory.
    cat >"$machine/share/init" <<'END'
#!/bin/sh
PATH=/usr/sbin:/usr/bin:/sbin:/bin
for folder in /tmp /var/tmp /home /srv; do
    mount -t tmpfs -o mode=1777 tmpfs $folder
done
for user in chronos chronos-jobs; do
    mkdir -p /var/lib/$user
    mount -t tmpfs -o "mode=750,uid=$(id -u $user),gid=$(id -g $user)" tmpfs /var/lib/$user
done
mount -t tmpfs -o mode=700 tmpfs /var/lib/chronos-agent
exec /lib/systemd/systemd --unit=script.service --show-status=no
END
    chmod +x "$machine/share/init"
}

# tests/support/uml.py says why io_uring is off.
boot_machine() {
    memory=$(PYTHONPATH=tests python3 -B -c "from support import scratch; print(scratch.fastest())")
    TMPDIR=$memory timeout -k 5 300 linux.uml mem=1G rootfstype=hostfs "rootflags=$machine" rw init=/share/init con=null con0=null,fd:1 "uml_dir=$work" \
        sysctl.kernel.io_uring_disabled=2 </dev/null >"$work/console" 2>&1 || true
    if [ ! -e "$machine/share/code" ]; then
        tail -20 "$work/console" >&2
        return 1
    fi
    cat "$machine/share/said"
    [ "$(cat "$machine/share/code")" = 0 ]
}
