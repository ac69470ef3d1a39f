"""The part of integration/storage/test_store_convert.py that other tests use too."""
import os
import subprocess

from support.harness import Node, TestCase


def store(node, *arguments, **more):
    environment = {"PATH": os.environ["PATH"], **{k: v for k, v in os.environ.items() if k.endswith("SAN_OPTIONS")}, **more}
    return subprocess.run([str(node.program), "store", *map(str, arguments)], env=environment, cwd=node.work,
                          capture_output=True, text=True, timeout=120)


class StoreCase(TestCase):
    def setUp(self):
        self.node = Node()
        self.addCleanup(self.node.close)
        self.use("lmdb")

    def use(self, backend):
        self.node.environment["CHRONOS_STORAGE_BACKEND"] = backend

    def fill(self):
        self.node.start()
        self.node.create(name="backup", schedule="0 3 * * *", executor="shell", config={"command": "seq 1 9000; echo backup", "env": {"KEY": "hunter2"}})
        self.node.create(name="broken", schedule="@manually", command="echo no; exit 3")
        self.node.create(name="off", schedule="@daily", command="true", enabled=False)
        for job in ("backup", "broken", "broken"):
            self.node.ended(self.node.trigger(job)["id"])
        self.node.patch("/api/v1/jobs/backup", {"description": "nightly"})

    def seen(self):
        """What the node answers about its data."""
        runs = self.node.get("/api/v1/executions").json["executions"]
        return {"jobs": self.node.get("/api/v1/jobs").json, "runs": runs,
                "output": [self.node.get(f"/api/v1/executions/{run['id']}/output?format=lines").json for run in runs],
                "versions": self.node.get("/api/v1/jobs/backup/versions").json}

    def done(self, *arguments, **more):
        answer = store(self.node, *arguments, **more)
        self.assertEqual((answer.returncode, answer.stderr), (0, ""), answer)
        return answer.stdout

    def refused(self, code, text, *arguments):
        answer = store(self.node, *arguments)
        self.assertEqual(answer.returncode, code, answer)
        self.assertIn(text, answer.stderr)
