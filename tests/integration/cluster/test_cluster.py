# ctest: tier=ci part=threads once timeout=600
"""Several real daemons on loopback: they find each other, elect a leader, replicate and run jobs."""
import json
import os
import shutil
import socket
import subprocess
import unittest

from support.clock import Clock
from support.harness import BUILD, ROOT, TestCase, wait_for
from support.members import QUIET, Cluster, Member, write


class Forming(TestCase):
    def test_as_on_the_page(self):
        with Cluster() as cluster:
            first = cluster.nodes[0]
            self.assertIn("became leader", first.log())
            for node in cluster.nodes:
                status = node.status()
                self.assertEqual(status["node_id"], node.name)
                self.assertEqual(status["is_leader"], node is first)
                self.assertEqual(status["leader_address"], first.raft)
                self.assertEqual({(p["id"], p["address"], p["state"]) for p in status["peers"]},
                                 {(n.name, n.raft, "Leader" if n is first else "Follower") for n in cluster.nodes})
                self.assertEqual([p["id"] for p in status["peers"]], sorted(p["id"] for p in status["peers"]))
                self.assertGreaterEqual(status["commit_index"], status["applied_index"])
                health = node.get("/health").json
                self.assertEqual(health["status"], "healthy")
                self.assertEqual(health["leader"], node is first)
                self.assertEqual(health.get("leader_address"), None if node is first else first.raft)

    def test_all_at_once_and_in_any_order(self):
        cluster = Cluster(size=5)
        try:
            for node in reversed(cluster.nodes):
                node.begin()
            cluster.settle()
        finally:
            cluster.__exit__()

    def test_a_node_with_the_name_of_a_member(self):
        with Cluster() as cluster:
            twin = Member(9, peers=cluster.nodes, name="chronos-3").begin()
            try:
                wait_for(lambda: "not admitted" in twin.log(), "the refusal")
                self.assertIn("a member already, with another data directory", twin.log())
                self.assertEqual(twin.status()["peers"], [])
                self.problem(cluster.nodes[0].post("/api/v1/cluster/join", {"node_id": "chronos-3", "address": twin.raft}), 409, "CONFLICT",
                             "another one asks for admission under its name")
                self.problem(twin.post("/api/v1/jobs", {"name": "a", **QUIET}), 503, "NO_LEADER")
            finally:
                twin.close()
            self.assertEqual(len(cluster.leader().status()["peers"]), 3)

    def test_nodes_of_two_clusters(self):
        with Cluster(size=1) as cluster, Member(2, bootstrap=True) as other:
            other.stop()
            other.config = other.config.replace("peers: []", f'peers: ["{cluster.nodes[0].raft}"]')
            other.start()
            self.assertEqual([p["id"] for p in other.status()["peers"]], ["chronos-2"])  # it has its own cluster and stays in it
            self.assertEqual(len(cluster.nodes[0].status()["peers"]), 1)

    def test_a_second_cluster(self):
        """Node 1 has a new disk and starts before the others of its cluster: the cluster that it creates is abandoned."""
        with Cluster().with_elections() as cluster:
            first = cluster.nodes[0]
            write(cluster.leader(), name="before", **QUIET)
            for node in cluster.nodes:
                node.stop()
            shutil.rmtree(first.data_dir)
            first.start()
            self.assertEqual(len(first.status()["peers"]), 1)
            host, port = first.raft.split(":")
            socket.create_connection((host, int(port))).close()  # a port scan, which must not hide warnings about others
            wait_for(lambda: first.metric('chronos_node_links_refused_total{reason="handshake"}') == 1, "the scanner to be refused")
            for node in cluster.nodes[1:]:
                node.begin()
            for again in (False, True):  # also after a restart
                if again:
                    first.spawn()
                self.assertEqual(first.wait_exit(), 79, first.log())
                self.assertIn("is a member of another one", first.log())
                self.assertIn("chronosctl cluster join", first.log())
                self.assertIn("kind=membership", first.log())
            cluster.settle()
            self.assertEqual(cluster.nodes[1].get("/api/v1/jobs/before").status, 200)
            shutil.rmtree(first.data_dir)
            fresh = Member(1, peers=cluster.nodes[1:], name=first.name).with_elections().begin()  # the log gives this advice
            wait_for(lambda: "chronosctl cluster join" in fresh.log(), "the node to ask")
            self.assertEqual(cluster.nodes[1].post("/api/v1/cluster/join", {"node_id": first.name, "address": fresh.raft}).status, 200)
            cluster.nodes[0] = fresh
            cluster.settle()
            first.close()

    def test_an_even_number_is_warned_of(self):
        with Clock() as clock, Cluster(size=2, clock=clock) as cluster:
            for node in cluster.nodes:
                self.assertEqual(node.status()["warnings"], [])  # not while the cluster is growing
            clock.step_until(lambda: all("2 nodes vote" in str(node.status()["warnings"]) for node in cluster.nodes), "the warning", step_s=30)
            cluster.settle()
            for node in cluster.nodes:
                wait_for(lambda: len(node.status()["warnings"]) == 1, "no other warning")
            shown = subprocess.run([BUILD / "bin" / "chronosctl", "--server", f"http://127.0.0.1:{cluster.nodes[0].port}", "cluster",
                                    "status"], capture_output=True, text=True, check=True).stdout
            self.assertRegex(shown, r"(?m)^Warning: +2 nodes vote")
            said = "an even number of nodes votes"  # at the leader's next check; the status is computed for each request
            wait_for(lambda: said in cluster.leader().log(), "the leader to log it")
            self.assertEqual(cluster.leader().log().count(said), 1)

    def test_a_member_needs_its_address(self):
        with Cluster() as cluster:
            node = cluster.nodes[2]
            node.stop()
            node.config = "executors: {shell: {}}"
            node.spawn()
            self.assertNotEqual(node.wait_exit(), 0)
            self.assertIn("cluster.raft.address is missing", node.log())


class Writing(TestCase):
    def test_on_every_node(self):
        with Cluster() as cluster:
            for node in cluster.nodes:
                job = write(node, name=f"of-{node.name}", **QUIET)
                self.assertEqual(node.get(f"/api/v1/jobs/{job['id']}").status, 200)  # the client that wrote it sees it
                for other in cluster.nodes:
                    answer = other.get(f"/api/v1/jobs/{job['id']}?consistent=true")
                    self.assertEqual(answer.status, 200, answer)
                    self.assertEqual(answer.json["name"], f"of-{node.name}")
            self.problem(cluster.followers()[0].post("/api/v1/jobs", {"name": "of-chronos-1", **QUIET}), 409, "NAME_TAKEN")
            job = cluster.followers()[0].get("/api/v1/jobs/of-chronos-1").json
            self.assertEqual(cluster.followers()[1].patch(f"/api/v1/jobs/{job['id']}", {"description": "changed"}).status, 200)
            self.assertEqual(cluster.leader().get("/api/v1/jobs/of-chronos-1?consistent=true").json["description"], "changed")
            self.assertEqual(cluster.followers()[0].delete(f"/api/v1/jobs/{job['id']}").status, 204)
            self.assertEqual(cluster.leader().get("/api/v1/jobs/of-chronos-1?consistent=true").status, 404)

    def test_hundreds_on_a_follower(self):
        with Cluster() as cluster:
            node = cluster.followers()[0]
            for i in range(300):
                self.assertEqual(node.post("/api/v1/jobs", {"name": f"job-{i}", **QUIET}).status, 201)
            for other in cluster.nodes:
                page = other.get("/api/v1/jobs?limit=1000&consistent=true").json
                self.assertEqual(len(page["jobs"]), 300)


class Running(TestCase):
    def test_each_run_once_wherever_it_was_asked_for(self):
        with Cluster() as cluster:
            ran = cluster.nodes[0].work / "ran"
            job = write(cluster.nodes[1], name="mark", schedule="@manually", executor="shell", concurrency="allow", placement="spread",
                        config={"command": f'echo "$CHRONOS_EXECUTION_ID $CHRONOS_NODE_ID" >> {ran}; sleep 0.2'})
            runs = [cluster.nodes[i % 3].trigger(job["id"])["id"] for i in range(30)]
            for i, run in enumerate(runs):
                self.assertEqual(cluster.nodes[(i + 1) % 3].ended(run)["status"], "success")
            lines = ran.read_text().split("\n")[:-1]
            self.assertEqual(sorted(line.split()[0] for line in lines), sorted(runs))
            self.assertEqual({line.split()[1] for line in lines}, {n.name for n in cluster.nodes})  # every node has run some


class Locally(TestCase):
    """configs/cluster/: the files of the documentation."""

    def test_the_files_are_valid(self):
        for number in (1, 2, 3):
            path = ROOT / "configs" / "cluster" / f"chronos-{number}.yaml"
            done = subprocess.run([BUILD / "bin" / "chronos", "config", "validate", "-f", path], capture_output=True, text=True,
                                  timeout=60, env={"PATH": os.environ["PATH"]})
            self.assertEqual(done.returncode, 0, done)


class Commands(TestCase):
    def ctl(self, node, *arguments, code=0):
        done = subprocess.run([BUILD / "bin" / "chronosctl", "--server", f"127.0.0.1:{node.port}", *arguments],
                              capture_output=True, text=True, timeout=60)
        self.assertEqual(done.returncode, code, done)
        return done.stdout if code == 0 else done.stderr

    def test_chronosctl(self):
        with Cluster() as cluster:
            leader, (one, two) = cluster.settle(), cluster.followers()
            lines = self.ctl(leader, "cluster", "status").splitlines()
            self.assertIn(f"Leader:    {leader.name}", lines)
            rows = [line.split() for line in lines[-3:]]
            self.assertEqual([row[0] for row in rows], [n.name for n in cluster.nodes])
            self.assertEqual({row[0] for row in rows if row[2] == "Leader"}, {leader.name})
            self.assertEqual({row[4] for row in rows}, {leader.get("/version").json["version"]}, rows)
            self.assertTrue(all(int(row[5]) > 0 for row in rows), rows)
            self.assertEqual(self.ctl(one, "node", "list", "-o", "name").split(), [n.name for n in cluster.nodes])
            self.assertEqual(self.ctl(one, "cluster", "transfer-leadership", two.name), f'node "{two.name}" leads\n')
            self.assertEqual(json.loads(self.ctl(one, "cluster", "status", "-o", "json"))["leader_id"], two.name)
            self.assertIn("nobody", self.ctl(one, "node", "delete", "nobody", code=5))
            self.assertEqual(self.ctl(one, "cluster", "join", two.name, two.raft), f'node "{two.name}" admitted; it votes already\n')
            self.assertIn("write host:port", self.ctl(one, "cluster", "join", "chronos-9", "10.0.0.1", code=1))
            self.assertEqual(self.ctl(one, "node", "delete", leader.name), f'node "{leader.name}" removed\n')
            leader.stop()
            cluster.nodes.remove(leader)
            fresh = Member(8).begin()
            cluster.nodes.append(fresh)
            self.assertIn("admitted", self.ctl(one, "cluster", "join", fresh.name, fresh.raft))
            cluster.settle()
            leader.close()


class Copied(TestCase):
    def test_two_processes_with_one_data_directory(self):
        """The members refuse the second process, and keep the address of the first."""
        with Cluster() as cluster:
            cluster.nodes[0].status()
            third = cluster.nodes[2]
            third.stop()
            copy = Member(3, peers=cluster.nodes[:2], name="chronos-3")
            self.addCleanup(copy.close)
            shutil.rmtree(copy.data_dir, ignore_errors=True)
            shutil.copytree(third.data_dir, copy.data_dir)
            third.start()
            for node in cluster.nodes[:2]:
                wait_for(lambda n=node: all(peer["reachable"] for peer in n.status()["peers"] + third.status()["peers"]), "all links")
            copy.begin()
            for node in cluster.nodes[:2]:
                wait_for(lambda n=node: "is a clone of node chronos-3" in str(n.status()["warnings"]), "the member to notice")
                self.assertIn(third.raft, [peer["address"] for peer in node.status()["peers"]])


if __name__ == "__main__":
    unittest.main(verbosity=2)
