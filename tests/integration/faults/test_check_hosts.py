# ctest: tier=ci
"""check_hosts.py accepts a good history, and finds each planted violation."""
import unittest

from check_hosts import DELAYS, FILLS, FREEZES, KILLS, SILENCES, judge_restore
from support.harness import rfc3339
from hosts_history import DUE, History


def two_ran(**more):
    return History(**more).ran("a", 0, 1).ran("b", 0, 1)


def all_ran(**more):
    return two_ran(**more).ran("c", 1.1, 2)


def moved(first_last):
    return History(is_all=False).trace("a", 0, first_last, None).trace("b", 40, 50, attempt=2).result("b")


class Checks(unittest.TestCase):
    def finds(self, history, *kinds):
        self.assertEqual(history.kinds(), sorted(kinds))

    def test_each_due_time_has_one_run_with_all_hosts(self):
        self.finds(all_ran())
        self.finds(two_ran(), "hosts")
        longer, doubled = all_ran(), all_ran()
        longer.job["ends_at"] = rfc3339(DUE + 15)
        self.finds(longer, "due time")
        doubled.runs.append(doubled.run)
        self.finds(doubled, "due time")

    def test_commands_belong_to_a_run(self):
        self.finds(all_ran().trace("a", 5, 6, execution="other"), "stray")
        self.finds(two_ran(hosts=["a", "b"]).trace("c", 0, 1), "stray")
        self.finds(two_ran().ran("c", -8, -7), "early")

    def test_an_attempt_starts_once(self):
        self.finds(all_ran().trace("a", 5, 6).fault("a", 0, 5, SILENCES, KILLS), "twice")

    def test_only_a_failure_is_repeated_on_its_host(self):
        self.finds(all_ran(attempts=2).trace("a", 5, 6, attempt=2).fault("a", 0, 5, SILENCES, KILLS), "repeated")
        for attempts, kinds in ((2, ()), (1, ("repeated",))):
            self.finds(two_ran(attempts=attempts).trace("c", 0, 1, 1).trace("c", 2, 3, attempt=2).result("c"), *kinds)

    def test_a_success_was_done(self):
        self.finds(two_ran().result("c"), "false success")
        self.finds(two_ran().result("c").trace("c", 0, 1, None), "false success")
        hidden = two_ran().ran("c", 0, 1, 1)
        hidden.run["status"] = "success"
        self.finds(hidden, "false success")

    def test_reasons_are_true(self):
        for status, reason, error, effect in (("skipped", "host_absent", None, SILENCES), ("lost", "host_lost", None, KILLS),
                                              ("failed", None, "No space left on device", FILLS)):
            with self.subTest(status):
                history = two_ran().result("c", status, reason, error).fault("a", -1, 1, effect).fault("c", -99, -90, effect)
                self.finds(history.fault(None, -1, 1, DELAYS), "false reason")
                self.finds(history.fault("c", -1, 1, effect))
        self.finds(two_ran().result("c", "skipped", "host_absent").fault("c", -1, 1, SILENCES).trace("c", 0, 1), "false reason")
        self.finds(two_ran().result("c", "failed").trace("c", 0, 1), "false reason")
        self.finds(two_ran(concurrency="forbid").result("c", "skipped", "overlap"), "false reason")
        self.finds(two_ran(at_once=2, stop_after=1).result("c", "skipped", "rollout_stopped"), "false reason")

    def test_the_clock_of_a_host_does_not_count(self):
        for offset_s, kinds in ((0, ()), (-90, ("times",)), (3600, ("times",))):
            history = all_ran()
            history.run["host_runs"][0]["started_at"] = rfc3339(DUE + offset_s)
            self.finds(history, *kinds)

    def test_nothing_stays_open(self):
        self.finds(two_ran().result("c", "unknown"), "open")
        self.finds(History(is_all=False).result("a", "running"), "open")

    def test_at_once(self):
        self.finds(all_ran(at_once="50%"))
        self.finds(two_ran(at_once="50%").ran("c", 0.9, 2), "at_once")

    def test_stop_after(self):
        def failed(**rollout):
            return History(**rollout).ran("a", 0, 1).ran("b", 2, 3, 1)
        self.finds(failed(at_once=1, stop_after=1).result("c", "skipped", "rollout_stopped"))
        self.finds(failed(at_once=1, stop_after=1).ran("c", 4, 5), "stop_after")
        self.finds(failed(at_once=1, stop_after=2).ran("c", 4, 5))
        self.finds(History(at_once=2, stop_after=1).ran("a", 0, 1, 1).ran("b", 0, 3).ran("c", 2, 4), "stop_after")

    def test_first(self):
        self.finds(all_ran(first=2))
        self.finds(all_ran(first=1), "first")
        self.finds(History(first=1).ran("a", 0, 1, 1).ran("b", 2, 3).ran("c", 2, 3), "first")
        for exit_code, kinds in ((1, ()), (0, ("false reason",))):
            history = History(first=2).ran("a", 0, 1).ran("b", 0, 1, exit_code)
            self.finds(history.result("c", "skipped", "rollout_stopped"), *kinds)

    def test_spread(self):
        for last_begin, kinds in ((5, ()), (1, ("spread",)), (12, ("spread",))):
            self.finds(two_ran(spread="6s").ran("c", last_begin, 13), *kinds)

    def test_a_restore_repeats_no_due_time(self):
        self.assertEqual(all_ran().kinds(judge_restore), [])
        self.assertEqual(all_ran().trace("a", 5, 6, execution="restored").kinds(judge_restore), ["twice"])
        self.assertEqual(History(is_all=False).result("a", "running").kinds(judge_restore), ["open"])

    def test_a_movable_run_is_on_one_host_at_a_time(self):
        self.finds(moved(10).fault("a", 5, 60, SILENCES))
        self.finds(moved(10).fault(None, 5, 60, DELAYS), "repeated")
        self.finds(moved(41).fault("a", 5, 60, SILENCES), "at the same time")
        self.finds(moved(45.1).fault("a", 5, 45, SILENCES, FREEZES))
        self.finds(moved(49).fault("a", 5, 45, SILENCES, FREEZES), "at the same time")

    def test_by_default_a_loss_uses_up_an_attempt(self):
        for attempts, kinds in (1, ("repeated",)), (2, ()):
            history = moved(10).fault("a", 5, 60, SILENCES)
            history.job |= {"on_node_loss": "retry_policy", "retry_policy": {"max_attempts": attempts}}
            self.finds(history, *kinds)

    def test_forbid(self):
        history = History(is_all=False, concurrency="forbid").ran("a", 0, 5).trace("b", 4, 6, execution="next")
        self.finds(history, "overlap", "stray")


if __name__ == "__main__":
    unittest.main()
