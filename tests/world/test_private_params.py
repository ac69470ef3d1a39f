# ctest: tier=main
"""Parameters between scopes: changes that end an inheritance, what a token sees, and who owns a declaration."""
import json
import unittest


from support.harness import Receiver
from support.world_cases.private_params import CHOICES, Scopes
from support.world_cases.private_params import Views  # noqa: F401 (these cases run here)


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
