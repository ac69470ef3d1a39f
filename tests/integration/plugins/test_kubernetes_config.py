# ctest: tier=ci once
"""What a node checks and masks for the executor `kubernetes` without an API server."""
import json
import subprocess
import tempfile
import unittest

from support.ctl import CTL
from support.harness import DEADLINE_S, Node, TestCase, wait_for

SETTINGS = """
executors:
  kubernetes:
    kubeconfig: /nonexistent/kubeconfig
    namespaces: [batch]
    service_accounts: [default]
    teams: {wbe: {namespaces: [web]}}
"""


def job(name, config, **fields):
    return {"name": name, "schedule": "@manually", "executor": "kubernetes", "config": config, **fields}


def pod(*env):
    return {"pod_template": {"spec": {"tolerations": [{"key": "token", "value": "spot"}], "containers": [{"name": "a", "image": "a", "env": list(env)}]}}}


class Config(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node(SETTINGS))

    def test_the_start_warns(self):
        self.assertIn("cannot read /nonexistent/kubeconfig", self.node.log())
        self.assertIn("teams.wbe.service_accounts is empty", self.node.log())

    def test_namespace_of_a_node(self):
        with self.assertRaisesRegex(Exception, 'did you mean .*namespaces'):
            with Node("executors: {kubernetes: {namespace: batch}}"):
                pass

    def test_wrong_defaults(self):
        for option, problem in [("fixed_labels: {chronos.dev/run: a}", "is set by Chronos"), ("default_labels: {a: 1}", "needs a value in quotes"),
                                ("default_user: nobody", "write a user id")]:
            with self.assertRaisesRegex(Exception, problem):
                with Node(f"executors: {{kubernetes: {{{option}}}}}"):
                    pass

    def test_a_kubeconfig_that_is_no_yaml_fails_the_run(self):
        file = self.enterContext(tempfile.NamedTemporaryFile("w", buffering=1))
        print("clusters: [", file=file)
        with Node(f"executors: {{kubernetes: {{kubeconfig: {file.name}, namespaces: [batch], service_accounts: [default]}}}}") as node:
            wait_for(lambda: node.get("/api/v1/cluster/status").json["feature_level"] >= 3, "feature level 3")
            run = node.trigger(node.create(**job("broken", {"image": "a"}))["id"])["id"]
            found = wait_for(lambda: (found := node.execution(run))["status"] == "failed" and found, "the failure")
        self.assertIn(f"{file.name}: line 2 is not YAML", found["error"])

    def test_job_check(self):
        self.assertEqual(self.node.put("/api/v1/teams/web", {"tags": {"team": "web"}}).status, 201)
        for config, fields, problem in [({"namespace": "other"}, {}, "is not in executors.kubernetes.namespaces"),
                                        ({"service_account": "admin"}, {}, "is not in executors.kubernetes.service_accounts"),
                                        ({}, {"tags": {"team": "web"}}, "is not in executors.kubernetes.teams"),
                                        ({}, {}, "cannot read /nonexistent/kubeconfig")]:
            done = subprocess.run([CTL, "--server", f"127.0.0.1:{self.node.port}", "job", "check", "-f", "-", "-o", "json"], capture_output=True, text=True,
                                  input=json.dumps(job("checked", {"image": "a", **config}, **fields)), timeout=DEADLINE_S)
            self.assertIn(problem, done.stdout, done.stderr)
            self.assertRegex(done.stdout, r'"can_start":\s*false')

    def test_a_command_is_not_masked(self):
        config = {"image": "a", "command": "./report --password=$PW pw=$PW"}
        self.assertEqual(self.node.create(**job("command", config))["config"], {**config, "strict": True})

    def test_a_command_beside_the_short_form(self):
        answer = self.node.post("/api/v1/jobs", {"name": "beside", "schedule": "@manually", "kubernetes": {"image": "a"}, "command": "ls"})
        self.assertIn(b"move it under", answer.body)

    def test_a_password_in_a_template_is_masked_and_kept(self):
        password, masked = ({"name": "DB_PASSWORD", "value": value} for value in ("plainpw123", "********"))
        others = {"name": "DAY", "value": "1"}, {"name": "TOKEN", "valueFrom": {"secretKeyRef": {"name": "s", "key": "password"}}}
        path = "/api/v1/jobs/" + self.node.create(**job("pod", pod(password, *others)))["id"]
        self.assertEqual(self.node.get(path).json["config"], pod(masked, *others))
        moved = self.node.put(path, job("pod", pod(*others, masked))).json
        self.assertEqual((moved["config"], moved["version"]), (pod(*others, masked), 2))
        unchanged = self.node.put(path + "?dry_run=true", job("pod", pod(*others, password)))
        self.assertIsNotNone(unchanged.headers.get("ETag"))
        self.assertIn(b"none is stored here", self.node.put(path, job("pod", pod(*others, {**masked, "name": "SHOWN"}))).body)


if __name__ == "__main__":
    unittest.main()
