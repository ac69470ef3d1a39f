# ctest: tier=ci search=crashes once timeout=300
"""A migrated job gets the arguments, environment and input that dkron or cron gave it, or sends the same request. A node accepts all that `migrate` writes."""
import json
import os
import random
import subprocess
import unittest
from datetime import datetime

from support import dkron
from support.cron import Cron
from support.ctl import CTL, CtlCase
from support.harness import DEADLINE_S, Receiver

SEED = int(os.environ.get("CHRONOS_TEST_SEED", 1))
COUNT = 40
PROBE = """#!/bin/sh
exec >"$0.out/${N:-$CHRONOS_JOB_NAME}"
printf '%s\\0' "$@" "<end>" "$PWD" "<end>"
/usr/bin/env -0
printf '<end>\\0'
exec /bin/cat
"""
OF_CHRONOS = ("CHRONOS_", "TRACEPARENT")

MASK, LONG = "********", "x" * 300
TIMES = ["2020-01-01T00:00:00Z", "2090-01-01T00:00:00+01:00", "2090-01-01T00:00:01Z", "2095-06-01T00:00:00.5Z", "0001-01-01T00:00:00Z", "1960-01-01T00:00:00Z",
         "9999-12-31T23:59:59Z"]
MAPS = [{"role": "web:1"}, {"a b": "c"}, {"k": LONG}, {"": ""}, {"k": "a\nb"}, {"k": None}, {"syslog": {}}, {f"k{i}": "v" for i in range(70)}]
FIELDS = {
    "name": ["", "job_1", "ä", "123", "null", LONG, "same"], "displayname": ["a\nb", "é" * 3000], "owner": [LONG], "owner_email": ["a\nb"],
    "schedule": ["@daily", "@every 1h", "@every 87000h", "0 0 0 30 2 *", "~ ~ ~ ? * *", "5/70 1,2 * * * ?", "TZ= @hourly", "0 " + "1," * 600 + "1 * * * *",
                 *("@at " + time for time in TIMES)],
    "timezone": ["Local", "UTC", "Asia/Tokyo", "Mars"], "starts_at": TIMES, "expires_at": TIMES, "retries": [1, 1000], "ephemeral": [True], "disabled": [True],
    "concurrency": ["forbid"], "tags": MAPS, "metadata": MAPS, "processors": MAPS, "parent_job": ["j1", "j2", "j3"], "dependent_jobs": [["j1", "j4"]], "new": [1]}
OPTIONS = {
    "shell": {"command": [" ", "''", "#!x", MASK, "a --password=" + MASK, "a " * 5000], "shell": ["true"], "cwd": ["x", "/" + LONG * 20], "timeout": ["1ns", "9000h"],
              "env": ["=1", "TRACEPARENT=1", "A\n=1", "TOKEN=a" + MASK, LONG + "=1"], "payload": ["KioqKioqKio=", "AA==", "\n"], "su": [":", LONG]},
    "http": {"url": ["HTTP://localhost", "http://[::1]:1/{{.X}}?{{.X}}", "http://127.0.0.1:0/", "http://%3A:%00@localhost/", "http://:@localhost/", "localhost",
                     "http://localhost/?token=" + MASK, "http://localhost/" + LONG * 30, "http://localhost/%"],
             "method": ["get", "HEAD", "POST"], "body": ["{{JobID", MASK], "expectCode": [",", "100", "600,200,200", "200," * 40], "expectBody": ["ok", LONG * 4],
             "headers": [json.dumps(one) for one in (["TE: 1"], ["a b: 1"], ["A: \n"], ["A:"], ["Token: " + MASK], [LONG[:256] + ": 1"], [f"h{i}: 1" for i in range(70)])],
             "timeout": ["-1", "9" * 17], "tlsCertificateFile": ["/c", "c"], "tlsCertificateKeyFile": ["/k", "k"], "tlsRootCAsFile": ["/c"]}}
LINES = ["@daily", "@reboot", "0 0 30 2 *", "0 0 30 2 ?", "0 0 * * sat-sun", "5/20 * * * *", "0 9 * * 5L", "0\u00a09 * * *", "1," * 600 + "1 * * * *", "-0 0 * * *",
         "0 0 31-1 2 *", "0 22-4 30 2 *", "H * * * *", "@manually"]
VARIABLES = ["SHELL", "HOME", "MAILTO", "CRON_TZ", "TRACEPARENT", "'a b'", "TOKEN", LONG]


class Commands(CtlCase):
    def setUp(self):
        self.random = random.Random(SEED)
        self.probe = self.node.work / self._testMethodName
        self.probe.write_text(PROBE)
        self.probe.chmod(0o755)
        self.results = self.probe.with_suffix(".out")
        self.results.mkdir()

    def migrate(self, *words, text):
        """Jobs may be left out."""
        done = subprocess.run([CTL, "migrate", *words, "-"], input=text.encode(), capture_output=True, timeout=DEADLINE_S)
        self.assertIn(done.returncode, (0, 1), done.stderr[-2000:])
        return done.stdout.decode()

    def run_all(self, file):
        """Applies the file, runs the jobs, which must be enabled, and returns their names."""
        self.out("job", "apply", "-f", "-", stdin=file)
        jobs = self.node.get("/api/v1/jobs?limit=1000").json["jobs"]
        self.assertEqual([job["name"] for job in jobs if not job["enabled"]], [], file)
        for run in [self.node.trigger(job["id"]) for job in jobs]:
            self.assertEqual(self.node.ended(run["id"])["status"], "success", run)
        return {job["name"] for job in jobs}

    def seen(self, name, without=()):
        """Arguments, variables, standard input and working directory of the probe."""
        arguments, folder, variables, stdin = (self.results / name).read_bytes().decode().split("<end>\0")
        variables = dict(one.split("=", 1) for one in variables.split("\0")[:-1] if not one.startswith(OF_CHRONOS))
        return arguments.split("\0")[:-1], {k: v for k, v in variables.items() if k not in without}, stdin.encode(), folder

    def test_commands_of_dkron(self):
        jobs = [dkron.shell_job(self.random, f"j{i}", self.probe) for i in range(2 * COUNT)]
        expected = {job["name"]: dkron.process(job) for job in jobs if dkron.process(job)}
        self.assertGreater(len(expected), COUNT)
        self.assertEqual(self.run_all(self.migrate("dkron", text=json.dumps(jobs))), set(expected))
        for name, (arguments, variables, stdin) in expected.items():
            with self.subTest(arguments=arguments):
                if arguments[0] == "/bin/sh":
                    subprocess.run(arguments, env={"N": "sh"}, stdin=subprocess.DEVNULL, check=True)
                words = self.seen("sh")[0] if arguments[0] == "/bin/sh" else arguments[1:]
                self.assertEqual(self.seen(name, {"PATH", "HOME", "USER", "LOGNAME", "SHELL", "PWD"})[:3], (words, {"LANG": "C.UTF-8", **variables}, stdin))

    def test_requests_of_dkron(self):
        with Receiver() as receiver:
            jobs = [dkron.http_job(self.random, f"j{i}", receiver.address) for i in range(COUNT)]
            self.assertEqual(len(self.run_all(self.migrate("dkron", text=json.dumps(jobs)))), COUNT)
        received = {one[1].split("/")[1]: one for one in receiver.received}
        for job in jobs:
            with self.subTest(job=job):
                method, target, headers, body = received[job["name"]]
                headers = {k.lower(): v.encode("latin-1").decode() for k, v in headers.items()}
                expected = dkron.request(job)
                own = {k: v for k, v in headers.items() if k in expected[2] or k in ("authorization", "x-a")}
                self.assertEqual((method, target, own, body), expected)

    def test_a_redirect_is_followed(self):
        with Receiver(lambda path, nth: (301, {"Location": "/a/"}, b"") if path == "/a" else (200, {}, b"")) as receiver:
            job = {"name": "a", "executor": "http", "executor_config": {"method": "GET", "url": receiver.url + "/a"}}
            self.run_all(self.migrate("dkron", text=json.dumps(job)))
        self.assertEqual([one[1] for one in receiver.received], ["/a", "/a/"])

    def variable_line(self):
        name = self.random.choice(["A", "B", "'C'", "LOGNAME", "USER", "LANG", "MAILFROM", "TZ", "RANDOM_DELAY", "PATH"])
        quote = self.random.choice(["", "'", '"'])
        value = quote + dkron.text(self.random, 5, "\r\n" + quote) + quote if quote else "x" + dkron.text(self.random, 5, "\r\n")
        return name + self.random.choice(["=", " = ", "\t="]) + value + self.random.choice(["", " "])

    def crontab(self):
        """The probe is the program of the first lines, and the shell of the others."""
        lines = []
        for i in range(COUNT):
            lines += [f"N={i}", self.variable_line(), *{COUNT // 4: ["HOME=/usr"], COUNT // 2: [f"SHELL={self.probe}"]}.get(i, [])]
            quoted = dkron.text(self.random, 6, "\r\n'%") + self.random.choice(["", "x\\%"])
            command = f"{self.probe} '{quoted}'" if i < COUNT // 2 else self.random.choice(["x ", "#!"]) + dkron.text(self.random, 8, "\r\n${") + " x"
            stdin = "".join(self.random.choices(["%", "\\%", "\\", "a", " ", "${env:A}"], k=self.random.randint(0, 6)))
            lines.append(f"0 0 1 1 * {command}" + self.random.choice(["", "%" + stdin]))
        return "".join(line + "\n" for line in lines)

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_commands_of_cron(self):
        crontab, folder = self.crontab(), self.node.work / "cron"
        folder.mkdir()
        cron = Cron(folder, crontab, datetime.fromisoformat("2027-01-01T00:00+01:00").timestamp() - 8)  # so that it starts before the minute
        self.addCleanup(cron.close)
        cron.wait_started(lambda: len(os.listdir(self.results)) == COUNT, "cron to start all lines")
        by_cron = [self.seen(str(i)) for i in range(COUNT)]
        for path in self.results.iterdir():
            path.unlink()
        self.run_all(self.migrate("crontab", "--user", "root", text=crontab))
        for i, (arguments, variables, *rest) in enumerate(by_cron):
            with self.subTest(line=i):
                self.assertEqual(self.seen(str(i)), (arguments, {"USER": "root", "LANG": "C.UTF-8", **variables}, *rest))

    def assert_accepted(self, file):
        done = subprocess.run([CTL, "-s", self.server, "job", "apply", "--dry-run", "-f", "-"], input=file.encode(), capture_output=True, timeout=DEADLINE_S)
        self.assertEqual(done.returncode, 0, "\n".join(line for line in done.stderr.decode().splitlines() if "warning" not in line))

    def odd_members(self, choices):
        return {name: self.random.choice([7, True, [], ["x"], {"a": 1}, None] if self.random.random() < 0.1 else choices[name])
                for name in self.random.sample(sorted(choices), self.random.randint(0, 4))}

    def test_a_node_accepts_odd_jobs_of_dkron(self):
        jobs = []
        for i in range(10 * COUNT):
            executor, config = self.random.choice([("shell", {"command": "true"}), ("http", {"method": "PUT", "url": "http://127.0.0.1:1/"})])
            jobs.append({"name": f"j{i}", "executor": executor, "executor_config": {**config, **self.odd_members(OPTIONS[executor])}, **self.odd_members(FIELDS)})
        file = self.migrate("dkron", text=json.dumps(jobs))
        self.assertGreater(file.count("\n- name: "), 5 * COUNT)
        self.assert_accepted(file)

    def test_a_node_accepts_odd_crontabs(self):
        lines = []
        for _ in range(3 * COUNT):
            value = self.random.choice(["/x", "x", '""', "a" + MASK, LONG, "/" + dkron.text(self.random, 4, "\n")])
            command = self.random.choice(["true ", "#!", "%", "true%" + MASK, "true --password=" + MASK, "\ufeff", ""]) + dkron.text(self.random, 3, "\n")
            lines += [f"{self.random.choice(VARIABLES)}={value}", f"{self.random.choice(LINES)} {command}"]
        file = self.migrate("crontab", "--format", "user", text="\n".join(lines))
        self.assertGreater(file.count("\n- name: "), 2 * COUNT)
        self.assert_accepted(file)


if __name__ == "__main__":
    unittest.main()
