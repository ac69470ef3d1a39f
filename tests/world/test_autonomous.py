"""Autonomous jobs while the node is away: the agent decides, and the history is right afterwards."""
import unittest

from world import START, Fleet, Node, listens

from harness import TestCase, instant, wait_for
from laws.clock import MINUTE_S


def outage(concurrency, command_s):
    """A job of each minute; the node is down from 00:37:30 to 00:42:30. Returns the runs until 00:44:30, and the starts on the host."""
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
        return sorted(node.executions("job"), key=lambda run: run["scheduled_time"]), [minute(time) for time in starts.read_text().split()]


def minute(time):
    return round(instant(time) - START) // MINUTE_S


class Outage(TestCase):
    def check(self, concurrency, statuses, started):
        runs, starts = outage(concurrency, command_s=90)
        self.assertEqual([(minute(run["scheduled_time"]), run["status"]) for run in runs], list(enumerate(statuses, 1)))
        self.assertEqual(starts, started)

    def test_allow(self):
        self.check("allow", ["success"] * 9, list(range(1, 10)))

    def test_forbid(self):
        self.check("forbid", ["success", "skipped"] * 4 + ["success"], [1, 3, 5, 7, 9])

    def test_replace(self):
        self.check("replace", ["cancelled"] * 8 + ["success"], list(range(1, 10)))

    def test_the_same_seed_gives_the_same_ids_and_times(self):
        self.assertEqual(outage("forbid", command_s=70), outage("forbid", command_s=70))


if __name__ == "__main__":
    unittest.main()
