# ctest: tier=ci once release
"""Long work does not hold the event loop: it takes several turns, or has a budget of steps.

test_largest_requests.py sends the largest input of each route, and tests/bench/turns.py measures the turns of that.
"""
import unittest

from support.harness import TestCase, rfc3339, wait_for
from support.largest import ADMIN, DAY, LIMITS, NOW, Caller, calendar, hard_job, job, lines, new_node, night_job, plain_name, store_jobs

TURNS_MIN = 3  # each work below needs many times as many slices; other load does not lower that number


class LoopTest(TestCase):
    def start(self):
        node = new_node(logging={"level": "debug"})
        self.addCleanup(node.close)
        return Caller(node.start(), "admin", ADMIN)

    def start_with_calendars(self):
        admin = self.start()
        for i in range(16):
            admin.ask("PUT", f"calendars/calendar-{i}", calendar(i, False))
        return admin

    def turns(self, admin, work):
        """How many turns the work has left when its slice was over."""
        return admin.node.log().count(f'long work has used its slice of a turn work="{work}"')

    def test_a_search_for_upcoming_times_takes_several_turns(self):
        admin = self.start_with_calendars()
        admin.ask("POST", "jobs", hard_job("hard"))
        admin.get("jobs/hard/upcoming?count=1000")
        self.assertGreaterEqual(self.turns(admin, "GET /api/v1/jobs/:job/upcoming"), TURNS_MIN)

    def test_an_import_takes_several_turns(self):
        admin = self.start()
        admin.ask("PUT", "calendars/night", {"weekly": [{"from": "22:00", "to": "06:00"}]})
        admin.ask("POST", "jobs:import?dry_run=true", lines(night_job(f"new-{i}") for i in range(60)))
        self.assertGreaterEqual(self.turns(admin, "POST /api/v1/jobs:import"), TURNS_MIN)

    def test_the_order_of_jobs_follows_a_calendar_in_several_turns(self):
        admin = self.start_with_calendars()
        store_jobs(admin, [hard_job(f"hard-{i}") for i in range(40)])
        wait_for(lambda: admin.send("GET", "jobs?sort=next_run").status == 200, "the order of the jobs")
        before = self.turns(admin, "order of jobs")
        admin.ask("PUT", "calendars/calendar-0", calendar(0))
        wait_for(lambda: self.turns(admin, "order of jobs") >= before + TURNS_MIN, "the order to take several turns")

    def test_searches_beyond_their_budget(self):
        """DUE_TIME_SEARCH_STEPS_MAX, UPCOMING_STEPS_MAX. The schedule has 480 times a day, and each lies in a window of its own."""
        admin = self.start()
        for i in range(8):
            admin.ask("PUT", f"calendars/calendar-{i}", calendar(i, False))
        created = admin.ask("POST", "jobs", {**hard_job("hard"), "only": []}).json
        self.assertIsNone(created["next_run"])
        upcoming = admin.ask("GET", "jobs/hard/upcoming?count=1000").json
        self.assertEqual((upcoming["upcoming"], len(upcoming["excluded"])), ([], 1000))
        for days in (30, 20):  # a search that was long, and one after a change of the calendar
            admin.ask("PUT", "calendars/calendar-0", {"days": [rfc3339(NOW + i * DAY)[5:10] for i in range(-1, days)]})
            expected = admin.ask("GET", "jobs/hard/upcoming?count=1").json["upcoming"]
            self.assertGreater(expected[0], rfc3339(NOW + (days - 2) * DAY))
            self.assertEqual([admin.ask("GET", "jobs/hard").json["next_run"] for _ in range(2)], 2 * expected)

    def test_long_lists_of_parents_are_checked_as_short_ones(self):
        admin = self.start()
        names = [plain_name(i) for i in range(LIMITS["DEPENDS_INLINE_MAX"] + 1)]
        store_jobs(admin, [job(name) for name in names] + [job("foreign", tags={"team": "b"})])
        scoped = Caller(admin.node, "scoped", admin.ask("POST", "tokens", {"name": "scoped", "role": "editor", "tags": {"team": "a"}}).json["token"])
        self.assertEqual(sorted(scoped.ask("POST", "jobs", job("join", depends_on=names)).json["depends_on"]), names)
        self.assertEqual(len(scoped.ask("PATCH", "jobs/join", {"description": "other"}).json["depends_on"]), len(names))
        for last, words in (("foreign", "there is no job"), ("join", "cycle"), (names[0], "given twice")):
            self.problem(scoped.send("PUT", "jobs/join", job("join", depends_on=[*names, last])), 422, "INVALID", words)


if __name__ == "__main__":
    unittest.main()
