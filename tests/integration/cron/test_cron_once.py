# ctest: tier=ci once
"""cron adopt --once, a stopped cron and guard lines, with real agents on a stepped clock. No cron runs."""
import json
import shutil
import signal
import unittest

from support.agents import USER, Agent, token
from support.clock import Clock
from support.ctl import REFUSED, USAGE, CtlCase
from support.harness import Node, instant, wait_for
from support.members import free_port


class Host(Agent):
    def __init__(self, name, clock, lines, settings=""):
        super().__init__(name, clock=clock)
        self.tab = self.work / "root/etc/cron.d/tab"
        self.tab.parent.mkdir(parents=True)
        self.tab.write_text('MAILTO=""\n' + "".join(f"0 * * * * {USER} {line}\n" for line in lines))
        self.tab.chmod(0o644)
        self.data_dir.mkdir(mode=0o700)
        (self.data_dir / "agent.yaml").touch(0o600)
        (self.data_dir / "agent.yaml").write_text(f"users: [{USER}]\ncron_root: {self.work}/root\nallow_adopt: true\n{settings}")

    def markers(self):
        return self.tab.read_text().count("#chronos:job_")


class Adoption(CtlCase):
    HOUR = 2051222400

    def setUp(self):
        self.clock = self.enterContext(Clock(self.HOUR + 12))
        self.node = self.enterContext(Node(config=f'agents: {{address: "127.0.0.1:{free_port("127.0.0.1")}"}}\n', clock=self.clock))
        self.server = f"127.0.0.1:{self.node.port}"

    def add(self, name, lines, settings=""):
        host = Host(name, self.clock, lines, settings)
        self.addCleanup(host.close)
        host.join(token(self.node)).spawn()
        wait_for(lambda: len(self.entries(f"host={name}")) == len(lines), "the inventory")
        return host

    def entries(self, query):
        return self.node.get(f"/api/v1/cron/entries?{query}").json["entries"]

    def in_handover(self, condition, what):
        """Keeps the clock between seconds 10 and 45, however slow the machine is."""
        def looks():
            if not 10 <= self.clock.now() % 60 < 40:
                self.clock.set(self.clock.now() // 60 * 60 + 72)
            return condition()
        return wait_for(looks, what)

    def statuses(self):
        return {name: (group["status"], group["reason"]) for job in self.node.get("/api/v1/cron/jobs").json["jobs"]
                for group in job["groups"] for name in group["hosts"]}

    def test_once(self):
        self.add("other", ["true"])
        line = f"echo $CHRONOS_NODE_ID >>{self.node.data_dir}/../once"
        hosts = [self.add(name, [line, "x --password=a"]) for name in ("a", "b")]
        entry, secret = (self.entries(f"search={text}")[0]["id"] for text in ("once", "password"))
        self.assertIn("masked secrets", self.ctl("cron", "adopt", secret, "--once", code=REFUSED)[1])
        self.ctl("cron", "adopt", "--all", "--once", code=USAGE)
        hosts[0].process.send_signal(signal.SIGSTOP)
        self.assertIn("runs once, on any of these hosts, and needs the cluster", self.out("cron", "adopt", entry, "--once", "--yes", "--wait-timeout", "0s"))
        self.assertEqual(self.statuses(), {"a": ("adopting", None), "b": ("adopting", "last_host")})
        name = self.entries("search=once")[0]["job"]["name"]
        job = self.node.get(f"/api/v1/jobs/{name}").json
        self.assertEqual((job["on_node_loss"], job["handover"]["count"], hosts[1].markers()), ("fail", 2, 0))
        hosts[0].process.send_signal(signal.SIGCONT)
        self.in_handover(lambda: set(self.statuses().values()) == {("adopted", None)}, "the marks")
        self.assertEqual(self.node.patch(f"/api/v1/jobs/{name}", {"autonomous": True, "placement": {"all": True}}).status, 422)
        self.clock.set(self.HOUR + 3600)
        wait_for(lambda: self.node.executions(status="success"), "the due time")
        for _ in range(3):
            self.assertEqual(self.node.ended(self.node.trigger(name)["id"])["status"], "success")
        ran = (self.node.data_dir.parent / "once").read_text().split()
        self.assertEqual((len(ran), set(ran)), (4, {"a", "b"}))
        self.assertIn("runs more than once", self.out("cron", "release", name, "--hosts", "a", "--dry-run"))
        hosts[0].process.send_signal(signal.SIGSTOP)
        self.out("cron", "release", name, "--yes", "--wait-timeout", "0s")
        self.in_handover(lambda: self.node.get(f"/api/v1/jobs/{name}").status == 404, "the job to end with the first line that cron has")
        hosts[0].process.send_signal(signal.SIGCONT)
        self.in_handover(lambda: not any(host.markers() for host in hosts), "the release")

    def causes(self, kind):
        return [one for one in self.node.get("/api/v1/problems").json["problems"] if one["kind"] == kind]

    def test_a_slow_handover_and_a_line_that_comes_back(self):
        hosts = [self.add(name, ["true"]) for name in ("a", "b")]
        line = hosts[1].tab.read_text()
        hosts[0].stop()
        self.out("cron", "adopt", self.entries("")[0]["id"], "--once", "--yes", "--wait-timeout", "0s")
        begun = self.clock.now()
        self.clock.step_until(lambda: self.node.get("/api/v1/jobs").json["jobs"][0]["health"]["state"] == "held", "the hold", step_s=10)
        self.assertGreater(self.clock.now() - begun, 90)
        hosts[0].spawn()
        self.in_handover(lambda: set(self.statuses().values()) == {("adopted", None)}, "the marks")
        hosts[1].tab.write_text(line)
        hosts[1].call("reload")
        problem, = wait_for(lambda: self.causes("cron_lines"), "the problem")
        self.assertRegex(problem["cause"], "the work is done twice.*delete the line or adopt it again")
        wait_for(lambda: self.entries("adoptable=true") and "stood_down" in str(self.entries("")), "the entry")
        self.out(*problem["command"].split()[1:], "--yes", "--wait-timeout", "0s")
        self.in_handover(lambda: hosts[1].markers() == 1 and not self.causes("cron_lines"), "the new mark")

    def test_a_host_that_is_cut_off_gives_only_plain_lines_back(self):
        hosts = [self.add(name, ["echo once", "echo off", "echo plain"]) for name in ("a", "b")]
        self.out("cron", "adopt", self.entries("search=once")[0]["id"], "--once", "--yes", "--wait-timeout", "0s")
        self.out("cron", "adopt", "--all", "--yes", "--wait-timeout", "0s")
        self.in_handover(lambda: [group["status"] for entry in self.entries("") for group in entry["groups"]] == ["adopted"] * 3, "the marks")
        self.out("job", "disable", self.entries("search=off")[0]["job"]["name"])
        wait_for(lambda: all(any(job["version"] == 2 for job in host.status()["autonomous"]["jobs"]) for host in hosts), "the edit")
        for command in (("replace", "a", "-o", "json"), ("remove", "b", "--yes")):
            self.assertRegex(self.ctl("host", *command)[1], "3 adopted lines.*back to cron.*stays a comment")
        self.in_handover(lambda: all(f"\n0 * * * * {USER} echo plain" in host.tab.read_text() for host in hosts), "the release")
        self.assertEqual([host.markers() for host in hosts], [2, 2])
        self.assertRegex(self.out("cron", "list"), "(?s)adopting.*waits for a machine to join")
        hosts[0].stop()
        hosts[0].join(self.node.post("/api/v1/hosts/a/replace", {}).json["token"]).spawn()
        self.in_handover(lambda: sorted(job["stage"] for job in self.node.get("/api/v1/host-jobs").json["copies"]) == ["active", "active", "stood_down"],
                         "the comments to run again")

    def snapshot(self, name):
        return shutil.copy(self.node.post("/api/v1/cluster/snapshots").json["file"], self.node.work / name)

    def restart(self, *arguments):
        """A new leader knows only what the log or the snapshot has."""
        self.node.kill9()
        self.node.arguments = list(arguments)
        self.node.start()
        self.server = f"127.0.0.1:{self.node.port}"

    def run_hour(self, hour):
        self.in_handover(lambda: set(self.statuses().values()) == {("adopted", None)}, "the marks")
        self.clock.set(self.HOUR + hour * 3600)
        wait_for(lambda: any(instant(run["scheduled_time"]) == self.HOUR + hour * 3600 for run in self.node.executions(status="success")), "the due time")

    def test_once_under_a_new_leader_and_restores(self):
        notes = self.node.work / "once"
        hosts = [self.add(name, [f"echo $CHRONOS_SCHEDULED_TIME >>{notes}"]) for name in ("a", "b")]
        before = self.snapshot("before")
        hosts[0].stop()
        self.out("cron", "adopt", self.entries("")[0]["id"], "--once", "--yes", "--wait-timeout", "0s")
        during = self.snapshot("during")
        self.restart()
        hosts[0].spawn()
        self.run_hour(1)
        self.clock.set(self.HOUR + 3612)
        self.restart("--restore-snapshot", during)
        self.run_hour(2)
        self.assertEqual([instant(time) - self.HOUR for time in notes.read_text().split()], [3600, 7200])

        def causes():
            return [(one["host_count"], one["cause"]) for one in self.node.get("/api/v1/problems").json["problems"] if one["kind"] == "order"]
        self.restart("--restore-snapshot", before)
        self.clock.step_until(lambda: [count for count, _ in causes()] == [2], "the problem of the lines")
        self.assertIn("nothing runs the line", causes()[0][1])
        self.out("host", "drop", "--all")
        self.in_handover(lambda: not any(host.markers() for host in hosts) and not causes(), "cron to have the lines")

    def test_guards_on_a_host_whose_cron_is_stopped(self):
        host = self.add("standby", ["[ -e /none ] && quiet", "[ -e / ] && echo loud && false", "[ -e / ] && false hidden 2>/dev/null"], "cron_running: false\n")
        self.assertRegex(self.out("cron", "adopt", "--all", "--yes"), "(?s)Not adopted: cron is not running.*--force.*nothing to adopt")
        self.assertRegex(self.out("cron", "adopt", "--all", "--force", "--yes", "--wait-timeout", "0s"),
                         "(?s)systemctl stop cron will not.*redirects its errors.*exit code 1 without output.*Warning: standby: cron is not running")
        self.in_handover(lambda: [group["status"] for entry in self.entries("") for group in entry["groups"]] == ["adopted"] * 3, "the marks")
        for text, status in (("quiet", "success"), ("loud", "failed"), ("hidden", "failed")):
            run = self.node.ended(self.node.trigger(self.entries(f"search={text}")[0]["job"]["id"])["id"])
            self.assertEqual(run["status"], status, json.dumps(run))
        self.assertIn("Warning: standby: cron is not running", self.out("cron", "release", "--all", "--dry-run"))
        self.clock.set(self.clock.now() // 60 * 60 + 70)
        self.assertIn("cron is not running", host.call("release", "--all").stderr)


if __name__ == "__main__":
    unittest.main()
