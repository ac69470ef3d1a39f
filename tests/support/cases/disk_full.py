"""The part of integration/storage/test_disk_full.py that other tests use too."""
import ctypes
import os
import subprocess
import unittest

from support.harness import Node, TestCase, wait_for

JOBS = "/api/v1/jobs"
RUNS = "/api/v1/executions"
CLONE_NEWNS = 0x20000


def private_mounts():
    """Makes mounts visible only to this process and its children, and ends them with it. False: not permitted."""
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.unshare(CLONE_NEWNS) != 0:
        return False
    return subprocess.run(["mount", "--make-rprivate", "/"], capture_output=True).returncode == 0


MAY_MOUNT = os.geteuid() == 0 and private_mounts()


@unittest.skipUnless(MAY_MOUNT, "needs root and mount(2)")
class DiskCase(TestCase):
    def small_disk(self, size, environment=None, config="", **more):
        node = Node(config, environment={"CHRONOS_STORAGE_MIN_FREE": "8MiB", **(environment or {})}, **more)
        self.addCleanup(node.close)
        self.mount(node, size)
        return node

    def mount(self, node, size):
        node.data_dir.mkdir(mode=0o700)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size},mode=0700", "chronos-test", str(node.data_dir)], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", str(node.data_dir)], check=True)

    def free(self, node):
        return os.statvfs(node.data_dir).f_bavail * os.statvfs(node.data_dir).f_frsize

    def fill(self, node, leave):
        """Writes a file that leaves this many bytes free."""
        path = node.data_dir / "ballast"
        with open(path, "ab", buffering=0) as ballast:
            try:
                while (missing := self.free(node) - leave) > 0:
                    ballast.write(b"\0" * min(missing, 1 << 20))
            except OSError:
                pass  # full to the last byte, as intended
        return path

    def disk_state(self, node, state):
        wait_for(lambda: node.metric("chronos_disk_state") == state, f"disk state {state}")

    def unharmed(self, node):
        """After a restart with the same data everything is unchanged."""
        before = node.get(f"{JOBS}?limit=1000").json["jobs"]
        for down in (node.stop, node.kill9):
            down()
            node.start()
            after = node.get(f"{JOBS}?limit=1000").json["jobs"]
            self.assertEqual([(j["id"], j["version"]) for j in after], [(j["id"], j["version"]) for j in before])
