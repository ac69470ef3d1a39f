# ctest: tier=ci search=crashes once timeout=300
"""chronosctl migrate: a node accepts its files, and the jobs run when Debian's cron starts the lines."""
import json
import os
import pwd
import re
import unittest
from datetime import datetime

from support.cron import Cron
from support.ctl import CtlCase, REFUSED, USAGE
from support.harness import Node, ROOT, rfc3339, wait_for

TYPICAL = ROOT / "tests" / "unit" / "ctl" / "migrate" / "cron_year" / "typical.crontab"
# In Berlin. The clock skips the hour before the second time, and repeats the hour from 02:00 on 31 October.
INSTANTS = ["2027-01-01T00:00+01:00", "2027-03-28T03:00+02:00", "2027-10-31T02:30+02:00", "2027-10-31T02:00+01:00", "2027-07-01T07:00+02:00",
            "2027-08-13T08:00+02:00", "2027-06-01T08:00+02:00", "2027-02-28T05:00+01:00", "2027-05-17T09:00+02:00", "2027-12-05T00:00+01:00"]
# Cron waits 10 s between the minutes that it runs later, and stops doing so if that takes more than a minute.
SKIPPED, AFTER_SKIPPED = "2027-03-28T03:00+02:00", ("every-minute", "in-the-change")
# Each command writes lines that begin with its number.
COMMANDS = r"""
* * * * * echo 1 first >>LOG
QUOTED = " two  words "
NESTED=$QUOTED/x
BRACES='${env:HOME} $${x}'
* * * * * echo "2 $QUOTED|$NESTED|$BRACES" >>LOG
* * * * * sed 's/^/3 /' >>LOG%one%%two\%
* * * * * cat | wc -c | sed 's/^/4 /' >>LOG
* * * * * echo 5 $0 $- >>LOG # comment
* * * * * printf '6 \%s\n' 'a\%b \\t \\' >>LOG
SHELL=/bin/bash
* * * * * a=(7 x y); echo "${a[@]}" $SHELL ${BASH_VERSION:+bash} &>>LOG
* * * * * echo 8 ${QUOTED:-none} ${#QUOTED} $((7 \% 4)) >>LOG
HOME=/usr
* * * * * echo 9 $PWD $HOME ~ >>LOG
"""
LEAD_S = 8  # so that cron starts before the minute begins


CRON_JOB = """kind: CronJob
metadata: {name: sync, labels: {app: web}}
spec:
  schedule: "*/1 3 * * 1"
  timeZone: Asia/Jerusalem
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  jobTemplate: {spec: {backoffLimit: 0, template: {spec: {containers: [{image: x, command: [echo, "$(WHO)  there", it's], env: [{name: WHO, value: you}]}]}}}}
"""


DKRON = [
    {"name": "load", "parent_job": "fetch", "executor": "shell", "executor_config": {"command": "cat; exit 0", "shell": "true", "payload": "eA=="}},
    {"name": "fetch", "schedule": "0 0 3 * * *", "executor": "shell", "retries": 2, "concurrency": "forbid", "tags": None, "processors": {"log": {}},
     "executor_config": {"command": "sh -c 'echo \"a  b $1 $V\"' - '$HOME'", "env": "V=X", "cwd": "/", "timeout": "1m"}},
    {"name": "spread", "schedule": "10 ~/15 * * * *", "timezone": "UTC", "executor": "http", "ephemeral": True, "expires_at": "2099-01-01T00:00:00Z",
     "disabled": True, "metadata": {"k": "v"}, "executor_config": {"method": "GET", "url": "http://127.0.0.1:1/", "expectCode": "200,204"}},
]


class Files(CtlCase):
    def test_without_a_server(self):
        path = self.file("crontab", "0 8 */2 * 1 x\n@reboot y\n0 0 * * sat-sun z\n")
        out, err = self.ctl("migrate", "crontab", "--timezone", "Asia/Tokyo", path, server="127.0.0.1:1")
        self.assertIn("day_match: vixie", out)
        self.assertIn(f"chronosctl: {path}:2: y: warning: cron runs this when the machine starts", err)
        self.assertIn("# warning: cron runs this when the machine starts", out)
        out = self.ctl("migrate", "crontab", "--timezone", "Asia/Tokyo", "--dry-run", path, server="127.0.0.1:1")[0]
        times = [line for line in out.splitlines() if re.search(r"(\d{4}-\d\d-\d\d 08:00)  \1", line)]
        self.assertEqual(len(times), 3, out)
        self.assertNotIn("differs", out)
        self.assertRegex(out, r"z +0 0 \* \* sat-sun +- +- +disabled +Asia/Tokyo")

    def test_notes_stand_before_warnings(self):
        """Remarks about every file must not hide those about one line."""
        out, err = self.ctl("migrate", "crontab", "-", stdin="0 0 * * * a\n@reboot b\nMAILTO=x\n0 0 * * * c \\\n")
        kinds = re.findall(r"^chronosctl: standard input(?::\d+)?: (?:\w+: )?(note|warning): ", err, re.MULTILINE)
        self.assertEqual(len(kinds), len(err.splitlines()) - 1, err)
        self.assertTrue(err.endswith("converted 3 jobs\n"), err)
        self.assertEqual(kinds, ["note"] * 4 + ["warning"] * 3, err)
        self.assertIn("# note: if you create the jobs on a node's machine, they stay on that node", out)

    def test_what_cannot_be_done(self):
        out, err = self.ctl("migrate", "crontab", "-", stdin="0 0 * * * a\n61 0 * * * b\n", code=REFUSED)
        self.assertIn("name: a", out)
        self.assertIn("standard input:2: warning: left out, as minute: 61 is out of range 0-59: 61 0 * * *\n", err)
        self.assertIn("the file has no line with a schedule", self.err("migrate", "crontab", "-", stdin="# none\n", code=REFUSED))
        self.assertIn("the file has no CronJob", self.err("migrate", "kubernetes", "-", stdin="kind: Service\n", code=REFUSED))
        self.assertIn("say --format system", self.err("migrate", "crontab", "-", stdin="0 0 * * * nosuch /x\n", code=REFUSED))
        self.assertIn("--format x: it is user or system", self.err("migrate", "crontab", "--format", "x", "-", code=USAGE))
        self.assertIn("not a known time zone", self.err("migrate", "kubernetes", "--timezone", "Mars", "-", code=USAGE))
        self.assertIn("--placement-tag x: it is KEY=VALUE", self.err("migrate", "crontab", "--placement-tag", "x", "-", code=USAGE))
        self.assertIn("/nowhere", self.err("migrate", "crontab", "/nowhere", code=USAGE))

    def test_a_node_takes_cron_jobs(self):
        jobs = self.ctl("migrate", "kubernetes", "-", stdin=CRON_JOB)[0]
        self.out("job", "apply", "-f", "-", stdin=jobs)
        self.assertIn("unchanged", self.out("job", "apply", "-f", "-", stdin=jobs))
        job = self.job("sync")
        self.assertEqual((job["schedule"], job["catchup_window"], job["tags"]), ("* 3 * * 1", "1h", {"app": "web"}))
        run = self.out("job", "trigger", "sync", "--wait", "-o", "name").split()[0]
        self.assertEqual(self.out("execution", "output", run), "you  there it's\n")

    def test_a_node_takes_jobs_of_dkron(self):
        jobs = self.ctl("migrate", "dkron", "--timezone", "Asia/Tokyo", "-", stdin=json.dumps(DKRON))[0]
        self.out("job", "apply", "-f", "-", stdin=jobs)
        self.assertIn("unchanged", self.out("job", "apply", "-f", "-", stdin=jobs))
        load = self.job("load")
        self.assertEqual((load["schedule"], load["timezone"], load["depends_on"]), ("@manually", "Asia/Tokyo", ["fetch"]))
        self.assertEqual(self.job("spread")["schedule"], "10 39/15 * * * *")
        run = self.out("job", "trigger", "fetch", "--wait", "-o", "name").split()[0]
        self.assertEqual(self.out("execution", "output", run), "a  b $HOME X\n")
        wait_for(lambda: self.job("load")["last_status"] == "success", "the dependent job")
        self.assertIn("the file has no job", self.err("migrate", "dkron", "-", stdin="[]", code=REFUSED))


@unittest.skipUnless(os.geteuid() == 0, "needs root")
class RealCron(CtlCase):
    def started_by_cron(self, instant, names):
        """Starts cron; the result is called when cron has started every time."""
        folder = self.node.work / re.sub(r"\W", "-", instant)
        folder.mkdir()
        log = folder / "started"
        log.touch()
        lines = [line for line in TYPICAL.read_text().splitlines() if line.split()[-1] in names and not line.startswith("#")]
        crontab = "".join(re.sub(r"(\S+)$", rf"echo \1 >>{log}", line) + "\n" for line in lines)
        cron = Cron(folder, crontab, datetime.fromisoformat(instant).timestamp() - LEAD_S)
        self.addCleanup(cron.close)

        def result():
            # Cron starts the lines of a minute from the last to the first, which runs every minute.
            last = names[0] if instant != SKIPPED else names[-1]
            cron.wait_started(lambda: last in log.read_text().split(), f"cron to start {last} at {instant}")
            return sorted(set(log.read_text().split()))
        return result

    def test_ten_instants(self):
        names = [line.split()[-1] for line in TYPICAL.read_text().splitlines() if not line.startswith("#")]
        results = {instant: self.started_by_cron(instant, AFTER_SKIPPED if instant == SKIPPED else names) for instant in INSTANTS}
        jobs = self.ctl("migrate", "crontab", "--timezone", "Europe/Berlin", str(TYPICAL))[0]
        self.out("job", "apply", "-f", "-", stdin=jobs)
        for instant, result in results.items():
            at = rfc3339(datetime.fromisoformat(instant).timestamp())
            before = rfc3339(datetime.fromisoformat(instant).timestamp() - 1)
            due = [name for name in names if self.node.get(f"/api/v1/jobs/{name}/upcoming?count=1&from={before}").json["upcoming"] == [at]]
            with self.subTest(instant=instant):
                self.assertEqual(result(), sorted(set(due) & set(AFTER_SKIPPED if instant == SKIPPED else names)))

    def test_commands(self):
        """The job's shell gets the same text as the shell of cron."""
        log = self.node.work / "commands"
        log.touch()
        crontab = COMMANDS.replace("LOG", str(log))
        folder = self.node.work / "cron-commands"
        folder.mkdir()
        cron = Cron(folder, crontab, datetime.fromisoformat(INSTANTS[0]).timestamp() - LEAD_S)
        self.addCleanup(cron.close)
        cron.wait_started(lambda: "first" in log.read_text(), "cron to start the first line")
        cron.close()
        by_cron = sorted(log.read_text().splitlines())
        self.assertIn("6 a%b \\t \\", by_cron)
        log.write_text("")

        jobs = self.ctl("migrate", "crontab", "--format", "user", "-", stdin=crontab.replace("* * * * *", "0 0 1 1 *"))[0]
        self.out("job", "apply", "-f", "-", stdin=jobs)
        for name in self.out("job", "list", "-o", "name").split():
            self.out("job", "trigger", name, "--wait")
        self.assertEqual(sorted(log.read_text().splitlines()), by_cron)

    def test_user(self):
        """A job starts in the home directory of its user, as under cron."""
        user = pwd.getpwnam("games")
        with Node("executors: {shell: {allowed_users: [games]}}\n") as node:
            server = f"127.0.0.1:{node.port}"
            jobs = self.ctl("migrate", "crontab", "--user", user.pw_name, "-", stdin="0 0 1 1 * echo $(id -un) $(pwd) $HOME $LOGNAME\n")[0]
            self.out("job", "apply", "-f", "-", stdin=jobs, server=server)
            run = self.out("job", "trigger", "echo", "--wait", "-o", "name", server=server).split()[0]
            home = user.pw_dir if os.path.isdir(user.pw_dir) else "/"
            self.assertEqual(self.out("execution", "output", run, server=server), f"games {home} {user.pw_dir} games\n")


if __name__ == "__main__":
    unittest.main()
