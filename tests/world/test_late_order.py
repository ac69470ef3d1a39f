# ctest: tier=main
"""After an outage, the late commands of one node and team keep their order."""
import unittest

from support.world import START, CtlCase, Node

from support.harness import Receiver, instant

MINUTE, HOUR = 60, 3600
BACK = START + 205 * MINUTE  # 04:00


class LateCase(CtlCase):
    def daily(self, name, at, seconds, **fields):
        hour, minute = at.split(":")
        self.node.create(**{"name": name, "schedule": f"{int(minute)} {int(hour)} * * *", "timezone": "UTC", "command": f"sleep {seconds}",
                            "timeout": "1d", **fields})

    def outage(self, until=BACK):
        self.node.stop()
        self.node.clock.set(until)
        self.node.start()
        self.node.clock.step(2)

    def runs(self, job):
        return sorted(self.node.executions(job), key=lambda run: run["scheduled_time"])

    def assert_starts(self, **expected):
        """In minutes after the return of the node."""
        starts = {job: [round((instant(run["started_at"]) - BACK) / MINUTE) for run in self.runs(job) if run["started_at"]] for job in expected}
        self.assertEqual(starts, {job: minutes if isinstance(minutes, list) else [minutes] for job, minutes in expected.items()})

    def results(self, job):
        return [run["reason"] or run["status"] for run in self.runs(job)]

    def problems(self):
        return self.node.get("/api/v1/problems").json["problems"]


class Order(LateCase):
    def test_each_waits_for_the_end_of_the_earlier_ones(self):
        self.daily("report", "3:00", 60)
        self.daily("copy", "2:00", 120)
        self.daily("dump", "1:00", 180)
        self.outage()
        self.assertEqual([self.results(job) for job in ("dump", "copy", "report")], [["running"], ["late_order"], ["late_order"]])
        self.assertIn("late commands", self.out("run", "get", self.runs("copy")[0]["id"]))
        self.node.clock.step(7 * MINUTE)
        self.assert_starts(dump=0, copy=3, report=5)
        self.assertEqual(self.problems(), [])

    def test_a_parent_does_not_wait_for_the_job_that_waits_for_it(self):
        self.daily("load", "2:00", 120)
        self.daily("bill", "6:00", 60, depends_on=["load"], start_when="both")
        self.outage(BACK + 24 * HOUR)
        self.node.clock.step(4 * MINUTE)
        self.assertEqual([self.results(job) for job in ("load", "bill")], [["success"], ["success"]])

    def test_a_job_that_has_waited_for_its_parent_keeps_its_place(self):
        self.daily("load", "1:00", 120)
        self.daily("bill", "2:00", 180, depends_on=["load"], start_when="both")
        self.daily("upload", "3:00", 60)
        self.outage()
        self.node.clock.step(7 * MINUTE)
        self.assert_starts(load=0, bill=2, upload=5)

    def test_nothing_waits_for_a_job_whose_parent_has_failed(self):
        self.daily("load", "1:00", 0, command="sleep 120; false", retry_policy={"max_attempts": 1})
        self.daily("bill", "2:00", 60, depends_on=["load"], start_when="both")
        self.daily("backup", "3:00", 60)
        self.outage()
        self.node.clock.step(4 * MINUTE)
        self.assert_starts(load=0, bill=[], backup=2)

    def test_a_free_lock_is_not_named_as_the_reason(self):
        self.daily("dump", "1:00", 180)
        self.daily("copy", "2:00", 60, locks=["db"])
        self.outage()
        shown = self.out("run", "get", self.runs("copy")[0]["id"])
        self.assertIn("late commands", shown)
        self.assertNotIn("waits for the lock", shown)

    def test_the_distance_of_the_due_times_ends_the_wait(self):
        self.daily("first", "1:00", HOUR)
        self.daily("second", "1:03", HOUR)
        self.daily("third", "1:05", 1)
        self.outage()
        self.node.clock.step(6 * MINUTE)
        self.assert_starts(first=0, second=3, third=5)

    def test_nothing_waits_for_longer_than_an_hour(self):
        self.daily("hangs", "1:00", 5 * HOUR)
        self.daily("hangs-too", "2:10", 5 * HOUR)
        self.daily("last", "3:30", 1)
        self.outage()
        self.node.clock.step(62 * MINUTE)
        self.assert_starts(**{"hangs": 0, "hangs-too": 60, "last": 60})

    def test_equal_due_times_start_together(self):
        for name, at in ("a", "1:00"), ("b", "1:00"), ("c", "2:00"), ("d", "2:00"):
            self.daily(name, at, 60 if name == "a" else 120)
        self.outage()
        self.node.clock.step(3 * MINUTE)
        self.assert_starts(a=0, b=0, c=2, d=2)

    def test_the_due_times_of_two_jobs_alternate(self):
        for name, minute in ("dump", 0), ("copy", 30):
            self.node.create(name=name, schedule=f"{minute} 1-3 * * *", timezone="UTC", command="sleep 60", missed_run_policy="execute_all")
        self.outage()
        self.node.clock.step(7 * MINUTE)
        self.assert_starts(dump=[0, 2, 4], copy=[1, 3, 5])

    def test_all_kinds_of_commands_wait(self):
        kinds = {"lock": {"locks": ["db"]}, "all": {"placement": "all"}, "pinned": {"placement": {"node": "node-1"}}, "jitter": {"jitter": "30s"},
                 "sets": {"params": {"x": {"default": "1"}}, "each": [{"x": "1"}, {"x": "2"}]}}
        kinds |= {policy: {"concurrency": policy} for policy in ("allow", "queue", "queue_all", "replace")}
        for name, fields in kinds.items():
            self.daily(name, "2:00", 1, **fields)
        self.daily("dump", "1:00", 180, locks=["other"])
        self.outage()
        self.node.clock.step(4 * MINUTE)
        self.assert_starts(dump=0, **dict.fromkeys(kinds, 3) | {"sets": [3, 3]})

    def test_the_wait_includes_retries(self):
        self.daily("flaky", "1:00", 0, command="sleep 60; false", retry_policy={"max_attempts": 2, "initial_interval": "1m"})
        self.daily("copy", "2:00", 1)
        self.outage()
        self.node.clock.step(5 * MINUTE)
        self.assert_starts(flaky=0, copy=3)

    def test_a_restart_keeps_the_order(self):
        self.daily("dump", "1:00", 120)
        self.daily("copy", "2:00", 120)
        self.daily("report", "3:00", 1)
        self.outage()
        self.node.kill9()
        self.node.start()
        self.node.clock.step(4 * MINUTE)
        self.assertEqual(self.results("dump"), ["node_restart"])
        self.assert_starts(copy=0, report=2)

    def test_commands_that_have_waited_for_their_node(self):
        self.daily("copy", "0:50", 1)
        self.daily("dump", "0:40", 180)
        self.ctl("node", "drain", "node-1")
        self.node.clock.step(20 * MINUTE)
        self.node.clock.set(BACK)
        self.ctl("node", "drain", "node-1", "--undo")
        self.node.clock.step(5)
        self.assertEqual(self.results("copy"), ["late_order"])
        self.node.clock.step(4 * MINUTE)
        self.assert_starts(dump=0, copy=3)


class NoWait(LateCase):
    def setUp(self):
        super().setUp()
        self.daily("dump", "1:00", 30 * MINUTE)

    def test_runs_that_are_on_time_and_other_teams_and_requests(self):
        self.assertLess(self.node.put("/api/v1/teams/shop", {}).status, 300)
        self.daily("shop-copy", "2:00", 1, tags={"team": "shop"})
        self.daily("on-time", "4:02", 1)
        with Receiver() as receiver:
            self.node.create(name="hook", schedule="0 2 * * *", timezone="UTC", webhook={"url": receiver.url})
            self.outage()
            self.node.clock.step(3 * MINUTE)
        self.assert_starts(**{"shop-copy": 0, "hook": 0, "on-time": 2})

    def test_a_paused_or_cancelled_command_keeps_none_waiting(self):
        self.daily("paused", "2:00", 60)
        self.daily("last", "3:00", 1)
        self.outage()
        self.ctl("job", "pause", "paused")
        self.node.clock.step(MINUTE)
        self.ctl("run", "cancel", self.runs("dump")[0]["id"])
        self.node.clock.step(MINUTE)
        self.assertEqual(self.results("paused"), ["paused"])
        self.ctl("job", "resume", "paused")
        self.node.clock.step(5)
        self.assert_starts(last=1, paused=2)

    def test_a_late_run_gives_way_to_the_next_due_time(self):
        policies = ("forbid", "allow", "queue", "replace")
        for policy in policies:
            self.node.create(name=policy, schedule="2 3,4 * * *", timezone="UTC", command="true", concurrency=policy)
        self.outage()
        self.node.clock.step(3 * MINUTE)
        self.assertEqual({policy: self.results(policy) for policy in policies}, dict.fromkeys(policies, ["superseded", "success"]))
        self.assert_starts(**dict.fromkeys(policies, 2))
        self.assertEqual(self.problems(), [])

    def test_a_late_run_that_counts_starts_before_the_next_due_time(self):
        jobs = {"all": {"missed_run_policy": "execute_all"}, "counts": {"every_run_counts": True}, "queue": {"concurrency": "queue_all"}}
        for name, fields in jobs.items():
            self.node.create(name=name, schedule="2 3,4 * * *", timezone="UTC", command="true", **fields)
        self.outage()
        self.node.clock.step(3 * MINUTE)
        self.assertEqual({name: self.results(name) for name in jobs}, dict.fromkeys(jobs, ["success", "success"]))
        self.assert_starts(**dict.fromkeys(jobs, [2, 2]))

    def test_a_trigger_ends_the_wait(self):
        self.daily("copy", "2:00", 1)
        self.outage()
        self.node.trigger("copy")
        self.node.clock.step(5)
        self.assertEqual(self.results("copy"), ["success", "success"])

    def test_the_wait_does_not_count_against_the_window(self):
        self.daily("locked", "3:58", 1, catchup_window="5m", locks=["db"])
        self.node.create(name="queued", schedule="57,58 3 * * *", timezone="UTC", command="sleep 20", catchup_window="5m", concurrency="queue_all",
                         missed_run_policy="execute_all")
        self.daily("holder", "4:29", 90, locks=["db"])
        self.outage()
        self.node.clock.step(35 * MINUTE)
        self.assertEqual((self.results("locked"), self.results("queued")), (["success"], ["success", "success"]))


class OldLevel(LateCase):
    def new_node(self):
        return Node(environment={"CHRONOS_TEST_FEATURE_LEVEL": "9"})

    def test_all_start_at_once(self):
        self.daily("dump", "1:00", 180)
        self.daily("copy", "2:00", 1)
        self.outage()
        self.assert_starts(dump=0, copy=0)


if __name__ == "__main__":
    unittest.main()
