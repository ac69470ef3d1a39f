# ctest: tier=ci
"""Runs that wait for a person: who may decide, what follows, and what the views and notifiers say."""
import json
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.ctl import NOT_FOUND, REFUSED
from support.findings import of_kind
from support.harness import Receiver, wait_for

ROOT_TOKEN = f"chr_{1:064x}"
PUBLIC_URL = "https://cron.example.org"
APPROVAL_COMMENT_MAX = 1000


class Approval(CtlCase):
    def new_node(self):
        return Node(listens(), {"CHRONOS_SERVER_PUBLIC_URL": PUBLIC_URL}).require_token(ROOT_TOKEN)

    def setUp(self):
        super().setUp()
        people = {"ann": {}, "bob": {}, "cy": {}, "eve": {"role": "editor"}, "vic": {"role": "viewer"}, "tom": {"tags": {"team": "other"}}}
        self.tokens = {name: self.node.post("/api/v1/tokens", {"name": name, "role": "operator", **more}).json["token"]
                       for name, more in people.items()}

    def ask(self, who, method, path, body=None, **headers):
        return self.node.request(method, f"/api/v1/{path}", body, headers={"Authorization": f"Bearer {self.tokens[who]}", **headers})

    def post(self, who, path, body=None):
        answer = self.ask(who, "POST", path, body)
        self.assertLess(answer.status, 300, answer)
        return answer.json

    def run_ctl(self, who, *words, **more):
        return "".join(self.ctl(*words, environment={"CHRONOS_TOKEN": self.tokens[who]}, **more))

    def make(self, name, *parents, **fields):
        when = {"depends_on": list(parents)} if parents else {"schedule": "@manually"}
        self.node.create(**{"name": name, "command": "true", **when, **fields})

    def last(self, job, count=1):
        runs = wait_for(lambda: len(found := self.node.executions(job)) == count and found, f"{count} runs of {job}")
        return self.node.ended(runs[0]["id"])

    def health(self, job):
        return self.job(job)["health"]

    def test_the_decision_names_the_person(self):
        self.make("load", approval=True)
        run = self.post("ann", "jobs/load/trigger")
        path, comment = f"executions/{run['id']}/approve", 'totals "match"\n$(id) <b>'
        self.assertEqual((run["status"], run["reason"], run["approval"]["state"], run["approval"]["triggered_by"]),
                         ("pending", "approval", "waiting", "ann"))
        self.problem(self.ask("bob", "POST", path, {"comment": "x" * (APPROVAL_COMMENT_MAX + 1)}), 422, "INVALID", field="/comment")
        self.problem(self.ask("bob", "POST", path, {"coment": "x"}), 422, "INVALID", field="/coment")
        first, again = (self.ask("bob", "POST", path, {"comment": comment}, **{"Idempotency-Key": "once"}) for _ in range(2))
        self.assertEqual((first.status, again.status, again.headers["Idempotency-Replayed"]), (200, 200, "true"))
        self.problem(self.ask("ann", "POST", f"executions/{run['id']}/refuse"), 409, "CONFLICT", "bob has already approved")
        ended = self.node.ended(run["id"])
        self.assertEqual((ended["status"], ended["approval"]["by"], ended["approval"]["comment"]), ("success", "bob", comment))
        entries = [entry for entry in self.node.get("/api/v1/audit?action=execution.approve").json["entries"] if entry["target"]["id"] == run["id"]]
        self.assertEqual([(entry["principal"], entry["after"]) for entry in entries], [("bob", {"comment": comment})])

    def test_role_and_scope(self):
        self.make("load", approval={"role": "editor"})
        run = self.node.trigger("load")["id"]
        self.node.patch("/api/v1/jobs/load", {"approval": {"role": "operator"}})  # the run keeps its rules
        for action in ("approve", "refuse"):
            self.problem(self.ask("ann", "POST", f"executions/{run}/{action}"), 403, "FORBIDDEN", "needs the role editor")
            self.problem(self.ask("vic", "POST", f"executions/{run}/{action}"), 403, "FORBIDDEN")
            self.problem(self.ask("tom", "POST", f"executions/{run}/{action}"), 404, "NOT_FOUND")
        self.assertEqual({who: [run["can_approve"] for run in self.ask(who, "GET", "approvals").json["approvals"]] for who in ("ann", "eve", "tom")},
                         {"ann": [False], "eve": [True], "tom": []})
        self.assertEqual(of_kind(self.ask("tom", "GET", "attention").json, "approval"), [])
        self.post("eve", f"executions/{run}/approve", {"comment": "x" * APPROVAL_COMMENT_MAX})
        self.assertEqual(self.node.ended(run)["status"], "success")

    def barred(self, job, *people):
        run = self.node.await_approvals(job)[0]
        self.assertEqual(sorted(run["approval"]["requested_by"]), sorted(people))
        for who in people:
            self.problem(self.ask(who, "POST", f"executions/{run['id']}/approve"), 403, "FORBIDDEN", "others_only")
        return run["id"]

    def test_others_only_follows_the_round_and_a_refusal_skips_the_rest(self):
        self.make("extract")
        self.make("load", "extract", approval={"others_only": True})
        self.make("report", "load")
        self.post("ann", "jobs/extract/trigger")
        run = self.barred("load", "ann")
        refused = self.post("ann", f"executions/{run}/refuse")
        self.assertEqual((refused["status"], refused["reason"], refused["attempts"]), ("cancelled", "refused", []))
        self.assertIn("was refused", self.last("report")["error"])
        self.assertEqual((self.health("load")["state"], self.health("report")["state"]), ("ok", "ok"))
        self.post("bob", f"executions/{run}/replay")
        self.post("cy", f"executions/{self.barred('load', 'ann', 'bob')}/approve")
        self.assertEqual(self.last("report", 2)["status"], "success")

    def test_a_resume_asks_again_and_binds_who_resumed(self):
        self.make("extract")
        self.make("load", "extract", approval={"others_only": True})
        round_id = self.post("ann", "jobs/extract/trigger")["id"]
        self.post("bob", f"executions/{self.barred('load', 'ann')}/approve")
        wait_for(lambda: self.node.get(f"/api/v1/rounds/{round_id}").json["status"] == "success", "the end of the round")
        self.post("bob", f"rounds/{round_id}/resume", {"from": ["extract"]})
        run = self.barred("load", "ann", "bob")
        self.assertEqual(self.node.get(f"/api/v1/rounds/{round_id}").json["reason"], "approval")
        self.post("cy", f"rounds/{round_id}/cancel")
        self.assertEqual(self.node.ended(run)["approval"]["state"], "withdrawn")

    def ended_round(self, identifier):
        return wait_for(lambda: (one := self.node.get(f"/api/v1/rounds/{identifier}").json)["completed_at"] and one, "the end of the round")

    def test_a_mark_needs_an_approver(self):
        self.make("extract")
        self.make("load", "extract", approval={"role": "editor", "others_only": True})
        self.make("report", "load")
        self.make("alone", approval={"others_only": True})
        for first, job, people in (("extract", "load", {"ann": "needs the role editor", "eve": "others_only"}), ("alone", "alone", {"eve": "others_only"})):
            round_id, body = self.post("eve", f"jobs/{first}/trigger")["id"], {"mark_done": [{"job": job}]}
            self.post("eve", f"executions/{self.barred(job, 'eve')}/refuse")
            self.ended_round(round_id)
            for who, why in people.items():
                for query in ("", "?dry_run=true"):
                    self.problem(self.ask(who, "POST", f"rounds/{round_id}/resume{query}", body), 403, "FORBIDDEN", why)
            self.assertEqual(self.node.post(f"/api/v1/rounds/{round_id}/resume", body).status, 202)
            self.assertEqual(self.ended_round(round_id)["status"], "success")

    def test_resume_and_mark_on_hosts(self):
        with Fleet(self.node) as fleet, Receiver() as hook:
            self.node.put("/api/v1/notifiers/ops", {"webhook": hook.url, "group_wait": "0s", "on": ["failed", "recovered"]})

            def heard(*events):
                wait_for(lambda: [event["event"] for *_, body in hook.received for event in json.loads(body)["events"]] == list(events), events)
            fleet.add("db-1", "db-2")
            fleet.job("all", hosts="db-*")
            fleet.job("one", hosts="db-1", all=False, schedule=None, depends_on=["all"])
            fleet.fail("all", "db-2")
            round_id = self.node.trigger("all")["id"]
            self.assertEqual(self.ended_round(round_id)["status"], "failed")
            heard("failed")
            self.post("ann", f"rounds/{round_id}/resume", {"mark_done": [{"job": "all"}]})
            self.assertEqual((self.ended_round(round_id)["status"], fleet.started("one")), ("success", ["db-1"]))
            self.assertEqual((self.health("all")["state"], self.node.execution(round_id)["status"]), ("ok", "failed"))
            heard("failed", "recovered")
            self.assertEqual(json.loads(hook.received[-1][-1])["subject"], "all is ok again")
            fleet.fail("all")
            self.post("ann", f"rounds/{round_id}/resume", {"from": ["all"]})
            self.assertEqual((self.ended_round(round_id)["status"], sorted(fleet.started("all")), fleet.started("one")),
                             ("success", ["db-1", "db-1", "db-2", "db-2"], ["db-1"] * 2))

    def test_others_only_binds_who_began_a_backfill(self):
        self.make("extract", schedule="0 0 1 1 *", timezone="UTC", approval={"others_only": True})
        self.make("load", "extract", approval={"others_only": True})
        self.post("ann", "jobs/extract/backfill", {"from": "2019-12-31T00:00:00Z", "to": "2020-01-02T00:00:00Z"})
        for job in ("extract", "load"):
            self.post("bob", f"executions/{self.barred(job, 'ann')}/approve")
        self.assertEqual(self.last("load")["status"], "success")

    def test_messages_and_timeout(self):
        with Receiver() as hook:
            notifier = self.node.put("/api/v1/notifiers/ops", {"webhook": hook.url, "group_wait": "0s"})
            self.assertIn("approval", notifier.json["on"])

            def messages(count):
                wait_for(lambda: len(hook.received) >= count, f"{count} messages")
                return [json.loads(body) for _, _, _, body in hook.received]
            self.make("load", approval=True)
            run = self.node.trigger("load")["id"]
            message = messages(1)[0]
            self.assertEqual((message["subject"], message["events"][0]["url"]), ("load waits for approval", f"{PUBLIC_URL}/#/runs/{run}"))
            self.assertIn(f"chronosctl run approve {run}", message["text"])
            self.post("ann", f"executions/{run}/approve")
            self.node.ended(run)
            self.make("late", approval={"timeout": "1s"})
            run = self.node.ended(self.node.trigger("late")["id"])
            self.assertEqual((run["status"], run["reason"], run["approval"]["state"]), ("cancelled", "approval_timeout", "timed_out"))
            self.assertEqual((self.health("late")["state"], self.health("late")["execution"]), ("missed", run["id"]))
            self.problem(self.ask("ann", "POST", f"executions/{run['id']}/approve"), 409, "CONFLICT", "timed out")

            def events():
                return [(event["job"], event["event"]) for message in messages(1) for event in message["events"]]
            wait_for(lambda: ("late", "missed") in events(), "the message about the timeout")
            self.assertEqual(sorted(events()), [("late", "approval"), ("late", "missed"), ("load", "approval")])

    def test_pagerduty_is_not_asked_by_default(self):
        webhook = {"url": "http://127.0.0.1:1/", "form": "pagerduty", "routing_key": "k"}
        events = self.node.put("/api/v1/notifiers/pager?dry_run=true", {"webhook": webhook}).json["on"]
        self.assertEqual(("approval" in events, "deadline_missed" in events), (False, True))

    def test_it_holds_no_lock_and_approved_runs_take_turns(self):
        self.make("load", approval=True, locks=["db"])
        self.make("other", locks=["db"])
        runs = [self.node.trigger("load")["id"] for _ in range(3)]
        self.assertEqual(self.node.ended(self.node.trigger("other")["id"])["status"], "success")
        first = self.node.get("/api/v1/approvals?limit=2").json
        rest = self.node.get(f"/api/v1/approvals?limit=2&cursor={first['next_cursor']}").json
        self.assertEqual(([run["id"] for run in first["approvals"] + rest["approvals"]], rest["next_cursor"]), (runs, None))
        pause = self.post("ann", "pauses", {"jobs": ["load"]})["id"]
        for run in runs[1:]:
            self.post("ann", f"executions/{run}/approve")
        self.node.delete(f"/api/v1/pauses/{pause}")
        self.assertEqual([self.node.ended(run)["status"] for run in runs[1:]], ["success"] * 2)
        self.assertEqual(self.post("ann", f"executions/{runs[0]}/cancel")["approval"]["state"], "withdrawn")

    def test_due_times_ask_until_the_job_is_disabled(self):
        self.make("load", schedule="@every 1s", approval=True)
        wait_for(lambda: len(self.node.executions("load")) >= 2, "two due times")
        self.assertEqual({run["reason"] for run in self.node.executions("load")}, {"approval"})
        self.post("ann", "jobs/load/disable")
        self.assertEqual({(run["status"], run["reason"]) for run in self.node.executions("load")}, {("skipped", "disabled")})

    def test_chronosctl(self):
        self.make("load", approval={"timeout": "4h"})
        self.assertIn("no run of job", self.run_ctl("ann", "run", "approve", "load", code=NOT_FOUND))
        first, second = (self.post("bob", "jobs/load/trigger")["id"] for _ in range(2))
        self.assertRegex(self.run_ctl("ann", "run", "approvals"), rf"{first} +load .* bob +operator .* approve, refuse +-\n{second}")
        self.assertRegex(self.run_ctl("ann", "status"), rf"Warning: +load waits for approval .asked .*; chronosctl run approve {first}\n")
        self.assertIn("waiting for the role operator until", self.run_ctl("ann", "run", "get", first))
        self.assertIn("several runs", self.run_ctl("ann", "run", "approve", "load", code=REFUSED))
        self.assertIn("cancelled: the approval was refused", self.run_ctl("ann", "run", "refuse", first, "--comment", "wrong day"))
        self.assertRegex(self.run_ctl("ann", "run", "get", first), r"Approval +refused by ann at .*: wrong day\n")
        self.assertIn(f"Run of load approved (run id {second})", self.run_ctl("ann", "run", "approve", "load"))

    def test_one_decision_covers_all_hosts(self):
        with Fleet(self.node) as fleet:
            fleet.add("web-1", "web-2")
            fleet.job("all", approval=True)
            fleet.job("one", hosts="web-1", all=False, approval=True)
            refused, *approved = (self.node.trigger(job)["id"] for job in ("all", "all", "all", "one"))
            self.post("ann", f"executions/{refused}/refuse")
            self.assertEqual(fleet.started("all") + fleet.started("one"), [])
            for run in approved:
                self.post("ann", f"executions/{run}/approve")
            self.assertEqual([(self.node.ended(run)["status"], sorted(fleet.started(run))) for run in approved],
                             [("success", ["web-1", "web-2"])] * 2 + [("success", ["web-1"])])


if __name__ == "__main__":
    unittest.main()
