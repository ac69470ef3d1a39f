"""Parameters between scopes: changes that end an inheritance, what a token sees, and who owns a declaration."""
import json
import unittest

from test_inputs import PRINTS, Case

from harness import Receiver

CHOICES = {"customer": {"choices": ["first-of-y", "second-of-y"], "default": "first-of-y"}}


class Scopes(Case):
    def setUp(self):
        super().setUp()
        for name, scope in (("x", {"name_prefix": "x-"}), ("y", {"name_prefix": "y-"}), ("b", {"tags": {"team": "b"}})):
            self.tokens[name] = self.post("root", "tokens", {"name": name, "role": "editor", **scope})["token"]

    def warnings(self, who, method, path, body):
        return "\n".join(self.must(who, method, path, body).get("warnings", []))


class EndOfInheritance(Scopes):
    def test_a_team_warns_of_the_jobs_that_it_separates(self):
        self.make("first", params={"day": "mon", "region": "eu"}, tags={"site": "s"})
        self.make("middle", "first", tags={"site": "s"})
        self.make("last", "middle", tags={"app": "q", "site": "s"}, env={"R": "${param:region}"})
        self.make("declares", "first", tags={"app": "q", "site": "s"}, params={"day": "x", "region": "x"})
        self.assertEqual(self.warnings("root", "PUT", "teams/q", {"tags": {"site": "s"}}), "")
        for path in ("teams/q?dry_run=true", "teams/q"):
            self.assertRegex(self.warnings("root", "PUT", path, {"tags": {"app": "q"}}), r'\Athe job "last" stops inheriting .* team: day; [^\n]*\Z')
        self.assertEqual(self.warnings("root", "PUT", "teams/q", {"tags": {"app": "q"}, "max_jobs": 5}), "")

    def test_a_team_names_ten_jobs(self):
        self.make("first", params={"day": "mon"})
        for i in range(12):
            self.make(f"q-{i}", "first")
        printed = "".join(self.ctl("team", "set", "q", "--name-prefix", "q-"))
        self.assertEqual((printed.count("stops inheriting"), "2 more jobs stop inheriting" in printed), (10, True), printed)

    def test_a_new_tag_or_name_warns_of_the_jobs_below(self):
        self.must("root", "PUT", "teams/web", {"name_prefix": "web-"})
        self.make("web-first", params={"day": "mon"})
        self.make("web-last", "web-first")
        self.assertIn('"web-last" stops inheriting', self.warnings("eve", "PATCH", "jobs/web-first", {"name": "away"}))
        self.make("first", team="a", params={"day": "mon", "region": "eu"})
        self.make("middle", "first", team="a", params={"region": "us"})
        self.make("last", "middle", team="a")
        self.assertEqual(self.warnings("eve", "PATCH", "jobs/first", {"tags": {"stage": "prod"}}), "")
        moved = self.warnings("eve", "PATCH", "jobs/first", {"tags": {"team": "c"}})
        self.assertRegex(moved, r'"middle" stops .* team: day;.*\n.*"last" stops .* team: day;')
        self.assertEqual(self.warnings("eve", "PATCH", "jobs/first", {"tags": {"team": "d"}}), "")

    def test_jobs_outside_of_the_scope_are_counted(self):
        self.make("y-first", team="a", params={"day": "mon"})
        self.make("x-last", "y-first", team="a")
        self.assertRegex(self.warnings("y", "PATCH", "jobs/y-first", {"tags": {"team": None}}), r"\A1 job stops inheriting [^\n]*\Z")


class Views(Scopes):
    def setUp(self):
        super().setUp()
        self.make("y-first", params=CHOICES)

    def begin(self, job="y-first", customer="second-of-y"):
        return self.post("root", f"jobs/{job}/trigger", {"params": {"customer": customer}})["id"]

    def assert_hidden(self, job, *more):
        runs = self.node.executions(job)
        for path in (f"jobs/{job}?overview=true", f"jobs/{job}/executions", f"jobs/{job}/params", "jobs", "executions", "problems", "approvals",
                     "attention", "rounds?steps=true", "pipelines", *(f"executions/{run['id']}?overview=true" for run in runs),
                     *(f"jobs/{job}/explain?at={run['scheduled_time']}" for run in runs), *more):
            self.assertNotIn("-of-y", json.dumps(self.must("x", "GET", path)), path)

    def test_a_run_gets_more_than_the_token_sees(self):
        self.make("x-own", "y-first", params={"own": "1"})
        self.make("x-step", "x-own", command=PRINTS)
        self.make("x-refers", "y-first", env={"C": "${param:customer}"})
        self.make("x-declares", "y-first", params={"customer": "x"})
        self.make("x-below", "x-declares")
        self.ended_round(self.begin())
        step = self.last("x-step")
        self.assertEqual((step["output"], step["params"]), ("[second-of-y]\n", {"customer": "second-of-y", "own": "1"}))
        seen = {run["job_name"]: run["params"] for run in self.must("x", "GET", "executions")["executions"]}
        self.assertEqual(seen, {"x-own": {"own": "1"}, "x-step": {"own": "1"},
                                **dict.fromkeys(("x-refers", "x-declares", "x-below"), {"customer": "second-of-y"})})
        self.must("root", "PATCH", "jobs/x-own", {"depends_on": None, "schedule": "@manually"})
        self.assertNotIn("-of-y", json.dumps(self.must("x", "GET", "jobs/x-own/executions")))

    def test_a_parameter_that_the_scope_has_removed_stays_in_its_history(self):
        self.make("x-first", params={"old": "1"})
        self.make("x-last", "x-first")
        self.ended_round(self.post("x", "jobs/x-first/trigger")["id"])
        self.must("x", "PATCH", "jobs/x-first", {"params": None})
        self.assertEqual([run["params"] for run in self.must("x", "GET", "executions")["executions"]], [{"old": "1"}] * 2)

    def test_no_view_or_answer_shows_them(self):
        self.make("x-fails", "y-first", command="false", deadline="1s")
        self.make("x-asks", "y-first", approval=True)
        first = self.begin()
        failed = self.last("x-fails")["id"]
        self.node.clock.step(60)
        self.assertIn("second-of-y", json.dumps(self.must("root", "GET", "problems")))
        self.assert_hidden("x-fails", f"rounds/{first}")
        answers = [self.post("x", f"executions/{self.node.await_approvals('x-asks')[0]['id']}/approve")]
        self.ended_round(first)
        for path in (f"executions/{failed}/replay?dry_run=true", "jobs/x-fails/trigger"):
            answers.append(self.post("x", path))
        self.assertNotIn("-of-y", json.dumps(answers))
        self.last("x-fails", 2)
        self.post("root", f"rounds/{first}/retry", {"params": {"customer": "first-of-y"}, "comment": "typo", "force": True})
        self.last("x-fails", 3)
        self.assert_hidden("x-fails", f"rounds/{first}")
        self.assertNotIn("-of-y", json.dumps(self.post("x", f"executions/{failed}/replay")))
        self.assert_hidden("x-asks")

    def test_each_listener_gets_its_own_text(self):
        self.make("x-step", "y-first")
        streams = {}
        for who in ("x", "root"):
            connection = self.node.connect(None)
            connection.request("GET", "/api/v1/events?topic=run&job=x-step", headers={"Authorization": f"Bearer {self.tokens[who]}"})
            streams[who] = connection.getresponse()
            self.addCleanup(streams[who].close)
        self.begin()
        for who, params in (("x", {}), ("root", {"customer": "second-of-y"})):
            run = {"status": None}
            while run["status"] != "success":
                if (line := streams[who].readline()).startswith(b"data: "):
                    run = json.loads(line[6:])
                    self.assertEqual(run["params"], params)

    def test_a_round_that_begins_in_the_scope_hides_the_defaults(self):
        self.make("x-step", "y-first", command="false")
        first = self.ended_round(self.post("x", "jobs/x-step/trigger")["id"])
        self.assertEqual(first["params"], {"customer": "first-of-y"})
        self.assert_hidden("x-step", f"rounds/{first['id']}")
        for path in ("jobs/x-step/retry", f"rounds/{first['id']}/resume"):
            self.assertNotIn("-of-y", json.dumps(self.post("x", path + "?dry_run=true")))

    def test_a_backfill_does_not_show_them(self):
        self.make("x-step", "y-first", schedule="@daily", params={"own": "1"})
        self.post("root", "pauses", {})
        days = {"from": "2020-01-01T00:00:00Z", "to": "2020-01-09T00:00:00Z"}
        begun = self.post("root", "jobs/x-step/backfill", {**days, "params": {"customer": "second-of-y", "own": "2"}})
        self.assertEqual(begun["params"], {"customer": "second-of-y", "own": "2"})
        self.assertEqual(self.must("x", "GET", f"jobs/x-step/backfills/{begun['id']}")["params"], {"own": "2"})
        self.assert_hidden("x-step", "jobs/x-step/backfills")

    def test_a_join_does_not_show_them(self):
        self.make("y-other", params={"customer": "third-of-y"})
        self.make("x-join", "y-first", "y-other")
        for job in ("y-first", "y-other"):
            self.ended_round(self.post("root", f"jobs/{job}/trigger")["id"])
        self.assertIn("third-of-y", self.last("x-join")["error"])
        self.ended_round(self.begin())
        self.assertIn("second-of-y", json.dumps(self.must("root", "GET", "jobs/x-join")["join"]))
        self.assert_hidden("x-join")


class Messages(Scopes):
    def test_a_notifier_shows_what_a_token_with_its_tags_sees(self):
        own = {"tags": {"site": "x"}}
        self.make("first", params={**CHOICES, "day": "mon"})
        self.make("other", params={"customer": "third-of-y"})
        self.make("fails", "first", command="false", **own)
        self.make("asks", "first", approval=True, env={"D": "${param:day}"}, **own)
        self.make("join", "first", "other", **own)
        with Receiver() as of_x, Receiver() as shared:
            for name, hook, more in (("of-x", of_x, own), ("shared", shared, {})):
                self.must("root", "PUT", f"notifiers/{name}", {"webhook": hook.url, "group_wait": "0s", **more})
            self.post("root", "jobs/other/trigger")
            for customer in ("second-of-y", "first-of-y"):
                self.post("root", "jobs/first/trigger", {"params": {"customer": customer}})
                self.node.clock.step(5)
            hidden, whole = (b"".join(body for *_, body in hook.received).decode() for hook in (of_x, shared))
        for text in ("fails (customer=second-of-y) failed", "param customer=second-of-y", "third-of-y"):
            self.assertIn(text, whole)
        for text in ("fails failed", "param customer=(hidden)", "param day=mon", '"join"'):
            self.assertIn(text, hidden)
        self.assertNotIn("-of-y", hidden)


class Declarations(Scopes):
    def setUp(self):
        super().setUp()
        self.make("export", team="b", params=CHOICES)
        self.make("after", "export", team="a")
        self.must("a", "PATCH", "jobs/after", {"env": {"X": "${param:customer}"}})

    def test_a_reference_shows_no_rules_and_no_default(self):
        self.assertEqual(self.must("a", "GET", "jobs/after/params")["params"], {"customer": {"type": "text", "job": None}})
        self.assertIn("second-of-y", json.dumps(self.must("root", "GET", "jobs/after/params")))
        self.must("a", "PATCH", "jobs/after", {"command": "false"})
        self.node.ended(self.post("a", "jobs/after/trigger")["id"])
        for path, more in (("trigger", {}), ("retry", {"comment": "typo"})):
            refusal = self.ask("a", "POST", f"jobs/after/{path}", {"params": {"CUSTOMER": "x"}, **more})
            self.problem(refusal, 422, "INVALID", "outside of your scope")
            self.assertNotIn("-of-y", json.dumps(refusal.json))

    def test_the_owner_can_remove_it(self):
        self.assertEqual(self.ask("eve", "PATCH", "jobs/export", {"params": None}).status, 422)  # she can change both jobs
        self.assertIn('a job outside of your scope uses the parameter "customer"', self.warnings("b", "PATCH", "jobs/export", {"params": None}))
        self.post("b", "jobs/export/trigger")
        self.assertEqual(self.last("after")["status"], "failed")
        self.assertRegex(self.must("a", "GET", "problems")["problems"][0]["cause"], "customer.* has no value")

    def test_a_job_of_the_owner_still_holds_it(self):
        self.make("own", "after", team="b", env={"X": "${param:customer}"})
        self.assertIn('"own" uses the parameter', self.ask("b", "PATCH", "jobs/export", {"params": None}).json["detail"])


if __name__ == "__main__":
    unittest.main()
