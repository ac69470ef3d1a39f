# ctest: tier=ci once sanitized
"""Nodes with different files behave as one cluster: settings, backups, users and the options of executors."""
import json
import signal
import subprocess
import unittest

from support.harness import BUILD, Node, TestCase, wait_for
from support.joining import CTL, JoinCase
from support.members import Member, QuickCluster, hears_leader
from support.cases.settings import ClusterCase

PASSWORD = "correct horse battery"


def reload(node, config):
    count = node.log().count("configuration reloaded")
    node.config = config
    (node.work / "chronos.yaml").write_text(config)
    node.process.send_signal(signal.SIGHUP)
    wait_for(lambda: node.log().count("configuration reloaded") > count, "the reload")


def setting(node, key):
    found = next(one for one in node.get("/api/v1/cluster/settings").json["settings"] if one["key"] == key)
    return found["value"], found["source"], found["node_id"]


def await_setting(nodes, key, *wanted):
    for node in nodes:
        wait_for(lambda node=node: setting(node, key) == wanted, f"{key} to be {wanted}")


def ctl(node, *words, stdin=""):
    done = subprocess.run([CTL, "-s", node.address(), *words], input=stdin, text=True, capture_output=True, env={"HOME": str(node.work)})
    return done.returncode, done.stdout + done.stderr


def plugin(name):
    return f"plugins: {{load: [{{path: {BUILD}/tests/plugins/{name}.so}}]}}\n"


class SameResultsTest(ClusterCase):
    JOBS = """
- {name: report, schedule: '0 3 1 1 *', command: echo report}
- {name: other, schedule: '@yearly', probe: visible, phrase: invented}
- {name: outside, schedule: '@yearly', ping: {}}
"""

    def results(self, node):
        applied = ctl(node, "job", "apply", "-f", "-", stdin=self.JOBS)
        self.assertEqual(applied[0], 0, applied)
        self.assertEqual(node.patch("/api/v1/jobs/other", {"probe": "edited"}).status, 200)
        job = node.get("/api/v1/jobs/report").json
        results = {"defaults": (job["timezone"], job["timeout"]), "url": node.get("/api/v1/jobs/outside").json["ping_url"].split("/")[2],
                   "options": node.get("/api/v1/jobs/other").json["config"],
                   "diff": ctl(node, "job", "diff", "-f", "-", stdin=self.JOBS.replace("visible", "edited"))[0],
                   "validate": ctl(node, "validate", "--online", "-", stdin=self.JOBS.replace("phrase", "phrse"))[0]}
        self.first.get("/api/v1/jobs?consistent=true")
        self.assertEqual(ctl(node, "job", "export"), ctl(self.first, "job", "export"))
        for name in ("report", "other", "outside"):
            self.assertEqual(node.delete(f"/api/v1/jobs/{name}").status, 204)
        return results

    def test_each_node_with_each_leader(self):
        self.second.config = self.second.config.replace("shell: {}", "shell: false")
        backups = self.third.work / "backups"
        backups.mkdir()
        self.start("  probe: {}\n" + plugin("probe_secret") + "scheduler: {timezone: Asia/Tokyo}\nstorage: {executions_per_job: 1000}\n",
                   "server: {public_url: 'https://cron.example.org'}\n",
                   "  probe: {}\n" + plugin("probe_plain") + f"scheduler: {{execution_timeout: 2h}}\nbackup: {{schedule: '@yearly', directory: {backups}, drill: false}}\n")
        await_setting(self.nodes, "storage.executions_per_job", "1000", "file", "chronos-1")
        await_setting(self.nodes, "server.public_url", "https://cron.example.org", "file", "chronos-2")
        await_setting(self.nodes, "scheduler.execution_timeout", "2h", "file", "chronos-3")
        self.assertEqual(setting(self.first, "backup.schedule"), (None, "default", None))
        for node in self.nodes:
            wait_for(lambda node=node: b'"secret":true' in node.get("/api/v1/executors/probe?cluster=true").body, "the descriptions")
        wait_for(lambda: self.first.get("/api/v1/jobs/chronos:backup").status == 200, "the job of the backups")

        self.cluster.step(6)  # each node looks at its settings once more
        hears_leader(self.second, 3)
        index = self.first.status()["commit_index"]
        self.cluster.step(6)
        hears_leader(self.second, 3)
        self.assertEqual(self.first.status()["commit_index"], index)

        expected = self.results(self.first) | {"defaults": ("Asia/Tokyo", "2h"), "url": "cron.example.org", "diff": 0, "validate": 1,
                                               "options": {"target": "edited", "phrase": "********"}}
        self.assertEqual(ctl(self.second, "validate", "--online", "-", stdin=self.JOBS)[0], 0)
        for leader in self.nodes:
            self.lead(leader)
            for node in self.nodes:
                node.get("/api/v1/jobs?consistent=true")
                self.assertEqual(self.results(node), expected, f"through {node.name}, while {leader.name} leads")
            backup = leader.ended(leader.trigger("chronos:backup")["id"])
            self.assertEqual((backup["status"], backup["node_id"]), ("success", "chronos-3"))
        self.assertEqual(self.problems(), {})
        self.assertIn("job chronos:backup needs chronos-3, and ends if you remove", ctl(self.first, "cluster", "status")[1])


class DefaultZoneTest(ClusterCase):
    def test_all_nodes_use_the_zone_of_the_first(self):
        self.first.environment["TZ"] = "America/Los_Angeles"
        self.second.environment["TZ"] = "Asia/Tokyo"
        self.start()
        await_setting(self.nodes, "scheduler.timezone", "America/Los_Angeles", "default", None)
        for number, node in enumerate(self.nodes):
            self.assertEqual(node.create(name=f"job-{number}", schedule="@daily", command="true")["timezone"], "America/Los_Angeles")
            self.assertRegex(node.log(), "default time zone of new jobs.* timezone=America/Los_Angeles")
            self.assertNotRegex(node.log(), "default time zone of new jobs.* timezone=(UTC|Asia)")
        self.assertEqual(self.problems(), {})


class DifferenceTest(ClusterCase):
    def test_values_follow_the_files(self):
        self.third.environment["CHRONOS_SCHEDULER_CATCHUP_LIMIT"] = "7"
        self.start("storage: {execution_retention: 1d}\n", "scheduler: {timezone: Asia/Tokyo}\n", "storage: {execution_retention: 30d}\n")
        await_setting(self.nodes, "storage.execution_retention", "30d", "file", "chronos-3")
        await_setting(self.nodes, "scheduler.timezone", "Asia/Tokyo", "file", "chronos-2")
        self.assertEqual([setting(node, "scheduler.catchup_limit")[1] for node in self.nodes], ["default", "default", "environment"])

        reload(self.second, self.plain[1])
        await_setting(self.nodes, "scheduler.timezone", "UTC", "default", None)
        self.assertEqual(self.problems(), {})
        self.assertIn("1d on chronos-1, 1d on chronos-2, 30d on chronos-3", self.await_problem("setting storage.execution_retention")["cause"])

        self.third.crash()
        self.assertLess(self.first.delete("/api/v1/cluster/nodes/chronos-3").status, 300)
        self.cluster.nodes.remove(self.third)
        self.addCleanup(self.third.close)

        def advice():
            command = self.await_problem("setting storage.execution_retention")["command"]
            return "--forget" in command and command
        command = wait_for(advice, "the advice about the former machine")
        self.assertEqual(setting(self.first, "storage.execution_retention"), ("30d", "former_file", "chronos-3"))
        self.assertEqual(ctl(self.first, *command.split()[1:])[0], 0)
        await_setting((self.first, self.second), "storage.execution_retention", "1d", "file", "chronos-1")

    def test_a_new_node_changes_nothing_unasked(self):
        self.start()
        self.first.create(name="job", schedule="@manually", command="true")
        brought = "scheduler: {timezone: Asia/Tokyo, catchup_limit: 7}\nstorage: {executions_per_job: 5, execution_retention: 400d}\n"
        usual = setting(self.first, "storage.executions_per_job")
        new = Member(4, [self.first], extra=brought, clock=self.cluster.clock)
        self.cluster.nodes.append(new.start())
        await_setting(self.nodes, "storage.execution_retention", "400d", "file", "chronos-4")
        new.stop()
        new.start()
        await_setting(self.nodes, "storage.executions_per_job", *usual)
        await_setting(self.nodes, "scheduler.timezone", "UTC", "default", None)
        self.assertEqual(new.create(name="new", schedule="@manually", command="true")["timezone"], "UTC")
        self.assertIn(f"5 on chronos-4 (ignored since its join); all nodes use {usual[0]};", self.await_problem("setting storage.executions_per_job")["cause"])

        reload(self.first, self.first.config + "scheduler: {timezone: Asia/Tokyo}\n")
        await_setting([new], "scheduler.timezone", "Asia/Tokyo", "file", "chronos-4")
        reload(new, new.config.replace("catchup_limit: 7", "catchup_limit: 8"))
        await_setting(self.nodes, "scheduler.catchup_limit", "8", "file", "chronos-4")
        self.assertEqual(setting(self.first, "storage.executions_per_job"), usual)


class RestoreTest(TestCase):
    def test_a_value_survives_its_machine(self):
        with Node("scheduler: {timezone: Asia/Tokyo}\n") as old:
            old.ended(old.trigger(old.create(name="a", schedule="@yearly", command="true")["id"])["id"])
            new = Node()
            new.arguments = ["--restore-snapshot", old.post("/api/v1/cluster/snapshots").json["file"]]
            with new:
                self.assertEqual(new.create(name="b", schedule="@yearly", command="true")["timezone"], "Asia/Tokyo")
                new.ended(new.trigger("b")["id"])
                path = f"/api/v1/cluster/settings/{setting(new, 'scheduler.timezone')[2]}"
                self.assertEqual([new.delete(path, headers={"Idempotency-Key": "key"}).status for _ in range(2)], [204, 204])
                await_setting([new], "scheduler.timezone", "UTC", "default", None)

                self.assertIn(b'"node.forget_settings"', new.get("/api/v1/audit").body)


class JoinOptionTest(TestCase):
    def test_a_joining_node_knows_its_sources(self):
        with QuickCluster(2) as cluster:
            first, second = cluster.nodes
            address = setting(first, "cluster.raft.address")[0]
            second.stop()
            second.config += "scheduler: {timezone: Asia/Tokyo}\n"
            second.arguments = ["--join", address]
            second.start()
            await_setting(cluster.nodes, "scheduler.timezone", "Asia/Tokyo", "file", "chronos-2")


class UsersTest(JoinCase):
    def with_users(self, machine, **roles):
        users = {name: {"password_hash": self.hash, "role": role} for name, role in roles.items()}
        return machine.config.split("  users:")[0] + f"  users: {json.dumps(users)}\n"

    def role(self, machine, name):
        """Without the machine's token."""
        headers, machine.headers = machine.headers, {}
        answer = machine.post("/api/v1/session", {"name": name, "password": PASSWORD})
        machine.headers = headers
        return answer.json["role"] if answer.status < 300 else None

    def await_notices(self, *machines):
        def changes(machine):
            return json.loads(json.loads((machine.data_dir / "keys/member.json").read_text())["sign_in_changes"] or "{}")
        wait_for(lambda: all(changes(machine) == changes(machines[0]) for machine in machines), "each node to have all changes")

    def test_only_the_change_of_a_file_spreads(self):
        first = self.machine().start()
        self.hash = first.ctl("token", "password", "ana", "--role", "viewer", stdin=PASSWORD + "\n").split("password_hash: ")[1].split(",")[0]
        reload(first, self.with_users(first, ana="administrator", bob="administrator"))
        second, third = self.grow(first)
        reload(third, self.with_users(third, ana="administrator", bob="administrator"))
        reload(second, self.with_users(second, carl="viewer"))
        self.await_notices(first, second, third)

        third.stop()
        reload(first, self.with_users(first, ana="viewer"))
        third.config = self.with_users(third, ana="administrator", bob="administrator", dora="editor")
        third.start()
        self.settle(first, second, third)
        self.await_notices(first, second, third)
        for machine in (first, second, third):
            self.assertEqual([self.role(machine, name) for name in ("ana", "carl", "dora", "bob")], ["viewer", "viewer", "editor", None])
        for path in (first.data_dir / "log").iterdir():
            self.assertNotIn(self.hash.encode(), path.read_bytes())


if __name__ == "__main__":
    unittest.main()
