# ctest: tier=ci
"""chronosctl shows what the person set, names things by their names, and suggests a name for a mistyped one."""
import contextlib
import json
import os
import re
import subprocess
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.ctl import CTL, NOT_FOUND, REFUSED, RUN_FAILED, USAGE
from support.harness import instant, wait_for

ROOT_TOKEN = f"chr_{1:064x}"


def on_terminal(*words):
    ours, theirs = os.openpty()
    text = b""
    with open(ours, "rb", buffering=0) as terminal, subprocess.Popen([CTL, *words], stdout=theirs):
        os.close(theirs)
        with contextlib.suppress(OSError):  # EIO: the program has ended
            while part := terminal.read(4096):
                text += part
    return text.decode()


class Views(CtlCase):
    def test_a_job_shows_what_was_set(self):
        script = 'set -e\ncd "/srv/a b"\n\necho "done" \\\n  today\n'
        self.node.create(name="report", schedule="@daily", command=script, env={"A": "1", "B": "two"}, timeout="10m", locks=["db"],
                         retry_policy={"max_attempts": 7})
        shown = self.out("job", "get", "report")
        indent, lines = re.search(r"(?ms)^(  Command +)(.*?)^  \w", shown).groups()
        self.assertEqual(lines.replace("\n" + " " * len(indent), "\n").replace("\n \n", "\n\n"), script)
        self.assertRegex(shown, r"(?m)^  Env +A=1\n +B=two\n")
        self.assertRegex(shown, r"(?m)^  Retries +up to 7 attempts in all")

        def labels(text):
            return {label.lower().replace(" ", "_") for label in re.findall(r"(?m)^  (\w+(?: \w+)*)  ", text)}
        summary = {"command", "env", "strict", "runs", "overlap", "alerts"}
        self.assertEqual(labels(shown) - summary, {"schedule", "next_run", "timeout", "locks", "retries"})
        job = self.node.get("/api/v1/jobs/report").json
        self.assertEqual(labels(self.out("job", "get", "report", "--wide")) - summary, set(job) - {"config", "name", "health", "last_run", "last_status"})
        self.assertEqual(json.loads(self.out("job", "get", "report", "-o", "json")), job)

    def test_a_plain_job_has_no_rounds_hosts_or_calls(self):
        views = [self.ctl("job", "create", name, "--schedule", "@daily", "--command", command, "--max-attempts", "1")
                 for name, command in (("good", "echo fine"), ("bad", "echo broken; exit 3"))]
        views += [self.ctl("job", "trigger", "good", "--wait"), self.ctl("job", "trigger", "bad", "--wait", code=RUN_FAILED)]
        self.node.clock.step(24 * 3600)
        wait_for(lambda: [run["status"] for run in self.node.executions("bad")] == ["failed", "failed"], "the scheduled run")
        views += [self.ctl(*words.split()) for words in ("job list", "job list --wide", "run list", "status", "problem list", "retry bad --dry-run")]
        views += [self.ctl(*words.split(), job) for words in ("job get", "run get", "job explain", "job logs", "job trigger") for job in ("good", "bad")]
        for view in map("".join, views):
            self.assertNotRegex(view, r"(?i)(?<![a-z])(rounds?|hosts?|calls?|steps?)(?![a-z])")
        self.assertNotRegex(self.out("job", "get", "bad") + self.out("run", "get", "bad"), r"job_0")

    def test_a_failed_job_is_failed_in_lists_and_filters(self):
        self.node.create(name="bad", schedule="@manually", command="false", retry_policy={"max_attempts": 1})
        self.ctl("job", "trigger", "bad", "--wait", code=RUN_FAILED)
        for word in ("failed", "failing", "ok,failed"):
            self.assertRegex(self.out("job", "list", "--health", word), r"\nbad .* failing\n")

    def test_the_audit_log_names_jobs(self):
        for name in ("extract", "gone"):
            self.node.create(name=name, schedule="@manually", command="true")
        self.node.create(name="load", depends_on=["gone"], command="true")
        self.out("job", "update", "load", "--depends-on", "extract")
        self.out("job", "delete", "gone")
        self.out("job", "trigger", "load")
        shown = self.out("audit", "list", "--wide")
        self.assertRegex(shown, r"depends_on: .*gone.* -> .*extract")
        self.assertIn("run of load", shown)
        self.assertNotIn("job_0", shown)

    def test_waiting_says_that_the_run_needs_approval(self):
        self.node.create(name="deploy", schedule="@manually", command="true", approval={"timeout": "2s"})
        said = self.ctl("job", "trigger", "deploy", "--wait", code=RUN_FAILED)[0]
        self.assertIn(f"To approve it: chronosctl run approve {self.node.executions('deploy')[0]['id']}\n", said)

    def test_failed_calls_are_deleted_only_on_request(self):
        self.node.create(name="remind", schedule="@manually", command="false", retry_policy={"max_attempts": 1})
        self.out("call", "create", "remind", "--key", "now")
        self.out("call", "create", "remind", "--key", "later", "--delay", "1h")
        wait_for(lambda: self.node.get("/api/v1/jobs/remind/calls/now").json["status"] == "failed", "the failure")
        self.assertIn("needs one KEY, or --failed", self.err("call", "delete", "remind", code=USAGE))
        self.assertEqual(self.out("call", "delete", "remind", "--failed"), "failed calls deleted: 1\n")
        self.assertEqual(self.out("call", "delete", "remind", "later"), "call later deleted\n")


class FirstTries(CtlCase):
    def test_retry_of_a_first_step_repeats_the_failed_step(self):
        gate, once = self.node.work / "gate", {"retry_policy": {"max_attempts": 1}}
        self.node.create(name="extract", schedule="@manually", command="true")
        self.node.create(name="load", depends_on=["extract"], command=f"test -e {gate}", **once)
        self.node.create(name="report", depends_on=["load"], command="true")
        self.ctl("job", "trigger", "extract", "--wait-dependents", code=RUN_FAILED)
        self.assertIn("to go on: chronosctl retry exec_", self.out("round", "get", "extract"))
        gate.touch()
        self.assertIn(", 1 retry\n", self.ctl("retry", "extract", "--wait")[0])
        self.assertEqual([len(self.node.executions(job, status="success")) for job in ("extract", "load", "report")], [1, 1, 1])
        self.assertIn("no unfinished work", self.err("retry", "extract", code=REFUSED))

        gate.unlink()
        self.node.create(name="copy", depends_on=["extract"], command="false", **once)
        self.ctl("job", "trigger", "extract", "--wait-dependents", code=RUN_FAILED)
        named = re.search(r"later step load .*: chronosctl retry (\w+); .* the rest", self.err("retry", "extract", code=REFUSED))[1]
        self.assertIn("load", self.ctl("retry", named, "--dry-run")[0])

    def test_a_long_retry_interval_raises_the_maximum(self):
        self.node.create(name="backup", schedule="@manually", command="true")
        for given, longest in (("5m", "5m"), ("10m", "10m"), ("1s", "10m")):
            self.out("job", "update", "backup", "--retry-interval", given)
            self.assertEqual(self.node.get("/api/v1/jobs/backup").json["retry_policy"]["max_interval"], longest)
        self.assertIn("--retry-max-interval", self.err("job", "update", "backup", "--retry-interval", "1h", "--retry-max-interval", "1m", code=REFUSED))

    def test_a_missed_deadline_shows_beside_the_health(self):
        self.node.create(name="late", schedule="@hourly", command="sleep 600", deadline="1m")
        self.node.create(name="other", schedule="@manually", command="true")
        self.node.clock.step(instant(self.node.get("/api/v1/jobs/late").json["next_run"]) - self.node.clock.now() + 1)
        wait_for(lambda: self.node.executions("late", status="running"), "the run")
        self.node.clock.step(61)
        wait_for(lambda: self.node.get("/api/v1/problems").json["problems"], "the problem")
        self.assertRegex(self.out("job", "list"), r"\nlate .* late\nother .* no_runs\n")
        self.assertRegex(self.out("job", "get", "late"), r"^late: late\n  Reason +missed its deadline")
        self.assertEqual(json.loads(self.out("job", "get", "late", "-o", "json"))["health"]["state"], "ok")

    def test_locks_that_only_jobs_name(self):
        for name in ("backup", "vacuum"):
            self.assertNotIn("lock", self.ctl("job", "create", name, "--schedule", "@manually", "--command", "true", "--lock", "database")[1])
        self.assertIn('lock "databse"; did you mean "database"?', self.ctl("job", "update", "vacuum", "--add-lock", "databse")[1])
        self.assertRegex(self.out("lock", "list"), r"JOBS\ndatabase +1 +- +- +backup, vacuum\ndatabse +1 +- +- +vacuum\n")
        self.assertRegex(self.out("lock", "get", "database"), r"\njobs: .*backup.*vacuum")
        self.assertEqual(json.loads(self.out("lock", "get", "database", "-o", "json")), {"name": "database", "capacity": 1})

    def test_at_takes_words(self):
        self.out("job", "create", "once", "--schedule", "@at tomorrow 03:00", "--timezone", "Asia/Tokyo", "--command", "true")
        self.assertRegex(self.node.get("/api/v1/jobs/once").json["next_run"], "T18:00:00")
        self.out("job", "update", "once", "--schedule", "@at tomorrow 04:00", "--schedule", "@at 2099-01-01T00:00:00Z")
        self.assertRegex(self.node.get("/api/v1/jobs/once").json["next_run"], "T19:00:00")
        self.assertIn("is not a time", self.err("job", "update", "once", "--schedule", "@at teatime", code=REFUSED))

    def test_explain_mentions_a_failed_trigger(self):
        self.node.create(name="flaky", schedule="@yearly", command="exit 3", retry_policy={"max_attempts": 1})
        self.ctl("job", "trigger", "flaky", "--wait", code=RUN_FAILED)
        self.assertRegex(self.out("job", "explain", "flaky"), r"\nnewest run: failed: .*3\n  Run id: exec_")

    def test_help_begins_with_examples_and_common_flags(self):
        for group in re.findall(r"(?m)^  (\w+) list ", self.out("help", "--all")):
            self.assertRegex(self.out(group, "--help"), rf"(?s)\nExamples:\n  [^\n]*chronosctl {group} .*\nCommands:\n")
        for verb in ("create", "update"):
            brief = on_terminal("job", verb, "--help")
            self.assertLess(brief.count("\n"), 70)
            self.assertIn(f"All flags: chronosctl help job {verb}", brief)
            self.assertIn("--dst-gap", on_terminal("help", "job", verb))
            self.assertIn("--dst-gap", self.out("job", verb, "--help"))


class Suggestions(CtlCase):
    def new_node(self):
        return Node(listens()).require_token(ROOT_TOKEN)

    def test_each_kind_of_name(self):
        self.node.create(name="backup", schedule="@manually", command="true")
        for words in ("calendar set holidays 12-25", "lock set database 2", "variable set DB_HOST a", "notifier set chat --command true",
                      "team set billing"):
            self.out(*words.split())
        with Fleet(self.node) as fleet:
            fleet.add("web-1")
            for words, code, meant in (
                    ("job get bakup", NOT_FOUND, "backup"), ("job trigger Backup", NOT_FOUND, "backup"), ("job logs ackup", NOT_FOUND, "backup"),
                    ("job update bakcup --jitter 1s", NOT_FOUND, "backup"), ("job delete backups", NOT_FOUND, "backup"),
                    ("run list bakup", NOT_FOUND, "backup"), ("job explain bakup", NOT_FOUND, "backup"), ("retry bakup", NOT_FOUND, "backup"),
                    ("pause create bakup", REFUSED, "backup"), ("job create b --depends-on bakup --command true", REFUSED, "backup"),
                    ("host get wbe-1", NOT_FOUND, "web-1"), ("calendar get holiday", NOT_FOUND, "holidays"),
                    ("lock delete databse", NOT_FOUND, "database"), ("variable get DBHOST", NOT_FOUND, "DB_HOST"),
                    ("notifier test chats", NOT_FOUND, "chat"), ("team get biling", NOT_FOUND, "billing"),
                    ("job update backup --notify caht", REFUSED, "chat"), ("job update backup --exclude holliday", REFUSED, "holidays"),
                    ("job update backup --schedule daily", REFUSED, "@daily"), ("job update backup --schedule @dayly", REFUSED, "@daily")):
                with self.subTest(words):
                    self.assertIn(f'; did you mean "{meant}"?\n', self.err(*words.split(), code=code))
        self.assertNotIn("did you mean", self.err("job", "get", "different", code=NOT_FOUND))

    def test_hosts(self):
        create = "job", "create", "--schedule", "@manually", "--command", "true", "--placement", "all"
        with Fleet(self.node) as fleet:
            fleet.add("web-1")
            self.out(*create, "roll", "--hosts", "web-*")
            self.ctl("job", "trigger", "roll", "--wait")
            for words in ("host drain wbe-1", "host update web-*,!wbe-1 --tag a=b", "host run wbe-1 -- true", "job explain roll --host wbe-1"):
                with self.subTest(words):
                    self.assertIn('; did you mean "web-1"?\n', self.err(*words.split(), code=NOT_FOUND))
            self.assertIn('; did you mean "web-1"?\n', self.ctl(*create, "typo", "--hosts", "wbe-1")[1])
            self.assertRegex(self.out("host", "list"), r" TAGS +SCOPE ")

    def test_guessed_requests_lead_to_the_right_one(self):
        self.assertRegex(self.node.get("/api/v1/alerts").json["detail"], "did you mean /api/v1/problems .*/api/v1/notifiers")
        self.assertNotIn("problems", self.node.post("/api/v1/alerts", {}).json["detail"])
        self.assertIn("expires_in", self.node.post("/api/v1/tokens", {"name": "ci", "role": "viewer", "ttl": "30d"}).json["detail"])

    def test_only_within_the_scope(self):
        token = self.node.post("/api/v1/tokens", {"name": "a", "role": "editor", "tags": {"team": "a"}}).json["token"]

        def answers(path):
            return [self.node.request(method, f"/api/v1/{path}", headers={"Authorization": f"Bearer {token}"}).json["detail"]
                    for method in ("GET", "DELETE")]

        self.node.create(name="reports", schedule="@manually", command="true", tags={"team": "a"})
        paths = ("jobs/report", "jobs/salary", "jobs/salry", "calendars/holiday", "notifiers/chats")
        before = [answers(path) for path in paths]
        self.assertEqual(before[0], ['there is no job "report"; did you mean "reports"?'] * 2)
        for name in ("report", "salary"):
            self.node.create(name=name, schedule="@manually", command="true", tags={"team": "b"})
        self.out("calendar", "set", "holidays", "12-25", "--tag", "team=b")
        self.out("notifier", "set", "chat", "--command", "true", "--tag", "team=b")
        self.assertEqual([answers(path) for path in paths], before)

    def test_an_error_names_a_job_that_was_given_by_id(self):
        job = self.node.create(name="alone", schedule="@manually", command="true")
        self.assertIn('job "alone" is in no pipeline', self.node.get(f"/api/v1/pipelines/{job['id']}").json["detail"])


if __name__ == "__main__":
    unittest.main()
