# ctest: tier=ci once
"""docs/guides/hooks.md on three nodes. tests/world/test_hooks.py has the rules, and gitea.py a real sender."""
import hashlib
import hmac
import json
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.harness import TestCase, wait_for
from support.members import Cluster, QuickCluster
from support.cases.hooks import MIB, follow_guide, key_file


class Journey(TestCase):
    def test_each_node_takes_a_delivery_once(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        cluster = self.enterContext(Cluster(extra=key_file(folder)))
        leader, (first, second) = cluster.leader(), cluster.followers()
        url, secret = follow_guide("hooks", "Start a job from another service", leader, folder)

        def deliver(node, delivery, ref="refs/tags/v1", key=secret):
            body = json.dumps({"ref": ref}).encode()
            signature = hmac.new(key.encode(), body, hashlib.sha256).hexdigest()
            return node.post(url, body, headers={"X-GitHub-Event": "push", "X-GitHub-Delivery": delivery, "X-Hub-Signature-256": f"sha256={signature}"})

        self.assertEqual(deliver(first, "one").status, 202)
        run = wait_for(lambda: leader.executions("release", call="one"), "the run of the call")[0]
        self.assertEqual(leader.ended(run["id"])["output"], "building refs/tags/v1\n")
        self.assertEqual(deliver(second, "one").headers["Idempotency-Replayed"], "true")
        self.assertEqual(deliver(second, "two", ref="refs/heads/main").status, 200)
        self.assertEqual(deliver(second, "two", key="wrong").status, 401)
        self.assertEqual(second.post(url, headers={"Content-Length": str(MIB + 1)}).status, 413)
        self.assertEqual(leader.post("/api/v1/jobs/release/renew-hook-url").status, 200)
        self.assertEqual(deliver(first, "two").status, 404)
        self.assertEqual((len(leader.executions("release")), leader.get("/api/v1/jobs/release/calls").json["calls"]), (1, []))
        self.assertFalse([node.name for node in cluster.nodes if url in node.log()])

    def test_an_event_waits_for_a_leader_or_becomes_a_problem(self):
        cluster = self.enterContext(QuickCluster().with_elections())
        leader, (node, other) = cluster.leader(), cluster.followers()
        url = node.create(name="j", command="true", hook=True, concurrency="forbid", enabled=False)["hook_url"]

        def deliver(delivery):
            return node.post(url, headers={"X-GitHub-Delivery": delivery}).status

        def problems():
            return node.get("/api/v1/problems?job=j").json["problems"]

        def is_answered():
            cluster.clock.step(1)
            return sent.done()

        leader.process.kill()
        leader.process.wait()
        self.assertEqual(deliver("one"), 202)
        other.process.kill()
        other.process.wait()
        sent = self.enterContext(ThreadPoolExecutor()).submit(deliver, "two")
        wait_for(is_answered, "the node to give up")
        self.assertEqual(sent.result(), 503)
        other.start()
        self.assertIn("delivery two", wait_for(problems, "the problem")[0]["cause"])
        self.assertEqual(deliver("two"), 202)
        wait_for(lambda: not problems(), "the problem to end")
        self.assertEqual([call["key"] for call in node.get("/api/v1/jobs/j/calls").json["calls"]], ["one", "two"])


if __name__ == "__main__":
    unittest.main()
