# ctest: tier=ci
"""Autonomous jobs while the node is away: the agent decides, and the history is right afterwards."""
import unittest
from pathlib import Path

from support.world import START, Fleet, Node, listens

from support.harness import TestCase, instant, rfc3339, wait_for
from support.laws.clock import MINUTE_S


def outage(concurrency, command_s):
    """A job of each minute; the node is down from 00:37:30 to 00:42:30. Returns its runs, the result of `explain` for each due time, and
    the minutes at which the command started."""
    with Node(listens()) as node, Fleet(node) as fleet:
        fleet.add("web-1")
        starts = fleet.folder / "starts"
        node.create(name="job", schedule="* * * * *", autonomous=True, placement={"hosts": ["web-1"]}, concurrency=concurrency,
                    end_at="2035-01-01T00:44:30Z", command=f"echo $CHRONOS_SCHEDULED_TIME >>{starts}; sleep {command_s}")
        node.clock.step(START + 2.5 * MINUTE_S - node.clock.now())
        node.stop()
        node.clock.step(5 * MINUTE_S)
        node.start()
        node.clock.step(5 * MINUTE_S)
        wait_for(lambda: all(run["completed_at"] for run in node.executions("job")), "all runs to end")
        explained = [node.get(f"/api/v1/jobs/job/explain?at={rfc3339(START + number * MINUTE_S)}").json["answers"][0] for number in range(1, 10)]
        return node.executions("job"), explained, [minute(time) for time in starts.read_text().split()]


def minute(time):
    return round(instant(time) - START) // MINUTE_S


class Outage(TestCase):
    def test_allow(self):
        runs, explained, starts = outage("allow", command_s=90)
        self.assertEqual(([run["status"] for run in runs], starts), (["success"] * 9, list(range(1, 10))))
        self.assertEqual([answer["result"] for answer in explained], ["ran"] * 9)

    def test_forbid(self):
        _, explained, starts = outage("forbid", command_s=90)
        self.assertEqual(starts, [1, 3, 5, 7, 9])
        self.assertEqual([answer["result"] for answer in explained], ["ran", "skipped"] * 4 + ["ran"], explained)

    def test_replace(self):
        runs, _, starts = outage("replace", command_s=90)
        self.assertEqual((starts, runs[0]["status"]), (list(range(1, 10)), "success"))
        self.assertEqual([(run["status"], run["reason"]) for run in runs[1:]], [("cancelled", "replaced")] * 8)

    def test_the_same_seed_gives_the_same_ids_and_times(self):
        self.assertEqual(outage("forbid", command_s=70), outage("forbid", command_s=70))


class Start(TestCase):
    def test_an_agent_asks_the_node_before_it_catches_up(self):
        names = ("deleted", "disabled", "paused", "unchanged")
        with Node(listens()) as node, Fleet(node) as fleet:
            fleet.add("web-1")
            for name in names:
                fleet.job(name, autonomous=True, schedule="* * * * *")
            wait_for(lambda: all(node.executions(name, status="success") for name in names), "the first runs")
            fleet.agents["web-1"].stop()
            before = {name: len(fleet.started(name)) for name in names}
            self.assertLess(node.delete("/api/v1/jobs/deleted").status, 300)
            self.assertEqual(node.patch("/api/v1/jobs/disabled", {"enabled": False}).status, 200)
            self.assertEqual(node.post("/api/v1/pauses", {"jobs": ["paused"]}).status, 201)
            node.clock.step(MINUTE_S)
            fleet.agents["web-1"].start()
            node.clock.step(2 * MINUTE_S)
            self.assertEqual([name for name in names if len(fleet.started(name)) > before[name]], ["unchanged"])


class NewSchedule(TestCase):
    """The schedule changes while the host is away."""

    def begin(self, schedule):
        self.node = self.enterContext(Node(listens()))
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add("web-1")
        self.fleet.job("job", autonomous=True, schedule=schedule, concurrency="allow")
        self.node.clock.step(10)

    def edit_during_a_stop(self, old, new):
        """The agent is stopped from minute 35 to minute 45. Returns the minutes and results of the runs until minute 55."""
        self.begin(old)
        self.fleet.agents["web-1"].stop()
        self.assertEqual(self.node.patch("/api/v1/jobs/job", {"schedule": new}).status, 200)
        self.node.clock.step(10 * MINUTE_S)
        self.fleet.agents["web-1"].start()
        self.node.clock.step(10 * MINUTE_S)
        runs = sorted((int(run["scheduled_time"][14:16]), run["status"]) for run in self.node.executions("job"))
        self.assertEqual(len(self.fleet.started("job")), sum(status == "success" for _, status in runs), runs)
        return runs

    def test_a_time_that_moves_earlier_is_caught_up(self):
        self.assertEqual(self.edit_during_a_stop("50 * * * *", "40 * * * *"), [(40, "success")])

    def test_a_time_that_moves_later_runs_once(self):
        self.assertEqual(self.edit_during_a_stop("40 * * * *", "50 * * * *"), [(50, "success")])

    def test_only_the_new_times_run(self):
        runs = self.edit_during_a_stop("38,42 * * * *", "40,43,47 * * * *")
        self.assertEqual(runs, [(40, "skipped"), (43, "success"), (47, "success")])

    def test_an_old_time_before_the_edit_is_caught_up(self):
        self.begin("37 * * * *")
        self.fleet.agents["web-1"].stop()
        self.node.clock.step(4 * MINUTE_S)
        self.assertEqual(self.node.patch("/api/v1/jobs/job", {"schedule": "30 * * * *"}).status, 200)
        self.fleet.agents["web-1"].start()
        self.node.clock.step(MINUTE_S)
        self.assertEqual([run["status"] for run in self.node.executions("job")], ["success"])

    def check_runs_by_the_old_schedule(self, status, *failing):
        self.begin("38,42,46 * * * *")
        self.fleet.fail("job", *failing)
        agent = self.fleet.agents["web-1"]
        agent.stop()
        self.assertEqual(self.node.patch("/api/v1/jobs/job", {"schedule": "40,42,44 0 * * *"}).status, 200)
        self.node.stop()
        agent.spawn()
        self.node.clock.step(12 * MINUTE_S)
        self.node.start()
        self.node.clock.step(70 * MINUTE_S)

        self.assertEqual(len(self.fleet.started("job")), 3)
        runs = self.node.executions("job", status=status)
        self.assertEqual([run["scheduled_time"][14:16] for run in runs], ["46", "42", "38"])
        for time in ("00:40", "00:44"):
            answer = self.node.get(f"/api/v1/jobs/job/explain?at=2035-01-01T{time}:00Z").json["answers"][0]
            self.assertEqual(answer["result"], "unknown")
            self.assertIn("followed the old schedule until 2035-01-01 00:46", answer["detail"])

    def test_old_successes_count_for_no_new_time(self):
        self.check_runs_by_the_old_schedule("success")

    def test_old_failures_count_for_no_new_time(self):
        self.check_runs_by_the_old_schedule("failed", "web-1")


class LateResult(TestCase):
    def check_retry_does_the_work(self, fails, counting):
        """The result for 00:36 arrives after the window of `load`. The next round succeeds, which covers no work that counts."""
        with Node(listens()) as node, Fleet(node) as fleet:
            fleet.add("web-1")
            broken, done = fleet.folder / "broken", fleet.folder / "done"
            fleet.job("export", autonomous=True, schedule="36,39 * * * *", command=f"test ! -e {broken}")
            steps = {"load": {"depends_on": ["export"], "catchup_window": "10s"}, "report": {"depends_on": ["load"]}}
            steps[counting] |= {"every_run_counts": True, "command": f"echo $CHRONOS_SCHEDULED_TIME >>{done}"}
            for name, fields in steps.items():
                node.create(**{"name": name, "command": "true", **fields})
            if fails:
                broken.touch()
            node.clock.step(10)
            node.stop()
            node.clock.step(3 * MINUTE_S)
            broken.unlink(missing_ok=True)
            node.start()
            node.clock.step(2 * MINUTE_S)

            problems = node.get("/api/v1/problems").json["problems"]
            self.assertEqual([(one["job_name"], minute(one["since"])) for one in problems], [(counting, 1)])
            response = node.post(f"/api/v1/problems/{problems[0]['id']}/retry", {"force": True})  # the other step has newer work
            self.assertLess(response.status, 300, response)
            node.clock.step(MINUTE_S)
            self.assertEqual([minute(time) for time in done.read_text().split()], [4, 1])
            self.assertEqual(node.get("/api/v1/problems").json["problems"], [])

    def test_a_catchup_window_hides_no_work_that_counts(self):
        for fails, counting in (True, "load"), (True, "report"), (False, "report"):
            with self.subTest(fails=fails, counting=counting):
                self.check_retry_does_the_work(fails, counting)


class Restore(TestCase):
    def test_a_report_corrects_a_run_that_the_restore_has_ended(self):
        for is_all in (False, True):
            with self.subTest(all=is_all), Node(listens()) as node, Fleet(node) as fleet:
                fleet.add("web-1")
                fleet.job("job", hosts="web-1", all=is_all, autonomous=True, schedule="36 * * * *", command="sleep 20")
                run, = wait_for(lambda: node.executions("job", status="running"), "the run")
                snapshot = node.work / "snapshot"
                snapshot.write_bytes(Path(node.post("/api/v1/cluster/snapshots").json["file"]).read_bytes())
                node.stop()
                node.clock.step(MINUTE_S)
                node.arguments = ["--restore-snapshot", str(snapshot)]
                node.start()
                node.clock.step(2 * MINUTE_S)
                self.assertEqual((node.execution(run["id"])["status"], node.get("/api/v1/jobs/job").json["health"]["state"]), ("success", "ok"))


if __name__ == "__main__":
    unittest.main()
