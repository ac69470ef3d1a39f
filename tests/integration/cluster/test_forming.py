# ctest: tier=ci once release timeout=600
"""How nodes form a cluster: identical files with bootstrap_expect, nodes that wait for each other, and nodes that are added from a
cluster of their own."""
import re
import signal
import unittest

from support.harness import BACKEND, TestCase, wait_for
from support.machines import Machines
from support.members import QUIET, Cluster, Member, write

IDENTICAL = """cluster:
  data_dir: /var/lib/chronos
  raft:
    address: 0.0.0.0:7000
    peers: [10.0.0.1:7000, 10.0.0.2:7000, 10.0.0.3:7000]
    bootstrap_expect: 3
server:
  http:
    address: 0.0.0.0:8080
"""
FOUNDED = "founded a cluster of one"
JOIN = "/api/v1/cluster/join"


class Identical(TestCase):
    """One file for three machines, which differ only in their host names."""

    def setUp(self):
        self.machines = Machines(3, {"CHRONOS_STORAGE_BACKEND": BACKEND, "CHRONOS_STORAGE_MIN_FREE": "16MiB"})
        self.addCleanup(self.machines.close)
        for machine in self.machines.all:
            machine.path("/srv/chronos.yaml").write_text(IDENTICAL)

    def start(self, machine):
        machine.start(f"unshare --uts sh -c 'hostname {machine.name} && exec ./chronos --config chronos.yaml'")

    def tearDown(self):  # before the clean-up, which removes the logs
        self.logs = [f"--- {m.name}\n{m.log()[-4000:] if m.process else ''}" for m in self.machines.all]

    def run(self, result=None):
        known = len(result.failures) + len(result.errors)
        super().run(result)
        if len(result.failures) + len(result.errors) > known:
            print(*self.logs, sep="\n", flush=True)

    def whole(self, founder):
        """Waits until all three are members of the cluster that the first one created, and of no other."""
        self.machines.settled()
        one, two, three = self.machines.all
        for machine in (one, two, three):
            self.assertEqual([(p["id"], p["address"]) for p in machine.status()["peers"]],
                             [(f"chronos-{n}", f"10.0.0.{n}:7000") for n in (1, 2, 3)])
            whole_log = machine.log_path.read_text()
            self.assertEqual(whole_log.count(FOUNDED), 1 if machine is founder else 0, machine.name)

    def test_one_comes_late_and_one_starts_again_meanwhile(self):
        one, two, three = self.machines.all
        self.start(one)
        self.start(two)
        wait_for(lambda: re.search(r"no cluster is founded before all nodes have connected expected=3 missing=10.0.0.3:7000", one.log()),
                 "the node to say whom it waits for")
        self.assertEqual([m.status()["peers"] for m in (one, two)], [[], []])
        two.kill9()
        self.start(two)
        self.start(three)
        self.whole(one)
        write_answer = two.request("POST", "/api/v1/jobs", {"name": "kept", **QUIET})
        self.assertEqual(write_answer.status, 201, write_answer)
        for machine in self.machines.all:  # with existing data the same files start the same cluster
            machine.kill9()
        for machine in (three, two, one):
            self.start(machine)
        self.whole(one)
        self.assertEqual(one.get("/api/v1/jobs/kept?consistent=true").status, 200)
        two.kill9()  # a node with a lost disk does not create a second cluster
        two.wipe()
        self.start(two)
        wait_for(lambda: "is a member already, with another data directory" in two.log(), "the node to be told what it is")
        self.assertNotIn(FOUNDED, two.log())

    def test_the_one_that_founds_is_slow(self):
        one, two, three = self.machines.all
        self.start(one)
        wait_for(lambda: "found its own address" in one.log(), "the node to know its address")
        one.process.send_signal(signal.SIGSTOP)
        self.start(two)
        self.start(three)
        wait_for(lambda: "no cluster is founded before" in two.log() and "no cluster is founded before" in three.log(), "the others to wait")
        one.process.send_signal(signal.SIGCONT)
        self.whole(one)


class Waiting(TestCase):
    def test_nodes_that_only_name_each_other(self):
        two = Member(2)
        one = Member(1, peers=[two])
        two.config = two.config.replace("peers: []", f'peers: ["{one.raft}"]')
        for node in (one, two):
            self.addCleanup(node.close)
            node.begin()
        for node in (one, two):
            wait_for(lambda n=node: "set cluster.raft.bootstrap: true on one node" in n.log() and "bootstrap_expect: 3" in n.log(),
                     "the node to say what to set")
        one.stop()
        one.config = one.config.replace("bootstrap: false", "bootstrap: true")
        one.start()
        wait_for(lambda: len(two.status()["peers"]) == 2, "the other one to join")


class Invited(TestCase):
    """POST /cluster/join for a node that has created its own cluster."""

    def untold(self, number, also=""):
        """A file with neither peers nor bootstrap."""
        node = Member(number)
        self.addCleanup(node.close)
        node.config = node.config.replace("    peers: []\n    bootstrap: false\n", also)
        return node

    def invite(self, asked, node):
        return asked.post(JOIN, {"node_id": node.name, "address": node.raft})

    def test_it_leaves_a_cluster_that_never_had_a_job(self):
        with Cluster(size=2) as cluster:
            write(cluster.nodes[0], name="kept", **QUIET)
            node = self.untold(4).start()
            self.assertEqual(len(node.status()["peers"]), 1)
            follower, = cluster.followers()  # any node may get the request
            answer = self.invite(follower, node)
            self.assertEqual(answer.status, 200, answer)
            self.assertIn(node.name, [p["id"] for p in answer.json["nodes"]])
            node.port = int(wait_for(lambda: re.findall(r"listening address=\S+ port=(\d+)", node.log())[1:], "it to listen again")[0])
            cluster.nodes.append(node)
            cluster.settle()
            self.assertEqual(node.get("/api/v1/jobs/kept").status, 200)
            aside, = node.data_dir.glob("before-join-*")
            self.assertRegex(aside.name, r"^before-join-\d{10}$")
            self.assertEqual({p.name.split("-")[0] for p in aside.iterdir()} & {"log", "state"}, {"log", "state"})
            node.stop()
            node.start()  # a member, with the same file
            cluster.settle()

    def test_it_is_invited_before_it_has_founded_one(self):
        with Cluster(size=1) as cluster:
            node = self.untold(4).begin()
            answer = self.invite(cluster.nodes[0], node)
            self.assertEqual(answer.status, 200, answer)
            cluster.nodes.append(node)
            cluster.settle()
            self.assertNotIn(FOUNDED, node.log())

    def test_it_stays_where_something_would_be_lost(self):
        with Cluster(size=1) as cluster:
            asked = cluster.nodes[0]
            had_a_job = self.untold(4).start()
            job = write(had_a_job, name="mine", **QUIET)
            self.assertEqual(had_a_job.delete(f"/api/v1/jobs/{job['id']}").status, 204)
            self.problem(self.invite(asked, had_a_job), 409, "CONFLICT", "chronosctl job export")
            told = self.untold(5, "    bootstrap: true\n").start()
            self.problem(self.invite(asked, told), 409, "CONFLICT", "cluster.raft.bootstrap")
            self.problem(self.invite(told, asked), 409, "CONFLICT", "cluster.raft.bootstrap")  # in the wrong direction
            other = Member(6, peers=[told]).start()
            wait_for(lambda: len(told.status()["peers"]) == 2, "the other one to join")
            self.problem(self.invite(asked, told), 409, "CONFLICT", "of 2 members")
            for node, members in ((asked, 1), (had_a_job, 1), (told, 2)):
                self.assertEqual(len(node.status()["peers"]), members)
                self.assertEqual(list(node.data_dir.glob("before-*")), [])
            other.close()


if __name__ == "__main__":
    unittest.main(verbosity=2)
