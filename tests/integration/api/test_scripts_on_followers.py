# ctest: tier=ci once
"""Upserts, pauses and logs through all nodes of a cluster, as behind a load balancer. world/test_scripts.py has their rules."""
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.harness import TestCase
from support.members import Cluster


class Followers(TestCase):
    def test_requests_through_each_node(self):
        with Cluster() as cluster, ThreadPoolExecutor(6) as pool:
            nodes = list(cluster.nodes)

            def through_all(method, path, body=None):
                return sorted(pool.map(lambda node: node.request(method, path, body).status, nodes * 2))

            for number, node in enumerate(nodes):
                path, other = f"/api/v1/jobs/job-{number}", nodes[number - 1]
                self.assertEqual(through_all("PUT", path + "?upsert=true", {"schedule": "@yearly", "command": "echo hi"}), [200] * 5 + [201])

                self.assertEqual([one.post(path + "/pause").status for one in (node, other)], [201, 200])
                self.assertEqual(through_all("POST", path + "/resume"), [200] * 6)
                self.assertEqual(node.get(path).json["health"]["state"], "ok")

                node.ended(node.post(path + "/run").json["id"])
                self.assertEqual(other.get(path + "/logs?consistent=true").body, b"hi\n")


if __name__ == "__main__":
    unittest.main()
