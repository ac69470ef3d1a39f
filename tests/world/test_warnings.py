# ctest: tier=main
"""A success with a warning: who sees it, which message it causes, how it ends, and output of commands that are usually silent."""
import json
import re
import shlex
import unittest
from pathlib import Path

from support.world import START, Fleet

from support.world_cases import on_call
from support.world_cases import restore as restore_cases
from support.world_cases import watched
from support.ctl import REFUSED, USAGE
from support.harness import Receiver, rfc3339
from support.world_cases.problems import DAY_S, HOUR_S

CHANGELOG = Path(__file__).parents[2] / "CHANGELOG.md"
NOT_FOUND = "backup.sh: 3: mysqldump: not found\n"
TRACEBACK = 'Traceback (most recent call last):\n  File "a.py", line 7, in main\n{}\ndone\n'
DENIED = "mysqldump: Got error: 1045: Access denied\n"
ALL_HOSTS = {"hosts": ["web-*"], "all": True}


class Case(on_call.Case):
    """A command prints the file that is named after its job, its host or its value of `who`."""

    def setUp(self):
        super().setUp()
        self.notifier("chat", on=["recommended"])

    def job(self, name, before="", **fields):
        command = f'{before} cd {self.folder}; cat {name} "$CHRONOS_NODE_ID" "w${{CHRONOS_PARAM_WHO:-}}" 2>/dev/null || true'
        self.node.create(name=name, command=command, **{"schedule": "@manually"} | fields)

    def prints(self, text="", name="backup", where=None, times=1):
        (self.folder / (where or name)).write_text(text)
        return [self.trigger(name) for _ in range(times)][-1]

    def silent(self, name="backup", **fields):
        self.job(name, **fields)
        self.prints(name=name, times=7)

    def warnings(self, *members, job=None):
        found = self.api("GET", f"/jobs/{job}/attention" if job else "/attention").get("run_warnings", [])
        return [tuple(one.get(member) for member in members) if len(members) > 1 else one[members[0]] for one in found]

    def kinds(self, notifier="chat"):
        return [event.get("warning_kind", event["event"]) for event in self.events(notifier)]

    def follow(self, text):
        """Runs the command that a text gives for a harmless warning."""
        self.out(*shlex.split(re.search(r"harmless: chronosctl (.*)", text)[1]))

    def later(self, seconds):
        self.node.clock.set(self.node.clock.now() + seconds)
        self.node.clock.step(5)

    def check_store(self):
        watched.Lines.check_store(self)


class Views(Case):
    def test_it_is_shown_and_stays_a_success(self):
        self.job("backup", retry_policy={"max_attempts": 3})
        self.node.create(name="upload", depends_on=["backup"], command="true")
        run = self.api("GET", "/executions/" + self.prints(NOT_FOUND))
        self.assertEqual((run["status"], len(run["attempts"]), self.node.executions("upload")[0]["status"]), ("success", 1, "success"))
        self.assertEqual(self.warnings("job_name", "warning_kind", "execution_id", "warning"), [("backup", "missing_command", run["id"], run["warning"])])

        health = self.api("GET", "/jobs/backup?overview=true")["health"]
        self.assertEqual((health["state"], health["shown"]["state"], health["shown"]["tone"], self.problems()), ("ok", "warning", "warning", []))
        self.assertRegex(self.out("status", "--check"), r"Warning: +backup succeeded with a warning: the shell did not find a command")
        self.assertEqual(len(json.loads(self.out("status", "-o", "json"))["run_warnings"]), 1)
        self.assertRegex(self.out("job", "get", "backup"), "Warning +backup succeeded")
        self.assertRegex(self.out("job", "list"), "backup .* warning")

        self.prints("all is well\n")
        self.assertEqual((self.warnings("job_name"), self.kinds()), ([], ["missing_command"]))

    def test_a_scope_and_a_team_see_only_their_own(self):
        self.notifier("shop", on=["warning"], tags={"team": "shop"}, output=True)
        self.job("backup", tags={"team": "bank"})
        self.prints(NOT_FOUND)
        for team, expected in (("shop", []), ("bank", ["backup"])):
            token = self.api("POST", "/tokens", {"name": team, "role": "viewer", "tags": {"team": team}})["token"]
            found = self.node.get("/api/v1/attention", headers={"Authorization": f"Bearer {token}"}).json
            self.assertEqual([one["job_name"] for one in found.get("run_warnings", [])], expected)
        self.assertEqual([path for _, path, _, _ in self.hook.received], ["/chat"])

    def test_a_disabled_job_shows_none(self):
        self.job("backup")
        self.prints(NOT_FOUND)
        self.out("job", "disable", "backup")
        self.notifier("new", on=["warning"])
        self.assertEqual((self.warnings("job_name"), self.kinds("new")), ([], []))
        self.out("job", "enable", "backup")
        self.assertEqual((self.warnings("job_name"), self.kinds("new"), self.kinds()), (["backup"], ["missing_command"], ["missing_command"]))

    def test_the_doubt_of_an_executor(self):
        site = self.enterContext(Receiver(lambda path, nth: (200, {"Content-Type": "application/json"}, b'{"status": "error"}')))
        self.node.create(name="hook", schedule="@manually", webhook={"url": site.url})
        self.trigger("hook")
        self.assertEqual(self.kinds(), ["executor"])
        self.follow(self.messages()[0]["text"])
        self.trigger("hook")
        self.assertEqual(self.warnings("job_name"), [])


class Messages(Case):
    def test_who_gets_it_and_with_which_output(self):
        self.notifier("default")
        self.notifier("lines", on=["warning"], output=True)
        self.notifier("successes", on=["success", "warning"], skip_empty=True)
        self.silent()
        self.prints(DENIED, times=2)
        self.assertEqual([self.kinds(name) for name in ("default", "chat", "lines", "successes")], [["output"], ["output"], ["output"], ["success"] * 2])
        self.assertEqual(self.messages()[0]["subject"], "backup succeeded with a warning")
        self.assertNotIn("Access denied", json.dumps(self.messages()))
        self.assertRegex(self.messages("lines")[0]["text"], "(?s)Kind of warning: output\n.*Last lines of output:\n  mysqldump: Got")

    def test_the_command_of_the_changelog_keeps_the_other_events(self):
        words = shlex.split(re.search(r"`chronosctl (notifier set mail [^`]*warning)`", CHANGELOG.read_text())[1])
        self.assertIn("existing notifier", self.err(*words, code=USAGE))
        self.notifier("mail", on=["failed", "unusual"])
        self.job("backup")
        self.prints(NOT_FOUND)
        self.out(*words)
        self.assertEqual((self.api("GET", "/notifiers/mail")["on"], self.kinds("mail")), (["failed", "unusual", "warning"], ["missing_command"]))

    def test_one_message_a_day_if_it_alternates_and_one_if_it_lasts(self):
        self.job("backup")
        for _ in range(3):
            self.prints(NOT_FOUND)
            self.prints("fine\n")
            self.later(7 * HOUR_S)
        self.prints(NOT_FOUND)
        self.restart()
        self.assertEqual(self.kinds(), ["missing_command"])

        self.node.clock.step(3 * HOUR_S)
        self.assertEqual(self.kinds(), ["missing_command"] * 2)
        self.later(2 * DAY_S)
        self.restart()
        self.prints(NOT_FOUND.replace("mysqldump", "gzip"))
        self.assertEqual(len(self.kinds()), 2)

    def test_it_outlasts_a_mute_a_restart_and_a_refusal(self):
        refusing = self.enterContext(Receiver(lambda path, nth: (403 if nth == 1 else 200, {}, b"")))
        self.notifier("flaky", on=["warning"], webhook={"url": refusing.url})
        self.job("backup")
        self.mute(600, job="backup")
        self.prints(NOT_FOUND)
        self.restart()
        self.assertEqual(self.kinds(), [])
        self.node.clock.step(600)
        self.assertEqual((self.kinds().count("missing_command"), len(refusing.received)), (1, 1))
        self.node.clock.step(HOUR_S + 60)
        self.assertEqual([json.loads(body)["events"][0]["event"] for _, _, _, body in refusing.received], ["warning"] * 2)

    def test_the_last_run_of_a_job(self):
        for name, fields in (("stays", {}), ("leaves", {"after_last": "delete"})):
            (self.folder / name).write_text(NOT_FOUND)
            self.job(name, schedule=f"@at {rfc3339(START + 30)}", **fields)
        self.node.clock.step(60)
        self.assertEqual((sorted(event["job"] for event in self.events()), self.warnings("job_name")), (["leaves", "stays"], ["stays"]))
        self.check_store()


class Silence(Case):
    def test_it_needs_seven_in_a_row_and_then_stays(self):
        self.job("backup")
        for _ in range(2):
            self.prints(times=6)
            self.prints(DENIED)
        self.assertEqual(self.warnings("job_name"), [])

        self.prints(times=7)
        self.api("PATCH", "/jobs/backup", {"env": {"PASSWORD": "wrong"}})
        for _ in range(2):
            run = self.prints(DENIED, times=8)
            self.assertEqual(self.warnings("warning_kind", "execution_id"), [("output", run)])
            self.assertIn("usually prints nothing", self.api("GET", f"/executions/{run}")["warning"])
            self.prints()
            self.assertEqual(self.warnings("job_name"), [])

    def test_other_runs_neither_count_nor_end_it(self):
        self.job("backup", f"[ ! -e {self.folder}/code ] || exit $(cat {self.folder}/code);", skip_exit_codes=[9], retry_policy={"max_attempts": 1})
        self.prints("9", where="code", times=7)
        (self.folder / "code").unlink()
        self.prints("work\n")
        self.assertEqual(self.warnings("job_name"), [])

        self.prints(times=7)
        run = self.prints(DENIED)
        self.prints("9", where="code")
        self.prints("1", where="code")
        self.api("POST", "/jobs/backup/trigger", {"config": {"command": "true"}})
        self.node.clock.step(1)
        self.assertEqual(self.warnings("execution_id"), [run])

    def test_it_can_be_turned_off(self):
        self.silent()
        self.prints(DENIED)
        self.out(*shlex.split(re.search(r"any output of this job: chronosctl (.*)", self.messages()[0]["text"])[1]))
        self.assertEqual(self.warnings("job_name"), [])
        self.assertNotIn("warning", self.api("GET", "/executions/" + self.prints("anything\n")))
        self.prints(NOT_FOUND)
        self.assertEqual(self.kinds(), ["output", "missing_command"])


class Filters(Case):
    """A healthy run counts as having had nothing to do, because its grep finds no line."""

    def line(self, program="backup"):
        (self.folder / program).write_text('#!/bin/sh\ncat said; exit "$(cat code)"\n')
        (self.folder / program).chmod(0o755)
        command = f"[ ! -e idle ] && ./{program} 2>&1 | grep -v noise"
        self.node.create(name="line", schedule="@manually", command=command, cwd=str(self.folder), observe_guards=True, strict=False)  # as a crontab line

    def ends(self, code, text="", times=1):
        (self.folder / "code").write_text(str(code))
        self.prints(f"noise\n{text}", name="line", where="said", times=times)
        return self.warnings("warning_kind")

    def test_a_healthy_run_ends_the_warning_and_counts_as_silent(self):
        self.line()
        self.assertEqual(self.ends(2, DENIED), ["failed_in_pipe"])
        (self.folder / "idle").touch()
        self.assertEqual(self.ends(0), ["failed_in_pipe"])
        (self.folder / "idle").unlink()
        self.assertEqual(self.ends(0, times=7), [])
        self.assertEqual(self.ends(0, DENIED), ["output"])

    def test_another_exit_code_is_not_accepted(self):
        self.line()
        self.ends(3, "3 files skipped\n")
        self.follow(self.out("status"))
        self.assertEqual((self.ends(3, "12 files skipped\n"), self.ends(137, "3 files skipped\n")), ([], ["failed_in_pipe"]))

    def test_changed_files_stay_accepted(self):
        self.line("tar")
        self.assertEqual(self.ends(1, "a.log changed\n"), ["changed_files"])
        self.follow(self.messages()[0]["text"])
        self.assertEqual((self.ends(1, "b.log changed\n"), self.ends(1), self.ends(2, DENIED)), ([], [], ["failed_in_pipe"]))


class Acceptance(Case):
    def test_digits_may_differ_also_in_long_output(self):
        def listing(count, middle=""):
            return f"removed {count} files\n" * 5000 + middle + f"freed {count} MB\n" * 5000

        self.silent()
        self.prints(listing(12))
        self.follow(self.out("status"))
        self.prints(listing(7))
        self.assertEqual(self.warnings("job_name"), [])
        self.prints(listing(7, DENIED))
        self.assertEqual(self.kinds(), ["output"] * 2)

    def test_of_a_talkative_command_only_the_complaints_count(self):
        self.job("backup")
        for harmless, other in ((NOT_FOUND, NOT_FOUND + "backup.sh: 9: gzip: not found\n"), map(TRACEBACK.format, ("Timeout: 3 s", "KeyError"))):
            self.prints("Monday\n" + harmless)
            self.follow(self.messages()[-1]["text"])
            self.prints("Tuesday\n" + harmless.replace("3", "45") * 2)
            self.assertEqual(self.warnings("job_name"), [])
            self.prints(other)
            self.assertEqual(self.warnings("job_name"), ["backup"])
            self.follow(self.messages()[-1]["text"])
        self.assertEqual(self.kinds(), ["missing_command"] * 2 + ["traceback"] * 2)

    def test_an_accepted_complaint_hides_no_further_output_of_a_silent_command(self):
        self.silent()
        self.prints(NOT_FOUND)
        self.follow(self.out("status"))
        self.prints(NOT_FOUND)
        self.assertEqual(self.warnings("job_name"), [])
        self.prints(NOT_FOUND + DENIED)
        self.assertEqual(self.warnings("job_name"), ["backup"])
        self.out("job", "update", "backup", "--accepted-warning", "missing_command")
        self.trigger("backup")
        self.assertEqual(self.warnings("warning_kind"), ["output"])

    def test_a_run_does_not_show_an_accepted_warning(self):
        self.job("backup")
        self.prints(NOT_FOUND)
        for accepted in *self.warnings("warning_id"), "missing_command":
            self.out("job", "update", "backup", "--accepted-warning", accepted)
            run = self.api("GET", "/executions/" + self.prints(NOT_FOUND))
            self.assertNotIn("did not find", json.dumps(run))
        self.assertIn("warning", self.api("GET", "/executions/" + self.prints(TRACEBACK.format("KeyError"))))

    def test_a_typo_is_refused(self):
        self.job("backup")
        for word in ("ouput", "output-", "output-3f2a9c1", "output-3F2A9C1B", "-3f2a9c1b", 'output","x'):
            self.assertIn("these kinds: executor, output,", self.err("job", "update", "backup", f"--accepted-warning={word}", code=REFUSED))


class Places(Case):
    def fleet(self):
        self.enterContext(Fleet(self.node)).add("web-1", "web-2", "web-3")

    def test_each_host_has_its_own(self):
        self.fleet()
        self.notifier("chat", on=["warning"], output=True)
        (self.folder / "web-3").write_text("always prints\n")
        self.silent(placement=ALL_HOSTS)
        run = self.prints(DENIED, where="web-2", times=3)
        self.assertEqual(self.warnings("host", "others"), [("web-2", None)])
        self.assertRegex(self.api("GET", f"/executions/{run}")["warning"], "^web-2: the command usually")
        self.assertEqual([(event["nodes"], event["output"].strip()) for event in self.events()], [(["web-2"], DENIED.strip())])

        self.later(2 * DAY_S)
        self.prints(DENIED, where="web-1")
        self.assertEqual((self.warnings("host", job="backup"), self.warnings("others"), len(self.events())), (["web-1", "web-2"], [1], 1))

        self.assertEqual(self.node.delete("/api/v1/hosts/web-2").status, 204)
        self.prints(where="web-1", times=2)
        self.assertEqual(self.warnings("host"), [])
        self.out("job", "delete", "backup")
        self.check_store()

    def test_the_mute_of_one_host_hides_no_other(self):
        self.fleet()
        self.job("backup", placement=ALL_HOSTS)
        self.mute(host="web-1")
        self.prints(NOT_FOUND, where="web-1")
        self.assertEqual(self.kinds(), [])
        self.prints(NOT_FOUND, where="web-2")
        self.assertEqual([message["subject"] for message in self.messages()], ["backup succeeded with a warning on web-2 (and 1 more)"])

    def test_one_host_and_autonomous_jobs(self):
        self.fleet()
        self.job("one", schedule="* * * * *", placement={"hosts": ["web-1"]})
        self.job("alone", schedule="* * * * *", placement=ALL_HOSTS, autonomous=True)
        self.minutes(8)
        (self.folder / "one").write_text(DENIED)
        (self.folder / "alone").write_text(TRACEBACK.format("KeyError"))
        self.minutes(2)
        self.assertIn("usually prints nothing", self.node.executions("one")[0]["warning"])
        self.assertEqual((self.warnings("job_name", "warning_kind"), sorted(self.kinds())), ([("one", "output"), ("alone", "traceback")], ["output", "traceback"]))

    def test_each_set_has_its_own(self):
        (self.folder / "wc").write_text("always prints\n")
        self.job("dump", schedule="* * * * *", params={"who": ""}, each=[{"who": who} for who in "abc"])
        self.minutes(7)
        (self.folder / "wa").write_text(DENIED)
        self.minutes(3)
        for _ in range(3):
            self.trigger("dump", who="b")
        self.assertEqual((self.warnings("about"), self.told()), (["who=a"], ["warning who=a"]))
        self.api("PATCH", "/jobs/dump", {"each": [{"who": "b"}]})
        self.minutes(2)
        self.assertEqual(self.warnings("about"), [])


class Restore(Case):
    snapshot, restore = restore_cases.Restore.snapshot, restore_cases.Restore.restore

    def test_the_warning_its_message_and_the_count_come_back(self):
        self.silent()
        self.prints(DENIED)
        self.restore(self.snapshot())
        self.assertEqual((self.warnings("warning_kind"), self.kinds().count("output")), (["output"], 1))
        self.prints()
        self.prints(DENIED)
        self.assertEqual(self.warnings("warning_kind"), ["output"])


if __name__ == "__main__":
    unittest.main()
