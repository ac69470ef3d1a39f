# ctest: tier=ci timeout=480
"""A full disk: the node refuses some requests, continues other work, and recovers when there is space again.

The data directory is on its own tmpfs, so that ENOSPC comes from the kernel. It is mounted in a private mount namespace."""
import threading
import unittest

from support.clock import Clock
from support.harness import ENDED, instant, wait_for
from support.cases.disk_full import JOBS, RUNS, DiskCase


class LowDiskTest(DiskCase):
    """Below storage.min_free the node refuses writes before any data is in danger."""

    def test_low_and_back(self):
        node = self.small_disk("64m").start()
        gate = node.work / "gate"
        node.create(name="before", schedule="@manually", command="echo fine")
        node.create(name="tick", schedule="* * * * * *", command="true", concurrency="allow")
        node.create(name="long", schedule="@manually",
                    command=f"echo begun; while [ ! -e {gate} ]; do sleep 0.05; done; echo ended")
        long_run = node.trigger("long")
        wait_for(lambda: node.execution(long_run["id"])["status"] == "running", "the long run")
        ballast = self.fill(node, 5 << 20)
        self.disk_state(node, 1)

        for verb, path, body in (("POST", JOBS, {"name": "x", "schedule": "@manually",
                                                 "command": "true"}), ("PATCH", f"{JOBS}/before", {"description": "x"}),
                                 ("PUT", f"{JOBS}/before", {"name": "before", "schedule": "@manually",
                                                            "command": "true"}),
                                 ("POST", f"{JOBS}/before/trigger", None)):
            with self.subTest(verb=verb, path=path):
                answer = node.request(verb, path, body)
                document = self.problem(answer, 503, "DISK_FULL", contains="free")
                self.assertGreater(int(answer.headers["Retry-After"]), 0)
                self.assertIn(str(node.data_dir), document["detail"])
        self.assertEqual(
            node.post(f"{JOBS}?dry_run=true", {"name": "x", "schedule": "@manually", "command": "true"}).status, 200)

        self.assertEqual(node.get("/health").json["disk"], "low")
        self.assertEqual(node.get("/health").json["status"], "healthy")
        self.assertEqual(node.get("/ready").status, 200)
        for path in (JOBS, f"{JOBS}/before", RUNS, f"{JOBS}/before/executions", f"{JOBS}/before?consistent=true",
                     f"{RUNS}/{long_run['id']}/output"):
            self.assertEqual(node.get(path).status, 200, path)
        self.assertLess(node.metric("chronos_disk_free_bytes"), 8 << 20)

        # Slots are still decided and run, and the end of runs is recorded.
        count = len(node.executions("tick", status="success"))
        wait_for(lambda: len(node.executions("tick", status="success")) > count + 1, "slots while the disk is low")
        gate.touch()
        done = node.ended(long_run["id"])
        self.assertEqual((done["status"], done["output"]), ("success", "begun\nended\n"))
        # A run can be cancelled, however full the disk is.
        ballast.unlink()
        self.disk_state(node, 0)
        self.assertEqual(node.patch(f"{JOBS}/before", {"description": "x"}).status, 200)
        self.assertEqual(node.ended(node.trigger("before")["id"])["output"], "fine\n")
        self.assertIn("disk low", node.log())
        self.assertIn("returned", node.log())
        self.check_slots(node)
        self.unharmed(node)

    def check_slots(self, node):
        """Every second of `tick` has a run or is in a recorded range."""
        node.post(f"{JOBS}/tick/disable")
        slots = [instant(r["scheduled_time"]) for r in node.executions("tick")]
        for r in node.get(f"{JOBS}/tick/missed").json["missed"]:
            slots += [instant(r["first"]) + i for i in range(r["count"])]
        slots.sort()
        self.assertEqual(slots, [slots[0] + i for i in range(len(slots))])

    def test_cancel_while_low(self):
        node = self.small_disk("64m").start()
        node.create(name="hang", schedule="@manually", command="sleep 300")
        run = node.trigger("hang")
        wait_for(lambda: node.execution(run["id"])["status"] == "running", "the run")
        self.fill(node, 5 << 20)
        self.disk_state(node, 1)
        self.assertEqual(node.post(f"{RUNS}/{run['id']}/cancel").status, 202)
        self.assertEqual(node.ended(run["id"])["status"], "cancelled")

    def test_a_deletion_passes(self):
        clock = self.enterContext(Clock())
        node = self.small_disk("64m", clock=clock).start()
        wait_for(lambda: node.put("/api/v1/locks/one", {"capacity": 1}).status == 201, "the feature level")
        for name in ("low", "critical", "edited"):
            node.create(name=name, schedule="* * * * * *", command="true", missed_run_policy="execute_all")
        wait_for(lambda: node.post(f"{JOBS}/critical/calls", {"delay": "9h"}).status == 202, "the feature level of calls")
        self.fill(node, 5 << 20)
        self.disk_state(node, 1)
        self.assertEqual(node.post("/api/v1/pauses", {"jobs": ["low"]}).status, 201)
        edits = ({"enabled": False, "description": "more"}, {"enabled": False})
        self.assertEqual([node.request("PATCH", f"{JOBS}/edited", edit).status for edit in edits], [503, 200])
        self.assertEqual([node.post(f"{JOBS}/low/disable").status, node.delete(f"{JOBS}/low").status], [200, 204])
        self.fill(node, 1 << 20)
        self.disk_state(node, 2)
        clock.step(3600)  # more due times than a deletion can decide
        self.assertEqual(node.delete("/api/v1/locks/one").status, 204)
        before = node.get("/api/v1/cluster/status").json["applied_index"]
        self.assertEqual(node.delete(f"{JOBS}/critical").status, 204)
        wait_for(lambda: node.get("/api/v1/cluster/status").json["applied_index"] >= before + 2, "the entry that deletes its calls")

    def test_critical_decides_no_slots_and_makes_up_for_them(self):
        clock = self.enterContext(Clock())
        node = self.small_disk("64m", config="scheduler: {misfire_threshold: 20s}\n", clock=clock).start()
        for name, policy in (("tick", "execute_all"), ("one", "execute_one"), ("ignored", "ignore")):
            node.create(name=name, schedule="* * * * * *", command="true", concurrency="allow", missed_run_policy=policy)
        wait_for(lambda: node.executions("tick"), "a run")
        ballast = self.fill(node, 1 << 20)
        self.disk_state(node, 2)
        health = node.get("/health")
        self.assertEqual((health.status, health.json["status"], health.json["disk"]), (503, "unhealthy", "critical"))
        wait_for(lambda: all(r["status"] in ENDED for r in node.executions()), "what runs to end")
        count = len(node.executions("tick"))
        clock.step(25)
        self.fill(node, 1 << 19)
        wait_for(lambda: node.metric("chronos_disk_free_bytes") <= 1 << 19, "a timer of the node to fire after the step")
        self.assertEqual(len(node.executions("tick")), count)
        self.assertIsNone(node.process.poll())
        self.problem(node.post(JOBS, {"name": "x", "schedule": "@manually", "command": "true"}), 503, "DISK_FULL")
        ballast.unlink()
        self.disk_state(node, 0)
        wait_for(lambda: any(r["trigger"] == "catchup" for r in node.executions("tick")), "the slots to be made up for")
        after = clock.now()
        wait_for(lambda: any(instant(r["scheduled_time"]) > after for r in node.executions("tick")), "a slot on time")
        self.check_slots(node)
        self.assertEqual(node.get(f"{JOBS}/tick/missed").json["missed"], [])
        self.assertEqual(len([r for r in node.executions("one") if r["trigger"] == "catchup"]), 1)
        self.assertEqual([r["reason"] for r in node.get(f"{JOBS}/one/missed").json["missed"]], ["missed"])
        self.assertEqual([r["reason"] for r in node.get(f"{JOBS}/ignored/missed").json["missed"]], ["ignore_missed"])

    def test_a_start_on_a_full_disk(self):
        node = self.small_disk("64m").start()
        node.create(name="kept", schedule="@manually", command="true")
        ballast = self.fill(node, 3 << 20)
        self.disk_state(node, 1)
        for down in (node.stop, node.kill9):
            down()
            node.start()
            self.assertEqual(node.get(f"{JOBS}/kept").status, 200)
            self.problem(node.patch(f"{JOBS}/kept", {"description": "x"}), 503, "DISK_FULL")
        ballast.unlink()
        self.disk_state(node, 0)
        self.assertEqual(node.patch(f"{JOBS}/kept", {"description": "x"}).status, 200)


class NoSpaceTest(DiskCase):
    """Without the limit, writes get ENOSPC in any transaction."""

    NO_LIMIT = {"CHRONOS_STORAGE_MIN_FREE": "0"}

    class Load(threading.Thread):
        """Creates and edits jobs until it is stopped, and remembers the acknowledged changes."""

        def __init__(self, node, name):
            super().__init__(daemon=True)
            self.node, self.name_, self.acknowledged, self.doubtful, self.answers = node, name, {}, set(), {}
            self.stopping = threading.Event()
            self.failure = None

        def run(self):
            try:
                i = 0
                while not self.stopping.is_set():
                    i += 1
                    self.step(f"{self.name_}-{i}")
            except Exception as failure:  # pylint: disable=broad-except
                self.failure = failure

        def step(self, name):
            self.doubtful.add(name)
            try:
                answer = self.node.post(JOBS,
                                        {"name": name, "schedule": "@manually", "command": "true", "description": "d" * 4000},
                                        timeout=30)
            except OSError:
                return  # killed in the meantime
            self.answers[answer.status] = self.answers.get(answer.status, 0) + 1
            if answer.status == 201:
                self.acknowledged[name] = answer.json["version"]
                self.doubtful.discard(name)
            elif answer.status == 503:
                assert answer.json["code"] in ("DISK_FULL", "NO_SPACE", "OVERLOADED"), answer
                self.doubtful.discard(name)
                self.stopping.wait(0.05)  # instead of the time in Retry-After, which is too long for a test
            else:
                assert answer.status == 504 and answer.json["code"] == "OUTCOME_UNKNOWN", answer

    def load(self, node, count=3):
        loads = [self.Load(node, f"load{i}") for i in range(count)]
        for load in loads:
            load.start()
        return loads

    def finish(self, loads):
        for load in loads:
            load.stopping.set()
        for load in loads:
            load.join(60)
            self.assertIsNone(load.failure, load.failure)

    def check(self, node, loads):
        names = set()
        cursor = ""
        while cursor is not None:
            page = node.get(f"{JOBS}?limit=1000&fields=name{'&cursor=' + cursor if cursor else ''}").json
            names |= {j["name"] for j in page["jobs"]}
            cursor = page["next_cursor"]
        for load in loads:
            missing = [n for n in load.acknowledged if n not in names]
            self.assertEqual(missing, [], "acknowledged, and gone")
            self.assertEqual([
                n for n in names if n.startswith(load.name_ + "-") and n not in load.acknowledged and n not in load.doubtful
            ], [], "refused, and there")

    def full(self, node):
        wait_for(lambda: node.metric("chronos_disk_state") == 2, "the disk to be full", 60)

    def test_enospc_under_load(self):
        node = self.small_disk("48m", self.NO_LIMIT).start()
        gate = node.work / "gate"
        node.create(name="tick", schedule="* * * * * *", command="true", concurrency="allow", missed_run_policy="execute_all")
        node.create(name="long", schedule="@manually", command=f"while [ ! -e {gate} ]; do sleep 0.05; done; echo ended")
        run = node.trigger("long")
        wait_for(lambda: node.execution(run["id"])["status"] == "running", "the run")
        ballast = self.fill(node, 6 << 20)
        loads = self.load(node)
        self.full(node)
        gate.touch()
        wait_for(lambda: sum(load.answers.get(503, 0) + load.answers.get(504, 0) for load in loads) > 10, "refusals")
        self.assertIsNone(node.process.poll(), node.log()[-3000:])
        self.assertEqual(node.get("/live").status, 200)
        self.assertEqual(node.get(f"{JOBS}/tick").status, 200)
        self.assertEqual(node.get(RUNS).status, 200)
        self.finish(loads)
        ballast.unlink()
        self.disk_state(node, 0)
        node.create(name="after", schedule="@manually", command="echo after")
        self.assertEqual(node.ended(node.trigger("after")["id"])["status"], "success")
        self.assertEqual((node.ended(run["id"])["status"], len(node.execution(run["id"])["attempts"])), ("success", 1))
        self.check(node, loads)
        node.post(f"{JOBS}/tick/disable")
        wait_for(lambda: all(r["status"] in ENDED for r in node.executions()), "every run to end", 60)
        slots = [instant(r["scheduled_time"]) for r in node.executions("tick")]
        for r in node.get(f"{JOBS}/tick/missed").json["missed"]:
            slots += [instant(r["first"]) + i for i in range(r["count"])]
        slots.sort()
        self.assertEqual(slots, [slots[0] + i for i in range(len(slots))])
        self.assertNotIn("fatal", node.log())
        self.unharmed(node)
        self.check(node, loads)

    def test_kill_9_while_full(self):
        node = self.small_disk("48m", self.NO_LIMIT).start()
        node.create(name="first", schedule="@manually", command="true")
        ballast = self.fill(node, 6 << 20)
        loads = self.load(node)
        self.full(node)
        node.kill9()
        self.finish(loads)
        ballast.unlink()
        node.start()
        self.check(node, loads)
        node.create(name="after", schedule="@manually", command="true")
        self.assertEqual(node.ended(node.trigger("after")["id"])["status"], "success")
        self.unharmed(node)
        self.check(node, loads)

    def test_sigterm_while_full(self):
        """The node does not wait for entries that are in the log: it stops while the disk is full, and forgets no run."""
        node = self.small_disk("48m", {**self.NO_LIMIT, "CHRONOS_SERVER_SHUTDOWN_TIMEOUT": "2s"}).start()
        gates = {name: node.work / f"gate-{name}" for name in ("ends", "hangs")}
        runs = {}
        for name, gate in gates.items():
            node.create(name=name, schedule="@manually", command=f"while [ ! -e {gate} ]; do sleep 0.05; done; echo ended", retry_policy={"max_attempts": 2})
            runs[name] = node.trigger(name)
            wait_for(lambda run=runs[name]: node.execution(run["id"])["status"] == "running", f"{name} to run")
        ballast = self.fill(node, 6 << 20)
        loads = self.load(node)
        self.full(node)
        wait_for(lambda: sum(load.answers.get(503, 0) + load.answers.get(504, 0) for load in loads) > 10, "refusals")
        self.finish(loads)
        self.fill(node, 0)
        gates["ends"].touch()  # its report gets ENOSPC
        self.assertEqual(node.metric("chronos_disk_state"), 2)
        node.terminate()
        self.assertEqual(node.wait_exit(), 0, node.log()[-3000:])

        ballast.unlink()
        gates["hangs"].touch()
        node.start()
        for name, run in runs.items():
            done = node.ended(run["id"])
            self.assertEqual((done["status"], done["output"]), ("success", "ended\n"), (name, done))
        self.assertEqual(len(node.execution(runs["hangs"]["id"])["attempts"]), 2)
        self.check(node, loads)
        self.unharmed(node)
        self.check(node, loads)

    def test_start_while_full_to_the_last_byte(self):
        """The node may refuse to start with a clear message, but must not damage the data."""
        node = self.small_disk("48m", self.NO_LIMIT).start()
        for i in range(50):
            node.create(name=f"job-{i}", schedule="@manually", command="true")
        node.kill9()
        ballast = self.fill(node, 0)
        node.spawn()
        wait_for(lambda: node.process.poll() is not None or "listening" in node.log(), "a start or a refusal")
        if node.process.poll() is None:
            wait_for(lambda: node.process.poll() is not None or "full" in node.log() or "became leader" in node.log(),
                     "it to notice")
            node.kill9()
        else:
            self.assertRegex(node.log(), r"chronos: .*(No space|disk|full)")
        ballast.unlink()
        node.start()
        self.assertEqual(len(node.get(f"{JOBS}?limit=100").json["jobs"]), 50)
        self.unharmed(node)

    def test_output_does_not_fill_the_rest(self):
        """Jobs with much output on a nearly full disk: the node drops the output first."""
        node = self.small_disk("64m").start()
        names = [f"loud-{number}" for number in range(25)]  # the newest output of a job never gives way
        for name in names:
            node.create(name=name, schedule="@manually", command="head -c 900000 /dev/urandom | base64 -w0; echo; echo the end")
        ballast = self.fill(node, 12 << 20)
        for name in names:
            answer = node.post(f"{JOBS}/{name}/trigger")
            if answer.status == 202:
                run = node.ended(answer.json["id"])
                self.assertEqual((run["status"], run["output"][-8:]), ("success", "the end\n"))
            else:  # the records of the runs need space too
                self.problem(answer, 503, "DISK_FULL")
        self.assertRegex(node.log(), "cannot store the full output|is not kept until space returns", "the test is too small")
        self.assertIsNone(node.process.poll())
        ballast.unlink()
        self.disk_state(node, 0)
        self.assertEqual(node.ended(node.trigger(names[0])["id"])["status"], "success")
        self.unharmed(node)

    class Least(threading.Thread):
        """The smallest free space on the disk of that node."""

        def __init__(self, case, node):
            super().__init__(daemon=True)
            self.case, self.node, self.bytes = case, node, case.free(node)
            self.stopping = threading.Event()

        def run(self):
            while not self.stopping.wait(0.005):
                self.bytes = min(self.bytes, self.case.free(self.node))

        def stop(self):
            self.stopping.set()
            self.join(10)
            return self.bytes

    def test_large_output_leaves_what_is_to_be_left(self):
        """Several outputs of the size of storage.min_free: the node stops keeping output long before that limit, and runs continue."""
        node = self.small_disk("64m", config="output: {captured_bytes: 16MiB}\n").start()
        size = 8000000
        loud = {"command": f"head -c {size} /dev/zero | tr '\\0' x", "concurrency": "allow"}
        names = ["loud", *(f"loud-{number}" for number in range(14))]  # the newest output of a job never gives way
        for name in names:
            node.create(name=name, schedule="@manually", **loud)
        node.create(name="small", schedule="@manually", command="head -c 500000 /dev/zero | tr '\\0' y")
        least = self.Least(self, node)
        self.addCleanup(least.stop)
        least.start()
        runs = []
        for name in names:
            run = node.ended(node.trigger(name)["id"])
            self.assertEqual((run["status"], run["output_bytes"], run["output_truncated"]), ("success", size, True))
            runs.append(run["id"])
        kept = [int(node.get(f"{RUNS}/{run}/output?limit=1").headers.get("X-Chronos-Output-Total", 0)) for run in runs]
        self.assertEqual(kept[0], size, "an empty disk has room for it, and it stays")
        # Any of the later runs can get the last place, because the supervisor's file of a run is freed while the node decides.
        self.assertLessEqual(kept.count(size), 4, "an output takes at most a quarter of the free space")
        self.assertRegex(node.log(), "cannot store the full output|is not kept until space returns")
        # While the disk is low, no run may leave its output there.
        node.create(name="often", schedule="* * * * * *", **{**loud, "command": loud["command"].replace(str(size), "900000")})
        wait_for(lambda: node.executions("often", status="success"), "a first one")
        ballast = self.fill(node, 6 << 20)
        self.disk_state(node, 1)
        count = len(node.executions("often", status="success"))
        wait_for(lambda: len(node.executions("often", status="success")) >= count + 5, "runs while the disk is low")
        self.assertIsNone(node.process.poll())
        self.assertGreater(least.stop(), 4 << 20)
        ballast.unlink()
        self.disk_state(node, 0)
        node.post(f"{JOBS}/often/disable")
        run = node.ended(node.trigger("small")["id"])
        self.assertEqual(node.get(f"{RUNS}/{run['id']}/output").body, b"y" * 500000)
        self.unharmed(node)


if __name__ == "__main__":
    unittest.main()
