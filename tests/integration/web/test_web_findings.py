# ctest: tier=ci once release
"""The kinds of findings that need real nodes. world/test_findings.py has the others."""
import hashlib
import tempfile
import unittest
from pathlib import Path

from support.finding_case import EVERYBODY, ROOT_TOKEN, FindingCase
from support.members import QuickCluster


class OfSeveralNodes(FindingCase):
    def setUp(self):
        tokens = Path(self.enterContext(tempfile.TemporaryDirectory())) / "tokens"
        tokens.write_text(f"root:{hashlib.sha256(ROOT_TOKEN.encode()).hexdigest()}\n")
        tokens.chmod(0o600)
        self.cluster = QuickCluster(extra=f"auth: {{tokens_file: {tokens}}}\nscheduler: {{misfire_threshold: 10m}}")
        for node in self.cluster.nodes:
            node.headers = {"Authorization": f"Bearer {ROOT_TOKEN}"}
        self.enterContext(self.cluster)
        self.node, self.second, self.third = self.cluster.nodes
        self.make_readers()

    def pass_time(self):
        self.cluster.step(5)

    def drain_second(self):
        self.api("PATCH", f"cluster/nodes/{self.second.name}", {"drained": True})

    def test_node_unreachable(self):
        self.job()
        self.third.kill9()
        self.is_shown("node chronos-3 cannot be reached", EVERYBODY)

    def test_no_leader(self):
        self.job()
        for node in self.cluster.nodes:
            node.kill9()
        self.node.begin()
        self.is_shown("this node has no leader, so it starts no job", EVERYBODY)

    def test_disk_full(self):
        self.job()
        self.third.stop()
        self.third.environment["CHRONOS_STORAGE_MIN_FREE"] = "1000TiB"
        self.third.begin()
        self.is_shown("node chronos-3 starts no runs, because its disk is full", EVERYBODY)

    def test_left_out(self):
        self.job(placement="all")
        self.drain_second()
        self.run_job()
        self.is_shown("backup left out chronos-2, which was drained")
        self.is_reported("Not on all nodes:\n- backup left out chronos-2")

    def test_moved(self):
        self.job(placement={"node": self.second.name})
        self.run_job()
        self.api("PATCH", "jobs/backup", {"placement": "any"})
        self.drain_second()
        self.run_job()
        self.is_reported("Moved:\n- backup ran on chronos-., because chronos-2 was drained")


if __name__ == "__main__":
    unittest.main()
