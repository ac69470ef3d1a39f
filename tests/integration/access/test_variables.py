# ctest: tier=ci
"""Variables that jobs share: the next attempt gets a new value, secrets stay encrypted, and chronosctl takes them from standard input."""
import os
import signal
import subprocess
import unittest
from pathlib import Path

from support.ctl import DIFFERENT, NOT_FOUND, REFUSED, USAGE, CtlCase
from support.harness import BUILD, Node, TestCase, wait_for
from support.members import QuickCluster

KEYS = ["0123456789abcdef" * 4, "fedcba9876543210" * 4]


def shell(command, **env):
    return {"schedule": "@manually", "executor": "shell", "config": {"command": command, "env": env}}


def run(node, job):
    """The ended run."""
    answer = node.post(f"/api/v1/jobs/{job}/trigger")
    assert answer.status == 202, answer
    path = f"/api/v1/executions/{answer.json['id']}"

    def ended():
        found = node.get(path).json
        return found if found["status"] not in ("pending", "running") else None
    return wait_for(ended, "the run to end")


class Variables(TestCase):
    def level_2(self, node):
        wait_for(lambda: node.get("/api/v1/cluster/status").json["feature_level"] >= 3, "feature level 3")

    def test_the_next_attempt_gets_the_new_value(self):
        with Node() as node:
            self.level_2(node)
            self.assertEqual(node.put("/api/v1/variables/HOST", {"value": "db-1"}).status, 201)
            node.create(name="a", **shell('echo "$WHERE"', WHERE="on ${var:HOST}"))
            self.assertEqual(run(node, "a")["output"], "on db-1\n")
            self.assertEqual(node.put("/api/v1/variables/HOST", {"value": "x" * 65536}).status, 200)
            self.assertEqual(run(node, "a")["output_bytes"], 65540)
            self.assertEqual(node.put("/api/v1/variables/HOST", {"value": "db-2"}).status, 200)
            node.stop()
            node.start()
            self.assertEqual(run(node, "a")["output"], "on db-2\n")
            answer = node.delete("/api/v1/variables/HOST")
            self.assertEqual(answer.status, 409)
            self.assertIn("a job names the variable: a", answer.json["detail"])
            answer = node.post("/api/v1/jobs/a/trigger", {"config": {"env": {"WHERE": "${var:NOWHERE}"}}})
            self.assertEqual(answer.status, 202)
            path = f"/api/v1/executions/{answer.json['id']}"
            wait_for(lambda: node.get(path).json["status"] == "failed", "the run to fail")
            self.assertIn('there is no variable "NOWHERE"', node.get(path).json["error"])

    def test_secrets_need_the_key(self):
        with QuickCluster().with_elections() as cluster:
            for node in cluster.nodes:
                self.level_2(node)
            first, second, third = cluster.nodes
            self.assertIn("secrets.key_file", first.put("/api/v1/variables/PW", {"value": "s3cret", "secret": True}).json["detail"])
            by_name = first.put("/api/v1/variables/DB_PASSWORD", {"value": "s3cret"}).json
            self.assertEqual((by_name["value"], "key" in by_name, by_name["warning_details"][0]["code"]), ("********", False, "secret_not_encrypted"))
            rotated = subprocess.run([BUILD / "bin/chronosctl", "-s", f"127.0.0.1:{first.port}", "variable", "rotate"], capture_output=True, text=True)
            self.assertEqual((rotated.returncode, rotated.stdout, "secrets.key_file" in rotated.stderr), (1, "", True), rotated)
            for node in (first, second):
                path = node.work / "keys"
                path.write_text(KEYS[0] + "\n")
                path.chmod(0o600)
                self.assertEqual(node.stop(), 0)
                node.environment["CHRONOS_SECRETS_KEY_FILE"] = str(path)
                node.start()
            cluster.settle()
            self.assertEqual(first.put("/api/v1/variables/PW", {"value": "s3cret", "secret": True}).status, 201)
            job = shell('echo "$PW" | tr s S', PW="${var:PW}")
            wait_for(lambda: second.post("/api/v1/jobs", {"name": "all", **job, "placement": "all"}).status == 201, "the job to be taken")
            self.assertEqual(third.post("/api/v1/jobs/all/trigger").status, 202)

            def runs():
                found = third.get("/api/v1/jobs/all/executions").json["executions"]
                done = [e for e in found if e["status"] in ("success", "failed")]
                return done if len(done) == 3 else None
            for e in wait_for(runs, "a run on each node"):
                if e["node_id"] == third.name:
                    self.assertEqual(e["status"], "failed")
                    self.assertIn('the variable "PW": this node has no secrets.key_file', e["error"])
                else:
                    self.assertEqual(e["output"], "S3cret\n")

    def test_a_key_is_exchanged(self):
        with Node() as node:
            keys = node.work / "keys"
            keys.write_text(KEYS[0])
            keys.chmod(0o600)
            node.stop()
            node.environment["CHRONOS_SECRETS_KEY_FILE"] = str(keys)
            node.start()
            self.level_2(node)
            old = node.put("/api/v1/variables/PW", {"value": "s3cret", "secret": True}).json["key"]
            node.create(name="a", **shell('echo "$PW" | tr s S', PW="${var:PW}"))
            keys.write_text(f"# new first\n{KEYS[1]}\n{KEYS[0]}\n")
            os.kill(node.process.pid, signal.SIGHUP)
            wait_for(lambda: "keys of secret variables reloaded" in node.log(), "the reload")
            self.assertEqual(run(node, "a")["output"], "S3cret\n")
            self.assertNotEqual(node.put("/api/v1/variables/PW", {"value": "********"}).json["key"], old)
            keys.write_text(KEYS[1])
            os.kill(node.process.pid, signal.SIGHUP)
            wait_for(lambda: node.log().count("keys of secret variables reloaded") >= 2, "the second reload")
            self.assertEqual(run(node, "a")["output"], "S3cret\n")
            keys.write_text("nothing")
            os.kill(node.process.pid, signal.SIGHUP)
            wait_for(lambda: "the node keeps the old keys" in node.log(), "the error")
            self.assertEqual(run(node, "a")["output"], "S3cret\n")
            for file in node.data_dir.rglob("*"):
                if file.is_file() and "local" not in file.parts:
                    self.assertNotIn(b's3cret"', file.read_bytes(), file)


class Commands(CtlCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        keys = cls.node.work / "keys"
        keys.write_text(KEYS[0])
        keys.chmod(0o600)
        cls.node.stop()
        cls.node.environment["CHRONOS_SECRETS_KEY_FILE"] = str(keys)
        cls.node.start()
        cls.server = f"127.0.0.1:{cls.node.port}"

    def tearDown(self):
        super().tearDown()
        for variable in self.node.get("/api/v1/variables").json["variables"]:
            self.node.delete(f"/api/v1/variables/{variable['name']}")

    def test_set_list_delete(self):
        self.assertEqual(self.out("variable", "set", "HOST", "db-1"), 'variable "HOST" created\n')
        self.assertEqual(self.out("variable", "set", "HOST", stdin="db-2\n"), 'variable "HOST" updated\n')
        self.assertRegex(self.out("variable", "list"), r"NAME +VALUE +SECRET .*\nHOST +db-2 +no ")
        self.assertIn("db-2", self.out("variable", "get", "HOST"))
        self.assertIn("standard input is empty", self.err("variable", "set", "HOST", stdin="", code=USAGE))
        self.out("variable", "set", "HOST", stdin="\ufeffdb-3\r\n")
        self.assertEqual(self.node.get("/api/v1/variables/HOST").json["value"], "db-3")
        self.assertEqual(self.out("variable", "set", "PW", "--secret", stdin="s3cret\n"), 'variable "PW" created: secret\n')
        self.assertIn("other users can read the command line", self.err("variable", "set", "PW", "other", code=USAGE))
        self.assertEqual(self.out("variable", "set", "PW", "--from-file", self.file("pw", "new")), 'variable "PW" updated: secret\n')
        self.assertEqual(self.out("variable", "rotate"), 'variable "PW" updated: secret\n')
        self.assertNotIn("new", self.out("variable", "list", "-o", "json"))
        self.out("job", "create", "--name", "a", "--schedule", "@manually", "--command", "echo $PW", "--env", "PW=${var:PW}")
        self.assertEqual(run(self.node, "a")["output"], "new\n")
        self.assertIn("a job names the variable: a", self.err("variable", "delete", "PW", code=REFUSED))
        self.out("variable", "delete", "HOST")
        self.err("variable", "get", "HOST", code=NOT_FOUND)

    def test_files_have_variables(self):
        jobs = self.file("jobs.yaml", """
variables: [{name: PORT, value: 8080}, {name: PW, value: s3cret, secret: true}]
jobs:
  - {name: a, schedule: "@manually", command: "echo $X | tr a-z A-Z", env: {X: "${var:PORT} ${var:PW}"}}
""")
        self.assertEqual(self.ctl("job", "apply", "-f", jobs, "--dry-run")[1], "")
        self.assertIn('variable "PORT" would be created\n    value: 8080\n\n+ variable', self.out("job", "diff", "-f", jobs, code=DIFFERENT))
        self.assertEqual(self.node.get("/api/v1/variables").json["variables"], [])
        self.assertIn('variable "PORT" created', self.out("job", "apply", "-f", jobs))
        self.assertEqual(self.out("job", "apply", "-f", jobs).count("unchanged"), 3)
        self.assertEqual(run(self.node, "a")["output"], "8080 S3CRET\n")
        exported = self.node.work / "export.yaml"
        self.ctl("job", "export", "-f", str(exported))
        text = exported.read_text()
        self.assertIn("PORT", text)
        self.assertNotIn("s3cret", text)
        self.assertEqual(self.out("job", "apply", "-f", str(exported)).count("unchanged"), 3)

        other = self.file("other.yaml", Path(jobs).read_text().replace("s3cret", "new").replace("8080", "8081"))
        self.assertIn("its secrets differ", self.ctl("job", "import", "-f", other, code=REFUSED)[1])
        self.ctl("job", "import", "-f", other, "--on-conflict", "replace")
        self.assertEqual(run(self.node, "a")["output"], "8081 NEW\n")
        self.node.delete("/api/v1/jobs/a")
        self.tearDown()
        self.assertNotIn("there is no variable", self.ctl("job", "import", "-f", jobs)[1])
        self.assertEqual(run(self.node, "a")["output"], "8080 S3CRET\n")


if __name__ == "__main__":
    unittest.main()
