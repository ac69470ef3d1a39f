# ctest: tier=ci once release timeout=600
"""The cluster is away for a week, and the host reboots: all runs happen once, and afterwards history, explain and messages are right."""
import json
import os
import signal
import socket
import subprocess
import tempfile
import unittest
import uuid
from pathlib import Path

from support.agents import Agent
from support.clock import Clock
from support.harness import Node, Receiver, TestCase, instant, rfc3339, wait_for

HOUR_S, DAY_S = 3600, 86400
STEP_S = HOUR_S // 2
STEPS = 7 * DAY_S // STEP_S
REBOOT_STEP = 100


class Week(TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        shim = Path(__file__).resolve().parents[1] / "faults" / "boot_shim.c"
        subprocess.run(["gcc", "-Wall", "-Werror", "-shared", "-fPIC", "-o", self.folder / "shim.so", shim], check=True)
        (self.folder / "boot_id").write_text(f"{uuid.uuid4()}\n")
        self.midnight = instant("2035-01-01T00:00:00Z")
        self.clock = self.enterContext(Clock(self.midnight + 60))
        self.node = Node(config=f"agents: {{socket: {self.folder}/agents.sock}}\nstorage: {{executions_per_job: 1000}}\n", clock=self.clock)
        self.addCleanup(self.node.close)
        self.node.start()
        self.agent = Agent("web-1", {"LD_PRELOAD": str(self.folder / "shim.so"), "CHRONOS_TEST_BOOT_ID": str(self.folder / "boot_id")}, clock=self.clock)
        self.addCleanup(self.agent.close)
        self.agent.join("--local", "--socket", str(self.folder / "agents.sock")).start()
        self.receiver = Receiver()
        self.addCleanup(self.receiver.__exit__)

    def copies(self):
        """Asks the keeper without starting a program, which also makes it look at the clock."""
        with socket.socket(socket.AF_UNIX) as client:
            client.connect(str(self.agent.data_dir / "agent.sock"))
            client.sendall(b"s")
            answer = json.loads(b"".join(iter(lambda: client.recv(65536), b"")))
        return {one["name"]: one for one in answer.get("autonomous", {}).get("jobs", [])}

    def create(self, name, schedule, more="true", **fields):
        command = f'echo "$CHRONOS_SCHEDULED_TIME" >> {self.folder}/{name}; echo "of $CHRONOS_SCHEDULED_TIME"; {more}'
        self.node.create(name=name, schedule=schedule, command=command, autonomous=True, placement={"hosts": ["web-1"]}, **fields)

    def written(self, name):
        path = self.folder / name
        return [instant(line) for line in path.read_text().split()] if path.exists() else []

    def go_to(self, due_s):
        def is_done():
            return not any(one["running"] or one["waiting"] or ("next_due_at" in one and instant(one["next_due_at"]) <= due_s)
                           for one in self.copies().values())
        self.clock.set(due_s)
        wait_for(is_done, f"the runs of {rfc3339(due_s)}")

    def reboot(self, up_s):
        self.agent.kill9()
        (self.folder / "boot_id").write_text(f"{uuid.uuid4()}\n")
        self.clock.set(up_s)
        self.agent.spawn().wait_state("connecting")
        wait_for(lambda: self.written("boot"), "the run of @reboot")

    def explain(self, job, at_s):
        answer = self.node.get(f"/api/v1/jobs/{job}/explain?at={rfc3339(at_s)}")
        self.assertEqual(answer.status, 200, answer)
        return answer.json

    def test_week(self):
        self.node.put("/api/v1/notifiers/chat", {"webhook": self.receiver.url, "group_wait": "0s"})
        self.create("often", "*/30 * * * *")
        self.create("nightly", "0 3 * * *", f"test $(wc -l < {self.folder}/nightly) -ne 3")
        self.create("boot", "@reboot")
        wait_for(lambda: len(self.copies()) == 3, "the copies")
        wait_for(lambda: all(one["stage"] == "active" for one in self.node.get("/api/v1/host-jobs").json["copies"]), "their confirmation")
        self.assertEqual(self.node.stop(), 0)

        due = [self.midnight + step * STEP_S for step in range(1, STEPS + 1)]
        nights = [self.midnight + day * DAY_S + 3 * HOUR_S for day in range(7)]
        for step, due_s in enumerate(due):
            self.go_to(due_s)
            if step == REBOOT_STEP:
                self.reboot(due_s + 120)
        self.assertEqual(self.copies()["often"]["backlog"], STEPS)
        self.assertRegex(self.agent.call("status").stdout, rf"active +0 +{STEPS} +often")

        self.clock.set(due[-1] + 300)
        self.node.start()
        os.kill(self.agent.process.pid, signal.SIGHUP)  # it dials at once
        wait_for(lambda: not any(one["backlog"] for one in self.copies().values()), "the backlog to be stored")
        self.assertEqual((self.written("often"), self.written("nightly"), len(self.written("boot"))), (due, nights, 1))

        def history(job):
            return sorted((instant(run["scheduled_time"]), run["status"]) for run in self.node.executions(job))
        wait_for(lambda: all(status not in ("pending", "running") for job in ("often", "nightly", "boot") for _, status in history(job)), "all runs to end")
        self.assertEqual(history("nightly"), [(at_s, "failed" if at_s == nights[2] else "success") for at_s in nights])
        self.assertEqual(history("boot"), [(self.written("boot")[0], "success")])
        self.assertEqual(history("often")[-200:], [(at_s, "success") for at_s in due[-200:]])
        ranges = self.node.get("/api/v1/jobs/often/hosts/web-1").json["ranges"]
        self.assertEqual([(one["count"], one["status"]) for one in ranges], [(STEPS, "success")])
        failed = self.node.executions("nightly", status="failed")[0]
        self.assertIn(f"of {rfc3339(nights[2])[:19]}".encode(), self.node.get(f"/api/v1/runs/{failed['id']}/output?host=web-1").body)

        for job, at_s, words in (("often", due[0], "success"), ("often", due[-1], "succeeded"), ("nightly", nights[2], "failed")):
            answer, = self.explain(job, at_s)["answers"]
            self.assertEqual((answer["result"], words in answer["detail"]), ("ran", True), answer)
        for job in ("often", "nightly", "boot"):
            wait_for(lambda: self.node.get(f"/api/v1/jobs/{job}").json["health"]["state"] == "ok", f"{job} to be healthy")

        def events():
            return [(event["job"], event["event"]) for request in self.receiver.received for event in json.loads(request[3])["events"]]
        self.node.create(name="last", schedule="@manually", command="false")
        self.node.trigger("last")
        wait_for(lambda: ("last", "failed") in events(), "a message that follows all others")
        self.assertEqual([event for event in events() if event[0] != "last"], [("nightly", "failed"), ("nightly", "recovered")])


if __name__ == "__main__":
    unittest.main()
