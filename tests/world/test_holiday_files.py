# ctest: tier=main
"""Files of holidays: their names, --pick and --omit, and a calendar in a job file that names such a file."""
import json
import unittest

from support.world import CtlCase


def event(day, name, *lines):
    return "\r\n".join(["BEGIN:VEVENT", f"DTSTART;VALUE=DATE:{day}", f"SUMMARY:{name}", *lines, "END:VEVENT", ""])


ICS = "".join(["BEGIN:VCALENDAR\r\n", event(20350501, "Labour Day", "DESCRIPTION:Public holiday"), event(20360501, "Labour Day", "DESCRIPTION:Public holiday"),
               event(20350214, "Valentine's Day", r"DESCRIPTION:Observance\nTo hide observances\, go to the public holiday settings"),
               event(20350502, r"Bridge\, day", "CATEGORIES:Company", "CATEGORIES:Public Holiday"), "END:VCALENDAR\r\n"])
CSV = "date,annee,zone,nom_jour_ferie\n2035-05-08,2035,Métropole,8 mai\n2035-12-26,2035,Alsace-Moselle,2ème jour de Noël\n"
JOB = {"name": "close", "schedule": "0 7 1B 5 *", "exclude": ["closed"], "command": "true"}


class Import(CtlCase):
    def days(self, *words):
        return json.loads(self.ctl("calendar", "set", "h", *words, "-o", "json")[0])["days"]

    def test_the_names_are_shown(self):
        path = self.file("h.ics", ICS)
        self.assertRegex(self.ctl("calendar", "set", "h", "-f", path, "--omit", "valentine", "--dry-run")[0],
                         r"DAY +NAME +CATEGORY\n2035-05-01 and 1 more +Labour Day +Public holiday\n2035-05-02 +Bridge, day +Company, Public Holiday\n"
                         r"left out +Valentine's Day +Observance\n.*would be created: 3 days")
        self.assertIn("Valentine's Day", self.ctl("calendar", "set", "h", "-f", path, "--dry-run", "-o", "yaml")[1])
        self.assertRegex(self.ctl("calendar", "set", "h", "-f", self.file("fr.csv", CSV))[0], r"2035-05-08 +8 mai +Métropole\n")

    def test_days_are_picked_by_name_or_category(self):
        ics, csv = self.file("h.ics", ICS), self.file("fr.csv", CSV)
        self.assertEqual(self.days("-f", ics, "--pick", "public holiday"), ["2035-05-01", "2035-05-02", "2036-05-01"])
        self.assertEqual(self.days("-f", ics, "--pick", "public holiday", "--omit", "Labour"), ["2035-05-02"])
        self.assertEqual(self.days("-f", ics, "-f", csv, "--pick", "Métropole"), ["2035-05-08"])
        self.assertEqual(self.days("-f", self.file("h.txt", "2035-03-23 Good Friday\n12-24 - 12-31 Shutdown\n"), "--pick", "shut"), ["12-24/12-31"])

    def test_a_mistyped_text_is_reported(self):
        ics = self.file("h.ics", ICS)
        self.assertIn('no name or category contains "Labor"', self.ctl("calendar", "set", "h", "-f", ics, "--pick", "Bridge", "--pick", "Labor", code=2)[1])
        self.assertIn("leave no day", self.ctl("calendar", "set", "h", "-f", ics, "--omit", "day", code=2)[1])
        self.assertIn('contains "Haloween"', self.ctl("calendar", "set", "h", "-f", ics, "--omit", "Haloween")[1])
        self.assertIn("need a name and a file", self.ctl("calendar", "set", "h", "12-25", "--pick", "a", code=2)[1])

    def test_wrong_entries_get_the_right_advice(self):
        self.assertIn("10:15-10:30", self.ctl("calendar", "set", "h", "10:15", code=1)[1])
        self.ctl("calendar", "set", "h", "10:15-10:30")
        [error] = self.node.put("/api/v1/calendars/h", {"days": ["SAT,SUN"]}).json["errors"]
        advised = json.loads(error["message"][error["message"].index("{"):])
        self.assertEqual(self.node.put("/api/v1/calendars/h", {"weekly": [advised]}).status, 200)


class JobFile(CtlCase):
    def jobs(self, **calendar):
        self.file("h.ics", ICS)
        return self.file("jobs.json", json.dumps({"calendars": [{"name": "closed", **calendar}], "jobs": [JOB]}))

    def test_a_calendar_names_a_file_beside_it(self):
        self.file("fr.csv", CSV)
        path = self.jobs(file=["h.ics", "fr.csv"], pick=["Public holiday", "Métropole"], omit="Bridge", days=["SAT,SUN", "12-24"])
        self.out("validate", path)
        self.ctl("job", "apply", "-f", path)
        stored = self.node.get("/api/v1/calendars/closed").json
        self.assertEqual((stored["days"], stored["weekly"]), (["12-24", "2035-05-01", "2036-05-01", "2035-05-08"], [{"days": "SAT,SUN", "from": "00:00", "to": "24:00"}]))
        self.assertEqual(self.node.get("/api/v1/jobs/close").json["next_run"], "2035-05-02T07:00:00.000Z")
        self.ctl("job", "apply", "-f", path)
        self.assertEqual(self.node.get("/api/v1/calendars/closed").json["version"], stored["version"])

    def test_a_whole_calendar_names_a_file(self):
        self.file("h.ics", ICS)
        self.ctl("calendar", "set", "h", "-f", self.file("h.yaml", "file: h.ics\npick: Bridge\ndays: [SAT, SUN]\n"))
        stored = self.node.get("/api/v1/calendars/h").json
        self.assertEqual((stored["days"], len(stored["weekly"])), (["2035-05-02"], 2))

    def test_mistakes_name_the_calendar_and_the_cause(self):
        self.file("bad.csv", "date,name\n2035-02-30,A\n")
        self.file("notes.txt", "Dear all: no holidays\n")
        for calendar, words in (({"file": "none.ics"}, "file: .*none.ics"), ({"file": "bad.csv"}, "file: bad.csv:2: "), ({"file": "/etc/passwd"}, "is outside the directory"),
                                ({"file": "notes.txt"}, "is neither iCalendar"), ({"file": {"a": 1}}, "file: must be a text"), ({"pick": "a"}, "`file`, which is missing"),
                                ({"file": "h.ics", "pick": "Easter"}, 'contains "Easter"'), ({"file": "h.ics", "days": "12-24"}, "days: must be a list")):
            self.assertRegex("".join(self.ctl("validate", self.jobs(**calendar), code=1)), f'calendar "closed".*{words}')


if __name__ == "__main__":
    unittest.main()
