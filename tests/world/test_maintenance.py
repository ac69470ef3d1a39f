# ctest: tier=main
"""A lone node: its drain, interrupted runs, problems of the cluster, and the import of an export that lacks its secrets."""
import json
import socket
import subprocess
import unittest

from support.world import CtlCase, Node

from support.findings import of_kind
from support.harness import Receiver, wait_for

MINUTE, HOUR = 60, 3600
ROOT_TOKEN = "invented-token-of-the-administrator"


class Case(CtlCase):
    def setUp(self):
        super().setUp()
        self.receiver = self.enterContext(Receiver())
        self.notifier("ops")

    def notifier(self, name, **fields):
        answer = self.node.put(f"/api/v1/notifiers/{name}", {"webhook": {"url": f"{self.receiver.url}/{name}"}, "group_wait": "0s", **fields})
        self.assertEqual(answer.status, 201, answer)

    def subjects(self, name="ops"):
        return [json.loads(body)["subject"] for _, path, _, body in self.receiver.received if path == f"/{name}"]

    def problems(self, **more):
        return self.node.get("/api/v1/problems", **more).json["problems"]

    def skip_time(self, seconds):
        self.node.clock.set(self.node.clock.now() + seconds)
        self.node.clock.step(80)

    def restart(self):
        self.node.stop()
        self.node.start()


class OnlyNodeIsDrained(Case):
    """The job has `placement: all`."""

    def drain(self, is_drained):
        self.assertEqual(self.node.patch(f"/api/v1/cluster/nodes/{self.node.name}", {"drained": is_drained}).status, 204)
        self.node.clock.step(5)

    def started_runs(self, job):
        return [(run["status"], run.get("placement_note")) for run in self.node.executions(job) if run["started_at"]]

    def left_out(self):
        return [note["job_name"] for note in of_kind(self.node, "left_out")]

    def test_a_manual_run_does_not_say_that_it_left_out_its_own_node(self):
        self.node.create(name="each", schedule="@manually", command="true", placement="all")
        self.drain(True)
        self.node.trigger("each")
        self.drain(False)
        self.assertEqual((self.started_runs("each"), self.left_out()), ([("success", None)], []))

    def test_only_the_newest_due_time_runs_after_a_long_drain(self):
        self.node.create(name="each", schedule="*/10 * * * *", command="true", placement="all")
        self.drain(True)
        self.node.clock.step(27 * 60)
        self.drain(False)
        self.assertEqual((self.started_runs("each"), self.left_out(), self.problems()), ([("success", None)], [], []))
        self.assertEqual([run["scheduled_time"][11:16] for run in self.node.executions("each") if run["started_at"]], ["01:00"])


class Drain(Case):
    def start_long_run(self):
        self.node.create(name="invoices", schedule="@manually", command="sleep 300", timeout="1h", retry_policy={"max_attempts": 2})
        run = self.node.trigger("invoices")["id"]
        self.node.clock.step(5)
        return run

    def test_runs_finish_and_new_ones_wait_beyond_a_restart(self):
        first = self.start_long_run()
        self.assertIn("no other node takes runs", self.ctl("node", "drain", "node-1")[1])
        self.node.create(name="later", schedule="@manually", command="true")
        second = self.node.trigger("later")["id"]
        self.assertEqual(self.node.ended(first)["status"], "success")
        self.assertIn("0 still running", self.out("node", "drain", "node-1", "--wait"))

        self.restart()
        self.node.clock.step(2 * MINUTE)
        self.assertEqual(self.node.execution(second)["status"], "pending")
        self.assertIn("Leader, drained", self.out("node", "list"))
        self.assertIn("node drain node-1 --undo", self.out("status"))

        self.ctl("node", "drain", "node-1", "--undo")
        self.assertEqual(self.node.execution(second)["status"], "success")
        self.assertEqual((self.subjects(), self.problems()), ([], []))

    def test_a_stop_without_a_drain_is_reported(self):
        self.notifier("late", on=["missed"])
        run = self.start_long_run()
        self.restart()
        self.assertEqual(self.node.ended(run)["status"], "success")
        self.assertEqual((self.subjects(), self.subjects("late")), (["invoices was interrupted and starts again"], []))

    def test_bad_requests(self):
        for name, body, status in ("nobody", {"drained": True}, 404), ("n" * 300, {"drained": True}, 404), ("node-1", {}, 422), ("node-1", {"drained": "x"}, 422):
            self.assertEqual(self.node.patch(f"/api/v1/cluster/nodes/{name}", body).status, status, (name, body))
        self.ctl("node", "drain", "node-1", "--undo", "--wait", code=2)


class SystemProblems(Case):
    def new_node(self):
        return Node().require_token(ROOT_TOKEN)

    def ctl(self, *words, **more):
        return super().ctl(*words, environment={"CHRONOS_TOKEN": ROOT_TOKEN}, **more)

    def forget_drain(self):
        self.ctl("node", "drain", "node-1")
        self.skip_time(HOUR)
        (problem,) = self.problems()
        return problem

    def test_a_list_can_leave_out_the_problems_of_jobs(self):
        self.node.create(name="broken", command="false", schedule="@manually")
        self.node.trigger("broken")
        wait_for(self.problems, "the problem of the job")
        self.ctl("node", "drain", "node-1")
        self.skip_time(HOUR)
        of_cluster = [one for one in self.problems() if one["job_name"] != "broken"]
        self.assertEqual([one["kind"] for one in of_cluster], ["node_drained"])

        self.assertEqual(self.node.get("/api/v1/problems?without_jobs=true").json["problems"], of_cluster)
        self.assertEqual(self.node.get("/api/v1/problems?without_jobs=false").json["total"], 2)
        self.assertEqual(self.node.get("/api/v1/problems?without_jobs=true&job=broken").status, 400)
        token = self.node.post("/api/v1/tokens", {"name": "a", "role": "viewer", "tags": {"team": "a"}}).json["token"]
        self.assertEqual(self.node.get("/api/v1/problems?without_jobs=true", headers={"Authorization": f"Bearer {token}"}).json["total"], 0)

    def test_who_hears_of_it(self):
        self.notifier("failures", on=["failed"])
        self.notifier("holds", on=["held", "recovered"])
        self.notifier("late", on=["missed", "recovered"])
        self.notifier("team", tags={"team": "a"})
        problem = self.forget_drain()
        self.assertEqual((problem["kind"], problem["subject"], problem["job_name"]), ("node_drained", "node node-1", None))
        self.ctl("status", "--check", code=4)
        self.assertEqual(self.node.metric('chronos_problems{kind="node_drained"}'), 1)
        token = self.node.post("/api/v1/tokens", {"name": "a", "role": "operator", "tags": {"team": "a"}}).json["token"]
        self.assertEqual(self.problems(headers={"Authorization": f"Bearer {token}"}), [])

        self.restart()
        self.node.clock.step(2 * MINUTE)
        self.assertEqual([one["id"] for one in self.problems()], [problem["id"]])

        self.ctl(*problem["command"].split()[1:])
        self.node.clock.step(10)
        opened, closed = "node node-1 is still drained", "Closed: node node-1 is still drained"
        self.assertEqual([self.subjects(name) for name in ("ops", "failures", "holds", "late", "team")], [[opened, closed], [opened], [opened, closed], [], []])
        self.assertEqual(self.problems(), [])

    def test_a_dismissal_lasts_until_the_cause_has_ended(self):
        self.ctl("problem", "dismiss", self.forget_drain()["id"], "--comment", "a spare")
        self.node.clock.step(2 * MINUTE)
        self.assertEqual((self.problems(), len(self.subjects())), ([], 2))
        self.ctl("node", "drain", "node-1", "--undo")
        self.node.clock.step(10)
        self.forget_drain()
        self.assertEqual(len(self.subjects()), 3)

    def test_an_open_problem_writes_no_more_than_none(self):
        def entries_of_ten_minutes():
            before = self.node.metric("chronos_raft_commit_index")
            self.node.clock.step(10 * MINUTE)
            return self.node.metric("chronos_raft_commit_index") - before
        self.assertEqual(entries_of_ten_minutes(), 0)
        self.forget_drain()
        self.assertEqual(entries_of_ten_minutes(), 0)


class Backups(Case):
    def new_node(self):
        node = Node()
        (node.work / "backups").mkdir(mode=0o700)
        node.config = f'backup: {{schedule: "0 1 * * *", directory: {node.work}/backups, drill: false}}\n'
        return node

    def test_a_pause_makes_the_backup_overdue(self):
        self.node.clock.step(20)
        self.assertEqual(self.node.post("/api/v1/pauses", {"jobs": ["chronos:backup"]}).status, 201)
        self.skip_time(HOUR)
        self.assertEqual(self.problems(), [])
        self.skip_time(HOUR)
        (problem,) = self.problems()
        self.assertEqual((problem["kind"], self.subjects()), ("backup", ["the cluster has an overdue backup"]))
        self.ctl(*problem["command"].split()[1:])
        wait_for(lambda: not self.problems(), "the backup to close the problem")


class Import(CtlCase):
    def names(self, kind):
        return sorted(self.out(kind, "list", "-o", "name").split())

    def test_the_rest_is_restored_and_no_mask_is_stored(self):
        url = "http://127.0.0.1:1/services/T1/B1/invented"
        self.ctl("notifier", "set", "chat", "--slack", url)
        self.node.create(name="plain", schedule="@manually", command="true")
        self.node.create(name="loud", schedule="@manually", command="true", notify=["chat"])
        self.node.create(name="dump", schedule="@manually", command="true", env={"PASSWORD": "invented"})
        self.node.create(name="load", depends_on=["dump"], command="true")
        text, said = self.ctl("job", "export")
        self.assertIn('notifier "chat": masked', said)
        path = self.file("export.yaml", text)
        self.assertEqual(json.loads(self.out("job", "import", "-f", path, "--skip-missing-secrets", "-o", "json"))["left_out"], [])

        self.node.close()
        self.node = self.enterContext(Node())
        path = self.file("export.yaml", text)
        self.assertIn("--skip-missing-secrets", self.ctl("job", "import", "-f", path, code=1)[1])
        mistake = self.file("mistake.yaml", "{name: odd, schedule: never, command: 'true'}")
        self.ctl("job", "import", "-f", path, "-f", mistake, "--skip-missing-secrets", code=1)
        self.assertEqual(self.names("job"), [])

        result = json.loads(self.out("job", "import", "-f", path, "--skip-missing-secrets", "-o", "json"))
        self.assertEqual({one["name"]: one["needs"] for one in result["left_out"]},
                         {"chat": "the secret in config/url", "dump": "the secret in config/env/PASSWORD", "load": 'the job "dump"', "loud": 'the notifier "chat"'})
        self.assertEqual((self.names("job"), self.names("notifier")), (["plain"], []))

        self.ctl("notifier", "set", "chat", "--slack", url)
        self.ctl("job", "import", "-f", path, "--skip-missing-secrets")
        self.assertEqual(self.names("job"), ["loud", "plain"])

    def test_a_value_from_an_input_that_cannot_be_opened_again(self):
        sender, receiver = socket.socketpair()
        with sender, receiver:
            sender.sendall(b"invented")
            sender.shutdown(socket.SHUT_WR)
            subprocess.run([self.program, "-s", self.node.address(), "variable", "set", "SHOP"], stdin=receiver, env=self.node.clock.environment, check=True)
        self.assertEqual(self.node.get("/api/v1/variables/SHOP").json["value"], "invented")

    def test_a_file_of_which_nothing_is_left(self):
        path = self.file("one.yaml", "{name: hook, schedule: '@daily', webhook: {url: 'http://127.0.0.1:1/********'}}")
        self.assertIn("1 left out", self.ctl("job", "import", "-f", path, "--skip-missing-secrets")[1])
        self.assertEqual(self.names("job"), [])


if __name__ == "__main__":
    unittest.main()
