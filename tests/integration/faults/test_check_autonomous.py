# ctest: tier=ci
"""check_autonomous.py accepts a good history, and finds each planted violation."""
import unittest

from check_autonomous import judge
from check_hosts import KILLS, MISLEADS, ROLLS_BACK, SILENCES
from support.harness import rfc3339
from hosts_history import DUE, History


class Autonomous(History):
    """On the host a; without `is_all` it may move to b."""

    def __init__(self, is_all=True):
        super().__init__(hosts=("a",), is_all=is_all)
        self.job["ends_at"] = rfc3339(DUE + 9)
        self.ranges = {"a": [], "b": []}

    def reported(self, status="success", host="a"):
        self.ranges[host].append({"first": rfc3339(DUE), "last": rfc3339(DUE), "status": status, "reason": None})
        return self

    def with_wrong_clock(self, host, begin, offset_s):
        self.fault(host, begin, begin + 1, MISLEADS).faults[-1]["offset_s"] = offset_s
        return self

    def kinds(self, check=judge):
        return super().kinds(lambda history: check({**history, "hosts": ["a", "b"], "ranges": {"j": self.ranges}}))


def twice():
    return Autonomous().ran("a", 0, 1).trace("a", 20, 21).reported()


class Checks(unittest.TestCase):
    def test_either_decider_may_have_the_result(self):
        self.assertEqual(Autonomous().ran("a", 0, 1).kinds(), [])
        self.assertEqual(Autonomous().trace("a", 0, 1).reported().kinds(), [])
        self.assertEqual(Autonomous(is_all=False).ran("b", 0, 1, 1).reported("failed", "b").kinds(), [])

    def test_a_due_time_runs_once(self):
        self.assertEqual(twice().kinds(), ["twice"])
        self.assertEqual(twice().fault("a", 0, 30, KILLS).kinds(), ["twice"])
        self.assertEqual(twice().fault("a", 0, 30, ROLLS_BACK).kinds(), [])
        self.assertEqual(Autonomous(is_all=False).ran("a", 0, 1).trace("b", 2, 3).kinds(), ["twice"])

    def test_a_wrong_clock_excuses_only_the_times_that_it_passed_on_its_host(self):
        self.assertEqual(twice().with_wrong_clock("a", -60, 90).kinds(), [])
        self.assertEqual(twice().with_wrong_clock("a", -60, 3).kinds(), ["twice"])
        self.assertEqual(twice().with_wrong_clock("b", -60, 90).kinds(), ["twice"])
        self.assertEqual(Autonomous().ran("a", -30, -29).kinds(), ["early"])

    def test_a_due_time_has_a_result(self):
        self.assertEqual(Autonomous().kinds(), ["due time"])
        self.assertEqual(Autonomous().trace("a", 0, 1).kinds(), ["due time"])
        self.assertEqual(Autonomous().result("a", "pending", "not_reported").kinds(), ["open"])

    def test_runs_and_ranges_agree_with_the_commands(self):
        self.assertEqual(Autonomous().reported().kinds(), ["false success"])
        self.assertEqual(Autonomous().trace("a", 0, 1, 1).result("a").reported("failed").kinds(), ["false success"])
        self.assertEqual(Autonomous().trace("a", 0, 1).reported("failed").kinds(), ["false reason"])
        self.assertEqual(Autonomous().reported("skipped").kinds(), ["false reason"])
        self.assertEqual(Autonomous().reported("lost").kinds(), ["false reason"])
        self.assertEqual(Autonomous().reported("lost").fault("a", 0, 1, KILLS).kinds(), [])

    def test_only_a_silent_host_that_did_not_run_stays_not_reported(self):
        def unreported():
            return Autonomous().result("a", "skipped", "not_reported")
        self.assertEqual(unreported().fault("a", -1, 40, SILENCES).kinds(), [])
        self.assertEqual(unreported().kinds(), ["false reason"])
        self.assertEqual(unreported().fault("a", -1, 40, SILENCES).trace("a", 0, 1).kinds(), ["false reason"])

    def test_only_a_silent_host_misses_a_due_time(self):
        self.assertEqual(Autonomous().result("a", "skipped", "missed").fault("a", -1, 40, SILENCES).kinds(), [])
        self.assertEqual(Autonomous().result("a", "skipped", "missed").kinds(), ["false reason"])


if __name__ == "__main__":
    unittest.main()
