# ctest: tier=ci search=crashes once
"""chronosctl migrate systemd: a node gives the jobs the times that systemd-analyze gives the timers, and starts the same commands."""
import datetime
import json
import os
import random
import re
import time
import unittest
import zoneinfo

from support.ctl import CtlCase, REFUSED
from support.cases.migrate_systemd import ENVIRONMENT_FILE, TIMES, YEAR, times_of_systemd

SEED = int(os.environ.get("CHRONOS_TEST_SEED", "1"))
SCALE = int(os.environ.get("CHRONOS_TEST_SEEDS", "20"))
DAYS = ["Mon", "tuesday", "WED", "Thu", "Friday", "sat", "Sun"]
WORDS = ["minutely", "hourly", "Daily", "weekly", "monthly", "quarterly", "semiannually", "yearly", "annually"]
# By its manual systemd accepts these, but 252 refuses some: lists of days from the end of a month, and seconds such as 40..40.
VALID_BUT_REFUSED = re.compile(r"~\S*,|:\S*:\S*\b(\d+)\.\.\1\b")


def field(chance, low, high, stars=0.4):
    def item():
        first = chance.randint(low, high + (chance.random() < 0.01))
        last, step = chance.randint(min(first, high) - (chance.random() < 0.02), high), chance.randint(1, 1 + (high - low) // 3)
        return chance.choice([f"{first}", f"{first:02}", f"{first}..{last}", f"{first}/{step}", f"{first}..{last}/{step}", f"{low}/{step}"])
    return "*" if chance.random() < stars else ",".join(item() for _ in range(chance.choice([1, 1, 1, 2, 3])))


def expression(chance):
    first = chance.randrange(7)
    days = chance.choice(["", "", "", DAYS[first], f"{DAYS[first]}..{chance.choice(DAYS[first:])}", ",".join(chance.sample(DAYS, 3)), "Mon-Fri,Sun,"])
    day = "~" + field(chance, 1, 28, 0.05) if chance.random() < 0.2 else "-" + field(chance, 1, 31)
    year = chance.choice(["", "*-", "*-", "*-", "*-", f"{YEAR + 2}-", f"{(YEAR + 1) % 100}..{YEAR + 3}-", f"{YEAR + 1}/2-"])
    date = chance.choice(["", "*-*-*", year + field(chance, 1, 12, 0.6) + day, year + field(chance, 1, 12, 0.6) + day])
    time = f"{field(chance, 0, 23, 0.3)}:{field(chance, 0, 59, 0.1)}" + chance.choice(["", "", ":00", ":" + field(chance, 0, 59, 0.1)])
    time = chance.choice([time] * 8 + ["02:30", "*:*/5", "1:2:3.5", "" if date or days else "0:0"])
    text = chance.choice(WORDS) if chance.random() < 0.1 else " ".join(part for part in (days, date, time) if part)
    return text + chance.choice(["", "", " UTC", " Europe/Berlin", " America/New_York"])


def units(name, timer, service="ExecStart=/bin/true"):
    return f"# /etc/systemd/system/{name}.timer\n[Timer]\n{timer}\n\n# /etc/systemd/system/{name}.service\n[Service]\n{service}\n"


def is_in_a_repeated_hour(time, zone):
    local = time.astimezone(zoneinfo.ZoneInfo(zone))
    return local.replace(fold=0).utcoffset() > local.replace(fold=1).utcoffset()


def is_too_rare(text):
    """A date with a weekday can be 11 years away, and a schedule needs a time within 8 years."""
    now = datetime.datetime.now(datetime.timezone.utc)
    times = times_of_systemd(text, now)
    return bool(times) and times[0] - now > datetime.timedelta(days=8 * 365) and times[0].year < YEAR


class Migrated(CtlCase):
    def migrate(self, *words, **more):
        """Returns the jobs by name, and the warnings."""
        jobs, said = self.ctl("migrate", "systemd", "--timezone", "UTC", "-o", "json", *words, **more)
        return {job["name"]: job for job in json.loads(jobs or '{"jobs": []}')["jobs"]}, said

    def compare(self, job, text, start, said):
        self.out("job", "apply", "-f", "-", stdin=json.dumps([{**job, "enabled": True, "command": "true", "user": None}]))
        answer = self.node.get(f"/api/v1/jobs/{job['name']}/upcoming?count={TIMES}&from={start:%Y-%m-%dT%H:%M:%SZ}").json
        ours = [datetime.datetime.fromisoformat(time.replace("Z", "+00:00")) for time in answer["upcoming"]]
        theirs = times_of_systemd(text, start)
        if "the hour that the clock repeats" in said:
            ours, theirs = ([time for time in times if not is_in_a_repeated_hour(time, job["timezone"])] for times in (ours, theirs))
            del ours[len(theirs):], theirs[len(ours):]
        # When a step such as 1/9 passes the end of a field, systemd 252 can jump over times. It finds them from nearer by, or as plain values.
        plain = re.sub(r"-(\d+)/(\d+)(?= |$)", lambda step: "-" + ",".join(map(str, range(int(step[1]), 32, int(step[2])))), text)
        jumped = [time for time in ours if time not in theirs and time in times_of_systemd(plain, time - datetime.timedelta(seconds=1))]
        theirs = sorted(theirs + jumped)[:max(len(ours), len(theirs))]
        self.assertEqual(ours, theirs, job)

    def test_times_are_those_of_systemd(self):
        chance = random.Random(SEED)
        texts = {f"t{i}": expression(chance) for i in range(4 * SCALE)}
        jobs, warnings = self.migrate("-", stdin="".join(units(name, f"OnCalendar={text}") for name, text in texts.items())
                                      + units("none", "OnCalendar=*-02-30"), code=REFUSED)
        compared = 0
        for name, text in texts.items():
            said = "".join(line for line in warnings.splitlines() if f" {name}: " in line or f" {name}.timer: " in line)
            day = datetime.datetime(YEAR + 1, chance.choice([3, 3, 10, 11, chance.randint(1, 12)]), chance.randint(1, 28), tzinfo=datetime.timezone.utc)
            start = day + datetime.timedelta(days=chance.choice([0, 6 - day.weekday()]), minutes=chance.randrange(7 * 60))
            with self.subTest(seed=SEED, text=text, start=str(start), said=said):
                theirs = times_of_systemd(text, start)
                if "systemd ignores it" in said or not VALID_BUT_REFUSED.search(text):
                    self.assertEqual("systemd ignores it" in said, theirs is None)
                if name not in jobs and is_too_rare(text):
                    self.assertIn("no day matches within 8 years", said)
                elif name not in jobs:
                    self.assertFalse([time for time in theirs or [] if time.year < YEAR + 8])
                elif theirs is not None and "whole seconds" not in said and "cannot skip years" not in said:
                    self.compare(jobs[name], text, start, said)
                    compared += 1
        self.assertGreater(compared, len(texts) / 2)

    def test_arguments_and_environment(self):
        probe = self.file("probe", '#!/bin/sh\nprintf "[%s]" "$@" "$A" "$PWD" "$(umask)"; exit 3\n')
        os.chmod(probe, 0o755)
        service = (f"Type=oneshot\nEnvironment=B=old\nEnvironment=\nEnvironment=\"A=one  two\" 'B=* x' C=%i\nSuccessExitStatus=3 4\nUMask=0027\n"
                   f"ExecStart={probe} $B ${{A}} x${{C}}y $$A a$A \\\n# a comment\n  \"it's \\\n  so\" '' \\x41\\s\\; 100%% ${{env:HOME}} > %p")
        text = units("b@", "OnCalendar=yearly\nUnit=b@.service", service).replace("b@.timer", "b@home.timer")
        jobs, said = self.migrate("-", stdin="\ufeff" + text.replace("\n", "\r\n"))
        self.assertNotIn("warning", said)
        self.out("job", "apply", "-f", "-", stdin=json.dumps([{**jobs["b-home"], "user": None}]))
        run = self.node.ended(self.node.trigger("b-home")["id"])
        self.assertEqual((run["status"], run["output"]),
                         ("success", "[*][x][one  two][xhomey][$A][a$A][it's    so][][A ;][100%][${env:HOME}][>][b][one  two][/][0027]"))

    def test_files_with_drop_ins(self):
        (self.node.work / "sync.timer.d").mkdir()
        self.file("sync.timer.d/override.conf", "[Timer]\nOnCalendar=\nOnCalendar=Mon *-*-1..7 4:00\nOnCalendar=*-*~1 5:00\nOnBootSec=30s\n")
        self.file("copy.service", "[Service]\nUser=ann\nExecStartPre=-mkdir /srv/x\nExecStart=/bin/cp a b\nRuntimeMaxSec=1h 30min\nPrivateTmp=yes\nCPUWeight=5\n")
        timer = self.file("sync.timer", "[Timer]\nOnUnitActiveSec=1h\nPersistent=true\nRandomizedDelaySec=600\nUnit=copy.service\n")
        jobs, said = self.migrate(timer, "--hosts", "db-1", "--user", "ann")
        wanted = {"schedule": ["0 4 1-7 * MON", "0 5 L * *", "@reboot"], "day_match": "all", "missed_run_policy": "execute_one", "jitter": "10m", "user": "ann",
                  "timeout": "1h30m", "command": "set -e\nenv mkdir /srv/x || true\n/bin/cp a b", "autonomous": True, "enabled": False}
        self.assertEqual({key: jobs["sync"][key] for key in wanted}, wanted)
        self.assertIn("left out of copy.service: CPUWeight\n", said)
        self.assertIn("disabled: the job lacks these settings of copy.service: PrivateTmp\n", said)
        self.assertRegex(self.out("migrate", "systemd", self.file("copy.timer", "[Timer]\nOnCalendar=daily\n"), "--dry-run"), r"copy +0 0 \* \* \*")

    def run_service(self, service):
        """The ended run of its job on the node."""
        job, = self.migrate("-", stdin=units("a", "OnCalendar=yearly", service))[0].values()
        self.assertNotIn("enabled", job)
        self.out("job", "apply", "-f", "-", stdin=json.dumps([{**job, "user": None}]))
        return self.node.ended(self.node.trigger("a")["id"])

    def test_variables_are_read_and_split_as_by_systemd(self):
        file = self.file("variables", ENVIRONMENT_FILE)
        run = self.run_service(f"Environment=PLAIN=old\nEnvironmentFile=-{file}.local\nEnvironmentFile={file}\nExecStart=printf [%%s] $OPTIONS $QUOTED $EMPTY "
                               "${A}${B}${IGNORED} ${PLAIN} ${LINES} ${JOINED} ${WINDOWS} ${LAST}")
        self.assertEqual(run["output"], """[--exclude][Old Photos][*][a b][a][b c][$x$d][e][][two  words $HOME `id` # and "more"][one\n two][a b\\][x][it's]""")
        self.assertEqual(self.run_service("""Environment="A=-x 'b c' '' $(id)"\nExecStart=printf [%%s] $A""")["output"], "[-x][b c][][$(id)]")
        self.assertEqual(self.run_service(f"EnvironmentFile={file}.local\nExecStart=-/bin/true")["status"], "failed")

    def test_conditions_directories_and_retries(self):
        for lines, wanted in [("WorkingDirectory=-/nowhere", ("success", None, "/\n")),
                              ("WorkingDirectory=-/etc\n[Unit]\nConditionPathExists=|/nowhere\nConditionPathExists=|!/never", ("success", None, "/etc\n")),
                              ("[Unit]\nConditionPathIsDirectory=/etc/passwd", ("success", "skips_rest", "ConditionPathIsDirectory=/etc/passwd is not met\n")),
                              ("[Unit]\nConditionPathExists=|/it's/%N\nConditionPathExists=|!/",
                               ("success", "skips_rest", "ConditionPathExists=/it's/a or ConditionPathExists=!/ is not met\n")),
                              ("ExecCondition=/bin/false", ("success", "skips_rest", "ExecCondition is not met\n"))]:
            run = self.run_service(f"ExecStart=/bin/pwd\n{lines}")
            self.assertEqual((run["status"], run["reason"], run["output"] or ""), wanted, lines)
        for lines in ["ExecStart=/bin/true\n[Unit]\nAssertPathExists=/nowhere", "ExecCondition=/bin/true\nExecStart=/bin/sh -c 'exit 254'"]:
            self.assertEqual(self.run_service(lines)["status"], "failed", lines)
        run = self.run_service("ExecStart=/bin/false\nRestart=on-failure\n[Unit]\nStartLimitBurst=2")
        self.assertEqual((run["status"], len(run["attempts"])), ("failed", 2))

    def test_on_a_host_any_difference_starts_the_unit(self):
        differences = ["PrivateTmp=yes", "CPUWeight=5", "EnvironmentFile=/etc/a", "ExecStart=%h/a", "ExecStart=/bin/a $HOME", "ExecStart=/bin/a $A/b",
                       "[Unit]\nConditionACPower=false", "[Unit]\nWants=b.service", "User=ann\n[Unit]\nConditionPathExists=/a"]
        same = ["PrivateTmp=yes\nPrivateTmp=no\nRemainAfterExit=no", "User=ann\n[Unit]\nAfter=network.target\nWants=%N.timer"]
        obstacles = ["RemainAfterExit=yes", "Restart=always", "PrivateTmp=yes\n[Unit]\nWants=%N.timer", "PrivateTmp=yes\n[Unit]\nRefuseManualStart=yes"]
        text = "".join(units(f"{kind}{i}", "OnCalendar=daily\n[Unit]\nRequires=%N.service", f"ExecStart=/bin/true\n{lines}")
                       for kind, cases in (("unit", differences), ("command", same), ("off", obstacles)) for i, lines in enumerate(cases))
        jobs, said = self.migrate("-", "--hosts", "db-1", stdin=text)
        for name, job in jobs.items():
            self.assertEqual((job.get("config"), "user" in job), ({"unit": f"{name}.service"}, False) if "unit" in name else (None, True), name)
            self.assertEqual(("enabled" in job, f"no job can start {name}." in said, f"systemctl disable --now {name}.timer" not in said), ("off" in name,) * 3, name)
        self.assertIn(f"units: [{', '.join(f'unit{i}.service' for i in range(len(differences)))}]\n", said)
        self.assertIn("users: [root, ann]\n", said)

    def test_links_and_shared_drop_ins_count(self):
        for folder, name, text in [("db-dump.service.wants", "offsite.service", ""), ("db-.service.d", "a.conf", "[Service]\nPrivateTmp=yes\n")]:
            (self.node.work / folder).mkdir()
            self.file(f"{folder}/{name}", text)
        self.file("db-dump.service", "[Service]\nExecStart=/bin/true\n")
        _, said = self.migrate(self.file("db-dump.timer", "[Timer]\nOnCalendar=daily\n"))
        self.assertIn("disabled: the job lacks these settings of db-dump.service: PrivateTmp, Wants=offsite.service\n", said)
        self.assertIn("with --hosts the job starts db-dump.service", said)

    def test_the_preview_of_after_counts_from_now(self):
        began = time.time()
        shown = self.out("migrate", "systemd", "-", "--timezone", "UTC", "--dry-run", stdin=units("a", "OnBootSec=1min\nOnUnitInactiveSec=10d"))
        minutes = [[time.strftime("%Y-%m-%d %H:%M", time.gmtime(now + 10 * 86400))] for now in (began, time.time())]
        self.assertIn(re.findall(r"\d{4}-\d\d-\d\d \d\d:\d\d", shown), minutes)

    def test_no_job_runs_early_after_a_boot(self):
        for times, schedule, is_enabled in [("OnBootSec=1min", "@reboot", True), ("OnBootSec=7d", "@reboot 7d", True),
                                            ("OnBootSec=15min\nOnUnitInactiveSec=1d", "@after 1d", True), ("OnBootSec=1h\nOnUnitActiveSec=1min", ["@every 1m", "@reboot 1h"], False)]:
            jobs, said = self.migrate("-", "--hosts", "db-1", stdin=units("a", times))
            self.assertEqual((jobs["a"]["schedule"], jobs["a"].get("enabled", True), "after each boot" in said), (schedule, is_enabled, not isinstance(schedule, str) or "@after" in schedule))

    def test_what_is_left_out_is_named(self):
        for text, cause in [(units("a", "OnCalendar=daily").split("\n\n")[0], "a.service was not found"),
                            (units("a", "OnCalendar=daily\nUnit=b.target"), "it starts b.target"),
                            (units("a", "OnCalendar=daily Mars/Olympus"), "not a known time zone"),
                            (units("a", "OnCalendar=2020-1-1"), "no further due time"),
                            (units("a", "OnCalendar=daily", "ExecStart=/bin/echo " + "x" * (256 << 10)), "more than 256 KiB"),
                            ("[Timer]\nOnCalendar=daily\n", "systemctl cat")]:
            self.assertIn(cause, self.err("migrate", "systemd", "-", stdin=text, code=REFUSED))


if __name__ == "__main__":
    unittest.main()
