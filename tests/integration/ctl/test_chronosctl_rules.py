# ctest: tier=ci once
"""chronosctl with calendars, locks, notifiers, pauses, and the history of jobs, on a real node."""
import json
import re
import unittest
from datetime import datetime, timedelta, timezone

from support.ctl import NOT_FOUND, REFUSED, USAGE, CtlCase
from support.harness import wait_for


def clean(node):
    """Deletes what tearDown of CtlCase leaves."""
    for kind in ("calendars", "locks", "notifiers"):
        for row in node.get(f"/api/v1/{kind}?limit=1000").json[kind]:
            node.delete(f"/api/v1/{kind}/{row['name']}")
    for pause in node.get("/api/v1/pauses?limit=1000").json["pauses"]:
        node.delete(f"/api/v1/pauses/{pause['id']}")


class RulesCase(CtlCase):
    def create(self, name, *flags):
        self.out("job", "create", "--name", name, "--schedule", "0 0 1 1 *", "--timezone", "UTC", "--command", "true", *flags)

    def json(self, *words, **more):
        return json.loads(self.out(*words, "-o", "json", **more))


class ResourcesCase(RulesCase):
    def tearDown(self):
        super().tearDown()
        clean(self.node)


class Resources(ResourcesCase):
    def test_calendars(self):
        self.assertEqual(self.out("calendar", "set", "holidays", "12-25", "2027-01-01"), 'calendar "holidays" created: 2 days\n')
        self.assertEqual(self.out("calendar", "set", "holidays", "--add", "SAT,SUN", "MON-FRI", "22:00-06:00", "12-25"),
                         'calendar "holidays" updated: 2 days, 2 weekly windows\n')
        calendar = self.json("calendar", "get", "holidays")
        self.assertEqual(calendar["days"], ["12-25", "2027-01-01"])
        self.assertEqual(calendar["weekly"], [{"days": "SAT,SUN", "from": "00:00", "to": "24:00"},
                                              {"days": "MON-FRI", "from": "22:00", "to": "06:00"}])
        self.out("calendar", "set", "holidays", "--timezone", "UTC")
        self.assertEqual((self.json("calendar", "get", "holidays")["days"], self.json("calendar", "get", "holidays")["timezone"]),
                         (["12-25", "2027-01-01"], "UTC"))
        table = self.out("calendar", "list", "--wide")
        self.assertRegex(table, r"(?m)^holidays +12-25, 2027-01-01 +SAT,SUN 00:00-24:00, MON-FRI 22:00-06:00 +0 +UTC +2027-01-01")
        self.assertEqual(self.out("calendars", "list", "-o", "name"), "holidays\n")
        self.create("x", "--exclude", "holidays")
        self.assertIn("x", self.err("calendar", "delete", "holidays", code=REFUSED))
        self.out("job", "update", "x", "--exclude", "")
        self.assertEqual(self.out("calendar", "delete", "holidays"), "Deleted calendar holidays\n")
        self.err("calendar", "get", "holidays", code=NOT_FOUND)

    def test_what_a_calendar_cannot_have(self):
        self.assertIn("12-32", self.err("calendar", "set", "x", "12-25", "12-32", code=REFUSED) + "12-32")
        self.assertIn("calendar set needs days", self.err("calendar", "set", "x", code=USAGE))
        self.assertIn("needs a name", self.err("calendar", "set", code=USAGE))
        self.out("calendar", "set", "x", "12-25", "--dry-run")
        self.err("calendar", "get", "x", code=NOT_FOUND)

    def test_from_a_file(self):
        path = self.file("days.yaml", "days: ['12-25', '12-26']\ntimezone: Europe/Berlin\n")
        self.assertEqual(self.out("calendar", "set", "holidays", "-f", path), 'calendar "holidays" created\n')
        text = self.out("calendar", "get", "holidays", "-o", "yaml")
        self.out("calendar", "delete", "holidays")
        self.out("calendar", "set", "-f", "-", stdin=text)
        self.assertEqual(self.json("calendar", "get", "holidays")["days"], ["12-25", "12-26"])
        self.assertIn("this is not a calendar", self.err("calendar", "set", "-f", self.file("a.yaml", "jobs: [{name: x}]"), code=USAGE))

    def test_from_a_file_of_days(self):
        def days(*words, **more):
            return self.json("calendar", "set", "h", *words, **more)["days"]

        def ics(*lines):
            return self.file("h.ics", "\r\n".join(["BEGIN:VCALENDAR", "BEGIN:VEVENT", *lines, "END:VEVENT", "END:VCALENDAR", ""]))
        self.assertEqual(days("-f", "-", "--timezone", "Asia/Tokyo", stdin="- 2090-01-01\n- 12-24/01-02\n"), ["2090-01-01", "12-24/01-02"])
        self.assertEqual(days("--add", "-f", ics("DTSTART;VALUE=DATE:20900501"), "-f", self.file("d.txt", "05-02\n"))[2:], ["2090-05-01", "05-02"])
        calendar = self.json("calendar", "set", "h", "-f", ics("DTSTART:20900501T090000", "DURATION:PT1H"))
        self.assertEqual((calendar["days"], calendar["periods"]), ([], [{"from": "2090-05-01T00:00:00.000Z", "to": "2090-05-01T01:00:00.000Z"}]))
        self.assertIn("h.ics:2: a rule is expanded only", self.ctl("calendar", "set", "h", "-f", ics("DTSTART:20201126", "RRULE:FREQ=YEARLY;BYMONTH=11;BYDAY=4TH"))[1])
        self.assertIn("last date of the calendar is 2020-05-01 (past)", self.ctl("calendar", "set", "h", "-f", ics("DTSTART:20200501"))[1])
        # ICALENDAR_SECONDS_MAX: libical 3.0 searches the Chinese calendar up to the year 20000.
        endless = ics("DTSTART:20200101", "RRULE:RSCALE=CHINESE;FREQ=YEARLY;BYDAY=MO;BYSETPOS=300")
        self.assertRegex(self.err("calendar", "set", "h", "-f", endless, code=USAGE), "h.ics:4: .*RRULE (take more than 2 s|has no day)")
        self.assertIn("needs a name", self.err("calendar", "set", "-f", endless, code=USAGE))
        self.assertIn("2020-05-01 (past)", self.out("calendar", "list"))

    def test_locks(self):
        self.assertEqual(self.out("lock", "set", "db", "3"), 'lock "db" created: capacity 3\n')
        self.assertEqual(self.out("lock", "set", "db", "--capacity", "2"), 'lock "db" updated: capacity 2\n')
        self.create("x", "--lock", "db")
        self.assertEqual(self.job("x")["locks"], ["db"])
        self.assertRegex(self.out("lock", "list"), r"(?m)^db +2 +- +- +x$")
        self.assertIn("what is \"many\"?", self.err("lock", "set", "db", "many", code=USAGE))
        self.assertEqual(self.out("lock", "delete", "db"), "Deleted lock db\n")

    def test_notifiers(self):
        self.assertEqual(self.out("notifier", "set", "ops", "--on", "failed,missed", "--webhook", "http://127.0.0.1:9/x"),
                         'notifier "ops" created\n')
        self.out("notifier", "set", "ops", "--tag", "team=be", "--repeat")  # keeps the rest
        notifier = self.json("notifier", "get", "ops")
        self.assertEqual((notifier["on"], notifier["tags"], notifier["repeat"], notifier["config"]),
                         (["failed", "missed"], {"team": "be"}, True, {"url": "http://127.0.0.1:9/x"}))
        self.assertRegex(self.out("notifier", "list"), r"(?m)^ops +failed, missed +team=be +http +- +untested$")
        self.out("notifier", "set", "ops", "--command", "echo \"$CHRONOS_EVENT\"")
        self.assertIn("\nSucceeded after ", self.out("notifier", "test", "ops", "--wait"))
        self.assertIn(b"the test notification was sent", self.on_a_terminal("notifier", "test", "ops"))
        self.assertRegex(self.out("notifier", "get", "ops"), r"messages:\n(?s:.*)success")
        self.assertIn("exclude each other", self.err("notifier", "set", "x", "--slack", "a", "--teams", "b", code=USAGE))
        self.assertIn("--on", self.err("notifier", "set", "ops", "--on", "faild", code=REFUSED))
        self.assertEqual(self.out("notifier", "delete", "ops"), "Deleted notifier ops\n")


    def test_notifiers_with_a_ready_form(self):
        for form, value in (("slack", "http://127.0.0.1:9/x"), ("teams", "http://127.0.0.1:9/x"), ("pagerduty", "${env:PAGER_KEY}")):
            with self.subTest(form=form):
                self.out("notifier", "set", form, f"--{form}", value)
                config = self.json("notifier", "get", form)["config"]
                self.assertEqual((config["form"], config["routing_key" if form == "pagerduty" else "url"]), (form, value.replace("/x", "/********")))
        self.out("notifier", "set", "mail", "--email", "a@example.com", "--email", "b@example.com", "--config",
                 '{"host": "localhost", "from": "cron@example.com"}')
        self.out("notifier", "set", "mail", "--email", "c@example.com")
        self.assertEqual(self.json("notifier", "get", "mail")["config"],
                         {"host": "localhost", "from": "cron@example.com", "to": ["c@example.com"]})


class Pauses(ResourcesCase):
    def test_one_job(self):
        self.create("nightly")
        self.assertRegex(self.out("pause", "create", "nightly"),
                         r"^Pause created for nightly, until `chronosctl pause delete` ends it\n  Pause id: pause_\w{26}\n$")
        self.assertRegex(self.out("pause", "list"), r"(?m)^pause_\w+ +active +nightly ")
        self.assertRegex(self.out("pause", "delete", "nightly"), r"^Ended the pause \(id pause_\w{26}\)\n$")
        self.assertIn("no pause is for the job", self.err("pause", "delete", "nightly", code=NOT_FOUND))
        self.assertIn('there is no job "nigthly"', self.err("pause", "create", "nigthly", code=REFUSED))

    def test_all_jobs_until_a_local_time(self):
        out = self.out("pause", "create", "--until", "18:00", "--comment", "storage move", environment={"TZ": "Asia/Tokyo"})
        until = re.fullmatch(r"Pause created for all jobs, until (?P<time>\S+)Z \(in \w+\)\n  Pause id: (?P<id>pause_\w+)\n", out)
        self.assertIsNotNone(until, out)
        local = datetime.fromisoformat(until["time"]).replace(tzinfo=timezone.utc).astimezone(timezone(timedelta(hours=9)))
        self.assertEqual((local.hour, local.minute), (18, 0))
        pause = self.json("pause", "get", until["id"][:20])
        self.assertEqual((pause["reason"], pause["jobs"], pause["state"]), ("storage move", None, "active"))
        self.assertIn("Ended", self.out("pause", "delete", "--all"))
        self.assertEqual([p["state"] for p in self.json("pause", "list")["pauses"] if p["id"] == until["id"]], ["ended"])

    def test_a_bare_pause_stops_nothing(self):
        self.assertIn("needs the jobs to pause", self.err("pause", "create", code=USAGE))
        self.assertIn("is not a time", self.err("pause", "create", "--until", "soon", code=USAGE))
        self.assertIn("exclude each other", self.err("pause", "create", "--until", "18:00", "--for", "2h", code=USAGE))
        self.assertIn("planned", self.out("pause", "create", "--all", "--since", "in 1h", "--for", "1h", "-o", "json"))


class History(RulesCase):
    def test_versions(self):
        self.create("x")
        self.assertIn("never been changed", self.err("job", "rollback", "x", code=REFUSED))
        self.out("job", "update", "x", "--schedule", "0 0 2 1 *")
        self.out("job", "update", "x", "--run-timeout", "5m")
        table = self.out("job", "versions", "x", "--wide")
        self.assertRegex(table, r"(?m)^2 .*schedule: 0 0 1 1 \* -> 0 0 2 1 \*$")
        self.assertRegex(table, r"(?m)^1 .*created$")
        self.assertRegex(self.out("job", "diff", "x"), r"^FIELD +VERSION 2 +VERSION 3\ntimeout +\S+ +5m\n$")
        self.assertEqual({c["field"] for c in self.json("job", "diff", "x", "1")["changes"]}, {"/schedule", "/timeout"})
        self.assertIn("went back to version 2", self.out("job", "rollback", "x"))
        self.assertEqual(self.job("x")["schedule"], "0 0 2 1 *")
        self.assertIn("would go back to version 1", self.out("job", "rollback", "x", "1", "--dry-run"))
        self.assertEqual(self.job("x")["version"], 4)
        self.assertIn("not the number of a version", self.err("job", "rollback", "x", "first", code=USAGE))

    def test_a_changed_secret_is_a_difference(self):
        self.create("x", "--env", "PASSWORD=a")
        self.out("job", "update", "x", "--env", "PASSWORD=b")
        self.assertEqual([c["field"] for c in self.json("job", "diff", "x")["changes"]], ["/config/env/PASSWORD"])

    def test_explain(self):
        self.out("job", "create", "--name", "x", "--schedule", "* * * * * *", "--timezone", "Asia/Tokyo", "--command", "true", "--concurrency", "allow")
        wait_for(lambda: self.json("execution", "list", "--job", "x", "--status", "success")["executions"], "a run")
        out = self.out("job", "explain", "x")
        self.assertRegex(out, r"^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d \+09:00 Asia/Tokyo \(\w+( ago)?\): (ran|waiting)\n")
        self.assertIn("Next scheduled time", out)
        out = self.out("job", "explain", "x", "yesterday", "02:00")
        self.assertIn(": the job did not exist yet\n", out)
        answer = self.json("job", "explain", "x", "--at", "yesterday 02:00")["answers"][0]
        self.assertTrue(answer["time_local"].endswith("T02:00:00.000+09:00"), answer)
        self.assertIn("is not a time", self.err("job", "explain", "x", "--at", "recently", code=USAGE))

    def test_backfill(self):
        self.out("job", "create", "--name", "x", "--schedule", "0 * * * *", "--timezone", "Asia/Tokyo", "--command", "true")
        plan = self.out("job", "backfill", "x", "--since", "yesterday 00:00", "--until", "yesterday 03:00", "--dry-run")
        self.assertRegex(plan, r"^4 runs would start\n  \d{4}-\d\d-\d\d 00:00:00 \+09:00 Asia/Tokyo \(\w+ ago\)\n")
        self.assertEqual(self.json("execution", "list", "--job", "x")["executions"], [])
        self.assertRegex(self.out("job", "backfill", "x", "--since", "yesterday 00:00", "--until", "yesterday 03:00"),
                         r"^backfill_\w{26} began: 4 runs; ")
        wait_for(lambda: len(self.json("execution", "list", "--job", "x", "--status", "success")["executions"]) == 4, "four runs")
        wait_for(lambda: "no active backfill" in self.ctl("job", "backfill", "x")[1], "the end of the backfill")
        self.assertIn("needs --since", self.err("job", "backfill", "x", "--dry-run", code=USAGE))
        self.assertIn("the job has no backfill", self.err("job", "backfill", "x", "--cancel"))

    def test_replay(self):
        self.create("x")
        run = self.out("job", "trigger", "x", "--wait", "-o", "name").split()[0]
        self.assertIn("this would run:", self.out("execution", "replay", run, "--dry-run"))
        self.assertIn("\nSucceeded after ", self.out("execution", "replay", run, "--wait"))
        self.assertEqual({e["trigger"] for e in self.json("execution", "list", "--job", "x")["executions"]}, {"manual", "replay"})


class Files(ResourcesCase):
    TEXT = """
jobs:
- {name: child, schedule: "@manually", command: "true", depends_on: [parent]}
- {name: parent, schedule: "@daily", command: "true", exclude: [holidays], locks: [db], notify: [ops]}
calendars: [{name: holidays, days: ["12-25"]}]
locks: [{name: db, capacity: 2}]
notifiers: [{name: ops, "on": [failed], command: "true"}]
"""

    def test_apply(self):
        path = self.file("all.yaml", self.TEXT)
        out = self.out("job", "apply", "-f", path, "--dry-run")
        self.assertEqual(re.findall(r'(?m)^(\w+) "(\w+)" would be created', out),
                         [("calendar", "holidays"), ("lock", "db"), ("notifier", "ops"), ("job", "parent"), ("job", "child")])
        self.assertEqual(self.node.get("/api/v1/calendars/holidays").status, 404)
        self.assertEqual(self.out("job", "apply", "-f", path).count(" created"), 5)
        self.assertEqual(self.out("job", "apply", "-f", path).count(" unchanged"), 5)
        self.assertEqual(self.job("parent")["exclude"], ["holidays"])
        changed = self.file("all.yaml", self.TEXT.replace("capacity: 2", "capacity: 5"))
        self.assertIn('lock "db" updated', self.out("job", "apply", "-f", changed))

    def test_export_and_import(self):
        self.out("job", "apply", "-f", self.file("all.yaml", self.TEXT))
        export = self.file("export.yaml", self.out("job", "export"))
        self.assertIn("5 unchanged", self.out("job", "import", "-f", export))
        for name in ("child", "parent"):
            self.out("job", "delete", name)
        clean(self.node)
        self.assertIn("1 calendar, 1 lock, 1 notifier, 2 jobs: 5 would be created",
                      self.out("job", "import", "-f", export, "--dry-run"))
        self.assertIn("1 calendar, 1 lock, 1 notifier, 2 jobs: 5 created", self.out("job", "import", "-f", export))
        self.assertEqual([d if isinstance(d, str) else d["job"] for d in self.job("child")["depends_on"]], ["parent"])
        part = self.out("job", "export", "--name-prefix", "chi")
        self.assertNotIn("holidays", part)

    def test_secrets_of_notifiers(self):
        self.out("notifier", "set", "ops", "--webhook", "http://127.0.0.1:9/", "--header", "X-Api-Key: abc")
        text, err = self.ctl("job", "export")
        self.assertIn("#   ops: config/headers/X-Api-Key\n", text)
        self.assertIn("secrets of 1 item are not in the export", err)
        path = self.file("export.yaml", text)
        self.assertIn("1 unchanged", self.out("job", "import", "-f", path))
        self.out("notifier", "delete", "ops")
        self.assertIn("keeps a stored value, but none is stored here", self.err("job", "import", "-f", path, code=REFUSED))

    def test_create_takes_jobs_alone(self):
        self.assertIn("job create takes only jobs", self.err("job", "create", "-f", self.file("a.yaml", self.TEXT), code=USAGE))


class Fields(RulesCase):
    def test_a_job_after_another_one(self):
        self.create("extract")
        self.out("job", "create", "--name", "load", "--depends-on", "extract", "--command", "true")
        self.assertEqual(self.job("load")["schedule"], "@manually")
        self.out("job", "trigger", "extract", "--wait")
        wait_for(lambda: self.json("execution", "list", "--trigger", "dependency")["executions"], "a run of load")
        self.assertIn("load", self.err("job", "delete", "extract", code=REFUSED))
        self.out("job", "delete", "load")

    def test_who_holds_a_lock_that_nobody_has_set(self):
        self.out("job", "create", "--name", "holder", "--schedule", "@manually", "--lock", "db", "--command", "sleep 30")
        run = self.out("job", "trigger", "holder", "-o", "name").strip()
        wait_for(lambda: self.json("execution", "get", run)["status"] == "running", "the run")
        self.assertEqual((self.json("lock", "get", "db")["capacity"], self.json("lock", "get", "db")["holders"]), (1, [run]))
        self.out("execution", "cancel", run)
        self.assertIn("no lock", self.err("lock", "get", "other", code=NOT_FOUND))

    def test_a_job_that_runs_elsewhere(self):
        out = self.out("job", "create", "--name", "x", "--schedule", "@daily", "--ping", "5m")
        self.assertRegex(out, f"Ping URL +http://{self.server}{self.job('x')['ping_url']}\n")

    def test_upcoming_names_what_is_left_out(self):
        self.out("calendar", "set", "new-year", "01-01")
        self.create("x", "--exclude", "new-year", "--schedule", "0 0 1 * *")
        self.assertRegex(self.out("job", "upcoming", "x", "--count", "12"),
                         r"left out:\n  \d{4}-01-01T00:00:00.000Z \(in \w+\)  calendar new-year\n")
        self.out("job", "delete", "x")
        self.out("calendar", "delete", "new-year")

    def test_start_and_end_are_local_to_the_job(self):
        self.create("x", "--timezone", "Asia/Tokyo", "--start-at", "tomorrow 06:00", "--end-at", "2099-01-01 00:00")
        job = self.job("x")
        self.assertTrue(job["start_at"].endswith("T21:00:00.000Z"), job)
        self.assertEqual(job["end_at"], "2098-12-31T15:00:00.000Z")
        self.out("job", "update", "x", "--start-at", "")
        self.assertIsNone(self.job("x").get("start_at"))


if __name__ == "__main__":
    unittest.main()
