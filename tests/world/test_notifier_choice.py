# ctest: tier=main
"""Which events a notifier gets, where its settings meet the state of jobs."""
import unittest

from support.world import StageCase

from support.laws.clock import MONDAY, at

ONCE = {"retry_policy": {"max_attempts": 1}}


class Choice(StageCase):
    def notifier(self, name, **fields):
        self.api("PUT", f"/notifiers/{name}", self.inbox.notifier(name, **fields))

    def told(self, name, *events):
        self.stage.quiet()
        self.eventually(lambda: self.inbox.events(name), list(events))

    def test_only_recoveries(self):
        self.notifier("glad", on=["recovered"])
        self.job("load", **ONCE)
        self.fail_once("load")
        self.trigger("load")
        self.told("glad", ("load", "recovered"))

    def test_a_job_that_a_person_has_disabled_tells_its_failure(self):
        self.notifier("chat", on=["failed"])
        self.notifier("other", on=["failed"], tags={"team": "other"})
        self.job("off", enabled=False, **ONCE)
        self.fail_once("off")
        self.told("chat", ("off", "failed"))
        self.told("other")

    def test_a_deadline_that_passed_before_a_restore_is_not_told_again(self):
        self.notifier("chat", on=["deadline_missed"])
        self.job("late", schedule="0 1 * * *", deadline="1h", **ONCE)
        self.commands.set_fault("late")
        self.go_to(at(MONDAY, 1, 1))
        snapshot = self.stage.snapshot()
        self.go_to(at(MONDAY, 2, 1))
        self.told("chat", ("late", "deadline_missed"))
        self.stage.restore(snapshot)
        self.go_to(at(MONDAY, 2, 10))
        self.stage.kill_all()
        self.stage.start_all()
        self.go_to(at(MONDAY, 2, 20))
        self.told("chat", ("late", "deadline_missed"))
        self.go_to(at(MONDAY, 25, 1))
        self.go_to(at(MONDAY, 26, 1))
        self.told("chat", *[("late", "deadline_missed")] * 2)


if __name__ == "__main__":
    unittest.main()
