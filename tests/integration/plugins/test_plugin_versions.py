# ctest: tier=ci once
"""A new version of an executor meets stored jobs, and the advice about an executor that is not enabled."""
import json
import os
import re
import shutil
import subprocess
import time
import unittest

from support.agents import LISTENS, USER, Agent, token
from support.clock import Clock
from support.harness import BUILD, Node, TestCase, wait_for
from support.members import QuickCluster

JOBS = "/api/v1/jobs"
SECRET, MASK = "Zk93-orders-1717", "********"
FILES = {version: BUILD / "tests" / "abi" / "plugins" / f"executor_queue_{version}.so" for version in (1, 2)}


def loading(version):
    return f"plugins: {{load: [{{path: {FILES[version]}}}]}}\n"


def enabling(version):
    return loading(version) + "executors: {queue: {}}\n"


def nightly():
    """A schedule that is not due during a test."""
    return f"0 {(time.gmtime().tm_hour + 12) % 24} * * *"


def warnings(node):
    return {one["job_name"]: one for one in node.get("/api/v1/attention").json.get("early_warnings", [])}


class VersionCase(TestCase):
    def node(self, config, clock=None):
        node = Node(config, clock=clock)
        self.addCleanup(node.close)
        return node.start()

    def restart(self, node, config):
        self.assertEqual(node.stop(), 0)
        node.config = config
        node.start()

    def ctl(self, node, *arguments):
        done = subprocess.run([BUILD / "bin" / "chronosctl", *arguments], capture_output=True, text=True, timeout=60, cwd=node.work,
                              env={"PATH": os.environ["PATH"], "HOME": str(node.work), "CHRONOSCTL_SERVER": node.address()})
        return done.returncode, done.stdout if done.returncode == 0 else done.stderr


class MaskTest(VersionCase):
    CONFIG = {"connection": SECRET, "tls": {"key": SECRET + "-key"}, "topic": "orders"}

    def setUp(self):
        self.one = self.node(enabling(1))
        self.one.create(name="sync", schedule="@manually", executor="queue", config={"connection": SECRET + "-first"})
        self.assertEqual(self.one.patch(f"{JOBS}/sync", {"config": self.CONFIG}).status, 200)
        self.run_id = self.one.ended(self.one.trigger("sync", config={"connection": SECRET + "-once"})["id"])["id"]
        self.assertEqual(self.one.put("/api/v1/notifiers/ops", {"executor": "queue", "config": self.CONFIG}).status, 201)
        self.restart(self.one, enabling(2))

    def test_no_view_shows_the_old_secret(self):
        node = self.one
        shown = {"connection": MASK, "tls": {"key": MASK}, "topic": "orders"}
        self.assertEqual(node.get(f"{JOBS}/sync").json["config"], shown)
        self.assertEqual(node.get("/api/v1/notifiers/ops").json["config"], shown)
        for path in ("jobs", "jobs/sync/file", "jobs/sync/versions", "jobs/sync/versions/1", "jobs:export", "notifiers",
                     "executions", f"executions/{self.run_id}", "audit", "attention"):
            answer = node.get(f"/api/v1/{path}")
            self.assertEqual(answer.status, 200, path)
            self.assertNotIn(SECRET, answer.body.decode(), path)

        new = {"executor": "queue", "config": {"dsn": "new"}}
        documents = {"jobs": [{"name": "sync", "schedule": "@manually", **new}], "notifiers": [{"name": "ops", **new}]}
        (node.work / "new.yaml").write_text(json.dumps(documents))
        plan = node.post("/api/v1/plans", documents).body.decode()
        self.assertEqual(plan.count("/config/connection"), 2, plan)
        said = [plan, *(self.ctl(node, *words)[1] for words in (["job", "export"], ["job", "get", "sync"], ["job", "apply", "-f", "new.yaml"]))]
        self.assertEqual(node.get(f"{JOBS}/sync").json["config"], {"dsn": MASK})
        said += [node.get(f"/api/v1/{path}").body.decode() for path in ("audit", "jobs/sync/versions", "jobs/sync/versions/2")]
        said.append(node.post(f"{JOBS}/sync/rollback/2").body.decode())
        self.assertNotIn(SECRET, "\n".join(said) + node.log())

    def test_an_update_says_how_to_drop_an_option(self):
        self.assertEqual(self.one.patch(f"{JOBS}/sync", {"config": {"connection": None, "tls": None, "dsn": "new"}}).status, 200)
        self.restart(self.one, enabling(1))
        code, said = self.ctl(self.one, "job", "update", "sync", "--config", '{"connection": "new"}')
        self.assertNotEqual(code, 0)
        removal, = re.findall(r'to remove it from the job, set ("\w+": null)', said)
        code, said = self.ctl(self.one, "job", "update", "sync", "--config", f'{{"connection": "new", {removal}}}')
        self.assertEqual(code, 0, said)

    def test_no_edit_stores_the_mask(self):
        node = self.one
        exported = self.ctl(node, "job", "export")[1]
        for text in (exported, exported.replace("connection", "dsn").replace("key:", "name:")):
            (node.work / "jobs.yaml").write_text(text)
            code, said = self.ctl(node, "job", "apply", "-f", "jobs.yaml")
            self.assertNotEqual(code, 0, said)
            self.assertRegex(said, 'unknown key "connection"' if text == exported else "write the value of the secret again")
        self.problem(node.patch(f"{JOBS}/sync", {"description": "x"}), 422, "INVALID", field="/config/connection")
        notifier = {"executor": "queue", "config": node.get("/api/v1/notifiers/ops").json["config"]}
        self.problem(node.put("/api/v1/notifiers/ops", notifier), 422, "INVALID", field="/config/connection")

        # Back on version 1, the masks stand for the stored values: writing the real ones changes nothing.
        self.restart(node, enabling(1))
        (node.work / "jobs.yaml").write_text(exported)
        self.assertEqual(self.ctl(node, "job", "apply", "-f", "jobs.yaml")[0], 0)
        real = {"executor": "queue", "config": self.CONFIG}
        documents = {"jobs": [{"name": "sync", "schedule": "@manually", **real}], "notifiers": [{"name": "ops", **real}]}
        self.assertEqual(node.post("/api/v1/plans", documents).json["changes"], [])


class WarningTest(VersionCase):
    def test_refused_jobs_get_a_warning_until_they_are_edited(self):
        with Clock() as clock:
            node = self.node(enabling(1), clock)
            configs = {"renamed": {"connection": SECRET}, "stricter": {"token": "old-" + SECRET}, "fine": {"topic": "orders"}}
            for name, config in configs.items():
                node.create(name=name, schedule=nightly(), executor="queue", config=config)
            node.create(name="step", depends_on=["fine"], executor="queue", config={"connection": SECRET})
            node.create(name="exempt", schedule=nightly(), executor="queue", config={"connection": SECRET}, preflight=False)
            self.restart(node, enabling(2))

            clock.step_until(lambda: len(warnings(node)) >= 3, "the warnings", 5)
            causes = {name: one["cause"] for name, one in warnings(node).items()}
            self.assertEqual(set(causes), {"renamed", "stricter", "step"})
            self.assertIn('config: /connection: unknown key "connection"', causes["renamed"])
            self.assertIn(f"the token {MASK} has the old format", causes["stricter"])
            self.assertNotIn(SECRET, node.log())
            self.assertEqual(node.executions(), [])

            for name in causes:
                self.assertEqual(node.patch(f"{JOBS}/{name}", {"config": {"connection": None, "token": None, "dsn": "new"}}).status, 200)
            wait_for(lambda: not warnings(node), "the warnings to end")
            self.assertEqual(node.ended(node.trigger("renamed")["id"])["status"], "success")

    def test_on_a_host(self):
        """The version on the host counts, not that of the node."""
        with Clock() as clock:
            node = self.node(LISTENS + enabling(1), clock)
            agent = Agent("web-1", clock=clock)
            self.addCleanup(agent.close)
            agent.data_dir.mkdir(mode=0o700)
            (agent.data_dir / "agent.yaml").touch(0o600)
            (agent.data_dir / "agent.yaml").write_text(f"users: [{USER}]\nexecutors: [queue]\nplugins: {{queue: {{path: {FILES[2]}}}}}\n")
            agent.join(token(node)).start()
            node.create(name="sync", schedule=nightly(), executor="queue", config={"connection": SECRET}, placement={"hosts": ["web-1"]})

            warning = clock.step_until(lambda: warnings(node).get("sync"), "the warning", 1)
            self.assertEqual(warning["host"], "web-1")
            self.assertIn('unknown key "connection"', warning["cause"])

    def test_rolling_upgrade(self):
        """While one node has the old version, it gets the runs, and there is no warning."""
        with QuickCluster(3, extra="  queue: {}\n" + loading(1)) as cluster:
            first, *others = cluster.nodes
            first.create(name="sync", schedule=nightly(), executor="queue", config={"connection": SECRET})

            def upgrade(node):
                self.restart(node, node.config.replace(str(FILES[1]), str(FILES[2])))
                cluster.settle()

            def pass_time(condition):
                wait_for(lambda: cluster.step(5) or condition(), "the checks")

            for node in others:
                upgrade(node)
            until = cluster.clock.now() + 240  # the first pass, and the second check of a fault
            pass_time(lambda: cluster.clock.now() > until)
            self.assertEqual(warnings(first), {})
            for node in cluster.nodes:
                self.assertNotIn(SECRET, node.get(JOBS).body.decode())
                run = node.ended(node.trigger("sync")["id"])
                self.assertEqual((run["status"], run["node_id"]), ("success", first.name))

            upgrade(first)
            pass_time(lambda: "sync" in warnings(first))


class AbsenceTest(VersionCase):
    JOB = {"name": "sync", "schedule": "@manually", "executor": "queue"}

    def follow_advice(self, node, state, config=""):
        message = self.problem(node.post(JOBS, self.JOB), 422, "EXECUTOR_UNKNOWN")["errors"][0]["message"]
        self.assertIn(f"its plugin is {state}", message)
        self.assertTrue(message.endswith("or start a node that has it"), message)
        self.problem(node.get("/api/v1/executors/queue"), 404, "NOT_FOUND", f"its plugin is {state}")

        line, group = re.search(r'set "(.*?)" under (\w+) in chronos.yaml, and restart', message).groups()
        self.restart(node, f"{node.config}{config}{group}:\n  {line}\n")
        node.create(**self.JOB)
        self.assertEqual(node.ended(node.trigger("sync")["id"])["status"], "success")

    def test_loaded(self):
        self.follow_advice(self.node(loading(1)), "loaded, but not enabled")

    def test_not_installed(self):
        self.follow_advice(self.node(""), "not installed; add its file to plugins.load", loading(1))

    def test_on_a_host(self):
        node = self.node(LISTENS + enabling(1))
        agent = Agent("web-1")
        self.addCleanup(agent.close)
        agent.data_dir.mkdir(mode=0o700)
        settings = agent.data_dir / "agent.yaml"
        settings.touch(0o600)
        settings.write_text(f"users: [{USER}]\n")
        agent.join(token(node)).start()
        node.create(**self.JOB, placement={"hosts": ["web-1"]})

        def run_with(line):
            agent.stop()
            settings.write_text(f"{settings.read_text()}{line}\n")
            agent.start()
            return node.ended(node.trigger("sync")["id"])

        advice = r'add the line "(.*?)" to that file, and reload the agent'
        line = re.search(advice, node.ended(node.trigger("sync")["id"])["error"])[1]
        self.assertEqual(re.search(advice, run_with("executors: [queue]")["error"])[1], line)
        self.assertEqual(run_with(line.replace("FILE", str(FILES[1])))["status"], "success")

    def test_installed_after_the_start(self):
        node = Node()
        self.addCleanup(node.close)
        directory = node.work / "plugins"
        shutil.copytree(BUILD / "lib" / "chronos" / "plugins", directory, ignore=shutil.ignore_patterns("executor_sql.so"))
        node.config = f"plugins: {{directory: {directory}}}\n"
        node.start()
        self.problem(node.post(JOBS, {**self.JOB, "executor": "sql"}), 422, "EXECUTOR_UNKNOWN", "not installed; install chronos-executor-sql")
        self.problem(node.post(JOBS, {**self.JOB, "executor": "../queue"}), 422, "EXECUTOR_UNKNOWN", "no plugin can have this name")
        shutil.copy(FILES[1], directory / "executor_queue.so")
        self.follow_advice(node, "installed, but not enabled")


if __name__ == "__main__":
    unittest.main()
