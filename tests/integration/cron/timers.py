# ctest: tier=long part=timers full
"""Real timers and their migrated jobs under systemd: `sh tests/run.sh long timers`, as root.

Each command of a service gets a recorder in front of it, so no program of a package runs. systemd starts the service, then Chronos runs the job,
and both must record the same. They do so twice: without the files that the units name, and with them.
CHRONOS_TEST_TIMERS names a folder with further units, which get a figure of their own."""
import datetime
import json
import os
import re
import shlex
import subprocess
import tempfile
from pathlib import Path

from support.guests import GuestCase, main
from support.harness import BUILD
from support.cases.migrate_systemd import ENVIRONMENT_FILE, TIMES, YEAR, times_of_systemd

PACKAGES = """acmetool aide-common anacron apt apt-listbugs atop borgmatic btrbk btrfsmaintenance certbot chkrootkit dpkg e2fsprogs etckeeper
exim4-base fwupd logrotate lynis man-db mdadm ntpsec php-common plocate podman postgresql-common prometheus-node-exporter-collectors roundcube-core
sanoid snapper spamassassin sysstat systemd util-linux""".split()
DEBIAN = BUILD / "debian-timers"
FURTHER = os.environ.get("CHRONOS_TEST_TIMERS")
UNITS = "/usr/lib/systemd/system"
RECORD = "/dev/shm/record"  # each sandbox can write there
RECORDER = f"""#!/bin/sh
{{ printf '%s\\0' "$@" "user $(id -u) $(id -g), in $(pwd -P), umask $(umask), nice $(nice)" ENVIRONMENT; cat /proc/$$/environ; printf 'END\\0'; }} >>{RECORD}
case $1 in exit) exit "$2"; esac
"""
# Variables that describe the scheduler, the session or the shell. They count only if the unit sets them.
OWN_VARIABLES = re.compile(r"(CHRONOS_\w+|TRACEPARENT|INVOCATION_ID|JOURNAL_STREAM|SYSTEMD_EXEC_PID|MAINPID|MONITOR_\w+|HOME|USER|LOGNAME|SHELL|LANG|(OLD)?PWD)=")
# What few real services have. Their jobs must have commands.
SAMPLES = {
    "file": "[Service]\nEnvironment=PLAIN=old KEPT=1\nEnvironmentFile=/etc/sample\nEnvironmentFile=-/etc/other\nExecStart=x $OPTIONS a${PLAIN} $QUOTED \"it's\" $NONE",
    "words": "[Service]\nEnvironment=\"A=-x 'Old Photos' '' a\\\\ b \\\"c'd\\\"e * $(id)\"\nExecStart=x $A ${A} $$A 'one \\\n   line'",
    "folder": "[Service]\nWorkingDirectory=-/srv/sample\nExecStart=x",
    "conditions": "[Unit]\nConditionPathExists=/nowhere\nConditionPathExists=\nConditionPathIsDirectory=|/srv/a\nConditionFileNotEmpty=|/srv/b\n"
                  "ConditionPathExists=!/srv/c\nConditionDirectoryNotEmpty=/etc\nConditionPathIsMountPoint=/proc\n"
                  "ConditionPathExistsGlob=/etc/hos*\nConditionPathExistsGlob=!/etc/never*\n[Service]\nExecStart=x",
    "assertion": "[Unit]\nAssertFileIsExecutable=/srv/tool\n[Service]\nExecStart=x",
    "unmet": "[Service]\nType=oneshot\nExecCondition=exit 0\nExecCondition=exit 3\nExecStart=x",
    "broken": "[Service]\nType=oneshot\nExecCondition=exit 255\nExecStart=x",
    "failing": "[Service]\nType=oneshot\nExecCondition=exit 0\nExecStartPre=-exit 1\nExecStart=exit 254\nExecStartPost=x",
    "retries": "[Unit]\nStartLimitBurst=3\nStartLimitIntervalSec=1h\n[Service]\nType=oneshot\nRestart=on-failure\nExecStart=exit 1",
}


def download():
    if DEBIAN.exists():
        return
    with tempfile.TemporaryDirectory(dir=BUILD) as folder:
        subprocess.run(["sh", "-ec", """apt-get download -qq -o APT::Sandbox::User=root "$@"; mkdir units
                        for package in *.deb; do dpkg-deb --fsys-tarfile "$package" | tar -xC units --wildcards '*/systemd/system/*'; done""",
                        "sh", *PACKAGES], cwd=folder, check=True)
        Path(folder, "units").rename(DEBIAN)


def values(text, key):
    return [value.strip() for value in re.findall(rf"^\s*(?:{key})\s*=(.*)", text, re.M)]


def read_pairs(folder):
    """The name of each timer, with an instance for a template, and the name and text of its file and of its service's."""
    files = {path.name: path for path in sorted(folder.rglob("*")) if path.is_file() and not path.is_symlink()}
    for name in (name for name in files if name.endswith(".timer")):
        timer = files[name].read_text()
        service = re.sub(r"@.*\.", "@.", (values(timer, "Unit") or [name.replace(".timer", ".service")])[-1])
        if service in files:
            yield name.replace("@.", "@main.").removesuffix(".timer"), {name: timer, service: files[service].read_text()}


def microseconds(span):
    return int(re.search(r"s: (\d+)", subprocess.check_output(["systemd-analyze", "timespan", span], text=True))[1])


class Timers(GuestCase):
    maxDiff = None

    def install(self, pairs):
        layer = self.work / "layer"
        (layer / "usr/bin/record").write_text(RECORDER)
        (layer / "usr/bin/record").chmod(0o755)
        self.texts = {name: re.sub("%[iI]", "main", "\n".join(files.values())) for name, files in pairs.items()}
        for text in self.texts.values():
            for other in " ".join(values(text, "Wants|Requires|BindsTo|Requisite|OnFailure|OnSuccess")).split():
                if other.endswith(".service") and not other.startswith("systemd-"):
                    (layer / UNITS[1:] / re.sub(r"@.*\.", "@.", other)).write_text("[Service]\nType=oneshot\nExecStart=/bin/true\n")
        for files in pairs.values():
            for name, text in files.items():
                recorded = re.sub(r"(^\s*Exec(?!Paths|SearchPath)\w+\s*=\s*[-:+!]*| ; )(?=\S)", r"\1/usr/bin/record ", text, flags=re.M)
                (layer / UNITS[1:] / name).write_text(recorded)
        self.guest = self.add_guest("db-1")
        self.boot([self.guest])
        everything = "\n".join(self.texts.values())
        self.guest.shell("".join(f"getent group {name} || groupadd {name}\n" for name in " ".join(values(everything, "User|Group|SupplementaryGroups")).split())
                         + "".join(f"id {name} || useradd -m -g {name} {name}\n" for name in values(everything, "User")))

    def make_named_files(self):
        text = "\n".join(self.texts.values())

        def missing(key):
            found = (word.lstrip("-|") for value in values(text, key) for word in value.split())
            return [f"set -f; p={shlex.quote(path)}; test -e $p || " for path in found if path.startswith("/") and not re.match(r"/(dev|proc|sys)\b", path)]
        self.guest.path("/root/content").write_text(ENVIRONMENT_FILE)
        folders = missing(r"WorkingDirectory|Read\w+(?:Paths|Directories)|\w+PathIsDirectory|\w+DirectoryNotEmpty")
        files = missing(r"EnvironmentFile|\w+PathExists(?:Glob)?|\w+FileNotEmpty|\w+FileIsExecutable")
        self.guest.shell("".join(line + "mkdir -p $p/content\n" for line in folders) + "".join(line + "install -D /root/content $p\n" for line in files))

    def migrate(self, name, *flags):
        """The job, or None, and standard error."""
        self.guest.shell(f"chronosctl migrate systemd {name}.timer --timezone UTC -o json {shlex.join(flags)} >/root/jobs 2>/root/said || true")
        jobs = json.loads(self.guest.path("/root/jobs").read_text() or '{"jobs": [null]}')["jobs"]
        return jobs[0], self.guest.path("/root/said").read_text()

    def follow_advice(self, names, said, users):
        """Also allows the users of commands that were made for nodes."""
        lists = {"users": {"root", *users}, "units": set()}
        for key, listed in re.findall(r"agent\.yaml.*: (\w+): \[(.*)\]", said):
            lists[key] |= set(listed.split(", "))
        with self.guest.path("/etc/chronos/agent.yaml").open("a") as settings:
            settings.write("".join(f"{key}: [{', '.join(sorted(listed))}]\n" for key, listed in lists.items() if listed))
        timers = " ".join(f"{name}.timer" for name in names)
        self.guest.shell("systemctl reload chronos-agent\n" + "\n".join(re.findall(r"both run: (systemctl .*)", said)))
        self.assertNotRegex(self.guest.shell(f"systemctl is-enabled {timers} || true"), "enabled")

    def has_same_times(self, name, job, said):
        """Only the run after the boot may be missing, with a warning."""
        shown = self.guest.shell(f"systemctl show -p TimersCalendar -p TimersMonotonic {name}.timer")
        schedules = job["schedule"] if isinstance(job["schedule"], list) else [job["schedule"]]
        start = datetime.datetime(YEAR + 1, 3, 20, tzinfo=datetime.timezone.utc)
        theirs, ours = sorted({time for text in re.findall(r"OnCalendar=(.*?) ;", shown) for time in times_of_systemd(text, start)})[:TIMES], []
        if expressions := [text for text in schedules if not text.startswith("@")]:
            self.node.create(**{**job, "name": "times", "schedule": expressions, "start_at": f"{YEAR}-01-01"})
            upcoming = self.node.get(f"/api/v1/jobs/times/upcoming?count={TIMES}&from={start:%Y-%m-%dT%H:%M:%SZ}").json["upcoming"]
            ours = [datetime.datetime.fromisoformat(time) for time in upcoming]
            self.node.delete("/api/v1/jobs/times")
        self.assertEqual(ours, theirs, name)
        spans = [(kind, microseconds(span)) for kind, span in re.findall(r"On(\w+)USec=(.*?) ;", shown)]
        words = {"UnitActive": "@every", "UnitInactive": "@after"}
        self.assertCountEqual([(text.split()[0], microseconds(text.split()[1])) for text in schedules if text.startswith(tuple(words.values()))],
                              [(words[kind], span) for kind, span in spans if kind in words], name)
        delays = [span for kind, span in spans if kind not in words]
        lacks_boot = bool(delays) and not job.get("autonomous")
        wanted = [max(delays) if max(delays) > 60e6 else 0] if delays and not lacks_boot else []
        given = [microseconds(text.split()[1]) if " " in text else 0 for text in schedules if text.startswith("@reboot")]
        self.assertEqual((given, "after each boot" in said), (wanted, lacks_boot), name)
        return not lacks_boot

    def take_record(self, name):
        text = self.guest.shell(f"cat {RECORD}; : >{RECORD}; systemctl reset-failed")
        commands = [[part.split("\0") for part in command.split("\0ENVIRONMENT\0")] for command in text.split("\0END\0")[:-1]]
        return [(words, sorted(one for one in env if not OWN_VARIABLES.match(one) or one in self.texts[name])) for words, env in commands]

    def under_systemd(self, name, timer, service):
        conditions = re.findall(r"^Condition.*", timer, re.M)
        if conditions and "failed" in self.guest.shell(f"systemd-analyze condition {shlex.join(conditions)} | tail -1"):
            return "nothing to do", []
        # The target keeps the unit loaded, and with it its result.
        target = f"keep-{name.replace('@', '')}.target"
        shown = self.guest.shell(f"""printf '[Unit]\\nAfter={service}\\n' >/run/systemd/system/{target}; systemctl start {target}
                                     systemctl start {service} || echo SubState=failed
                                     until systemctl show -P ActiveState {service} | grep -qx 'inactive\\|failed'; do sleep 0.1; done
                                     systemctl show -p SubState -p ConditionResult -p Result {service}; systemctl stop {target}""")
        is_unmet = "ConditionResult=no" in shown or "Result=exec-condition" in shown
        return "failed" if "SubState=failed" in shown else "nothing to do" if is_unmet else "success", self.take_record(name)

    def under_chronos(self, name, job):
        run = self.node.ended(self.node.trigger(job["name"])["id"])
        return "nothing to do" if run["reason"] == "skips_rest" else run["status"], self.take_record(name)

    def judge(self, pairs):
        """Returns the timers whose jobs on a host are enabled, and those that have a command for nodes."""
        self.install(pairs)
        self.guest.shell("systemctl enable " + " ".join(f"{name}.timer" for name in pairs))
        migrated = {name: self.migrate(name, "--hosts", "db-1") for name in pairs}
        jobs = {name: [job] for name, (job, _) in migrated.items() if job and job.get("enabled", True)}
        same = {name for name in jobs if self.has_same_times(name, *migrated[name])}
        for name in sorted(set(pairs) - same):
            self.assertRegex(migrated[name][1], "disabled: |left out: |after each boot")
            print(name, *re.findall(r"warning: (.*(?:disabled: |left out: |after each boot|no job can).*)", migrated[name][1]), sep="\n    ")
        for name, (job, *_) in list(jobs.items()):
            plain, _ = self.migrate(name)
            if job.get("executor") == "systemd" and plain.get("enabled", True):
                jobs[name].append({**plain, "name": plain["name"] + "-command", "placement": job["placement"]})
        everything = [job for forms in jobs.values() for job in forms]
        self.follow_advice(jobs, "".join(said for _, said in migrated.values()), [job["user"] for job in everything if job["name"].endswith("-command")])
        for job in everything:
            if "group" in job:  # as its warning says
                self.guest.shell(f"usermod -aG {job['group']} {job['user']}")
            self.node.create(**job, start_at=f"{YEAR}-01-01")
        self.guest.shell(f"install -m 666 /dev/null {RECORD}")
        idle = {}
        for has_files in (False, True):
            if has_files:
                self.make_named_files()
            for name, forms in jobs.items():
                (_, timer), (service, _) = pairs[name].items()
                theirs = self.under_systemd(name, timer, service.replace("@.", "@main."))
                idle[name] = theirs[0] if not theirs[1] and idle.get(name, True) else None
                for job in forms:
                    with self.subTest(job=job["name"], has_files=has_files):
                        self.assertEqual(self.under_chronos(name, job), theirs)
        commands = {name for name, forms in jobs.items() if forms[-1].get("executor") != "systemd"}
        print(f"{len(jobs)} of {len(pairs)} are enabled, {len(jobs) - len(same)} of them without the run after a boot;",
              f"{sum(forms[0].get('executor') == 'systemd' for forms in jobs.values())} start their unit;",
              f"{len(commands)} were compared as commands. systemd started no command of:", *(f"{name} ({result})" for name, result in idle.items() if result))
        return same, commands

    def test_samples(self):
        pairs = {name: {f"{name}.timer": "[Timer]\nOnCalendar=daily\n[Install]\nWantedBy=timers.target\n", f"{name}.service": text + "\n"} for name, text in SAMPLES.items()}
        self.assertEqual(self.judge(pairs), (set(SAMPLES), set(SAMPLES)))

    def test_debian(self):
        pairs = dict(read_pairs(DEBIAN))
        enabled, _ = self.judge(pairs)
        self.assertGreaterEqual(len(pairs), 50)
        self.assertGreaterEqual(len(enabled), 0.9 * len(pairs))

    def test_further_units(self):
        if not FURTHER:
            self.skipTest("CHRONOS_TEST_TIMERS is not set")
        self.judge(dict(read_pairs(Path(FURTHER))))


if __name__ == "__main__":
    download()  # the tests have no network
    main()
