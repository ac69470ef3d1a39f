# ctest: tier=ci once
"""/health tells an outage from an election or a start. The tests of disks have the cases of a critical disk."""
import unittest

from support.harness import TestCase, wait_for
from support.members import Member, QuickCluster

HEALTHY, UNHEALTHY = (200, "healthy"), (503, "unhealthy")
LIMIT_S = 10


def health(node):
    answer = node.get("/health")
    return answer.status, answer.json["status"]


class Health(TestCase):
    def setUp(self):
        self.cluster = QuickCluster()
        self.clock = self.cluster.clock

    def check_outage(self, node, began):
        """The node lost its leader after the time `began`."""
        wait_for(lambda: not node.get("/health").json["quorum"], "the node to know that it has no leader")
        self.clock.step_until(lambda: health(node) == UNHEALTHY, "the outage to show")
        self.assertGreaterEqual(self.clock.now() - began, LIMIT_S)
        self.assertEqual((node.get("/live").status, node.request("HEAD", "/health").status), (200, 503))

    def test_a_lost_quorum(self):
        self.enterContext(self.cluster.with_elections())
        survivor, others = self.cluster.leader(), self.cluster.followers()
        began = self.clock.now()
        for node in others:
            node.kill9()
        self.check_outage(survivor, began)

        survivor.kill9()
        began = self.clock.now()
        survivor.begin()
        self.check_outage(survivor, began)

        others[0].start()
        wait_for(lambda: health(survivor) == HEALTHY, "the quorum to return")

    def test_an_election_and_then_a_lonely_follower(self):
        self.enterContext(self.cluster.with_elections())
        leader, others = self.cluster.leader(), self.cluster.followers()
        leader.kill9()

        def has_new_leader():
            self.assertEqual([health(node) for node in others], [HEALTHY] * 2)
            return any(node.status()["is_leader"] for node in others)
        wait_for(has_new_leader, "the election")

        leader = self.cluster.settle()
        others.remove(leader)
        began = self.clock.now()
        leader.kill9()
        self.check_outage(others[0], began)

    def test_a_removed_node(self):
        self.enterContext(self.cluster.with_elections())
        gone = self.cluster.followers()[0]
        wait_for(lambda: gone.delete(f"/api/v1/cluster/nodes/{gone.name}").status == 204, "the removal")
        wait_for(lambda: gone.get("/health").json["removed"], "the node to learn that it is out")
        self.assertEqual([health(node) for node in self.cluster.nodes], [UNHEALTHY if node is gone else HEALTHY for node in self.cluster.nodes])

    def test_a_node_that_waits_for_its_cluster(self):
        self.addCleanup(self.cluster.__exit__)
        node = Member(4, peers=self.cluster.nodes, clock=self.clock)
        self.addCleanup(node.close)
        node.begin()
        for _ in range(3 * LIMIT_S):
            self.clock.step(1)
            self.assertEqual((health(node), node.get("/ready").status), (HEALTHY, 503))


if __name__ == "__main__":
    unittest.main()
