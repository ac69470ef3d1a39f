# ctest: tier=ci
"""Tests the check of slots: histories with a missing, a repeated or a late slot, with wrong reasons, and valid ones."""
import itertools
import unittest

from check_slots import DIGITS, PROMPT_S, RECOVERY_S, STOP_S, Disturbance, Verdict, check_job, deadline, decided_at
from support.harness import instant, rfc3339

BASE = 1_800_000_000
ALL = {"concurrency": "allow", "missed_run_policy": "execute_all"}
NODES = ("chronos-1", "chronos-2", "chronos-3")


def identifier(decided, number=0):
    value, digits = round(decided * 1000), ""
    for _ in range(10):
        digits, value = DIGITS[value % 32] + digits, value // 32
    return f"exec_{digits}{number:016d}"


class Judged(unittest.TestCase):
    """Ten slots, 0 to 9; each is decided when it is due and runs for `lasts` seconds."""
    document, lasts = ALL, 0.1

    def setUp(self):
        self.runs, self.traces, self.missed, self.disturbances = {}, [], [], []
        self.numbers = itertools.count()
        for slot in range(10):
            self.add(slot)

    def add(self, slot, late=0.01, decided=None, status="success", reason=None, **more):
        """Adds a run with its trace; a skipped one has no trace."""
        begin, skipped = BASE + slot + late, status == "skipped"
        decided = BASE + slot + (late if decided is None else decided)
        attempt = {"attempt": 1, "node_id": "chronos-1", "outcome": status, "started_at": rfc3339(begin),
                   "completed_at": rfc3339(begin + self.lasts)}
        run = {"id": identifier(decided, next(self.numbers)), "job_name": "tick", "scheduled_time": rfc3339(BASE + slot), "status": status,
               "reason": reason, "error": None, "started_at": None if skipped else rfc3339(begin), "node_id": "chronos-1",
               "completed_at": rfc3339(begin if skipped else begin + self.lasts), "attempts": [] if skipped else [attempt], **more}
        self.runs[slot] = run
        self.traces = [t for t in self.traces if t["slot"] != slot]
        if not skipped:
            self.trace(slot, late)
        return run

    def trace(self, slot, late=0.01, attempt=1, what="begin", **more):
        self.traces.append({"execution": self.runs[slot]["id"], "slot": slot, "attempt": attempt, "node": "chronos-1", "what": what,
                            "at": BASE + slot + late, **more})

    def skip(self, slot, reason="overlap", late=0.01, decided=None):
        return self.add(slot, late, decided, status="skipped", reason=reason)

    def remove(self, *slots):
        for slot in slots:
            del self.runs[slot]
            self.traces = [t for t in self.traces if t["slot"] != slot]

    def give_up(self, first, last, decided, **more):
        self.remove(*range(first, last + 1))
        self.missed.append({"first": rfc3339(BASE + first), "last": rfc3339(BASE + last), "count": last - first + 1, "reason": "missed",
                            "decided_at": rfc3339(BASE + decided), **more})

    def disturb(self, begin, end, stops=True, **more):
        self.disturbances.append(Disturbance("fault", BASE + begin, BASE + end, stops, **more))

    def judge(self):
        verdict = Verdict()
        job = {"name": "tick", "schedule": "* * * * * *", "created_at": rfc3339(BASE - 0.5), "updated_at": rfc3339(BASE + 9.5),
               "concurrency": "forbid", "missed_run_policy": "execute_one", "placement": "any", "on_node_loss": "retry",
               "retry_policy": {"max_attempts": 1}, **self.document}
        check_job(verdict, job, list(self.runs.values()), self.missed, self.traces, self.disturbances, NODES)
        return verdict

    def only(self, kind, count=1):
        verdict = self.judge()
        self.assertEqual(len(getattr(verdict, kind)), count, verdict.lines())
        self.assertEqual(len(verdict.lines()), count, verdict.lines())
        self.assertFalse(verdict.is_good())

    def good(self):
        self.assertEqual(self.judge().lines(), [])


class Backlog(Judged):
    lasts = 60

    def test_due_times_that_waited_start_in_turn(self):
        self.add(9, late=59.1)
        self.only("late")
        self.disturb(7, 12)
        self.good()
        self.add(9, late=60 + PROMPT_S)
        self.only("late")


class OneAttempt(Judged):
    document = {**ALL, "on_node_loss": "retry_policy"}

    def test_a_loss_needs_a_fault(self):
        self.add(4, status="lost", reason="node_loss")
        self.only("missing")
        self.disturb(4, 5)
        self.good()

    def test_no_fault_explains_a_second_start(self):
        self.disturb(4, 5)
        attempts = self.runs[4]["attempts"]
        attempts[:] = [{**attempts[0], "outcome": "lost"}, {**attempts[0], "attempt": 2}]
        self.trace(4, late=1, attempt=2)
        self.only("extra")

    def test_a_late_command_may_keep_the_lag_of_the_first(self):
        self.disturb(1, 9)
        self.add(9, late=RECOVERY_S + 7, trigger="catchup")
        self.good()
        self.add(9, late=RECOVERY_S + 9, trigger="catchup")
        self.only("late")


class Restored(Judged):
    """A snapshot after slot 2; the old cluster runs 3 and 4; a restore after 6."""

    def setUp(self):
        super().setUp()
        self.disturbances.append(Disturbance("restore", BASE + 2.5, BASE + 6.5, True))
        forgotten = [t for t in self.traces if t["slot"] in (3, 4)]
        self.give_up(3, 6, 6.2, reason="restored")
        self.traces += forgotten

    def test_all_is_well(self):
        self.add(2, status="lost", reason="restored", completed_at=rfc3339(BASE + 6.2))
        self.good()

    def test_an_open_run_overlaps_from_its_reported_start(self):
        self.document = {}
        run = self.add(1, late=1.3, decided=0, status="lost", reason="restored", attempts=[], completed_at=rfc3339(BASE + 6.2))
        self.skip(2)
        self.only("overlap")
        run["started_at"] = rfc3339(BASE + 1.6)
        self.good()

    def test_a_forgotten_slot_runs_again(self):
        self.missed[0].update(first=rfc3339(BASE + 4), count=3)
        forgotten = [t for t in self.traces if t["slot"] == 3]
        self.add(3, late=3.3)
        self.traces += forgotten
        self.only("extra")

    def test_the_old_cluster_runs_on(self):
        self.trace(8, execution=identifier(BASE + 8, 99))
        self.only("extra", 2)

    def test_no_reason(self):
        self.missed.clear()
        self.only("missing", 4)

    def test_slots_after_the_restore_are_dropped(self):
        self.give_up(8, 8, 8.1, reason="restored")
        self.only("untrue")

    def test_the_reason_without_a_restore(self):
        self.disturbances[0].kind = "kill_all"
        self.assertEqual((len(self.judge().untrue), len(self.judge().extra)), (1, 2))

    def test_a_run_is_lost_outside_of_the_restore(self):
        self.add(8, status="lost", reason="restored")
        self.only("missing")


class AllSlots(Judged):
    """allow, execute_all: every slot must have a run."""

    def test_all_is_well(self):
        self.good()
        self.assertEqual((self.judge().slots, self.judge().runs), (10, 10))

    def test_a_missing_slot(self):
        self.remove(4)
        self.only("missing")

    def test_the_first_and_the_last_slot(self):
        self.remove(0, 9)
        self.only("missing", 2)

    def test_a_range_that_was_given_up(self):
        self.disturb(2, 14)
        self.give_up(2, 3, 15)
        self.only("missing")

    def test_a_run_that_failed_or_was_skipped(self):
        for status, reason in (("lost", "node_loss"), ("failed", None), ("skipped", "overlap"), ("skipped", "disabled"), ("cancelled", "replaced")):
            with self.subTest(status=status):
                self.add(4, status=status, reason=reason)
                self.only("missing")

    def test_a_run_that_waited_when_the_job_was_disabled(self):
        self.add(9, status="skipped", reason="disabled", completed_at=rfc3339(BASE + 9.5))
        self.assertEqual(self.judge().skipped, {"disabled": 1})

    def test_a_run_without_a_trace(self):
        self.traces = [t for t in self.traces if t["slot"] != 4]
        self.only("missing")

    def test_a_doubled_slot(self):
        first, traces = self.runs[4], self.traces.copy()
        self.add(4, late=0.3)
        self.runs["twin"], self.traces = first, self.traces + [t for t in traces if t["slot"] == 4]
        self.only("extra")

    def test_a_slot_that_is_none(self):
        for slot in (-1, 12, 3.5):
            with self.subTest(slot=slot):
                self.setUp()
                self.add(slot)
                self.only("extra")

    def test_the_same_attempt_twice(self):
        self.trace(4, late=0.5)
        self.only("extra")

    def test_a_trace_of_nobody(self):
        self.trace(4, execution="exec_ghost")
        self.only("extra", 2)  # also a second run of its slot

    def test_a_trace_from_another_node(self):
        self.traces[4]["node"] = "chronos-2"
        self.only("extra")

    def take_over(self, outcome="lost"):
        first = self.runs[4]["attempts"][0]
        self.runs[4]["attempts"] = [{**first, "outcome": outcome}, {**first, "attempt": 2}]

    def test_taken_over(self):
        self.take_over()
        self.only("extra")  # nothing had happened that could cause it
        self.disturb(3, 6, stops=False, planned=True)
        self.only("extra")  # a planned stop loses no run either
        self.disturb(3, 6, stops=False)
        self.good()  # the first attempt has started
        self.trace(4, late=3, attempt=2)
        self.good()  # and so has the second
        self.assertEqual(self.judge().retaken, 1)

    def test_lost_too_often(self):
        self.disturb(3, 6, stops=False)
        run = self.add(4, status="lost")
        attempts = [{**run["attempts"][0], "attempt": number} for number in (1, 2, 3, 4)]
        run["attempts"] = attempts[:3]
        self.only("missing")
        run["attempts"] = attempts
        self.good()

    def test_tried_again(self):
        self.take_over("failed")
        self.trace(4, late=1, attempt=2)
        self.good()
        self.traces[-1]["at"] += PROMPT_S
        self.only("late")

    def test_taken_over_after_success(self):
        self.disturb(3, 6, stops=False)
        self.take_over("success")
        self.only("extra")

    def test_taken_over_too_early(self):
        self.disturb(3, 6, stops=False)
        self.take_over()
        self.trace(4, late=1, attempt=2)
        self.trace(4, late=2, what="end")
        self.only("extra")
        self.disturb(3, 6, stops=False, freezes=True)
        self.good()  # a process that stands still cannot be stopped

    def test_an_id_of_a_clock_that_was_ahead(self):
        self.add(4, decided=3600)
        self.only("untrue")
        self.disturbances.append(Disturbance("clock_jump", BASE - 9, BASE - 2, False))
        self.only("untrue")  # the clock has been right for 6 s
        self.disturbances.append(Disturbance("clock_jump", BASE - 1, BASE, False))
        self.good()

    def test_a_run_that_never_ends(self):
        self.runs[4]["status"] = "running"
        self.only("open")

    def test_a_late_slot(self):
        self.add(4, late=PROMPT_S + 0.1)
        self.only("late")
        self.disturb(3, 6, stops=False, planned=True)
        self.good()  # it has waited for its home
        self.document = {**ALL, "placement": "spread"}
        self.only("late")

    def test_a_slot_before_its_time(self):
        self.add(4, late=-1)
        self.only("early")
        self.disturb(2, 6, ahead_s=2)
        self.good()

    def test_disturbed(self):
        self.disturb(4, 60, stops=False)
        self.add(5, late=RECOVERY_S - 0.1)
        self.good()
        self.add(5, late=RECOVERY_S + 1.1)  # the late commands of the second before come first
        self.only("late")  # the other nodes continued, so it need not wait for the node
        self.disturbances[0].stops = True
        self.good()


class Default(Judged):
    """forbid, execute_one."""
    document = {}

    def test_overlap(self):
        self.skip(4)
        self.only("overlap")
        self.lasts = 1.5
        self.add(3)
        self.good()  # the run before was still running
        self.assertEqual(self.judge().skipped, {"overlap": 1})

    def test_late_slots_that_did_not_overlap(self):
        """3 to 6 came due without a leader. The run of 3 overlapped none of the others."""
        self.disturb(2.5, 6.5)
        self.add(3, late=3.6)
        for slot in (4, 5, 6):
            self.skip(slot, late=6.6 - slot)
        self.only("overlap", 3)

    def test_an_end_that_was_not_heard_of(self):
        self.disturb(3.01, 5, stops=False)
        self.skip(4)
        self.good()
        self.add(5, decided=-1)
        self.skip(4)
        self.good()  # a newer run had started before the end was known
        self.skip(4, late=1.5)
        self.only("overlap")  # it had started by then

    def test_between_two_turns(self):
        self.lasts = 1
        self.add(1, late=1)  # until 3
        self.skip(5)
        self.only("overlap")
        self.add(2, late=3.8, decided=0.5)  # it waited for the other run
        for slot in (3, 4):
            self.skip(slot)
        self.good()

    def test_without_a_node(self):
        self.skip(4, "no_node")
        self.only("untrue")
        self.disturb(1, 3, stops=False)
        self.good()

    def test_in_line(self):
        """Late runs follow each other, and may then take longer than a single late run may wait."""
        self.lasts = 3
        for slot in range(1, 10):
            self.add(slot, late=2.1 * slot + 0.1, decided=0)
        self.good()
        self.add(9, late=30, decided=0)
        self.only("late")

    def test_given_up(self):
        self.disturb(1.5, 14)
        self.give_up(2, 4, 15)
        for slot in range(5, 10):
            self.add(slot, late=15 - slot)
        self.good()
        self.assertEqual(self.judge().given_up, 3)

    def test_given_up_without_need(self):
        self.give_up(2, 4, 6)
        self.only("untrue")

    def test_given_up_late(self):
        self.give_up(2, 4, 15)
        self.only("late")

    def test_given_up_and_run(self):
        self.disturb(1.5, 14)
        self.give_up(2, 4, 15)
        self.add(3)
        self.only("extra")

    def test_a_wrong_count(self):
        self.disturb(1.5, 14)
        self.give_up(2, 4, 15, count=2)
        self.only("untrue")


class Replace(Judged):
    document, lasts = {"concurrency": "replace"}, 1.1

    def test_replaced(self):
        self.add(4, status="cancelled", reason="replaced")
        self.skip(5, "superseded", late=1.1, decided=0.01)
        self.good()
        self.assertEqual(self.judge().skipped, {"replaced": 1, "superseded": 1})

    def test_replaced_after_a_lost_attempt_needs_a_fault(self):
        self.add(4, status="lost", reason="replaced")
        self.only("missing")
        self.disturb(4, 5)
        self.good()

    def test_replaced_on_a_node_with_a_slow_clock(self):
        run = self.add(4, status="cancelled", reason="replaced")
        for times in (run, *run["attempts"]):
            times.update({key: rfc3339(instant(times[key]) - 10) for key in ("started_at", "completed_at")})
        self.good()

    def test_by_nothing(self):
        self.lasts = 0.1
        self.add(4, status="cancelled", reason="replaced")
        self.only("untrue")

    def test_by_an_older_one(self):
        self.disturb(3.5, 9.5)
        for slot in range(5, 10):
            self.skip(slot, "superseded", late=10.4 - slot)
        self.add(4, late=6.5)
        self.only("untrue")


class Everywhere(Judged):
    document = {"placement": "all"}

    def setUp(self):
        super().setUp()
        for node in NODES[1:]:
            for slot in range(10):
                run, key = self.runs[slot], (slot, node)
                self.runs[key] = {**run, "id": run["id"] + node[-1], "node_id": node, "attempts": [{**run["attempts"][0], "node_id": node}]}
                self.traces.append({"execution": self.runs[key]["id"], "slot": key, "attempt": 1, "node": node, "what": "begin",
                                    "at": BASE + slot + 0.01})

    def test_all_is_well(self):
        self.good()

    def test_a_node_without_a_run(self):
        self.remove((4, "chronos-2"))
        self.only("missing")
        self.disturb(0, 1, stops=False, planned=True)
        self.good()  # the node may have been away

    def test_a_node_with_two(self):
        self.runs[4, "chronos-2"]["node_id"] = "chronos-3"
        self.runs[4, "chronos-2"]["attempts"][0]["node_id"] = "chronos-3"
        next(t for t in self.traces if t["slot"] == (4, "chronos-2"))["node"] = "chronos-3"
        self.assertEqual([len(self.judge().extra), len(self.judge().missing)], [1, 1])

    def test_lost_with_its_node(self):
        self.runs[4, "chronos-2"].update(status="lost", reason="node_loss")
        self.only("missing")
        self.disturb(3, 5, stops=False)
        self.good()

    def test_each_node_for_itself(self):
        self.runs[4, "chronos-2"].update(status="skipped", reason="overlap", attempts=[])
        self.traces = [t for t in self.traces if t["slot"] != (4, "chronos-2")]
        self.runs[3, "chronos-3"]["attempts"][0]["completed_at"] = rfc3339(BASE + 5)
        self.only("overlap")


class Deadlines(unittest.TestCase):
    def test_calm(self):
        self.assertEqual(deadline(100, []), 100 + PROMPT_S)
        self.assertEqual(deadline(100, [Disturbance("kill_all", 10, 20, True), Disturbance("kill_all", 200, 210, True)]),
                         100 + PROMPT_S)

    def test_a_run_waits_for_its_home(self):
        for kind, end, until in (("stop", 110, 110 + PROMPT_S), ("stop", 900, 100 + STOP_S + RECOVERY_S), ("transfer", 110, 100 + PROMPT_S)):
            self.assertEqual(deadline(100, [Disturbance(kind, 99, end, False, planned=True)], has_home=True), until)

    def test_planned(self):
        self.assertEqual(deadline(100, [Disturbance("stop", 99, 130, False, planned=True)]), 100 + PROMPT_S)

    def test_one_that_stops_all(self):
        self.assertEqual(deadline(100, [Disturbance("kill_all", 99, 130, True)]), 130 + RECOVERY_S)
        self.assertEqual(deadline(100, [Disturbance("kill_all", 90, 95, True)]), 100 + RECOVERY_S)

    def test_on_one_node_only(self):
        self.assertEqual(deadline(100, [Disturbance("kill_some", 99, 130, False)]), 100 + RECOVERY_S)
        self.assertEqual(deadline(100, [Disturbance("kill_some", 99, 130, False)], is_pinned=True), 130 + RECOVERY_S)

    def test_they_add_up(self):
        several = [Disturbance("kill_all", 99, 110, True), Disturbance("kill_all", 115, 120, True)]
        self.assertEqual(deadline(100, several), 120 + RECOVERY_S)


class Identifiers(unittest.TestCase):
    def test_the_time_in_it(self):
        self.assertEqual(decided_at("exec_01m83ng0j3c155rprp6sy45kcd"), instant("2026-11-23T07:38:57.987Z"))
        self.assertEqual(decided_at(identifier(BASE + 0.5)), BASE + 0.5)


if __name__ == "__main__":
    unittest.main()
