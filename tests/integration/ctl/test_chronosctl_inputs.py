# ctest: tier=ci once
"""Files and flags as people type them."""
import json
import select
import subprocess
import unittest

from support.ctl import CTL, DEADLINE_S, REFUSED, RUN_FAILED, USAGE, CtlCase

FILE = """\
x-nightly: &nightly
  schedule: "0 4 * * *"
  timezone: Europe/Berlin
  retry_policy: {max_attempts: "3"}
  nice: "5"
  start_at: 2090-01-07
  end_at: 2091-01-07 09:00:00 +0100
locks:
  - {name: db, capacity: "2"}
jobs:
  - {<<: *nightly, name: first, command: echo first, enabled: "false"}
  - {<<: *nightly, name: second, command: echo second, timezone: Asia/Tokyo}
"""


class Inputs(CtlCase):
    def test_other_spellings_are_stored_in_one_form(self):
        path = self.file("jobs.yaml", FILE)
        self.assertEqual(self.ctl("job", "apply", "-f", path)[1], "")
        first = self.job("first")
        self.assertEqual((first["start_at"], first["end_at"], first["retry_policy"]["max_attempts"], first["config"]["nice"], first["enabled"]),
                         ("2090-01-06T23:00:00.000Z", "2091-01-07T08:00:00.000Z", 3, 5, False))
        self.assertEqual(self.job("second")["start_at"], "2090-01-06T15:00:00.000Z")
        for again in (path, self.file("export.yaml", self.out("job", "export"))):
            self.assertEqual(self.out("job", "apply", "-f", again).count('" unchanged'), 3)
            self.out("job", "diff", "-f", again)

    def test_a_mistake_in_a_parent_is_the_only_one_named(self):
        path = self.file("steps.yaml", '- {name: extract, schedule: "0 25 * * *", command: "true"}\n- {name: load, depends_on: [extract], command: "true"}\n')
        for command in (["apply"], ["apply", "--dry-run"], ["diff"], ["import"]):
            first, second = self.err("job", *command, "-f", path, code=REFUSED).splitlines()[:2]
            self.assertIn('job "extract": schedule:', first)
            self.assertIn('job "load": depends_on/0: needs the job "extract"', second)

    def test_a_date_means_the_same_in_a_patch_and_a_flag(self):
        self.out("job", "create", "--name", "a", "--schedule", "@daily", "--timezone", "Asia/Tokyo", "--command", "true", "--end-at", "2090-01-07")
        by_flag = self.job("a")["end_at"]
        answer = self.node.patch("/api/v1/jobs/a", {"end_at": "2090-01-07"}).json
        self.assertEqual([by_flag, answer["end_at"]], ["2090-01-06T15:00:00.000Z"] * 2)
        self.assertIn("does not run on it", json.dumps(answer["warnings"]))

    def test_a_refused_option_is_named_by_its_flag(self):
        create = ("job", "create", "--name", "a", "--schedule", "@daily", "--command", "true")
        for flag, value in (("--user", "no-such-user"), ("--cwd", "relative")):
            self.assertRegex(self.ctl(*create, flag, value, code=REFUSED)[1], f'^chronosctl: {flag}: [^:]*"{value}"')
        self.out(*create)
        self.assertIn("chronosctl: --user: ", self.ctl("job", "update", "a", "--user", "no-such-user", code=REFUSED)[1])

    def test_causes_are_named(self):
        job = "name: a\nschedule: '@daily'\n"
        for text, code, words in ((job + 'command: echo "see #ops"\n', REFUSED, 'a.yaml:3:19: warning: " #" begins a comment'),
                                  (job + "command: a\nenv:\n\u00a0\u00a0A: b\n", REFUSED, "a.yaml:5:1: warning: YAML takes a no-break space"),
                                  ("defaults: &a {}\njobs: []\n", USAGE, 'a key for shared parts begins with "x-"')):
            self.assertIn(words, self.ctl("job", "apply", "--dry-run", "-f", self.file("a.yaml", text), code=code)[1])
        self.assertIn("an en dash (U+2013)", self.err("job", "list", "\u2013-tag", "a=b", code=USAGE))

    def test_a_name_with_a_slash_gets_the_rule_for_names(self):
        path = self.file("a.yaml", "{name: a/b, schedule: '@daily', command: a}")
        self.assertIn('name: "/" is not allowed; use letters', self.err("job", "apply", "-f", path, code=REFUSED))

    def test_a_zone_without_daylight_saving_time_gets_a_warning(self):
        self.assertIn("America/New_York", self.ctl("job", "create", "--name", "a", "--schedule", "@daily", "--timezone", "EST", "--command", "a")[1])

    def test_an_export_is_read_without_warnings(self):
        self.node.create(name="a", schedule="@daily", command="a", env={"A": "\u201cb\u201d", "B": "\u2018b\u2019", "C": "\u00a0b"})
        text, warnings = self.ctl("job", "export")
        self.assertEqual(warnings + self.ctl("job", "apply", "-f", self.file("export.yaml", text))[1], "")

    def test_each_day_of_a_calendar_is_shown_as_left_out(self):
        path = self.file("days.txt", "2090-12-31 New Year's Eve\n2091-01-01 New Year\n")
        self.addCleanup(self.node.delete, "/api/v1/calendars/days")
        for result in ("created", "unchanged"):
            *names, last = self.out("calendar", "set", "days", "-f", path, "--add").splitlines()
            self.assertEqual((names[1:], last), (["2090-12-31  New Year's Eve  -", "2091-01-01  New Year        -"], f'calendar "days" {result}: 2 days'))
        self.node.create(name="a", schedule="0 9 * * *", command="a", exclude=["days"])
        upcoming = self.node.get("/api/v1/jobs/a/upcoming?from=2090-12-30T00:00:00Z").json
        self.assertEqual([one["time"][:10] for one in upcoming["excluded"]], ["2090-12-31", "2091-01-01"])
        self.assertRegex(self.out("job", "explain", "a", "2090-12-31 09:00"), r"Previous scheduled time: 2090-12-30[^,]*\n +Next scheduled time: 2091-01-01.*, left out \(calendar\)")

    def test_waiting_reports_a_failed_attempt_before_the_retry(self):
        self.node.create(name="a", schedule="@manually", command="exit 3", retry_policy={"max_attempts": 2, "initial_interval": "1h", "max_interval": "1h"})
        with subprocess.Popen([str(CTL), "--server", self.server, "job", "trigger", "a", "--wait", "-o", "name"], stdout=subprocess.PIPE, stderr=subprocess.PIPE) as waiting:
            line = waiting.stderr.readline() if select.select([waiting.stderr], [], [], DEADLINE_S)[0] else b""
            waiting.kill()
        self.assertIn(b"; waiting for the retry", line)

    def test_waiting_names_earlier_attempts(self):
        self.node.create(name="a", schedule="@manually", command="exit 3", retry_policy={"max_attempts": 2, "initial_interval": "100ms"})
        self.assertRegex(self.out("job", "trigger", "a", "--wait", code=RUN_FAILED), r"(?s)\nAttempt 1 failed.*, attempt 2\)\nFailed after ")
        out, err = self.ctl("job", "trigger", "a", "--wait", "-o", "name", code=RUN_FAILED)
        self.assertRegex(err, r"^chronosctl: attempt 1 of .* ended: fail.*3.*\n.*run output exec_\w+ --attempt 1\n$")
        self.assertEqual(len(out.splitlines()), 1)


if __name__ == "__main__":
    unittest.main()
