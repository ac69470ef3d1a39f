# ctest: tier=ci
# ctest: tier=long part=messages CHRONOS_TEST_SCALE=full
"""The notifier of the guide, in a seeded law and in a fixed story. The story has 200 jobs: one flaps, one breaks for good, the database is down for an hour, and a new leader takes over.
Three further jobs of it begin to fail behind the exit code 0.
The gate plays the day on which all that happens, and CHRONOS_TEST_SCALE=full the whole week."""
import json
import os
import random
import re
import shlex
import tempfile
import unittest
from pathlib import Path

from support.world import START, Fleet

from support import everyday_jobs
from support.world_cases import on_call
from support.harness import Receiver, rfc3339
from support.world_cases.problems import DAY_S, HOUR_S, MINUTE_S

GUIDE = Path(__file__).parents[2] / "docs/guides/notifications.md"
DAYS = 7 if os.environ.get("CHRONOS_TEST_SCALE") == "full" else 1
STEP_S = 5 * MINUTE_S
OUTAGE = range(2 * HOUR_S, 3 * HOUR_S)


class Case(on_call.Case):
    def setUp(self):
        super().setUp()
        self.out("notifier", "delete", "chat")
        self.flags = shlex.split(re.findall(r"notifier set mail (--notify-after.*)", GUIDE.read_text())[0])
        self.out("notifier", "set", "mail", "--webhook", self.hook.url + "/mail", *self.flags)


class Twins:
    """Two notifiers whose receivers break in turn, each time for one to three hours of six."""
    OTHER = {"mail": "chat", "chat": "mail"}
    TURN_S, ATTEMPTS_S = 6 * HOUR_S, 2 * STEP_S

    def __init__(self, case, numbers):
        self.case, self.now, self.accepted, self.refused_at = case, 0, {name: [] for name in self.OTHER}, {}
        self.breaks = []
        for start in range(int(START) + STEP_S, int(START) + DAYS * DAY_S, self.TURN_S):
            self.breaks.append((numbers.choice(list(self.OTHER)), start, start + numbers.randrange(12, 37) * STEP_S, numbers.choice((400, 403, 503))))
        self.receiver = case.enterContext(Receiver(self.answer))
        for name in self.OTHER:
            case.out("notifier", "set", name, "--webhook", f"{self.receiver.url}/{name}", *case.flags)

    def answer(self, path, nth):
        for name, start, end, status in self.breaks:
            if path == f"/{name}" and start <= self.now < end:
                self.refused_at.setdefault(start, self.now)
                return status, {}, b""
        return 200, {}, b""

    def collect(self):
        """Call it before `now` changes."""
        for _, path, _, body in self.receiver.received:
            if self.answer(path, 0)[0] == 200:
                self.accepted[path[1:]].append((self.now, json.loads(body)))
        self.receiver.received.clear()

    def told(self, name):
        return {(event["job"], event["event"]) for _, message in self.accepted[name] for event in message["events"]}

    def due_for(self, name, due, sending_s):
        """A broken notifier tries again within an hour."""
        return max([due, *(end + HOUR_S + 2 * sending_s for broken, start, end, _ in self.breaks if broken == name and start <= due)])

    def check_reports(self, sending_s, seed):
        for name, start, end, _ in self.breaks:
            reports = [(at, event["event"]) for at, message in self.accepted[self.OTHER[name]] for event in message["events"]
                       if event["job"] == f"notifier:{name}" and start <= at < start + self.TURN_S]
            given_up = self.refused_at.get(start, end) + self.ATTEMPTS_S
            if reports or given_up < end:
                self.case.assertEqual([event for _, event in reports], ["failed", "recovered"], f"seed {seed}: {name} breaks at {rfc3339(start)}")
                self.case.assertLessEqual(reports[0][0], given_up + sending_s, f"seed {seed}")
            self.case.assertNotIn((f"notifier:{name}", "failed"), self.told(name))


class Law(Case):
    """Each job gets one trouble that lasts, and perhaps a mute. The test knows when a message is due from its own actions alone."""
    THRESHOLD_S, SENDING_S = 90 * MINUTE_S, 15 * MINUTE_S + 2 * STEP_S
    KINDS = ("fails", "hangs", "silent", "missed", "at_risk", "late", "paused", "drained", "no_script")

    def begin(self, kind, name, now):
        """Returns the event that must name the job, and the time at which it is due."""
        due = now + STEP_S
        daily = {"schedule": f"{due // 60 % 60} {due // HOUR_S % 24} * * *", "timezone": "UTC"}
        if kind in ("fails", "at_risk"):
            (self.folder / name).touch()
            self.job(name, **daily, **{"deadline": "12h"} if kind == "at_risk" else {})
            return ("failed", due + self.THRESHOLD_S) if kind == "fails" else ("deadline_at_risk failed", due)
        if kind in ("hangs", "late"):
            self.job(name, "sleep 999999;", timeout="20d", **daily, **{"warn_after" if kind == "hangs" else "deadline": "5m"})
            return ("running_too_long", due + STEP_S + self.THRESHOLD_S) if kind == "hangs" else ("deadline_missed", due + STEP_S)
        if kind == "silent":
            self.job(name, max_silence="5m")
            return "silent", due + self.THRESHOLD_S
        if kind == "no_script":
            self.node.create(name=name, command=str(self.folder / "gone.sh"), schedule=f"@at {rfc3339(now + 20 * HOUR_S)}")
            return "early_warning", due + STEP_S
        if kind == "paused":
            end = due + self.numbers.randrange(1, 36) * STEP_S
            self.job(name, **self.numbers.choice(({"schedule": f"@at {rfc3339(due)}"}, {"every_run_counts": True, **daily})))
            self.api("POST", "/pauses", {"jobs": [name], "until": rfc3339(end)})
            return "missed", end
        hosts = ["web-1", "drained" if kind == "drained" else "misspelt"]
        self.job(name, every_run_counts=kind == "drained", placement={"hosts": hosts, "all": True}, **daily)
        return "missed", due if kind == "drained" else due + self.THRESHOLD_S

    def end_hanging_runs(self, owed, now):
        """The node's stop ends them, so that trouble does not last. The lost run is a new one, with a threshold of its own."""
        for name, (events, due) in owed.items():
            if events == ["running_too_long"] and now < due and any(run["status"] == "lost" for run in self.node.executions(name)):
                owed[name] = ([*events, "failed"], max(due, now + self.THRESHOLD_S + self.SENDING_S))

    def test_each_lasting_trouble_is_named_in_time(self):
        seed = int(os.environ.get("CHRONOS_TEST_SEED", 1))
        self.numbers = random.Random(seed)
        self.enterContext(Fleet(self.node)).add("web-1", "drained")
        self.out("host", "drain", "drained")
        self.job("flaky", schedule="*/5 * * * *")
        twins = Twins(self, random.Random(seed))
        steps = DAYS * DAY_S // STEP_S
        troubles = dict(zip(self.numbers.sample(range(steps - 70), 2 * len(self.KINDS)), self.KINDS * 2))
        restarts, owed, quiet = self.numbers.sample(range(steps), 2), {}, {}

        for step in range(steps):
            now = twins.now = int(START) + (step + 1) * STEP_S
            (self.folder / "flaky").unlink(missing_ok=True)
            if self.numbers.random() < 0.3:
                (self.folder / "flaky").touch()
            self.node.clock.step(now + 2 - self.node.clock.now())
            if step in restarts:
                self.restart()
                self.end_hanging_runs(owed, now)
            if kind := troubles.get(step):
                name = f"{kind}-{step}"
                events, due = self.begin(kind, name, now)
                quiet[name] = now + self.numbers.choice((0, self.numbers.randrange(1, 48) * STEP_S))
                if quiet[name] > now:
                    self.mute(quiet[name] - now, job=name)
                owed[name] = (events.split(), max(due, quiet[name]) + self.SENDING_S)

            self.node.clock.step(1)
            twins.collect()
            told_by = {notifier: twins.told(notifier) for notifier in twins.OTHER}
            told = told_by["mail"] | told_by["chat"]
            for name, (events, due) in owed.items():
                is_told = any((name, event) in told for event in events)
                self.assertTrue(is_told or now < due, f"seed {seed}: no message names {name} at {rfc3339(now)}")
                self.assertFalse(is_told and now < quiet[name], f"seed {seed}: {name} is muted")
                for notifier, own in told_by.items():
                    is_owed = now >= twins.due_for(notifier, due, self.SENDING_S) and all(job != name for job, _ in own)
                    self.assertFalse(is_owed, f"seed {seed}: {notifier} still owes {name} at {rfc3339(now)}")

        self.assertEqual([name for name, (_, due) in owed.items() if due > now], [])
        twins.check_reports(self.SENDING_S, seed)
        noise = [message for _, message in twins.accepted["mail"] if any(event["job"] == "flaky" for event in message["events"])]
        print(f"seed {seed}: {len(noise)} messages about the flaky job and {len(twins.refused_at)} breaks with refusals in {DAYS} days")
        self.assertLessEqual(len(noise), 10 if DAYS == 7 else 4, f"seed {seed}")


HIDDEN = {  # name: the kind of its warning, a command from a crontab; each works while the file `password` exists
    "pipeline": ("output", "{ [ -e password ] && echo rows || { echo 'mysqldump: Got error: 1045: Access denied' >&2; exit 2; }; } | gzip > dump.gz"),
    "no-set-e": ("missing_command", "echo building; [ -e password ] || npm-of-nvm run build; echo deployed"),
    "traceback": ("traceback", "echo importing; [ -e password ] || python3 -S -c 'raise KeyError(7)'; echo done"),
}


class Week(Case):
    def test_each_lasting_failure_in_few_messages(self):
        daily = {f"daily-{i}": HOUR_S + i % 96 * STEP_S for i in range(194)}
        schedules = {name: f"{second // 60 % 60} {second // HOUR_S} * * *" for name, second in daily.items()}
        schedules |= {"flaps": "*/20 * * * *", "breaks": "@hourly", "often": "*/15 * * * *", **{f"hourly-{i}": f"{i * 20} * * * *" for i in range(3)}}
        for name, schedule in schedules.items():
            self.job(name, f"[ -e {self.folder}/database ] && exit 1;", schedule=schedule, timezone="UTC")

        work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (work / "password").touch()
        for name, (_, command) in HIDDEN.items():
            self.node.create(name=name, schedule="10 * * * *", command=f"cd {work}; {command}", strict=False)

        midnight = START - START % DAY_S
        for second in range(int(START - midnight) + STEP_S, DAYS * DAY_S + 4 * HOUR_S, STEP_S):
            self.fails(*["database"] * (second in OUTAGE), *["flaps"] * (second // 1200 % 2), *["breaks"] * (second > 12 * HOUR_S))
            if second == 14 * HOUR_S:
                (work / "password").unlink()
            self.node.clock.set(midnight + second)
            self.node.clock.step(2)
            if second in (3 * HOUR_S, 4 * HOUR_S):
                self.restart()

        lasting = {"breaks", "flaps", *(name for name, second in daily.items() if second in OUTAGE)}
        told = {kind: sorted(event["job"] for event in self.events("mail") if event["event"] == kind) for kind in ("failed", "recovered")}
        self.assertEqual(told, {"failed": sorted(lasting), "recovered": sorted(lasting - {"breaks"})})
        warned = sorted((event["job"], event["warning_kind"]) for event in self.events("mail") if event["event"] == "warning")
        self.assertEqual(warned, sorted((name, kind) for name, (kind, _) in HIDDEN.items()))
        subjects = [message["subject"] for message in self.messages("mail")]
        print(f"{len(subjects)} messages in {DAYS} days:", *subjects, sep="\n  ")
        self.assertLessEqual(len(subjects), 20)

    def test_a_healthy_week_of_the_everyday_jobs_sends_no_alert(self):
        """Each job prints what its namesake in everyday_jobs.py prints, with figures that change. The real programs need a guest."""
        printed = {"etc": "tar: Removing leading / from member names", "homes": "tar: Removing leading / from member names\nbackup done",
                   "journal": "Vacuuming done, freed ${n}M of archived journals from /var/log/journal.", "watchdog": "nginx runs",
                   "quota": "$n\t/home/staff1/", "vacuum": "vacuumdb: vacuuming database postgres", "curl": "shop",
                   "df": "Filesystem Size Used Avail Use% Mounted on\n/dev/root 20G ${n}M 9G 50% /", "sync": "synced server"}
        for job in everyday_jobs.JOBS:
            command = f'n=$(($$ % 900)); printf "%s\\n" "{printed[job.name]}"' if job.name in printed else "true"
            self.node.create(name=job.name, schedule="0 3,15 * * *", timezone="UTC", command=command)

        first = START - START % DAY_S + 3 * HOUR_S
        for half_day in range(14):
            self.node.clock.set(first + half_day * 12 * HOUR_S)
            self.node.clock.step(2)
        self.node.clock.step(20 * MINUTE_S)
        self.assertEqual({len(self.node.executions(job.name)) for job in everyday_jobs.JOBS}, {14})
        self.assertEqual([message["subject"] for message in self.messages("mail")], ["Weekly report: all is well"])
        self.assertNotIn("run_warnings", self.api("GET", "/attention"))


if __name__ == "__main__":
    unittest.main()
