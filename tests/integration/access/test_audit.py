# ctest: tier=ci
"""The audit log: two nodes take changes, the third one has the same log, and anybody can check its chain of hashes."""
import hashlib
import json
import os
import re
import subprocess
import unittest
from pathlib import Path

from support.harness import BUILD, DEADLINE_S, Node, TestCase, wait_for
from support.members import QUIET, Cluster, write

LINES = {"Accept": "application/x-ndjson"}
DOCS = Path(__file__).resolve().parents[3] / "docs"


def level_2(node):
    wait_for(lambda: node.get("/api/v1/cluster/status").json["feature_level"] >= 3, "feature level 3")


def lines(node, query=""):
    answer = node.get(f"/api/v1/audit?consistent=true{query}", headers=LINES)
    assert answer.status == 200, answer
    return answer.body.decode().splitlines()


def check_of_the_docs(node):
    """Runs the command that docs/operation/access.md shows."""
    script = re.search(r"```sh\n(chronosctl audit export \|.*?)```", (DOCS / "operation/access.md").read_text(), re.S)[1]
    environment = {**os.environ, "PATH": f"{BUILD / 'bin'}:{os.environ['PATH']}", "CHRONOSCTL_SERVER": f"127.0.0.1:{node.port}"}
    done = subprocess.run(["sh", "-c", script], capture_output=True, env=environment, timeout=DEADLINE_S)
    assert done.returncode == 0 and not done.stderr, done
    return done.stdout.decode()


class Audit(TestCase):
    def test_all_nodes_have_one_chain(self):
        with Cluster() as cluster:
            first, second, third = cluster.nodes
            for node in cluster.nodes:
                level_2(node)
            write(first, name="a", description="one", **QUIET)
            self.assertEqual(second.patch("/api/v1/jobs/a", {"description": "two"}).status, 200)
            self.assertEqual(first.put("/api/v1/locks/disk", {"capacity": 2}).status, 201)
            self.assertEqual(second.delete("/api/v1/jobs/a").status, 204)
            self.assertEqual(first.delete("/api/v1/jobs/a").status, 404)
            self.assertRegex(first.log(), r'a request was refused code=NOT_FOUND request="DELETE /api/v1/jobs/a" ')
            self.assertEqual(third.post("/api/v1/cluster/snapshots").status, 201)
            log = lines(third)
            self.assertEqual(lines(first), log)
            self.assertEqual(lines(second), log)
            entries = [json.loads(line) for line in log]
            self.assertEqual([e["action"] for e in entries],
                             ["job.create", "job.update", "lock.create", "job.delete", "snapshot.create"])
            self.assertEqual([e["node_id"] for e in entries], [n.name for n in (first, second, first, second, third)])
            self.assertEqual((entries[1]["before"], entries[1]["after"]), ({"description": "one"}, {"description": "two"}))
            self.assertEqual(entries[0]["previous"], None)
            for line, entry in zip(log, entries[1:]):
                self.assertEqual(entry["previous"], hashlib.sha256(line.encode()).hexdigest())
            self.assertEqual(check_of_the_docs(third), "")
            self.assertIn("does not follow", self.with_filter(third))

    def with_filter(self, node):
        """Lines that a filter leaves out look like removed ones, so the check must complain."""
        script = re.search(r"```sh\nchronosctl audit export \|(.*?)```", (DOCS / "operation/access.md").read_text(), re.S)[1]
        kept = "".join(line + "\n" for line in lines(node) if "job.update" not in line)
        done = subprocess.run(["sh", "-c", f"cat |{script}"], input=kept.encode(), capture_output=True, timeout=DEADLINE_S)
        return done.stdout.decode()

    def test_members_are_in_the_log(self):
        with Cluster() as cluster:
            for node in cluster.nodes:
                level_2(node)
            leader = cluster.leader()
            other, gone = cluster.followers()
            self.assertEqual(leader.post("/api/v1/cluster/transfer-leadership", {"node_id": other.name}).status, 200)
            cluster.settle()
            self.assertIn(gone.delete(f"/api/v1/cluster/nodes/{gone.name}").status, (202, 204))  # it removes itself
            entries = [json.loads(line) for line in lines(other)]
            self.assertEqual([e["action"] for e in entries], ["leader.transfer", "node.remove"])
            self.assertEqual([e["target"]["name"] for e in entries], [other.name, gone.name])

    def test_imports_and_tests_are_in_the_log(self):
        with Node() as node:
            level_2(node)
            line = json.dumps({"name": "a", **QUIET}) + "\n"
            answer = node.request("POST", "/api/v1/jobs:import", line, headers={"Content-Type": "application/x-ndjson"})
            self.assertEqual(answer.status, 200, answer)
            self.assertEqual(node.put("/api/v1/variables/WHO", {"value": "you"}).status, 201)
            config = {"command": "echo $WHO $DB_PASSWORD", "env": {"WHO": "${var:WHO}", "DB_PASSWORD": "s3cret"}}
            answer = node.post("/api/v1/executors/shell/test", {"config": config})
            self.assertEqual((answer.status, answer.json["output"]), (200, "you ********\n"))
            entries = [json.loads(line) for line in lines(node)]
            self.assertEqual([(e["action"], e["address"]) for e in entries],
                             [("job.create", "127.0.0.1"), ("variable.create", "127.0.0.1"), ("executor.test", "127.0.0.1")])
            self.assertEqual(entries[2]["after"]["config"]["env"]["DB_PASSWORD"], "********")

    def test_entries_outlive_a_restart(self):
        with Node() as node:
            level_2(node)
            node.create(name="a", **QUIET)
            before = lines(node)
            self.assertEqual(node.stop(), 0)
            node.start()
            node.create(name="b", **QUIET)
            log = lines(node)
            self.assertEqual(log[:1], before)
            self.assertEqual(check_of_the_docs(node), "")
            pages = lines(node, "&limit=1")
            self.assertEqual(pages, before)


if __name__ == "__main__":
    unittest.main()
