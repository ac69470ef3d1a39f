# ctest: tier=ci once release
"""What users see after a restore: dropped due times, rounds, backfills and event streams."""
import os
import pty
import select
import shlex
import signal
import subprocess
import unittest

from support.harness import BUILD, DEADLINE_S, Node, TestCase, instant, rfc3339, wait_for
from support.members import QUIET, free_port

from support.laws.clock import DAY_S, HOUR_S, MONDAY, at
from support.laws.stage import Stage
from support.cases.events import Listener, is_job
from support.cases.restored import RestoreCase

HOURLY = "0 * * * *"
CTL = BUILD / "bin" / "chronosctl"


class DueTimes(RestoreCase):
    def test_each_dropped_time_has_the_reason(self):
        self.job("hourly", schedule=HOURLY, missed_run_policy="execute_all")
        self.job("ignoring", schedule=HOURLY, missed_run_policy="ignore")
        self.job("interval", schedule="@every 1h", start_at=rfc3339(at(MONDAY, 1)))
        self.job("later", schedule="0 9 * * *")
        self.restore(self.stage.snapshot(), at(MONDAY, 5) + 30)  # the last time is within misfire_threshold
        self.assertEqual(self.started(), [])
        for name in ("hourly", "ignoring", "interval"):
            self.assertEqual((self.missed(name), self.health(name)), ([(at(MONDAY, 1), 5, "restored")], "missed"))
        self.assertEqual((self.missed("later"), self.health("later")), ([], "ok"))
        answer = self.explain("hourly", at(MONDAY, 3))
        self.assertEqual((answer["result"], answer["reason"]), ("dropped", "restored"))
        self.assertRegex(answer["detail"], "old cluster may have .* taken at 2035-01-01 00:35.* restored at 2035-01-01 05:00:3")
        self.assertRegex(self.stage.ctl("job", "missed", "hourly").stdout, " 5 +restored ")
        self.go_to(at(MONDAY, 6))
        self.assertCountEqual(self.started(), ["hourly", "ignoring", "interval"])
        self.assertEqual(self.health("hourly"), "ok")

    def test_pauses_and_calendars_keep_their_reasons(self):
        self.api("PUT", "/calendars/tuesday", {"days": ["2035-01-02"]})
        self.job("a", schedule="0 12 * * *", exclude=["tuesday"])
        self.api("POST", "/pauses", {"jobs": ["a"], "from": rfc3339(MONDAY + 3 * DAY_S), "until": rfc3339(MONDAY + 4 * DAY_S)})
        self.restore(self.stage.snapshot(), MONDAY + 5 * DAY_S)
        reasons = ["restored", "calendar", "restored", "paused", "restored"]
        self.assertEqual(self.missed("a"), [(at(MONDAY + day * DAY_S, 12), 1, reason) for day, reason in enumerate(reasons)])

    def test_a_single_time_needs_attention_and_can_be_triggered(self):
        names = ("disable", "delete", "delete_on_success")
        for name in names:
            self.job(name, schedule=f"@at {rfc3339(at(MONDAY, 2))}", after_last=name)
        self.restore(self.stage.snapshot(), at(MONDAY, 3))
        for name in names:
            job = self.stage.get(f"/jobs/{name}")
            self.assertEqual((job["enabled"], job["disabled_reason"], job["health"]["state"]), (False, "ended", "missed"))
        self.assertCountEqual(self.stage.ctl("status", "-o", "name").stdout.split(), names)
        for name in names:
            self.trigger(name)
        self.assertEqual((self.started(), self.health("disable")), (list(names), "ok"))

    def test_times_that_waited_for_catch_up(self):
        self.job("a", schedule=HOURLY, missed_run_policy="execute_all", concurrency="queue_all", disable_on_failure=2)
        self.commands.hold("a")
        self.go_to(at(MONDAY, 3, 30))
        snapshot = self.stage.snapshot()
        self.commands.release("a")
        self.restore(snapshot, at(MONDAY, 4, 30))
        self.assertEqual(self.ends("a"), [("lost", "restored")] * 3)
        for hour in (1, 2, 3, 4):
            answer = self.explain("a", at(MONDAY, hour))
            self.assertEqual(answer["reason"], "restored")
            self.assertRegex(answer["detail"], "taken at 2035-01-01 03:30.* restored at 2035-01-01 04:30")
        self.assertTrue(self.stage.get("/jobs/a")["enabled"])

    def test_a_second_restore(self):
        self.job("a", schedule=HOURLY, missed_run_policy="execute_all", concurrency="queue_all")
        self.restore(self.stage.snapshot(), at(MONDAY, 2, 30))
        # The restore has written this one before any decision.
        early = self.stage.folder / "early"
        early.write_bytes(min((self.stage.node.data_dir / "snapshots").iterdir(), key=lambda file: -file.stat().st_mtime_ns).read_bytes())
        self.restore(early, at(MONDAY, 4, 30))
        self.assertEqual(sum(count for _, count, reason in self.missed("a") if reason == "restored"), 4)
        self.assertIn("restored at 2035-01-01 02:30", self.explain("a", at(MONDAY, 2))["detail"])
        self.assertIn("restored at 2035-01-01 04:30", self.explain("a", at(MONDAY, 3))["detail"])
        self.restore(self.stage.snapshot(), at(MONDAY, 6, 30), "--restore-catch-up")
        self.assertEqual([attempt.time for attempt in self.commands.attempts()], [at(MONDAY, 5), at(MONDAY, 6)])

    def test_a_restore_under_a_wrong_clock_drops_no_future_times(self):
        self.job("a", schedule=HOURLY)
        self.restore(self.stage.snapshot(), MONDAY + 300 * DAY_S + HOUR_S / 2)
        self.stage.clock.set(at(MONDAY, 2, 30))
        wait_for(lambda: instant(self.stage.get("/jobs/a")["next_run"]) == at(MONDAY, 3), "the schedule to follow the clock")
        wait_for(lambda: "the wall clock was set back" in self.stage.node.log(), "the end of the correction")
        self.stage.clock.move_to(at(MONDAY, 3))
        wait_for(lambda: self.commands.attempts("a"), "a run")

    def test_notifiers_hear_only_of_the_restore_and_of_later_troubles(self):
        self.api("PUT", "/notifiers/pager", self.inbox.notifier("pager", form="pagerduty"))
        self.job("a", schedule=HOURLY)
        self.job("b", schedule=HOURLY)
        self.job("child", "a")
        self.restore(self.stage.snapshot(), at(MONDAY, 2, 30))
        self.assertEqual([self.health(name) for name in ("a", "b", "child")], ["missed", "missed", "blocked"])
        self.fail_once("b")
        wait_for(lambda: len(self.inbox.accepted) > 1 and not self.stage.is_sending("pager"), "two messages")
        self.assertCountEqual([notice.job.partition(" of ")[0] for notice in self.inbox.accepted], ["the restore", "b"])


class Rounds(RestoreCase):
    def test_dependents_of_a_lost_run_are_skipped_until_a_repair(self):
        self.job("top")
        self.job("next", "top")
        self.job("cleanup", depends_on=[{"job": "top", "on": "any"}])
        self.commands.hold("top")
        self.trigger("top")
        snapshot = self.stage.snapshot()
        self.restore(snapshot, at(MONDAY, 1))
        self.commands.release("top")
        self.assertEqual([self.ends(name) for name in ("top", "next", "cleanup")],
                         [[("lost", "restored")], [("skipped", "parent")], [("skipped", "restored")]])
        self.assertEqual([self.health(name) for name in ("top", "next", "cleanup")], ["failing", "blocked", "missed"])
        self.trigger("top")
        self.assertEqual([self.health(name) for name in ("top", "next", "cleanup")], ["ok"] * 3)


class Backfills(RestoreCase):
    def begin(self, first, last):
        self.job("a", schedule="0 12 * * *")
        self.commands.hold("a")
        self.then("POST", "/jobs/a/backfill", {"from": rfc3339(first), "to": rfc3339(last), "dependents": False})
        wait_for(self.commands.waiting, "the first run")

    def test_it_is_listed_as_ended_and_can_be_continued(self):
        days = [at(MONDAY - back * DAY_S, 12) for back in (3, 2, 1)]
        self.begin(days[0], days[2])
        self.restore(self.stage.snapshot(), at(MONDAY, 1))
        self.release("a")
        self.restore(self.stage.snapshot(), at(MONDAY, 2))
        (backfill,) = self.stage.get("/jobs/a/backfills")["backfills"]
        stopped = backfill["stopped"]
        self.assertEqual((stopped["reason"], instant(stopped["continue_from"]), backfill["active"]), ("restored", days[0], 0))
        self.assertEqual(self.started(), ["a"])
        listing = self.stage.ctl("job", "backfill", "a")
        self.assertIn("ended by a restore", listing.stdout)
        self.assertIn("--no-dependents", listing.stderr)
        self.assertEqual(self.stage.ctl(*shlex.split(listing.stderr.split("continue: chronosctl")[1].splitlines()[0])).returncode, 0)
        wait_for(lambda: not self.stage.get("/jobs/a/backfills")["backfills"], "the new backfill to replace the old one, and to end")
        self.assertEqual([attempt.time for attempt in self.commands.attempts()], [days[0], *days])

    def test_one_whose_last_run_is_lost_stays_until_it_is_deleted(self):
        self.begin(at(MONDAY - DAY_S, 12), MONDAY)
        self.restore(self.stage.snapshot(), at(MONDAY, 1))
        (backfill,) = self.stage.get("/jobs/a/backfills")["backfills"]
        self.api("DELETE", f"/jobs/a/backfills/{backfill['id']}")
        self.assertEqual(self.stage.get("/jobs/a/backfills")["backfills"], [])


class Listeners(TestCase):
    def setUp(self):
        self.stage = Stage(3)
        self.addCleanup(self.stage.close)
        self.stage.start()

    def write(self, name, count=1):
        """The id of the last event."""
        with Listener(self.stage.node) as listener:
            for i in range(count):
                self.stage.api("POST", "/jobs", {**QUIET, "name": f"{name}-{i}"})
            return listener.until(is_job(f"{name}-{count - 1}"))[-1][0]

    def first_topic(self, node, last):
        with Listener(node, "?topic=job", last) as listener:
            return listener.read()["topic"]

    def test_ids_of_the_old_cluster_get_reset(self):
        snapshot = self.stage.snapshot()
        below, above = self.write("few", 20), self.write("many", 100)
        self.assertRegex(below, r"^\d+-\d+$")  # as in released versions
        for _ in range(2):  # the second time, the old cluster is a restored one too
            self.stage.restore(self.stage.snapshot() if "@" in below else snapshot)
            own = self.write(f"new{len(below)}", 30)
            later = self.write(f"later{len(below)}")
            for node in self.stage.cluster.nodes:
                self.stage.get("/jobs?limit=1", node)
                self.assertEqual([self.first_topic(node, last) for last in (below, above, own)], ["reset", "reset", "job"])
            below, above = own, "9" + later


class Chronosctl(TestCase):
    def test_top_wait_and_follow(self):
        with Node(environment={"CHRONOS_SERVER_HTTP_ADDRESS": f"127.0.0.1:{free_port('127.0.0.1')}"}) as node:
            words = [CTL, "--server", f"127.0.0.1:{node.port}"]
            node.create(name="long", schedule="@manually", command="echo begun; sleep 100")
            waiting = self.begin(*words, "job", "trigger", "long", "--wait")
            (run,) = wait_for(lambda: [run for run in node.executions() if run["status"] == "running"], "the run")
            following = self.begin(*words, "execution", "output", run["id"], "--follow")
            self.assertEqual(following.stdout.readline(), "begun\n")
            terminal, other_end = pty.openpty()
            self.addCleanup(os.close, terminal)
            self.begin(*words, "top", stdin=other_end, stdout=other_end)
            os.close(other_end)
            self.await_screen(terminal, b"Cluster:")
            node.arguments = ["--restore-snapshot", node.post("/api/v1/cluster/snapshots").json["file"]]
            for client in (waiting, following):  # they end with an error if they find no server, as in any outage
                client.send_signal(signal.SIGSTOP)
            node.kill9()
            node.start()
            for client in (waiting, following):
                client.send_signal(signal.SIGCONT)
            self.assertIn("Lost: the cluster was restored from a backup", waiting.communicate(timeout=DEADLINE_S)[0])
            following.wait(DEADLINE_S)
            node.create(name="after-the-restore", schedule="@manually", command="false")
            node.trigger("after-the-restore")
            self.await_screen(terminal, b"after-the-restore")

    def begin(self, *words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE):
        process = subprocess.Popen(words, stdin=stdin, stdout=stdout, stderr=subprocess.STDOUT, text=True, env={"TERM": "xterm"})
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def await_screen(self, terminal, text):
        shown = bytearray()

        def is_shown():
            if select.select([terminal], [], [], 0.1)[0]:
                shown.extend(os.read(terminal, 65536))
            return text in shown
        wait_for(is_shown, f"top to show {text}")


if __name__ == "__main__":
    unittest.main()
