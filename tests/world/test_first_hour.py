# ctest: tier=main
"""The small tasks of a new user: restart a job, resume one job of a pause, find a job, and see its defaults."""
import json
import re
import shlex
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.ctl import NOT_FOUND, REFUSED, RUN_FAILED, USAGE
from support.harness import wait_for


class FirstHour(CtlCase):
    def new_node(self):
        return Node(listens())

    def statuses(self, name):
        return [run["status"] for run in self.node.executions(name)]

    def test_a_trigger_waits_for_a_cancelled_run(self):
        self.enterContext(Fleet(self.node)).add("web-1")
        host = {"hosts": ["web-1"]}
        kinds = {"plain": {}, "all": {"placement": "all"}, "host": {"placement": host}, "autonomous": {"placement": host, "autonomous": True},
                 "allow": {"concurrency": "allow", "max_concurrent": 1}, "counts": {"every_run_counts": True},
                 "sets": {"params": {"a": {"type": "text"}}, "each": [{"a": "1"}]}}
        for name, more in kinds.items():
            with self.subTest(name):
                self.node.create(name=name, schedule="@yearly", command="trap '' TERM; sleep 8; sleep 3", **more)
                self.ctl("job", "trigger", name)
                self.node.clock.step(2)
                self.ctl("kill", name)
                self.ctl("job", "trigger", name)
                self.assertEqual(self.statuses(name), ["pending", "running"])
                wait_for(lambda name=name: self.statuses(name)[0] == "success", "the second run")

    def test_a_restarted_run_overlaps_as_any_other(self):
        self.node.create(name="a", schedule="* * * * *", command="trap '' TERM; sleep 400; sleep 3")
        wait_for(lambda: "running" in self.statuses("a"), "the first run")
        self.ctl("kill", "a")
        self.ctl("job", "trigger", "a")
        self.ctl("job", "trigger", "a")
        self.node.clock.step(240)
        self.assertEqual([status for status in self.statuses("a") if status != "skipped"], ["running", "cancelled"])

    def test_one_job_leaves_a_pause(self):
        self.enterContext(Fleet(self.node)).add("web-2")
        for name, more in (("a", {}), ("b", {"placement": {"hosts": ["web-2"]}, "autonomous": True}), ("c", {})):
            self.node.create(name=name, schedule="* * * * *", command="true", **more)
        path = "/api/v1/pauses/" + self.node.post("/api/v1/pauses", {"jobs": ["a", "b", "c"]}).json["id"]
        self.node.clock.step(190)
        self.ctl("resume", "a", "b")
        self.assertEqual(self.node.get(path).json["jobs"], ["c"])
        self.assertEqual(self.node.delete(path + "/jobs/a").status, 404)

        self.node.clock.step(60)
        self.assertEqual([self.statuses(name) for name in "abc"], [["success"], ["success"], []])
        self.assertEqual({gap["reason"] for gap in self.node.get("/api/v1/jobs/a/missed").json["missed"]}, {"paused"})
        self.assertEqual(self.node.delete(path + "/jobs/c").status, 204)
        self.assertEqual({pause["state"] for pause in self.node.get("/api/v1/pauses").json["pauses"]}, {"ended"})

    def test_the_defaults_are_shown(self):
        said = self.ctl("add", "dump", "0 3 1 1 *", "sleep 5")[0]
        for text in (said, self.out("status", "dump")):
            self.assertRegex(text, "(?s)UTC.*Runs +on node-1, as .*Timeout +none\n.* is skipped .*Alerts +none")
        self.ctl("notifier", "set", "ops", "--command", "true")
        self.ctl("notifier", "set", "db", "--command", "true", "--tag", "team=db")
        self.assertIn("a failure alerts ops\n", self.out("job", "get", "dump"))
        self.ctl("notifier", "delete", "ops", "db")

        self.assertNotIn("running", self.out("list"))
        self.ctl("run", "dump")
        self.node.clock.step(1)
        self.assertIn("running now", self.out("list"))

    def test_a_command_after_two_dashes_keeps_its_words(self):
        self.ctl("create", "cronjob", "a", "--cron", "@yearly", "--", "printf", "%s|", "it's $HOME", "")
        self.assertIn("it's $HOME||", self.out("run", "a", "--wait"))

    def test_the_search_reads_only_the_shown_part_of_a_url(self):
        self.node.create(name="site", schedule="@manually", webhook="http://127.0.0.1:9/wp-cron.php?token=sesame&page=7")
        for words, count in (("wp-cron", 1), ("page=7", 1), ("sesame", 0), ("token=s", 0)):
            self.assertEqual(len(self.node.get(f"/api/v1/jobs?in_command=true&q={words}").json["jobs"]), count, words)
            self.assertEqual(self.out("job", "list", "--search", words, "-o", "name"), "site\n" * count)
        self.assertIn("job list --search", self.err("search", "wp-cron", code=NOT_FOUND))
        self.assertIn('mean "q"? With in_command=true', self.node.get("/api/v1/jobs?search=x").json["detail"])

    def test_status_groups_equal_errors(self):
        for name, text in (("a", "03:00:01 disk full"), ("b", "03:00:02 disk full"), ("c", "no route")):
            self.node.create(name=name, schedule="@yearly", command=f"echo {text}; false", retry_policy={"max_attempts": 1})
            self.ctl("run", name, "--wait", code=RUN_FAILED)
        said = self.out("status")
        self.assertEqual([said.count(text) for text in ("2 problems with the same error", "disk full", "no route")], [1, 1, 1], said)
        self.assertEqual(len(json.loads(self.out("status", "--json"))["problems"]), 3)

    def test_a_crontab_leads_to_its_conversion(self):
        for text in ("# night\nMAILTO = ann\n\n0 3 * * * echo a: b\n", "*/5 * * * * true\n", "@daily true\n"):
            path = self.file("my tab.txt", text)
            for verb in ("import", "apply", "create", "diff"):
                advice = re.search(r"`chronosctl (.*) \| chronosctl (.*)`", self.err("job", verb, "-f", path, code=USAGE))
                self.assertIn(path, advice[1])
            self.assertIn("crontab - |", self.err("job", "apply", "-f", "-", stdin=text, code=USAGE))
            self.assertIn("migrate crontab", self.node.post("/api/v1/files:read", {"text": text}).json["detail"])
        self.assertIn("created", self.out(*shlex.split(advice[2]), stdin=self.out(*shlex.split(advice[1]))))

    def test_set_env_leads_to_the_job(self):
        self.node.create(name="backup", schedule="@yearly", command="true", env={"OLD": "1"})
        for job in ("backup", "job/backup", "cronjob backup"):
            said = self.err("set", "env", *job.split(), f"A=it's {job}", "B=2", code=USAGE)
            self.ctl(*shlex.split(re.search(r'mean "(.*?)"', said)[1]))
            self.assertEqual(self.job("backup")["config"]["env"], {"OLD": "1", "A": f"it's {job}", "B": "2"})
        self.assertEqual(self.out("variable", "list", "-o", "name"), "")

    def test_export_leads_to_one_job(self):
        self.node.create(name="backup", schedule="@yearly", command="true")
        advice = re.search(r"`chronosctl (.*)`", self.err("export", "backup", code=USAGE))[1]
        text = self.out(*advice.split())
        self.ctl("job", "delete", "backup")
        self.ctl("job", "import", "-f", "-", stdin=text)
        self.ctl("job", "update", "backup", "--enabled=false")
        self.assertFalse(self.job("backup")["enabled"])

    def test_keys_of_other_schedulers(self):
        keys = {"environment": {"A": "b"}, "workingDir": "/"}
        for job in ({"command": "true", **keys}, {"cmd": "true", **keys}, {"executor": "shell", "config": {"command": "true", **keys}}):
            path = self.file("a.json", json.dumps({"name": "a", "schedule": "@daily", "suspend": True, **job}))
            said = self.out("validate", path, code=REFUSED)
            for hint in ('mean "env"?', 'mean "cwd"?', '"enabled" with the opposite value'):
                self.assertIn(hint, said)

    def test_hints_of_the_api(self):
        for path, hint in (("jobs/a/fire", "mean /api/v1/jobs/{job}/trigger?"), ("jobs/a/suspend", "mean /api/v1/jobs/{job}/pause?"),
                           ("cronjobs", "mean /api/v1/jobs?"), ("jobs/a/execution", "mean GET /api/v1/jobs/{job}/executions?"),
                           ("members", "/cluster/nodes?"), ("jobs/a/frobnicate", "openapi.json")):
            self.assertIn(hint, self.node.post("/api/v1/" + path, {}).json["detail"])
        for field, meant in (("concurrencyPolicy", "concurrency"), ("WorkingDirectory", "cwd"), ("labels", "tags")):
            errors = self.node.post("/api/v1/jobs", {"name": "a", "schedule": "@daily", "command": "true", field: "x"}).json["errors"]
            self.assertIn(f'did you mean "{meant}"?', errors[0]["message"])

    def test_a_secret_tells_the_version_of_its_value(self):
        self.ctl("secret", "set", "PW", stdin="first-password\n")
        self.ctl("secret", "set", "PW", "--keep-value", "--tag", "team=a")
        self.assertEqual(self.node.get("/api/v1/variables/PW").json["value_version"], 1)
        self.assertNotIn("value_version", self.out("export"))
        self.ctl("secret", "update", "PW", stdin="second-password\n")
        self.assertNotIn("value_version", self.node.get("/api/v1/variables/PW").json)


if __name__ == "__main__":
    unittest.main()
