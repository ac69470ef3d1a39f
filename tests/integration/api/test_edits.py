# ctest: tier=ci timeout=600
# ctest: tier=long part=cases full
"""Many clients change one job at the same time: each succeeds with one log entry, and edits of other jobs do not wait."""
import collections
import http.client
import json
import os
import signal
import threading
import unittest
from contextlib import closing

from support.harness import DEADLINE_S, Node, TestCase
from support.members import QUIET, Cluster, write

CLIENTS, EDITS = 50, 10
# A follower can lose each conflict while the leader's clients edit, and its waiting edits have a time limit. So many need an idle machine.
EDITS_IN_CLUSTER = 20 if os.environ.get("CHRONOS_TEST_SCALE") == "full" else 2


class Clients:
    """Threads that call `change(client, number)` repeatedly; collects the responses."""

    def __init__(self, count, each, change):
        self.answers = []
        self.threads = [threading.Thread(target=self.work, args=(client, each, change)) for client in range(count)]
        for thread in self.threads:
            thread.start()

    def work(self, client, each, change):
        for number in range(each):
            self.answers.append(change(client, number))

    def join(self):
        for thread in self.threads:
            thread.join()
        return collections.Counter(a.status for a in self.answers)


class Edits(TestCase):
    def test_puts_of_one_job(self):
        with Node() as node:
            job = node.create(name="hot", **QUIET)
            before = node.metric("chronos_raft_commit_index")
            clients = Clients(CLIENTS, EDITS, lambda client, number: node.put(
                "/api/v1/jobs/hot", {"name": "hot", "description": f"{client}-{number}", **QUIET}))
            self.assertEqual(clients.join(), {200: CLIENTS * EDITS})
            entries = node.metric("chronos_raft_commit_index") - before
            self.assertLessEqual(entries, 1.02 * CLIENTS * EDITS)
            versions = sorted(a.json["version"] for a in clients.answers)
            self.assertEqual(versions, list(range(job["version"] + 1, job["version"] + 1 + CLIENTS * EDITS)))

    def test_an_edit_of_another_job_overtakes_those_that_wait(self):
        """The node finds all requests at once, and that for the other job last."""
        with Node() as node:
            names = ["hot"] * CLIENTS + ["cold"]
            connections = [self.enterContext(closing(http.client.HTTPConnection("127.0.0.1", node.port, timeout=DEADLINE_S))) for _ in names]
            for connection in connections:
                connection.connect()
            for name in ("hot", "cold"):
                node.create(name=name, **QUIET)
            node.process.send_signal(signal.SIGSTOP)
            for number, (name, connection) in enumerate(zip(names, connections)):
                connection.request("PATCH", f"/api/v1/jobs/{name}", json.dumps({"description": str(number)}), {"Content-Type": "application/json"})
            node.process.send_signal(signal.SIGCONT)
            answers = [connection.getresponse() for connection in connections]
            self.assertEqual({answer.status for answer in answers}, {200})
            *hot, cold = (int(answer.headers["X-Chronos-Applied-Index"]) for answer in answers)
            self.assertLess(cold, max(hot))

    def test_patches_are_merged(self):
        with Node() as node:
            node.create(name="hot", **QUIET)
            clients = Clients(CLIENTS, 1, lambda client, number: node.patch(
                "/api/v1/jobs/hot", {"tags": {f"client-{client}": "yes"}}))
            self.assertEqual(clients.join(), {200: CLIENTS})
            self.assertEqual(node.get("/api/v1/jobs/hot").json["tags"], {f"client-{c}": "yes" for c in range(CLIENTS)})

    def test_one_of_those_that_saw_the_same_version(self):
        with Node() as node:
            node.create(name="hot", **QUIET)
            clients = Clients(CLIENTS, 1, lambda client, number: node.patch(
                "/api/v1/jobs/hot", {"description": str(client)}, headers={"If-Match": '"1"'}))
            self.assertEqual(clients.join(), {200: 1, 412: CLIENTS - 1})

    def test_through_all_nodes(self):
        """Edits from several nodes conflict on the leader and are repeated: every node makes progress, and few log entries are useless."""
        with Cluster() as cluster:
            write(cluster.leader(), name="hot", **QUIET)
            before = cluster.leader().metric("chronos_raft_commit_index")
            clients = Clients(12, EDITS_IN_CLUSTER, lambda client, number: cluster.nodes[client % 3].patch(
                "/api/v1/jobs/hot", {"tags": {f"client-{client}": str(number)}}))
            total = 12 * EDITS_IN_CLUSTER
            self.assertEqual(clients.join(), {200: total}, [answer for answer in clients.answers if answer.status != 200])
            self.assertLess(cluster.leader().metric("chronos_raft_commit_index") - before, 3 * total)
            job = cluster.leader().get("/api/v1/jobs/hot?consistent=true").json
            self.assertEqual((job["version"], job["tags"]), (total + 1, {f"client-{c}": str(EDITS_IN_CLUSTER - 1) for c in range(12)}))


if __name__ == "__main__":
    unittest.main(verbosity=2)
