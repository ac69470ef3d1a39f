# ctest: tier=ci once
"""What an agent in place of cron tells people. It reads a folder of its own; replace_cron.py has a real cron."""
import json
import os
import unittest

from support.agents import LISTENS, USER, Agent, token
from support.clock import Clock
from support.harness import Node, Receiver, TestCase, wait_for
from support.manual import Page

LINES = f"0 0 1 6 * {USER} one\n0 0 1 6 * {USER} two\n"


class Words(TestCase):
    def setUp(self):
        self.clock = self.enterContext(Clock(2051222412))
        self.node = self.enterContext(Node(config=LISTENS, clock=self.clock))
        self.host = Agent("web-1", clock=self.clock)
        self.addCleanup(self.host.close)
        self.tab = self.host.work / "root/etc/cron.d/app"
        self.tab.parent.mkdir(parents=True)
        (self.host.work / "root/etc/localtime").symlink_to("/usr/share/zoneinfo/Etc/UTC")
        (self.host.work / "root/etc/passwd").write_text(f"{USER}:x:0:0::/:/bin/sh\nalice:x:7:7::/:/bin/sh\n")
        self.tab.write_text(LINES)
        self.tab.chmod(0o644)
        self.host.join(token(self.node))
        self.configure("")
        (self.host.data_dir / "replace-cron").touch()
        self.host.start()
        self.expect([], jobs=2)

    def configure(self, settings):
        (self.host.data_dir / "agent.yaml").write_text(f"cron_root: {self.host.work}/root\n{settings}")

    def jobs(self):
        return self.node.get("/api/v1/jobs").json["jobs"]

    def expect(self, causes, jobs):
        """All problems, and the number of enabled jobs."""
        def holds():
            self.clock.step(1)
            problems = self.node.get("/api/v1/problems").json["problems"]
            return (sum(job["enabled"] for job in self.jobs()) == jobs and len(problems) == len(causes) and
                    all(cause in json.dumps(problems) for cause in causes))
        wait_for(holds, f"{jobs} jobs and the problems {causes}")

    def early_warnings(self):
        """The agent makes one check at a time. So this waits for a running check, which steps of the clock would time out."""
        for job in [job for job in self.jobs() if job["enabled"] and job.get("preflight", True)][:1]:
            self.node.post("/api/v1/jobs:check", job)
        return self.node.get("/api/v1/attention").json.get("early_warnings", [])

    def test_a_line_that_cannot_start_gets_an_early_warning_without_its_secret(self):
        self.tab.write_text(f"0 0 1 6 * {USER} /no/backup --password=hunter2hunter2\n0 0 1 6 * {USER} touch {self.host.work}/ran\n")
        self.assertEqual(self.node.patch("/api/v1/hosts/web-1", {"draining": True}).status, 200)  # which stops no line

        def warnings():
            return [one for one in self.early_warnings() if "/no/backup does not exist" in one["cause"]]
        self.clock.step_until(warnings, "the early warning", 4)
        self.assertNotIn("hunter2", json.dumps(warnings()))
        self.assertFalse((self.host.work / "ran").exists())

        def inventory():
            return [entry for entry in self.node.get("/api/v1/cron/entries").json["entries"] if "/no/backup" in entry["command"]]

        def events():
            return [event for message in hook.received for event in json.loads(message[-1])["events"] if "/no/backup" in event["error"]]
        self.clock.step_until(inventory, "the line in the inventory", 4)
        hook = self.enterContext(Receiver())
        self.node.request("PUT", "/api/v1/notifiers/chat", {"webhook": {"url": hook.url}, "on": ["early_warning"], "group_wait": "0s"})
        self.clock.step_until(events, "the message", 2)
        self.assertRegex(events()[0]["line_place"], f"/{self.tab.name}:1 on web-1")
        self.assertNotIn("hunter2", json.dumps(events()))

    def test_an_alert_names_the_command_of_a_line_for_bash(self):
        hook = self.enterContext(Receiver())
        self.assertLess(self.node.request("PUT", "/api/v1/notifiers/chat", {"webhook": {"url": hook.url}, "on": ["failed"], "group_wait": "0s"}).status, 300)
        self.tab.write_text(f'SHELL=/bin/bash\nMAILTO=""\n* * * * * {USER} exit 3\n')
        self.clock.step_until(lambda: hook.received, "the alert", 2)
        self.assertEqual(json.loads(hook.received[0][-1])["events"][0]["line_command"], "exit 3")

    def test_the_agent_checks_its_lines_every_hour_unless_they_opt_out(self):
        checked, exempt = self.host.work / "checked", self.host.work / "exempt"
        for script in (checked, exempt):
            script.write_text("#!/bin/sh\n")
            script.chmod(0o755)
        self.tab.write_text(LINES + f"0 0 1 6 * {USER} {checked}\n0 0 1 6 * {USER} {exempt}\n")
        self.expect([], jobs=4)
        job, = (job for job in self.jobs() if job["name"].startswith("exempt"))
        self.assertEqual(self.node.patch(f"/api/v1/jobs/{job['id']}", {"preflight": False}).status, 200)

        def warned():
            return {one["job_name"].partition("-")[0] for one in self.early_warnings()}
        self.clock.step_until(lambda: warned() == {"one", "two"}, "the first warnings", 4)
        checked.unlink()
        exempt.write_text("#!/no/shell\n")
        os.utime(exempt, (0, 1))
        self.clock.step(3600)
        self.clock.step_until(lambda: "checked" in warned(), "the warning of the next hour", 4)
        self.assertEqual(("exempt" in warned(), exempt.stat().st_atime), (False, 0))

    def test_a_file_that_cron_ignores_is_one_problem(self):
        for job in self.jobs():  # so a deleted line is a problem
            self.assertEqual(self.node.request("PATCH", f"/api/v1/jobs/{job['id']}", {"deadline": "1h"}).status, 200)
        self.host.stop()
        self.tab.write_text(LINES.replace("6 * " + USER + " two", "13 * " + USER + " two"))
        self.host.start()
        self.expect(["/etc/cron.d/app:2: cron ignores the file because of an error"], jobs=2)
        self.assertIn("/etc/cron.d/app:2: ", self.host.call("status").stdout)
        self.tab.write_text(LINES)
        self.expect([], jobs=2)
        self.tab.chmod(0o666)
        self.expect(["/etc/cron.d/app: cron ignores the file because of its mode"], jobs=2)
        self.tab.chmod(0o644)
        self.expect([], jobs=2)
        self.tab.rename(self.host.work / "linked")
        self.tab.symlink_to(self.host.work / "linked")
        self.expect([], jobs=2)
        self.tab.unlink()
        self.expect(["is deleted"] * 2, jobs=0)

    def test_the_cluster_knows_who_would_refuse_the_takeover(self):
        def notes(query):
            self.clock.step(5)
            return [(note["kind"], "equal lines" in note["detail"]) for note in self.node.get("/api/v1/cron/notes" + query).json["notes"]]
        wait_for(lambda: notes("?takeover=true") == [], "the inventory")
        self.host.call("replace-cron", "--undo")
        self.tab.write_text(LINES * 40)
        wait_for(lambda: notes("?takeover=true") == [("takeover_refused", True)], "the refusal")
        self.assertEqual(notes(""), [])

    def test_a_line_that_cron_ignores_says_so_and_misses_its_deadline(self):
        self.tab.write_text(LINES.replace("0 0 1 6", "5 0 1 1", 1))
        job, = wait_for(lambda: self.clock.step(1) or [job for job in self.jobs() if job["schedule"] == "5 0 1 1 *"], "the changed line")
        self.assertEqual(self.node.request("PATCH", f"/api/v1/jobs/{job['id']}", {"deadline": "1m"}).status, 200)
        self.tab.chmod(0o666)
        self.expect(["because of its mode"], jobs=2)
        self.clock.step_until(lambda: "deadline" in json.dumps(self.node.get("/api/v1/problems").json["problems"]), "the deadline", 5)
        self.assertEqual([run["reason"] for run in self.node.executions(job["name"])], ["line_ignored"])
        self.assertEqual({group["reason"] for entry in self.node.get("/api/v1/cron/entries").json["entries"] for group in entry["groups"]}, {"ignored"})

    def test_the_list_says_which_lines_the_real_cron_runs(self):
        def reasons():
            self.clock.step(1)
            return sorted(group["reason"] or "" for entry in self.node.get("/api/v1/cron/entries").json["entries"] for group in entry["groups"])
        self.tab.write_text(f"{LINES}@reboot {USER} boot\n")
        wait_for(lambda: reasons() == ["", "", "with_cron"], "the line of the boot")
        self.host.call("replace-cron", "--undo")
        wait_for(lambda: reasons() == ["with_cron"] * 3, "the lines after the undo")
        self.assertIn("allow_adopt", json.dumps(self.node.post("/api/v1/cron/adopt?dry_run=true", {"all": True}).json))

    def test_commands_say_what_runs(self):
        def status_after_the_takeover():
            self.clock.step(1)
            status = self.host.call("status").stdout
            return "The agent runs 2" in status and status
        Page("guides/replace-cron.md")["1. Turn it on"].shows("agent status", wait_for(status_after_the_takeover, "the takeover"))
        for command in ("pause", "status"):
            self.assertIn("crontab lines: they keep running", self.host.call(command).stdout)
        self.configure("cron_output: [alice, alise]\ncron_running: false\n")
        for command in ("reload", "status"):
            done = self.host.call(command)
            self.assertEqual(done.stderr, 'chronos agent: warning: cron_output: this host has no user "alise"; did you mean "alice"?\n')
        self.assertIn("Cron is stopped", done.stdout)


if __name__ == "__main__":
    unittest.main()
