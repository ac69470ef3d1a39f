# ctest: tier=long part=release once release
"""Each reader of chronosctl refuses or finishes its worst inputs within 2 s of processor time and 200 MB; files of jobs within 15 s
and 1.2 GB, because an export of 100,000 jobs must fit."""
import json
import os
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from support.ctl import CTL
from support.harness import DEADLINE_S

BOUNDS, JOB_BOUNDS = (2, 200_000_000), (15, 1_200_000_000)  # seconds, bytes
MIGRATE_SIZE, JOBS_SIZE = (4 << 20) - 2000, (128 << 20) - 2000
LINE = "* * * * * /bin/true\n"
TOO_MANY, TOO_LONG, READ = "would have more than 1048576 values and keys", "would have more than 32 MiB", "cannot reach"
NO_JOB = "the line or its variables are too long for a job"


def times(text, count, between=""):
    """`text` with a number for each "#"."""
    if "#" not in text:
        return between.join([text] * count)
    parts = text.split("#")
    return between.join(str(i).join(parts) for i in range(count))


def fill(text, size=MIGRATE_SIZE):
    return text * (size // len(text))


def cron_job(container="command: [a]", schedule="* * * * *", more=""):
    return ("{kind: CronJob, metadata: {name: a}, spec: {schedule: '%s', %sjobTemplate: {spec: {template: {spec: {containers: [{%s}]}}}}}}\n"
            % (schedule, more, container))


def dkron_job(executor="shell", **config):
    return json.dumps({"name": "a", "executor": executor, "executor_config": {"command": "a", "url": "http://a", "method": "GET", **config}})


def bomb(levels):
    return "a0: &a0 [x, x]\n" + "".join(f"a{i}: &a{i} [*a{i - 1}, *a{i - 1}]\n" for i in range(1, levels))


class Readers(unittest.TestCase):
    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.silent = self.enterContext(socket.socket())  # has a port at which nobody listens
        self.silent.bind(("127.0.0.1", 0))

    def check(self, words, cases, name="input"):
        """A case is a function that makes the text, and a part of the error; None: the command succeeds."""
        path, errors, usage = self.work / name, self.work / "errors", self.work / "usage"
        path.parent.mkdir(exist_ok=True)
        seconds_max, bytes_max = JOB_BOUNDS if words[0] == "job" else BOUNDS
        environment = {"PATH": os.environ["PATH"], "XDG_CONFIG_HOME": str(self.work),
                       "CHRONOSCTL_SERVER": f"127.0.0.1:{self.silent.getsockname()[1]}"}
        # A child inherits the peak memory of its parent, so a small process starts it.
        starter = ("import os, sys; _, status, used = os.wait4(os.posix_spawn(sys.argv[2], sys.argv[2:], os.environ), 0);"
                   "print(os.waitstatus_to_exitcode(status), used.ru_utime + used.ru_stime, used.ru_maxrss * 1024, file=open(sys.argv[1], 'w'))")
        for what, (make, error) in cases.items():
            with self.subTest(what):
                path.write_text(make())
                with errors.open("wb") as stderr:
                    subprocess.run(["sh", "-c", 'ulimit -t 30; exec "$@"', "sh", sys.executable, "-ISc", starter, usage, CTL,
                                    *(word.replace("FILE", str(path)) for word in words)],
                                   stdout=subprocess.DEVNULL, stderr=stderr, env=environment, timeout=4 * DEADLINE_S, check=True)
                code, seconds, size = map(float, usage.read_text().split())
                said = errors.read_bytes()[-2000:].decode(errors="replace")
                if os.environ.get("CHRONOS_TEST_FIGURES"):
                    print(f"{seconds:5.2f} s {size / 1e6:4.0f} MB  {' '.join(words[:2])}: {what}", flush=True)
                self.assertTrue(code == 0 if error is None else code in (1, 2, 3) and error in said, (code, said[-300:]))
                self.assertLess(seconds, seconds_max)
                self.assertLess(size, bytes_max)

    def test_crontab(self):
        self.check(["migrate", "crontab", "--user", "root", "FILE"], {
            "variables in each job": (lambda: times("V#=x\n", 100) + LINE * 9999, TOO_MANY),
            "as many as fit": (lambda: times("V#=x\n", 38) + LINE * 10000, None),
            "a large variable in each job": (lambda: "V=" + "x" * 100_000 + "\n" + LINE * 9999, NO_JOB),
            "escapes in each job": (lambda: "V=" + "\x01" * 3000 + "\n" + LINE * 9999, TOO_LONG),
            "many variables": (lambda: times("V#=x\n", 260_000) + LINE * 2, NO_JOB),
            "more of them": (lambda: times("V#=\n", 450_000) + LINE * 2, NO_JOB),
            "unknown time zones": (lambda: times("CRON_TZ=Europe/B#\n", 30_000) + LINE, None),
            "too many jobs": (lambda: fill("* * * * * a b\n"), "more than 10000 jobs"),
            "a long PATH": (lambda: "PATH=" + "/x:" * 600 + "\n" + "* * * * * daemon x\n" * 9999 + LINE, None),
            "many users": (lambda: "* * * * * root a\n" + times("* * * * * u# a ~\n", 9999), None),
            "paths in one line": (lambda: "HOME=/" + "x" * 1_000_000 + "\nV=" + "=~" * 1_500_000 + "\n" + LINE, NO_JOB),
            "no crontab": (lambda: fill("x\n"), TOO_LONG),
            "too large": (lambda: "x" * (4 << 20) + "\n", "larger than 4 MiB")})

    def test_times(self):
        self.check(["migrate", "crontab", "--dry-run", "--timezone", "Europe/Berlin", "FILE"], {
            "rare times": (lambda: "59 23 29 2 * /a\n59 23 29 2 */7 /a\n" * 5000, None),
            "times that never come": (lambda: "0 0 30 2 ? /a\n" * 10000, None)})

    def test_kubernetes(self):
        doubling = "{name: V0, value: xx}" + "".join(f", {{name: V{i}, value: '$(V{i - 1})$(V{i - 1})'}}" for i in range(1, 100))
        self.check(["migrate", "kubernetes", "FILE"], {
            "brackets": (lambda: fill("["), "more than 64 levels"),
            "brackets in each document": (lambda: fill("---\n" + "[" * 1000 + "\n"), "no job"),
            "values at the deepest level": (lambda: "[" * 63 + fill("1,"), "more than 1048576 values and keys"),
            "indentation": (lambda: fill("- "), "more than 64 levels"),
            "an alias in itself": (lambda: "&a [*a, *a]", "more than 64 levels"),
            "an alias bomb": (lambda: bomb(40), "more than 262144 values"),
            "many of them": (lambda: fill("---\n" + bomb(16)), "more than 524288 values"),
            "aliases of a long text": (lambda: "[&a " + "x" * 2_000_000 + ", *a" * 200_000 + "]", "more than 16 MiB"),
            "anchors": (lambda: "[" + times("&a# x, *a#,", 130_000) + "]", "no CronJob"),
            "keys": (lambda: times("k#: x\n", 260_000), "no CronJob"),
            "merges": (lambda: "{<<: " * 60 + "{" + times("k#: x,", 250_000) + "}" * 61, "more than 16 MiB"),
            "directives": (lambda: times("%TAG !a#! x\n", 200_000), "more than 64 %TAG directives"),
            "documents": (lambda: fill("---\n"), "more than 524288 values"),
            "one name": (lambda: ("---\n" + cron_job()) * 10000, None),
            "unknown time zones": (lambda: times("---\n" + cron_job(more="timeZone: Europe/B#, "), 10000), "no job"),
            "schedules that never come": (lambda: fill("---\n" + cron_job(schedule="0 0 30 2 *")), "no job"),
            "variables": (lambda: cron_job("env: [" + times("{name: V#, value: $(V1)},", 80_000) + "]"), None),
            "variables that double": (lambda: cron_job(f"env: [{doubling}]"), "more than 16 MiB"),
            "arguments that repeat a variable": (lambda: cron_job("env: [{name: V, value: %s}], command: [%s]" % ("x" * 9000, "$(V)," * 200_000)),
                                                 "more than 16 MiB"),
            "names in scripts": (lambda: cron_job("command: [sh, &a '$x0 " + times("x# ", 35_000) + "'" + ", *a" * 25 + "]"), None),
            "quotes beside a secret": (lambda: cron_job("env: [{name: V, valueFrom: {secretKeyRef: {name: a, key: a}}}], "
                                                        'command: [$(V), &a "%s", *a, *a, *a]' % fill("'", 4_000_000)), None),
            "unknown fields": (lambda: cron_job(times("k#: x,", 250_000)), None),
            "open references": (lambda: cron_job("command: [&a '" + fill("$(", 4_000_000) + "', *a, *a]"), None)})

    def test_dkron(self):
        self.check(["migrate", "dkron", "FILE"], {
            "values": (lambda: "[" + fill("1,") + "1]", "more than 524288 values"),
            "jobs that are left out": (lambda: "[" + "{}," * 500_000 + "{}]", TOO_LONG),
            "one name": (lambda: "[" + times(dkron_job(), 10000, ",") + "]", None),
            "a cycle": (lambda: json.dumps([{"name": str(i), "parent_job": str((i + 1) % 90_000)} for i in range(90_000)]), "no job"),
            "dependents": (lambda: '[{' + times('"k#":1,', 200_000) + '"name":"a"},{"dependent_jobs":[' + times('"a"', 200_000, ",") + "]}]", "no job"),
            "variables": (lambda: dkron_job(env=times("V#=x,", 200_000)), None),
            "words": (lambda: dkron_job(command=fill("a ")), "more than 524288 values"),
            "headers": (lambda: dkron_job("http", headers="[" + times('"h#:"', 150_000, ",") + "]"), None)})

    def test_ofelia(self):
        job = '[job-local "j#"]\nschedule = @daily\n'
        self.check(["migrate", "ofelia", "FILE"], {
            "sections": (lambda: times(job, 100_000), "at most 10000 sections"),
            "values": (lambda: "".join(job.replace("#", str(i)) + times("k#\n", 490) for i in range(1000)), "at most 500 values"),
            "words": (lambda: times(job + "command = " + fill("a ", 8000) + "\n", 300), TOO_MANY)})

    def test_json(self):
        members = ",".join(f'"{key}":"xx"' for key in range(37))
        self.check(["job", "apply", "-f", "FILE"], {
            "numbers": (lambda: "[" + fill("1,", JOBS_SIZE) + "1]", "more than 4000000 values"),
            "as many as fit": (lambda: "[" + times('{"name":"job-#",' + members + "}", 100_000, ",") + "]", READ),
            "fractions": (lambda: "[" + times('{"name":"j#","a":[' + "1.10," * 120_000 + "1]}", 12, ",") + "]", READ),
            "one large job": (lambda: '{"name":"a","argv":[' + '"a",' * 1_400_000 + '"a"]}', "more than 131072 values"),
            "keys": (lambda: "{" + times('"#":1', 1_200_000, ",") + "}", "at most 4096 members"),
            "a repeated key at the end": (lambda: "[" + '"aaaaaaaa",' * 1_400_000 + '{"a":1,"a":1}]', "is repeated"),
            "dependencies": (lambda: "[" + times('{"name":"j#","depends_on":[' + ",".join(f'"#.{i}"' for i in range(10000)) + "]}", 140, ",") + "]",
                             "name more than 200000 jobs"),
            "brackets": (lambda: "[" * 1_000_000, "nested too deeply"),
            "too large": (lambda: " " * (129 << 20), "larger than 128 MiB")})
        self.check(["job", "import", "-f", "FILE"], {
            "lines": (lambda: times('{"name":"job-#",' + members + "}\n", 100_000), READ),
            "too many": (lambda: "{}\n" * 1_400_000, "more than 100000 jobs")})

    def test_yaml(self):
        self.check(["job", "diff", "-f", "FILE"], {
            "values": (lambda: fill("- a\n", JOBS_SIZE), "more than 4000000 values"),
            "as many as fit": (lambda: times("- {name: job-#, depends_on: job-0, " + "".join(f"{key}: {'x' * 26}, " for key in (f"k{i}" for i in range(36))) + "}\n", 100_000), READ),
            "an alias bomb": (lambda: "- &a [" + "x," * 99 + "]\n- &b [" + "*a," * 99 + "]\n- &c [" + "*b," * 9999 + "]\n#" + fill(" ", 127 << 20), "with its aliases expanded"),
            "anchors": (lambda: times("- &a#" + "a" * 48 + " x\n", 2_040_000), "with its aliases expanded"),
            "brackets": (lambda: "a: " + fill("[", JOBS_SIZE), "nested deeper than 16 levels"),
            "directives": (lambda: times("%TAG !a#! x\n", 900_000), "more than 64 %TAG directives")})
        self.check(["calendar", "set", "a", "-f", "FILE"], {"days": (lambda: "days:\n" + "- 12-25\n" * 131_072, "more than 131072 values")})
        self.check(["context", "list"], {"contexts": (lambda: "contexts:\n" + times("  c#: {server: [" + "a," * 16 + "]}\n", 4096), None)},
                   name="chronos/config.yaml")


if __name__ == "__main__":
    unittest.main()
