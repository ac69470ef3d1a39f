# ctest: tier=ci once sanitized
"""A replay whose host patterns take longer than a slice of the loop, so the thread pool checks them."""
import unittest

from support.harness import Node, TestCase
from support.swarm import Swarm
from support.cases.hub import LISTENS, token

HOSTS = 400


class Replay(TestCase):
    def test_it_needs_one_of_its_hosts(self):
        with Node(config=LISTENS) as node, Swarm(token(node, "web", uses=HOSTS), prefix="web-", hosts=HOSTS, verbose=False) as swarm:
            swarm.reach(up=HOSTS)
            node.create(name="job", schedule="@manually", command="true", placement={"hosts": ["web-*"], "all": True})
            patterns = ["*" * stars + f"web-{HOSTS}" for stars in range(140, 240)]
            run = node.post("/api/v1/jobs/job/trigger", {"hosts": patterns}).json["id"]
            node.ended(run)

            replay = node.post(f"/api/v1/executions/{run}/replay")
            self.assertEqual(node.ended(replay.json["id"])["status"], "success")
            self.assertEqual(node.patch("/api/v1/jobs/job", {"placement": {"hosts": ["web-1"]}}).status, 200)
            self.assertEqual(node.post(f"/api/v1/executions/{run}/replay").status, 409)


if __name__ == "__main__":
    unittest.main()
