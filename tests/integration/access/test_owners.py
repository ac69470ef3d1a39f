# ctest: tier=ci once
"""Calendars, locks, notifiers and variables with tags: who manages them, and which jobs may name them."""
import base64
import json
import os
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.ctl import DIFFERENT, NOT_FOUND, REFUSED, USAGE, CtlCase
from support.harness import Receiver, wait_for
from support.cases.owners import ROOT_TOKEN, guarded

A, B, PROD = {"team": "a"}, {"team": "b"}, {"stage": "prod"}
NOTIFIERS_MAX, SCOPE_SHARES, NOTIFIER_USERS_CHECKED_MAX, SCOPE_TAGS_MAX = 100, 10, 100, 512
# A document, a change of it, and the fields of a job that names the resource "it".
KINDS = {"notifiers": ({"command": "true"}, {"description": "other"}, {"notify": ["it"]}),
         "calendars": ({"days": ["12-25"]}, {"days": ["12-26"]}, {"exclude": ["it"]}),
         "locks": ({"capacity": 2}, {"capacity": 3}, {"locks": ["it"]}),
         "variables": ({"value": "one"}, {"value": "two"}, {"env": {"IT": "${var:it}"}})}
READS = {"command": 'echo "$IT"', "env": {"IT": "${var:it}"}}


def job(name, tags, **more):
    return {"name": name, "schedule": "@manually", "command": "true", "tags": tags, **more}


class Owners(CtlCase):
    @classmethod
    def setUpClass(cls):
        cls.node = guarded().start()
        cls.server = f"127.0.0.1:{cls.node.port}"
        cls.tokens = {"root": ROOT_TOKEN}
        for name, scope in (("a", {"tags": A}), ("b", {"tags": B}), ("a-prod", {"tags": {**A, **PROD}}), ("all", {}),
                            ("prefix", {"name_prefix": "a-"}), ("viewer", {"tags": A, "role": "viewer"})):
            cls.tokens[name] = cls.node.post("/api/v1/tokens", {"name": name, "role": "editor", **scope}).json["token"]

    def tearDown(self):
        super().tearDown()
        for kind in (*KINDS, "teams"):
            for one in self.ask("root", "GET", f"{kind}?limit=1000", 200)[kind]:
                self.node.delete(f"/api/v1/{kind}/{one['name']}")

    def send(self, who, method, path, body=None):
        return self.node.request(method, f"/api/v1/{path}", body, {"Authorization": f"Bearer {self.tokens[who]}"})

    def ask(self, who, method, path, status, body=None, says=""):
        answer = self.send(who, method, path, body)
        self.assertEqual(answer.status, status, (who, method, path, answer))
        document = answer.json if answer.body else {}
        self.assertIn(says, document.get("detail", ""))
        return document

    def by(self, who, *words, **more):
        return self.ctl(*words, environment={"CHRONOS_TOKEN": self.tokens[who]}, **more)

    def run_of(self, name, **body):
        return self.node.ended(self.node.trigger(name, **body)["id"])

    # --- who manages them ---

    def test_an_editor_manages_those_of_his_scope(self):
        for kind, (document, change, _) in KINDS.items():
            path = f"{kind}/it"
            self.assertEqual(self.ask("a", "PUT", path, 201, document)["tags"], A)
            self.assertEqual(self.ask("a", "PUT", path, 200, {**document, **change})["tags"], A)
            for tags in ({}, B):
                self.ask("a", "PUT", path, 403, {**document, "tags": tags}, "give it the tags team=a")
            self.ask("viewer", "PUT", path, 403, document, "role")
            self.ask("a-prod", "GET", path, 200)
            self.ask("a-prod", "PUT", path, 403, {**document, "tags": {**A, **PROD}}, "cannot change")
            self.ask("a-prod", "DELETE", path, 403)
            for other in ("b", "prefix"):
                self.ask(other, "GET", path, 404)
                self.ask(other, "DELETE", path, 404)
                self.assertEqual(self.ask(other, "GET", kind, 200)[kind], [])
            self.ask("b", "PUT", path, 409, document, "choose another name")
            self.ask("prefix", "PUT", f"{kind}/other", 403, document, "name prefix")
            self.ask("a", "PUT", path, 200, {**document, "tags": {**A, **PROD}})
            self.ask("a-prod", "DELETE", path, 204)

    def test_shared_ones_can_be_read_and_repeated(self):
        for kind, (document, change, uses) in KINDS.items():
            path = f"{kind}/it"
            self.assertFalse(self.ask("root", "PUT", path, 201, document).get("tags"))
            for who in ("a", "prefix"):
                self.assertEqual(self.ask(who, "PUT", path, 200, document)["version"], 1)
                for body in ({**document, **change}, {**document, "tags": A}, {"unknown": 1}):
                    self.ask(who, "PUT", path, 403, body, "cannot change")
                self.ask(who, "DELETE", path, 403)
            self.assertEqual(self.ask("a", "GET", path, 200)["version"], 1)
            self.ask("a", "POST", "jobs", 201, job(kind, A, **uses))

    def test_a_request_without_tags_keeps_them(self):
        for kind in ("calendars", "locks", "variables"):
            document, change, _ = KINDS[kind]
            self.ask("root", "PUT", f"{kind}/it", 201, {**document, "tags": {"year": 2027}})
            self.assertEqual(self.ask("root", "PUT", f"{kind}/it", 200, change)["tags"], {"year": "2027"})
            for tags in (["a"], {"a b": "c"}, {key: "x" * (SCOPE_TAGS_MAX // 3) for key in "abc"}):
                self.ask("root", "PUT", f"{kind}/it", 422, {**document, "tags": tags}, "tags")
            self.assertNotIn("tags", self.ask("root", "PUT", f"{kind}/it", 200, {**document, "tags": {}}))

    def test_cursors_name_nothing_of_others(self):
        for name in ("a1", "b1", "b2", "c1", "d1"):
            self.ask("root", "PUT", f"variables/{name}", 201, {"value": "", "tags": B if name[0] in "bd" else A})
        first = self.ask("a", "GET", "variables?limit=1", 200)
        self.assertTrue(base64.urlsafe_b64decode(first["next_cursor"] + "==").endswith(b"c1"))
        second = self.ask("a", "GET", f"variables?limit=1&cursor={first['next_cursor']}", 200)
        self.assertEqual(([one["name"] for one in second["variables"]], second["next_cursor"]), (["c1"], None))

    def test_a_scope_gets_its_share_of_a_limit(self):
        share, document = NOTIFIERS_MAX // SCOPE_SHARES, KINDS["notifiers"][0]
        self.ask("root", "PUT", "teams/a", 201, {})

        def create(who, names):
            with ThreadPoolExecutor(12) as pool:
                return list(pool.map(lambda name: self.send(who, "PUT", f"notifiers/{who}{name}", document).status, names))
        made = create("a", range(3 * share)).count(201)
        self.assertLessEqual(made, share)
        for name in range(made, share):
            self.ask("a", "PUT", f"notifiers/later{name}", 201, document)
        for who in ("a", "a-prod"):
            self.ask(who, "PUT", "notifiers/more", 429, document, f"has its {share} notifiers")
        self.ask("b", "PUT", "notifiers/b", 201, document)
        self.assertEqual(set(create("all", range(NOTIFIERS_MAX - 2 * share - 1))), {201})
        self.ask("b", "PUT", "notifiers/more", 429, document, f"the last {share}")
        self.ask("all", "PUT", "notifiers/more", 201, document)

    # --- which jobs may name them ---

    def test_only_jobs_with_the_tags_name_them(self):
        for kind, (document, _, uses) in KINDS.items():
            self.ask("b", "PUT", f"{kind}/it", 201, document)
            self.ask("a", "POST", "jobs", 422, job("a", A, **uses), "choose another name" if kind == "locks" else "there is no")
            self.ask("root", "POST", "jobs", 422, job("a", A, **uses), "serves only jobs with the tags team=b")
            self.ask("b", "POST", "jobs", 201, job("b", B, **uses))
            self.ask("root", "PATCH", "jobs/b", 422, {"tags": A}, "serves only jobs with the tags team=b")
            self.ask("root", "PUT", f"{kind}/it", 409, {**document, "tags": A}, "change them first: b")
            self.ask("b", "PUT", f"{kind}/it?dry_run=true", 409, {**document, "tags": {**B, **PROD}}, "change them first: b")
            self.ask("b", "DELETE", "jobs/b", 204)
            self.ask("b", "DELETE", f"{kind}/it", 204)

    def test_a_further_tag_reaches_nothing(self):
        for kind, (document, _, uses) in KINDS.items():
            self.ask("root", "PUT", f"{kind}/it", 201, {**document, "tags": PROD})
            self.ask("a", "POST", "jobs", 422, job(kind, {**A, **PROD}, **uses))
            self.ask("a-prod", "POST", "jobs", 201, job(kind, {**A, **PROD}, **uses))

    def test_nobody_takes_a_lock_that_others_name(self):
        self.ask("b", "POST", "jobs", 201, job("of-b", B, locks=["it"]))
        self.assertNotIn("of-b", self.ask("a", "PUT", "locks/it", 409, {}, "1 outside of the scope")["detail"])
        self.ask("b", "PUT", "locks/it", 201, {})
        run = self.node.trigger("of-b", config={"command": "sleep 60"})["id"]
        wait_for(lambda: self.ask("b", "GET", "locks/it", 200)["holders"] == [run], "the run to hold the lock")
        self.ask("a", "GET", "locks/it", 404)

    def hold(self, name, tags):
        self.node.create(**job(name, tags, command="sleep 60", locks=["it"]))
        run = self.node.trigger(name)["id"]
        wait_for(lambda: self.send("root", "GET", "locks/it").json.get("holders") == [run], "the run to hold the lock")

    def test_a_held_lock_can_be_set_for_the_first_time(self):
        self.hold("of-a", A)
        self.by("a", "lock", "set", "it", "2")
        lock = self.ask("a", "GET", "locks/it", 200)
        self.assertEqual((lock["capacity"], lock["tags"]), (2, A))
        self.assertEqual(self.node.put("/api/v1/locks/it", {}, headers={"If-Match": '"0"'}).status, 412)

    def test_a_lock_with_tags_stays_while_jobs_name_it(self):
        self.ask("a", "PUT", "locks/it", 201, {})
        self.ask("root", "PUT", "locks/shared", 201, {})
        self.node.create(**job("of-a", A, locks=["it", "shared"]))
        for who in ("a", "root"):
            self.ask(who, "DELETE", "locks/it", 409, says="a job names the lock: of-a")
        self.ask("root", "DELETE", "locks/shared", 204)
        self.ask("a", "DELETE", "jobs/of-a", 204)
        self.ask("a", "DELETE", "locks/it", 204)

    def test_a_lock_that_nobody_has_set_is_shared(self):
        self.hold("of-a", A)
        self.assertIn("chronosctl lock set it makes it yours", self.ask("b", "POST", "jobs", 201, job("of-b", B, locks="it"))["warnings"][0])
        self.assertNotIn("warnings", self.ask("b", "PATCH", "jobs/of-b", 200, {"description": "the same lock"}))
        self.assertNotIn("warnings", self.ask("all", "POST", "jobs", 201, job("of-all", {}, locks=["it"])))
        self.node.trigger("of-b")
        lock = self.ask("b", "GET", "locks/it", 200)
        self.assertEqual((lock["holders"], lock["other_holders"]), ([], 1))
        self.assertIn("1 outside of your scope", self.by("b", "lock", "list")[0])
        self.assertNotIn("other_holders", self.ask("a", "GET", "locks/it", 200))

    def test_the_node_checks_variables_when_a_run_starts(self):
        self.ask("a", "PUT", "variables/it", 201, {"value": "of a"})
        self.ask("root", "PUT", "variables/later", 201, {"value": "!"})
        self.node.create(**job("one", A, command='echo "$IT"', env={"IT": "${var:it}${var:later}"}))
        first = self.run_of("one")
        self.assertEqual(first["output"], "of a!\n")
        self.ask("root", "PUT", "jobs/one", 200, job("one", B, description="It named ${var:it}.", command='echo "$IT"', env={"IT": "${var:later}"}))
        self.assertEqual(self.run_of("one")["output"], "!\n")
        replay = self.node.ended(self.ask("root", "POST", f"executions/{first['id']}/replay", 202)["id"])
        self.assertEqual((replay["status"], replay["output"]), ("failed", ""))
        self.assertIn('the variable "it" serves only jobs that have its tags', replay["error"])

    def test_tests_and_triggers_with_a_config(self):
        self.ask("root", "PUT", "variables/it", 201, {"value": "of prod", "tags": PROD})
        self.node.create(**job("one", {**A, **PROD}))
        for path, status in (("executors/shell/test", 200), ("jobs/one/trigger", 202)):
            self.ask("a", "POST", path, 422, {"config": READS}, 'there is no variable "it"')
            self.ask("a", "POST", path, 422, {"config": {**READS, "env": {"IT": "${var:later}"}}}, 'there is no variable "later"')
            for who in ("a-prod", "root"):
                run = self.ask(who, "POST", path, status, {"config": READS})
                self.assertEqual((self.node.ended(run["id"]) if status == 202 else run)["output"], "of prod\n")
        self.ask("root", "PATCH", "jobs/one", 200, {"config": READS})
        self.ask("a", "POST", "jobs/one/trigger", 422, {"config": {"command": "env"}})
        self.ask("a", "POST", "jobs/one/trigger", 202)
        self.node.create(**job("two", A))
        self.ask("root", "POST", "jobs/two/trigger", 422, {"config": READS}, "serves only jobs with the tags stage=prod")

    def test_notifiers_name_variables_as_jobs_do(self):
        self.ask("b", "PUT", "variables/it", 201, {"value": "of b"})
        self.ask("a", "PUT", "notifiers/n", 422, {"executor": "shell", "config": READS}, "there is no variable")
        self.ask("root", "PUT", "notifiers/n", 422, {"executor": "shell", "config": READS}, "serves only jobs")
        self.ask("b", "PUT", "notifiers/n", 201, {"executor": "shell", "config": READS})
        self.assertEqual(self.node.ended(self.ask("b", "POST", "notifiers/n/test", 202)["id"])["output"], "of b\n")

    # --- notifiers ---

    def test_a_team_reads_the_messages_of_its_notifier(self):
        self.ask("a", "PUT", "notifiers/it", 201, {"command": 'echo "$CHRONOS_EVENT_JOB"', "group_wait": "0s"})
        self.ask("root", "PUT", "notifiers/shared", 201, {"command": "true"})
        for name, tags in (("of-b", B), ("of-a", A)):
            self.node.create(**job(name, tags, command="false"))
            self.run_of(name)
        (message,) = wait_for(lambda: self.ask("viewer", "GET", "notifiers/it/executions", 200)["executions"], "a message")
        self.node.ended(message["id"])
        self.assertEqual(self.ask("viewer", "GET", f"executions/{message['id']}", 200)["output"], "of-a\n")
        self.assertIn("Succeeded", self.by("a", "notifier", "test", "it", "--wait")[0])
        self.assertIn("messages:", self.by("viewer", "notifier", "get", "it")[0])
        self.ask("a", "GET", "notifiers/shared/executions", 403)
        self.ask("a", "POST", "notifiers/shared/test", 403)
        for method, path in (("GET", "notifiers/it/executions"), ("POST", "notifiers/it/test"), ("GET", f"executions/{message['id']}")):
            self.ask("b", method, path, 404)
        for who, path in (("b", "executions"), ("a", "jobs"), ("a", "jobs?overview=true"), ("a", "attention")):
            self.assertNotIn("notifier:", json.dumps(self.ask(who, "GET", path, 200)))

    def test_a_team_sees_that_its_notifier_fails(self):
        with Receiver(lambda path, nth: (400, {}, b"")) as receiver:
            self.ask("a", "PUT", "notifiers/it", 201, {"webhook": receiver.url, "group_wait": "0s"})
            self.node.create(**job("of-a", A, command="false"))
            self.run_of("of-a")

            def about_notifiers(who):
                return [one for one in self.ask(who, "GET", "attention", 200)["findings"] if "notifier " in one["text"]]
            wait_for(lambda: about_notifiers("viewer"), "the notifier to fail")
            self.assertEqual(about_notifiers("b"), [])

    def test_a_job_keeps_a_notifier_whose_tags_it_lacks(self):
        document = {"command": 'echo "$CHRONOS_EVENT_JOB"', "tags": B, "group_wait": "0s"}
        self.ask("root", "PUT", "notifiers/it", 201, document)
        self.ask("a", "POST", "jobs", 422, job("of-a", A, notify=["it"]), "there is no notifier")
        self.ask("all", "POST", "jobs", 201, job("of-a", A, notify=["it"]))
        self.ask("root", "PUT", "teams/b", 201, {})
        self.ask("all", "POST", "jobs", 422, job("second", A, notify=["it"]), "serves only jobs")
        self.ask("a", "PATCH", "jobs/of-a", 200, {"config": {"command": "false"}})
        self.run_of("of-a")
        wait_for(lambda: [run for run in self.ask("root", "GET", "notifiers/it/executions", 200)["executions"] if run["status"] == "success"], "a message")
        self.ask("b", "GET", "notifiers/it/executions", 403)
        self.ask("b", "POST", "notifiers/it/test", 403)
        for method, body in (("PUT", {**document, "command": "true"}), ("DELETE", None)):
            self.assertNotIn("of-a", self.ask("b", method, "notifiers/it", 409, body, "1 outside of the scope")["detail"])
        self.ask("root", "PUT", "notifiers/it", 200, {**document, "description": "other"})

    def test_many_jobs_name_an_administrators_notifier(self):
        self.ask("root", "PUT", "notifiers/it", 201, {"command": "true", "tags": A})
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda i: self.node.create(**job(f"j{i}", A, notify=["it"])), range(NOTIFIER_USERS_CHECKED_MAX)))
        self.ask("a", "POST", "notifiers/it/test", 202)
        self.node.create(**job("more", A, notify=["it"]))
        self.ask("a", "POST", "notifiers/it/test", 403)
        self.ask("a", "PUT", "notifiers/it", 200, {"command": "true", "description": "ours"})
        self.ask("a", "POST", "notifiers/it/test", 202)

    # --- variables that a config with `user` reads ---

    @unittest.skipUnless(os.geteuid() == 0, "only root runs jobs as other users")
    def test_only_an_administrator_steers_a_user(self):
        self.ask("a", "PUT", "variables/it", 201, {"value": "one", "secret": True})
        config = {**READS, "user": "nobody"}
        for path, document in (("jobs/one", {"schedule": "@manually"}), ("notifiers/one", {})):
            method, target = ("POST", "jobs") if path == "jobs/one" else ("PUT", path)
            self.ask("root", method, target, 201, {"name": "one", "executor": "shell", "config": config, "tags": A, **document})
            for who in ("a", "all"):
                self.ask(who, "PUT", "variables/it", 403, {"value": "two"}, 'a config with "user" reads it')
                self.ask(who, "PUT", "variables/it", 200, {"value": "********"})
            self.ask("all", "PUT", "variables/it", 403, {"value": "********", "tags": {}})
            self.ask("root", "PUT", "variables/it", 200, {"value": path})
            self.ask("root", "DELETE", path, 204)
        self.ask("a", "PUT", "variables/it", 200, {"value": "two"})

    @unittest.skipUnless(os.geteuid() == 0, "only root runs jobs as other users")
    def test_nor_by_creating_one_that_a_waiting_run_reads(self):
        self.node.create(**job("one", A, placement={"tags": {"no": "node"}}))
        self.node.trigger("one", config={**READS, "user": "nobody"})
        self.ask("all", "PUT", "variables/it", 403, {"value": "mine"}, "only an administrator")
        self.ask("all", "PUT", "variables/other", 201, {"value": "mine"})

    # --- chronosctl ---

    def test_refusals_say_what_to_do(self):
        create = ("job", "create", "--name", "one", "--schedule", "@manually", "--command", "true")
        self.assertIn("(--tag team=a --tag stage=prod)", self.by("a-prod", *create, code=REFUSED)[1])
        self.assertNotIn("--tag", self.by("prefix", *create, code=REFUSED)[1])
        self.assertIn("--tag team=a pauses all", self.by("a", "pause", "create", "--all", code=REFUSED)[1])
        self.assertIn("still valid, because it is in auth.tokens_file", self.by("root", "token", "delete", "root", code=NOT_FOUND)[1])
        self.assertIn("the real request fails", self.by("root", *create, "--env", "P=${var:none}", "--dry-run")[1])

    def test_warnings(self):
        self.assertIn("another store", self.by("a", "notifier", "set", "it", "--webhook", "http://127.0.0.1:1/", "--header", "X-Key: ${vault:x}")[1])
        self.assertEqual(self.by("a", "variable", "set", "it", "plain")[1], "")
        self.assertIn("the audit log has it", self.by("a", "variable", "set", "it", "--keep-value", "--secret")[1])

    def test_chronosctl_sets_and_keeps_tags(self):
        self.by("root", "variable", "set", "it", "--secret", "--tag", "team=a", stdin="hidden value\n")
        self.by("root", "lock", "set", "it", "3")
        self.by("root", "calendar", "set", "it", "12-25")
        self.assertNotIn("TAGS", self.by("root", "lock", "list")[0])
        for noun in ("lock", "calendar"):
            self.by("root", noun, "set", "it", "--tag", "team=a")
            self.by("root", noun, "set", "it", "--tag", "team=a", "--shared", code=USAGE)
        self.assertRegex(self.by("root", "lock", "list")[0], r"TAGS\nit +3 .* team=a\n")
        for words in (("variable", "rotate"), ("variable", "set", "it"), ("lock", "set", "it", "4"), ("calendar", "set", "it", "--add", "12-26")):
            self.by("root", *words, stdin="other value\n")
            self.by("b", words[0], "get", "it", code=NOT_FOUND)
        self.by("a", "variable", "set", "it", "--keep-value", "--shared", code=REFUSED)
        self.by("root", "variable", "set", "it", "--keep-value", "--shared")
        self.by("root", "variable", "set", "none", "--keep-value", code=NOT_FOUND)
        self.ask("b", "POST", "jobs", 201, job("b", B, command='test "$IT" = "other value"', env=READS["env"]))
        self.assertEqual(self.run_of("b")["status"], "success")

    def test_a_team_applies_and_exports_its_files(self):
        document = {kind: [{"name": "it", **KINDS[kind][0]}] for kind in KINDS}
        uses = {name: value for _, _, fields in KINDS.values() for name, value in fields.items()}
        for kind in KINDS:
            self.ask("root", "PUT", f"{kind}/shared", 201, KINDS[kind][0])
            self.ask("b", "PUT", f"{kind}/theirs", 201, KINDS[kind][0])
        self.ask("a", "POST", "jobs", 201, job("old", A))
        path = self.file("a.json", json.dumps({**document, "jobs": [job("one", A, **uses)]}))
        self.by("a", "job", "diff", "-f", path, code=DIFFERENT)
        self.by("a", "job", "apply", "-f", path, "--prune", "--tag", "team=a", "--yes")
        self.by("a", "job", "diff", "-f", path)
        export = self.by("a", "job", "export")[0]
        self.assertNotIn("theirs", export)
        self.assertEqual(export.count("team: a"), 5, export)
        path = self.file("export.yaml", export)
        self.by("a", "job", "diff", "-f", path)
        self.assertEqual(self.by("a", "job", "apply", "-f", path)[0].count("unchanged"), 9)
        self.assertEqual(self.by("viewer", "notifier", "get", "shared")[1], "")


if __name__ == "__main__":
    unittest.main()
