# ctest: tier=long part=adoption full needs=ansible-test
"""Each change of an adopted crontab, on guests with systemd, Debian's cron and Ansible: `sh tests/run.sh long adoption`, as root.

The test takes real minutes, and judges by what ran in each. Cron runs the first minute and the agents the second, in which the changes happen.
Some of them are undone in the third."""
import json
import time
from concurrent.futures import ThreadPoolExecutor

from support.guests import GuestCase, main
from support.harness import wait_for

PROBE = '#!/bin/sh\n[ "$CHRONOS_JOB_ID" ] && by=a || by=c\necho "$1 $(($(date +%s) / 60)) $by" >>/srv/ran\n'
# For each word of a line, who runs it in the four minutes: cron, an agent or nobody.
EXPECTED = {
    # The owner edits a marked line, or a variable above it.
    "edited": "c a - -", "edited-new": "- - c c",
    "copied": "c a c c", "copied-new": "- - c c",
    "variable": "c a - -", "variable-new": "- - c c", "variable-too": "c a c c",
    "secret": "c a - -", "secret-new": "- - a a",
    # The edited line stays a comment. The pause ends in the third minute.
    "disabled": "c a - -",
    "paused": "c a - -", "paused-new": "- - - c",
    "changed": "c a - -", "changed-in-cluster": "- - a a",
    "once": "cc a a a",
    # Ansible runs again.
    "written": "c a c c",
    "absent": "c a - -",
    # The line or its user is deleted.
    "watched": "c a - -",
    "returns": "c a - a",
    "user": "c a - -",
    # The host changes.
    "rebuilt": "c a a a",
    "utc": "c a - -", "tokyo": "- - a a",
    "mistake": "c a a a",
    "stopped": "c a a a",
}
# For each problem at the end, its host and a part of its cause.
PROBLEMS = [("files", "crontabs/ann"), ("files", "cron.d/copied"), ("files", "cron.d/variable"), ("files", "cron.d/disabled"), ("files", "cron.d/paused"),
            ("files", "cron.d/changed"), ("files", "cron.d/once"), ("files", "the line is back"), ("files", "the marked line is gone"),
            ("rebuilt", "cron.d/stray"), ("mistake", "keeps its last good settings")]


def line(word, hours="*"):
    return f"* {hours} * * * root /srv/probe {word}\n"


def hours_in(offset_h):
    """The test may cross the end of an hour."""
    return ",".join(str((time.gmtime().tm_hour + offset_h + later) % 24) for later in (0, 1))


def crontabs():
    """For each host, its files in /etc/cron.d."""
    return {
        "files": {**{word: line(word) for word in ("copied", "disabled", "paused", "changed", "once", "watched", "returns")},
                  "variable": "WORD=variable\n" + line("$WORD") + line("variable-too"),
                  "secret": "DB_PASSWORD=secret\n" + line("$DB_PASSWORD")},
        "rebuilt": {"rebuilt": line("rebuilt")},
        "zone": {"zone": line("utc", hours_in(0)) + line("tokyo", hours_in(9))},
        "mistake": {"mistake": line("mistake")},
        "stopped": {"stopped": line("stopped"), "once": line("once")},
    }


def play(guest, state):
    tasks = [{"cron": {"name": "written", "job": "/srv/probe written"}},
             {"cron": {"name": "absent", "job": "/srv/probe absent", "cron_file": "absent", "user": "root", "state": state}}]
    guest.path("/root/site.yml").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    assert "changed=2" in guest.shell("ansible-playbook site.yml")


def sleep_until(minute, second):
    """The events follow the wall clock, as cron does."""
    assert time.time() < minute * 60 + second + 5, "this machine is too slow for the test"
    time.sleep(max(0, minute * 60 + second - time.time()))


class Changes(GuestCase):
    maxDiff = None

    def api(self, method, path, body=None):
        answer = self.node.request(method, f"/api/v1/{path}", body)
        self.assertLess(answer.status, 300, answer)
        return answer.json if answer.body else None

    def add_host(self, name, files):
        guest = self.add_guest(name, "--allow-adopt", "--allow-user", "ann,bob", services=["cron.service"])
        for path in (*guest.path("/etc/cron.d").iterdir(), *guest.path("/var/spool/cron/crontabs").iterdir(), guest.path("/etc/localtime")):
            path.unlink()
        guest.path("/etc/localtime").symlink_to("/usr/share/zoneinfo/Etc/UTC")
        for path, text, mode in (("/etc/crontab", "", 0o644), ("/srv/probe", PROBE, 0o755), ("/srv/ran", "", 0o666),
                                 *((f"/etc/cron.d/{file}", text, 0o644) for file, text in files.items())):
            guest.path(path).write_text(text)
            guest.path(path).chmod(mode)
        return guest

    def adopt(self, **which):
        self.api("POST", "cron/adopt", {**which, "digest": self.api("POST", "cron/adopt?dry_run=true", which)["digest"]})

    def adopt_all(self):
        entries = {entry["command"].split()[-1]: entry["id"] for entry in self.api("GET", "cron/entries")["entries"]}
        self.adopt(entries=[entries.pop("once")], once=True)
        self.adopt(entries=list(entries.values()))
        wait_for(lambda: {group["status"] for job in self.api("GET", "cron/jobs")["jobs"] for group in job["groups"]} == {"adopted"}, "the adoptions")
        self.jobs = {job["config"]["command"].split()[-1]: job["id"] for job in self.api("GET", "jobs")["jobs"]}

    def change_jobs(self):
        self.api("PATCH", f"jobs/{self.jobs['disabled']}", {"enabled": False})
        self.api("PATCH", f"jobs/{self.jobs['changed']}", {"command": "/srv/probe changed-in-cluster"})
        self.api("PATCH", f"jobs/{self.jobs['watched']}", {"max_silence": "1d"})
        self.pause = self.api("POST", "pauses", {"jobs": [self.api("GET", f"jobs/{self.jobs['paused']}")["name"]]})["id"]
        wait_for(lambda: not any(copy["lags"] for copy in self.api("GET", "host-jobs")["copies"]), "the hosts to have the changes")

    def change_hosts(self):
        token = self.api("POST", "hosts/rebuilt/replace", {})["token"]
        scripts = {
            "files": """runuser -u ann -- env EDITOR='sleep 1; sed -i s/edited$/edited-new/' crontab -e  # it compares times in seconds
                        crontab -u ann -l | grep edited-new
                        userdel bob
                        cd /etc/cron.d
                        sed -i '/^#chronos:/{p;s/$/-new/}' copied
                        sed -i '1s/$/-new/' variable secret
                        sed -i '/^#chronos:/s/$/-new/' disabled paused changed once
                        mv watched returns /root""",
            "rebuilt": f"""systemctl stop chronos-agent
                           rm -r /var/lib/chronos-agent/*
                           echo '#chronos:job_{1:026}: {line("stray").strip()}' >/etc/cron.d/stray
                           chronos agent join {token} --name rebuilt""",
            "zone": "ln -sf /usr/share/zoneinfo/Asia/Tokyo /etc/localtime",
            "mistake": """echo 'users: [' >>/etc/chronos/agent.yaml
                          if systemctl reload chronos-agent; then exit 1; fi
                          systemctl restart chronos-agent""",
            "stopped": "systemctl stop cron",
        }
        with ThreadPoolExecutor(len(scripts)) as pool:
            list(pool.map(lambda name: self.hosts[name].shell(scripts[name]), scripts))

    def ran(self, minutes):
        starts = [row.split() for guest in self.hosts.values() for row in guest.path("/srv/ran").read_text().splitlines()]
        return {word: " ".join("".join(by for *start, by in starts if start == [word, str(minute)]) or "-" for minute in minutes)
                for word, *_ in starts}

    def test_each_change(self):
        self.hosts = {name: self.add_host(name, files) for name, files in crontabs().items()}
        self.boot(self.hosts.values())
        files = self.hosts["files"]
        files.shell("""useradd -m ann; echo '* * * * * /srv/probe edited' | crontab -u ann -
                       useradd -m bob; echo '* * * * * /srv/probe user' | crontab -u bob -""")
        play(files, "present")
        files.shell("systemctl reload chronos-agent")
        first = int(time.time() + 2) // 60 + 1
        sleep_until(first, 10)
        self.adopt_all()
        sleep_until(first + 1, 5)
        with ThreadPoolExecutor() as pool:
            ansible = pool.submit(play, files, "absent")
            self.change_jobs()
            self.change_hosts()
            ansible.result()
        sleep_until(first + 1, 50)
        sleep_until(first + 2, 5)
        files.shell("mv /root/returns /etc/cron.d")
        self.api("DELETE", f"pauses/{self.pause}")
        sleep_until(first + 3, 15)

        with self.subTest("what ran"):
            self.assertEqual(self.ran(range(first, first + 4)), EXPECTED, files.shell("journalctl -u chronos-agent"))
        problems = [(" ".join(problem["hosts"]), problem["cause"]) for problem in self.api("GET", "problems")["problems"]]
        self.assertCountEqual([next(((host, part) for host, part in PROBLEMS if host == hosts and part in cause), (hosts, cause)) for hosts, cause in problems], PROBLEMS)


if __name__ == "__main__":
    main()
