# ctest: tier=ci
"""A command has no time limit, so a run that hangs must reach a person, and so must whatever waits for it."""
import pathlib
import shlex
import tempfile
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.laws.inbox import Inbox
from support.world_cases.commands import PLACES

MINUTE_S, HOUR_S, DAY_S = 60, 3600, 86400
HANGS = f"sleep {30 * DAY_S}"
AT_ONE = "0 1 * * *"  # 25 minutes after the start of the world


class Case(CtlCase):
    config = ""

    def new_node(self):
        return Node(listens() + self.config)

    def setUp(self):
        super().setUp()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.fleet = self.enterContext(Fleet(self.node))
        self.inbox = self.enterContext(Inbox())
        self.assertEqual(self.node.request("PUT", "/api/v1/notifiers/chat", self.inbox.notifier("chat")).status, 201)
        self.step = self.node.clock.step

    def create(self, name, **fields):
        document = {"name": name, "schedule": "@manually", "command": HANGS, **fields}
        return self.node.create(**{key: value for key, value in document.items() if value is not None})

    def start(self, name, **fields):
        self.create(name, **fields)
        return self.node.trigger(name)["id"]

    def alerts(self):
        return [notice for notice in self.inbox.accepted if notice.event == "running_too_long"]

    def told(self):
        return sorted(notice.job for notice in self.alerts())

    def statuses(self, name):
        return [run["status"] for run in self.node.executions(name)]


class Defaults(Case):
    WEBHOOK = {"command": None, "webhook": {"url": "http://127.0.0.1:1/"}}

    def test_only_a_process_has_no_limit(self):
        reboots = {"placement": {"hosts": ["web-*"], "all": True}, "rollout": {"at_once": 1, "reboots": True}}
        for name, (fields, timeout) in {"command": ({}, "never"), "argv": ({"command": None, "executor": "shell", "config": {"argv": ["true"]}}, "never"),
                                        "webhook": (self.WEBHOOK, "1h"), "patient": ({**self.WEBHOOK, "timeout": "never"}, "never"),
                                        "unit": ({"command": None, "unit": "backup.service", "placement": {"hosts": ["web-*"]}}, "never"),
                                        "reboots": (reboots, "1h")}.items():
            self.assertEqual(self.create(name, **fields)["timeout"], timeout, name)
        self.assertEqual(self.node.patch("/api/v1/jobs/reboots", {"timeout": "never"}).status, 422)

    def test_a_notifier_keeps_its_limit(self):
        self.node.request("PUT", "/api/v1/notifiers/mail", {"command": HANGS})
        run = self.node.post("/api/v1/notifiers/mail/test", {}).json["id"]
        self.step(2 * MINUTE_S)
        self.assertIn("timed out", self.node.get(f"/api/v1/runs/{run}").json["error"])

    def test_a_command_that_becomes_a_webhook_gets_a_limit(self):
        self.create("job")
        self.assertEqual(self.node.patch("/api/v1/jobs/job", {"webhook": self.WEBHOOK["webhook"]}).json["timeout"], "1h")

    def test_a_long_backup_ends_by_itself_on_each_placement(self):
        self.fleet.add("web-1")
        for name, place in PLACES.items():
            self.create(name, schedule=AT_ONE, command=f"sleep {80 * MINUTE_S}", **place)
        self.step(2 * HOUR_S)
        self.assertEqual({name: self.statuses(name) for name in PLACES}, dict.fromkeys(PLACES, ["success"]))
        self.assertEqual(self.inbox.accepted, [])


class ConfiguredLimit(Case):
    config = "scheduler: {execution_timeout: 10m}\n"

    def test_it_applies_unless_the_job_says_never(self):
        self.start("limited", retry_policy={"max_attempts": 1})
        self.start("unlimited", timeout="never")
        self.step(20 * MINUTE_S)
        self.assertEqual((self.statuses("limited"), self.statuses("unlimited")), (["timeout"], ["running"]))


class Hangs(Case):
    def test_a_hanging_run_reaches_a_person(self):
        """Each is the first run of its job, and no later due time comes."""
        self.fleet.add("web-1")
        kinds = {**PLACES, "allow": {"concurrency": "allow"}, "queue": {"concurrency": "queue"},
                 "step": {"schedule": None, "depends_on": ["first"]}, "once": {"schedule": "@at 2035-01-01T01:00:00Z"},
                 "sets": {"params": {"region": {"default": "eu"}}, "each": [{"region": "eu"}, {"region": "us"}]}}
        self.create("first", schedule=AT_ONE, command="true")
        for name, fields in kinds.items():
            self.create(name, **{"schedule": AT_ONE, **fields})
        self.step(25 * MINUTE_S)
        self.start("manual")
        self.step(85 * MINUTE_S)
        self.assertEqual(self.told(), [])

        self.step(15 * MINUTE_S)
        self.assertEqual(self.told(), sorted([*kinds, "manual"]))
        self.step(3 * HOUR_S)
        self.assertEqual(self.told(), sorted([*kinds, "manual"]))
        self.assertEqual({self.job(name)["health"]["state"] for name in kinds}, {"slow"})

    def test_the_alert_about_a_blocked_job_is_not_repeated(self):
        self.create("after", schedule="@after 5m")
        self.create("forbid", schedule="*/5 * * * *")
        self.step(4 * HOUR_S)
        self.assertEqual(self.told(), ["after", "forbid"])

    def test_many_hanging_runs_of_a_job_are_one_alert(self):
        self.create("job", schedule="*/10 * * * *", concurrency="allow")
        self.step(4 * HOUR_S)
        self.assertEqual(self.told(), ["job"])

    def test_the_commands_of_the_message_work(self):
        self.start("job", retry_policy={"max_attempts": 1})
        self.step(2 * HOUR_S)
        (alert,) = self.alerts()
        for command in alert.details["command"], alert.details["advice"].splitlines()[-1]:
            self.out(*shlex.split(command)[1:])
        self.step(MINUTE_S)
        self.assertEqual((self.statuses("job"), self.job("job")["timeout"]), (["cancelled"], "6h"))
        self.assertEqual(self.node.get("/api/v1/problems").json["problems"], [])

    def test_a_job_that_is_always_long_alerts_at_three_times_its_duration(self):
        seconds = self.folder / "seconds"
        seconds.write_text(str(HOUR_S))
        self.create("job", command=f"sleep $(cat {seconds})")
        for _ in range(3):
            self.node.trigger("job")
            self.step(HOUR_S + MINUTE_S)
        seconds.write_text(str(DAY_S))
        self.node.trigger("job")
        self.step(175 * MINUTE_S)
        self.assertEqual(self.told(), [])
        self.step(20 * MINUTE_S)
        self.assertEqual(self.told(), ["job"])

    def test_a_limit_or_warn_after_replaces_the_alert(self):
        self.start("line", timeout="365d")
        self.start("patient", warn_after="4h")
        self.step(3.9 * HOUR_S)
        self.assertEqual(self.told(), [])
        self.step(0.2 * HOUR_S)
        self.assertEqual(self.told(), ["patient"])

    def test_the_limit_of_the_run_counts_after_an_edit(self):
        for name, (before, after) in {"hangs": ("never", "10m"), "ends": ("5h", "never")}.items():
            self.start(name, timeout=before)
            self.step(MINUTE_S)
            self.out("job", "update", name, "--run-timeout", after)
        self.step(2 * HOUR_S)
        self.assertEqual(self.told(), ["hangs"])

    def test_a_pause_or_a_restart_hides_no_hang(self):
        self.fleet.add("web-1")
        for name in "paused", "other":
            self.start(name, **PLACES["host"])
        self.step(HOUR_S)
        self.out("job", "pause", "paused")
        self.node.stop()
        self.node.start()
        self.step(HOUR_S)
        self.assertEqual(self.told(), ["other"])  # A pause holds each message back.
        self.out("job", "resume", "paused")
        self.step(10 * MINUTE_S)
        self.assertEqual(self.told(), ["other", "paused"])

    def test_the_wait_for_a_retry_is_no_hang(self):
        self.start("job", command=f"sleep {HOUR_S}; false", retry_policy={"max_attempts": 2, "initial_interval": "1h", "max_interval": "1h"})
        self.step(4 * HOUR_S)
        self.assertEqual((self.statuses("job"), self.told()), (["failed"], []))

    def test_the_holder_of_a_lock_is_reported(self):
        self.start("holder", locks=["db"])
        self.step(MINUTE_S)
        self.start("waiter", command="true", locks=["db"])
        self.step(2 * HOUR_S)
        (alert,) = (alert for alert in self.alerts() if alert.job == "holder")
        self.out(*shlex.split(alert.details["command"])[1:])
        self.step(MINUTE_S)
        self.assertEqual(self.statuses("waiter"), ["success"])

    def test_a_run_on_a_host_that_is_gone_is_reported_and_can_free_its_lock(self):
        self.fleet.add("web-1")
        run = self.start("job", locks=["db"], **PLACES["host"])
        self.step(MINUTE_S)
        self.fleet.agents["web-1"].stop()
        self.start("waiter", command="true", locks=["db"])
        self.step(2 * HOUR_S)
        self.assertIn("job", [notice.job for notice in self.inbox.open_alerts("chat")])
        self.out("run", "give-up", run, "web-1")
        self.step(MINUTE_S)
        self.assertEqual(self.statuses("waiter"), ["success"])


if __name__ == "__main__":
    unittest.main()
