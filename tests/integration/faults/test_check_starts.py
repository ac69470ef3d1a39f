# ctest: tier=ci
"""Tests the check of repeated starts."""
import unittest

from check_starts import CUTOFF_S, LOSSES, judge

REPEATED = ((1, "begin", 100), (2, "begin", 130))


def verdict_of(traces, *events, node="one", job="long"):
    """Traces are (attempt, what, at) on the node "one", and events are (what, begin, end) on `node`."""
    return judge({"effects": [{"job": job, "execution": "run", "node": "one", "attempt": attempt, "what": what, "at": at}
                              for attempt, what, at in traces],
                  "events": [{"node": node, "what": what, "begin": begin, "end": end} for what, begin, end in events]})


class Starts(unittest.TestCase):
    def test_an_outage_within_failover_after_is_no_cause(self):
        traces = (*REPEATED, (2, "end", 160))
        self.assertTrue(verdict_of(traces, ("silence", 101, 101 + CUTOFF_S), job="patient").lines())
        self.assertFalse(verdict_of(traces, ("silence", 101, 125), job="patient").lines())

    def test_a_restart_is_no_cause(self):
        restart = (("daemon killed", 101, 101), ("start", 102, 102), ("silence", 101, 103))
        self.assertTrue(verdict_of(REPEATED, *restart).lines())
        self.assertEqual(verdict_of(((1, "begin", 100), (1, "end", 112)), *restart).counts, {"survived a restart": 1})

    def test_a_cause_must_hit_the_attempt(self):
        for what in (*LOSSES, "silence"):
            with self.subTest(what):
                self.assertFalse(verdict_of(REPEATED, (what, 105, 105 + CUTOFF_S)).lines())
                self.assertTrue(verdict_of(REPEATED, (what, 105, 105 + CUTOFF_S), node="two").lines())
                self.assertTrue(verdict_of(REPEATED, (what, 80, 99), (what, 131, 150)).lines())

    def test_a_power_cut_loses_only_an_unreported_result(self):
        ended = (*REPEATED, (1, "end", 110))
        self.assertFalse(verdict_of(ended, ("power cut", 111, 111)).lines())
        self.assertTrue(verdict_of(ended, ("power cut", 114, 114)).lines())
        self.assertFalse(verdict_of(ended, ("power cut", 114, 114), ("silence", 110, 113)).lines())

    def test_a_failure_is_retried(self):
        self.assertFalse(verdict_of((*REPEATED, (1, "failure", 101))).lines())


if __name__ == "__main__":
    unittest.main()
