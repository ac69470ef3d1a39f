# ctest: tier=ci part=threads once timeout=600
"""Real daemons on loopback hand over the leadership, join a cluster and leave it."""
import subprocess
import unittest

from support.harness import BUILD, TestCase, wait_for
from support.members import QUIET, Cluster, Member, write


class Changing(TestCase):
    STATUS = "/api/v1/cluster/status"
    TRANSFER = "/api/v1/cluster/transfer-leadership"

    def test_leadership_is_handed_over(self):
        with Cluster() as cluster:
            leader = cluster.settle()
            answer = leader.post(self.TRANSFER)
            self.assertEqual(answer.status, 200, answer)
            self.assertNotEqual(answer.json["leader_id"], leader.name)
            self.assertIn("handing over leadership", leader.log())
            follower = next(n for n in cluster.nodes if n.name not in (leader.name, cluster.settle().name))
            answer = follower.post(self.TRANSFER, {"node_id": leader.name})  # sent to another node, with the name of the new leader
            self.assertEqual(answer.status, 200, answer)
            self.assertEqual(cluster.settle(), leader)
            self.problem(follower.post(self.TRANSFER, {"node_id": leader.name}), 409, "CONFLICT", "leads already")
            self.problem(follower.post(self.TRANSFER, {"node_id": "nobody"}), 404, "NOT_FOUND", "nobody")
            self.problem(follower.post(self.TRANSFER, {"node": "x"}), 422, "INVALID", field="/node")
            write(follower, name="on", **QUIET)

    def test_a_lone_node_has_nobody_to_hand_over_to(self):
        with Cluster(size=1) as cluster:
            self.problem(cluster.nodes[0].post(self.TRANSFER), 409, "CONFLICT", "no other node")
            self.problem(cluster.nodes[0].delete("/api/v1/cluster/nodes/chronos-1"), 409, "CONFLICT", "the last one that votes")

    def test_a_stop_hands_over(self):
        with Cluster().with_elections() as cluster:
            leader = cluster.settle()
            before = leader.status()["term"]
            self.assertEqual(leader.stop(), 0)
            self.assertIn("handing over leadership", leader.log())
            self.assertEqual(cluster.settle().status()["term"], before + 1)  # no node had to time out and start an election

    def test_a_member_that_answers_says_itself_where_it_is(self):
        with Cluster() as cluster:
            for node in cluster.nodes:
                answer = cluster.nodes[0].post("/api/v1/cluster/join", {"node_id": node.name, "address": f"{node.host}:9"})
                self.problem(answer, 409, "CONFLICT", node.raft)
            self.assertEqual({p["address"] for p in cluster.nodes[0].status()["peers"]}, {n.raft for n in cluster.nodes})

    def test_a_node_that_asks_others_is_not_invited(self):
        """Its peers are mistyped: the error says that the node asks other nodes, and nothing changes."""
        with Cluster(1) as cluster:
            new = Member(4)
            self.addCleanup(new.close)
            new.config = new.config.replace("peers: []", f'peers: ["{new.host}:1"]')
            new.begin()
            answer = cluster.nodes[0].post("/api/v1/cluster/join", {"node_id": "chronos-4", "address": new.raft})
            self.problem(answer, 409, "CONFLICT", "asks those in its own cluster.raft.peers")
            self.assertEqual(len(cluster.nodes[0].status()["peers"]), 1)

    def test_a_node_is_invited(self):
        with Cluster() as cluster:
            new = Member(4).begin()
            try:
                wait_for(lambda: "waiting to be invited" in new.log(), "the node to wait")
                answer = cluster.followers()[0].post("/api/v1/cluster/join", {"node_id": "chronos-4", "address": new.raft})
                self.assertEqual(answer.status, 200, answer)
                cluster.nodes.append(new)
                cluster.settle()
                write(new, name="by-the-new-one", **QUIET)
                again = cluster.nodes[0].post("/api/v1/cluster/join", {"node_id": "chronos-4", "address": new.raft})
                self.assertEqual(again.status, 200, again)  # it is a member already, so nothing changes
                self.assertEqual(len(again.json["nodes"]), 4)
            finally:
                new.close()

    def test_invitations_that_go_astray(self):
        join = "/api/v1/cluster/join"
        with Cluster(size=1) as cluster:
            node = cluster.nodes[0]
            self.problem(node.post(join, {"node_id": "chronos-9", "address": "127.0.0.9:9"}), 404, "NOT_FOUND", "is it running")
            self.assertEqual(len(node.status()["peers"]), 1)
            self.problem(node.post(join), 400, "MALFORMED")
            self.problem(node.post(join, []), 400, "MALFORMED")
            self.problem(node.post(join, {"node_id": "a"}), 422, "INVALID", field="/address")
            self.problem(node.post(join, {"address": "10.0.0.4:7000"}), 422, "INVALID", field="/node_id")
            self.problem(node.post(join, {"node_id": "a", "address": "10.0.0.4"}), 422, "INVALID", field="/address")
            self.problem(node.post(join, {"node_id": "a", "adress": "10.0.0.4:7000"}), 422, "INVALID", "did you mean", "/adress")
            self.problem(node.post(join, {"node_id": "a" * 64, "address": "10.0.0.4:7000"}), 422, "INVALID", field="/node_id")
            for name in ("x y", "../x", "-", "a/"):
                self.problem(node.post(join, {"node_id": name, "address": "10.0.0.4:7000"}), 422, "INVALID", "not a node name", field="/node_id")
            for address in ("0.0.0.0:7000", "[::]:7000"):
                self.problem(node.post(join, {"node_id": "a", "address": address}), 422, "INVALID", "write one that", field="/address")

    def test_a_node_is_removed_and_comes_back_empty(self):
        with Cluster().with_elections() as cluster:
            gone = cluster.followers()[0]
            left = [n for n in cluster.nodes if n is not gone]
            self.problem(gone.delete("/api/v1/cluster/nodes/chronos-9"), 404, "NOT_FOUND", "chronos-9")
            self.problem(left[0].request("DELETE", f"/api/v1/cluster/nodes/{gone.name}", {"node_id": left[1].name}), 422, "INVALID",
                         field="/node_id")
            wait_for(lambda: gone.delete(f"/api/v1/cluster/nodes/{gone.name}").status == 204, "the removal")  # sent to the node itself
            self.assertEqual(left[0].delete(f"/api/v1/cluster/nodes/{gone.name}").status, 404)
            wait_for(lambda: "was removed from the cluster" in gone.log(), "the node to learn that it is out")
            for node in cluster.nodes:  # each node says it only about itself
                self.assertEqual((node.status()["removed"], node.get("/health").json["removed"]), (node is gone, node is gone))
            shown = subprocess.run([str(BUILD / "bin" / "chronosctl"), "-s", f"127.0.0.1:{gone.port}", "cluster", "status"],
                                   capture_output=True, text=True, check=True).stdout
            self.assertIn("this node was removed from the cluster", shown)
            self.assertRegex(shown, rf"(?m)^{gone.name} .* Removed ")
            self.problem(gone.post("/api/v1/jobs", {"name": "a", **QUIET}), 503, "NO_LEADER")
            cluster.nodes = left
            cluster.settle()
            write(left[1], name="on", **QUIET)
            gone.stop()
            for node in left:
                node.kill9()
            gone.begin()  # no node can tell it
            wait_for(lambda: "was removed from the cluster" in gone.log(), "the node to remember that it is out")
            gone.stop()
            for node in left:
                node.begin()
            cluster.settle()
            fresh = Member(gone.number, peers=left, name=gone.name).with_elections().begin()
            wait_for(lambda: f"chronosctl cluster join {gone.name} {fresh.raft}" in fresh.log(), "the node to be told what to do")
            self.assertEqual(left[0].post("/api/v1/cluster/join", {"node_id": gone.name, "address": fresh.raft}).status, 200)
            cluster.nodes.append(fresh)
            cluster.settle()
            self.assertEqual(fresh.get("/api/v1/jobs/on?consistent=true").status, 200)
            gone.close()

    def test_the_leader_is_removed(self):
        with Cluster().with_elections() as cluster:
            leader = cluster.settle()
            wait_for(lambda: leader.delete(f"/api/v1/cluster/nodes/{leader.name}").status == 204, "the removal")  # or BUSY
            wait_for(lambda: "was removed from the cluster" in leader.log(), "the node to know that it is out")
            cluster.nodes.remove(leader)
            try:
                cluster.settle()
                write(cluster.nodes[0], name="on", **QUIET)
                self.assertFalse(leader.status()["is_leader"])
            finally:
                leader.close()


if __name__ == "__main__":
    unittest.main()
