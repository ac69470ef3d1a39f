# ctest: tier=ci timeout=300
# may skip with sqlite: the file format of LMDB
"""Stopping and starting: crashes, clean stops, time that has passed meanwhile, and directories of other programs."""
import os
import signal
import socket
import subprocess
import time
import unittest
from pathlib import Path

from support.clock import Clock
from support.harness import BACKEND, DEADLINE_S, ENDED, Node, TestCase, instant, rfc3339, wait_for

JOBS = "/api/v1/jobs"
RUNS = "/api/v1/executions"
NOBODY = 65534
HOUR_S = 3600
MIDNIGHT = instant("2035-01-01T00:00:00Z")
HOURLY = {"schedule": "@hourly", "timezone": "UTC", "command": "true", "concurrency": "allow"}
# No timer of the node ends a stop within the deadline of a test.
PATIENT = "server: {shutdown_timeout: 1h, http: {idle_timeout: 1h, read_timeout: 1h}}\n"


def node_of(test, config="", **more):
    node = Node(config, **more)
    test.addCleanup(node.close)
    return node.start()


def running(node, run):
    return wait_for(lambda: (r := node.execution(run["id"]))["status"] == "running" and r, f"{run['id']} to run")


class TakeoverTest(TestCase):
    def tree(self, node, name, then, **job):
        """Starts three processes; each attempt first reports which processes of earlier ones still exist. The first attempts hang, the
        others do `then`."""
        pids, left, script = (node.work / f"{name}.{kind}" for kind in ("pids", "left", "sh"))
        script.write_text(f"""
for pid in $(cat {pids} 2>/dev/null); do
    case $(sed 's/.*) //' /proc/$pid/stat 2>/dev/null) in ""|Z*|X*) ;; *) echo $pid >> {left};; esac
done
if [ $CHRONOS_ATTEMPT -gt {then} ]; then echo attempt $CHRONOS_ATTEMPT; exit 0; fi
trap '' TERM HUP
(echo $(exec sh -c 'echo $PPID') >> {pids}; (echo $(exec sh -c 'echo $PPID') >> {pids}; sleep 300) & sleep 300) &
echo $$ >> {pids}
sleep 300
""")
        node.create(name=name, schedule="@manually", executor="shell", config={"argv": ["sh", str(script)]}, **job)
        return pids, left

    def crash_in_run(self, node, name, pids, run, count=3):
        wait_for(lambda: pids.exists() and len(pids.read_text().split()) >= count, "the processes to be there")
        running(node, run)
        node.crash()
        node.start()

    def test_a_run_is_taken_over(self):
        node = node_of(self, "scheduler: {grace: 1s}\n")
        pids, left = self.tree(node, "taken", 1, retry_policy={"max_attempts": 2})
        run = node.trigger("taken")
        self.crash_in_run(node, "taken", pids, run)
        done = node.ended(run["id"])
        self.assertEqual((done["status"], done["output"], len(done["attempts"])), ("success", "attempt 2\n", 2), done)
        first, second = done["attempts"]
        self.assertEqual((first["outcome"], second["outcome"], first["exit_code"]), ("lost", "success", None))
        self.assertGreaterEqual(instant(second["started_at"]), instant(first["started_at"]))
        self.assertEqual(instant(done["started_at"]), instant(first["started_at"]))
        self.assertFalse(left.exists(), "processes of the first attempt were there when the second began")
        self.assertEqual(node.metric('chronos_runs_total{status="lost"}'), 0)

    def test_on_node_loss_fail(self):
        node = node_of(self)
        pids, _ = self.tree(node, "at-most-once", 0, on_node_loss="fail", retry_policy={"max_attempts": 5})
        script = node.work / "at-most-once.sh"
        script.write_text(f"echo $$ >> {pids}; sleep 300\n")
        run = node.trigger("at-most-once")
        self.crash_in_run(node, "at-most-once", pids, run, 1)
        done = node.ended(run["id"])
        self.assertEqual((done["status"], len(done["attempts"]), done["attempts"][0]["outcome"]), ("lost", 1, "lost"), done)
        self.assertIn(done["reason"], ("node_loss", "node_restart"))
        self.assertEqual(len(pids.read_text().split()), 1, "it ran again")
        self.assertEqual(node.get(f"{JOBS}/at-most-once").json["last_status"], "lost")

    def test_takeovers_end(self):
        """A run that stops its node must not do so without end: after three takeovers it is lost."""
        node = node_of(self)
        pids, left = self.tree(node, "poison", 99, on_node_loss="retry")
        run = node.trigger("poison")
        for crash in range(1, 5):
            self.crash_in_run(node, "poison", pids, run, 3 * crash)
        done = node.ended(run["id"])
        self.assertEqual((done["status"], [a["outcome"] for a in done["attempts"]]), ("lost", ["lost"] * 4), done)
        self.assertFalse(left.exists(), "two attempts overlapped")

    def test_takeovers_do_not_use_up_attempts(self):
        node = node_of(self)
        pids, _ = self.tree(node, "patient", 1, on_node_loss="retry", retry_policy={"max_attempts": 2, "initial_interval": "100ms", "jitter": 0})
        script = node.work / "patient.sh"
        script.write_text(f"echo $$ >> {pids}; [ $CHRONOS_ATTEMPT -gt 1 ] || sleep 300; [ $CHRONOS_ATTEMPT -gt 2 ]\n")
        run = node.trigger("patient")
        self.crash_in_run(node, "patient", pids, run, 1)
        done = node.ended(run["id"])
        self.assertEqual((done["status"], [a["outcome"] for a in done["attempts"]]), ("success", ["lost", "failed", "success"]))

    def test_what_waited_goes_on(self):
        """Runs that wait for a place, a retry or a catch-up are stored, not only in memory."""
        node = node_of(self, "executors: {max_concurrent: 1}\n")
        gate = node.work / "gate"
        node.create(name="queue", schedule="@manually", command=f"while [ ! -e {gate} ]; do sleep 0.05; done",
                    concurrency="allow")
        runs = [node.trigger("queue") for _ in range(5)]
        running(node, runs[0])
        node.crash()
        node.start()
        gate.touch()
        for i, run in enumerate(runs):
            done = node.ended(run["id"])
            self.assertEqual((done["status"], len(done["attempts"])), ("lost" if i == 0 else "success", 1))

    def test_reports_that_the_crash_cut_off(self):
        """A run that ended just before the crash does not run again if its end was reported, and never ends twice."""
        node = node_of(self)
        log = node.work / "ran"
        node.create(name="short", schedule="@manually", command=f"echo $CHRONOS_EXECUTION_ID >> {log}", concurrency="allow", on_node_loss="retry")
        said = {}
        for _ in range(5):
            runs = [node.trigger("short")["id"] for _ in range(20)]
            ended = node.executions("short", status="success")
            times = log.read_text().split() if log.exists() else []
            said.update({r["id"]: (r, times.count(r["id"])) for r in ended})
            node.kill9()
            node.start()
            for run in runs:
                self.assertEqual(node.ended(run)["status"], "success")
        times = log.read_text().split()
        self.assertGreater(len(said), 20)
        for identifier, (run, ran) in said.items():
            self.assertEqual(node.execution(identifier), run, "a terminal run changed")
            self.assertEqual(times.count(identifier), ran, "a run that had ended ran again")
            self.assertIn(ran, range(1, len(run["attempts"]) + 1))


def hour(text):
    return (instant(text) - MIDNIGHT) / HOUR_S


def hours(runs):
    return sorted(hour(run["scheduled_time"]) for run in runs)


class SteppedCase(TestCase):
    """Times are hours since MIDNIGHT. Only a step of the clock makes a job due."""

    def start(self, misfire_threshold="10m"):
        self.clock = self.enterContext(Clock(MIDNIGHT + 600))
        self.node = node_of(self, f"scheduler: {{misfire_threshold: {misfire_threshold}}}\n", clock=self.clock)
        return self.node

    def step_to(self, moment):
        self.clock.step(MIDNIGHT + moment * HOUR_S - self.clock.now())

    def has_run(self, due, *names):
        """Waits until each job has a run for this time, and all its runs have ended."""
        for name in names:
            wait_for(lambda: due in hours(runs := self.node.executions(name)) and all(r["status"] in ENDED for r in runs), f"{name} at {due}")

    def run_at(self, due, *names):
        self.step_to(due)
        self.has_run(due, *names)

    def down_until(self, end):
        self.node.kill9()
        self.step_to(end)
        self.node.start()

    def missed(self, name):
        ranges = self.node.get(f"{JOBS}/{name}/missed").json["missed"]
        self.assertFalse(any(r["at_least"] for r in ranges))
        return [(hour(r["first"]), hour(r["last"]), r["count"], r["reason"]) for r in ranges]


class DowntimeTest(SteppedCase):
    """The node is down for a time. Slots in that time run later or are recorded in a range, depending on each job's policy."""

    def test_policies(self):
        node = self.start()
        catches_up = {"missed_run_policy": "execute_all"}
        jobs = {  # fields, first slot that is caught up, reason for the earlier ones
            "one": ({"missed_run_policy": "execute_one"}, 15, "missed"),
            "default": ({}, 15, "missed"),
            "all": (catches_up, 3, None),
            "limited": ({**catches_up, "catchup_limit": 3}, 13, "catchup_limit"),
            "ignore": ({"missed_run_policy": "ignore"}, 16, "ignore_missed"),
            "window": ({**catches_up, "catchup_window": "10h"}, 6, "catchup_window"),
            "one-at-a-time": ({**catches_up, "concurrency": "forbid"}, 3, None)}
        for name, (fields, _, _) in jobs.items():
            node.create(name=name, **{**HOURLY, **fields})
        node.create(name="off", **HOURLY, enabled=False)
        node.create(name="yearly", schedule="0 0 1 7 *", command="true")
        for due in (1, 2):
            self.run_at(due, *jobs)
        self.down_until(15.5)
        self.has_run(15, *(name for name in jobs if name != "ignore"))
        wait_for(lambda: self.missed("ignore"), "the range")
        self.run_at(16, *jobs)

        for name, (_, first, reason) in jobs.items():
            with self.subTest(name=name):
                self.assertEqual(hours(node.executions(name, trigger="schedule")), [1, 2, 16])
                self.assertEqual(hours(node.executions(name, trigger="catchup")), list(range(first, 16)))
                self.assertEqual({r["status"] for r in node.executions(name)}, {"success"})
                self.assertEqual(self.missed(name), [(3, first - 1, first - 3, reason)] if reason else [])
        gap, = node.get(f"{JOBS}/window/missed").json["missed"]
        self.assertEqual(int(hour(gap["decided_at"])), 15)
        self.in_turn(node.executions("one-at-a-time"))
        self.assertEqual(node.executions("off") + node.executions("yearly"), [])
        self.assertEqual(self.missed("off"), [])
        self.check_pages(node, "limited")
        counted = sum(node.metric(f'chronos_missed_runs_total{{reason="{r}"}}') or 0
                      for r in ("missed", "catchup_limit", "ignore_missed", "catchup_window"))
        self.assertEqual(counted, sum(first - 3 for _, first, _ in jobs.values()))

    def in_turn(self, runs):
        runs = sorted(runs, key=lambda r: r["scheduled_time"])
        for before, after in zip(runs, runs[1:]):
            self.assertLessEqual(before["completed_at"], after["started_at"], "runs overlapped")

    def check_pages(self, node, name):
        whole = node.get(f"{JOBS}/{name}/missed").json["missed"]
        page = node.get(f"{JOBS}/{name}/missed?limit=1").json
        self.assertEqual((page["missed"], page["next_cursor"]), (whole[:1], None))
        self.problem(node.get(f"{JOBS}/{name}/missed?cursor=bQAA"), 400, "MALFORMED")

    def test_a_failover_alone_makes_no_slot_missed(self):
        """Down for less than misfire_threshold: every slot runs as usual, whatever the policy."""
        node = self.start(misfire_threshold="10h")
        names = ("allow", "forbid")
        for name in names:
            node.create(name=name, **{**HOURLY, "concurrency": name}, missed_run_policy="ignore")
        for due in (1, 4, 7):
            self.run_at(due, *names)
            self.down_until(due + 2.2)
            self.has_run(due + 2, *names)
        for name in names:
            runs = node.executions(name)
            self.assertEqual((hours(runs), self.missed(name)), (list(range(1, 10)), []))
            self.assertEqual({(r["trigger"], r["status"]) for r in runs}, {("schedule", "success")})
        self.in_turn(node.executions("forbid"))

    def test_every_keeps_its_anchor(self):
        node = self.start()
        created = instant(node.create(name="anchored", schedule="@every 2h", command="true")["created_at"])
        for count in (1, 2, 3):
            self.clock.step(created + count * 2 * HOUR_S - self.clock.now())
            runs = wait_for(lambda: len(r := node.executions("anchored", status="success")) == count and r, f"run {count}")
            if count == 1:
                self.down_until(3)
        self.assertEqual([round(instant(r["scheduled_time"]) - created, 3) for r in runs], [6 * HOUR_S, 4 * HOUR_S, 2 * HOUR_S])

    def test_at_that_passed_while_down(self):
        node = self.start()
        at = rfc3339(MIDNIGHT + HOUR_S)
        for policy in ("execute_one", "ignore"):
            node.create(name=policy, schedule=f"@at {at}", command="true", missed_run_policy=policy)
        self.down_until(2)
        wait_for(lambda: not any(node.get(f"{JOBS}/{p}").json["enabled"] for p in ("execute_one", "ignore")),
                 "both to be disabled")
        run, = node.executions("execute_one")
        self.assertEqual((run["trigger"], run["scheduled_time"], node.ended(run["id"])["status"]), ("catchup", at, "success"))
        self.assertEqual(node.executions("ignore"), [])
        self.assertEqual(self.missed("ignore"), [(1, 1, 1, "ignore_missed")])


class NeverRetroactiveTest(SteppedCase):
    def test_disabled_time_is_not_missed(self):
        node = self.start()
        node.create(name="paused", **HOURLY, missed_run_policy="execute_all")
        self.run_at(1, "paused")
        self.assertEqual(node.post(f"{JOBS}/paused/disable").status, 200)
        self.down_until(3.5)
        self.assertEqual(node.post(f"{JOBS}/paused/enable").status, 200)
        self.run_at(4, "paused")
        self.assertEqual((hours(node.executions("paused")), self.missed("paused")), ([1, 4], []))

    def test_an_edit_loses_no_slot_and_invents_none(self):
        node = self.start()
        node.create(name="edited", **HOURLY)
        self.run_at(1, "edited")
        self.step_to(2.9)  # the edit may arrive before the node has decided the slot of 2
        self.assertEqual(node.patch(f"{JOBS}/edited", {"schedule": "30 */2 * * *"}).status, 200)
        self.has_run(2, "edited")
        for due in (4.5, 6.5):
            self.run_at(due, "edited")
        self.assertEqual((hours(node.executions("edited")), self.missed("edited")), ([1, 2, 4.5, 6.5], []))

    def test_an_edit_after_downtime_still_owes_what_was_due(self):
        """Slots of the old schedule up to the edit are decided with the old policy."""
        node = self.start()
        node.create(name="owing", **HOURLY, missed_run_policy="execute_all")
        self.run_at(1, "owing")
        self.down_until(3.5)
        node.end_schedule("owing")
        self.assertEqual(hours(node.executions("owing")), [1, 2, 3])

    def test_other_edits_leave_the_mark_alone(self):
        """An edit follows each step at once, so most arrive before the node has decided the slot."""
        node = self.start()
        node.create(name="described", **HOURLY)
        for due in range(1, 9):
            self.step_to(due + 0.01)
            self.assertEqual(node.patch(f"{JOBS}/described", {"description": str(due)}).status, 200)
            self.has_run(due, "described")
        self.assertEqual(hours(node.executions("described")), list(range(1, 9)))


class StopTest(SteppedCase):
    def test_waits_for_runs_and_exits_0(self):
        node = node_of(self, PATIENT)
        gate = node.work / "gate"
        node.create(name="last", schedule="@manually", command=f"while [ ! -e {gate} ]; do sleep 0.05; done; echo finished")
        node.create(name="tick", schedule="* * * * * *", command="true", concurrency="allow")
        run = running(node, node.trigger("last"))
        node.terminate()
        wait_for(lambda: "stopping" in node.log(), "the signal to be taken")
        gate.touch()
        self.assertEqual(node.wait_exit(), 0, node.log())
        self.assertNotIn("ERROR", node.log())
        node.start()
        done = node.execution(run["id"])
        self.assertEqual((done["status"], done["output"], len(done["attempts"])), ("success", "finished\n", 1), done)
        lost = [r for r in node.executions() if r["status"] not in ("success", "pending", "running")]
        self.assertEqual(lost, [])

    def test_runs_are_watched_and_cancelled_until_they_have_ended(self):
        node = node_of(self, PATIENT)
        gate = node.work / "gate"
        for name in ("watched", "unwanted"):
            node.create(name=name, schedule="@manually", command=f"echo {name}; while [ ! -e {gate} ]; do sleep 0.05; done")
        watched, unwanted = (running(node, node.trigger(name))["id"] for name in ("watched", "unwanted"))
        idle, half = (socket.create_connection(("127.0.0.1", node.port), timeout=DEADLINE_S) for _ in range(2))
        self.addCleanup(idle.close)
        self.addCleanup(half.close)
        half.sendall(f"POST {JOBS}/watched/trigger HTTP/1.1\r\n".encode())
        node.terminate()
        wait_for(lambda: "stopping" in node.log(), "the signal to be taken")

        self.problem(node.get("/ready"), 503, "SHUTTING_DOWN")
        self.assertEqual(node.get("/live").status, 200)
        self.assertEqual(node.execution(watched)["status"], "running")
        output = f"{RUNS}/{watched}/output"
        wait_for(lambda: node.get(output).body == b"watched\n", "its output")
        refused = node.post(JOBS, {"name": "late", "schedule": "@manually", "command": "true"})
        self.problem(refused, 503, "SHUTTING_DOWN")
        self.assertIn("Retry-After", refused.headers)
        half.sendall(b"Host: localhost\r\n\r\n")
        self.assertTrue(half.recv(65536).startswith(b"HTTP/1.1 503 "))
        self.assertEqual(node.post(f"{RUNS}/{unwanted}/cancel").status, 202)
        self.assertEqual(node.ended(unwanted)["status"], "cancelled")

        self.assertIsNone(node.process.poll())
        gate.touch()
        self.assertEqual(node.wait_exit(), 0, node.log())  # with two open connections
        self.assertRaises(ConnectionRefusedError, socket.create_connection, ("127.0.0.1", node.port), 5)
        node.start()
        self.assertEqual(node.execution(watched)["status"], "success")

    def test_what_comes_due_as_the_node_stops_starts_afterwards(self):
        """Runs that were assigned to this node but not started: also for a job that must not run twice."""
        node = self.start()
        names = [f"due-{i}" for i in range(50)]
        for name in names:
            node.create(name=name, **HOURLY, on_node_loss="fail")
        for due in range(1, 11):
            self.step_to(due - 0.03 / HOUR_S)
            # The signal comes 0 to 9 ms after the due time, while the runs are being assigned. Any other time must work, too.
            time.sleep(max(0, MIDNIGHT + due * HOUR_S + (due - 1) / 1000 - self.clock.now()))
            self.assertEqual(node.stop(), 0, node.log())
            node.start()
            since = rfc3339(MIDNIGHT + due * HOUR_S)
            wait_for(lambda: sum(r["status"] in ENDED for r in node.executions(since=since)) >= len(names), "all runs to end")
        runs = node.executions()
        self.assertEqual([r for r in runs if r["status"] != "success" or len(r["attempts"]) != 1], [])
        for name in names:
            self.assertEqual(hours(r for r in runs if r["job_name"] == name), list(range(1, 11)))

    def test_an_idle_node_waits_for_no_timeout(self):
        for number in (signal.SIGTERM, signal.SIGINT):
            node = node_of(self, PATIENT)
            held = socket.create_connection(("127.0.0.1", node.port))
            self.addCleanup(held.close)
            node.process.send_signal(number)
            self.assertEqual(node.wait_exit(), 0)

    def test_a_second_signal_does_not_wait_for_runs(self):
        node = node_of(self, PATIENT)
        path = node.work / "pids"
        node.create(name="endless", schedule="@manually", command=f"echo $$ >> {path}; [ $CHRONOS_ATTEMPT -gt 1 ] || sleep 300", on_node_loss="retry")
        run = running(node, node.trigger("endless"))
        node.terminate()
        wait_for(lambda: "stopping" in node.log(), "the first signal to be taken")
        node.terminate()
        self.assertEqual(node.wait_exit(), 1)
        node.start()
        done = node.ended(run["id"])
        self.assertEqual((done["status"], len(done["attempts"])), ("success", 2))

    def test_runs_that_do_not_end_in_time_are_taken_over_at_the_next_start(self):
        clock = self.enterContext(Clock())
        node = node_of(self, "server: {shutdown_timeout: 20m}\nscheduler: {grace: 500ms}\n", clock=clock)
        path = node.work / "pids"
        node.create(name="long", schedule="@manually", retry_policy={"max_attempts": 2},
                    command=f"trap '' TERM; echo $$ >> {path}; [ $CHRONOS_ATTEMPT -gt 1 ] || sleep 300")
        run = running(node, node.trigger("long"))
        pid = int(wait_for(lambda: path.exists() and path.read_text(), "its process"))
        signalled = clock.now()
        node.terminate()
        wait_for(lambda: "draining executors" in node.log(), "the timeout to begin")
        clock.step(10 * 60)
        self.assertEqual(node.execution(run["id"])["status"], "running")
        clock.step(10 * 60)
        self.assertEqual(node.wait_exit(), 0, node.log())
        self.assertFalse(Path(f"/proc/{pid}").exists(), "a process was left behind")
        node.start()
        done = node.ended(run["id"])
        self.assertEqual((done["status"], len(done["attempts"])), ("success", 2), done)
        self.assertNotEqual(done["attempts"][0]["outcome"], "success")
        self.assertGreaterEqual(instant(done["attempts"][0]["completed_at"]), signalled + 20 * 60 - 1)

    def test_a_restart_keeps_everything(self):
        node = self.start()
        for i in range(20):
            node.create(name=f"job-{i}", schedule="@hourly", command="true", enabled=i % 2 == 0, tags={"i": str(i)})
        for i in range(10):
            node.patch(f"{JOBS}/job-{i}", {"description": "edited"})
        runs = [node.ended(node.trigger(f"job-{i}")["id"]) for i in range(5)]
        jobs = node.get(JOBS).json
        for down in (node.stop, node.kill9, node.stop):
            down()
            node.start()
            self.assertEqual(node.get(JOBS).json, jobs)
            self.assertEqual([node.execution(r["id"]) for r in runs], runs)


class DirectoryTest(TestCase):
    def refused(self, node, *words, code=1, preexec=None):
        """The start must fail with one clear message that contains these words."""
        done = subprocess.run(node.command(), env=node.full_environment(), cwd=node.work, capture_output=True, text=True,
                              preexec_fn=preexec, timeout=60)
        self.assertEqual(done.returncode, code, done)
        sentence = done.stderr.strip().splitlines()[-1]
        self.assertTrue(sentence.startswith("chronos: "), done.stderr)
        for word in words:
            self.assertIn(word, sentence)
        return sentence

    def other(self, node, **environment):
        other = Node(environment=environment, data_dir=node.data_dir)
        self.addCleanup(other.close)
        return other

    def test_a_second_start_is_refused(self):
        node = node_of(self)
        node.create(name="first", schedule="* * * * * *", command="true", concurrency="allow")
        for _ in range(3):
            self.refused(self.other(node), str(node.data_dir), f"in use by process {node.process.pid}")
        self.assertIsNone(node.process.poll())
        self.assertEqual(node.get("/ready").status, 200)
        node.create(name="second", schedule="@manually", command="true")
        self.assertEqual(node.ended(node.trigger("second")["id"])["status"], "success")
        node.kill9()
        node.start()  # the lock has ended with its process
        self.assertEqual([j["name"] for j in node.get(JOBS).json["jobs"]], ["first", "second"])

    def test_a_second_node_may_live_beside(self):
        first, second = node_of(self), node_of(self)
        first.create(name="a", schedule="@manually", command="true")
        self.assertEqual(second.get(JOBS).json["jobs"], [])

    def test_a_second_start_converts_nothing(self):
        node = node_of(self)
        other = "sqlite" if BACKEND == "lmdb" else "lmdb"
        self.refused(self.other(node, CHRONOS_STORAGE_BACKEND=other), str(node.data_dir), f"in use by process {node.process.pid}")
        self.assertEqual([*node.data_dir.glob(f"*.{other}"), *node.data_dir.glob("*.old")], [])

    def test_another_name(self):
        node = node_of(self, environment={"CHRONOS_CLUSTER_NODE_ID": "alpha"})
        node.create(name="kept", schedule="@manually", command="true")
        self.assertEqual(node.stop(), 0)
        alone = self.refused(self.other(node, CHRONOS_CLUSTER_NODE_ID="beta"), 'cluster.node_id is "beta"', str(node.data_dir),
                             'set cluster.node_id to "alpha"', code=78)
        self.assertNotIn("empty", alone)  # there is no other node to get the jobs from
        self.refused(self.other(node, CHRONOS_CLUSTER_NODE_ID="beta", CHRONOS_CLUSTER_RAFT_ADDRESS="127.0.0.1:7000",
                                CHRONOS_CLUSTER_RAFT_PEERS="127.0.0.2:7000"),
                     'set cluster.node_id to "alpha"; a node that was just installed, and is to join others',
                     "empty the directory instead", code=78)
        node.start()
        self.assertEqual(node.get(f"{JOBS}/kept").status, 200)

    @unittest.skipUnless(BACKEND == "lmdb", "the file format of LMDB")
    def test_a_header_of_which_half_could_not_be_written(self):
        """LMDB restores only two fields of a meta page after a failed write. It uses the other page, and so does the check."""
        trees, last_page, page_size = slice(40, 136), slice(136, 144), 4096
        node = node_of(self)
        node.create(name="kept", schedule="@manually", command="true")
        self.assertEqual(node.stop(), 0)
        file = node.data_dir / "local" / "data.mdb"
        content = bytearray(file.read_bytes())
        metas = [content[page * page_size:page * page_size + 152] for page in (0, 1)]
        newer = max((0, 1), key=lambda page: int.from_bytes(metas[page][144:152], "little"))
        stale = metas[1 - newer]
        stale[trees] = metas[newer][trees]
        stale[last_page] = (2).to_bytes(8, "little")
        start = (1 - newer) * page_size
        content[start:start + 152] = stale
        file.write_bytes(content)
        node.start()
        self.assertEqual(node.get(f"{JOBS}/kept").status, 200)
        self.assertEqual(node.stop(), 0)
        content[newer * page_size + 136:newer * page_size + 144] = (2).to_bytes(8, "little")
        file.write_bytes(content)
        self.refused(self.other(node), "trees that cannot exist", code=65)

    def test_a_newer_format(self):
        node = node_of(self)
        node.create(name="kept", schedule="@manually", command="true")
        self.assertEqual(node.stop(), 0)
        marker = node.data_dir / "chronos-data"
        good = marker.read_text()
        self.assertRegex(good, rf"^chronos-data 2\nbackend {BACKEND}\nmade_by [0-9.]+\n$")
        marker.write_text(good.replace("data 2", "data 3"))
        self.refused(self.other(node), "written by a newer version of Chronos (format 3, this one knows 2): install that version again",
                     code=65)
        for text in ("", "something else\n", "chronos-data x\n", "\0" * 100, "chronos-data 1\n", "chronos-data 1\nbackend \n"):
            with self.subTest(text=text):
                marker.write_text(text)
                self.refused(self.other(node), "chronos-data", code=65)
        self.assertEqual(marker.read_text(), "chronos-data 1\nbackend \n", "a refused directory is left as it is")
        marker.write_text(good)
        node.start()
        self.assertEqual(node.get(f"{JOBS}/kept").status, 200)

    def test_a_directory_that_belongs_to_something_else(self):
        node = Node()
        self.addCleanup(node.close)
        node.data_dir.write_text("a file")
        self.refused(node, str(node.data_dir))
        self.assertEqual(node.data_dir.read_text(), "a file")

    @unittest.skipUnless(os.geteuid() == 0, "needs root, to be somebody else")
    def test_not_writable(self):
        node = Node()
        self.addCleanup(node.close)
        node.work.chmod(0o755)

        def become_nobody():
            os.setgroups([])
            os.setgid(NOBODY)
            os.setuid(NOBODY)
        self.refused(node, str(node.data_dir), "ermission denied", preexec=become_nobody)
        self.assertFalse(node.data_dir.exists())
        node.data_dir.mkdir(mode=0o755)
        self.refused(node, str(node.data_dir), "ermission denied", "writable", preexec=become_nobody)
        self.assertEqual(list(node.data_dir.iterdir()), [])
        node.start()
        node.create(name="kept", schedule="@manually", command="true")
        self.assertEqual(node.stop(), 0)
        before = sorted(p.name for p in node.data_dir.rglob("*"))
        self.refused(node, str(node.data_dir), "ermission denied", preexec=become_nobody)
        self.assertEqual(sorted(p.name for p in node.data_dir.rglob("*")), before)
        self.assertEqual({p.stat().st_mode & 0o077 for p in node.data_dir.rglob("*")}, {0}, "the data is this user's alone")


if __name__ == "__main__":
    unittest.main()
