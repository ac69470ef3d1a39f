"""The part of integration/cluster/test_settings.py that other tests use too."""

from support.harness import TestCase, wait_for
from support.members import QuickCluster


class ClusterCase(TestCase):
    def setUp(self):
        self.cluster = QuickCluster()
        self.addCleanup(self.cluster.__exit__)
        self.nodes = self.first, self.second, self.third = self.cluster.nodes
        self.plain = [node.config for node in self.nodes]

    def start(self, *additions):
        for node, addition in zip(self.nodes, additions):
            node.config += addition
        self.cluster.__enter__()

    def lead(self, node):
        if self.cluster.settle() is not node:
            self.assertLess(node.post("/api/v1/cluster/transfer-leadership", {"node_id": node.name}).status, 300)
        wait_for(lambda: self.cluster.settle() is node, "the new leader")

    def problems(self):
        return {one["subject"]: one for one in self.cluster.leader().get("/api/v1/problems").json["problems"]}

    def await_problem(self, subject):
        for _ in range(400):
            self.cluster.step(5)
            if subject in self.problems():
                return self.problems()[subject]
        self.fail(f"no problem of {subject}: {self.problems()}")
