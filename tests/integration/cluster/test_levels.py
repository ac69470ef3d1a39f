# ctest: tier=ci once
"""The feature level of a cluster rises when all members know the new one. A node that does not know it gets the advice to be upgraded.

CHRONOS_TEST_FEATURE_LEVEL makes a node claim a later level than this build knows.
"""
import unittest

from support.harness import TestCase, wait_for
from support.members import QUIET, Cluster, Member, write
from support.releases import LEVEL

NEXT = LEVEL + 1


def claim(node, level):
    node.environment["CHRONOS_TEST_FEATURE_LEVEL"] = str(level)


def restart(node, level):
    assert node.stop() == 0
    claim(node, level)
    node.begin()


class Levels(TestCase):
    def at(self, nodes, level):
        wait_for(lambda: all(n.status()["feature_level"] == level for n in nodes), f"level {level} on {[n.name for n in nodes]}")

    def test_a_cluster_is_upgraded_node_by_node(self):
        with Cluster().with_elections() as cluster:
            self.at(cluster.nodes, LEVEL)
            for node in cluster.nodes[:2]:
                restart(node, NEXT)
                cluster.settle()
            leader = cluster.settle()
            write(cluster.nodes[0], name="meanwhile", **QUIET)
            wait_for(lambda: [p["feature_level"] for p in leader.status()["peers"]] == [NEXT, NEXT, LEVEL], "the leader to know who knows what")
            self.at(cluster.nodes, LEVEL)
            self.assertNotIn("new feature level", "".join(n.log() for n in cluster.nodes))

            restart(cluster.nodes[2], NEXT)
            self.at(cluster.nodes, NEXT)
            self.assertEqual({p["version"] for p in leader.status()["peers"]}, {leader.get("/version").json["version"]})

            late = cluster.nodes[2]  # back to the older version
            self.assertEqual(late.stop(), 0)
            claim(late, LEVEL)
            late.spawn()
            self.assertNotEqual(late.wait_exit(), 0)
            self.assertIn(f"the cluster is at feature level {NEXT}", late.log())
            self.assertIn(f"knows {LEVEL}: install a newer version", late.log())

            joining = Member(4, peers=cluster.nodes[:2]).with_elections()
            try:
                joining.begin()  # claims nothing, so it has the level of this build
                wait_for(lambda: "not admitted" in joining.log(), "the refusal")
                self.assertIn(f'node \\"chronos-4\\" knows feature levels up to {LEVEL} and the cluster is at level {NEXT}', joining.log())
                self.assertEqual(len(cluster.leader().status()["peers"]), 3)
                self.assertEqual(joining.stop(), 0)
                claim(joining, NEXT)
                cluster.nodes.append(joining.begin())
                claim(late, NEXT + 1)
                late.begin()
                cluster.settle()
                self.at(cluster.nodes, NEXT)
            finally:
                joining.close()

    def test_a_member_that_was_down_meanwhile(self):
        """It claimed the next level before it went down: its old version stops at the entry that it does not know."""
        with Cluster().with_elections() as cluster:
            for node in (cluster.nodes[1], cluster.nodes[2]):
                restart(node, NEXT)
                cluster.settle()
            late = cluster.nodes[2]
            self.assertEqual(late.stop(), 0)
            first, heard = cluster.nodes[:2]
            restart(first, NEXT)
            leader = cluster.settle()
            self.assertEqual([p["feature_level"] for p in first.status()["peers"]], [NEXT, NEXT, None])  # so the level does not rise
            self.assertEqual([p["feature_level"] for p in heard.status()["peers"]], [NEXT, NEXT, NEXT])
            if leader is first:
                self.assertEqual(first.post("/api/v1/cluster/transfer-leadership", {"node_id": heard.name}).status, 200)
            self.at([first, heard], NEXT)
            claim(late, LEVEL)
            late.spawn()
            self.assertNotEqual(late.wait_exit(), 0)
            self.assertIn(f"the cluster is at feature level {NEXT}", late.log())


class Alone(TestCase):
    def at(self, nodes, level):
        Levels.at(self, nodes, level)

    def test_a_lone_node_rises_at_once(self):
        with Cluster(size=1) as cluster:
            node = cluster.nodes[0]
            self.at([node], LEVEL)
            restart(node, NEXT + 1)
            wait_for(lambda: node.status()["feature_level"] == NEXT + 1, "the claimed level")


if __name__ == "__main__":
    unittest.main()
