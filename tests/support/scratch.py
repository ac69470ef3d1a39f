"""Chooses the directory for temporary files. Tests run programs there, and a container's /dev/shm or /tmp may be small or have `noexec`.

As a program, it prints the value for TMPDIR.
"""
import os
import sys

FREE_BYTES_MIN = 1 << 30


def is_usable(path: str) -> bool:
    if not os.access(path, os.W_OK | os.X_OK):
        return False
    disk = os.statvfs(path)
    return not disk.f_flag & os.ST_NOEXEC and disk.f_bavail * disk.f_frsize >= FREE_BYTES_MIN


def usual() -> str:
    for path in (os.environ.get("TMPDIR", ""), "/tmp", "/var/tmp", "/dev/shm"):
        if is_usable(path):
            return os.path.realpath(path)
    sys.exit("The tests need 1 GiB of free space in a directory without `noexec`. Set TMPDIR to such a directory.")


def fastest() -> str:
    """In memory if possible, where a sync costs nothing."""
    return "/dev/shm" if is_usable("/dev/shm") else usual()


if __name__ == "__main__":
    print(usual())
