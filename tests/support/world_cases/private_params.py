"""The part of world/test_private_params.py that other tests use too."""
import json

from support.world_cases.inputs import PRINTS, Case


CHOICES = {"customer": {"choices": ["first-of-y", "second-of-y"], "default": "first-of-y"}}


class Scopes(Case):
    def setUp(self):
        super().setUp()
        for name, scope in (("x", {"name_prefix": "x-"}), ("y", {"name_prefix": "y-"}), ("b", {"tags": {"team": "b"}})):
            self.tokens[name] = self.post("root", "tokens", {"name": name, "role": "editor", **scope})["token"]

    def warnings(self, who, method, path, body):
        return "\n".join(self.must(who, method, path, body).get("warnings", []))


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
        self.make("x-step", "y-first", schedule="@daily", start_when="either", params={"own": "1"})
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
