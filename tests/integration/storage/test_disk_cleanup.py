# ctest: tier=ci once
"""A disk that lacks space or inodes: what the node reports, and the run that frees the disk."""
import json
import re
import shlex
import subprocess
import unittest

from support.agents import LISTENS, Agent, token
from support.clock import Clock
from support.ctl import CTL
from support.harness import DEADLINE_S, Receiver, wait_for
from support.members import Cluster, write
from support.cases.disk_full import JOBS, RUNS, DiskCase

LOOK_S = 5
LOW, CRITICAL = 5 << 20, 3 << 19
FLAG = {"on_full_disk": True}


class CleanupCase(DiskCase):
    def follow_advice(self, node, text):
        command = shlex.split(re.search("`chronosctl ([^`]+)`", text)[1].replace("JOB", "cleanup"))
        subprocess.run([CTL, "--server", f"127.0.0.1:{node.port}", *command], check=True, capture_output=True, timeout=DEADLINE_S)

    def make_critical(self, node):
        ballast = self.fill(node, CRITICAL)
        self.disk_state(node, 2)
        return ballast

    def assert_succeeds(self, node, run):
        done = node.ended(run["id"])
        self.assertEqual(done["status"], "success", done)
        return done


class OneNode(CleanupCase):
    def alert_of(self, size, fill):
        """Returns the node, and the text of the alert that `fill` causes."""
        clock, receiver = Clock(), self.enterContext(Receiver())
        node = self.small_disk(size, clock=clock).start()
        node.put("/api/v1/notifiers/ops", {"webhook": {"url": receiver.url}, "group_wait": "0s"})
        node.create(name="cleanup", schedule="@manually", command=f"rm -r {node.data_dir}/ballast*")
        fill(node)
        clock.step_until(lambda: receiver.received, "the alert", LOOK_S)
        return node, json.loads(receiver.received[0][3])["text"]

    def test_the_alert_has_the_command_that_frees_the_disk(self):
        for left in (LOW, CRITICAL):
            with self.subTest(left=left):
                node, alert = self.alert_of("64m", lambda node, left=left: self.fill(node, left))
                self.problem(node.post(f"{JOBS}/cleanup/trigger"), 503, "DISK_FULL", contains="--on-full-disk")
                self.follow_advice(node, alert)
                self.assert_succeeds(node, node.executions("cleanup")[0])
                self.assertFalse((node.data_dir / "ballast").exists())

    def test_the_views_say_that_the_disk_stops_runs(self):
        node = self.small_disk("64m", clock=Clock()).start()
        node.create(name="tick", schedule="@every 5s", command="true")
        self.make_critical(node)
        self.assertIn(b"starts no runs, because its disk is full", node.get("/api/v1/cluster/status").body)
        node.clock.step_until(lambda: b"so it starts no runs" in node.get("/api/v1/problems").body, "the problem", LOOK_S)
        due = node.get(f"{JOBS}/tick").json["next_run"]
        self.assertIn(b"a leader with a full disk", node.get(f"{JOBS}/tick/explain?at={due}").body)

    def test_the_client_says_why_it_waits(self):
        node = self.small_disk("64m").start()
        node.create(name="cleanup", schedule="@manually", command="true")
        self.make_critical(node)
        command = [CTL, "--server", f"127.0.0.1:{node.port}", "job", "trigger", "cleanup"]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as client:
            said = client.stderr.readline()
            client.kill()
        self.assertIn("disk is nearly full; trying again", said)

    def test_few_inodes_alert_and_stop_nothing(self):
        node, alert = self.alert_of("64m,nr_inodes=2000", use_inodes)
        self.assertIn("inodes", alert)
        self.assertEqual(node.get("/health").json["disk"], "low")
        self.assert_succeeds(node, node.trigger("cleanup"))
        node.clock.step_until(lambda: not node.get("/api/v1/problems").json["problems"], "the end of the problem", LOOK_S)

    def test_a_file_system_without_inodes_is_fine(self):
        node = self.small_disk("64m,nr_inodes=0").start()
        node.create(name="job", schedule="@manually", command="true")
        self.assertEqual(node.get("/health").json["disk"], "ok")

    def test_one_run_at_a_time_and_nothing_else(self):
        node = self.small_disk("64m").start()
        node.create(name="hangs", schedule="@manually", command="sleep 600")
        node.create(name="fails", schedule="@manually", command="false", retry_policy={"max_attempts": 2, "initial_interval": "1s"})
        node.create(name="loud", schedule="@manually", command="seq 1000000", locks=["disk"])
        node.create(name="sets", schedule="@manually", params={"n": {}}, each=[{"n": "a"}, {"n": "b"}],
                    command=f"mkdir {node.work}/busy && sleep 0.2 && rmdir {node.work}/busy")
        node.create(name="asks", schedule="@manually", command="true", approval=True)
        self.make_critical(node)

        hanging = node.trigger("hangs", **FLAG)["id"]
        wait_for(lambda: node.execution(hanging)["status"] == "running", "the start")
        self.follow_advice(node, self.problem(node.post(f"{JOBS}/loud/trigger", FLAG), 409, "CONFLICT")["detail"])
        node.ended(hanging)

        failing = node.trigger("fails", **FLAG)["id"]
        wait_for(lambda: node.execution(failing).get("next_attempt_at"), "the failure")
        loud = self.assert_succeeds(node, node.trigger("loud", **FLAG))
        self.assertTrue(loud["output"].endswith("\n1000000\n") and loud["output_truncated"])
        for run in node.trigger("sets", **FLAG)["executions"]:
            self.assert_succeeds(node, {"id": run})

        self.problem(node.post(f"{JOBS}/asks/trigger", FLAG), 409, "CONFLICT", contains="approval")
        self.problem(node.post(f"{RUNS}/{loud['id']}/replay"), 503, "DISK_FULL")
        self.problem(node.post(f"{JOBS}/loud/calls", {}), 503, "DISK_FULL")
        self.assertEqual(len(node.execution(failing)["attempts"]), 1)
        self.follow_advice(node, self.problem(node.post(f"{JOBS}/fails/trigger", FLAG), 409, "CONFLICT")["detail"])
        node.trigger("fails", **FLAG)

    def test_a_job_on_an_agent(self):
        node = self.small_disk("64m", config=LISTENS).start()
        agent = Agent("here")
        self.addCleanup(agent.close)
        agent.join(token(node)).start()
        node.create(name="one", schedule="@manually", command="true", placement={"hosts": ["here"]})
        node.create(name="all", schedule="@manually", command="true", placement={"hosts": ["*"], "all": True})
        self.assert_succeeds(node, node.trigger("one"))
        self.make_critical(node)
        for job in ("one", "all"):
            self.assert_succeeds(node, node.trigger(job, **FLAG))


def use_inodes(node):
    (node.data_dir / "ballast.d").mkdir()
    for number in range(1900):
        (node.data_dir / "ballast.d" / str(number)).touch()


class ThreeNodes(CleanupCase):
    def test_the_run_goes_to_the_full_home(self):
        cluster = Cluster(3)
        for node in cluster.nodes:
            node.environment["CHRONOS_STORAGE_MIN_FREE"] = "8MiB"
            self.mount(node, "64m,nr_inodes=2000")
            self.addCleanup(node.close)
        home, other, _ = cluster.nodes
        write(home.start(), name="cleanup", schedule="@manually", command="true", failover_after="0s",
              retry_policy={"max_attempts": 2, "initial_interval": "1s"})
        write(home, name="anywhere", schedule="@manually", command="true", placement="spread")
        write(home, name="everywhere", schedule="@manually", command="true", placement="all")
        self.assert_succeeds(home, home.trigger("cleanup"))
        for node in cluster.nodes[1:]:
            node.start()
        cluster.settle()

        use_inodes(home)
        self.make_critical(home)
        wait_for(lambda: not home.status()["is_leader"] and "inodes" in other.get("/api/v1/problems").body.decode(), "the problem")
        for node in (home, other):
            node.get(f"{JOBS}?consistent=true")
            self.assertEqual(self.assert_succeeds(node, node.trigger("cleanup", **FLAG))["node_id"], home.name)
        self.assertEqual(self.assert_succeeds(other, other.trigger("anywhere", **FLAG))["node_id"], home.name)
        runs = [self.assert_succeeds(other, {"id": run}) for run in other.trigger("everywhere", **FLAG)["executions"]]
        self.assertCountEqual([run["node_id"] for run in runs], [node.name for node in cluster.nodes])

        # A success on another node would hide that the disk is still full.
        retried = other.trigger("cleanup", config={"command": "false"}, **FLAG)["id"]
        wait_for(lambda: (run := other.execution(retried)).get("awaited_node") and run.get("attempts") or run["status"] == "failed", "the retry")
        run = other.execution(retried)
        self.assertEqual((run["status"], run.get("awaited_node")), ("pending", home.name), run)
        (home.data_dir / "ballast").unlink()
        self.assertEqual([attempt["node_id"] for attempt in other.ended(retried)["attempts"]], [home.name] * 2)


if __name__ == "__main__":
    unittest.main()
