# ctest: tier=long part=replace_cron full needs=ansible-test needs=package-test
# ctest: tier=long part=replace_cronie full needs=ansible-test CHRONOS_TEST_CRON=cronie
"""The agent in place of cron, against the real cron: `sh tests/run.sh long replace_cron`, as root.

Two guests have the same crontabs and one stepped clock. After each minute they must have started the same commands, with the same user,
environment, input and mail.

    CHRONOS_TEST_SCALE=full        whole days around the changes of the clock
    CHRONOS_TEST_CRONTABS=FOLDER   also the crontabs in FOLDER/system and FOLDER/user. Their commands do not run
    CHRONOS_TEST_CRON=cronie       downloads cronie, and uses it in place of this machine's cron
"""
import fcntl
import json
import os
import re
import shutil
import signal
import time
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from pathlib import Path

from support.agents import token
from support.clock import Clock
from support.cron_guests import DATA, SPOOL, CronGuest, install_clock, install_cronie, write
from support.cron_hosts import fetch_cron
from support.debian_root import make_debian_12
from support.guests import AGENT, BareGuestCase, main
from support.harness import BUILD, ROOT, Node, wait_for
from support.hosts import install

IS_FULL = os.environ.get("CHRONOS_TEST_SCALE") == "full"
IS_CRONIE = os.environ.get("CHRONOS_TEST_CRON") == "cronie"
UNIT = "cronie.service" if IS_CRONIE else "cron.service"
FETCHED = BUILD / "tests/cronie"
DEBIAN_12 = BUILD / "tests/debian-12"
LXC_DROP_IN = """[Service]
ProcSubset=all
ProtectProc=default
ProtectControlGroups=no
ProtectKernelTunables=no
NoNewPrivileges=no
LoadCredential=
PrivateNetwork=no
ImportCredential=
"""
FOLDERS = [Path(__file__).parent / "adoption_crontabs", *map(Path, filter(None, [os.environ.get("CHRONOS_TEST_CRONTABS")]))]
ENTRY = re.compile(rb"^([ \t]*(?:@\w+|[0-9*]\S*(?:[ \t]+\S+){4})[ \t]+)(.*)$", re.MULTILINE)
OWN = {"tick": "* * * * * root /srv/probe tick $$; :\n@reboot root /srv/probe boot $$; :\n",
       "twins": 'MAILTO=""\nAPI_TOKEN=one-4711\n*/7 * * * * root /srv/probe twin $$; :\nAPI_TOKEN=two-4711\n*/7 * * * * root /srv/probe twin $$; :\n',
       "night": "".join(f"{times} * * * root /srv/probe night-{number} $$; :\n" for number, times in enumerate(("30 2", "0,59 1-3", "*/20 2", "15 *", "0 3")))}
SECOND_PASS = datetime.fromisoformat("2035-10-28T02:00+01:00").timestamp()


def with_probes(path, is_system):
    """Each command becomes a comment after a probe. Returns the text and its users."""
    users, numbers = set() if is_system else {path.name}, iter(range(1000))

    def replace(match):
        user, command = match[2].split(None, 1) if is_system else (b"", match[2])
        users.add(user.decode() or path.name)
        return b"%s%s /srv/probe %s-%d $$; : # %s" % (match[1], user, path.name.encode(), next(numbers), command)
    return ENTRY.sub(replace, path.read_bytes()), users


def line(name, user="root"):
    return f"* * * * * {user} /srv/probe {name} $$; :"


class Differential(BareGuestCase):
    maxDiff = None

    def begin(self, moment, has_all_crontabs, system="/"):
        """Boots both guests at second 2 of a minute. The agent has joined, and does not replace cron yet."""
        layer = self.work / "layer"
        (layer / "srv").mkdir()
        self.clock = Clock(datetime.fromisoformat(moment).timestamp(), folder=layer / "srv")
        install(layer / "usr")
        install_clock(layer, self.clock, UNIT)
        for script in ("agent-setup", "systemd/end-runs"):
            write(layer / "usr/libexec/chronos" / Path(script).name, (ROOT / "packaging" / script).read_text(), 0o755)
        if IS_CRONIE:
            install_cronie(layer, FETCHED / "files")
        self.node = self.enterContext(Node('agents: {address: "127.0.0.1:22200"}\n', clock=self.clock))
        self.real, self.ours = self.both = [CronGuest(name, self.work, services, system=system) for name, services in
                                            (("real", [UNIT]), ("ours", [UNIT, "chronos-agent.service"]))]
        for guest in self.both:
            self.addCleanup(guest.close)
            self.fill(guest, has_all_crontabs)
        self.assertEqual(self.ours.nspawn(AGENT, "join", token(self.node), "--name", "ours", "--no-start", "--allow-adopt").wait(), 0)
        self.clock.set(datetime.fromisoformat(moment).timestamp() + 62)
        self.is_cron_stopped, self.is_agent_down, self.names, self.compared = False, False, set(), 0
        for guest in self.both:
            guest.start()
        self.with_time_held(self.await_boots)
        self.with_time_held(lambda: self.on_both("hostname same"))
        self.addCleanup(self.show_log)

    def show_log(self):
        if not self.ours.downs[1:] and (self._outcome.result.failures or self._outcome.result.errors):
            print(self.ours.status(), self.ours.shell("journalctl -o cat -u chronos-agent | grep -v 'connect\\|link lost' | tail -40"))

    def fill(self, guest, has_all_crontabs):
        files = {path: with_probes(path, path.parent.name == "system") for folder in FOLDERS if has_all_crontabs
                 for path in sorted(folder.glob("*/*")) if path.parent.name in ("system", "user")}
        users = sorted({"ann", "bob"}.union(*(users for _, users in files.values())) - {"root"})
        guest.nspawn("sh", "-c", "; ".join(f"useradd --create-home {user}" for user in users)).wait()
        uids = {entry.split(":")[0]: int(entry.split(":")[2]) for entry in guest.path("/etc/passwd").read_text().splitlines()}
        for name, text in OWN.items():
            write(guest.path(f"/etc/cron.d/{name}"), text)
        for path, (text, _) in files.items():
            is_system = path.parent.name == "system"
            file = guest.path(f"{'/etc/cron.d' if is_system else SPOOL}/{path.name}")
            write(file, text, 0o644 if is_system else 0o600)
            os.chown(file, 0 if is_system else uids[path.name], -1)

    def await_boots(self):
        for guest in self.both:
            guest.await_boot()
        wait_for(lambda: self.ours.shell("systemctl is-active chronos-agent || true") == "active\n", "the agent")

    def on_both(self, script):
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda guest: guest.shell(script), self.both))

    def agent(self, words, code=0):
        return self.ours.shell(f"STEPPED_CLOCK=/srv/clock {AGENT} {words}", code)

    # --- minutes ---

    def at(self, second):
        """Of this minute. The clock also runs by itself."""
        self.clock.step(max(0, second + 0.01 - self.clock.now() % 60))

    def ask(self):
        """From second 50 on, until it is decided who has the next minute."""
        if self.ours.has_stand_in():
            self.at(25)  # so the link stays
        self.at(50)
        for _ in range(0 if self.is_agent_down else 2):  # it has had a turn; a minute without one is a stall
            self.ours.status()
        if not self.is_cron_stopped:
            wait_for(lambda: self.ours.cron_wakes() or (not self.is_agent_down and self.ours.status().get("accepted")), "the answer of the agent")

    def has_run(self, guest, minute):
        wakes = guest.cron_wakes()
        if minute < wakes < minute + 60:  # cron pauses between the minutes that a change of the clock has skipped
            self.at(wakes - minute)
        if guest.has_stand_in():
            return self.is_agent_down or guest.status().get("last_minute", "").startswith(time.strftime("%FT%R", time.gmtime(minute)))
        return self.is_cron_stopped or wakes >= minute + 60

    def enter_minute(self):
        minute = int(self.clock.now()) // 60 * 60 + 60
        for guest in self.both:
            guest.path("/srv/minute").write_text(time.strftime("%d-%H%M\n", time.gmtime(minute)))
            for folder in map(guest.path, ("/etc/cron.d", SPOOL)):  # Debian's cron sees no second change within one real second
                if folder.stat().st_mtime % 60 != 0:
                    os.utime(folder, (minute, minute))
        self.clock.step(minute + 1.01 - self.clock.now())
        return minute

    def compare(self, minute):
        for guest in self.both:
            wait_for(lambda: self.has_run(guest, minute) and guest.is_idle(), f"the commands of {guest.name}")
        self.starts = starts = self.real.take_starts()
        self.assertEqual(self.ours.take_starts(), starts)
        self.assertEqual(self.ours.take_mails(), self.real.take_mails())
        self.names = {name for _, name, _ in starts}
        self.assertEqual("tick" in self.names, not self.is_cron_stopped)
        self.compared += len(starts)

    def minute(self, by, after_answer=None):
        """`by`: who must run it on our guest."""
        self.ask()
        if after_answer:
            after_answer()
        self.compare(self.enter_minute())
        self.assertEqual("agent" if self.ours.has_stand_in() else "nobody" if self.is_cron_stopped else "cron", by)

    def await_takeover(self):
        self.at(12)
        wait_for(lambda: self.ours.status().get("runner") == "agent", "the takeover")

    def turn_on(self):
        self.at(12)
        self.assertRegex(self.agent("replace-cron"), r"The agent runs \d+ crontab lines")

    def recover(self):
        for _ in range(6):
            self.minute("cron")
        self.await_takeover()
        self.minute("agent")

    def planned_minute(self):
        """The real cron has the hour that the clock repeats, and a minute on each side."""
        minute = self.clock.now() // 60 * 60 + 60
        if minute == SECOND_PASS + 3660:
            self.await_takeover()
        self.minute("cron" if SECOND_PASS - 60 <= minute <= SECOND_PASS + 3600 else "agent")

    def await_problem(self, words):
        def problems():
            self.clock.step(1 if self.clock.now() % 60 < 45 else 0)
            return [json.dumps(one) for one in self.node.get("/api/v1/problems").json["problems"] if one["kind"] == "cron_daemon"]
        wait_for(lambda: [words in one for one in problems()] == ([True] if words else []), f"the problem: {words}")

    def hold_a_command(self, by):
        """It runs until the test ends the returned file."""
        gates = [self.enterContext(guest.path("/srv/gate").open("w")) for guest in self.both]
        for guest, gate in zip(self.both, gates, strict=True):
            fcntl.flock(gate, fcntl.LOCK_EX)
            write(guest.path("/etc/cron.d/held"), "* * * * * root flock /srv/gate true; echo ended >/srv/held\n")
            guest.lingering = 1
        self.minute(by)
        self.on_both("rm -f /etc/cron.d/held /srv/held")

        def release():
            for guest, gate in zip(self.both, gates, strict=True):
                gate.close()
                guest.lingering = 0
                wait_for(guest.path("/srv/held").exists, f"the held command of {guest.name}")
        return release

    def signal(self, name, number):
        self.ours.shell(f"kill -{int(number)} " + (f"$(systemctl show -P MainPID {name})" if "." in name else
                                                   " ".join(str(pid) for pid, other in self.ours.processes().items() if other == name)))

    def logged(self, guest):
        return Counter(re.findall(r"^\(\w+\) CMD\w* \(.*", guest.shell("journalctl --sync; journalctl -o cat -t CRON -t CROND SYSLOG_FACILITY=9"), re.MULTILINE))

    # --- cases ---

    def run_night(self, day, zone):
        self.begin(f"{day}T{'00:00' if IS_FULL else '01:50'}{zone}", has_all_crontabs=True)
        self.minute("cron")
        self.turn_on()
        for _ in range(24 * 60 if IS_FULL else 20 if zone == "+01:00" else 135):
            self.planned_minute()
        self.assertEqual(dict(self.logged(self.ours)), dict(self.logged(self.real)))
        self.assertIn("(root) CMD (/srv/probe tick $$; :)", self.logged(self.ours))
        print(self.compared, "starts compared")

    def test_the_clock_skips_an_hour(self):
        self.run_night("2035-03-25", "+01:00")

    def test_the_clock_repeats_an_hour(self):
        self.run_night("2035-10-28", "+02:00")

    def test_cron_returns_in_the_repeated_hour(self):
        self.begin("2035-10-28T02:54+02:00", has_all_crontabs=False)
        self.on_both("echo '57 2 * * * root /srv/probe once $$; :' >/etc/cron.d/once")
        self.turn_on()
        self.planned_minute()
        self.planned_minute()
        self.assertIn("once", self.names)
        while self.clock.now() < SECOND_PASS + 3660:
            passed = (self.clock.now() - SECOND_PASS) // 60
            if passed == 10:
                self.at(12)
                self.assertIn("cron_until", self.ours.status())
                self.assertIn("the hour that the clock repeats", self.agent("status || true"))
                self.await_problem("")
            elif passed == 20:
                self.with_time_held(lambda: self.ours.shell("systemctl kill --kill-whom=main --signal=KILL chronos-agent; systemctl restart chronos-agent"))
            elif passed == 40:
                self.agent("replace-cron --undo")
                self.assertIn("takes over after it", self.agent("replace-cron"))
            self.planned_minute()
        self.await_problem("")

    def test_the_agent_fails_after_a_sleep_across_the_change(self):
        self.begin("2035-10-28T02:12+02:00", has_all_crontabs=False)
        self.on_both("rm /etc/cron.d/night; echo '15 2 * * * root /srv/probe once $$; :' >/etc/cron.d/once")
        self.turn_on()
        self.minute("agent")
        self.minute("agent")
        self.assertIn("once", self.names)
        self.clock.step(SECOND_PASS + 12 * 60 + 12 - self.clock.now())
        for guest in self.both:
            wait_for(lambda: self.has_run(guest, SECOND_PASS + 12 * 60) and guest.is_idle(), f"the waking of {guest.name}")  # noqa: B023
            guest.take_starts()
            guest.take_mails()
        self.assertIn("try again in 3 min", self.agent("replace-cron --undo", 1))
        self.signal("chronos-agent.service", signal.SIGSTOP)
        for _ in range(3):  # cron would have started in the first of them
            self.at(50)
            wait_for(lambda: self.clock.now() % 60 > 57, "the end of the stand-in's patience")
            self.assertTrue(self.ours.has_stand_in())
            minute = self.enter_minute()
            wait_for(lambda: self.has_run(self.real, minute) and self.real.is_idle(), "the commands of the real cron")  # noqa: B023
        self.at(50)
        wait_for(self.ours.cron_wakes, "the real cron")
        self.signal("chronos-agent.service", signal.SIGCONT)
        wait_for(lambda: self.ours.status().get("last_minute", "").startswith("2035-10-28T01:15") and self.ours.is_idle(), "the late minutes")
        for guest in self.both:
            self.assertEqual([name for _, name, _ in guest.take_starts() if name != "twin"], ["tick"] * 3)
            guest.take_mails()
        self.minute("cron")

    def test_a_reboot_follows_a_yes(self):
        def reasons():
            self.clock.step(1 if self.clock.now() % 60 < 45 else 0)
            return {run["reason"] for run in self.node.get("/api/v1/executions?status=skipped").json["executions"]}
        self.begin("2035-06-04T10:00+02:00", has_all_crontabs=False)
        self.turn_on()
        self.minute("agent")
        self.ask()
        self.with_time_held(lambda: self.ours.shell("systemctl stop chronos-agent"))  # the first step of an ordinary reboot
        self.is_agent_down = True
        self.minute("cron")
        self.with_time_held(self.reboot)
        self.is_agent_down = False
        self.await_takeover()
        self.minute("agent")
        self.assertEqual(wait_for(reasons, "the minute of cron"), {"with_cron"})
        self.with_time_held(lambda: self.ours.shell("mkdir /run/systemd/system/chronos-agent.service.d; cd /run/systemd/system/chronos-agent.service.d; "
                                                    "printf '[Service]\\nRestart=no\\n' >down.conf; systemctl daemon-reload"))
        self.ask()
        self.signal("chronos-agent.service", signal.SIGSTOP)  # so the yes stays
        self.enter_minute()
        self.signal("chronos-agent.service", signal.SIGKILL)
        self.with_time_held(self.reboot)
        self.assertNotIn("tick", [name for _, name, _ in self.ours.take_starts()])
        wait_for(lambda: "missed" in reasons(), "the missed minute")
        wait_for(lambda: "missed" in json.dumps(self.node.get("/api/v1/problems").json["problems"]), "its problem")

    def test_people_and_tools_change_the_files(self):
        self.begin("2035-06-04T10:00+02:00", has_all_crontabs=False)
        release = self.hold_a_command("cron")
        self.turn_on()
        self.minute("agent")
        release()
        self.minute("agent", lambda: self.on_both("""printf '#!/bin/sh\\nsleep 1; cat /srv/typed >>$1\\n' >/srv/editor; chmod +x /srv/editor
            echo '* * * * * /srv/probe typed $$; :' >/srv/typed; EDITOR=/srv/editor crontab -u ann -e"""))
        self.assertIn("typed", self.names)
        tasks = [{"cron": {"name": "played", "job": "/srv/probe played $$; :", "user": "bob"}}]
        for guest in self.both:
            write(guest.path("/root/site.yml"), json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
            write(guest.path("/root/new/DEBIAN/control"), "Package: new\nVersion: 1\nArchitecture: all\nMaintainer: none\nDescription: none\n")
            write(guest.path("/root/new/etc/cron.d/new"), f"{line('packaged')}\n{line('of-bob', 'bob')}\n")
        self.with_time_held(lambda: self.on_both("ansible-playbook site.yml; dpkg-deb --build new; dpkg --install new.deb"))
        self.minute("agent")
        self.assertLessEqual({"played", "packaged", "of-bob"}, self.names)
        self.on_both("userdel bob")
        self.minute("agent")
        self.assertEqual(self.names & {"played", "packaged", "of-bob"}, {"packaged"})
        self.on_both("rm /etc/cron.d/new")
        self.minute("agent", lambda: self.on_both(f"echo '{line('linked')}' >/srv/linked"))
        self.on_both("ln -s /srv/linked /etc/cron.d/linked")
        self.minute("agent")
        self.assertIn("linked", self.names)
        self.await_problem("")

    def test_an_ordinary_container(self):
        self.begin("2035-06-04T10:00+02:00", has_all_crontabs=False)
        for guest in self.both:
            write(guest.inside("/run/systemd/system/service.d/zzz-lxc-service.conf"), LXC_DROP_IN)
            write(guest.path("/srv/linked"), line("linked") + "\n")
            write(guest.path("/etc/cron.d/latin"), b'MAILTO=""\n' + line("latin").encode() + b" \xe4\n")
            write(guest.path("/etc/cron.d/ann"), f"{line('of-ann', 'ann')}\n* * * * * ann flock -n /tmp/lock sh -c 'echo no space; exit 1'\n"
                                                 "* * * * * ann test -e /absent && echo never\n")
        self.with_time_held(lambda: self.on_both("systemctl daemon-reload; ln -s /srv/linked /etc/cron.d/linked; "
                                                 "cp --remove-destination /usr/share/zoneinfo/Europe/Berlin /etc/localtime"))
        self.turn_on()
        self.minute("agent")
        self.assertLessEqual({"linked", "latin"}, self.names)
        self.ours.shell("pgrep -x crond" if IS_CRONIE else "pgrep -x cron; pidof cron")
        self.assertIn("no space", self.agent("output /etc/cron.d/ann:2"))
        self.assertRegex(self.agent("status || true"), "declined")
        self.assertIn("output of of-ann", self.agent("run-line /etc/cron.d/ann:1"))
        self.assertEqual(self.ours.take_starts(), [start for start in self.starts if start[1] == "of-ann"])

    def test_odd_lines_cost_no_history(self):
        self.begin("2035-06-04T10:00+02:00", has_all_crontabs=False)
        tables = {"many": "".join(f"V{number}={'v' * 70}\n" for number in range(300)) + f"MAILTO=bob\n{line('many')}",
                  "cut": f"LONG={'v ' * 600}\n{line('cut')}", "quoted": f"LONG='{'v ' * 600}'\n{line('quoted')}",
                  "option": "* * * * * root -n /srv/probe option $$; :\n* * * * * root -n /srv/probe mailed $$; false"}
        expected = {"tick", "many", "cut"}
        if IS_CRONIE:
            zones = {"rule": ("JST-9", 17), "summer": ("EST5EDT,M3.2.0,M11.1.0", 4), "typo": ("Europe/Berln", 8), "colon": (":Asia/Tokyo", 17)}
            tables |= {name: f"CRON_TZ={zone}\n* {hour} * * * root /srv/probe {name} $$; :" for name, (zone, hour) in zones.items()}
            tables |= {name: f"* {hours} * * * root /srv/probe {name} $$; :" for name, hours in
                       (("random", "10~10,~5"), ("backwards", "10,22-2"), ("empty", "9-2"), ("trailing", "10#"))}
            tables |= {"delay": f"RANDOM_DELAY=30\n{line('delay')}", "long": f'MAILTO=""\n{line("long")} {"x " * 10000}'}
            expected |= {*zones, "quoted", "option", "mailed", "random", "backwards", "delay", "long"}
        for guest in self.both:
            for name, text in tables.items():
                write(guest.path(f"/etc/cron.d/{name}"), text + "\n")
        self.minute("cron")
        self.turn_on()
        self.minute("agent")
        self.assertEqual(self.names, expected)

        def with_results():
            self.clock.step(1 if self.clock.now() % 60 < 45 else 0)
            return {entry["command"].split()[1] for entry in self.node.get("/api/v1/cron/entries").json["entries"] if "last_result" in json.dumps(entry)}
        wait_for(lambda: with_results() >= expected - {"long"}, "the results in the list")

    def test_no_failure_behind_the_guard_for_anacron_is_green(self):
        def results():
            self.clock.step(1 if self.clock.now() % 60 < 45 else 0)
            return [group.get("last_result", {}).get("status") for entry in self.node.get("/api/v1/cron/entries").json["entries"]
                    if "RANDOM" in entry["command"] for group in entry["groups"]]
        self.begin("2035-06-04T10:00+02:00", has_all_crontabs=False)
        command = "sleep $(( ( RANDOM \\% 600 ) + 1 ))m && test -x /usr/sbin/anacron || ( cd / && run-parts --report /etc/cron.{} )"
        for guest in self.both:
            write(guest.path("/srv/bin/sleep"), "#!/bin/sh\n", 0o755)
            write(guest.path("/etc/cron.d/parts"), 'MAILTO=""\nPATH=/srv/bin:/usr/bin\n' + "".join(f"* * * * * root {command.format(name)}\n" for name in ("daily", "monthly")))
        self.on_both("for name in daily monthly; do rm -rf /etc/cron.$name; mkdir /etc/cron.$name; ln -s /srv/work /etc/cron.$name; done")
        self.turn_on()
        for anacron, work, result in (("true", "false", "left_to_anacron"), ("absent", "true", "success"), ("absent", "false", "failed")):
            self.on_both(f"ln -sf /bin/{anacron} /usr/sbin/anacron; ln -sf /bin/{work} /srv/work")
            self.minute("agent")
            wait_for(lambda: results() == [result] * 2, result)  # noqa: B023

    def test_pam_cannot_be_loaded(self):
        self.begin("2035-06-04T10:00+02:00", has_all_crontabs=False)
        self.turn_on()
        self.minute("agent")
        self.ours.shell("mkdir /srv/broken; echo damaged >/srv/broken/libpam.so.0")
        write(self.ours.path("/etc/systemd/system/chronos-agent.service.d/pam.conf"), "[Service]\nEnvironment=LD_LIBRARY_PATH=/srv/broken\n")
        self.with_time_held(lambda: self.ours.shell("systemctl daemon-reload; systemctl restart chronos-agent"))
        self.minute("cron")
        self.await_problem("PAM")

    def test_a_library_is_missing_at_the_start_of_an_accepted_minute(self):
        self.begin("2035-06-04T10:00+02:00", has_all_crontabs=False)
        self.turn_on()
        self.minute("agent")
        self.ask()
        library, = self.ours.path("/usr/lib").glob("*/libcjson.so.1")
        away = library.rename(library.with_name("away"))
        minute = self.enter_minute()
        wait_for(lambda: self.ours.status()["running"], "the start of the line")
        self.assertEqual(self.ours.take_starts(), [])
        away.rename(library)
        self.compare(minute)

    def next_upgrade_step(self):
        """Lets apt go on until a call of dpkg has ended. False: the upgrade is over."""
        for guest in self.both:
            guest.path("/srv/paused").unlink(missing_ok=True)
            os.write(guest.upgrade_gate, b"\n")
        for guest in self.both:
            wait_for(guest.path("/srv/paused").exists, "a step of the upgrade", 900)
        self.is_cron_stopped = not self.real.inside(f"/run/systemd/units/invocation:{UNIT}").is_symlink()
        if not self.is_cron_stopped:
            self.real.await_boot()
            wait_for(lambda: self.ours.has_stand_in() or self.ours.cron_wakes(), "cron or its stand-in")
        return not self.ours.path("/srv/upgraded").exists()

    def minute_of_upgrade(self):
        """The real cron can lose it, because its old process cannot load the new modules of PAM."""
        self.ask()
        minute = self.enter_minute()
        for guest in self.both:
            wait_for(lambda: self.has_run(guest, minute) and guest.is_idle(), f"the commands of {guest.name}")  # noqa: B023
            guest.take_mails()
        real, ours = self.real.take_starts(), self.ours.take_starts()
        step = self.ours.path("/srv/apt.log").read_text()[-1000:]
        self.assertEqual([name for _, name, _ in ours], [] if self.is_cron_stopped else ["of-ann", "tick"], step)
        self.assertEqual([start for start in real if start not in ours], [], step)
        self.assertTrue(all(b"FROM_PAM=yes" in surroundings for _, _, surroundings in ours), step)

    def upgrade_system(self, words):
        """A minute passes after each call of dpkg, so also while libc, PAM or cron are unpacked and not configured."""
        self.begin("2035-06-04T10:00+02:00", has_all_crontabs=False, system=DEBIAN_12)
        self.on_both(f"echo FROM_PAM=yes >>/etc/environment; echo 'ann soft nofile 777' >>/etc/security/limits.conf; chage -E 1 bob; "
                     f"echo '{line('of-ann', 'ann')}' >/etc/cron.d/ann; echo '{line('expired', 'bob')}' >/etc/cron.d/bob")
        self.turn_on()
        self.minute("agent")
        for guest in self.both:
            os.mkfifo(guest.path("/srv/gate"))
            guest.upgrade_gate = os.open(guest.path("/srv/gate"), os.O_RDWR)
            self.addCleanup(os.close, guest.upgrade_gate)
        self.on_both("rm /etc/cron.d/night /etc/cron.d/twins; (set +e; read go </srv/gate; PATH=$PATH:/sbin:/bin DEBIAN_FRONTEND=noninteractive "
                     "apt-get -y --no-download --no-install-recommends -oDpkg::Options::=--force-confold "
                     f"'-oDpkg::Options::=--post-invoke=: >/srv/paused; read go </srv/gate' {words}; echo $? >/srv/upgraded; : >/srv/paused) >/srv/apt.log 2>&1 &")
        runners = []
        while self.with_time_held(self.next_upgrade_step):
            self.minute_of_upgrade()
            runners.append("agent" if self.ours.has_stand_in() else "cron")
            if runners[-12:] == ["cron"] * 12:  # a library was missing, and the steps of the clock skip the seconds of a handover
                self.await_takeover()
        print("minutes during the upgrade:", dict(Counter(runners)))
        self.assertGreater(runners.count("agent"), len(runners) / 2)
        for guest in self.both:
            self.assertEqual(guest.path("/srv/upgraded").read_text(), "0\n", guest.path("/srv/apt.log").read_text()[-3000:])
        self.assertNotIn("2.36", self.ours.shell("getconf GNU_LIBC_VERSION"))
        for _ in range(4):
            self.minute("agent")
            self.assertEqual(self.names & {"of-ann", "expired"}, {"of-ann"})
            self.assertTrue(all(b"FROM_PAM=yes" in surroundings for _, _, surroundings in self.starts))

    @unittest.skipIf(IS_CRONIE, "it upgrades Debian's cron")
    def test_debian_12_becomes_13(self):
        self.upgrade_system("dist-upgrade")

    @unittest.skipIf(IS_CRONIE, "it upgrades Debian's cron")
    def test_only_libc_is_upgraded(self):
        self.upgrade_system("install libc6")

    def with_time_held(self, work):
        now = self.clock.now()
        with ThreadPoolExecutor() as pool:
            done = pool.submit(work)
            while not done.done():
                self.clock.set(now)
                time.sleep(0.2)
            return done.result()

    def test_cron_is_stopped_restarted_and_rebooted(self):
        self.begin("2035-06-04T10:00+02:00", has_all_crontabs=False)
        self.turn_on()
        self.minute("agent")
        self.minute("agent", lambda: self.on_both(f"systemctl kill --kill-whom=main --signal=HUP {UNIT}"))
        self.minute("agent", lambda: (self.on_both(f"systemctl restart {UNIT}"), self.real.await_boot(), self.ask()))
        self.assertRegex(self.ours.shell("/usr/sbin/crond -n" if IS_CRONIE else "cron -f", 1), "can't lock")
        self.is_cron_stopped = True
        self.minute("nobody", lambda: (wait_for(lambda: self.ours.status()["accepted"], "the yes"), self.on_both(f"systemctl stop {UNIT}")))
        self.assertIn("Cron is stopped", self.agent("status || true"))
        self.await_problem("cron is stopped")
        self.minute("nobody")
        self.is_cron_stopped = False
        self.on_both(f"systemctl start {UNIT}")
        self.await_takeover()
        self.minute("agent")
        self.await_problem("")
        self.minute("agent")
        self.with_time_held(self.reboot)
        self.await_takeover()
        self.minute("agent")
        self.assertIn("boot", self.names)
        self.ours.shell(f"printf '[Service]\\nProtectHome=yes\\n' >/etc/systemd/system/{UNIT}.d/sandbox.conf")
        self.minute("cron")
        self.await_problem("has ProtectHome=")

    def reboot(self):
        downs = len(self.ours.downs)
        for guest in self.both:
            self.signal_init(guest)
        wait_for(lambda: all(guest.downs[downs:] for guest in self.both), "the shutdowns")
        wait_for(lambda: all(guest.process.poll() is None for guest in self.both), "the next boots")
        self.await_boots()
        self.on_both("hostname same")

    @staticmethod
    def signal_init(guest):
        os.kill(int(guest.inside("").parent.name), signal.SIGRTMIN + 5)  # reboot

    def test_the_clock_is_set_forward(self):
        self.begin("2035-06-04T10:00+02:00", has_all_crontabs=False)
        self.with_time_held(lambda: self.ours.shell(f"touch {DATA}/replace-cron; systemctl reload chronos-agent"))
        self.with_time_held(self.ours.status)
        self.clock.set(self.clock.now() // 60 * 60 + 12)
        wait_for(lambda: self.clock.now() % 60 > 19, "the agent's next looks")
        for _ in range(6):
            self.minute("cron")
        self.await_takeover()
        self.minute("agent")

    def test_our_parts_fail(self):
        self.begin("2035-06-04T10:00+02:00", has_all_crontabs=False)
        self.turn_on()
        self.node.stop()
        self.minute("agent")
        self.node.start()
        for fault, cure in ((signal.SIGSTOP, "systemctl kill --kill-whom=main --signal=CONT chronos-agent"), (signal.SIGTERM, "systemctl start chronos-agent")):
            self.signal("chronos-agent.service", fault)
            self.is_agent_down = True
            self.minute("cron")
            self.minute("cron")
            self.ours.shell(cure)
            self.is_agent_down = False
            self.recover()
        self.ask()  # killed when it has the minute for good: systemd starts it again, and the minute runs late
        self.at(58)
        self.signal("chronos-agent.service", signal.SIGKILL)
        self.compare(self.enter_minute())
        self.signal("cron-stand-in", signal.SIGSTOP)
        self.minute("agent")
        self.minute("cron", lambda: (self.signal("cron-stand-in", signal.SIGKILL), wait_for(self.ours.cron_wakes, "the real cron")))
        self.recover()
        self.ours.shell("cd /usr/lib/chronos/plugins; mv executor_shell.so away")
        self.minute("cron")
        self.await_problem("cannot start commands")
        self.ours.shell("cd /usr/lib/chronos/plugins; mv away executor_shell.so")
        self.recover()
        self.hold_a_command("agent")
        self.signal("chronos-line", signal.SIGKILL)
        wait_for(lambda: self.ours.status()["running"] == 0, "the end of the supervisor")
        self.ours.lingering = 0
        self.minute("cron")
        self.recover()
        self.ours.shell(f"cat /dev/zero >{DATA}/full || true")
        self.minute("cron")
        self.await_problem("is full")
        self.ours.shell(f"rm {DATA}/full")
        self.recover()
        self.minute("agent", lambda: self.ours.shell(f"cat /dev/zero >{DATA}/full || true"))

    def install_package(self, version):
        """It has only the script that runs before a removal or another version."""
        write(self.ours.path("/root/ours/DEBIAN/control"), f"Package: chronos-agent\nVersion: {version}\nArchitecture: all\nMaintainer: none\nDescription: none\n")
        write(self.ours.path("/root/ours/DEBIAN/prerm"), (ROOT / "packaging/debian/chronos-agent.prerm").read_text(), 0o755)
        self.with_time_held(lambda: self.ours.shell("dpkg-deb --build ours; STEPPED_CLOCK=/srv/clock dpkg --install ours.deb"))

    def test_upgrade_undo_and_removal(self):
        self.begin("2035-06-04T10:00+02:00", has_all_crontabs=False)
        self.turn_on()
        upgrade = f"cp {AGENT} {AGENT}.new; mv {AGENT}.new {AGENT}; systemctl restart --no-block chronos-agent"
        self.minute("agent", lambda: (self.at(57), self.ours.shell(upgrade)))
        self.minute("agent")
        self.minute("cron", lambda: (self.agent("replace-cron --undo"), wait_for(self.ours.cron_wakes, "the real cron")))
        self.assertNotIn("stand-in", self.ours.shell(f"systemctl show {UNIT}"))
        self.turn_on()
        self.install_package("0.4.0")
        self.install_package("0.4.1")
        self.minute("agent")
        self.at(12)
        self.install_package("0.4.0")
        self.minute("cron")
        self.turn_on()
        release = self.hold_a_command("agent")
        self.at(12)
        self.with_time_held(lambda: self.ours.shell(f"STEPPED_CLOCK=/srv/clock dpkg --remove chronos-agent; rm {AGENT} /usr/lib/systemd/system/chronos-*; "
                                                    "systemctl daemon-reload; systemctl stop chronos-agent-runs"))
        self.is_agent_down = True
        self.minute("cron")
        release()

    def test_a_stolen_token_changes_no_line(self):
        self.begin("2035-06-04T10:00+02:00", has_all_crontabs=False)
        for guest in self.both:  # the mail has the secret, and more than the cluster gets
            write(guest.path("/etc/cron.d/ann"), f"API_TOKEN=ann-4711-secret\n{line('of-ann', 'ann')}; echo $API_TOKEN --password=ann-0815-secret\n"
                                                 "* * * * * ann seq 200000\n")
        self.ours.shell("echo 'cron_output: [ann]' >>/etc/chronos/agent.yaml; echo 'users: [root]' >>/etc/chronos/agent.yaml")
        self.turn_on()
        self.minute("agent")
        runs = wait_for(lambda: (found := self.node.get("/api/v1/executions?status=success").json["executions"]) and len(found) >= 2 and found, "the runs")
        for job in {run["job_id"] for run in runs}:
            for method, path, body in (("POST", "/trigger", {}), ("PATCH", "", {"enabled": False}), ("PATCH", "", {"command": "touch /srv/out/0.forged.0"}), ("DELETE", "", None)):
                self.node.request(method, f"/api/v1/jobs/{job}{path}", body)
        for method, path, body in (("POST", "pauses", {}), ("PATCH", "hosts/ours", {"draining": True})):
            self.assertLess(self.node.request(method, f"/api/v1/{path}", body).status, 300)
        which = {"all": True}
        self.node.post("/api/v1/cron/adopt", {**which, "digest": self.node.post("/api/v1/cron/adopt?dry_run=true", which).json.get("digest")})
        self.agent("pause")
        self.minute("agent")
        self.minute("agent")
        self.assertNotIn("#chronos", self.ours.shell("cat /etc/cron.d/*"))
        stored = b"".join(path.read_bytes() for path in self.node.data_dir.glob("**/*") if path.is_file())
        self.assertEqual([text for text in (b"output of of-ann", b"output of tick", b"one-4711", b"ann-4711", b"ann-0815") if text in stored], [b"output of of-ann"])
        self.assertLess(self.node.request("DELETE", "/api/v1/hosts/ours").status, 300)
        self.clock.step_until(lambda: not self.ours.status(), "the agent to give up")
        self.minute("cron")


if __name__ == "__main__":
    if IS_CRONIE and not (FETCHED / "files/usr/sbin/crond").exists():  # the test itself has no network
        shutil.rmtree(FETCHED, ignore_errors=True)
        fetch_cron("cronie", FETCHED)
    if not IS_CRONIE:
        make_debian_12(DEBIAN_12)
    main()
