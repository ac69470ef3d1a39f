# ctest: tier=main
"""Chronos says what it knows where the user looks: in a running job's output, in alerts, in the summary of a job, and in `status`."""
import itertools
import json
import re
import socket
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.ctl import REFUSED
from support.findings import of_kind
from support.harness import Receiver, wait_for

ON_HOST = {"placement": {"hosts": ["web-1"]}}
ON_ALL_HOSTS = {"placement": {"hosts": ["web-*"], "all": True}}
PLACES = {"node": {}, "host": ON_HOST, "autonomous": {**ON_HOST, "autonomous": True}}


class Case(CtlCase):
    def new_node(self):
        return Node(listens() + "output: {captured_bytes: 64KiB}\n", environment=self.environment)

    def add_hosts(self, *names):
        self.enterContext(Fleet(self.node)).add(*names)


class RecentOutput(Case):
    def recent(self, run, offset):
        response = self.node.get(f"/api/v1/runs/{run}/output?format=recent&offset={offset}")
        return response.body, int(response.headers["X-Chronos-Output-Total"]), response.headers["X-Chronos-Output-Complete"]

    def test_on_each_place_with_its_secrets_masked(self):
        self.add_hosts("web-1")
        command = "seq 100000; echo key $API_TOKEN; sleep 60; echo second; sleep 60; echo last"
        for name, fields in PLACES.items():
            self.node.create(name=name, schedule="40 0 * * *", command=command, env={"API_TOKEN": "s3cret-of-the-job"}, **fields)
        self.node.clock.step(5 * 60 + 30)

        runs = {name: self.node.executions(name)[0]["id"] for name in PLACES}
        written = len("".join(f"{i}\n" for i in range(1, 100001)) + "key ********\n")
        for name, run in runs.items():
            body, position, complete = self.recent(run, 32768)
            self.assertEqual((body[-20:], position, complete), (b"100000\nkey ********\n", written, "false"), name)
            self.assertEqual(self.recent(run, position), (b"", position, "false"))
            self.assertEqual(self.out("job", "logs", name, "--tail", "2"), "100000\nkey ********\n")
            first, left_out, last = re.fullmatch(r"(?s)(.*)\n\.\.\. (\d+) bytes left out \.\.\.\n(.*)", self.out("run", "output", run)).groups()
            self.assertEqual((len(first), len(first) + int(left_out) + len(last)), (32768, written))

        self.node.clock.step(60)
        for run in runs.values():
            self.assertEqual(self.recent(run, written), (b"second\n", written + 7, "false"))
        self.node.clock.step(60)
        for name, run in runs.items():
            self.assertEqual(self.recent(run, written), (b"", written + 12, "true"), name)
            self.assertEqual(self.out("job", "logs", name, "--tail", "2"), "second\nlast\n")

    def test_it_takes_no_limit_and_no_stream(self):
        self.node.create(name="a", schedule="@manually", command="echo a")
        run = self.node.ended(self.node.trigger("a")["id"])["id"]
        for query, status in (("limit=1", 400), ("follow=true", 400), ("after=1", 400), (f"offset={2**63 - 1}", 200)):
            self.assertEqual(self.node.get(f"/api/v1/runs/{run}/output?format=recent&{query}").status, status, query)


class Alerts(Case):
    numbers = itertools.count()

    def alert(self, command, **fields):
        """The message about a failure of this command."""
        with Receiver(lambda path, nth: (200, {}, b"")) as hook:
            self.out("notifier", "set", "ops", "--webhook", hook.url, "--on", "failed", "--group-wait", "10s")
            name = f"job-{next(self.numbers)}"
            self.node.create(name=name, schedule="@manually", command=command, cwd=str(self.node.work), **fields)
            self.node.ended(self.node.trigger(name)["id"])
            self.out("job", "update", name, "--command", "true 2>edited.log")
            return json.loads(wait_for(lambda: hook.received, "a message")[0][3])

    def test_it_names_the_machine_and_the_file_but_no_argument(self):
        message = self.alert("false --password hunter2 >> borg.log 2>&1", timezone="Asia/Tokyo")
        self.assertIn(f"\nNode: {self.node.name}\nMachine: {socket.gethostname()}\nErrors go to: borg.log\n", message["text"])
        self.assertRegex(message["text"], r"Scheduled: \S+ 09:35:\d\d Asia/Tokyo\nNoticed: \S+ 09:35:\d\d Asia/Tokyo")
        self.assertNotIn("hunter2", json.dumps(message))

    def test_the_file(self):
        for command, file in (("false 2>'my errors'", "my errors"), ("exec >>${LOGNAME}.log 2>&1; false", "${LOGNAME}.log"),
                              ('false 2>"a-$(echo hunter2).log"', "a-*.log"), ("false 2>`echo hunter2`", "*"), ("false 2>${A:-hunter2}.log", "*.log"),
                              ("false >a.log 2>&1; rm b 2>/dev/null", "a.log"), ("false 2> a.log", "a.log"),
                              ("false >a.log", None), ("false 2>&1 >a.log", None), ("false >/dev/null 2>&1", None), ("false 2>/dev/stdout", None),
                              ("false 'a 2>hunter2'", None), ("bash -c 'false 2> >(echo hunter2)'", None)):
            with self.subTest(command):
                message = self.alert(command)
                self.assertEqual(message["events"][0].get("error_file"), file)
                self.assertNotIn("hunter2", json.dumps(message))

    def test_a_run_on_a_host_names_no_machine_of_a_node(self):
        self.add_hosts("web-1")
        event, = self.alert("false 2>a.log", **ON_HOST)["events"]
        self.assertEqual((event["host"], event.get("machine"), event["error_file"]), ("web-1", None, "a.log"))


class MissingDirectory(Case):
    def test_the_job_gets_its_attempts_and_the_check_its_verdict(self):
        self.add_hosts("web-1")
        current = self.node.work / "current"
        for name, fields in PLACES.items():
            self.node.create(name=name, schedule="40 0 * * *", command="true", cwd=str(current), **fields,
                             retry_policy={"max_attempts": 3, "initial_interval": "1m", "jitter": 0})
            job = {"name": name, "schedule": "@daily", "command": "true", "cwd": str(current), **fields}
            self.assertEqual(self.node.post("/api/v1/jobs:check", job).json["result"], "cannot_start", name)
        self.node.clock.step(5 * 60 + 30)
        current.mkdir()
        self.node.clock.step(60)
        for name in PLACES:
            run = self.node.execution(self.node.executions(name)[0]["id"])
            self.assertEqual((run["status"], run["attempts"][-1]["attempt"]), ("success", 2), name)
            self.assertNotIn("missing_path", json.dumps(run))


class Zones(Case):
    environment = {"TZ": "Asia/Kolkata", "CHRONOS_SCHEDULER_TIMEZONE": "UTC"}  # as in an upgraded cluster

    def create(self, name, *flags, schedule="0 7 * * *", **more):
        return "".join(self.ctl("job", "create", name, "--schedule", schedule, "--command", "true", *flags, **more))

    def next_run(self, name):
        return self.node.get(f"/api/v1/jobs/{name}").json["next_run"][11:16]

    def test_a_job_without_a_zone_says_the_time_of_its_machine(self):
        said = f"its next due time, 07:00 UTC, is 12:30 on the clock of {self.node.name}; to follow that clock, give the job the time zone (\\S+)"
        zone = re.search(said, self.create("digest"))[1]
        self.assertRegex("".join(self.ctl("job", "get", "digest")), said)

        self.out("job", "update", "digest", "--timezone", zone)
        self.assertEqual(self.next_run("digest"), "01:30")
        self.assertNotIn("clock of", "".join(self.ctl("job", "get", "digest")))

    def test_other_jobs_say_nothing(self):
        for number, schedule in enumerate(("*/5 * * * *", "@every 24h", "@manually")):
            self.assertNotIn("clock of", self.create(f"job-{number}", schedule=schedule))
        for number, flags in enumerate((("--timezone", "Europe/Berlin"), ("--hosts", "web-1"))):
            self.assertNotIn("clock of", self.create(f"other-{number}", *flags))

    def test_an_offset_gets_the_zone_with_that_offset(self):
        for number, (given, utc, words) in enumerate((("GMT+7", "00:00", "7 h ahead of"), ("utc-03", "10:00", "3 h behind"), ("+1400", "17:00", "14 h ahead of"))):
            zone = re.search(r"Etc/GMT[-+]\d+", self.create("a", f"--timezone={given}", code=REFUSED))[0]
            self.assertIn(f"the time zone {zone} is {words} UTC", self.create(f"job-{number}", "--timezone", zone))
            self.assertEqual(self.next_run(f"job-{number}"), utc)
        for given in ("UTC+0530", "GMT-13", "GMT+99"):
            self.assertRegex(self.create("a", "--timezone", given, code=REFUSED), "use the zone of a city, which")
        self.assertNotIn("warning", self.create("zero", "--timezone", "Etc/GMT+0"))


class Overlaps(Case):
    def noted(self, **more):
        return sorted(one["job_name"] for one in of_kind(self.node, "overlap", **more))

    def test_status_notes_a_skip_for_a_day(self):
        self.add_hosts("web-1", "web-2")
        slow = {"schedule": "36,37 0 1 1 *", "command": 'test "$CHRONOS_NODE_ID" = web-2 || sleep 90'}
        for name, fields in {**PLACES, "one-of-all": ON_ALL_HOSTS, "allowed": {"concurrency": "allow"}, "queued": {"concurrency": "queue"}}.items():
            self.node.create(name=name, **slow, **fields)
        self.node.create(name="by-hand", schedule="@manually", command="sleep 90")
        for _ in range(2):
            self.node.post("/api/v1/jobs/by-hand/trigger")
        self.node.clock.step(6 * 60)

        self.assertEqual(self.noted(), sorted([*PLACES, "one-of-all"]))
        self.assertRegex(self.out("status", "--check"), "Note: +node skipped a due time because an earlier run was still going .most recently 4m")
        self.assertEqual(len(of_kind(json.loads(self.out("status", "-o", "json")), "overlap")), 4)

        self.out("job", "delete", "host")
        self.node.clock.set(self.node.clock.now() + 23 * 3600)
        self.assertEqual(self.noted(), ["autonomous", "node", "one-of-all"])
        self.node.clock.set(self.node.clock.now() + 3600)
        self.assertEqual(self.noted(), [])
        self.node.stop()
        self.assertEqual(self.node.run("node", "store", "check", self.node.data_dir).wait(), 0)

    def test_a_job_has_one_note_for_its_newest_skip(self):
        self.node.create(name="slow", schedule="* * * * *", command="sleep 200")
        self.node.clock.step(3 * 60 + 30)
        note, = of_kind(self.node, "overlap")
        skipped = self.node.executions("slow", status="skipped")
        self.assertEqual((len(skipped), note["execution_id"]), (2, skipped[0]["id"]))

    def test_a_scope_sees_only_its_jobs(self):
        self.node = self.enterContext(Node().require_token("chr_" + "1" * 60))
        for name in ("a-job", "b-job"):
            self.node.create(name=name, schedule="* * * * *", command="sleep 90")
        self.node.clock.step(150)
        token = self.node.post("/api/v1/tokens", {"name": "a", "role": "viewer", "name_prefix": "a-"}).json["token"]
        self.assertEqual((self.noted(), self.noted(headers={"Authorization": f"Bearer {token}"})), (["a-job", "b-job"], ["a-job"]))

    def test_the_advice_for_a_dispatcher_keeps_each_minute(self):
        said = self.ctl("job", "create", "laravel", "--schedule", "* * * * *", "--command", "sleep 65 && true artisan schedule:run")[1]
        self.out("job", "update", "laravel", *re.search(r"`(.*)` \[dispatcher_skips_minute\]", said)[1].split())
        self.node.clock.step(4 * 60 + 30)
        self.assertEqual([run["status"] for run in self.node.executions("laravel")], ["running"] + ["success"] * 3)
        self.assertEqual(self.noted(), [])


if __name__ == "__main__":
    unittest.main()
