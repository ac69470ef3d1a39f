# ctest: tier=main
"""Each trouble sends its message in time, and sends it once."""
import json
import unittest

from support.world import Fleet

from support.laws.inbox import Inbox
from support.world_cases import on_call, watched
from support.world_cases.on_call import EACH_MINUTE
from support.world_cases.problems import DAY_S, HOUR_S, MINUTE_S

ALL_HOSTS = {"hosts": ["web-*"], "all": True}
NOT_FOUND = "report: 3: notify-send: not found\n"
TRACEBACK = 'Traceback (most recent call last):\n  File "a.py", line 7, in main\nKeyError\ndone\n'
REFUSED = "mirror 1: connection refused, using mirror 2\n"
IDLE = 9


class Case(on_call.Case):
    def kinds(self, job=None):
        return [event["event"] for event in self.events() if job in (None, event["job"])]

    def script(self, text):
        """Replaces the file, because a shell that is running still reads the old one."""
        (self.folder / "new").write_text(text)
        (self.folder / "new").replace(self.folder / "script")
        return f". {self.folder}/script"


class LateFailure(Case):
    def test_the_message_is_about_the_run_that_has_just_failed(self):
        self.node.create(name="export", command=self.script("sleep 150; exit 3"), schedule=EACH_MINUTE, concurrency="allow", every_run_counts=True)
        self.minutes()
        for code in 4, 0:
            self.script(f"exit {code}")
            self.minutes()
        self.minutes()

        slow, quick = self.node.executions("export")[-1:-3:-1]
        told = [(event["execution"], event["scheduled_time"], event["error"]) for event in self.events()]
        self.assertEqual(told, [(run["id"], run["scheduled_time"], run["error"]) for run in (quick, slow)])


class GuardedHangs(Case):
    """The test takes the part of `flock -n`: after a run has begun to hang, it lets the later ones decline."""

    def guarded(self, first, **fields):
        self.node.create(name="dump", command=self.script(first), skip_exit_codes=[IDLE], concurrency="allow", timeout="30d",
                         **{"schedule": EACH_MINUTE} | fields)

    def hang(self, seconds=999999):
        self.script(f"sleep {seconds}")
        self.minutes()
        self.script(f"exit {IDLE}")

    def test_it_is_reported_once_with_the_usual_duration_of_the_work(self):
        self.guarded("sleep 20")
        self.minutes(4)
        self.hang()
        self.minutes(2)
        self.assertEqual(self.kinds(), [])
        self.minutes(40)
        self.assertEqual(self.kinds(), ["running_too_long"])
        self.assertAlmostEqual(self.api("GET", "/jobs/dump?overview=true")["typical_ms"], 20000, delta=100)

    def test_a_nightly_job_is_reported_in_the_first_night_that_declines(self):
        self.guarded("sleep 1", schedule="37 */2 * * *")
        self.trigger("dump")
        self.minutes(2)
        self.script("sleep 999999")
        self.trigger("dump")
        self.script(f"exit {IDLE}")
        self.minutes(121)
        self.assertEqual(self.kinds(), ["running_too_long"])

    def test_a_job_that_was_always_idle(self):
        self.guarded(f"exit {IDLE}")
        self.minutes(3)
        self.hang()
        self.minutes(4)
        self.assertEqual(self.kinds(), ["running_too_long"])

    def test_the_usual_work_of_a_mostly_idle_job_is_no_hang(self):
        self.guarded("sleep 300", schedule="@manually")
        self.trigger("dump")
        self.minutes(6)
        self.script(f"exit {IDLE}")
        self.api("PATCH", "/jobs/dump", {"schedule": EACH_MINUTE})
        for idle_minutes in 40, 300:  # The second is more than the search for successes reads.
            self.minutes(idle_minutes)
            self.hang(300)
        self.minutes(6)
        self.assertEqual(self.kinds(), [])

    def night(self, seconds, declines_for=4):
        """The job is due only in the first half hour of a day. Its fifth run takes so long, and the others are short."""
        self.script("sleep 1")
        self.node.clock.set((self.node.clock.now() // DAY_S + 1) * DAY_S - 30)
        self.minutes(4)
        self.hang(seconds)
        self.minutes(declines_for)
        self.script("sleep 1")
        self.minutes(26 - declines_for)
        return self.kinds().count("running_too_long")

    def test_a_long_run_of_each_night_is_no_hang(self):
        self.guarded("sleep 1", schedule="0-29 0 * * *")
        self.assertEqual([self.night(290) for _ in range(4)], [1, 2, 2, 2])

        self.assertEqual(self.night(999999, declines_for=20), 3)

    def test_one_of_all_hosts(self):
        self.enterContext(Fleet(self.node)).add("web-1", "web-2")
        self.guarded("sleep 1", placement=ALL_HOSTS)
        self.minutes(3)
        self.script("[ $CHRONOS_NODE_ID = web-1 ] || sleep 999999")
        self.minutes()
        self.script(f"[ $CHRONOS_NODE_ID = web-1 ] || exit {IDLE}")
        self.minutes(5)
        self.assertEqual(self.kinds(), ["running_too_long"])
        self.assertIn("on web-2", self.events()[0]["error"])


class WarningsOfOtherKinds(Case):
    def setUp(self):
        super().setUp()
        self.notifier("chat", on=["warning"])

    def prints(self, text, file="report"):
        (self.folder / file).write_text(text)
        self.trigger("report")

    def report(self, **fields):
        self.node.create(name="report", schedule="@manually", command=f'cd {self.folder}; cat report "$CHRONOS_NODE_ID" 2>/dev/null || true', **fields)

    def warned(self):
        return [event["warning_kind"] for event in self.events()]

    def test_each_kind_has_its_own_daily_limit(self):
        self.report()
        for _ in range(3):
            self.prints(NOT_FOUND)
            self.prints(TRACEBACK)
        self.restart()
        self.assertEqual(self.warned(), ["missing_command", "traceback"])
        self.node.clock.set(self.node.clock.now() + DAY_S)
        self.prints(NOT_FOUND)
        self.assertEqual(self.warned().count("missing_command"), 2)
        self.assertEqual(self.node.request("DELETE", "/api/v1/jobs/report").status, 204)
        watched.Lines.check_store(self)

    def days(self, count, *texts):
        """Each day, the runs print these texts. Returns the number of messages of each day."""
        counts = []
        for _ in range(count):
            before = len(self.warned())
            self.node.clock.set(self.node.clock.now() + DAY_S)
            for text in texts:
                self.prints(text)
            counts.append(len(self.warned()) - before)
        return counts

    def test_a_warning_that_returns_each_day_is_sent_each_week(self):
        self.report()
        self.assertEqual(self.days(4, "fine\n", REFUSED, REFUSED), [1, 1, 0, 0])
        self.restart()
        self.assertEqual(self.days(6, "fine\n", REFUSED, REFUSED), [0, 0, 0, 0, 1, 0])

        self.assertEqual(self.days(1, "gzip: No space left on device\n"), [1])
        self.assertEqual(self.days(3, "fine\n", NOT_FOUND), [1, 1, 1])

    def test_a_second_guard_that_finds_work_each_day(self):
        self.node.create(name="report", schedule="@manually", observe_guards=True,
                         command=f"test -d {self.folder} && grep -q new {self.folder}/report && /bin/true")
        self.assertEqual(self.days(4, "new\n", "old\n"), [1, 1, 0, 0])
        self.assertEqual([one["warning_kind"] for one in self.api("GET", "/attention")["run_warnings"]], ["second_guard"])

    def test_two_hosts_with_two_kinds(self):
        self.enterContext(Fleet(self.node)).add("web-1", "web-2", "web-3")
        self.report(placement=ALL_HOSTS)
        (self.folder / "web-1").write_text(NOT_FOUND)
        (self.folder / "web-2").write_text(NOT_FOUND)
        self.prints(TRACEBACK, "web-3")
        self.trigger("report")
        self.node.clock.set(self.node.clock.now() + 2 * DAY_S)
        self.trigger("report")
        self.assertCountEqual(self.warned(), ["missing_command", "traceback"])


class LateFailures(Case):
    def outage_of_two_due_times(self, first, second, **fields):
        self.enterContext(Fleet(self.node)).add("web-1", "web-2")
        self.node.create(name="sync", schedule="40,42 0 * * *", command=self.script("true"), autonomous=True, placement=ALL_HOSTS, concurrency="allow",
                         timeout="1d", retry_policy={"max_attempts": 1}, **fields)
        self.minutes(4)
        self.node.stop()
        for script in first, second:
            self.script(script)
            self.minutes(2)
        self.node.start()

    def test_it_waits_ten_minutes_for_a_run_that_hangs(self):
        self.outage_of_two_due_times("[ $CHRONOS_NODE_ID = web-2 ]", "[ $CHRONOS_NODE_ID = web-2 ] && sleep 1800", disable_on_failure=3)
        self.minutes(5)
        self.restart()
        self.minutes(7)
        self.assertEqual(self.kinds(), ["failed"])
        self.minutes(30)
        self.assertEqual((self.kinds(), self.problems("count", "hosts")), (["failed"], [(2, ["web-1"])]))
        self.assertTrue(self.api("GET", "/jobs/sync")["enabled"], "the end of the run has counted its failure again")
        watched.Lines.check_store(self)

    def test_a_failure_that_has_healed_gives_one_message_of_each_kind(self):
        self.outage_of_two_due_times("[ $CHRONOS_NODE_ID = web-2 ]", "[ $CHRONOS_NODE_ID = web-1 ] || sleep 7200")
        self.minutes(12)
        told = self.kinds()
        self.minutes(130)
        self.assertIn(told, (["failed", "recovered"], ["recovered", "failed"]))
        self.assertEqual((self.kinds(), self.problems()), (told, []))


class Repetitions(Case):
    def test_a_host_that_misses_a_failed_run_is_only_missed(self):
        fleet = self.enterContext(Fleet(self.node))
        fleet.add("web-1", "web-2")
        self.job("sync", placement=ALL_HOSTS, rollout={"wait_for_absent": "2m"})
        fleet.agents["web-1"].stop()
        fleet.await_status("web-1", "lost")
        self.fails("web-2")
        self.trigger("sync")
        self.node.clock.step(10)
        self.assertEqual(self.kinds("sync"), ["failed"])
        self.minutes(10)
        self.assertEqual(self.kinds("sync"), ["failed", "missed"])
        self.assertIn((["web-1", "web-2"], "failing", 1), self.problems("hosts", "health", "count"))

        fleet.agents["web-1"].start()
        self.fails()
        self.api("POST", "/jobs/sync/retry")
        self.minutes(2)
        self.assertEqual((self.kinds("sync"), self.problems()), (["failed", "missed", "recovered"], []))

    def test_problems_that_come_and_go_repeat_a_lasting_failure_only_as_a_reminder(self):
        self.job("sync", before='[ "$CHRONOS_PARAM_WHO" = a ] || sleep 20;', params={"who": {"default": "a"}}, warn_after="10s")
        self.fails("wa", "wb")
        self.trigger("sync")
        for _ in range(3):
            self.fails("wa")
            self.trigger("sync", who="b")
            self.minutes(2)
            self.trigger("sync")
        self.assertEqual(self.kinds().count("failed"), 2)  # The second one is the first failure after a success.
        self.fails("wa")
        self.trigger("sync", who="b")
        self.minutes(2)
        before = self.kinds().count("failed")
        self.assertEqual((before, self.kinds()[-1]), (2, "running_too_long"))
        self.node.clock.step(3 * HOUR_S)
        self.assertEqual((self.kinds().count("failed"), self.kinds()[-1]), (3, "failed"))

    def test_a_mute_covers_both_thresholds_of_a_second_problem(self):
        for name, opens_before_message in (("later", False), ("earlier", True)):
            with self.subTest(name):
                self.job(name, params={"who": {"default": "a"}}, each=[{"who": "a"}, {"who": "b"}], schedule="@yearly",
                         notify_after_failures=3, notify_after="10m")
                self.fails("wa", "wb")
                for who in "aa" + "b" * opens_before_message + "a" + "b" * (not opens_before_message):
                    self.trigger(name, who=who)
                self.mute(20 * MINUTE_S, job=name)
                self.minutes(12)
                for who in "bb":
                    self.trigger(name, who=who)
                self.minutes(30)
                self.assertEqual([event["about"] for event in self.events() if event["job"] == name], ["who=a", "who=b"])


class SwitchedOffSteps(Case):
    def setUp(self):
        super().setUp()
        self.job("extract", before="sleep 10;", deadline="30s")
        self.job("publish", depends_on=["extract"])
        self.job("announce", depends_on=["publish"])

    def rounds(self, count):
        for _ in range(count):
            run = self.trigger("extract")
            self.minutes(2)
        return self.api("GET", f"/executions/{run}")["deadline"]["state"]

    def test_a_disabled_step_is_left_out(self):
        self.out("job", "disable", "publish")
        self.assertEqual((self.rounds(3), self.kinds(), self.problems()), ("met", [], []))

    def test_a_paused_step_is_left_out(self):
        self.out("job", "pause", "publish", "--for", "1h")
        self.assertEqual((self.rounds(3), self.kinds(), self.problems()), ("met", [], []))

    def test_the_other_steps_still_count(self):
        self.job("archive", before="sleep 60;", depends_on=["extract"])
        self.out("job", "disable", "publish")
        self.assertEqual(self.rounds(1), "missed")
        self.assertIn("deadline_missed", self.kinds())

    def test_a_step_that_is_switched_off_during_the_round_counts(self):
        for count, words in enumerate((["pause", "announce", "--for", "2m"], ["disable", "announce"]), 1):
            self.trigger("extract")
            self.out("job", *words)
            self.minutes(3)
            self.assertEqual(self.kinds("extract").count("deadline_missed"), count)

    def test_the_deadline_of_a_step_below_a_paused_one_counts(self):
        self.api("PATCH", "/jobs/announce", {"deadline": "30s"})
        self.out("job", "pause", "publish", "--for", "1h")
        self.rounds(1)
        self.assertEqual((self.kinds("extract"), self.kinds("announce")[-1]), ([], "deadline_missed"))


class PagerDuty(Case):
    def pager(self, inbox, **fields):
        webhook = {"url": f"{inbox.url}/pager", "form": "pagerduty", "routing_key": "R" * 32}
        return self.api("PUT", "/notifiers/pager", {"webhook": webhook, "group_wait": "0s", **fields})["on"]

    def test_recommended_has_only_events_that_are_resolved(self):
        inbox = self.enterContext(Inbox())
        self.assertEqual(self.pager(inbox, on=["recommended"]), self.pager(inbox))
        self.assertIn("early_warning", self.pager(inbox, on=["recommended", "early_warning"]))

    def test_hosts_that_return_resolve_their_alert(self):
        inbox = self.enterContext(Inbox())
        self.pager(inbox, on=["recommended"])
        fleet = self.enterContext(Fleet(self.node))
        fleet.add("web-1")
        fleet.agents["web-1"].kill9()
        self.minutes(10)
        self.assertEqual([notice.event for notice in inbox.open_alerts("pager")], ["hosts_lost"])
        fleet.agents["web-1"].start()
        self.minutes(10)
        self.assertEqual(inbox.open_alerts("pager"), [])

    def test_the_severity_comes_from_the_event(self):
        inbox = self.enterContext(Inbox())
        self.pager(inbox)
        self.job("sync", before="sleep 20;", warn_after="10s")
        self.fails("sync")
        self.trigger("sync")
        self.minutes(2)
        payloads = [notice.details["payload"] for notice in inbox.accepted]
        self.assertEqual([(one["class"], one["severity"]) for one in payloads], [("running_too_long", "warning"), ("failed", "error")])
        self.assertNotIn("severity", json.dumps(payloads[0]["custom_details"]))


if __name__ == "__main__":
    unittest.main()
