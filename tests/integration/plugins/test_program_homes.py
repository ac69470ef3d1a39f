# ctest: tier=ci once timeout=300
"""On a cluster, an executor that is a program follows the rules of a command: its home, its parent's node, and root's consent."""
import json
import pwd
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.consent_list import ConsentList
from support.harness import BUILD, DEADLINE_S, TestCase, wait_for
from support.members import QuickCluster
from support.root_guardian import Machine, listening
from support.cases.jobs_user import JOBS, ServiceCase

WHERE = """#!/bin/sh
echo id=7 >>"${CHRONOS_OUTPUTS:-/dev/null}"
id -un; grep NoNewPrivs /proc/self/status
"""
OPTIONS = "options: {item: {values: text}, user: {}, key: {secret: true}}\n"


class Programs:
    """`upload` uses local files, and `call` does not."""

    def prepare(self, nodes_with_programs=3):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronos-test-")))
        self.folder.chmod(0o755)
        self.write("where", WHERE, 0o755)
        self.describe("upload")
        self.describe("call", "local_files: false\n")
        self.cluster = QuickCluster()
        self.first, self.second, self.third = self.cluster.nodes
        for node in self.cluster.nodes[-nodes_with_programs:]:
            node.config += f"  upload: {{}}\n  call: {{}}\nplugins: {{load: [{{path: {self.folder}/upload.yaml}}, {{path: {self.folder}/call.yaml}}]}}\n"

    def write(self, name, text, mode=0o644):
        (self.folder / name).write_text(text)
        (self.folder / name).chmod(mode)

    def describe(self, name, more=""):
        self.write(f"{name}.yaml", f"id: {name}\nsummary: An example\nprogram: where\n{OPTIONS}{more}")

    def restart(self, node):
        self.assertEqual(node.stop(), 0)
        node.start()
        self.cluster.settle()

    def run_job(self, name, status="success"):
        run = self.first.ended(self.first.trigger(name)["id"])
        self.assertEqual(run["status"], status, run)
        return run

    def ctl(self, node, *words, code=0, stdin=""):
        node.get("/api/v1/jobs?consistent=true")
        done = subprocess.run([BUILD / "bin/chronosctl", "--server", f"http://{node.address()}", *words], input=stdin, capture_output=True, text=True,
                              timeout=DEADLINE_S)
        self.assertEqual(done.returncode, code, done)
        return done.stdout + done.stderr

    def summary(self, name):
        return " ".join(self.first.get(f"/api/v1/jobs/{name}?consistent=true&overview=true").json["summary"])


class Homes(Programs, TestCase):
    def test_a_step_follows_its_parent(self):
        self.prepare()
        self.enterContext(self.cluster)
        for node in self.cluster.nodes:
            for parent, child in (({"command": "true"}, {"executor": "upload"}), ({"executor": "upload"}, {"command": "true"})):
                name = f"{next(iter(parent))}-{node.name}"
                self.first.create(name=name, schedule="@manually", placement={"node": node.name}, **parent)
                self.first.create(name=f"after-{name}", depends_on=[name], **child)
                self.run_job(name)
                run, = wait_for(lambda step=f"after-{name}": self.first.executions(step, status="success"), "the step")
                self.assertEqual(run["node_id"], node.name)

    def test_a_drain_and_a_new_description(self):
        self.prepare(2)
        self.enterContext(self.cluster.with_elections())
        for name in ("upload", "call"):
            self.second.create(name=name, schedule="@manually", executor=name, placement={"node": "chronos-3"})
            self.first.get("/api/v1/jobs?consistent=true")
            self.run_job(name)
            self.assertEqual(self.second.patch(f"/api/v1/jobs/{name}", {"placement": "any"}).status, 200)
        wait_for(lambda: "runs on chronos-3" in self.summary("upload"), "the home")
        self.assertIn("any node", self.summary("call"))
        self.assertEqual({self.run_job("upload")["node_id"] for _ in range(4)}, {"chronos-3"})

        self.assertEqual(self.first.patch("/api/v1/cluster/nodes/chronos-3", {"drained": True}).status, 204)
        self.assertEqual(self.run_job("upload")["placement_note"], "ran on chronos-2, because chronos-3 was drained")
        self.assertNotIn("placement_note", self.run_job("call"))
        self.assertEqual(self.second.patch("/api/v1/jobs/upload", {"schedule": "@every 1s", "failover_after": "1h", "max_runs": 1}).status, 200)
        run, = wait_for(lambda: [run for run in self.first.executions("upload") if run.get("awaited_node") == "chronos-3"], "a run to wait")
        self.assertEqual(self.first.patch("/api/v1/cluster/nodes/chronos-3", {"drained": False}).status, 204)
        self.assertEqual(self.first.ended(run["id"])["node_id"], "chronos-3")

        # The job keeps its home until each node has the new description.
        self.describe("upload", "local_files: false\n")
        self.restart(self.second)
        self.assertIn("runs on chronos-3", self.summary("upload"))
        self.restart(self.third)
        wait_for(lambda: "any node" in self.summary("upload"), "the end of the home")

    def test_a_node_without_the_executor(self):
        self.prepare(1)
        self.enterContext(self.cluster)
        wait_for(lambda: "upload" in str(self.first.get("/api/v1/executors?cluster=true").json), "the description")
        jobs = [{"name": "order", "schedule": "@manually", "executor": "upload", "outputs": ["id"]},
                {"name": "collect", "depends_on": ["order"], "executor": "call", "config": {"item": "${output:order.id}", "key": "a-secret"}},
                {"name": "log", "depends_on": ["order"], "command": "echo $ID", "env": {"ID": "${output:order.id}"}}]
        for change, words in (({"itme": "1"}, "itme"), ({"item": "${output:order.other}"}, "other")):
            wrong = [jobs[0], jobs[1] | {"config": change}]
            self.assertIn(words, self.ctl(self.first, "job", "apply", "-f", "-", stdin=json.dumps(wrong), code=1))
        self.assertEqual(self.first.get("/api/v1/jobs").json["jobs"], [])

        self.assertNotIn("plain text", self.ctl(self.first, "job", "apply", "-f", "-", stdin=json.dumps(jobs)))
        self.ctl(self.first, "pipeline", "trigger", "order", "--wait")
        self.assertEqual(self.first.executions("log")[0]["output"], "7\n")
        self.ctl(self.first, "job", "apply", "-f", "-", stdin=json.dumps(jobs))
        self.assertEqual({job["version"] for job in self.first.get("/api/v1/jobs").json["jobs"]}, {1})

        self.ctl(self.first, "notifier", "set", "ops", "--executor", "call", "--config", '{"key": "a-secret"}')
        plan = {"notifiers": [{"name": "chat", "executor": "call", "config": {}}], "jobs": [jobs[0] | {"notify": ["chat"]}]}
        self.ctl(self.first, "job", "apply", "-f", "-", stdin=json.dumps(plan))
        notifiers = self.first.get("/api/v1/notifiers").json["notifiers"]
        self.assertEqual({one["name"]: one["config"] for one in notifiers}, {"chat": {}, "ops": {"key": "********"}})


class Consent(Programs, ServiceCase):
    def setUp(self):
        self.prepare()
        self.third.config = self.third.config.replace("shell: {}", "shell: false")
        for node in self.cluster.nodes:
            self.service(node=node)
            node.consent = ConsentList(node, JOBS.pw_name)
            self.enterContext(listening(node.consent.socket, Machine(node.consent.path.parent).start_guardian))
            node.consent.write()
        self.enterContext(self.cluster)

    def place_of(self, name):
        run = self.run_job(name)
        user, _, is_sandboxed = run["output"].split()
        return run["node_id"], user, "sandbox" if is_sandboxed == "1" else "outside"

    def test_run_as(self):
        create = ("job", "create", "j", "--schedule", "@manually", "--executor", "call", "--config", '{"user": "data"}', "--run-as", "root")
        self.third.consent.follow(self.ctl(self.third, *create, code=1))
        self.ctl(self.third, *create)
        self.first.get("/api/v1/jobs?consistent=true")
        self.assertEqual(self.place_of("j"), ("chronos-3", "root", "outside"))
        self.assertIn("as root", self.summary("j"))

        # It stays on its machine, even if another one allows the user.
        self.first.consent.write("root")
        self.assertEqual(self.first.patch("/api/v1/cluster/nodes/chronos-3", {"drained": True}).status, 204)
        run = self.first.trigger("j")["id"]
        wait_for(lambda: self.first.execution(run).get("awaited_node") == "chronos-3", "the run to wait")
        self.assertEqual(self.first.patch("/api/v1/cluster/nodes/chronos-3", {"drained": False}).status, 204)
        self.assertEqual(self.first.ended(run)["node_id"], "chronos-3")

        self.third.consent.write()
        wait_for(lambda: self.first.ended(self.first.trigger("j")["id"])["status"] == "failed", "the revocation")
        self.assertIn("allow-user root", self.run_job("j", "failed")["error"])
        self.ctl(self.first, "job", "update", "j", "--run-as", "")
        self.assertEqual(self.place_of("j")[1:], (JOBS.pw_name, "sandbox"))

    def test_the_user_of_a_team(self):
        self.assertEqual(self.first.put("/api/v1/teams/db", {"name_prefix": "db-", "user": "bin"}).status, 201)
        advice, = self.first.create(name="db-j", schedule="@manually", executor="upload", placement={"node": "chronos-1"})["warnings"]
        self.first.consent.follow(advice)
        wait_for(lambda: self.first.ended(self.first.trigger("db-j")["id"])["status"] == "success", "the consent")
        self.assertEqual(self.place_of("db-j"), ("chronos-1", "bin", "outside"))

    def test_other_users_cannot_read_the_input(self):
        gate = self.folder / "gate"
        self.write("where", f"#!/bin/sh\necho pid=$$\nuntil [ -e {gate} ]; do sleep 0.1; done\n", 0o755)
        self.first.consent.write("bin")
        wait_for(lambda: self.first.post("/api/v1/jobs", {"name": "j", "schedule": "@manually", "executor": "upload",
                                                          "config": {"run-as": "bin", "key": "the-secret-key"}}).status == 201, "the consent")
        run = self.first.trigger("j")["id"]
        pid = wait_for(lambda: re.search(r"pid=(\d+)", self.first.get(f"/api/v1/executions/{run}/output").body.decode()), "the start")[1]

        def read_as(user):
            files = [f"/proc/{pid}/{name}" for name in ("fd/0", "cmdline", "environ")]
            return subprocess.run(["cat", *files], user=user.pw_uid, group=user.pw_gid, extra_groups=[], capture_output=True).stdout
        self.assertIn(b"the-secret-key", read_as(pwd.getpwnam("bin")))
        self.assertNotIn(b"the-secret-key", read_as(JOBS))
        gate.touch()
        self.assertEqual(self.first.ended(run)["status"], "success")


if __name__ == "__main__":
    unittest.main()
