# ctest: tier=ci once
# ctest: tier=long part=leaving_cron CHRONOS_TEST_SEEDS=30
"""Random lines do the same under Debian's cron, as converted jobs, and under `--jobs --dialect cron`. Their advice keeps its promise.

The programs `good`, `bad`, `tar` and `diff` are stand-ins, which record their arguments, user, directory and input in a file for each line."""
import fcntl
import os
import random
import re
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from support.cron import Cron
from support.ctl import CtlCase
from support.file_node import FileNode, isolate
from support.harness import Node

SEED, SEEDS = int(os.environ.get("CHRONOS_TEST_SEED", 1)), int(os.environ.get("CHRONOS_TEST_SEEDS", 2))
LINES, RARE, USERS = 20, "0 0 29 2 *", ("daemon", "games")
STAND_IN = r"""#!/bin/sh
input=; while IFS= read -r line; do input="$input$line~"; done
words=; for word; do words="$words[$word]"; done
printf '%s\n' "${0##*/} $words user=$(id -u) A=$A input=$input$line in $PWD" >>"$OUT/$LINE.calls"
trap '' PIPE # whether a reader with </dev/null has ended already is a race
[ "$1" != loud ] || echo printed 2>/dev/null
[ "${0##*/}" = good ]
"""
VARIABLES = ["A=one", 'A = " two  words "', "A='$HOME/x'", "A=${env:PATH}", "A=50%", 'A=""', "SHELL=/bin/bash", "SHELL=/bin/sh"]
GUARDS = ["", "", "", "test -d / && ", "[ -e /missing ] && ", "test -e /missing || ", "flock -n $OUT/$LINE.lock ", "cd /usr && ", "cd /missing; "]
ARGUMENTS = ["", "", " loud", " $A", ' "$A"', " 'a  b'", r" 80\%", r" 'a\\b'", " ${A:-none}", " '${env:A}'"]
REDIRECTIONS = ["", "", "", " >/dev/null", " >>$OUT/$LINE.log 2>&1", " 2>/dev/null", " </dev/null"]
FORMS = ["@", "@", "@; @", "@; @; @", "@ && @", "@ || @", "@ | @", "@ | @; @", "@ | @ && @", "@ || echo failed", "@ && echo ok || echo failed",
         "@ | grep printed", "@ | grep -v printed", "@; echo done"]
ENDS = ["", "", "", "", " # note", "%input", r"%one%%50\%"]

OPEN_FIRST_GUARDS = ["test -d / && ", "[ -d / ] && ", "[ -d / ] || exit 0; ", "{ [ -e /missing ] || [ -d / ]; } && ", "[ -e /missing ] && bad; [ -d / ] && "]
FIRST_GUARDS = [*OPEN_FIRST_GUARDS, "[ -e /missing ] && ", "{ [ -e /missing ] || [ -f / ]; } && "]
OPEN_SECOND_GUARDS = ["grep -q root /etc/passwd && ", "! pgrep -x absent && ", "! pidof absent && ", "cmp -s /etc/group /etc/group && ", "[ -d / ] && ",
                      "flock -n $FREE ", "flock -n $OUT/$LINE.lock ", ""]
DECLINING_PROBES = ["grep -q absent: /etc/passwd && ", "pgrep -x absent && ", "cmp /etc/passwd /etc/group && "]
SECOND_GUARDS = [*OPEN_SECOND_GUARDS, *DECLINING_PROBES, "flock -n $TAKEN "]
WORK = ["good", "good loud", "bad", "bad loud"]
FILTERS = [" | grep printed", " 2>&1 | grep -v printed", " | sort | grep -v noise"]


def make_guarded_crontab(draw, has_users):
    """Each line has two guards, or a guard and a filter, or all of these. It calls one program at most, and each third line does call one."""
    def line(must_work):
        work = draw.choice(WORK + ["tar", "tar loud", "diff"]) + draw.choice(FILTERS) if draw.random() < 0.6 else draw.choice(WORK)
        if must_work:
            return draw.choice(OPEN_FIRST_GUARDS) + draw.choice(OPEN_SECOND_GUARDS) + work
        if draw.random() < 0.2:
            return f"flock -n {draw.choice(('$FREE', '$TAKEN', '$OUT/taken'))} {work}"
        return draw.choice(FIRST_GUARDS) + draw.choice(SECOND_GUARDS) + work

    return "".join(f"LINE={number}\nFREE=@/{number}.free\nSHELL={draw.choice(('/bin/sh', '/bin/bash'))}\n"
                   f"{RARE} {draw.choice(USERS) if has_users else ''} {line(number % 3 == 0)}\n" for number in range(LINES))


def make_crontab(draw, has_users):
    def call(_):
        return draw.choice(("good", "bad")) + draw.choice(ARGUMENTS) + draw.choice(REDIRECTIONS)

    return "".join(f"LINE={line}\n{draw.choice(VARIABLES)}\n{RARE} {draw.choice(USERS) if has_users else ''} "
                   f"{draw.choice(GUARDS)}{re.sub('@', call, draw.choice(FORMS))}{draw.choice(ENDS)}\n" for line in range(LINES))


def script_of(config):
    return config.get("command") or config["argv"][2]


def follow(config, advice):
    """Puts each quoted text where the message says."""
    script, first_line, front, more = script_of(config), "", "", {}
    for text in re.findall("`([^`]*)`", advice["message"]):
        if text == "strict: true":
            more["strict"] = True
        elif text.startswith("#!"):
            first_line = text + "\n"
        elif text == "set -eo pipefail;":
            front = text + " "
        else:
            script = text
    script = first_line + front + script
    return config | more | ({"command": script} if "command" in config else {"argv": [*config["argv"][:2], script]})


def has_failure(calls):
    return any(call.startswith("bad") for call in calls)


@unittest.skipUnless(isolate(), "needs root, for namespaces")
class Comparison(CtlCase):
    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.records = self.work / "records"
        self.records.mkdir()
        for name in ("good", "bad", "tar", "diff"):
            (self.work / name).write_text(STAND_IN)
            (self.work / name).chmod(0o755)
        fcntl.flock(self.enterContext((self.records / "taken").open("w")), fcntl.LOCK_EX)
        for name, mode in ((".", 0o755), ("records", 0o777), ("records/taken", 0o666)):
            (self.work / name).chmod(mode)
        self.followed = set()

    def take_calls(self, line):
        """They are sorted, because the programs of a pipe run together."""
        file = self.records / f"{line}.calls"
        calls = sorted(file.read_text().splitlines()) if file.exists() else []
        for path in self.records.glob(f"{line}.*"):
            path.unlink()
        return calls

    def run_by_cron(self, text, has_users):
        """Cron starts the lines with @reboot at once, and the first line last."""
        done = self.records / "done"
        text = f"@reboot {'root' if has_users else ''} touch {done}\n" + text.replace(RARE, "@reboot")
        cron = Cron(self.work, "" if has_users else text, time.time(), system=text if has_users else "")
        try:
            cron.wait_started(done.exists, "the lines of cron")
        finally:
            cron.close()
        done.unlink()
        return {str(line): self.take_calls(line) for line in range(LINES)}

    def fails_in_shell(self, config):
        done = subprocess.run([config["env"].get("SHELL", "/bin/sh"), "-c", script_of(config).replace("$${", "${")], env=config["env"], cwd="/",
                              input=b"", capture_output=True, check=False)
        self.take_calls(config["env"]["LINE"])
        return done.returncode != 0

    def judge_any_line(self, run, config, calls):
        if not self.fails_in_shell(config):
            self.assertEqual(run["status"], "success", config)
        elif has_failure(calls):
            self.assertEqual(run["status"], "failed", config)

    def judge_guarded_line(self, run, config, calls):
        """The programs that were called decide, and a probe that declines after the first guard gives a warning. Each stand-in but `good` exits with 1."""
        program = calls[0].split()[0] if calls else None
        result = "warning" if run["status"] == "success" and run.get("warning") else run["status"]
        wanted = {"bad": "failed" if self.fails_in_shell(config) else "warning", "tar": "warning"}.get(program, "success")
        if script_of(config).startswith(tuple(first + probe for first in OPEN_FIRST_GUARDS for probe in DECLINING_PROBES)):
            wanted = "warning"
        self.assertEqual(result, wanted, (config, run))
        self.followed.add((program, result))

    def compare(self, node, expected, judge):
        jobs = node.get("/api/v1/jobs").json["jobs"]
        self.assertEqual([job["enabled"] for job in jobs], [True] * LINES)
        for job, started in [(job, node.trigger(job["name"])) for job in jobs]:
            run, config = node.ended(started["id"]), job["config"]
            calls = self.take_calls(config["env"]["LINE"])
            self.assertEqual(calls, expected[config["env"]["LINE"]], config)
            judge(run, config, calls)
        return jobs

    def check_advice(self, node, config, before):
        saved = node.post("/api/v1/jobs?dry_run=true", {"name": "a", "schedule": RARE, "executor": "shell", "config": config,
                                                        "tags": {"crontab-line": "1"}, "on_node_loss": "fail"}).json  # as a line, which is never refused
        found = [one for one in saved.get("warning_details", []) if one.get("advice") and one["code"] != "env_not_expanded"]
        for advice in (one for one in found if one.get("fix")):
            corrected = follow(config, advice)
            run = node.post("/api/v1/executors/shell/test", {"config": corrected}).json
            calls, story = self.take_calls(config["env"]["LINE"]), (config, advice["message"])
            self.followed.add(advice["code"])
            if advice["code"] == "shell_hides_failure":  # The script stops at its first error.
                self.assertLessEqual(set(calls), set(before), story)
            else:
                self.assertEqual(calls, before, story)

            is_only_mistake = len(found) == 1 and "/missing ||" not in script_of(config)
            if has_failure(calls) and is_only_mistake:
                self.assertEqual(run["status"], "failed", story)
            may_fail = "also fails" in advice["message"] or "cd /missing" in script_of(config)
            if not has_failure(calls) and not may_fail and not self.fails_in_shell(config):
                self.assertEqual(run["status"], "success", story)

    def try_seed(self, seed, make_lines, judge):
        for line in range(LINES):  # after a seed that has failed
            self.take_calls(line)
        has_users = seed % 2 == 1
        text = f'MAILTO=""\nPATH={self.work}:/usr/bin:/bin\nOUT={self.records}\nTAKEN={self.records}/taken\nA=first\n'
        text += make_lines(random.Random(seed), has_users).replace("FREE=@", f"FREE={self.records}")
        expected = self.run_by_cron(text, has_users)
        self.assertGreater(sum(map(len, expected.values())), LINES // (2 if make_lines is make_crontab else 4))

        with Node(f"executors: {{shell: {{allowed_users: [{', '.join(USERS)}]}}}}\n") as node:
            converted = self.out("migrate", "crontab", "--format", "system" if has_users else "user", "-", stdin=text)
            self.ctl("job", "import", "--on-conflict", "rename", "-f", "-", stdin=converted, server=f"127.0.0.1:{node.port}")
            for job in self.compare(node, expected, judge):
                if make_lines is make_crontab:
                    self.check_advice(node, job["config"], expected[job["config"]["env"]["LINE"]])

        with FileNode(text, arguments=["--dialect", "cron", *["--user-column"] * has_users]) as node:
            # The lines of the node's own user start in its directory.
            self.compare(node, {line: [call.replace(" in /root", f" in {node.work}") for call in calls] for line, calls in expected.items()}, judge)

    def test_random_lines(self):
        for seed in range(SEED, SEED + SEEDS):
            with self.subTest(seed=seed):
                self.try_seed(seed, make_crontab, self.judge_any_line)
        self.assertLessEqual({"shell_hides_failure"}, self.followed)

    def test_guards_and_filters(self):
        for seed in range(SEED, SEED + SEEDS):
            with self.subTest(seed=seed):
                self.try_seed(seed, make_guarded_crontab, self.judge_guarded_line)
        self.assertLessEqual({(None, "success"), ("good", "success"), ("bad", "failed"), ("bad", "warning")}, self.followed)


if __name__ == "__main__":
    unittest.main()
