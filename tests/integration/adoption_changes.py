"""Each change of an adopted crontab under Debian's cron, in real minutes, judged by what ran in each minute. Needs root and Ansible.

Cron runs a minute, the agents run one, each host gets its change at second 20, and two more minutes pass."""
import os
import shutil
import subprocess
import time
import unittest

from agents import LISTENS, token
from cron_hosts import SPOOL, CronHost
from harness import DEADLINE_S, Node, TestCase, wait_for

TAB = "/etc/cron.d/tick"
LINE = "* * * * * root /run/probe $WORD $$\n"
TEXT = f'MAILTO=""\nWORD=old\n#Ansible: tick\n{LINE}'
# For each host and word, who runs it in the four minutes: cron, the agent or nobody.
EXPECTED = {
    "edited": {"old": "ca--", "new": "--cc"},
    "variable": {"old": "ca--", "new": "--cc"},
    "copied": {"old": "cacc", "new": "--cc"},
    "written": {"old": "cacc"},
    "absent": {"old": "ca--"},
    "returns": {"old": "ca-a"},
    "user": {"old": "ca--"},
    "rebuilt": {"old": "caaa"},
    "zone": {"old": "ca--", "tokyo": "--aa"},
    "mistake": {"old": "caaa"},
}


def minute_now():
    return int(time.time()) // 60


def sleep_until(minute, second):
    """The events follow the wall clock, as cron does."""
    time.sleep(max(0, minute * 60 + second - time.time()))


def replace(host, before, after):
    host.write(TAB, host.path(TAB).read_text().replace(before, after).encode())


def ansible(host, state):
    arguments = f"name=tick cron_file={host.path(TAB)} user=root job='/run/probe $WORD $$' state={state}"
    return subprocess.Popen(["ansible", "localhost", "-c", "local", "-m", "cron", "-a", arguments], stdin=subprocess.DEVNULL,
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env={**os.environ, "LC_ALL": "C.UTF-8"})


class Changes(TestCase):
    maxDiff = None

    def add_host(self, name):
        host = CronHost(name, ["ann"])
        self.addCleanup(host.close)
        host.path("/etc/localtime").unlink(missing_ok=True)
        host.path("/etc/localtime").symlink_to("/usr/share/zoneinfo/Etc/UTC")
        if name == "user":
            host.write(f"{SPOOL}/ann", TEXT.replace(" root", "").encode())
        elif name == "zone":
            hours = [f"{(time.gmtime().tm_hour + ahead) % 24},{(time.gmtime().tm_hour + ahead + 1) % 24}" for ahead in (0, 9)]
            host.write(TAB, f'MAILTO=""\n* {hours[0]} * * * root /run/probe old $$\n* {hours[1]} * * * root /run/probe tokyo $$\n'.encode())
        else:
            host.write(TAB, TEXT.encode())
        host.start(token(self.node))
        return host

    def adopt(self):
        digest = self.node.post("/api/v1/cron/adopt?dry_run=true", {"all": True}).json["digest"]
        self.assertEqual(self.node.post("/api/v1/cron/adopt", {"all": True, "digest": digest}).status, 200)
        wait_for(lambda: all(host.markers() for host in self.hosts.values()), "the markers", DEADLINE_S)

    def change(self):
        hosts = self.hosts
        tools = [ansible(hosts["written"], "present"), ansible(hosts["absent"], "absent")]
        replace(hosts["edited"], "$WORD", "new")
        replace(hosts["variable"], "WORD=old", "WORD=new")
        marked, = (line for line in hosts["copied"].path(TAB).read_text().splitlines(True) if line.startswith("#chronos:"))
        replace(hosts["copied"], marked, marked + marked.replace("$WORD", "new"))
        hosts["returns"].path(TAB).unlink()
        hosts["user"].put("/etc/passwd", "".join(line for line in hosts["user"].path("/etc/passwd").read_text().splitlines(True) if not line.startswith("ann:")))
        hosts["zone"].path("/etc/localtime").unlink()
        hosts["zone"].path("/etc/localtime").symlink_to("/usr/share/zoneinfo/Asia/Tokyo")
        rebuilt, mistaken = hosts["rebuilt"].agent, hosts["mistake"].agent
        rebuilt.stop()
        shutil.rmtree(rebuilt.data_dir)
        rebuilt.join(self.node.post("/api/v1/hosts/rebuilt/replace", {}).json["token"], "--allow-adopt").start()
        (mistaken.data_dir / "agent.yaml").write_text("users: [")
        mistaken.stop()
        mistaken.start()
        for tool in tools:
            self.assertIn(b"CHANGED", tool.communicate()[0])

    def test_each_change(self):
        self.node = Node(config=LISTENS).start()
        self.addCleanup(self.node.close)
        self.hosts = {name: self.add_host(name) for name in EXPECTED}
        first = minute_now() + 1
        sleep_until(first, 12)
        self.adopt()
        sleep_until(first + 1, 20)
        backup = self.hosts["returns"].path(TAB).read_bytes()
        self.change()
        sleep_until(first + 2, 20)
        self.hosts["returns"].write(TAB, backup)
        sleep_until(first + 3, 15)
        problems = self.node.get("/api/v1/problems").json["problems"]
        for name, runs in EXPECTED.items():
            with self.subTest(name):
                seen = {word: "".join("".join("a" if s.is_by_agent() else "c" for s in starts if s.minute == minute) or "-" for minute in range(first, first + 4))
                        for word, starts in self.hosts[name].starts().items()}
                self.assertEqual(seen, runs, self.hosts[name].agent.log())
        # Hosts with the same job and file share a problem.
        self.assertEqual({name for name in EXPECTED if any(name in str(problem["hosts"]) for problem in problems)},
                         {"edited", "variable", "copied", "written", "mistake"}, problems)
        self.assertEqual(sorted(problem["kind"] for problem in problems), ["agent_settings", "cron_lines"], problems)


if __name__ == "__main__":
    unittest.main()
