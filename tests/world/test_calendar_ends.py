# ctest: tier=main
"""A calendar that runs out is announced, every second week works as people write it, and a response says what it covers."""
import re
import shlex
import unittest
from datetime import date, timedelta

from support.world import START

from support.world_cases import on_call
from support.ctl import DONE, REFUSED
from support.harness import Receiver
from support.world_cases.problems import DAY_S

EASTER_MONDAYS = ["2032-03-29", "2033-04-18", "2034-04-10", "2035-03-26"]


def first_monday_in_may(years):
    return [str(date(year, 5, 7) - timedelta(date(year, 5, 7).weekday())) for year in years]


class Case(on_call.Case):
    """The world begins on Monday, 2035-01-01."""

    def create(self, name, schedule="0 9 * * *", **fields):
        return self.node.create(name=name, schedule=schedule, command="true", **fields)

    def notes(self, *words):
        return self.ctl(*words)[1]

    def on_day(self, day):
        self.node.clock.set(START + day * DAY_S)
        self.node.clock.step(120)


class RunsOut(Case):
    def setUp(self):
        super().setUp()
        self.notifier("chat", on=["recommended"])

    def warnings(self):
        self.node.clock.step(15)
        return [(one["job_name"], one["calendar"], one.get("ended", False)) for one in self.api("GET", "/attention").get("early_warnings", [])]

    def sent(self, notifier="chat"):
        self.node.clock.step(120)
        return [(event["about"], event["reason"]) for event in self.events(notifier) if event["event"] == "early_warning"]

    def seen_by(self, team):
        token = self.api("POST", "/tokens", {"name": f"{team}-{self.node.clock.now():.0f}", "role": "viewer", "tags": {"team": team}})["token"]
        attention = self.node.request("GET", "/api/v1/attention", None, {"Authorization": f"Bearer {token}"}).json
        return [one["job_name"] for one in attention.get("early_warnings", [])]

    def test_one_warning_for_all_jobs_and_its_advice(self):
        self.out("calendar", "set", "holidays", "2035-01-02", "2035-04-01")
        for name in "abc":
            self.create(name, exclude=["holidays"])
        self.on_day(29)
        self.assertEqual((self.warnings(), self.sent()), ([], []))

        self.on_day(30)
        self.assertEqual(self.warnings(), [("a", "holidays", False)])
        self.assertEqual(self.sent(), [("holidays", "calendar")])
        self.assertIn("Calendar holidays of a runs out", str(self.messages()))
        self.assertIn("1 calendar runs out", self.out("status", "--check"))

        self.out("job", "update", "a", "--run-timeout", "5m")
        self.restart()
        self.on_day(120)
        self.assertEqual((len(self.warnings()), len(self.sent())), (1, 1))

        advice = re.search(r"`chronosctl (calendar set .*?)`", self.out("status"))[1]
        self.out(*shlex.split(advice.replace("DATE", "2035-12-25")))
        self.assertEqual(self.warnings(), [])
        self.on_day(320)
        self.assertEqual(len(self.sent()), 2)

    def test_the_dates_of_rules_do_not_count(self):
        rule = first_monday_in_may(range(2034, 2046))
        fixed = [f"{year}-{day}" for year in range(2032, 2036) for day in ("01-06", "12-24/" + str(year) + "-12-26")]
        weekly = [str(date(2034, 1, 2) + timedelta(weeks=week)) for week in range(0, 520, 2)]
        cases = [(EASTER_MONDAYS + rule, "2035-03-26"),
                 (fixed + rule, "2035-12-26"),
                 (["2035-04-01", "2035-06-06", *weekly], "2035-06-06"),
                 (EASTER_MONDAYS + rule + ["2037-01-20", "2041-01-20", "2045-01-20"], "2035-03-26"),
                 (["2020-03-02", "2021-03-09", *rule], "2021-03-09"),
                 (first_monday_in_may((1978, 2000)) + rule, rule[-1]),  # the first dates of rules
                 (["2035-03-26", *rule], rule[-1]),  # one day that was meant to be the only one
                 (EASTER_MONDAYS + fixed, "2035-12-26"),
                 (["2033-07-05", "2033-11-12", *fixed], "2035-12-26")]  # a list whose last holidays have not moved
        for days, last in cases:
            self.assertEqual(self.api("PUT", "/calendars/holidays", {"days": days})["last_date"], last, days)

    def test_a_dismissal_holds_for_one_last_date(self):
        self.out("calendar", "set", "holidays", *EASTER_MONDAYS, *first_monday_in_may(range(2034, 2039)))
        self.create("a", exclude=["holidays"], missed_run_policy="ignore")
        self.on_day(30)
        self.assertEqual((self.warnings(), len(self.sent())), ([("a", "holidays", False)], 1))
        [advice] = re.findall(r"chronosctl (calendar dismiss \w+)", self.out("status"))
        self.assertEqual("".join(message["text"] for message in self.messages()).count(advice), 1)
        for _ in range(2):
            self.out(*shlex.split(advice))
        self.out("calendar", "set", "holidays", "--add", "12-25")
        self.restart()
        self.assertEqual((self.warnings(), len(self.sent())), ([], 1))
        self.assertIn("2038-05-03", self.out("calendar", "list"))

        self.on_day(1200)
        self.assertEqual((len(self.warnings()), len(self.sent())), (1, 2))
        self.out("calendar", "dismiss", "holidays")
        self.assertEqual(self.warnings(), [])
        self.assertNotIn("(in ", self.out("calendar", "list"))
        self.out("calendar", "set", "holidays", "--add", "2038-05-20")
        self.assertEqual((len(self.warnings()), len(self.sent())), (1, 3))
        self.api("PUT", "/calendars/holidays", {"days": ["12-25"], "dismissed_end": "soon"}, 422)

    def test_the_warning_follows_the_jobs(self):
        self.out("calendar", "set", "holidays", "2035-01-02", "2035-02-01")
        self.assertEqual(self.warnings(), [])
        self.create("a", exclude=["holidays"])
        self.create("b", exclude=["holidays"])
        self.out("job", "disable", "a")
        self.assertEqual(self.warnings(), [("b", "holidays", False)])
        self.out("job", "delete", "b")
        self.assertEqual(self.warnings(), [])

    def test_the_warning_finds_the_job_that_has_a_notifier(self):
        self.out("notifier", "delete", "chat")
        self.out("calendar", "set", "holidays", "2035-01-02", "2035-02-01")
        self.create("a", exclude=["holidays"])
        self.create("b", exclude=["holidays"], tags={"team": "b"})
        self.assertEqual(self.warnings(), [("a", "holidays", False)])
        self.notifier("team", on=["recommended"], tags={"team": "b"})
        self.assertEqual(self.sent("team"), [("holidays", "calendar")])

    def test_each_notifier_and_team_gets_one_warning(self):
        self.out("calendar", "set", "holidays", "2035-01-02", "2035-02-01")
        for team in "abcd":
            self.api("PUT", f"/teams/{team}", {"tags": {"team": team}})
        for team in "abd":
            self.notifier(team, on=["recommended"], tags={"team": team})
        self.notifier("report", on=["report"], report_at="02:00")
        for name in "a1", "a2", "b1", "b2", "c1", "c2":
            self.create(name, exclude=["holidays"], tags={"team": name[0]})
        self.create("d1", tags={"team": "d"})

        def counts():
            return [len(self.sent(notifier)) for notifier in ("chat", "a", "b", "d")]

        self.assertEqual((counts(), len(self.warnings())), ([1, 1, 1, 0], 1))
        self.assertEqual([event["job"] for event in self.events("b")], ["b1"])
        self.assertEqual(self.api("GET", "/attention")["early_warnings"][0]["alert"]["state"], "delivered")
        self.assertEqual([self.seen_by(team) for team in "abcd"], [["a1"], ["b1"], ["c1"], []])
        self.node.clock.step(2 * 3600)
        self.assertEqual(str([event["report"] for event in self.events("report")]).count("runs out"), 1)

        self.out("job", "delete", "a1")
        self.out("job", "disable", "b1")
        self.out("calendar", "set", "holidays", "--add", "2035-01-20")
        self.restart()
        self.out("job", "update", "d1", "--exclude", "holidays")
        self.assertEqual((counts(), [self.seen_by(team) for team in "abcd"]), ([1, 1, 1, 1], [["a2"], ["b2"], ["c1"], ["d1"]]))

        self.out("calendar", "set", "holidays", "--add", "2035-02-02")
        self.assertEqual(counts(), [2, 2, 2, 2])

    def test_each_calendar_of_a_job_gets_its_warning_and_again_after_it_was_extended(self):
        for name in "north", "south":
            self.out("calendar", "set", name, "2035-01-02", "2035-02-01")
        self.create("a", exclude=["north", "south"])
        self.assertEqual(sorted(self.sent()), [("north", "calendar"), ("south", "calendar")])
        self.out("calendar", "set", "north", "--add", "2035-12-25")
        self.assertEqual((self.warnings(), len(self.sent())), ([("a", "south", False)], 2))
        self.out("calendar", "set", "north", "2035-01-02", "2035-02-01")
        self.assertEqual(self.sent()[2:], [("north", "calendar")])

    def test_a_paused_or_muted_job_withholds_no_warning_of_another(self):
        self.out("calendar", "set", "holidays", "01-02")
        for name in "abc":
            self.create(name, exclude=["holidays"])
        self.out("job", "pause", "a")
        self.mute(job="b")
        self.out("calendar", "set", "holidays", "2035-01-02", "2035-02-01")
        self.assertEqual(len(self.sent()), 1)
        self.out("job", "resume", "a")
        self.on_day(1)
        self.assertEqual((len(self.sent()), self.warnings()), (1, [("a", "holidays", False)]))

    def test_a_warning_that_was_not_delivered_is_sent_again(self):
        statuses = [400]
        hook = self.enterContext(Receiver(lambda path, nth: (statuses.pop() if statuses else 200, {}, b"")))
        self.notifier("chat", on=["early_warning"], webhook={"url": hook.url})
        self.out("calendar", "set", "holidays", "2035-01-02", "2035-02-01")
        self.create("a", exclude=["holidays"])
        self.node.clock.step(3 * 3600)
        self.assertEqual([b"runs out" in body for _, _, _, body in hook.received], [True, True])

    def test_a_single_date_a_freeze_and_yearly_days_are_quiet(self):
        for name, entry in ("once", "2035-01-20"), ("freeze", "2035-01-10/2035-01-20"), ("yearly", "01-20"):
            self.out("calendar", "set", name, entry)
            self.create(name, exclude=[name])
        self.assertEqual((self.warnings(), self.sent()), ([], []))

    def test_a_job_without_a_due_time_has_ended(self):
        self.out("calendar", "set", "term", "2035-01-01/2035-01-05")
        for name, schedule in ("roster", "0 9 * * *"), ("poll", "@after 6h"):
            self.create(name, schedule, only=["term"])
        self.assertEqual(self.warnings(), [("roster", "term", False)])
        self.out("job", "pause", "roster")
        self.assertEqual(len(self.warnings()), 1)
        self.out("job", "resume", "roster")

        self.on_day(6)
        self.assertEqual({name for name, _, has_ended in self.warnings() if has_ended}, {"roster", "poll"})
        self.assertEqual(self.api("GET", "/jobs/roster")["health"]["shown"]["state"], "ended")
        self.assertRegex(self.out("job", "list"), "roster .*ended")
        self.assertRegex(self.out("status"), r"(?s)^2 jobs have ended.*roster has ended: the calendar term")
        self.assertEqual(self.sent(), [("term", "calendar")])

        self.out("job", "disable", "poll")
        self.out("calendar", "set", "term", "--add", "2035-01-08/2035-12-31")
        self.assertEqual(self.warnings(), [])
        self.node.clock.step(2 * 3600)
        self.on_day(8.349)
        self.node.clock.step(600)
        self.assertEqual(self.node.executions("roster")[0]["scheduled_time"], "2035-01-09T09:00:00.000Z")


class EverySecondWeek(Case):
    def times(self, name):
        return re.findall(r"\d{4}-\d\d-\d\dT\d\d:\d\d", str(self.api("GET", f"/jobs/{name}/upcoming?count=9")["upcoming_local"]))

    def test_a_start_without_an_offset_follows_the_zone(self):
        self.create("a", "R/2035-03-16T18:00/P2W")
        self.out("job", "update", "a", "--timezone", "Europe/Berlin")
        self.restart()
        self.assertEqual(self.times("a")[:3], ["2035-03-16T18:00", "2035-03-30T18:00", "2035-04-13T18:00"])

    def test_a_start_with_an_offset_and_no_seconds_gets_the_right_text(self):
        for name, start in ("a", "18:00+01:00"), ("b", "17:00Z"):
            refusal = self.err("job", "create", name, "--schedule", f"R/2035-03-16T{start}/P2W", "--command", "true", code=REFUSED)
            self.assertRegex(refusal, 'write "R/')
            self.create(name, re.search('write "(R/[^"]*)"', refusal)[1], timezone="Europe/Berlin")
            self.assertEqual(self.times(name)[:3], ["2035-03-16T18:00", "2035-03-30T18:00", "2035-04-13T18:00"])

    def test_the_advice_gives_the_right_times(self):
        for name, schedule in ("a", "0 18 * * FRI/2"), ("b", "@every 14d"):
            fields = {"timezone": "Europe/Berlin", "start_at": "2035-01-05T18:00:00+01:00"}
            tried = self.node.post("/api/v1/jobs?dry_run=true", {"name": name, "schedule": schedule, "command": "true", **fields})
            self.assertEqual(tried.status, 422 if name == "a" else 200)
            found = tried.json.get("errors") or tried.json["warning_details"]
            advice, = (one for one in found if "use_repeating_interval" in (one.get("code"), one.get("cause")))
            self.assertEqual(advice["fix"], "R/2035-01-05T18:00/P2W")
            self.assertNotIn("use_repeating_interval", str(self.create(name, advice["fix"], **fields).get("warning_details")))
            self.assertEqual(self.times(name)[::8], ["2035-01-05T18:00", "2035-04-27T18:00"])

    def test_the_advice_fails_no_check_and_can_be_ignored(self):
        file = self.file("jobs.yaml", "name: a\nschedule: '@every 14d'\ntimezone: Europe/Berlin\ncommand: echo a\n")
        self.ctl("validate", file, "--fail-on", "warning", code=DONE)
        job = self.create("b", "@every 14d", timezone="Europe/Berlin", ignore_advice=["use_repeating_interval"])
        self.assertNotIn("use_repeating_interval", str(job.get("warning_details")))
        self.assertNotIn("use_repeating_interval", str(self.create("c", "@every 14d").get("warning_details")))

    def test_words_lead_to_no_wrong_macro(self):
        def refusal(text):
            return self.err("job", "create", "a", "--schedule", text, "--command", "true", code=REFUSED)
        for text in "every 2 weeks", "@biweekly", "@every 2w", "fortnightly", "every other friday":
            self.assertIn("R/2027-03-15T18:00/P2W", refusal(text))
        for text in "weekdays at 9am", "weekdays", "@weekdays", "daily at 3am", "monthly on the 15th", "every day at noon":
            self.assertNotIn("did you mean", refusal(text))


class Coverage(Case):
    def test_a_pause_counts_its_jobs(self):
        for name, app in ("a", "db"), ("b", "db"), ("c", "web"):
            self.create(name, tags={"app": app})
        self.assertIn("covers 2 jobs", self.notes("pause", "create", "--tag", "app=db", "--for", "1h"))
        self.assertIn("covers 1 job ", self.notes("pause", "create", "a", "c", "--tag", "app=db", "--for", "1h"))
        self.assertIn("covers 3 jobs", self.notes("pause", "create", "--all", "--dry-run"))
        self.assertRegex(self.notes("pause", "create", "--tag", "app=bd", "--for", "1h"), "warning.* covers no job")

    def test_a_backfill_and_an_end_name_the_last_due_time(self):
        self.out("calendar", "set", "sundays", "SUN")
        created = self.out("job", "create", "a", "--schedule", "0 2 * * *", "--exclude", "sundays", "--end-at", "2035-01-08", "--command", "true")
        self.assertIn("last due time before end_at is 2035-01-06 02:00", created)
        self.assertRegex(self.notes("job", "backfill", "a", "--since", "2034-12-01", "--until", "2034-12-07"), "first .*2034-12-01.02:00.* last .*2034-12-06.02:00")


if __name__ == "__main__":
    unittest.main()
