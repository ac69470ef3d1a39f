# ctest: tier=ci once
"""Exit code 1 of a crontab line is a success only if its guard has caused it: with --jobs, after migrate, and after each advice."""
import fcntl
import json
import os
import re
import shutil
import unittest

from support.file_node import FileNode, isolate
from support.harness import TestCase, wait_for

RARE = "0 0 29 2 *"
DONE, FAILED, NOTHING = ("success", 0), ("failed", 1), ("success", 1)
LINES = {
    "flock -n @/free true": DONE,
    "flock -n @/free false": FAILED,
    "flock -n @/free -c 'exit 75'": ("failed", 75),
    "flock -n @/free -c 'read a && [ $a = b ]'%b%": DONE,
    "flock -n @/free -c '! [ -e /dev/fd/8 -o -e /dev/fd/9 ]'": DONE,
    "flock -n @/taken false": NOTHING,
    "flock -n @/taken -c false >/dev/null # a comment": NOTHING,
    "flock -n @/free true && false": FAILED,
    "flock -n @/taken false 2>/dev/null": FAILED,
    "test -d @ && flock -n @/taken false": NOTHING,
    "test -d @ && false": FAILED,
    "test -d @/absent && exec false": NOTHING,
    "test -d @/absent && false || true": DONE,
    "test -d @/absent || false": FAILED,
    "test -d @/absent": FAILED,
    "cd @ && test -d absent && false": FAILED,
    "echo a | grep b": NOTHING,
    "yes | head -1 | grep c | grep b": NOTHING,
    "(echo a; echo c) | grep b": NOTHING,
    "test -d @ && echo a|grep b": NOTHING,
    "echo a | grep -q b": FAILED,
    "false && echo a | grep b": FAILED,
    "false || grep b /dev/null": FAILED,
    "test -d @ && grep -q a /dev/null && false": NOTHING,
    "test -d @ && ! grep -q a /dev/null && false": FAILED,
    "{ [ -e @/absent ] || [ -f @ ]; } && false": NOTHING,
    "[ -e @/absent ] && false; [ -f @ ] && false": NOTHING,
    "[ -d @ ] && false; [ -f @ ] && true": FAILED,
    "LOCK=@/taken; flock -n $LOCK false | grep -v a": NOTHING,
    "flock -n @/taken false 2>&1 | grep -v a": NOTHING,
    "flock -n @/free -c 'test -f @ && false'": NOTHING,
    "flock -n @/free -c 'test -d @ && false'": FAILED,
}
# Debian builds BusyBox without flock. This one has the same options, and the same code for its own errors.
SMALL_FLOCK = """#!/bin/sh
case $1 in -[sxun]) ;; *) exit 1 ;; esac
case $2 in -*) exit 1 ;; esac
true >>"$2" || exit 1
exec /usr/bin/flock "$@"
"""


@unittest.skipUnless(isolate(), "needs root, for namespaces")
class Guards(TestCase):
    def setUp(self):
        self.node = FileNode("", arguments=["--dialect", "cron"])
        self.addCleanup(self.node.close)
        fcntl.flock(self.enterContext((self.node.work / "taken").open("w")), fcntl.LOCK_EX)

    def crontab(self, lines, head=""):
        return (head + "".join(f"ROW={row}\n{RARE} {line}\n" for row, line in enumerate(lines))).replace("@", str(self.node.work))

    def result(self, job):
        run = self.node.ended(self.node.trigger(job["name"])["id"])
        self.assertFalse(run.get("output"), job)
        return run["status"], run["exit_code"]

    def assert_results(self, lines):
        jobs = [job for job in self.node.jobs() if "ROW" in job["config"].get("env", {})]
        self.assertEqual({list(lines)[int(job["config"]["env"]["ROW"])]: self.result(job) for job in jobs}, lines)

    def start(self, lines, head=""):
        self.node.write(self.crontab(lines, head))
        self.node.start()

    def create(self, name, command, **fields):
        return self.node.create(name=name, schedule=RARE, command=command.replace("@", str(self.node.work)), **fields)

    def test_a_failure_before_grep_stays_a_failure(self):
        self.start({"true": DONE})
        feeders = ("false", "false 2>&1 | cat", "exec false", "set -e; false", "(set -e; false; true)", "test -d @ && false", "flock -n @/free false")
        for row, feeder in enumerate(feeders):
            for shell in ("sh", "bash"):
                argv = [shell, "-c", feeder.replace("@", str(self.node.work)) + " | grep -v noise"]
                self.node.create(name=f"{shell}-{row}", schedule=RARE, executor="shell", config={"argv": argv}, observe_guards=True)
                run = self.node.ended(self.node.trigger(f"{shell}-{row}")["id"])
                self.assertEqual((run["status"], run["output"]), ("failed", "chronos: a command before grep exited with code 1\n"), argv)

    def test_with_sh_and_bash(self):
        self.start(LINES)
        self.assert_results(LINES)
        self.node.reload(self.crontab(LINES, "SHELL=/bin/bash\n"))
        self.assert_results(LINES)

    @unittest.skipUnless(shutil.which("busybox"), "needs busybox")
    def test_with_busybox(self):
        real = os.environ.get("REAL_BUSYBOX")  # `long layer` compiles one with flock
        (self.node.work / "sh").symlink_to(real or shutil.which("busybox"))
        if real:
            (self.node.work / "flock").symlink_to(real)
        else:
            (self.node.work / "flock").write_text(SMALL_FLOCK)
            (self.node.work / "flock").chmod(0o755)
        self.start(LINES, "SHELL=@/sh\nPATH=@:/usr/bin:/bin\n")
        self.assert_results(LINES)
        self.assertEqual(self.result(self.create("a", "flock -n /absent/a true 2>/dev/null", observe_guards=True, env={"PATH": str(self.node.work)})), FAILED)

    def test_after_migrate(self):
        self.start([], f"{RARE} date\n")
        (self.node.work / "old").write_text(self.crontab(LINES))
        printed = self.node.ctl("migrate", "crontab", str(self.node.work / "old"), "--timezone", "UTC", "-o", "json")
        for job in json.JSONDecoder().raw_decode(printed, re.search(r"^[\[{]", printed, re.M).start())[0]["jobs"]:
            self.node.create(**job)
        self.assert_results(LINES)

    def test_with_options_of_the_executor(self):
        self.start(["true"])
        self.assertEqual(self.result(self.create("a", "flock -n @/taken false", observe_guards=True, strict=True, streams="separate")), NOTHING)
        self.assertEqual(self.node.ended(self.node.trigger(self.create("b", "false | grep b", observe_guards=True, strict=True)["name"])["id"])["status"], "failed")

    def test_job_check_finds_a_stored_guess(self):
        self.start(["true"])
        jobs = [self.create(lock, f"flock -n @/{lock} false", guarded=True) for lock in ("free", "taken")]
        self.assertEqual([self.result(job) for job in jobs], [NOTHING, NOTHING])
        for job in jobs:
            self.assertIn("guard_hides_failure", self.node.ctl("job", "check", job["name"]))
            self.node.ctl("job", "update", job["name"], "--observe-guards", "--guarded=false")
        self.assertNotIn("guard_hides_failure", self.node.ctl("job", "check", "free", "taken"))
        self.assertEqual([self.result(job) for job in jobs], [FAILED, NOTHING])

    def test_the_advice_for_a_line_with_a_log(self):
        self.start(["flock -n @/taken false >>@/log 2>&1"])
        lock, test, grep = re.findall("`(.*?)`", wait_for(lambda: re.search("redirects its errors.*", self.node.log()), "the advice")[0])
        test = test.replace("COMMAND", "false >>@/log 2>&1")
        lines = {f"{lock} @/taken false >>@/log 2>&1": DONE, f"{lock} @/free false >>@/log 2>&1": FAILED,
                 test.replace("TEST", "test -d /absent"): DONE, test.replace("TEST", "test -d /"): FAILED,
                 f"true 2>@/log && date | {grep}": DONE, f"false 2>@/log && date | {grep}": FAILED}
        self.node.reload(self.crontab(lines))
        self.assert_results(lines)
        self.assertEqual(self.node.log().count("redirects its errors"), 1)


if __name__ == "__main__":
    unittest.main()
