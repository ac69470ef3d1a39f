# ctest: tier=ci once
"""A file system that does not respond holds up only the jobs that use it."""
import ctypes
import os
import unittest

from support.harness import Node, TestCase, wait_for
from support.cases.disk_full import MAY_MOUNT

MNT_DETACH = 2
RUNS_EACH = 6  # more than any pool has threads


@unittest.skipUnless(MAY_MOUNT and os.path.exists("/dev/fuse"), "needs root, mount(2) and FUSE")
class HungMounts(TestCase):
    def hang(self, folder):
        """Mounts a file system whose server never answers. Returns the function that ends this."""
        libc = ctypes.CDLL(None, use_errno=True)
        device = os.open("/dev/fuse", os.O_RDWR)
        options = f"fd={device},rootmode=40000,user_id=0,group_id=0".encode()
        self.assertEqual(libc.mount(b"hung", bytes(folder), b"fuse", 0, options), 0, os.strerror(ctypes.get_errno()))

        def heal():
            os.close(device)
            libc.umount2(bytes(folder), MNT_DETACH)
        return heal

    def test_other_jobs_go_on(self):
        node = self.enterContext(Node())
        share = node.work / "share"
        share.mkdir()
        for name in ("app.env", "token"):
            (share / name).write_text("COLOUR=green\n")
        configs = {"env-file": {"env_file": f"{share}/app.env"}, "reference": {"env": {"A": f"${{file:{share}/token}}"}},
                   "directory": {"cwd": str(share)}}
        for name, config in configs.items():
            node.create(name=name, schedule="@manually", executor="shell", config={"command": "true", **config}, timeout="5s",
                        concurrency="allow", retry_policy={"max_attempts": 1})
        node.create(name="other", schedule="@manually", command="true")

        heal = self.hang(share)
        try:
            stuck = [node.trigger(name)["id"] for name in configs for _ in range(RUNS_EACH)]
            self.assertEqual(node.ended(node.trigger("other")["id"])["status"], "success")
            for run in map(node.ended, stuck):
                self.assertIn(run["status"], ("failed", "timeout"), run)
                self.assertIn(str(share), run["error"])
                self.assertNotIn("buffers", run["error"])
            self.assertEqual(node.ended(node.trigger("other")["id"])["status"], "success")
        finally:
            heal()
        for name in configs:
            wait_for(lambda name=name: node.ended(node.trigger(name)["id"])["status"] == "success", f"{name} to work again")
        self.assertEqual(node.stop(), 0)


if __name__ == "__main__":
    unittest.main()
