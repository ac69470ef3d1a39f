"""Says which file of an ext4 disk gets each byte that the kernel writes to its block device. Needs root, tracefs and debugfs(8).

The trace has a buffer of its own, and records only the devices of the given disks.
"""
import contextlib
import os
import re
from collections import Counter
from pathlib import Path

from support.network import run

SECTOR, BLOCK = 512, 4096
JOURNAL_INODE = 8
JOURNAL, METADATA = "(ext4 journal)", "(ext4 metadata)"
BUFFER_KIB = 8192  # for each CPU; a request takes about 80 bytes
WRITE_REQUEST = re.compile(r"block_rq_issue: (\d+),(\d+) F?W\w* \d+ \(.*?\) (\d+) \+ (\d+)")


def device_of(folder):
    """The major and the minor number."""
    device = folder.stat().st_dev
    return os.major(device), os.minor(device)


def written_bytes(folder):
    """The kernel's own count for the device of this folder."""
    major, minor = device_of(folder)
    return int(Path(f"/sys/dev/block/{major}:{minor}/stat").read_text().split()[6]) * SECTOR


def names_of_blocks(folder, blocks):
    """Maps each block to the file that has it now. The blocks of a deleted file count as metadata."""
    device = run("findmnt", "--noheadings", "--output", "SOURCE", folder).strip()
    inodes = {}
    for start in range(0, len(blocks), 500):
        listed = run("debugfs", "-R", "icheck " + " ".join(map(str, blocks[start:start + 500])), device)
        inodes.update((int(block), int(inode)) for block, inode in re.findall(r"^(\d+)\t(\d+)$", listed, re.MULTILINE))

    names = {path.lstat().st_ino: str(path.relative_to(folder)) for path in folder.rglob("*")}
    names[JOURNAL_INODE] = JOURNAL
    return {block: names.get(inodes.get(block), METADATA) for block in blocks}


class BlockTrace:
    """Records the writes to the disks that are mounted at `folders`. Mounts tracefs at `mount`, so use it in a mount namespace."""

    def __init__(self, mount, folders):
        self.mount, self.folders = mount, folders
        self.instance = mount / "instances" / f"chronos-bench-{os.getpid()}"
        self.blocks = {device_of(folder): Counter() for folder in folders}

    @contextlib.contextmanager
    def recording(self):
        self.mount.mkdir()
        run("mount", "-t", "tracefs", "tracefs", self.mount)
        self.instance.mkdir()
        try:
            event = self.instance / "events" / "block" / "block_rq_issue"
            (self.instance / "buffer_size_kb").write_text(str(BUFFER_KIB))
            (event / "filter").write_text(" || ".join(f"dev == {major << 20 | minor}" for major, minor in self.blocks))
            (event / "enable").write_text("1")
            yield
            (event / "enable").write_text("0")
            self._count((self.instance / "trace").read_text())
        finally:
            self.instance.rmdir()
            run("umount", self.mount)

    def _count(self, trace):
        for request in WRITE_REQUEST.findall(trace):
            major, minor, first, sectors = map(int, request)
            self.blocks[major, minor].update(sector * SECTOR // BLOCK for sector in range(first, first + sectors))

    def bytes_by_file(self, folder):
        sectors = self.blocks[device_of(folder)]
        found = Counter()
        for block, name in names_of_blocks(folder, sorted(sectors)).items():
            found[name] += sectors[block] * SECTOR
        return found
