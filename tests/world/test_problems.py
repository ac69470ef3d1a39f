# ctest: tier=ci
"""The list of problems, case by case: what opens one, what covers it, and what notifiers hear. test_work.py has the law behind them."""
import json
import unittest

from support.world import Fleet, Node, listens

from support.harness import wait_for
from support.world_cases.problems import HOUR_S, MINUTE_S, ONCE, Case


class Values(Case):
    def test_a_success_covers_only_its_own_values(self):
        self.job("dump", params={"who": "eu"})
        self.job("load", depends_on=["dump"])
        self.fails("wus")
        self.trigger("dump", who="us")
        self.trigger("dump")
        self.assertEqual(self.problems("job_name", "params", "blocks", "output"), [("dump", {"who": "us"}, ["load"], "broken wus")])
        self.assertEqual((self.health("dump"), self.health("load"), self.told()), ("failing", "blocked", ["failed who=us"]))
        self.fails()
        self.trigger("dump", who="us")
        self.assertEqual((self.problems(), self.health("load"), self.told()), ([], "ok", ["failed who=us", "recovered who=us"]))

    def test_a_late_success_covers_a_failure_but_no_later_miss(self):
        self.job("a", "sleep 100;", schedule="40 * * * *", missed_run_policy="ignore", on_node_loss="retry")
        self.fails("a")
        self.trigger("a")
        self.node.clock.step(110)
        self.fails()
        self.trigger("a")
        self.node.stop()
        self.node.clock.step(10 * MINUTE_S)
        self.node.start()
        self.node.clock.step(10)
        self.assertEqual(self.problems("health", "count"), [("failing", 2)])
        self.node.clock.step(110)
        self.assertEqual(self.problems("health", "count"), [("missed", 1)])
        self.assertEqual(self.told()[-1], "missed")

    def test_a_value_that_is_not_distinct_tells_nothing_apart(self):
        self.job("deploy", params={"who": {"distinct": False}})
        self.fails("wv1")
        self.trigger("deploy", who="v1")
        self.assertEqual(self.problems("params"), [({},)])
        self.trigger("deploy", who="v2")
        self.assertEqual(self.problems(), [])

    def test_a_config_of_its_own_covers_nothing_else(self):
        self.job("a")
        self.fails("a")
        self.trigger("a")
        self.api("POST", "/jobs/a/trigger", {"config": {"command": "true"}})
        self.assertEqual(self.health("a"), "failing")

    def test_other_values_wait_under_each_policy(self):
        for policy in ("forbid", "queue", "replace"):
            with self.subTest(policy):
                self.job(policy, "sleep 10;", params={"who": "eu"}, concurrency=policy)
                runs = [self.trigger(policy, who=who) for who in ("eu", "us", "ap")]
                self.node.clock.step(MINUTE_S)
                self.assertEqual([self.node.execution(run)["status"] for run in runs], ["success"] * 3)

    def test_equal_values_overlap(self):
        self.job("a", "sleep 10;", params={"who": "eu"})
        runs = [self.trigger("a", who="us") for _ in range(2)]
        self.assertEqual((self.node.execution(runs[1])["reason"], self.problems()), ("overlap", []))

    def test_many_customers_are_one_alert_and_the_last_ones_one_problem(self):
        self.job("bill", params=["who"], concurrency="allow")
        self.fails("bill")
        for number in range(1003):
            self.api("POST", "/jobs/bill/trigger", {"params": {"who": str(number)}})
        self.node.clock.step(5)
        page = self.api("GET", "/problems?limit=1000")
        rest = self.api("GET", f"/problems?cursor={page['next_cursor']}")["problems"]
        self.assertEqual((page["total"], [(one["kind"], one["count"]) for one in rest]), (1001, [("rest", 3)]))
        self.assertEqual((len(self.events()), len({event["alert_key"] for event in self.events()})), (11, 1))
        self.node.clock.step(HOUR_S)
        self.assertEqual([event["problems"] for event in self.events()[11:]], [1001])


class Steps(Case):
    def test_a_step_that_a_resume_skips_keeps_its_problem(self):
        self.job("a")
        self.job("b", depends_on=["a"])
        self.fails("a")
        failed = self.trigger("a")
        self.fails()
        self.api("POST", "/pauses", {"jobs": ["b"], "reason": "work"})
        self.api("POST", f"/rounds/{failed}/resume")
        self.node.clock.step(1)
        self.assertEqual(self.problems("job_name", "cause"), [("b", "skipped, because it was paused when its round went on")])

    def test_a_refusal_ends_the_work_below_it(self):
        self.job("a")
        self.job("b", depends_on=["a"], approval=True)
        self.job("c", depends_on=["b"])
        self.fails("a")
        failed = self.trigger("a")
        self.fails()
        self.api("POST", f"/rounds/{failed}/resume")
        self.node.clock.step(1)
        self.api("POST", f"/executions/{self.node.executions('b')[0]['id']}/refuse")
        self.node.clock.step(1)
        self.assertEqual(self.problems(), [])


class Times(Case):
    def test_a_later_success_covers_and_says_what_was_not_repeated(self):
        self.job("nightly", schedule="@hourly")
        self.fails("nightly")
        self.node.clock.step(2 * HOUR_S)
        self.assertEqual(self.problems("kind", "count"), [("work", 2)])
        self.fails()
        self.node.clock.step(HOUR_S)
        self.assertEqual([(event["event"], event.get("not_repeated")) for event in self.events()], [("failed", None), ("recovered", 2)])

    def test_every_run_counts(self):
        self.job("a", schedule="@hourly", every_run_counts=True, missed_run_policy="ignore")
        self.fails("a")
        self.node.clock.step(HOUR_S)
        self.fails()
        self.node.clock.set(self.node.clock.now() + 3 * HOUR_S)
        self.node.clock.step(HOUR_S)
        self.assertEqual(self.problems("kind", "count"), [("times", 4)])
        self.api("POST", "/jobs/a/backfill", {"from": "2035-01-01T02:30:00Z", "to": "2035-01-01T05:30:00Z"})
        self.node.clock.step(5)
        self.assertEqual(self.problems("count"), [(2,)])
        self.api("POST", "/jobs/a/backfill", {"from": "2035-01-01T00:30:00Z", "to": "2035-01-01T05:30:00Z"})
        self.node.clock.step(5)
        self.assertEqual((self.problems(), self.told()[-1]), ([], "recovered"))

    def test_a_backfill_is_one_problem(self):
        self.job("a", schedule="0 2 * * *")
        self.fails("2034-12-28", "2034-12-30")
        self.api("POST", "/jobs/a/backfill", {"from": "2034-12-26T00:00:00Z", "to": "2034-12-31T00:00:00Z"})
        self.node.clock.step(2 * HOUR_S)
        self.assertRegex(self.problems()[0]["cause"], "^2 of 5 backfilled times are not done")
        self.assertEqual(self.told()[0], "failed due 2034-12-28 02:00:00 UTC")

    def test_three_replaced_runs_in_a_row(self):
        self.job("hangs", "sleep 1000;", schedule="* * * * *", concurrency="replace")
        self.node.clock.step(3 * MINUTE_S + 30)
        self.assertEqual(self.problems(), [])
        self.node.clock.step(MINUTE_S)
        self.assertEqual((self.health("hangs"), self.told()), ("failing", ["failed"]))


class Calls(Case):
    def call(self, key, who):
        self.api("POST", "/jobs/a/calls", {"key": key, "params": {"who": who}})
        self.node.clock.step(1)

    def test_failures_after_a_success_are_told_at_once_and_then_each_hour(self):
        self.job("a", params=["who"])
        self.fails("wbad")
        for key, who in enumerate(["bad", "bad", "good", "bad", "good", "bad"]):
            self.call(f"k{key}", who)
        self.assertEqual((self.problems("kind", "count"), len(self.events())), ([("calls", 4)], 2))
        self.node.clock.step(HOUR_S)
        self.assertEqual([event["failed_calls"] for event in self.events()[1:]], [3, 4])

    def test_a_repeated_call_stays_until_it_has_succeeded_and_a_dismissed_one_stays_out(self):
        self.job("a", "sleep 10;", params=["who"])
        self.fails("a")
        for key in ("dismissed", "repeated"):
            for problem in self.problems():
                self.dismiss(problem)
            self.call(key, key)
            self.node.clock.step(15)
        self.fails()
        self.assertEqual(self.api("POST", "/jobs/a/retry")["call_keys"], ["repeated"])
        self.assertEqual(self.problems("count"), [(1,)])
        self.api("POST", "/jobs/a/retry", status=409)
        self.node.clock.step(15)
        self.assertEqual((self.problems(), self.api("GET", "/jobs/a")["call_counts"]["failed"]), ([], 1))

    def test_a_success_covers_its_key(self):
        self.job("a", params=["who"])
        self.fails("wbad")
        self.call("one", "bad")
        self.call("two", "good")
        self.assertEqual(self.health("a"), "failing")
        self.call("one", "good")
        self.assertEqual((self.problems(), self.api("GET", "/jobs/a/calls?status=failed")["calls"]), ([], []))


class Hosts(Case):
    def setUp(self):
        super().setUp()
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add("web-1", "web-2")
        self.job("a", params={"who": "eu"}, placement={"hosts": ["web-*"], "all": True})

    def test_a_drained_host_still_lacks_the_work(self):
        for params in ({}, {"who": "us"}):
            with self.subTest(params):
                self.fails("web-2")
                self.trigger("a", **params)
                self.fails()
                self.api("PATCH", "/hosts/web-2", {"draining": True})
                self.trigger("a", **params)
                self.assertEqual(self.problems("hosts", "params", "output"), [(["web-2"], params, "broken web-2")])
                self.api("PATCH", "/hosts/web-2", {"draining": False})
                self.trigger("a", **params)
                self.assertEqual(self.problems(), [])

    def test_a_host_that_leaves_takes_its_problem_along(self):
        self.fails("web-1", "web-2")
        self.trigger("a", who="us")
        self.api("PATCH", "/jobs/a", {"placement": {"hosts": ["web-2"], "all": True}})
        self.assertEqual(self.problems("hosts"), [(["web-2"],)])
        self.node.delete("/api/v1/hosts/web-2")
        self.assertEqual(([kind for kind, in self.problems("kind") if kind != "held"], self.told()[:2]), ([], ["failed who=us", "recovered who=us"]))

    def test_hosts_that_leave_with_their_token_take_their_problems_along(self):
        self.fleet.add("web-3", "web-4", name="few")
        self.fleet.add("web-5", "web-6", name="rest")
        self.job("each", every_run_counts=True, schedule="* * * * *", placement={"hosts": ["web-*"], "all": True})
        self.fails("web-3", "web-4", "web-5", "web-6")
        self.node.clock.step(MINUTE_S)
        self.trigger("a")
        self.fails()
        self.assertEqual(sorted(self.problems("job_name", "kind")), [("a", "work"), ("each", "times")])

        self.api("DELETE", "/host-tokens/few?remove_hosts=true")
        self.node.clock.step(2)
        self.assertEqual(sorted(self.problems("job_name", "kind")), [("a", "work"), ("each", "times")])
        self.assertEqual(self.api("GET", "/problems?job=a")["problems"][0]["hosts"], ["web-5", "web-6"])

        self.api("DELETE", "/host-tokens/rest?remove_hosts=true")
        self.node.clock.step(2)
        self.assertEqual(self.problems(), [])
        self.assertEqual(sorted(event["job"] for event in self.events() if event["event"] == "recovered"), ["a", "each"])

    def test_a_host_that_has_joined_writes_no_further_entry(self):
        self.fleet.add("web-3")
        self.node.clock.step(5)
        index = self.node.metric("chronos_raft_commit_index")
        self.node.clock.step(5 * MINUTE_S)
        self.assertEqual(self.node.metric("chronos_raft_commit_index"), index)

    def test_lost_hosts_are_one_problem(self):
        for agent in self.fleet.agents.values():
            agent.stop()
        lost = wait_for(lambda: [one for one in self.problems() if one["kind"] == "hosts_lost"], "the loss")
        self.assertEqual([one["hosts"] for one in lost], [["web-1", "web-2"]])
        self.dismiss(lost[0])
        self.node.clock.step(MINUTE_S)
        self.assertNotIn(("hosts_lost",), self.problems("kind"))
        self.assertEqual([told for told in self.told() if told.startswith("hosts")], ["hosts_lost", "hosts_back"])


class Lasting(Case):
    def test_a_disable_ends_the_alert_of_a_held_or_silent_job(self):
        self.notifier("all", on=["held", "silent", "recovered"])
        self.job("held", placement={"hosts": ["web-1"]})
        self.job("silent", max_silence="1m")
        self.node.clock.step(5 * MINUTE_S)
        for job in ("held", "silent"):
            self.api("POST", f"/jobs/{job}/disable")
        self.node.clock.step(5 * MINUTE_S)
        self.assertEqual((self.told("all"), self.problems()), (["held", "silent", "recovered", "recovered"], []))
        self.assertIn("a person has disabled the job", self.events("all")[-1]["summary"])
        self.api("POST", "/jobs/held/enable")
        self.assertEqual(self.told("all")[4:], ["held"])

    def slow_runs(self, count, seconds=20):
        for _ in range(count):
            self.trigger("a", seconds=str(seconds))
            self.node.clock.step(seconds + 1)

    def make_always_slow(self):
        self.job("a", before="sleep $CHRONOS_PARAM_SECONDS;", params={"seconds": {"default": "0", "distinct": False}}, warn_after="10s")
        self.slow_runs(6)
        self.assertEqual([event["event"] for event in self.events()], ["running_too_long", "recovered"] * 2 + ["running_too_long"])
        self.assertEqual((self.problems("kind", "cause"), self.health("a")), ([("slow", "its last 3 successes took longer than warn_after")], "ok"))

    def test_a_job_that_is_always_slow_keeps_its_alert_until_a_run_is_in_time(self):
        self.make_always_slow()
        self.api("PATCH", "/jobs/a", {"warn_after": "15s"})
        self.assertEqual(self.problems("kind"), [("slow",)])
        self.slow_runs(1, seconds=1)
        self.assertEqual((self.told()[5:], self.problems()), (["recovered"], []))

    def test_calls_that_are_always_slow(self):
        self.job("a", before="sleep $CHRONOS_PARAM_SECONDS;", params={"seconds": "0"}, warn_after="10s")
        for seconds, problems in ((20, 0), (20, 0), (20, 1), (20, 1), (1, 0)):
            self.api("POST", "/jobs/a/calls", {"params": {"seconds": str(seconds)}})
            self.node.clock.step(30)
            self.assertEqual(len(self.problems()), problems)

    def test_a_higher_warn_after_ends_that_alert(self):
        self.make_always_slow()
        self.api("PATCH", "/jobs/a", {"warn_after": "30s"})
        self.assertEqual((self.told()[5:], self.problems()), (["recovered"], []))

    def test_its_dismissal_holds_for_further_slow_runs(self):
        self.make_always_slow()
        self.dismiss(*self.problems())
        self.slow_runs(2)
        self.assertEqual((self.told()[5:], self.problems()), (["recovered"], []))


class Dismissal(Case):
    def test_it_closes_the_blocked_steps_and_new_work_opens_a_new_problem(self):
        self.job("a")
        self.job("b", depends_on=["a"])
        self.fails("a")
        self.trigger("a")
        first, = self.problems()
        self.api("POST", f"/problems/{first['id']}/dismiss", {"comment": " "}, status=422)
        self.assertEqual(self.dismiss(first)["remaining"], 0)
        self.assertEqual((self.problems(), self.health("a"), self.health("b")), ([], "ok", "ok"))
        self.assertIn("has dismissed the problem: known", self.events()[-1]["summary"])
        self.assertIn('"known"', json.dumps(self.api("GET", "/audit?action=problem.dismiss")))
        self.api("GET", f"/problems/{first['id']}", status=404)
        self.trigger("a")
        self.assertNotEqual(self.problems("id"), [(first["id"],)])
        self.assertEqual(self.told(), ["failed", "recovered", "failed"])

    def test_a_condition_stays_dismissed_until_it_has_ended(self):
        self.job("a", max_silence="1m")
        self.node.clock.step(2 * MINUTE_S)
        self.dismiss(self.problems()[0])
        self.node.clock.step(10 * MINUTE_S)
        self.assertEqual((self.problems(), self.told()), ([], ["silent", "recovered"]))
        self.trigger("a")
        self.node.clock.step(2 * MINUTE_S)
        self.assertEqual(self.problems("kind"), [("silent",)])

    def test_a_job_that_disabled_itself_is_a_problem_until_it_is_enabled(self):
        self.job("a", disable_on_failure=1)
        self.fails("a")
        self.trigger("a")
        self.assertEqual(self.problems("kind"), [("work",)])
        self.fails()
        self.trigger("a")
        self.assertEqual((self.problems("kind"), self.told()), ([("stopped",)], ["failed", "failed"]))
        self.api("POST", "/jobs/a/enable")
        self.assertEqual((self.problems(), self.told()[2:]), ([], ["recovered"]))

    def test_an_alert_is_open_while_its_notifier_reports_a_problem(self):
        self.notifier("pager", on=["failed", "recovered"])
        self.job("a", params={"who": "eu"}, placement={"tags": {"no": "such"}})
        self.api("PATCH", "/jobs/a", {"placement": "any", "max_silence": "1m"})
        self.fails("wus")
        self.trigger("a", who="us")
        self.node.clock.step(2 * MINUTE_S)
        self.dismiss(next(one for one in self.problems() if one["kind"] == "work"))
        self.assertEqual((self.told("pager")[-1], self.told()[-1]), ("recovered who=us", "silent"))


class Scopes(unittest.TestCase):
    def test_a_team_sees_and_dismisses_only_its_own(self):
        with Node(listens()).require_token("root-" + "x" * 32) as node:
            def ask(role, method, path, body=None):
                return node.request(method, "/api/v1" + path, body, headers={"Authorization": f"Bearer {tokens[role]}"})
            tokens = {role: node.post("/api/v1/tokens", {"name": role, "role": role, "tags": {"team": "b"}}).json["token"] for role in ("viewer", "operator")}
            node.create(name="first", schedule="@manually", command="false", retry_policy=ONCE, tags={"team": "a"})
            node.create(name="second", depends_on=["first"], command="true", tags={"team": "b"})
            node.trigger("first")
            node.clock.step(1)
            (cause,), (effect,) = node.get("/api/v1/problems").json["problems"], ask("viewer", "GET", "/problems").json["problems"]
            self.assertEqual((cause["job_name"], effect["job_name"], effect["health"]), ("first", "second", "blocked"))
            body = {"comment": "known"}
            tries = [("operator", "GET", f"/problems/{cause['id']}"), ("operator", "GET", "/problems?job=first"),
                     ("operator", "POST", f"/problems/{cause['id']}/dismiss", body), ("viewer", "POST", f"/problems/{effect['id']}/dismiss", body),
                     ("operator", "POST", f"/problems/{effect['id']}/dismiss", body)]
            self.assertEqual([ask(*one).status for one in tries], [404, 404, 404, 403, 200])
            self.assertEqual([(one["id"], one["blocks"]) for one in node.get("/api/v1/problems").json["problems"]], [(cause["id"], [])])

    def test_a_team_sees_its_own_lost_hosts(self):
        with Node(listens()).require_token("root-" + "x" * 32) as node, Fleet(node) as fleet:
            def ask(team, method, path, body=None):
                return node.request(method, "/api/v1" + path, body, headers={"Authorization": f"Bearer {tokens[team]}"})
            tokens = {team: node.post("/api/v1/tokens", {"name": team, "role": "operator", "tags": {"team": team}}).json["token"] for team in "ab"}
            fleet.add("a-1", "a-2", **{"for": {"team": "a"}})
            fleet.add("b-1", **{"for": {"team": "b"}})
            fleet.add("other")
            for name in ("a-1", "other"):
                fleet.agents[name].stop()
            lost, = wait_for(lambda: node.get("/api/v1/problems").json["problems"], "the loss")
            own, = ask("a", "GET", "/problems").json["problems"]
            self.assertEqual([(one["id"], one["subject"], one["cause"], one["hosts"]) for one in (lost, own)],
                             [(lost["id"], "a-1, other", "2 hosts are lost", ["a-1", "other"]), (lost["id"], "a-1", "1 host is lost", ["a-1"])])
            self.assertEqual([ask(team, "GET", "/attention").json["counts"]["problems"] for team in "ab"], [1, 0])
            self.assertEqual([ask(team, "GET", f"/problems/{lost['id']}").status for team in "ab"], [200, 404])
            self.assertEqual(ask("a", "POST", f"/problems/{lost['id']}/dismiss", {"comment": "known"}).status, 403)


if __name__ == "__main__":
    unittest.main()
