# ctest: tier=ci
"""Who is told if a job fails now? The answer in `job get` and `status`, the warnings of changes, and the messages that arrive."""
import json
import os
import random
import re
import shlex
import tempfile
import unittest
from pathlib import Path

from support.world import CtlCase, Fleet, Node, listens

from support.ctl import REFUSED
from support.findings import of_kind
from support.harness import Receiver, rfc3339

FIRST_SEED, SEEDS = int(os.environ.get("CHRONOS_TEST_SEED", 1)), int(os.environ.get("CHRONOS_TEST_SEEDS", 12))
FAILS = {"schedule": "@manually", "command": "false", "retry_policy": {"max_attempts": 1}}
DATA, WEB = {"team": "data"}, {"team": "web"}


def losses(answer):
    """The texts of the warnings about lost notifiers."""
    pairs = zip(answer.get("warnings", []), answer.get("warning_details", []))
    return [text for text, details in pairs if details["code"] == "loses_notifier"]


class Case(CtlCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.hook = self.enterContext(Receiver(lambda path, nth: (403 if path.startswith("/refuses") else 200, {}, b"")))
        super().setUp()

    def new_node(self):
        return Node(listens())

    def request(self, method, path, body=None, **headers):
        return self.node.request(method, "/api/v1" + path, body, {"Prefer": "return=representation", **headers})

    def api(self, method, path, body=None, **headers):
        answer = self.request(method, path, body, **headers)
        self.assertLess(answer.status, 300, answer)
        return answer.json if answer.body else {}

    def notifier(self, name, **fields):
        return {"name": name, "webhook": {"url": f"{self.hook.url}/{name}"}, "group_wait": "0s", **fields}

    def put(self, name, **fields):
        return self.api("PUT", f"/notifiers/{name}", self.notifier(name, **fields))

    def answer(self, job):
        return self.api("GET", f"/jobs/{job}?overview=true")["summary"][-1].removeprefix("a failure alerts ")

    def unalerted(self, **headers):
        """The list, after a check that the overview has the same number."""
        names = [job["name"] for job in self.api("GET", "/jobs?alerts_nobody=true&limit=1000", **headers)["jobs"]]
        self.assertEqual(self.api("GET", "/attention", **headers)["counts"].get("alerts_nobody", 0), len(names), names)
        return names


class Status(Case):
    def test_one_calm_line_and_its_advice(self):
        for name, fields in (("backup", {"tags": DATA}), ("site", {"tags": WEB}), ("off", {"enabled": False})):
            self.node.create(name=name, **FAILS, **fields)
        self.assertEqual(self.unalerted(), ["backup", "site"])

        self.put("chat", tags=DATA, notify_after_failures=5)
        self.put("digest", on=["success"])
        self.api("POST", "/mutes", {"job": "backup", "until": rfc3339(self.node.clock.now() + 3600), "comment": "known"})
        self.api("POST", "/pauses", {})
        advice = re.search(r"Note: +1 job alerts nobody; see chronosctl (.*)", self.out("status", "--check"))[1]
        self.assertEqual(self.out(*shlex.split(advice), "-o", "name"), "site\n")
        self.assertEqual(self.out("job", "list", "--alerts-nobody=false", "-o", "name"), "backup\noff\n")

        self.put("all")
        self.assertNotIn("nobody", self.out("status"))

    def test_the_count_follows_many_edits_and_a_restart(self):
        self.put("chat", tags=DATA)
        for count, tags in ((30, DATA), (20, WEB), (5, DATA)):
            self.api("POST", "/plans:apply", {"jobs": [{"name": f"job-{i}", "tags": tags, **FAILS} for i in range(count)]})
            self.unalerted()
        self.api("DELETE", "/jobs/job-7")
        self.assertEqual(len(self.unalerted()), 14)
        self.node.stop()
        self.node.start()
        self.assertEqual(len(self.unalerted()), 14)

    def test_the_job_of_host_run_needs_no_notifier(self):
        self.enterContext(Fleet(self.node)).add("web-1")
        self.put("chat", tags=DATA)
        self.node.create(name="host-run-1", tags={"chronosctl": "host-run", **DATA}, placement={"hosts": ["web-1"]}, **FAILS)
        self.assertEqual((self.answer("host-run-1"), self.unalerted()), ("nobody, because no notifier covers it", []))
        self.assertEqual(losses(self.api("DELETE", "/notifiers/chat")), [])


class Changes(Case):
    def setUp(self):
        super().setUp()
        self.jobs = [{"name": name, "tags": DATA, **FAILS} for name in "abcde"]
        self.plan(":apply", notifiers=[self.notifier("shared"), self.notifier("chat", tags=DATA, notify_after="1h")])

    def plan(self, route="", **sections):
        plan = self.api("POST", f"/plans{route}", {"jobs": self.jobs, "source": "infra", "prune": True, **sections})
        self.assertEqual(plan["refused"], [])
        return {change["name"]: losses(change) for change in plan["changes"] if losses(change)}

    def test_a_plan_that_ends_all_alerts_fails_the_review(self):
        misspelt = [self.notifier("chat", tags={"team": "Data"})]
        warning = "with this change, 5 jobs alert nobody of a failure: a, b, c and 2 more"
        self.assertEqual(self.plan(notifiers=misspelt), {"chat": [warning], "shared": [warning]})

        file = self.folder / "jobs.json"
        file.write_text(json.dumps({"jobs": self.jobs, "notifiers": misspelt}))
        self.assertIn(warning, self.out("job", "diff", "-f", str(file), "--source", "infra", "--prune", "--fail-on", "warning", code=REFUSED))

    def test_a_plan_is_judged_as_a_whole(self):
        self.assertEqual(self.plan(notifiers=[self.notifier("chat", tags=DATA, notify_after="1h")]), {})
        self.assertEqual(self.plan(notifiers=[self.notifier("new", tags=DATA)]), {})
        moved = [{**job, "tags": WEB} for job in self.jobs]
        self.assertEqual(self.plan(notifiers=[self.notifier("new", tags=WEB)], jobs=moved), {})

        left = [{**self.jobs[0], "enabled": False}, self.jobs[1]]
        self.assertEqual(self.plan(jobs=left)["chat"], ["with this change, 1 job alerts nobody of a failure: b"])

    def test_a_team_that_leaves_its_notifier_no_node(self):
        team = {"name": "data", "tags": DATA, "node_tags": {"pool": "far"}}
        chat = self.notifier("chat", tags=DATA, notify_after="1h")
        self.assertEqual(set(self.plan(notifiers=[chat], teams=[team])), {"data", "shared"})

    def test_a_job_that_drops_its_last_name(self):
        own = [self.notifier("own", tags={"only": "named"})]
        self.plan(":apply", notifiers=own, jobs=[{**self.jobs[0], "notify": ["own"]}])
        self.assertRegex(self.plan(notifiers=own, jobs=self.jobs[:1])["a"][0], "a failure of the job alerts nobody")

    def test_a_failing_notifier_changes_no_warning(self):
        self.put("chat", tags=DATA, webhook={"url": self.hook.url + "/refuses"})
        self.api("POST", "/notifiers/chat/test")
        self.node.clock.step(900)
        self.assertEqual(self.ctl("notifier", "delete", "shared")[1], "")
        self.assertEqual((self.answer("a"), len(self.unalerted())), ("nobody, because chat cannot send", 5))
        self.assertIn("5 jobs alert nobody", self.ctl("notifier", "delete", "chat")[1])

    def test_a_notifier_does_not_count_while_it_is_shown_as_failing(self):
        self.api("DELETE", "/notifiers/shared")
        self.put("chat", tags=DATA, webhook={"url": "http://127.0.0.1:1/"})
        self.api("POST", "/notifiers/chat/test")
        self.node.clock.step(1)
        self.assertEqual(self.api("GET", "/notifiers/chat")["health"]["shown"]["state"], "failing")
        self.assertEqual((self.answer("a"), len(self.unalerted())), ("nobody, because chat cannot send", 5))

    def test_a_notifier_that_becomes_one_for_pagerduty(self):
        self.ctl("notifier", "set", "shared", "--on", "recommended")
        self.assertIn("nothing resolves", self.ctl("notifier", "set", "shared", "--pagerduty", "abc", "--dry-run")[1])
        self.assertNotIn("nothing resolves", self.ctl("notifier", "set", "shared", "--pagerduty", "abc", "--on", "recommended", "--dry-run")[1])

    def test_job_update(self):
        self.assertNotIn("nobody", self.ctl("job", "update", "b", "--tag", "team=web")[1])
        self.api("DELETE", "/notifiers/shared")
        self.assertNotIn("nobody", self.ctl("job", "update", "a", "--tag", "env=prod")[1])
        for flags in (["--dry-run"], []):
            self.assertIn("a failure of the job alerts nobody", self.ctl("job", "update", "a", "--tag", "team=web", *flags)[1])
        self.assertNotIn("nobody", self.ctl("job", "update", "a", "--tag", "team=mail")[1])

    def test_notifier_set(self):
        self.assertNotIn("nobody", self.ctl("notifier", "set", "shared", "--on", "missed")[1])
        for flags in (["--on", "missed"], ["--tag", "env=prod"]):
            self.assertIn("5 jobs alert nobody of a failure: a, b, c and 2 more", self.ctl("notifier", "set", "chat", *flags, "--dry-run")[1])


class Scopes(Case):
    def new_node(self):
        return Node(listens()).require_token("r" * 40)

    def test_names_and_numbers_keep_to_the_scope(self):
        token = self.api("POST", "/tokens", {"name": "web", "role": "editor", "name_prefix": "web-"})["token"]
        team = self.api("POST", "/tokens", {"name": "data", "role": "editor", "tags": DATA})["token"]
        by_name, by_tag = ({"Authorization": f"Bearer {one}"} for one in (token, team))
        for name, tags in (("db-dump", {}), ("load", DATA), ("web-site", {}), ("web-told", DATA)):
            self.node.create(name=name, tags=tags, **FAILS)
        self.assertEqual(self.unalerted(**by_name), ["web-site", "web-told"])

        self.put("chat", tags=DATA)
        self.api("PATCH", "/jobs/db-dump", {"notify": ["chat"]})
        self.assertEqual((self.unalerted(**by_name), self.unalerted(**by_tag)), (["web-site"], []))

        muted = self.notifier("chat", tags=DATA, on=["missed"])
        self.assertRegex(losses(self.api("POST", "/plans", {"notifiers": [muted]})["changes"][0])[0], "3 jobs .*: db-dump, load, web-told$")
        self.api("PATCH", "/jobs/db-dump", {"notify": []})
        for answer in (self.api("POST", "/plans", {"notifiers": [muted]}, **by_tag)["changes"][0], self.api("PUT", "/notifiers/chat", muted, **by_tag)):
            self.assertRegex(losses(answer)[0], "2 jobs .*: load, web-told$")


class NewPluginVersion(Case):
    def new_node(self):
        (self.folder / "chat").write_text("#!/bin/sh\n")
        (self.folder / "chat").chmod(0o755)
        self.install("channel")
        return Node(f"plugins: {{load: [{{path: {self.folder}/chat.yaml}}]}}\nexecutors: {{chat: {{}}}}\n")

    def install(self, option):
        (self.folder / "chat.yaml").write_text(f"id: chat\nsummary: A chat\nprogram: chat\noptions: {{{option}: {{help: Where to post.}}}}\n")

    def test_the_notifier_fails_before_its_first_alert_and_can_be_repaired(self):
        self.node.create(name="backup", **FAILS)
        self.out("notifier", "set", "ops", "--executor", "chat", "--config", '{"channel": "alerts"}')
        for option, repair in (("room", '{"channel": null, "room": "alerts"}'), ("topic", '{"topic": "alerts"}')):
            self.node.stop()
            self.install(option)
            self.node.start()
            self.node.clock.step(2)
            self.assertRegex(self.out("notifier", "list"), "failing")
            self.assertRegex(self.out("status"), "the notifier ops cannot send: the executor chat refuses the notifier's config: .*unknown key.*notifier set ops --config")
            self.assertEqual((self.answer("backup"), self.unalerted()), ("nobody, because ops cannot send", ["backup"]))

            self.ctl("notifier", "set", "ops", "--config", repair)
            self.node.clock.step(2)
            self.assertEqual(self.api("GET", "/notifiers/ops")["config"], {option: "alerts"})
            self.assertEqual((self.answer("backup"), of_kind(self.node, "notifier_unfit")), ("ops", []))


class Law(Case):
    """Each story edits at random, and then fails each job. The stories of odd seeds also have receivers that refuse."""
    NOTIFIERS, TEAMS = ["n1", "n2", "n3", "n4"], ["t1", "t2"]
    PINGED, RUN = ["p1", "p2", "p3", "p4"], ["r1", "r2", "r3"]
    EDITS = 30

    def setUp(self):
        pass

    def some_tags(self, chance):
        return {key: self.random.choice("ab") for key in ("team", "env") if self.random.random() < chance}

    def new_job(self, name):
        kind = {"schedule": "@yearly", "ping": {"grace": "1h"}} if name in self.PINGED else FAILS
        named = [one for one in self.names("notifiers") if self.random.random() < 0.15]
        return {"name": name, **kind, "tags": self.some_tags(0.7), "notify": named, "enabled": self.random.random() < 0.9}

    def new_notifier(self, name):
        fields = {"tags": self.some_tags(0.7), "on": self.random.choice([["failed"], ["recommended"], ["failed", "missed"], ["missed", "recovered"]])}
        if self.random.random() < 0.2:
            fields["notify_after"] = "1m"
        if self.has_refusals and self.random.random() < 0.2:
            fields["webhook"] = {"url": self.hook.url + "/refuses"}
        return self.notifier(name, **fields)

    def new_team(self, name):
        return {"name": name, "tags": self.some_tags(0.6) or {"team": "a"}, "node_tags": self.random.choice([{}, {"pool": "far"}])}

    def names(self, kind):
        return [one["name"] for one in self.api("GET", f"/{kind}")[kind]]

    def told(self):
        """The answer for each enabled job. A sentence names three notifiers, so "and others" stands for the fourth."""
        answers = {job["name"]: self.answer(job["name"]) for job in self.api("GET", "/jobs?enabled=true")["jobs"]}
        return {name: [] if text.startswith("nobody") else self.NOTIFIERS if "others" in text else text.split(", ") for name, text in answers.items()}

    def keep_ping_urls(self, jobs):
        self.ping_paths |= {job["name"]: job["ping_url"][job["ping_url"].index("/ping/"):] for job in jobs if "ping_url" in job}

    def edit(self):
        """Returns the warnings about lost notifiers, or None if this kind of edit gives none."""
        kinds = {"jobs": (self.PINGED + self.RUN, self.new_job), "notifiers": (self.NOTIFIERS, self.new_notifier), "teams": (self.TEAMS, self.new_team)}
        kind = self.random.choices([*kinds, "plan"], [3, 3, 1, 3])[0]
        if kind == "plan":
            body = {kind: [make(name) for name in names if self.random.random() < 0.25] for kind, (names, make) in kinds.items()}
            answer = self.request("POST", "/plans:apply", body)
            self.story.append(("plan", body, answer.status))
            self.keep_ping_urls(answer.json.get("changes", []))
            return [text for change in answer.json["changes"] for text in losses(change)] if answer.status == 200 else None

        names, make = kinds[kind]
        name = self.random.choice(names)
        method, body = ("DELETE", None) if self.random.random() < 0.2 else ("PUT", make(name))
        is_new_job = kind == "jobs" and method == "PUT" and name not in self.names("jobs")
        answer = self.request("POST", "/jobs", body) if is_new_job else self.request(method, f"/{kind}/{name}", body)
        self.story.append((method, kind, name, body, answer.status))
        self.assertLess(answer.status, 500, answer)
        self.keep_ping_urls([answer.json] if answer.body else [])
        return losses(answer.json if answer.body else {}) if kind == "notifiers" and answer.status < 300 else None

    def edit_and_check(self):
        before = self.told()
        warnings = self.edit()
        after = self.told()
        self.assertEqual(self.unalerted(), [name for name, told in after.items() if not told])
        if warnings is None or self.has_refusals:  # A warning counts on a notifier that fails at present.
            return

        lost = [name for name, told in after.items() if before.get(name) and not told]
        named = {name for text in warnings if "of a failure:" in text for name in re.findall(r"\b[pr]\d\b", text)}
        self.assertTrue(warnings or not lost, lost)
        self.assertEqual([name for name in named if after[name]], [])

    def fail_each_job(self):
        """Returns the jobs that have failed. A command of a team without a node cannot."""
        for name in self.told():
            if name in self.PINGED:
                self.assertEqual(self.node.request("POST", self.ping_paths[name] + "/fail").status, 200)
            else:
                self.api("POST", f"/jobs/{name}/trigger")
        self.node.clock.step(180)
        return [name for name in self.told() if [run["status"] for run in self.node.executions(name)] == ["failed"]]

    def play(self):
        for _ in range(self.EDITS):
            self.edit_and_check()
        for notifier in self.api("GET", "/notifiers")["notifiers"]:
            self.api("POST", f"/notifiers/{notifier['name']}/test")
        self.node.clock.step(600 if self.has_refusals else 1)

        answers = self.told()
        failed = self.fail_each_job()
        self.assertLessEqual(set(answers) & set(self.PINGED), set(failed))
        arrived = [(event["job"], path[1:]) for _, path, _, body in self.hook.received if path != "/refuses"
                   for event in json.loads(body)["events"] if event["event"] == "failed" and event["job"] in self.PINGED + self.RUN]
        self.assertEqual(sorted(arrived), sorted((job, notifier) for job in failed for notifier in answers[job]))

    def test_the_answer_equals_the_messages_that_arrive(self):
        for seed in range(FIRST_SEED, FIRST_SEED + SEEDS):
            self.random, self.story, self.ping_paths, self.has_refusals = random.Random(seed), [], {}, seed % 2 == 1
            with Node() as self.node, Receiver(lambda path, nth: (403 if path == "/refuses" else 200, {}, b"")) as self.hook:
                try:
                    self.play()
                except AssertionError as error:
                    self.fail(f"{error}, with CHRONOS_TEST_SEED={seed} CHRONOS_TEST_SEEDS=1, after:\n" + "\n".join(map(str, self.story)))


if __name__ == "__main__":
    unittest.main()
