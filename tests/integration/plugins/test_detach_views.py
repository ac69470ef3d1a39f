# ctest: tier=ci once release timeout=600
"""What chronosctl, explain and the output say about attempts that wait, move to another node, and end with a cause."""
import http.client
import os
import subprocess
import unittest

from support.ctl import CTL
from support.harness import DEADLINE_S, wait_for
from support.members import Cluster
from support.cases.detach import DetachCase, Work


class Views(DetachCase):
    def says(self, node, text, *words):
        def out():
            return subprocess.run([str(CTL), "-s", f"127.0.0.1:{node.port}", *words], capture_output=True, text=True, timeout=DEADLINE_S,
                                  env={"PATH": os.environ["PATH"]}).stdout
        wait_for(lambda: text in out(), f"`{' '.join(words)}` to say {text!r}")

    def test_a_takeover(self):
        with Cluster(extra=self.config("in_process")).with_elections() as cluster:
            work = Work(self, cluster.leader(), "report")
            name = work.called("committed")["node"]
            first = next(node for node in cluster.nodes if node.name == name)
            other = next(node for node in cluster.nodes if node is not first)
            explain = ("job", "explain", "report", "--at", work.shows(cluster.leader())["scheduled_time"])
            work.put("waits", "no quota")
            self.says(other, "waits: no quota", "run", "list")
            self.says(other, "It waits: no quota.", *explain)
            self.says(other, "1 running (1 waiting in the executor)", "status")
            work.put("waits", "the executor cannot go on: the token is refused")
            wait_for(lambda: other.get("/api/v1/jobs/report").json["health"]["state"] == "held", "the problem")
            self.assertIn("the token is refused", other.get("/api/v1/problems").json["problems"][0]["cause"])
            work.remove("waits")
            wait_for(lambda: other.get("/api/v1/problems").json["total"] == 0, "the end of the problem")

            work.put("output", "one\n")
            connection = http.client.HTTPConnection("127.0.0.1", other.port, timeout=DEADLINE_S)
            self.addCleanup(connection.close)
            connection.request("GET", f"/api/v1/executions/{work.run}/output?follow=true")
            followed = connection.getresponse()
            self.assertEqual([followed.readline(), followed.readline()], [b"begun\n", b"one\n"])
            work.put("refuse")
            self.assertEqual(first.stop(), 0)
            self.says(other, "detached: ", "run", "list")
            self.says(other, "the engine refuses this node", "run", "get", work.run)
            self.says(other, "waits for a node to attach", *explain)
            self.says(other, "1 running (1 detached)", "status")
            work.remove("refuse")
            work.shows(other, detached=None)

            first.start()
            work.put("output", "one\ntwo\n")
            wait_for(lambda: work.output(first) == "begun\none\ntwo\n", "the whole output on the node that has only its beginning")
            work.put("result", "137 out_of_memory")
            self.assertEqual(followed.read(), b"two\n")
            self.says(other, "out_of_memory", "run", "list")
            self.says(other, "The cause is out_of_memory.", *explain)


if __name__ == "__main__":
    unittest.main()
