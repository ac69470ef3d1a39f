# ctest: tier=ci once
"""New time zone data takes effect without a restart: at once after SIGHUP, otherwise within a minute."""
import os
import signal
import struct
import unittest
from datetime import datetime, timedelta, timezone

from support.clock import Clock
from support.findings import in_need
from support.harness import Node, TestCase, wait_for


def zone_file(hours):
    """TZif version 2 without transitions: a fixed number of hours ahead of UTC."""
    header = b"TZif2" + bytes(15) + struct.pack(">6L", 0, 0, 0, 0, 1, 4)
    block = struct.pack(">lBB", hours * 3600, 0, 0) + b"XXX\0"
    return (header + block) * 2 + f"\nXXX{-hours}\n".encode()


class TimezonesTest(TestCase):
    def setUp(self):
        self.clock = self.enterContext(Clock())
        self.node = Node(clock=self.clock)
        self.addCleanup(self.node.close)
        self.zones = self.node.work / "zones"
        (self.zones / "Test").mkdir(parents=True)
        self.node.environment = {"TZDIR": str(self.zones)}
        # Under each rule this is far from the fixed time below, so that no change reaches it.
        self.hour = (datetime.now(timezone.utc) + timedelta(hours=12)).hour

    def install(self, content, name="Test/City"):
        """Replaces the file by renaming, as packages do."""
        path = self.zones / name
        fresh = path.with_suffix(".new")
        fresh.write_bytes(content)
        os.rename(fresh, path)

    def next_hour(self, job):
        return datetime.fromisoformat(self.node.get(f"/api/v1/jobs/{job}").json["next_run"].replace("Z", "+00:00")).hour

    def expect_hour(self, hours_ahead):
        hour = (self.hour - hours_ahead) % 24
        wait_for(lambda: self.next_hour("daily") == hour, "the next run by the new rules")

    def test_new_rules(self):
        self.install(zone_file(1))
        self.node.start()
        self.node.create(name="daily", schedule=f"0 {self.hour} * * *", timezone="Test/City", command="true")
        self.expect_hour(1)
        self.install(zone_file(2))
        self.node.process.send_signal(signal.SIGHUP)
        self.expect_hour(2)
        self.assertIn('timezone=Test/City', self.node.log())
        self.install(b"TZif2 and no more")
        self.node.process.send_signal(signal.SIGHUP)
        wait_for(lambda: "its old rules stay in use" in self.node.log(), "the log to name the damaged file")
        self.expect_hour(2)
        self.install(zone_file(3))
        self.clock.step(60)  # the node reads the files once a minute, without a signal
        self.expect_hour(3)
        self.assertEqual(self.node.stop(), 0)

    def test_an_old_name_without_a_file(self):
        self.install(zone_file(1))
        self.install(b"Z Test/City 1 - XXX\nL Test/City US/Old\n", "tzdata.zi")
        self.node.start()
        self.node.create(name="daily", schedule=f"0 {self.hour} * * *", timezone="US/Old", command="true")
        self.expect_hour(1)
        self.install(zone_file(2))
        self.node.process.send_signal(signal.SIGHUP)
        self.expect_hour(2)

    def test_a_zone_that_was_missing(self):
        self.install(zone_file(0), "UTC")
        self.install(zone_file(1))
        self.node.start()
        self.node.create(name="often", schedule="* * * * * *", timezone="Test/City", enabled=False,
                         command=f"touch {self.node.work}/ran")
        self.assertEqual(self.node.stop(), 0)
        (self.zones / "Test/City").unlink()
        self.node.start()
        self.assertEqual(self.node.post("/api/v1/jobs/often/enable").status, 200)
        self.assertIn("Test/City", self.node.get("/api/v1/jobs/often").json["held"])
        wait_for(lambda: [item["kind"] for item in in_need(self.node)] == ["held"],
                 "the job to need attention")
        self.assertRegex(self.node.log(), "job is held.*job=often.*Test/City")
        self.node.process.send_signal(signal.SIGHUP)
        wait_for(lambda: "log reopened" in self.node.log(), "the signal to be taken")
        self.assertEqual(self.node.executions("often"), [])
        self.install(zone_file(1))
        self.node.process.send_signal(signal.SIGHUP)
        # Does not use the API, because each request could wake the leader.
        wait_for((self.node.work / "ran").exists, "a run of the job that was held")
        self.assertNotIn("held", self.node.get("/api/v1/jobs/often").json)
        self.assertIn("job is scheduled again", self.node.log())
        self.assertEqual(self.node.stop(), 0)


if __name__ == "__main__":
    unittest.main()
