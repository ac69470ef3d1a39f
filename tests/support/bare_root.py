"""Roots that have only busybox, a C library and the folder of a release, on a kernel that lacks each system call after Linux 3.17.

Call isolate() first: the roots, their loopback and their processes then end with this program."""
import ctypes
import errno
import os
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
from pathlib import Path

CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "chronos-tests"
USERS = {"root": 0, "alice": 1000, "bob": 1001, "nobody": 65534}
ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}[os.uname().machine]
# The last system call that works, and the error of newer ones.
OLD_KERNEL = {"amd64": 320, "arm64": 279}[ARCHITECTURE], errno.ENOSYS  # Linux 3.17
OLD_SYSTEMD = {"amd64": 334, "arm64": 293}[ARCHITECTURE], errno.EPERM  # the sandbox of the node's service, if systemd knows only the calls of Linux 4.18
# The first run, as a person types it.
FIRST_RUN = """
tar xzf /release/chronos-[0-9]*-linux-$ARCHITECTURE.tar.gz
PATH=$(echo "$PWD"/chronos-*/bin):$PATH
chronos >node.log 2>&1 &
echo $! >node.pid
until chronosctl job list >/dev/null 2>&1; do kill -0 $! && usleep 20000 || { cat node.log; exit 1; }; done
chronosctl job create --name hello --schedule '*/5 * * * *' --command 'echo "hello from $(id -un)"'
chronosctl job trigger hello --wait
"""


def isolate(qemu=None):
    """Runs this program again in namespaces of its own, and exits. Returns there. `qemu`: a static qemu-aarch64 for the programs of arm64."""
    if "BARE_ROOTS" in os.environ:
        subprocess.run(["sh", "-ec", 'ip link set lo up; mount -t tmpfs -o mode=755 tmpfs "$BARE_ROOTS"'], check=True)
        if qemu:
            emulate(qemu)
        return
    with tempfile.TemporaryDirectory(prefix="chronos-roots-") as folder:
        command = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", sys.executable, "-B", *sys.argv]
        if qemu:  # a user namespace keeps the setting of binfmt_misc from the machine (Linux 6.7)
            command = ["unshare", "--user", "sh", "-c", 'kill -STOP $$; exec "$@"', "sh", *command]
        with subprocess.Popen(command, env=os.environ | {"BARE_ROOTS": folder}) as inner:
            if qemu:
                os.waitid(os.P_PID, inner.pid, os.WSTOPPED)
                for name in ("uid_map", "gid_map"):
                    Path(f"/proc/{inner.pid}/{name}").write_text("0 0 65536")
                inner.send_signal(signal.SIGCONT)
    sys.exit(inner.returncode)


def emulate(qemu):
    folder = Path(tempfile.mkdtemp(dir=os.environ["BARE_ROOTS"]))
    subprocess.run(["mount", "-t", "binfmt_misc", "binfmt_misc", folder], check=True)
    machine = r"\xb7\x00"  # at byte 18 of an ELF file. F: the roots need no copy of qemu
    (folder / "register").write_text(f":arm64:M:18:{machine}::{qemu}:OPF")


def refuse_new_calls(last_call, code_of_error):
    load_number, jump_if_above, answer, as_errno, allow = 0x20, 0x25, 0x06, 0x50000, 0x7FFF0000
    steps = [(load_number, 0, 0, 0), (jump_if_above, 0, 1, last_call), (answer, 0, 0, as_errno | code_of_error), (answer, 0, 0, allow)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    set_seccomp, filter_mode = 22, 2
    if ctypes.CDLL(None).prctl(set_seccomp, ctypes.c_ulong(filter_mode), struct.pack("HP", len(steps), ctypes.addressof(code))) != 0:
        raise OSError("seccomp")


class BareRoot:
    """`libraries`: files by their path in the root."""

    def __init__(self, release, architecture, libraries, is_emulated=False):
        self.folder = Path(tempfile.mkdtemp(dir=os.environ["BARE_ROOTS"]))
        self.folder.chmod(0o755)
        self.architecture, self.is_emulated, self.filter = architecture, is_emulated, OLD_KERNEL
        archives = {f"/release/{path.name}": path for path in Path(release).glob(f"chronos*-linux-{architecture}.tar.gz")}
        for path, source in (libraries | archives | {"/bin/busybox": "/bin/busybox"}).items():
            self.write(path, Path(source).read_bytes(), 0o755)
        self.write("/etc/passwd", "".join(f"{name}:x:{uid}:{uid}::/home/{name}:/bin/sh\n" for name, uid in USERS.items()).encode())
        self.write("/etc/group", "".join(f"{name}:x:{uid}:\n" for name, uid in USERS.items()).encode())
        self.write("/etc/hosts", b"127.0.0.1 localhost\n")
        subprocess.run(["sh", "-ec", """
            mkdir -p proc dev run var/lib && mkdir -m 1777 tmp && mount -t proc proc proc && chroot . /bin/busybox --install -s /bin
            for name in null urandom; do touch dev/$name && mount --bind /dev/$name dev/$name; done"""], cwd=self.folder, check=True)
        for name, uid in USERS.items():
            self.path(f"/home/{name}").mkdir(0o755, parents=True)
            os.chown(self.path(f"/home/{name}"), uid, uid)

    def path(self, inside):
        return self.folder / inside.lstrip("/")

    def write(self, path, content, mode=0o644):
        self.path(path).parent.mkdir(parents=True, exist_ok=True)
        self.path(path).write_bytes(content)
        self.path(path).chmod(mode)

    def shell(self, user, script, deadline_s=300, **environment):
        """Runs the script in the user's home, with the programs that are unpacked there. Returns its output; fails if it fails."""
        def enter():
            os.chroot(self.folder)
            os.chdir(f"/home/{user}")
            if not self.is_emulated:  # the filter would meet the calls of qemu
                refuse_new_calls(*self.filter)
            os.setgroups([])
            os.setgid(USERS[user])
            os.setuid(USERS[user])
        programs = [f"/{path.relative_to(self.folder)}" for path in self.path(f"/home/{user}").glob("chronos-*/bin")]
        done = subprocess.run(["/bin/sh", "-ec", script], preexec_fn=enter, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=deadline_s, check=False,
                              env={"PATH": ":".join([*programs, "/bin"]), "HOME": f"/home/{user}", "ARCHITECTURE": self.architecture, **environment})
        logs = "".join(path.read_text()[-3000:] for path in self.path("/home").glob("*/*.log"))
        assert done.returncode == 0, f"{script}\nexits with {done.returncode}:\n{done.stdout}\n{logs}"
        return done.stdout

    def stop(self, user, name):
        self.shell(user, f"pid=$(cat {name}.pid); kill $pid; while grep -qsv ') Z' /proc/$pid/stat; do usleep 20000; done")


def old_glibc(version, architecture):
    """The files of this glibc by their path in a root, from a sysroot of conda-forge. The first call needs the network."""
    platform = {"amd64": "linux-64", "arm64": "linux-aarch64"}[architecture]
    place = CACHE / f"glibc-{version}-{architecture}"
    if not (place / "complete").exists():
        shutil.rmtree(place, ignore_errors=True)
        subprocess.run(["micromamba", "create", "-q", "-y", "--override-channels", "-c", "conda-forge", "--no-deps", "-p", place,
                        f"sysroot_{platform}=={version}"], check=True)
        (place / "complete").touch()
    names = ("ld-linux*", "libc.so.6", "libm.so.6", "libdl.so.2", "librt.so.1", "libpthread.so.0", "libresolv.so.2", "libnss_files.so.2")
    files = {f"/lib64/{path.name}": path for name in names for path in place.glob(f"*/sysroot/lib64/{name}")}
    return files | {f"/lib/{path.name}": path for path in files.values() if path.name.startswith("ld-linux-aarch64")}
