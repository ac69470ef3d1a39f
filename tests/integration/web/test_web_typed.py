# ctest: tier=ci once release
"""The page and chronosctl make the same of the same typed times, periods, tags and numbers. Both are in New York."""
import json
import os
import subprocess
import unittest
from pathlib import Path

from support.cases.web_views import CHECK
from support.ctl import CTL
from support.harness import DEADLINE_S, ROOT, Node, wait_for
from support.web_page import PageCase

DEVICE_ZONE = "America/New_York"
VALUE_OF_FIELD = "return [...document.querySelectorAll('label')].find((one) => one.innerText.startsWith(arguments[0]))?.control.value"


class Typed(PageCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.browser.devtools("Emulation.setTimezoneOverride", timezoneId=DEVICE_ZONE)
        cls.axe = Path(subprocess.run(["sh", ROOT / "tests/web/install.sh"], capture_output=True, text=True, check=True).stdout.strip()).read_text()
        cls.node = cls.enterClassContext(Node())

    def ctl(self, *words):
        environment = {"PATH": os.environ["PATH"], "CHRONOSCTL_SERVER": f"127.0.0.1:{self.node.port}", "TZ": DEVICE_ZONE}
        done = subprocess.run([CTL, *words, "-o", "json"], capture_output=True, text=True, env=environment, timeout=DEADLINE_S, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)

    def fields(self, path, *names):
        document = self.node.get(f"/api/v1/{path}").json
        return {name: document[name] for name in names}

    def ended_runs(self, job, count):
        wait_for(lambda: len(self.node.executions(job, status="success")) == count, f"{count} runs of {job}")
        return self.node.executions(job)

    def assert_usable(self):
        """axe-core finds nothing, and nothing is cut off on a phone."""
        page = self.browser
        page.look(390)
        page.script(self.axe)
        self.assertEqual(page.ask("POST", "/execute/async", {"script": CHECK, "args": [None]}), [])
        self.assertTrue(page.until("return document.documentElement.scrollWidth <= 390"))
        page.look(1280)

    def test_calendars(self):
        entries = ["12-25", "MON-FRI 22:00-06:00", "2037-01-10 22:00/04:00"]
        for name, zone, start in (("tokyo", "Asia/Tokyo", "2037-01-10T13:00:00.000Z"), ("plain", "", "2037-01-11T03:00:00.000Z")):
            self.ctl("calendar", "set", f"{name}-ctl", *entries, "--tag", "team=ops", *(["--timezone", zone] if zone else []))
            page = self.show(self.node, "new/calendar")
            page.write("Name", name)
            page.write("Days and hours", "12-25\n2037-02-30")
            page.write("Time zone", zone)
            page.write("Only for jobs", "team=ops")
            page.press("Save")
            page.sees('"2037-02-30": must be a day')

            page.write("Days and hours", "\n".join(entries))
            page.press("Save")
            page.sees(rf"\n{name}\s[^,]*12-25, MON-FRI 22:00-06:00, 2037-01-10 22:00/2037-01-11 04:00")
            compared = ("days", "weekly", "periods", "timezone", "tags")
            saved = self.fields(f"calendars/{name}", *compared)
            self.assertEqual(saved, self.fields(f"calendars/{name}-ctl", *compared))
            self.assertEqual(saved["periods"][0]["from"], start)

            page = self.show(self.node, f"settings/calendars/{name}")
            page.write("Only for jobs", "team=fin")
            page.press("Save")
            page.sees(f"{name} is saved")
            self.assertEqual(self.fields(f"calendars/{name}", "periods", "tags"), {"periods": saved["periods"], "tags": {"team": "fin"}})

    def test_numbers(self):
        """The defaults, the values of an earlier run, and typed values."""
        params = """{"id": {"type": "number", "default": 9007199254740993}, "share": {"type": "number", "default": 0.12345678901234567891},
                     "price": {"type": "number", "default": 1.10}, "filter": {"type": "json", "default": {"id": 12345678901234567890, "v": 1.10}}}"""
        command = 'echo "$CHRONOS_PARAM_ID $CHRONOS_PARAM_SHARE $CHRONOS_PARAM_PRICE $CHRONOS_PARAM_FILTER"'
        job = f'{{"name": "numbers", "schedule": "@manually", "command": {json.dumps(command)}, "params": {params}}}'
        self.assertEqual(self.node.post("/api/v1/jobs", job.encode()).status, 201)

        def assert_same(count):
            page.press("Run it now")
            newest, before = (self.node.execution(run["id"]) for run in self.ended_runs("numbers", count)[:2])
            self.assertEqual((newest["output"], newest["params"]), (before["output"], before["params"]))
            return newest

        self.ctl("job", "trigger", "numbers", "--wait")
        page = self.show(self.node, "jobs/numbers/trigger")
        self.assertIn("9007199254740993 0.12345678901234567891 ", assert_same(2)["output"])

        self.ctl("job", "trigger", "numbers", "-p", "id=18446744073709551617", "-p", "filter=[1.50,12345678901234567891]", "--wait")
        page = self.show(self.node, "jobs/numbers/trigger")
        page.write("id", "many")
        page.press("Run it now")
        self.assertTrue(page.until("return document.activeElement.matches('[aria-invalid=true]') && document.activeElement.value === 'many'"))
        page.write("id", "18446744073709551617")
        page.write("filter", "[1.50,12345678901234567891]")
        run = assert_same(4)

        page = self.show(self.node, f"jobs/numbers/trigger?like={run['id']}")
        self.assertIn("18446744073709551617", assert_same(5)["output"])

    def test_tags_and_sets_of_a_job(self):
        tags, sets = ["team=ops", "query=a=b"], ["region=eu, list=a,b", '{"region": "us", "list": ""}']
        common = ("--schedule", "@manually", "--command", "true", "--param", "region=", "--param", "list=")
        self.ctl("job", "create", "-n", "sets", *common, "--tag", "old=1", "--each", "region=old")
        self.ctl("job", "create", "-n", "sets-ctl", *common, "--tag", tags[0], "--tag", tags[1], "--each", sets[0], "--each", sets[1])
        page = self.show(self.node, "jobs/sets/edit")
        page.press("More: tags, placement, calendars, locks, dependencies")
        page.write("Tags, one per line", "\n".join(tags))
        page.write("Sets of values", "\n".join(sets))
        page.press_moving("Save")
        page.sees("sets is saved")
        self.assertEqual(self.fields("jobs/sets", "tags", "each"), self.fields("jobs/sets-ctl", "tags", "each"))

    def test_a_pause(self):
        self.node.create(name="paused", schedule="@daily", command="true", tags={"team": "night", "tier": "a=b"})
        other = self.ctl("pause", "create", "--tag", "team=night", "--tag", "tier=a=b", "--since", "2037-01-10 10pm", "--until", "06:00")
        page = self.show(self.node, "new/pause")
        page.write("Only jobs with these tags", "team=night\ntier=a=b")
        page.write("From", "2037-01-10 10pm")
        page.write("Until", "06:00")
        page.press("Continue")
        page.press("Pause it")
        page.sees("is planned")
        [own] = [pause for pause in self.node.get("/api/v1/pauses").json["pauses"] if pause["id"] != other["id"]]
        self.assertEqual([own[key] for key in ("tags", "from", "until")], [other[key] for key in ("tags", "from", "until")])
        self.assertEqual(own["until"], "2037-01-11T11:00:00.000Z")

    def test_backfill(self):
        self.node.create(name="bill", schedule="0 2 * * *", timezone="Asia/Tokyo", command="true")
        page = self.show(self.node, "jobs/bill/backfill")
        page.write("Since, Tokyo time", "2024-01-05")
        page.write("Until, Tokyo time", "2024-01-04")
        page.sees(r"Since \(Fri 5 Jan 2024 00:00\) is later than Until")
        page.press("Start")
        self.assertTrue(page.until("return document.activeElement.value === '2024-01-05'"))

        page.write("Since", "2024-01-02")
        page.sees("(?s)ends when Thu 4 Jan begins.*Start 2 runs")
        self.assertEqual(self.ctl("job", "backfill", "bill", "--since", "2024-01-02", "--until", "2024-01-04", "--dry-run")["total"], 2)
        self.assert_usable()
        page.press("Include Thu 4 Jan")
        page.sees("(?s)Start 3 runs.*Thu 4 Jan 2024 02:00")
        planned = self.ctl("job", "backfill", "bill", "--since", "2024-01-02", "--until", page.script(VALUE_OF_FIELD, "Until"), "--dry-run")["slots"]

        # Somebody else runs the first day meanwhile.
        self.ctl("job", "backfill", "bill", "--since", "2024-01-02", "--until", "2024-01-03")
        self.ended_runs("bill", 1)
        wait_for(lambda: not self.node.get("/api/v1/jobs/bill/backfills").json["backfills"], "the end of the backfill")
        page.press("Start 3 runs")
        page.sees("2 runs of bill begin")
        self.assertEqual(sorted(run["scheduled_time"] for run in self.ended_runs("bill", 3)), planned)

        page = self.show(self.node, "jobs/bill/backfill?from=2024-02-01T00:00:00Z&to=2024-02-02T00:00:00Z")
        page.sees("Start 1 run")
        self.ctl("job", "backfill", "bill", "--since", "2024-02-02", "--until", "2024-02-03")
        self.ended_runs("bill", 4)
        wait_for(lambda: not self.node.get("/api/v1/jobs/bill/backfills").json["backfills"], "the end of the backfill")
        page.press("Start 1 run")
        page.sees("(?s)No run was started")
        page.sees("Nothing is left to run")

    def test_filters_and_search(self):
        self.node.create(name="orders", schedule="@manually", params=["customer"], each=[{"customer": "globex"}, {"customer": "wonka"}], command="echo ORD-217")
        self.node.trigger("orders")
        self.ended_runs("orders", 2)

        page = self.show(self.node, "runs?job=orders")
        page.rows(2)
        page.write("Since", "last night")
        page.sees('Since: "last night" is not a time')
        page.rows(0)

        page.write("Since", "1 hour ago")
        page.write("Until", "in 1 hour")
        page.write("Parameter", "globex ")
        page.rows(1)
        page.write("Text in output", "ORD-217 ")
        page.press("Search")
        page.sees("(?s)1 line in 1 output.*orders for customer=globex")
        self.assertEqual(page.script(VALUE_OF_FIELD, "Until"), "in 1 hour")
        self.assert_usable()

        page.write("Until", "30 min ago")
        page.sees("Nothing found")
        page.write("Until", "last night")
        page.sees('Not searched. Until: "last night" is not a time')

    def test_a_step_runs_for_all_items(self):
        self.node.create(name="customers", schedule="@manually", outputs=["list"], command="""echo 'list=["a","b"]' >>"$CHRONOS_OUTPUTS" """)
        self.node.create(name="extract", depends_on=["customers"], params=["customer"], each="${output:customers.list}", command="true")
        self.node.create(name="invoice", depends_on=["extract"], command="true")
        self.assertEqual(self.fields("jobs/invoice/params", "list_job"), {"list_job": "customers"})

        page = self.show(self.node, "jobs/extract")
        page.press("Run now")
        page.sees("The form below runs one item")
        self.assert_usable()
        page.press("Run customers, and then all items")
        self.assertCountEqual([run["params"]["customer"] for run in self.ended_runs("invoice", 2)], ["a", "b"])

        page = self.show(self.node, "jobs/extract/trigger")
        page.write("customer", "c")
        self.assertNotIn("Output", page.text())
        page.press("Run it now")
        self.assertEqual(self.ended_runs("invoice", 3)[0]["params"], {"customer": "c"})

        self.node.patch("/api/v1/jobs/extract", {"env": {"ALL": "${output:customers.list}"}})
        self.assertEqual(self.fields("jobs/extract/params", "outputs"), {"outputs": ["customers.list"]})

    def test_a_wrong_filter_of_the_forecast_names_no_route(self):
        page = self.show(self.node, "forecast?pipeline=nosuch")
        page.sees("no job .?nosuch")
        self.assertNotIn("/api/", page.text())


if __name__ == "__main__":
    unittest.main(verbosity=2)
