# ctest: tier=ci
"""Runs on several hosts, judged by what the commands of the agents wrote."""
import hashlib
import unittest

from support.world import Agent, Fleet, Node, listens

from support.agents import token
from support.findings import of_kind
from support.harness import ENDED, Receiver, TestCase, wait_for

WEB = ["web-1", "web-2", "web-3", "web-4"]
ROLLOUT_NUMBER_MAX = 20000


class RolloutTest(TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(listens()))
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add(*WEB, "db-1")

    def post(self, path, body=None, status=200):
        answer = self.node.post("/api/v1/" + path, body)
        self.assertEqual(answer.status, status, answer)
        return answer.json

    def read(self, path):
        answer = self.node.get("/api/v1/" + path)
        self.assertEqual(answer.status, 200, answer)
        return answer.json

    def test_numbers_of_hosts_have_a_limit(self):
        self.fleet.job("all")
        for key in ("first", "at_once", "stop_after"):
            answers = [self.node.patch("/api/v1/jobs/all", {"rollout": {key: ROLLOUT_NUMBER_MAX + more}}).status for more in (0, 1)]
            self.assertEqual(answers, [200, 422], key)

    def test_all_hosts_run_once_and_a_replay_repeats_the_failed_ones(self):
        self.fleet.job("all")
        self.fleet.fail("all", "web-2")
        run = self.fleet.run("all")
        path = f"runs/{run['id']}"
        self.assertEqual(sorted(self.fleet.started("all")), WEB)
        self.assertEqual((run["status"], run["hosts"]["success"], run["hosts"]["failed"]), ("failed", 3, 1))
        self.assertIn("1 of 4 hosts failed: web-2", run["error"])
        self.assertIn("web-2", self.read("jobs/all")["health"]["reason"])
        self.assertEqual(self.read(f"{path}/grid"), {"states": "sfss", "names": WEB, "hosts": run["hosts"]})
        self.assertEqual([(group["hosts"], group["exit_code"], group["output"]) for group in self.read(f"{path}/outputs")["outputs"]],
                         [(["web-1", "web-3", "web-4"], 0, "began\n"), (["web-2"], 3, "began\nbroken\n")])
        self.assertEqual(self.node.get(f"/api/v1/{path}/output?host=web-2").body, b"began\nbroken\n")
        self.problem(self.node.get(f"/api/v1/{path}/output?host=db-1"), 404, "NOT_FOUND")
        first = self.read(f"{path}/hosts?status=success&limit=2")
        rest = self.read(f"{path}/hosts?status=success&cursor={first['next_cursor']}")
        self.assertEqual([row["host"] for row in first["hosts"] + rest["hosts"]], ["web-1", "web-3", "web-4"])
        table = self.node.get(f"/api/v1/{path}/hosts?status=failed", headers={"Accept": "text/csv"}).body.decode()
        self.assertEqual([line.split(",")[:2] for line in table.splitlines()], [["host", "status"], ["web-2", "failed"]])
        for host, result, words in (("web-2", "ran", "failed"), ("web-1", "ran", "success"), ("db-1", "skipped", "not for db-1"), ("", "ran", "3 success")):
            answer = self.read(f"jobs/all/explain?at={run['scheduled_time']}&host={host}")["answers"][0]
            self.assertEqual(answer["result"], result, answer)
            self.assertIn(words, answer["detail"])

        self.fleet.fail("all")
        replay = self.node.ended(self.post(f"{path}/replay", {"hosts": "failed"}, 202)["id"])
        self.assertEqual((replay["status"], self.fleet.started(replay["id"])), ("success", ["web-2"]))
        self.assertEqual([row["status"] for row in self.read("hosts/web-2/runs?job=all")["runs"]], ["success", "failed"])
        self.problem(self.node.post(f"/api/v1/runs/{replay['id']}/replay", {"hosts": "failed"}), 409, "CONFLICT", "no host failed")

    def test_at_once_holds_through_a_pause(self):
        self.fleet.job("half", rollout={"at_once": "50%"})
        self.fleet.hold("half")
        run = self.node.trigger("half")["id"]
        host = self.fleet.await_starts("half", 2)[0]
        wait_for(lambda: self.node.get(f"/api/v1/runs/{run}/output?host={host}").body == b"began\n", "live output")
        self.assertTrue(self.post(f"runs/{run}/pause")["hosts"]["paused"])
        self.fleet.release("half")
        wait_for(lambda: self.node.execution(run)["hosts"]["success"] == 2, "the first half")
        self.assertEqual((len(self.fleet.started("half")), self.node.execution(run)["hosts"]["pending"]), (2, 2))
        self.post(f"runs/{run}/resume")
        self.node.get(f"/api/v1/runs/{run}/output?follow=true")
        self.assertEqual(self.node.execution(run)["status"], "success")
        self.assertEqual((sorted(self.fleet.started("half")), self.fleet.most_at_once("half")), (WEB, 2))
        self.assertEqual([entry["action"] for entry in self.read("audit?job=half&limit=2")["entries"]], ["execution.resume", "execution.pause"])
        self.problem(self.node.post(f"/api/v1/runs/{run}/pause"), 409, "CONFLICT")

    def test_first_goes_alone_and_must_succeed(self):
        self.fleet.job("first", rollout={"first": 1})
        self.assertEqual(self.fleet.run("first")["status"], "success")
        self.assertEqual([word for word, _ in self.fleet.lines("first")[:2]], ["start", "end"])
        self.fleet.fail("first", *WEB)
        run = self.fleet.run("first")
        self.assertEqual((len(self.fleet.started(run["id"])), run["hosts"]["skipped"], run["hosts"]["stopped"]), (1, 3, True))

    def test_stop_after_and_the_next_run_begins_with_the_failed_hosts(self):
        self.fleet.job("stop", rollout={"at_once": 1, "stop_after": 2})
        self.fleet.fail("stop", *WEB)
        failed = self.fleet.started(self.fleet.run("stop")["id"])
        self.assertEqual(len(failed), 2)
        self.fleet.fail("stop")
        again = self.fleet.started(self.fleet.run("stop")["id"])
        self.assertEqual((sorted(again[:2]), sorted(again)), (sorted(failed), WEB))

    def test_spread_delays_hosts(self):
        self.fleet.job("spread", rollout={"spread": "1d"})
        run = self.node.trigger("spread")["id"]
        wait_for(lambda: list(self.fleet.results(run).values()).count(("pending", "spread")) >= 3, "hosts that wait for their offset")
        self.post(f"runs/{run}/cancel", status=202)
        self.node.ended(run)
        self.assertLessEqual(len(self.fleet.started("spread")), 1)

    def test_cancel_and_delete_end_commands_and_start_no_more(self):
        for name, end in (("cancel", lambda run: self.post(f"runs/{run}/cancel", status=202)),
                          ("delete", lambda run: self.node.delete("/api/v1/jobs/delete?cancel=true"))):
            self.fleet.job(name, rollout={"at_once": 1})
            self.fleet.hold(name)
            run = self.node.trigger(name)["id"]
            self.fleet.await_starts(name, 1)
            end(run)
            self.assertEqual(self.node.ended(run)["status"], "cancelled")
            self.assertEqual([word for word, _ in self.fleet.lines(name)], ["start"])

    def test_a_renamed_job_finishes_its_run(self):
        self.fleet.job("old", rollout={"at_once": 1})
        self.fleet.hold("old")
        run = self.node.trigger("old")["id"]
        self.fleet.await_starts("old", 1)
        self.assertEqual(self.node.patch("/api/v1/jobs/old", {"name": "new", "rollout": None}).status, 200)
        self.fleet.release("old")
        self.assertEqual(self.node.ended(run)["status"], "success")
        self.assertEqual(sorted(self.fleet.started("old")), WEB)

    def test_drained_and_paused_hosts_are_skipped(self):
        self.fleet.job("drain")
        self.assertEqual(self.node.patch("/api/v1/hosts/web-1", {"draining": True}).json["status"], "draining")
        self.fleet.agents["web-2"].call("pause")
        self.fleet.await_status("web-2", "paused")
        run = self.fleet.run("drain")["id"]
        results = self.fleet.results(run)
        self.assertEqual((results["web-1"], results["web-2"]), (("skipped", "host_draining"), ("skipped", "host_paused")))
        self.assertEqual(sorted(self.fleet.started("drain")), WEB[2:])
        self.assertEqual(self.read("jobs/drain")["health"]["reason"], "1 of 4 hosts missed the run: web-2")
        self.node.patch("/api/v1/hosts/web-1", {"draining": False})
        replay = self.node.ended(self.post(f"runs/{run}/replay", {"hosts": "failed"}, 202)["id"])
        self.assertEqual((replay["status"], replay["error"]), ("failed", "1 of 2 hosts missed the run: web-2"))
        self.assertEqual(self.fleet.started(replay["id"]), ["web-1"])
        self.fleet.agents["web-2"].call("resume")
        self.fleet.await_status("web-2", "up")

    def test_an_absent_host_gets_its_run_while_the_job_waits(self):
        agent = Agent("late", self.node).join(token(self.node))
        self.fleet.job("hasty", "late", rollout={"wait_for_absent": "0s"})
        self.fleet.job("patient", "late")
        self.assertEqual(self.fleet.results(self.fleet.run("hasty")["id"]), {"late": ("skipped", "host_absent")})
        run = self.node.trigger("patient")["id"]
        wait_for(lambda: self.fleet.results(run) == {"late": ("pending", "host_absent")}, "the run to wait")
        agent.start()
        self.assertEqual(self.node.ended(run)["status"], "success")
        self.assertEqual((self.fleet.started("hasty"), self.fleet.started("patient")), ([], ["late"]))

    def test_the_user_of_a_team_counts_on_hosts(self):
        self.node.put("/api/v1/teams/guests", {"user": "guest", "node_tags": {"zone": "none"}})
        warnings = str(self.fleet.job("guest", "db-1", all=False, tags={"team": "guests"})["warnings"])
        self.assertRegex(warnings, 'allows "guest".*node_tags')
        run = self.fleet.run("guest")
        self.assertEqual((run["status"], self.fleet.started("guest")), ("failed", []))
        self.assertIn("guest", run["error"])

    def test_single_runs_go_to_the_least_loaded_host(self):
        self.fleet.job("one", all=False, concurrency="allow")
        self.fleet.hold("one")
        runs = [self.node.trigger("one")["id"] for _ in WEB]
        self.assertEqual(sorted(self.fleet.await_starts("one", 4)), WEB)
        wait_for(lambda: self.node.get(f"/api/v1/runs/{runs[0]}/output").body == b"began\n", "live output")
        self.fleet.release("one")
        for run in map(self.node.ended, runs):
            self.assertEqual(([run["host"]], run["output"], run["exit_code"]), (self.fleet.started(run["id"]), "began\n", 0))

    def test_a_long_output_is_complete(self):
        self.fleet.job("long", "db-1", command="seq 20000")
        run = self.fleet.run("long")["id"]
        self.assertEqual(self.node.get(f"/api/v1/runs/{run}/output?host=db-1").body.split(), [b"%d" % i for i in range(1, 20001)])

    def test_dependents_and_notifiers_see_one_run(self):
        with Receiver() as receiver:
            self.node.put("/api/v1/notifiers/chat", {"webhook": receiver.url, "group_wait": "0s", "on": ["failed"], "tags": {"team": "loud"}})
            self.fleet.job("parent", tags={"team": "loud"})
            self.fleet.job("child", "db-1", all=False, schedule=None, depends_on=[{"job": "parent", "on": "any"}])
            self.fleet.fail("parent", "web-1", "web-3")
            run = self.fleet.run("parent")
            child = wait_for(lambda: [one for one in self.node.executions("child") if one["status"] in ENDED], "the child")
            self.assertEqual(([one["parents"] for one in child], self.fleet.started("child")), ([[run["id"]]], ["db-1"]))
            wait_for(lambda: receiver.received, "a notification")
            self.assertIn(b"2 of 4 hosts failed", receiver.received[0][3])
            self.assertEqual(len(self.read("notifiers/chat/executions")["executions"]), 1)

    def test_schedule_and_backfill(self):
        self.fleet.job("hourly", schedule="0 * * * *", enabled=False)
        self.post("jobs/hourly/backfill", {"from": "2026-01-01T00:00:00Z", "to": "2026-01-01T01:00:00Z"}, 202)
        self.assertEqual(sorted(self.fleet.await_starts("hourly", 8)), sorted(2 * WEB))
        self.fleet.job("once", schedule="* * * * * *", max_runs=1)
        self.assertEqual(sorted(self.fleet.await_starts("once", 4)), WEB)

    def test_the_key_of_a_backfill_has_its_parameters(self):
        self.node.create(name="keyed", schedule="0 * * * *", enabled=False, placement={"hosts": ["db-1"], "all": True}, params={"region": "eu"},
                         command='printf %s "$CHRONOS_IDEMPOTENCY_KEY"')
        self.post("jobs/keyed/backfill", {"from": "2026-01-01T00:00:00Z", "to": "2026-01-01T00:00:00Z", "params": {"region": "us"}}, 202)
        run = self.node.ended(wait_for(lambda: self.node.executions("keyed"), "the run of the backfill")[0]["id"])
        digest = hashlib.sha256(b"region=us\0").hexdigest()[:16]
        self.assertEqual(self.node.get(f"/api/v1/runs/{run['id']}/output?host=db-1").body.decode(), f"{run['job_id']}:{run['scheduled_time']}:{digest}:db-1")

    def test_no_matching_host_is_no_success(self):
        self.fleet.job("nowhere", "mail-*")
        run = self.fleet.run("nowhere")
        self.assertEqual((run["status"] == "success", run["reason"]), (False, "no_host"))


class LossTest(TestCase):
    def test_a_lost_host_keeps_its_place_until_it_is_given_up(self):
        with Node(listens()) as node, Fleet(node) as fleet:
            fleet.add(*WEB[:2])
            fleet.job("lost", rollout={"at_once": 1})
            fleet.hold("lost")
            run = node.trigger("lost")["id"]
            (host,) = fleet.await_starts("lost", 1)
            fleet.job("one", host, all=False)
            fleet.hold("one")
            node.create(name="after", depends_on=["one"], command="true")
            node.trigger("one")
            fleet.await_starts("one", 1)
            fleet.job("unwanted", host, all=False)
            fleet.hold("unwanted")
            unwanted = node.trigger("unwanted")["id"]
            wait_for(lambda: {one["status"] for one in node.executions()} == {"running"}, "the reports of the starts")
            fleet.agents[host].stop()
            fleet.await_status(host, "away")
            wait_for(lambda: fleet.results(run)[host][0] == "unknown", "the loss of the host")
            self.assertEqual((of_kind(node, "lost_hosts")[0]["text"], fleet.started("lost")), (f"1 host is lost: {host}", [host]))
            wait_for(lambda: node.get("/api/v1/jobs/after").json["health"]["state"] == "blocked", "the dependent job to be blocked")
            self.assertEqual((node.ended(unwanted)["status"], node.post(f"/api/v1/runs/{unwanted}/cancel").status), ("lost", 202))
            self.assertEqual(node.get("/api/v1/audit?job=unwanted&limit=1").json["entries"][0]["action"], "execution.cancel")
            at = node.execution(run)["scheduled_time"]
            self.assertEqual(node.get(f"/api/v1/jobs/lost/explain?host={host}&at={at}").json["answers"][0]["result"], "unknown")
            fleet.release("one")
            fleet.release("lost")
            self.assertEqual(node.post(f"/api/v1/runs/{run}/hosts/{host}/give-up").status, 200)
            self.assertIn(f"1 of 2 hosts failed: {host}", node.ended(run)["error"])
            fleet.agents[host].start()
            wait_for(lambda: fleet.results(run)[host][0] == "success", "the late result")
            wait_for(lambda: "late success starts no dependent job" in node.get("/api/v1/jobs/after").json["health"]["reason"], "the advice")
            self.assertEqual(sorted(fleet.started("lost")), WEB[:2])


if __name__ == "__main__":
    unittest.main()
