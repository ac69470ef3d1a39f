# ctest: tier=ci once timeout=600
"""A node that is removed drains first: it gets no new runs, and time for its present ones. No removal costs the quorum."""
import os
import subprocess
import tempfile
import unittest

from support.harness import BUILD, TestCase, wait_for
from support.held_syncs import Syncs
from support.members import QuickCluster, write

LEASE_S = 120  # longer than any test here
LONG = f"  lease_timeout: {LEASE_S}s"


class Gate:
    """Runs that end when the test opens the gate."""

    def __init__(self, case):
        folder = tempfile.TemporaryDirectory(prefix="chronos-test-")
        case.addCleanup(folder.cleanup)
        self.path = os.path.join(folder.name, "open")
        self.command = f"while [ ! -e {self.path} ]; do sleep 0.05; done; echo $CHRONOS_NODE_ID"

    def open(self):
        with open(self.path, "w"):
            pass


class Removal(TestCase):
    def run_on(self, cluster, command, wanted):
        """Starts a run on a node for which `wanted` is true; other runs of the job go to other nodes."""
        leader = cluster.leader()
        job = write(leader, name="long", schedule="@manually", command=command, concurrency="allow", retry_policy={"max_attempts": 2})
        for _ in range(10):
            execution = leader.trigger(job["id"])["id"]
            run = wait_for(lambda: (r := leader.execution(execution))["status"] == "running" and r, "the run to start")
            node = next(n for n in cluster.nodes if n.name == run["node_id"])
            if wanted(node):
                return execution, node
        raise AssertionError("no run came to the node")

    def run_on_follower(self, cluster, command):
        leader = cluster.leader()
        return self.run_on(cluster, command, lambda node: node is not leader)

    def remove(self, asked, node):
        """Removes a node that has runs."""
        answer = asked.delete(f"/api/v1/cluster/nodes/{node.name}")
        self.assertEqual(answer.status, 202, answer)
        self.assertEqual((answer.json["id"], answer.json["draining"]), (node.name, True))
        return answer.json

    def is_draining(self, asked, node):
        peer = next((p for p in asked.status()["peers"] if p["id"] == node.name), None)
        return peer is not None and peer["draining"]

    def is_member(self, asked, node):
        return any(p["id"] == node.name for p in asked.status()["peers"])

    def wait_until_out(self, cluster, node):
        others = [n for n in cluster.running() if n is not node]
        wait_for(lambda: not any(self.is_member(n, node) for n in others), f"{node.name} to be out")

    def step_lease(self, cluster):
        """Steps over the lease, the tenth that the leader adds, and one step more, which may pass before the leader begins to count."""
        for _ in range(12):
            cluster.step(LEASE_S / 10)

    def release(self, cluster, node):
        """The node is no longer a member, and the others work."""
        cluster.nodes.remove(node)
        try:
            cluster.settle()
            job = write(cluster.nodes[0], name="on", schedule="@manually", command="true")
            self.assertEqual(cluster.nodes[0].ended(cluster.nodes[0].trigger(job["id"])["id"])["status"], "success")
        finally:
            node.close()

    def test_the_next_leader_gives_it_no_runs(self):
        with QuickCluster(size=4, extra=LONG) as cluster:
            leader = cluster.settle()
            job = write(leader, name="quick", schedule="@manually", command="true", on_node_loss="fail", concurrency="allow", placement="spread")
            gone = cluster.followers()[0]
            self.assertEqual(leader.delete(f"/api/v1/cluster/nodes/{gone.name}").status, 204)
            cluster.nodes.remove(gone)
            self.addCleanup(gone.close)
            heir = cluster.followers()[0]
            answer = leader.post("/api/v1/cluster/transfer-leadership", {"node_id": heir.name})
            self.assertEqual(answer.status, 200, answer)
            self.assertIs(cluster.settle(), heir)
            runs = [heir.trigger(job["id"])["id"] for _ in range(8)]  # more than the others have, so each node gets some
            self.assertNotIn(gone.name, [heir.ended(run)["node_id"] for run in runs])

    def test_it_leaves_when_its_runs_have_ended(self):
        gate = Gate(self)
        with QuickCluster(extra=LONG) as cluster:
            leader = cluster.settle()
            execution, gone = self.run_on_follower(cluster, gate.command)
            asked = next(n for n in cluster.nodes if n is not leader and n is not gone)
            self.assertEqual(self.remove(asked, gone)["state"], "Draining")
            self.assertTrue(self.is_draining(asked, gone))  # the node that got the request shows it
            for node in cluster.nodes:
                wait_for(lambda: self.is_draining(node, gone), "every node to show it")
            listed = {n["id"]: n["draining"] for n in leader.get("/api/v1/cluster/nodes").json["nodes"]}
            self.assertEqual(listed, {n.name: n is gone for n in cluster.nodes})
            quick = write(leader, name="quick", schedule="@manually", command="true", concurrency="allow", placement="spread")
            runs = [leader.trigger(quick["id"])["id"] for _ in range(20)]
            self.assertNotIn(gone.name, {leader.ended(r)["node_id"] for r in runs})
            self.remove(leader, gone)  # a repeated request changes nothing
            self.assertEqual(leader.execution(execution)["status"], "running")
            gate.open()
            run = leader.ended(execution)
            self.assertEqual((run["status"], len(run["attempts"]), run["node_id"]), ("success", 1, gone.name))
            self.wait_until_out(cluster, gone)
            self.assertIn(f"a node is removed node={gone.name} had_runs=false", leader.log())
            self.problem(leader.delete(f"/api/v1/cluster/nodes/{gone.name}"), 404, "NOT_FOUND")
            self.release(cluster, gone)

    def test_it_leaves_after_a_lease_at_the_latest(self):
        with QuickCluster(extra=LONG) as cluster:
            leader = cluster.settle()
            execution, gone = self.run_on_follower(cluster, "[ $CHRONOS_ATTEMPT = 2 ] || exec sleep 300")
            self.remove(gone, gone)
            for _ in range(6):
                cluster.step(LEASE_S / 10)
            self.assertTrue(self.is_draining(leader, gone))
            self.step_lease(cluster)
            self.wait_until_out(cluster, gone)
            self.assertIn(f"a node is removed node={gone.name} had_runs=true", leader.log())
            self.step_lease(cluster)
            run = leader.ended(execution)  # the remaining run counts as lost with its node
            self.assertEqual((run["status"], len(run["attempts"])), ("success", 2))
            self.assertEqual((run["attempts"][0]["node_id"], run["attempts"][0]["outcome"]), (gone.name, "lost"))
            self.assertNotEqual(run["node_id"], gone.name)
            self.release(cluster, gone)

    def test_a_dead_node_leaves_within_a_lease(self):
        with QuickCluster(extra=LONG) as cluster:
            leader = cluster.settle()
            execution, gone = self.run_on_follower(cluster, "[ $CHRONOS_ATTEMPT = 2 ] || exec sleep 300")
            gone.kill9()
            self.remove(leader, gone)
            self.step_lease(cluster)
            self.wait_until_out(cluster, gone)
            self.assertEqual(leader.ended(execution)["status"], "success")
            self.release(cluster, gone)

    def test_a_dead_node_without_runs_leaves_at_once(self):
        with QuickCluster(extra=LONG) as cluster:
            gone = cluster.followers()[0]
            gone.kill9()
            self.assertEqual(cluster.leader().delete(f"/api/v1/cluster/nodes/{gone.name}").status, 204)
            self.release(cluster, gone)

    def test_another_leader_goes_on_with_it(self):
        gate = Gate(self)
        with QuickCluster(extra=LONG).with_elections() as cluster:
            leader = cluster.settle()
            execution, gone = self.run_on_follower(cluster, gate.command)
            self.remove(leader, gone)
            leader.kill9()
            leader.begin()
            cluster.settle()  # whichever node is the leader: a draining leader hands over too
            wait_for(lambda: not gone.status()["is_leader"] and gone.status()["leader_id"], "another one to lead")
            self.assertTrue(all(self.is_draining(n, gone) for n in cluster.nodes))
            gate.open()
            self.assertEqual(cluster.leader().ended(execution)["status"], "success")
            self.wait_until_out(cluster, gone)
            self.release(cluster, gone)

    def test_the_leader_drains_once_another_leads(self):
        gate = Gate(self)
        with QuickCluster(extra=LONG).with_elections() as cluster:
            gone = cluster.settle()
            execution, _ = self.run_on(cluster, gate.command, lambda node: node is gone)
            asked = cluster.followers()[0]
            self.remove(asked, gone)
            self.assertFalse(gone.status()["is_leader"])
            gate.open()
            self.assertEqual(asked.ended(execution)["node_id"], gone.name)
            self.wait_until_out(cluster, gone)
            self.release(cluster, gone)

    def test_an_idle_leader_leaves_at_once(self):
        with QuickCluster(extra=LONG).with_elections() as cluster:
            gone = cluster.settle()
            other = cluster.followers()[0]
            self.assertEqual(other.delete(f"/api/v1/cluster/nodes/{gone.name}").status, 204)
            self.assertIn("handing over leadership", gone.log())
            self.release(cluster, gone)

    def test_leader_after_leader(self):
        """Each removal closes the links that carry its answer; sent to a follower, and to the leader itself."""
        with QuickCluster(5, extra=LONG).with_elections() as cluster:
            for asks_itself in (False, True, False):
                gone = cluster.settle()
                asked = gone if asks_itself else cluster.followers()[0]
                answer = asked.delete(f"/api/v1/cluster/nodes/{gone.name}")
                self.assertEqual(answer.status, 204, answer)
                cluster.nodes.remove(gone)
                self.addCleanup(gone.close)
                self.wait_until_out(cluster, gone)
                self.assertEqual(self.removals(cluster.settle())[-1], (gone.name, asked.name))
            self.assertEqual(len(self.removals(cluster.leader())), 3)

    def removals(self, node):
        entries = node.get("/api/v1/audit?action=node.remove&order=asc&consistent=true").json["entries"]
        return [(entry["target"]["name"], entry["node_id"]) for entry in entries]

    def refuses(self, asked, node, sick):
        answer = asked.delete(f"/api/v1/cluster/nodes/{node.name}")
        self.problem(answer, 409, "CONFLICT")
        self.assertIn(f'node "{sick.name}" is unreachable or cannot write', answer.json["detail"])

    def test_no_node_leaves_beside_a_dead_one(self):
        """With the timeouts of this cluster, the leader does not notice the silence."""
        with QuickCluster(extra=LONG) as cluster:
            leader = cluster.settle()
            other, dead = cluster.followers()
            dead.kill9()
            self.refuses(other, leader, dead)
            self.refuses(leader, other, dead)
            with self.ctl(leader, other.name) as refused:  # it does not ask again
                self.assertIn("all jobs would stop", refused.communicate(timeout=15)[1])
            self.assertEqual(refused.returncode, 1)
            self.assertNotIn("handing over leadership", leader.log())
            self.assertEqual(self.removals(leader), [])
            plan = leader.patch(f"/api/v1/cluster/nodes/{other.name}?dry_run=true", {"drained": True}).json
            self.assertIn(f"do not stop node {other.name} yet", plan["warnings"][0])

            self.assertEqual(other.delete(f"/api/v1/cluster/nodes/{dead.name}").status, 204)  # as the refusal advises
            self.assertEqual(other.delete(f"/api/v1/cluster/nodes/{leader.name}").status, 204)
            self.assertEqual(self.removals(other), [(dead.name, other.name), (leader.name, other.name)])

    def test_no_node_leaves_beside_a_hanging_disk(self):
        cluster = QuickCluster(extra=LONG)
        leader, other, sick = cluster.nodes
        syncs = Syncs(sick)
        with cluster:
            with syncs.held():
                self.refuses(leader, leader, sick)
                write(other, name="works", schedule="@manually", command="true")

                def warns(asked):
                    plan = asked.patch(f"/api/v1/cluster/nodes/{other.name}?dry_run=true", {"drained": True}).json
                    return f"node {sick.name} has a disk that is full or hangs" in str(plan)
                wait_for(lambda: warns(leader) and warns(other), "a drain to warn")
            self.assertEqual(leader.delete(f"/api/v1/cluster/nodes/{other.name}").status, 204)

    def test_a_draining_node_stays_while_the_quorum_needs_it(self):
        gate = Gate(self)
        with QuickCluster(extra=LONG) as cluster:
            leader = cluster.settle()
            execution, gone = self.run_on_follower(cluster, gate.command)
            self.remove(leader, gone)
            dead = next(node for node in cluster.followers() if node is not gone)
            dead.kill9()
            gate.open()
            self.assertEqual(leader.ended(execution)["status"], "success")
            wait_for(lambda: "a node cannot leave the cluster yet" in leader.log(), "the leader to keep the node")
            self.assertIn(f"the removal of node {gone.name} waits, because node {dead.name} is unreachable", leader.status()["warnings"][0])
            write(leader, name="works", schedule="@manually", command="true")
            dead.begin()
            self.wait_until_out(cluster, gone)
            self.assertEqual(self.removals(leader), [(gone.name, leader.name)])

    def test_a_removal_during_an_upgrade_is_audited(self):
        cluster = QuickCluster(extra=LONG)
        for node in cluster.nodes:
            node.environment["CHRONOS_TEST_FEATURE_LEVEL"] = "9"
        with cluster:
            leader, other, gone = cluster.nodes
            self.assertEqual(other.delete(f"/api/v1/cluster/nodes/{gone.name}").status, 204)
            self.assertEqual(self.removals(leader), [(gone.name, other.name)])

    def test_a_join_takes_it_back(self):
        gate = Gate(self)
        with QuickCluster(extra=LONG) as cluster:
            leader = cluster.settle()
            execution, node = self.run_on_follower(cluster, gate.command)
            self.remove(leader, node)
            answer = leader.post("/api/v1/cluster/join", {"node_id": node.name, "address": node.raft})
            self.assertEqual(answer.status, 200, answer)
            self.assertFalse(self.is_draining(leader, node))
            gate.open()
            self.assertEqual(leader.ended(execution)["status"], "success")
            quick = write(leader, name="quick", schedule="@manually", command="true", concurrency="allow", placement="spread")
            wait_for(lambda: leader.ended(leader.trigger(quick["id"])["id"])["node_id"] == node.name, "runs to go there again")
            self.assertTrue(self.is_member(leader, node))

    def ctl(self, node, *arguments):
        return subprocess.Popen([BUILD / "bin" / "chronosctl", "--server", f"127.0.0.1:{node.port}", "node", "delete", *arguments],
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def test_chronosctl_waits_for_it(self):
        gate = Gate(self)
        with QuickCluster(extra=LONG).with_elections() as cluster:
            leader = cluster.settle()
            _, gone = self.run_on_follower(cluster, gate.command)
            out, told = self.ctl(leader, "--no-wait", gone.name).communicate(timeout=60)
            self.assertEqual((out, told), (f'node "{gone.name}" gets no new runs and leaves\n', ""))
            waits = self.ctl(gone, gone.name)  # a node removes itself
            self.assertIn(f'node "{gone.name}" has active runs', waits.stderr.readline())
            self.assertIsNone(waits.poll())
            gate.open()
            out, told = waits.communicate(timeout=60)
            self.assertEqual((waits.returncode, out, told), (0, f'node "{gone.name}" removed\n', ""))
            self.release(cluster, gone)


if __name__ == "__main__":
    unittest.main(verbosity=2)
