"""The part of integration/api/test_api.py that other tests use too."""

from support.harness import Node, TestCase

JOBS = "/api/v1/jobs"
RUNS = "/api/v1/executions"


class ApiCase(TestCase):
    """One node for all tests of a class; each test uses its own names."""

    config = None

    @classmethod
    def setUpClass(cls):
        cls.node = Node(cls.config)
        cls.addClassCleanup(cls.node.close)
        cls.node.start()

    def job(self, name, **more):
        return self.node.create(name=name, **{"schedule": "@manually", "command": "true", **more})

    def read(self, name):
        answer = self.node.get(f"{JOBS}/{name}")
        self.assertEqual(answer.status, 200, answer)
        return answer.json
