"""The part of integration/storage/test_backup.py that other tests use too."""
import os
import subprocess
import tempfile
from pathlib import Path

from support.ctl import CTL
from support.harness import DEADLINE_S, Node, TestCase, wait_for

JOB = "chronos:backup"


class BackupCase(TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="chronos-test-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def node(self, backup, more=""):
        node = Node(f"backup: {{{backup}}}\n{more}")
        self.addCleanup(node.close)
        return node

    def ctl(self, *words, node=None, code=0):
        servers = ["-s", f"127.0.0.1:{node.port}"] if node else []
        done = subprocess.run([str(CTL), *servers, *words], capture_output=True, text=True, timeout=DEADLINE_S, env={"PATH": os.environ["PATH"]})
        self.assertEqual(done.returncode, code, done)
        return done.stdout if code == 0 else done.stderr

    def files(self):
        return sorted(path.name for path in self.folder.iterdir())

    def wait_for_job(self, node):
        wait_for(lambda: node.get(f"/api/v1/jobs/{JOB}").status == 200, "the job of the backups")

    def trigger(self, node):
        self.wait_for_job(node)
        return node.ended(node.trigger(JOB)["id"])
