# ctest: tier=ci
"""The node reads what people type on the page as chronosctl reads its arguments."""
import unittest

from support.ctl import USAGE
from support.world import CtlCase

JOB = ("--schedule", "@manually", "--command", "true")
MONDAY = "2035-01-01T00:00:00Z"


class Case(CtlCase):
    def read(self, kind, *lines, **more):
        return self.node.post("/api/v1/lines:read", {"kind": kind, "lines": lines, **more})

    def assert_refused(self, kind, lines, index, words):
        response = self.read(kind, *lines)
        self.assertEqual(response.status, 422, response)
        [error] = response.json["errors"]
        self.assertEqual(error["field"], f"/lines/{index}")
        self.assertIn(words, error["message"])


class Lines(Case):
    def test_tags(self):
        tags = ["team=ops", "query=a=b", "empty=", "city=Zürich", 'half="a']
        self.ctl("job", "create", "-n", "a", *JOB, *(word for tag in tags for word in ("--tag", tag)))
        self.assertEqual(self.read("tags", *tags).json, {"tags": self.job("a")["tags"]})

        self.assertEqual(self.read("tags", "", " team = ops ", r'note=" a \"b\" "').json, {"tags": {"team": "ops", "note": ' a "b" '}})
        self.assertEqual(self.read("tags", " ").json, {})
        for wrong, words in (("nightly", '"nightly" is not'), ("=a", '"=a" is not'), ("team=fin", '"team" is given twice')):
            self.assert_refused("tags", ["team=ops", wrong], 1, words)
            self.ctl("job", "create", "-n", "b", *JOB, "--tag", "team=ops", "--tag", wrong, code=USAGE)

    def test_sets(self):
        sets = ["region=eu,list=a,b", "region=us, list=c, d", '{"region": "a,list=b", "list": ""}']
        self.ctl("job", "create", "-n", "a", *JOB, "--param", "region", "--param", "list", *(word for one in sets for word in ("--each", one)))
        self.assertEqual(self.read("sets", *sets).json, {"each": self.job("a")["each"]})
        self.assertEqual(self.job("a")["each"][1], {"region": "us", "list": "c, d"})

        self.assertEqual(self.read("sets", "${output:a.list}", "").json, {"each": "${output:a.list}"})
        self.assertEqual(self.read("sets", '{"id": 12345678901234567890}').json, {"each": [{"id": 12345678901234567890}]})
        for wrong, words in (("region: asia", '"region: asia" is not'), ("region=a,region=b", "given twice"), ('{"region": ', "is not JSON")):
            self.assert_refused("sets", ["region=eu", wrong], 1, words)
            self.ctl("job", "create", "-n", "b", *JOB, "--param", "region", "--each", wrong, code=USAGE)
        self.assert_refused("sets", ["region=eu", "${output:a.list}"], 1, "excludes other lines")

    def test_calendar(self):
        entries = ["12-25", "2037-12-24/2038-01-02", "22:00-06:00", "SAT,SUN", "MON-FRI 22:00-06:00", "2037-01-10 22:00/04:00", "2037-07-01 6pm/2037-07-02T00:00:00Z"]
        self.ctl("calendar", "set", "a", *entries, "--timezone", "Asia/Tokyo")
        stored = self.node.get("/api/v1/calendars/a").json
        self.assertEqual(self.read("calendar", *entries, timezone="Asia/Tokyo").json, {key: stored[key] for key in ("days", "weekly", "periods")})
        self.assertEqual(stored["periods"][0], {"from": "2037-01-10T13:00:00.000Z", "to": "2037-01-10T19:00:00.000Z"})

        for wrong in "24.12.", "2037-02-30", "someday", "2037-01-10 22:00/soon", "2037-01-10 22:00/2037-01-09 22:00":
            self.assert_refused("calendar", ["12-25", "", wrong], 2, f'"{wrong}": ')

    def test_wrong_requests(self):
        for body, field in (({"kind": "times", "lines": []}, "/kind"), ({"kind": "tags"}, "/lines"), ({"kind": "tags", "lines": [1]}, "/lines/0"),
                            ({"kind": "tags", "lines": [], "zone": "UTC"}, "/zone")):
            self.assertEqual(self.node.post("/api/v1/lines:read", body).json["errors"][0]["field"], field)


class Numbers(Case):
    def test_declarations_keep_their_digits(self):
        params = {"id": {"type": "number", "default": 9007199254740993, "min": 9007199254740993}, "filter": {"type": "json", "default": {"id": 12345678901234567890}}}
        self.node.create(name="a", schedule="@manually", command="true", params=params)
        self.assertEqual(self.node.get("/api/v1/jobs/a/params").json["params"], params)


class DraftTimes(Case):
    def validate(self, **draft):
        return self.node.post("/api/v1/schedules/validate", {"timezone": "Europe/Berlin", "from": MONDAY, **draft})

    def test_a_draft_has_the_times_of_the_saved_job(self):
        self.ctl("calendar", "set", "off", "SAT,SUN", "01-01", "02-01")
        self.ctl("calendar", "set", "spring", "03-01/05-31")
        for number, draft in enumerate((
                {"schedule": "0 7 4B * *", "exclude": ["off"]},
                {"schedule": "0 7 * * *", "exclude": "off", "end_at": "2035-01-05"},
                {"schedule": "0 7 1 * *", "exclude": ["off"], "on_excluded": "next"},
                {"schedule": "0 7 LB * *", "exclude": ["off"], "only": ["spring"]},
                {"schedule": "@every 7h", "start_at": "2035-02-01 09:00"})):
            self.node.create(name=f"j{number}", command="true", timezone="Europe/Berlin", **draft)
            saved = self.node.get(f"/api/v1/jobs/j{number}/upcoming?count=5&from={MONDAY}").json["upcoming"]
            self.assertGreater(len(saved), 2)
            self.assertEqual(self.validate(**draft).json["next"], saved, draft)

    def test_a_calendar_outside_of_the_scope_is_missing(self):
        self.ctl("calendar", "set", "theirs", "01-01", "--tag", "team=b")
        token = self.node.post("/api/v1/tokens", {"name": "tom", "role": "editor", "tags": {"team": "a"}}).json["token"]
        self.assertEqual(self.validate(schedule="@daily", exclude=["theirs"]).status, 200)
        for name in "theirs", "nosuch":
            response = self.node.request("POST", "/api/v1/schedules/validate", {"schedule": "@daily", "only": [name]}, headers={"Authorization": f"Bearer {token}"})
            self.assertEqual([(one["field"], one["message"]) for one in response.json["errors"]], [("/only", f'there is no calendar "{name}"')])


if __name__ == "__main__":
    unittest.main(verbosity=2)
