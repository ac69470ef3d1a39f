# ctest: tier=ci
"""Plans: what a set of documents would change, and applying it (docs/guides/files.md)."""
import json
import os
import unittest

from support.world import Node

from support.ctl import DIFFERENT, REFUSED, USAGE
from support.world_cases.plans import ROOT_TOKEN, PlanCase, actions, entry, job

PLAN_DOCUMENTS_MAX, PLAN_BODIES_MAX, SOURCE_NAME_MAX = 100000, 96, 128


def hook(name, token, **fields):
    return job(name, webhook={"url": "http://127.0.0.1:9/", "auth": {"type": "bearer", "token": token}}, **fields)


ALL_KINDS = {"jobs": [job("last", depends_on=["first"], notify=["chat"], env={"A": "${var:HOST}"}), job("first", exclude=["days"], locks=["db"])],
             "calendars": [{"name": "days", "days": ["12-25"]}], "locks": [{"name": "db", "capacity": 2}], "variables": [{"name": "HOST", "value": "db-1"}],
             "notifiers": [{"name": "chat", "command": "true", "tags": {"a": "b"}}], "teams": [{"name": "web", "max_jobs": 2}]}


class WholeSet(PlanCase):
    def test_documents_may_name_each_other(self):
        before = self.audit()
        planned = self.plan(**ALL_KINDS)
        self.assertEqual(list(actions(planned).items()), [(name, "create") for name in ("web", "days", "db", "HOST", "chat", "first", "last")])
        self.assertEqual((self.names(), self.audit()), ([], before))
        applied = self.apply(**ALL_KINDS)
        self.assertEqual((actions(applied), applied["summary"]["done"]), (actions(planned), 7))
        after = self.audit()
        self.assertEqual(len(after), len(before) + 7)
        self.assertEqual((self.apply(**ALL_KINDS)["summary"]["unchanged"], self.audit()), (7, after))

    def test_all_errors_come_before_the_first_write(self):
        jobs = [job("good"), job("bad", schedule="61 * * * *"), job("below", depends_on=["bad"]), job("lost", exclude=["none"]),
                job("a", depends_on=["b"]), job("b", depends_on=["a"]), job("good"), {"command": "true"}]
        plan = self.apply(status=422, jobs=jobs, calendars=[{"name": "days", "days": ["12-25"]}], locks=[{"name": "db", "capacity": 0}])
        self.assertEqual((self.names(), self.names("calendars"), plan["summary"]["done"]), ([], [], 0))
        self.assertEqual(sorted((one["kind"], one["index"]) for one in plan["refused"]), [*(("job", i) for i in range(1, 8)), ("lock", 0)])
        self.assertIn('needs the job \\"bad\\"', json.dumps(entry(plan, "below")))
        self.assertIn("b -> a -> b", json.dumps(entry(plan, "b")))

    def test_a_change_is_checked_against_the_jobs_that_stay(self):
        self.apply(jobs=[job("maker", outputs=["id"]), job("user", depends_on=["maker"], env={"ID": "${output:maker.id}"})])
        self.assertEqual(actions(self.plan(jobs=[job("maker")])), {"maker": "refuse"})
        self.assertEqual(actions(self.plan(jobs=[job("maker", depends_on=["user"])])), {"maker": "refuse"})
        self.apply(jobs=[job("maker", depends_on=["user"]), job("user")])

    def test_a_team_of_the_plan_limits_its_jobs(self):
        jobs = [job(f"j{i}", tags={"team": "web"}) for i in range(3)]
        self.assertEqual(actions(self.apply(status=422, teams=ALL_KINDS["teams"], jobs=jobs))["j2"], "refuse")
        self.apply(teams=ALL_KINDS["teams"], jobs=jobs[:2])
        editor = self.token("ed", "editor")
        self.assertEqual(self.apply(editor, teams=ALL_KINDS["teams"])["summary"]["unchanged"], 1)
        self.assertEqual(actions(self.apply(editor, 422, teams=[{"name": "web", "max_jobs": 9}, {"name": "new"}])), {"web": "refuse", "new": "refuse"})

    def test_a_saved_plan(self):
        self.apply(jobs=[job("a"), job("b"), job("other")], source="git")
        body = {"jobs": [job("a", timeout="5m"), job("other"), job("new")], "source": "git", "prune": True}
        for interfere in (lambda: self.call("PATCH", "jobs/a", {"description": "x"}), lambda: self.call("PATCH", "jobs/b", {"description": "x"}),
                          lambda: self.call("PATCH", "jobs/other", {"description": "x"}), lambda: self.apply(jobs=[job("more")], source="git"),
                          lambda: self.node.create(**job("new", timeout="1m"))):
            stamps = self.plan(**body)["stamps"]
            interfere()
            before = self.audit()
            self.assertEqual(len(self.apply(status=412, stamps=stamps, **body)["refused"]), 1)
            self.assertEqual(self.audit(), before)
        stamps = self.plan(self.token("eye", "viewer"), **body)["stamps"]
        self.node.create(**job("unrelated"))
        self.assertEqual([self.apply(stamps=stamps, **body)["summary"]["done"] for _ in range(2)], [5, 0])

    def test_a_saved_plan_of_a_viewer_overwrites_no_secret_of_an_unchanged_document(self):
        def documents(secret):
            return {"jobs": [hook("a", secret)], "notifiers": [{"name": "chat", "webhook": hook("", secret)["webhook"]}]}
        self.apply(**documents("stored"))
        viewer = self.token("eye", "viewer")
        self.assertEqual(actions(self.apply(stamps=self.plan(viewer, **documents("stored"))["stamps"], **documents("stored"))), {})

        other = documents("other")
        refused = self.apply(status=412, stamps=self.plan(viewer, **other)["stamps"], **other)
        self.assertEqual(actions(refused), {"a": "refuse", "chat": "refuse"})
        for name in "a", "chat":
            self.assertIn("has another secret", entry(refused, name)["problem"]["detail"])
        self.assertEqual(self.apply(stamps=self.plan(**other)["stamps"], **other)["summary"]["done"], 2)

    def test_a_rename_keeps_the_history(self):
        self.apply(jobs=[job("old"), job("child", depends_on=["old"])], source="git")
        identifier, run = self.job("old")["id"], self.node.ended(self.node.trigger("old")["id"])
        body = {"jobs": [job("new", previous_name="old"), job("child", depends_on=["new"])], "source": "git", "prune": True}
        self.assertEqual(actions(self.plan(**body)), {"new": "update"})
        self.assertEqual([self.apply(**body)["summary"]["done"] for _ in range(2)], [1, 0])
        self.assertEqual((self.job("new")["id"], self.job("new")["managed_by"]["source"], self.node.executions("new")[0]["id"]), (identifier, "git", run["id"]))
        self.node.create(**job("old"))
        self.assertEqual(actions(self.plan(**body))["new"], "refuse")

    def test_wrong_requests(self):
        for body, status in (("[]", 400), ('{"jobs": [{}', 400), ('{"jobs": [],}', 400), ('{"jobs": [], "jobs": []}', 400), ({"jobs": 1}, 422), ({"job": []}, 422),
                             ({"prune": True}, 422), ({"revision": "1"}, 422), ({"source": "a b"}, 422), ({"stamps": [1]}, 422),
                             ({"source": "s" * SOURCE_NAME_MAX}, 200), ({"source": "s" * (SOURCE_NAME_MAX + 1)}, 422),
                             ('{"jobs": [' + "1," * PLAN_DOCUMENTS_MAX + "1]}", 413)):
            self.call("POST", "plans:apply", body, status=[status])

    def test_a_plan_may_be_larger_than_other_requests(self):
        with Node("server: {http: {max_body_bytes: 1KiB}}\n") as node:
            body = json.dumps({"jobs": [job(f"j{i}") for i in range(30)]}).ljust(PLAN_BODIES_MAX * 1024)
            self.assertEqual([node.post("/api/v1/plans:apply", text).status for text in (body + " ", body)], [413, 200])
            self.assertEqual(node.post("/api/v1/plans", {"jobs": [job("a", description="x" * 1024)]}).json["refused"][0]["problem"]["status"], 413)


class EqualWrites(PlanCase):
    def test_no_version_and_no_audit_entry(self):
        self.apply(**ALL_KINDS)
        self.call("PATCH", "jobs/first", {"timeout": "5m"})
        self.node.create(**job("off", enabled=False))
        self.node.create(**hook("secret", "s3cr3t"))
        writes = [("PUT", f"{kind}/{one['name']}", one) for kind, documents in ALL_KINDS.items() for one in documents if one["name"] != "first"]
        writes += [("PATCH", "jobs/first", {"timeout": "300s"}), ("PATCH", "jobs/first", {}), ("PUT", "jobs/first", self.job("first")),
                   ("POST", "jobs/first/enable", None), ("POST", "jobs/off/disable", None), ("POST", "jobs/first/rollback/2", None),
                   ("PUT", "jobs/secret", hook("secret", "s3cr3t"))]
        before = self.audit()
        for method, path, body in writes:
            version = self.call("GET", "/".join(path.split("/")[:2]))["version"]
            self.assertEqual((self.call(method, path, body)["version"], self.audit()), (version, before), (method, path))
        self.assertEqual(self.call("PUT", "jobs/secret", hook("secret", "other"))["version"], 2)
        self.assertEqual(actions(self.plan(jobs=[self.job("secret")])), {})
        self.assertEqual(self.call("PUT", "jobs/secret", self.job("secret"))["version"], 2)  # with its mask

    def test_a_repeated_key_does_not_undo_a_later_change(self):
        self.node.create(**job("a"))
        for _ in range(2):
            self.assertEqual(self.node.post("/api/v1/jobs/a/enable", headers={"Idempotency-Key": "one"}).status, 200)
            self.call("POST", "jobs/a/disable")
        self.assertEqual(self.job("a")["version"], 2)


class Large(PlanCase):
    def test_an_apply_lists_no_fields_of_new_jobs_but_keeps_their_warnings(self):
        self.apply(locks=[{"name": "db", "capacity": 1}])
        jobs = [{"name": "nas", "ping": {"every": "1h"}}, job("typo", locks=["bd"]), job("dst", schedule="30 2 * * *", timezone="Europe/Berlin"),
                job("last", depends_on=["a0"]), *(job(f"a{i}", enabled=i > 0) for i in range(100))]
        planned, applied = self.plan(jobs=jobs), self.apply(jobs=jobs)
        for member in "action", "warnings", "new_ping_url":
            self.assertEqual([one.get(member) for one in applied["changes"]], [one.get(member) for one in planned["changes"]])
        self.assertEqual((entry(applied, "typo")["changes"], len(entry(applied, "typo")["warnings"]), entry(applied, "nas")["new_ping_url"]), ([], 1, True))
        self.assertEqual(actions(self.plan(jobs=jobs)), {})


class Viewers(PlanCase):
    def test_a_plan_does_not_depend_on_secrets(self):
        self.apply(jobs=[hook("a", "right")], notifiers=[{"name": "chat", "webhook": hook("", "right")["webhook"]}])
        viewer = self.token("eye", "viewer")

        def guess(token, secret, **more):
            return self.plan(token, jobs=[hook("a", secret, **more)], notifiers=[{"name": "chat", "webhook": hook("", secret)["webhook"]}], show="all")
        for more in ({}, {"timeout": "1m"}, {"timeout": "wrong"}):
            right, wrong = (guess(viewer, secret, **more) for secret in ("right", "wrong"))
            for refused in right["refused"] + wrong["refused"]:
                del refused["problem"]["request_id"]
            self.assertEqual(right, wrong)
            self.assertFalse(right["secrets_compared"])
        self.assertEqual([actions(guess(ROOT_TOKEN, secret)) for secret in ("right", "wrong")], [{}, {"a": "update", "chat": "update"}])
        self.assertNotRegex(json.dumps(guess(ROOT_TOKEN, "wrong")), "right|wrong")
        self.apply(viewer, 403, jobs=[job("b")])
        self.plan(viewer, 403, jobs=[job("b")], show="documents")

    @unittest.skipUnless(os.geteuid() == 0, "a negative nice value needs root")
    def test_it_marks_what_an_editor_may_not_apply(self):
        def documents(secret="right", **changed):
            jobs = [job("root", nice=-1, env={"A": "${var:V}", "DB_PASSWORD": secret}), job("gate", approval={"role": "administrator"}),
                    hook("maker", secret, outputs={"n": "/n"}), job("reader", depends_on=["maker"], nice=-1, env={"N": "${output:maker.n}"})]
            return {"jobs": [{**one, **changed.get(one["name"], {})} for one in jobs], "variables": [{"name": "V", "value": changed.get("V", "1")}],
                    "notifiers": [{"name": "chat", "command": "true", "nice": -1, "env": {"DB_PASSWORD": secret}, **changed.get("chat", {})}], "source": "git"}

        def marked(plan):
            return sorted(one["name"] for one in plan["changes"] if one.get("needs_administrator"))
        self.apply(**documents())
        viewer, editor, before = self.token("eye", "viewer"), self.token("pen", "editor"), self.audit()
        harmless = documents(**{name: {"description": "x"} for name in ("root", "gate", "maker", "chat")})
        pruning = {**documents(), "jobs": [job("new", nice=-1)], "variables": [], "notifiers": [], "prune": True}
        for body, names in ((harmless, []), (documents(V="2"), ["V"]), (documents(maker={"outputs": {"n": "/m"}}), ["maker"]), (pruning, ["gate", "new"]),
                            (documents(root={"command": "id"}, gate={"approval": False}, chat={"command": "id"}), ["chat", "gate", "root"])):
            seen = self.plan(viewer, **body)
            self.assertEqual((marked(seen), actions(seen)), (names, actions(self.plan(**body))))
            self.assertEqual(sorted(one["name"] for one in self.plan(editor, **body)["refused"]), names)
        tagged = {name: {"tags": {"a": "b"}} for name in ("root", "maker", "chat")}
        self.assertEqual(self.plan(viewer, **documents("right", **tagged)), self.plan(viewer, **documents("wrong", **tagged)))
        self.assertEqual(self.audit(), before)

    @unittest.skipUnless(os.geteuid() == 0, "a negative nice value needs root")
    def test_more_marks_than_requests_at_once(self):
        jobs = [job(f"a{i}", nice=-1) for i in range(200)] + [job("last", depends_on=["a199"], nice=-1)]
        plan = self.plan(self.token("eye", "viewer"), jobs=jobs)
        self.assertEqual([(one["action"], one["needs_administrator"]) for one in plan["changes"]], [("create", True)] * 201)

    def test_no_ping_url(self):
        body = {"jobs": [{"name": "nas", "ping": {"every": "1h"}}], "show": "all"}
        key, viewer = self.apply(**body)["changes"][0]["ping_url"].rpartition("/")[2], self.token("eye", "viewer")
        self.assertNotIn(key, json.dumps([self.plan(viewer, **body), self.plan(viewer, jobs=[job("nas")]), self.plan(viewer, jobs=[{**body["jobs"][0], "description": "x"}])]))

    def test_a_scope_sees_and_prunes_only_its_own(self):
        mine = {"team": "a"}
        self.apply(jobs=[job("mine", tags=mine), job("theirs", command="echo private")], variables=[{"name": "V", "value": "private", "tags": {"team": "b"}}], source="git")
        self.call("PATCH", "jobs/theirs", {"description": "private"})
        for role, taken in (("viewer", "create"), ("editor", "refuse")):  # a viewer does not even learn that a name is taken
            token = self.token(role, role, tags=mine)
            plan = self.plan(token, jobs=[job("theirs", tags=mine), job("new", previous_name="theirs2", tags=mine), job("outside")],
                             variables=[{"name": "V", "value": "x"}], source="git", prune=True, show="all")
            self.assertNotIn("private", json.dumps(plan))
            self.assertEqual(actions(plan), {"theirs": taken, "V": taken, "outside": "refuse", "new": "create", "mine": "delete"})
            self.assertEqual(actions(self.plan(token, source="git", prune=True)), {"mine": "delete"})
            self.assertEqual(self.drift(token), [])


class Sources(PlanCase):
    def test_a_source_makes_no_version(self):
        self.apply(**ALL_KINDS)
        before = self.audit()
        for revision in "12":
            self.apply(**ALL_KINDS, source="git", revision=revision)
            for kind, (one, *_) in ALL_KINDS.items():
                stored = self.call("GET", f"{kind}/{one['name']}")
                self.assertEqual((stored["version"], stored["managed_by"]), (1, {"source": "git", "revision": revision, "edited_at": None, "edited_by": None}))
                self.assertEqual(self.call("PUT", f"{kind}/{one['name']}", stored)["version"], 1)
        self.assertEqual((self.audit(), self.drift()), (before, []))
        self.assertIn('from the source "git"', entry(self.plan(**ALL_KINDS, source="other"), "first")["warnings"][0])
        self.apply(**ALL_KINDS, disown=True)
        self.assertEqual(actions(self.plan(source="git", prune=True)), {})

    def test_prune(self):
        self.apply(**ALL_KINDS, source="git")
        self.apply(jobs=[job("foreign")], source="other")
        self.node.create(**job("by-hand", exclude=["days"]))
        self.assertEqual(actions(self.apply(status=422, source="git", prune=True))["days"], "refuse")
        self.assertEqual(len(self.names()), 4)
        self.call("PATCH", "jobs/by-hand", {"exclude": None})
        self.assertEqual(list(actions(self.apply(source="git", prune=True))), ["last", "first", "chat", "HOST", "db", "days"])
        self.assertEqual(actions(self.apply(teams=[{"name": "ops"}], source="git", prune=True)), {"ops": "create", "web": "delete"})
        self.assertEqual(self.names(), ["by-hand", "foreign"])
        self.node.create(**job("first"))
        self.assertNotIn("managed_by", self.job("first"))

    def test_drift(self):
        self.apply(**ALL_KINDS, source="git")
        ana = self.token("ana", "editor")
        self.assertIn('the source "git" manages it', self.call("PATCH", "jobs/first", {"timeout": "2h"}, ana)["warnings"][-1])
        self.assertIn('the source "git" manages it', self.call("PUT", "locks/db", {"capacity": 5}, ana)["warnings"][-1])
        self.node.stop()
        self.node.start()
        self.assertEqual(self.drift(), [("lock", "db", "ana"), ("job", "first", "ana")])
        self.assertRegex(self.out("status"), r"^2 documents differ(?s:.*)first differs from its source: it was edited by ana .* apply of git ")
        self.assertRegex(self.out("job", "get", "first"), r"Managed by +git; edited by ana 2035")
        self.assertRegex(entry(self.apply(**ALL_KINDS, source="git"), "first")["warnings"][-1], "undoes an edit made by ana at 2035-01-01 00:3. UTC")
        self.assertEqual(self.drift(), [])

    def test_a_person_disables_a_job(self):
        self.apply(jobs=[job("a")], source="git")
        self.call("POST", "jobs/a/disable", token=self.token("ana", "operator"))
        self.assertEqual(self.drift(), [])
        for fields in ({}, {"enabled": True}, {"timeout": "5m"}):
            self.assertIn("was disabled by ana", str(entry(self.apply(jobs=[job("a", **fields)], source="git"), "a")["standing_warnings"]))
            self.assertFalse(self.job("a")["enabled"])
        self.assertIn("was disabled by ana", str(entry(self.apply(jobs=[job("a")]), "a")["standing_warnings"]))
        self.assertFalse(self.job("a")["enabled"])

    def test_a_file_disables_a_job(self):
        for fields in ({"enabled": False}, {}, {"enabled": False}, {"enabled": True}):
            self.apply(jobs=[job("a", **fields)], source="git")
            self.assertEqual(self.job("a")["enabled"], fields.get("enabled", True))

    def test_a_file_does_not_take_over_the_decision_of_a_person(self):
        for name, more in (("a", {"source": "git"}), ("b", {})):
            self.apply(jobs=[job(name)], **more)
            self.call("POST", f"jobs/{name}/disable")
            for fields in ({"enabled": False}, {}, {"enabled": False, "description": "new"}, {"enabled": True}):
                self.apply(jobs=[job(name, **fields)], **more)
                self.assertFalse(self.job(name)["enabled"])

    def test_a_job_stops_by_itself(self):
        failing = job("a", schedule="* * * * *", command="false", disable_on_failure=1, retry_policy={"max_attempts": 1})
        self.apply(jobs=[failing], source="git")
        self.node.clock.step(90)
        for more in ({"source": "git"}, {}):
            self.assertEqual((actions(self.apply(jobs=[failing], **more)), self.job("a")["disabled_reason"], self.drift()), ({}, "failures", []))
        self.apply(jobs=[{**failing, "command": "true"}], source="git")
        self.assertTrue(self.job("a")["enabled"])


class Clients(PlanCase):
    def jobs(self, *jobs):
        return self.file("jobs.json", json.dumps(jobs))

    def test_the_text(self):
        self.apply(jobs=[job("edit", command="a\nb\nc", description="old"), job("gone"), job("same")], source="git")
        path = self.jobs(job("edit", command="a\nB\nc", timeout="5m"), job("same"), {"name": "new", "schedule": "@manually", "command": "make"})
        lines = [line for line in self.out("job", "diff", "-f", path, "--source", "git", "--prune", code=DIFFERENT).splitlines() if not line.startswith("    >")]
        self.assertEqual(lines, TEXT.splitlines())

    def test_markdown_keeps_texts_from_becoming_markup(self):
        path = self.jobs(job("a", command="x\n```\n@everyone <img>", ignore_advice=["shell_syntax"]), job("b", **{"<img>@all": 1}))
        text = self.out("job", "diff", "-f", path, "-o", "markdown", code=REFUSED)
        prose = "".join(text.split("\n```")[::2])
        self.assertTrue(text.startswith("### Chronos: 1 with an error, 1 to create\n\n#### Error in job **b**"), text)
        self.assertEqual(text.count("\n```"), 2)
        self.assertNotRegex(prose, r"<img>|@\w")
        many = self.out("job", "diff", "-f", self.jobs(*(job(f"j{i}", command="x" * 900) for i in range(80))), "-o", "markdown", code=DIFFERENT)
        self.assertLess(len(many), 61000)
        self.assertRegex(many, r"And \d+ more")

    def test_fail_on(self):
        self.apply(jobs=[job("a")])
        self.ctl("job", "diff", "-f", self.jobs(job("a", description="x")), "--fail-on", "warning")
        self.call("POST", "jobs/a/disable")
        _, said = self.ctl("job", "apply", "-f", self.jobs(job("a", description="y")), "--fail-on", "warning")
        self.assertIn("was disabled by root at 2035", said)
        path = self.jobs(job("a", on_excluded="next"))  # which has no effect without a calendar
        self.ctl("job", "diff", "-f", path, "--fail-on", "error")
        self.ctl("job", "diff", "-f", path, "--fail-on", "warning", code=REFUSED)
        self.assertIn("nothing was changed", self.err("job", "apply", "-f", path, "--fail-on", "warning", code=REFUSED))
        self.assertEqual((self.job("a")["description"], self.job("a")["enabled"]), ("y", False))
        self.ctl("job", "diff", "-f", path, "--fail-on", "info", code=USAGE)

    def test_a_saved_plan(self):
        saved = str(self.node.work / "plan.json")
        self.ctl("job", "diff", "-f", self.jobs(job("a")), "--source", "git", "--save", saved, code=DIFFERENT)
        self.assertIn('job "a" created', self.out("job", "apply", "--plan", saved))
        self.assertIn('job "a" unchanged', self.out("job", "apply", "--plan", saved))
        self.call("PATCH", "jobs/a", {"description": "x"})
        self.assertIn("the plan is outdated", self.err("job", "apply", "--plan", saved, code=REFUSED))


class Slips(PlanCase):
    """What a review with a viewer's token must not let pass, and what it must not fail for."""

    def setUp(self):
        super().setUp()
        self.viewer = self.token("eye", "viewer")

    def review(self, *jobs, **more):
        return self.plan(self.viewer, jobs=jobs, **{"source": "git", "prune": True, **more})

    def warnings(self, name, *jobs):
        return " | ".join(entry(self.review(*jobs), name).get("warnings", []))

    def diff(self, path, *words, **more):
        return self.ctl("job", "diff", "-f", str(path), "--source", "git", *words, token=self.viewer, **more)

    def test_a_rename_without_previous_name(self):
        sales, other = job("sales", command="make sales"), job("other", command="other")
        self.apply(jobs=[sales, other, hook("call", "right")], source="git")
        self.assertIn("add previous_name: sales", self.warnings("report", {**sales, "name": "report", "schedule": "@daily"}))
        self.assertIn("add previous_name: sales", self.warnings("report", job("report"), other, hook("call", "right")))
        self.assertIn("did you mean previous_name: sales?", self.warnings("report", job("report", previous_name="saels")))
        self.assertEqual(self.warnings("report", job("report")), "")
        self.assertEqual(self.review(job("report", previous_name="sales"))["summary"]["warnings"], 0)
        for guess in ("right", "wrong"):
            self.assertIn("add previous_name: call", self.warnings("ring", hook("ring", guess)))

    def test_a_deletion_says_what_is_lost(self):
        self.apply(jobs=[job(name, schedule="@manually") for name in ("idle", "ran", "stopped", "paused")] +
                   [job("busy", schedule="@manually", command="sleep 600"), job("retired", enabled=False)], source="git")
        for name in ("ran", "busy"):
            self.node.trigger(name)
        self.node.clock.step(1)
        self.call("POST", "jobs/stopped/disable")
        self.ctl("pause", "create", "paused", "--for", "3d", "--comment", "repair")
        for name, said in (("idle", "^$"), ("retired", "^$"), ("ran", "^it last ran at 2035-01-01 .* deletes its history$"), ("busy", "^it has 1 open run$"),
                           ("stopped", "^it was disabled by root .* starts enabled$"), ("paused", "^it is paused")):
            self.assertRegex(self.warnings(name), said)

    def test_only_new_warnings_count(self):
        night = {"schedule": "0 2 31 * *"}
        self.apply(jobs=[job("old", **night), job("day"), job("off")], source="git")
        self.call("POST", "jobs/off/disable")
        plan = self.review(job("old", **night, command="new"), job("day"), job("off", description="new"))
        self.assertEqual(plan["summary"]["warnings"], 0, plan)
        self.assertIn("not every month", entry(plan, "old")["standing_warnings"][0])
        self.assertIn("not every month", self.warnings("day", job("day", **night)))
        self.assertIn("not every month", str(self.call("PATCH", "jobs/day", night)["warnings"]))
        self.assertIn("> As before: not every month", self.diff(self.file("a.json", json.dumps(job("old", **night, command="new"))), "--fail-on", "warning")[0])

    def test_another_owner_is_a_change(self):
        self.apply(jobs=[job("theirs")], source="other")
        self.apply(jobs=[job("by-hand")])
        path = self.file("a.json", json.dumps([job("theirs"), job("by-hand", description="x")]))
        self.assertRegex(self.diff(path, "--fail-on", "warning", code=REFUSED)[0],
                         r"(?s)managed_by: other  ->  git.*from the source .other.*description.*managed_by: .none.  ->  git.*made without a source.*2 to update")
        self.ctl("job", "apply", "-f", path, "--source", "git", "--fail-on", "warning", code=REFUSED)
        self.assertEqual(self.job("theirs")["managed_by"]["source"], "other")
        self.ctl("job", "apply", "-f", path, "--source", "git")
        self.assertEqual((self.job("theirs")["managed_by"]["source"], self.job("theirs")["version"]), ("git", 1))
        self.diff(path)

    def test_the_comment_has_what_is_wrong_with_files(self):
        folder = self.node.work / "jobs"
        folder.mkdir()
        (folder / "a.yaml").write_text(json.dumps(job("a")))
        for name in ("b.yam", "pom.xml", "README.md"):
            (folder / name).write_text("")
        for said in self.diff(folder, "-o", "markdown", code=DIFFERENT):
            self.assertEqual(said.count("is skipped"), 1)
            self.assertRegex(said, r"b\.yam: warning: .*did you mean \.yaml")
        (folder / "c.yaml").write_text("name: c\nschedule: */5 * * * *\n")
        for said in self.diff(folder, "-o", "markdown", code=USAGE) + self.ctl("job", "apply", "-f", str(folder), "-o", "markdown", code=USAGE):
            self.assertIn("c.yaml:2:11: quote the schedule", said)

    def test_what_a_viewer_cannot_check(self):
        documents = {"teams": [{"name": "web", "max_jobs": 2}], "variables": [{"name": "PASS", "value": "one", "secret": False}], "jobs": [hook("call", "one")]}
        self.apply(**documents, source="git")
        documents["teams"][0]["max_jobs"] = 3
        documents["jobs"][0]["description"] = "edited"
        out, err = self.diff(self.file("a.json", json.dumps(documents)), "-o", "markdown", "--save", str(self.node.work / "plan.json"), code=DIFFERENT)
        self.assertRegex(out, r"(?s)team \*\*web.*Only an administrator may apply.*may overwrite those of: job call\.")
        self.assertIn('job "call": the saved plan may overwrite its secret', err)

    def test_an_export_prunes_nothing(self):
        self.apply(**ALL_KINDS, source="git")
        self.diff(self.file("export.yaml", self.out("job", "export")), "--prune")

    def test_a_mistyped_lock(self):
        self.apply(jobs=[job("a", locks=["disk1", "tape"]), job("b", tags={"team": "b"})], locks=[{"name": "db", "capacity": 2}], source="git")
        for lock, said in (("bd", 'locks: "bd" is a new lock; did you mean "db"?'), ("tap", 'locks: "tap" is a new lock; did you mean "tape"?'), ("disk2", ""), ("tape", "")):
            self.assertEqual(self.warnings("b", job("b", locks=[lock])), said)
        self.assertNotIn("tape", str(self.plan(self.token("b", "viewer", tags={"team": "b"}), jobs=[job("b", locks=["tap"], tags={"team": "b"})])))
        path = self.file("a.json", json.dumps({"locks": [{"name": "db", "capacity": 2}], "jobs": [job("a", locks=["bd", "other"])]}))
        self.assertRegex(self.out("validate", path), r'no file has the lock "bd"; did you mean "db"\?\n.* 1 warning')

    def test_messages(self):
        self.assertEqual(self.err("job", "diff", "jobs/", code=REFUSED), "chronosctl: to compare a file with the server: chronosctl job diff -f jobs/\n")
        self.assertIn("this time span is over", self.err("forecast", "--since", "yesterday", code=USAGE))
        self.assertRegex(self.out("validate", self.file("a.yaml", "name: a\nschedule: '@daily'\ncommand:\n"), code=REFUSED), "command: is empty; give it a value\n.* 1 error")


TEXT = """\
~ job "edit" would be updated
    description: old  ->  ""
    config/command:
      - b
      + B
    timeout: never  ->  5m

+ job "new" would be created
    config/command: make
    config/strict: true
    schedule: @manually

- job "gone" would be deleted

Plan: 1 to create, 1 to update, 1 to delete, 1 unchanged.
"""

if __name__ == "__main__":
    unittest.main()
