"""The disks of the machines: ext4 in image files, so that a power cut loses what was not synced.

The images lie in memory. All mounts are in a mount namespace of the test, and disappear with its last process.
"""
import contextlib
import ctypes
import errno
import fcntl
import os
import struct
import subprocess
from pathlib import Path

from support.descriptors import pidfd_open
from support.network import libc, run

SIZE = 2 << 30  # an image uses memory only for its content
CLONE_NEWNS = 0x00020000
SYS_PROCESS_MADVISE, MADV_PAGEOUT = 440, 21
EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH = 0x8004587D, 2
# By default ext4 would hide missing syncs: it commits every 5 s, and writes a file when it replaces another.
MOUNT_OPTIONS = "loop,commit=600,noauto_da_alloc,noinit_itable"


def make_folder(folder):
    """Moves this process into a new mount namespace, and makes the folder for its disks. Call it before any thread starts."""
    if libc.unshare(CLONE_NEWNS) != 0:
        raise OSError(ctypes.get_errno(), "make a mount namespace")
    folder.mkdir()
    # /run/netns stays shared, because sweep() of a later test needs it.
    run("mount", "--make-private", run("stat", "--format=%m", folder).strip())
    # Each `ip netns exec` copies the mounts. An unmount must reach these copies, or the file system would keep its cache.
    run("mount", "-t", "tmpfs", "--make-shared", "-o", "mode=0755", "chronos-faults", folder)


def is_on_image(descriptor, image):
    """True if the open file is on the loop device of this image."""
    device = os.fstat(descriptor).st_dev
    backing = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/loop/backing_file")
    return backing.exists() and backing.read_text() == f"{image.resolve()}\n"


class Disk:
    options = MOUNT_OPTIONS

    def __init__(self, path):
        self.path, self.image, self.filler = path, path.with_suffix(".img"), path / "filler"

    def create(self):
        self.path.mkdir()
        with open(self.image, "xb") as image:
            image.truncate(SIZE)
        run("mkfs.ext4", "-q", "-m", "0", "-N", "20000", "-J", "size=16", self.image)
        self.mount()

    def mount(self):
        run("mount", "-t", "ext4", "-o", self.options, self.image, self.path)
        self.free()  # a power cut can bring back a deleted filler

    def sync(self):
        run("sync", "--file-system", self.path)

    def evict(self, pid):
        """Drops what the kernel can drop of this disk from its cache, as under memory pressure, also from the mappings of the process."""
        self.sync()
        process = pidfd_open(pid)
        for line in Path(f"/proc/{pid}/maps").read_text().splitlines():
            if f" {self.path}/" in line:
                start, end = (int(address, 16) for address in line.split()[0].split("-"))
                libc.syscall(SYS_PROCESS_MADVISE, process, (ctypes.c_size_t * 2)(start, end - start), ctypes.c_size_t(1), MADV_PAGEOUT, 0)
        os.close(process)
        run("find", self.path, "-ignore_readdir_race", "-type", "f", "-path", "*/state-*", "-exec", "dd", "if={}", "iflag=nocache", "count=0", "status=none", ";")

    def cut_power(self):
        """Nothing more reaches the image, not even the journal. On any other file system, this call would take the real machine down."""
        descriptor = os.open(self.path, os.O_RDONLY | os.O_DIRECTORY)
        try:
            if not is_on_image(descriptor, self.image):
                raise RuntimeError(f"{self.path} is not on the loop device of {self.image}")
            fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", EXT4_GOING_FLAGS_NOLOGFLUSH))
        finally:
            os.close(descriptor)

    def unmount(self):
        """False while a dying process still uses the disk."""
        if self.path.is_mount() and libc.umount(bytes(self.path)) != 0 and ctypes.get_errno() != errno.EBUSY:
            raise OSError(ctypes.get_errno(), f"unmount {self.path}")
        return not run("losetup", "--associated", self.image)

    def leave(self, free_bytes):
        """Fills the disk until at most so much is free."""
        with open(self.filler, "ab") as filler:
            space = os.fstatvfs(filler.fileno())
            too_much = space.f_bavail * space.f_frsize - free_bytes
            try:
                if too_much > 0:
                    os.posix_fallocate(filler.fileno(), filler.tell(), too_much)
            except OSError as error:
                if error.errno != errno.ENOSPC:  # the machine has taken the rest meanwhile
                    raise

    def free(self):
        self.filler.unlink(missing_ok=True)


class StallingDisk(Disk):
    """A loop device whose image is on another Disk. While that one is frozen, the device completes no write, as network storage in an outage."""
    options = "loop,noinit_itable"

    def __init__(self, path):
        self.below = Disk(path)
        super().__init__(path / "device")

    def create(self):
        self.below.create()
        super().create()

    @contextlib.contextmanager
    def stalled(self):
        """Another process holds the freeze, so that it also ends if the test is killed."""
        descriptor = os.open(self.below.path, os.O_RDONLY | os.O_DIRECTORY)
        try:
            if not is_on_image(descriptor, self.below.image):
                raise RuntimeError(f"{self.below.path} is not on the loop device of {self.below.image}")
        finally:
            os.close(descriptor)

        script = 'trap "" INT TERM HUP PIPE; fsfreeze --freeze "$0" || exit; echo frozen; read -r line; fsfreeze --unfreeze "$0"'
        with subprocess.Popen(["sh", "-c", script, self.below.path], stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True) as holder:
            if holder.stdout.readline() != b"frozen\n":
                raise RuntimeError(f"cannot freeze {self.below.path}")
            yield
