# ctest: tier=ci once
# ctest: tier=long part=scale CHRONOS_TEST_COPIES=1000 -- -k many
"""A real agent runs autonomous jobs: with and without its link, over kills, handovers and its removal.

CHRONOS_TEST_COPIES sets the number of jobs that are due in the same second."""
import os
import pwd
import signal
import socket
import stat
import unittest
from pathlib import Path

from support.agents import LISTENS, Agent, Proxy, token
from support.clock import Clock
from support.harness import DEADLINE_S, ENDED, Node, TestCase, instant, rfc3339, wait_for

COPIES = int(os.environ.get("CHRONOS_TEST_COPIES", 10))
EACH_SECOND = "* * * * * *"


class Autonomous(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.clock = cls.enterClassContext(Clock())
        cls.node = Node(config=LISTENS, clock=cls.clock)
        cls.addClassCleanup(cls.node.close)
        cls.node.start()

    def setUp(self):
        self.proxy = Proxy()
        self.addCleanup(self.proxy.close)
        self.host = self._testMethodName[5:25].replace("_", "-").strip("-")
        self.agent = self.enterContext(Agent(self.host, clock=self.clock).join(token(self.node), "--proxy", f"http://{self.proxy.address}"))

    def create(self, name, schedule, command="true", **fields):
        return self.node.create(name=name, schedule=schedule, command=f'echo "$CHRONOS_SCHEDULED_TIME" >> {self.agent.work}/{name}; {command}',
                                **{"autonomous": True, "placement": {"hosts": [self.host]}, **fields})

    def written(self, name):
        path = self.agent.work / name
        return [instant(line) for line in path.read_text().split()] if path.exists() else []

    def runs_again(self, name, count=1):
        before = len(self.written(name))
        wait_for(lambda: len(self.written(name)) >= before + count, f"{name} to run")

    def first_ended(self, name):
        return wait_for(lambda: [run for run in self.node.executions(name) if run["status"] in ENDED], f"a run of {name} to end")[-1]

    def copies(self):
        return self.agent.status().get("autonomous", {"count": 0, "backlog": 0})

    def soon(self):
        """A schedule whose only time comes with make_due()."""
        self.due = int(self.clock.now()) + 600
        return f"@at {rfc3339(self.due)}"

    def make_due(self, copies):
        def are_active():
            return [copy["stage"] for copy in self.node.all_pages("/api/v1/host-jobs", "copies", host=self.host)] == ["active"] * copies
        wait_for(are_active, "the host to have the jobs", DEADLINE_S + copies // 5)
        self.clock.set(self.due)

    def test_each_second_once_over_outage_kill_and_handover(self):
        self.create("tick", EACH_SECOND, concurrency="allow", missed_run_policy="execute_all")
        self.addCleanup(self.node.delete, "/api/v1/jobs/tick")
        self.runs_again("tick")
        self.proxy.cut()
        self.runs_again("tick")
        self.assertEqual(self.agent.stop(), 0)
        self.agent.spawn()
        self.runs_again("tick", 2)
        self.proxy.mend()
        os.kill(self.agent.process.pid, signal.SIGHUP)
        self.agent.wait_state("connected")
        self.assertEqual(self.node.patch("/api/v1/jobs/tick", {"autonomous": False}).status, 200)
        wait_for(lambda: self.copies()["count"] == 0, "the copy to be forgotten")
        self.runs_again("tick")
        self.assertEqual(self.node.patch("/api/v1/jobs/tick", {"autonomous": True}).status, 200)
        wait_for(lambda: self.copies()["count"] == 1, "the copy to return")
        self.runs_again("tick", 2)
        first, last = min(self.written("tick")), max(self.written("tick"))
        expected = [float(at) for at in range(int(first), int(last) + 1)]

        def successes():
            return sorted(at for run in self.node.executions("tick") if run["status"] == "success" and (at := instant(run["scheduled_time"])) <= last)
        wait_for(lambda: successes() == expected, "a successful run for each second")
        self.assertEqual(sorted(at for at in self.written("tick") if at <= last), expected)

    def test_retries_timeout_output_and_cancel(self):
        soon = self.soon()
        self.create("again", soon, "test $CHRONOS_ATTEMPT = 2", retry_policy={"max_attempts": 3, "initial_interval": "100ms"})
        self.create("slow", soon, "sleep 600", timeout="1s")
        self.create("loud", soon, "seq 30000")
        self.create("endless", soon, "echo begun; sleep 600")
        self.make_due(4)
        run = wait_for(lambda: self.node.executions("endless", status="running"), "the report of the start")[0]
        wait_for(lambda: b"begun" in self.node.get(f"/api/v1/runs/{run['id']}/output?host={self.host}").body, "live output")
        self.agent.kill9()
        self.agent.start()
        self.assertEqual(self.node.post(f"/api/v1/runs/{run['id']}/cancel").status, 202)
        self.assertEqual([self.first_ended(name)["status"] for name in ("again", "slow", "endless")], ["success", "timeout", "cancelled"])
        self.assertEqual(len(self.written("again")), 2)
        output = self.node.get(f"/api/v1/runs/{self.first_ended('loud')['id']}/output?host={self.host}").body
        self.assertEqual(output.split(), [b"%d" % i for i in range(1, 30001)])

    def test_cancel_in_the_wait_for_a_retry(self):
        soon = self.soon()
        for name in ("linked", "relinked"):
            self.create(name, soon, "false", retry_policy={"max_attempts": 2, "initial_interval": "1h"})
        self.make_due(2)
        for name in ("linked", "relinked"):
            run = wait_for(lambda: [run for run in self.node.executions(name) if run.get("reason") == "retry"], "the wait for the retry")[0]
            if name == "relinked":
                self.assertEqual(self.agent.stop(), 0)
            self.assertEqual(self.node.post(f"/api/v1/runs/{run['id']}/cancel").status, 202)
            if name == "relinked":
                self.agent.start()
            self.assertEqual((self.first_ended(name)["status"], len(self.written(name))), ("cancelled", 1))

    def test_a_move_waits_for_the_run_on_the_old_host(self):
        gate = self.agent.work / "gate"
        self.enterContext(Agent("successor", clock=self.clock).join(token(self.node)))
        self.create("moved", EACH_SECOND, f"until test -e {gate}; do sleep 0.1; done", concurrency="forbid")
        self.addCleanup(self.node.delete, "/api/v1/jobs/moved")
        wait_for(lambda: self.written("moved"), "the first run")
        self.assertEqual(self.node.patch("/api/v1/jobs/moved", {"placement": {"hosts": ["successor"]}}).status, 200)
        wait_for(lambda: "still run it" in str(self.node.get("/api/v1/jobs/moved").json.get("health")), "the job to be held")
        self.assertEqual(len(self.written("moved")), 1)
        gate.touch()
        wait_for(lambda: len(self.written("moved")) > 1, "a run on the new host")

    def test_many_in_one_second(self):
        due = self.soon()
        for i in range(COPIES):
            self.create(f"many-{i}", due)
        self.make_due(COPIES)
        wait_for(lambda: all(self.written(f"many-{i}") for i in range(COPIES)), "all runs", DEADLINE_S + COPIES // 5)
        self.assertEqual({(self.first_ended(f"many-{i}")["status"], len(self.written(f"many-{i}"))) for i in range(COPIES)}, {("success", 1)})

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_memory_of_a_supervisor_is_closed_to_its_user(self):
        # It has all copies. The kernel gives /proc/PID/mem to root exactly if the process is not dumpable.
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        server.settimeout(DEADLINE_S)
        self.assertEqual(self.agent.stop(), 0)
        (self.agent.data_dir / "agent.yaml").write_text("users: [nobody]\nexecutors: [http]\n")
        self.agent.start()
        self.node.create(name="call", schedule=EACH_SECOND, concurrency="forbid", autonomous=True, placement={"hosts": [self.host]},
                         executor="http", config={"url": f"http://127.0.0.1:{server.getsockname()[1]}/"})
        self.addCleanup(self.node.delete, "/api/v1/jobs/call")
        self.enterContext(server.accept()[0])
        process = Path(f"/proc/{self.agent.supervisor_pids()[0]}")
        self.assertIn("Uid:" + f"\t{pwd.getpwnam('nobody').pw_uid}" * 4, (process / "status").read_text())
        self.assertEqual((process / "mem").stat().st_uid, 0)

    def test_removal_erases_the_copies(self):
        job = self.create("private", "@yearly", "echo hunter2")
        wait_for(lambda: self.copies()["count"] == 1, "the copy")
        folder = self.agent.data_dir / "copies"
        self.assertEqual((stat.S_IMODE((folder / job["id"]).stat().st_mode), b"hunter2" in (folder / job["id"]).read_bytes()), (0o600, True))
        self.assertEqual(self.agent.stop(), 0)
        self.assertIn(self.node.delete(f"/api/v1/hosts/{self.host}").status, (200, 204))
        self.agent.spawn().wait_state("refused")
        wait_for(lambda: self.copies()["count"] == 0, "the copy to be erased")
        self.assertEqual([path for path in self.agent.data_dir.rglob("*") if path.is_file() and b"hunter2" in path.read_bytes()], [])


if __name__ == "__main__":
    unittest.main()
