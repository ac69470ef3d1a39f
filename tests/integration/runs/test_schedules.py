# ctest: tier=ci once
"""Schedules from cron and Kubernetes: the warnings for them, their meaning, and the clock that they use."""
import unittest

from support.ctl import CtlCase
from support.harness import Node, TestCase

VALIDATE = "/api/v1/schedules/validate"
FIRST_SUNDAY = "0 4 1-7 * */7"
SAID = (f'"{FIRST_SUNDAY}" runs on days that match one of the day fields; cron asks for both, since one begins with "*". '
        'For cron\'s days write "0 4 * * SUN#1" or set day_match to "vixie"; to keep these days set it to "any"')


class Warnings(CtlCase):
    def days(self, **fields):
        """In January 2027."""
        answer = self.node.post(VALIDATE, {"from": "2027-01-01T00:00:00Z", "count": 40, **fields})
        self.assertEqual(answer.status, 200, answer)
        return [int(time[8:10]) for time in answer.json["next"] if time.startswith("2027-01")]

    def test_the_day_fields(self):
        job = self.node.create(name="a", schedule=FIRST_SUNDAY, command="true")
        self.assertEqual(job["warnings"], [SAID])
        self.assertEqual(self.node.post(VALIDATE, {"schedule": FIRST_SUNDAY}).json["warnings"], [SAID])
        self.assertEqual(self.node.patch("/api/v1/jobs/a", {"description": "d"}).json.get("warnings"), None)  # the warning was given before
        self.assertEqual(self.node.patch("/api/v1/jobs/a", {"schedule": FIRST_SUNDAY}).json["warnings"], [SAID])
        self.assertEqual(self.node.patch("/api/v1/jobs/a", {"schedule": FIRST_SUNDAY, "day_match": "any"}).json.get("warnings"), None)
        job = self.node.patch("/api/v1/jobs/a", {"day_match": "vixie"}).json
        self.assertEqual((job["day_match"], job.get("warnings")), ("vixie", None))
        job = self.node.patch("/api/v1/jobs/a", {"schedule": "0 5 1-7 * */7"}).json
        self.assertEqual((job["day_match"], job.get("warnings")), ("vixie", None))
        # Each alternative in the warning has the days that it promises.
        self.assertEqual(self.days(schedule=FIRST_SUNDAY), [1, 2, 3, 4, 5, 6, 7, 10, 17, 24, 31])
        self.assertEqual(self.days(schedule=FIRST_SUNDAY, day_match="vixie"), [3])
        self.assertEqual(self.days(schedule="0 4 * * SUN#1"), [3])

    def test_chronosctl_says_it(self):
        out, err = self.ctl("job", "create", "--name", "a", "--schedule", FIRST_SUNDAY, "--command", "true")
        self.assertIn("Created a: at 04:00, on days 1", out)
        self.assertEqual(err, f"chronosctl: advice: {SAID}\n")

    def test_steps_that_do_not_divide(self):
        for schedule, words, period in (("*/45 * * * *", "at minute 0 and 45", "hour"), ("*/45 * * * * *", "at second 0 and 45", "minute"),
                                        ("0 */7 * * *", "at 00:00, 07:00, 14:00 and 21:00", "day"),
                                        ("0 0 */10 * *", "at 00:00, on days 1, 11, 21 and 31 of the month", "months"),
                                        ("0 0 1 */5 *", "at 00:00, on day 1 of the month, in January, June and November", "year")):
            with self.subTest(schedule=schedule):
                answer = self.node.post(VALIDATE, {"schedule": schedule}).json
                self.assertTrue(answer["description"].startswith(words), answer)
                self.assertRegex(answer["warnings"][0], f"^the step does not divide (the )?{period} evenly")

    def test_where_the_next_times_count_from(self):
        ask = {"schedule": ["0 9 * * *", "@at 2031-05-05T10:00:00Z"], "count": 2, "timezone": "Europe/Berlin"}
        self.assertEqual(self.node.post(VALIDATE, {**ask, "from": "2031-05-05T09:30:00+02:00"}).json["next_local"],
                         ["2031-05-05T12:00:00.000+02:00", "2031-05-06T09:00:00.000+02:00"])
        self.assertEqual(self.node.post(VALIDATE, {**ask, "from": "2021-01-01T08:00:00Z"}).json["next"][0], "2021-01-02T08:00:00.000Z")
        self.assertIn("2031-05-06T07:00:00.000Z", self.out("job", "validate-schedule", "0 9 * * *", "--timezone", "Europe/Berlin",
                                                           "--since", "2031-05-05T10:00:00Z"))
        for wrong in ("tomorrow", 5, ""):
            with self.subTest(wrong=wrong):
                self.problem(self.node.post(VALIDATE, {**ask, "from": wrong}), 422, "INVALID", field="/from")

    def test_seven_fields(self):
        """The fields that the advice names exist."""
        answer = self.node.post(VALIDATE, {"schedule": "0 0 3 * * ? *"})
        self.problem(answer, 422, "INVALID", field="/schedule")
        self.assertEqual(answer.json["detail"],
                         "7 fields: the last one, a year, is not supported; leave it out, or use @at for a single instant")
        self.assertEqual(self.node.post(VALIDATE, {"schedule": "0 0 3 * * ?"}).json["description"], "at 03:00 every day")


class DefaultZone(TestCase):
    def test_default_zone(self):
        """The zone is stored with the job: another default affects only later changes that name no zone."""
        job = {"name": "a", "schedule": "0 9 * * *", "command": "true"}
        node = Node(environment={"CHRONOS_SCHEDULER_TIMEZONE": "Europe/Berlin"})
        self.addCleanup(node.close)
        node.start()
        self.assertEqual(node.create(**job)["timezone"], "Europe/Berlin")
        self.assertEqual(node.create(name="b", schedule="0 9 * * *", command="true", timezone="UTC")["timezone"], "UTC")
        self.assertEqual(node.post(VALIDATE, {"schedule": "0 9 * * *"}).json["timezone"], "Europe/Berlin")
        self.assertEqual(node.stop(), 0)
        node.environment["CHRONOS_SCHEDULER_TIMEZONE"] = "Asia/Tokyo"
        node.start()
        self.assertEqual(node.patch("/api/v1/jobs/a", {"description": "d"}).json["timezone"], "Europe/Berlin")
        self.assertEqual(node.patch("/api/v1/jobs/a", {"schedule": "0 8 * * *"}).json["timezone"], "Europe/Berlin")
        self.assertEqual(node.patch("/api/v1/jobs/a", {"timezone": None}).json["timezone"], "Asia/Tokyo")
        self.assertEqual(node.put("/api/v1/jobs/b", {**job, "name": "b"}).json["timezone"], "Asia/Tokyo")
        self.assertRegex(node.get("/api/v1/jobs/b").json["next_run"], "T00:00:00")
        self.assertEqual(node.stop(), 0)


if __name__ == "__main__":
    unittest.main()
