# ctest: tier=ci once release timeout=600
# ctest: tier=long part=scale full -- -k Large
"""After a bad night, the page says what failed, for whom, and why. CHRONOS_TEST_WRITE_DOCS=1 writes the README's picture."""
import base64
import os
import unittest

from support.cases.bad_morning import FIRST_NIGHT, NAMES, Company
from support.cases.web_grid import GRID, TEXTS, GridCase
from support.clock import Clock
from support.harness import ROOT, Node, wait_for
from support.web_page import MARKUP, Guarded

IN_VIEW = "return [...document.querySelectorAll(arguments[0])].filter((one) => one.getBoundingClientRect().bottom <= innerHeight).length"
TOP = "return document.querySelector(arguments[0]).getBoundingClientRect().top"
WRAPPED = """
const lines = (cell) => {
  const range = document.createRange();
  range.selectNodeContents(cell);
  return range.getBoundingClientRect().height / parseFloat(getComputedStyle(cell).lineHeight);
};
return [...document.querySelectorAll("tbody :is(th, td)")].filter((cell) => lines(cell) > 1.5).map((cell) => cell.dataset.name);
"""


class Morning(GridCase):
    def test_the_overview_and_the_lists(self):
        with Clock(FIRST_NIGHT - 600) as clock, Node(clock=clock) as node:
            company = Company(node, clock, NAMES[:4])
            company.create_pipeline(deadline="09:00")
            company.create_others()
            company.night()
            page = self.show(node)
            page.sees("(?s)No problems.*Succeeded")
            self.assertEqual(page.script(IN_VIEW, ".timeline"), 1)

            page.open("about:blank")
            company.bad_night()
            self.check_overview(self.show(node))
            self.check_jobs(page)
            self.check_runs(page)

            self.go("jobs/postgres-backup/edit", "The next apply of infra undoes what you save here")
            self.go(f"runs/{node.executions('postgres-backup')[0]['id']}", "Retry does the missing work.*\nReplay repeats this run")
            problem = node.get("/api/v1/problems?job=postgres-backup").json["problems"][0]["id"]
            node.post(f"/api/v1/problems/{problem}/retry", {})
            self.go("settings/audit", "retried a problem of postgres-backup")
            page.script("document.querySelectorAll('details').forEach((one) => (one.open = true))")
            page.sees(r'depends_on\s+\["etl-extract"\]')

    def check_overview(self, page):
        page.sees("(?s)7 problems need attention.*Started by the hook of deploy-staging.*may miss its deadline.*send-invoices differs from its source.*Runs per hour")
        lines = page.script(TEXTS, ".first-line")
        self.assertIn("etl-transform customer=globex ValueError: could not convert string to float: ''", lines)
        self.assertEqual(len([line for line in lines if line.startswith("crm-sync timed out after 20s")]), 1, lines)
        self.assertEqual([page.text().count(text) for text in ("ValueError", "fetching page", "may miss its deadline", "job_0")], [1, 0, 1, 0], page.text())
        self.assertGreaterEqual(page.script(IN_VIEW, ".trouble"), 5)
        tops = [page.script(TOP, part) for part in (".troubles", ".heads-up", ".timeline")]
        self.assertEqual(tops, sorted(tops))
        if os.environ.get("CHRONOS_TEST_WRITE_DOCS"):
            (ROOT / "docs/guides/web-page.png").write_bytes(base64.b64decode(page.devtools("Page.captureScreenshot")["data"]))
        self.audit()

        page.press("Approve deploy-production for ref=v1.4.2")
        page.sees(r"ref \(given by the hook of deploy-staging\)")
        page.keys("Escape")

    def check_jobs(self, page):
        self.go("jobs", r"etl-extract 3 steps[^\n]*\s+failing\s+etl-transform: .*customer=\w+[^]*(ValueError|KeyError)")
        self.assertNotIn("etl-load", page.text())
        page.press("3 steps of etl-extract")
        page.sees(r"etl-load\s+blocked")
        self.assertEqual(page.text().count("KeyError") + page.text().count("ValueError"), 1)
        self.audit()

        page.write("Name, description or command", "deploy-prod")
        page.sees(r"(?s)1 of 2 steps.*\ndeploy-production\s+waiting")
        page.keys("Enter")
        page.sees("Runs after deploy-staging")

    def check_runs(self, page):
        self.go("runs", r"etl-transform\s+customer=globex\s+today 02:00\s+failed: exit code 1 ValueError")
        page.write("Parameter", "umbrella")
        page.rows(6)
        self.assertEqual(set(page.script(TEXTS, ".params")), {"customer=umbrella"})
        self.audit()

    def test_a_deadline_at_risk_is_not_late(self):
        with Clock(FIRST_NIGHT - 600) as clock, Node(clock=clock) as node:
            node.create(name="build", schedule="0 2 * * *", command="true", deadline="10m")
            node.create(name="release", depends_on=["build"], command="true", approval=True)
            clock.set(FIRST_NIGHT)
            clock.step_until(lambda: node.get("/api/v1/problems").json["total"], "the risk", 5)
            page = self.show(node)
            page.sees("1 job needs attention: 1 may miss a deadline")
            self.assertEqual(page.script("return document.querySelector('.trouble .mark').className"), "mark slow")
            self.go("jobs", r"build 2 steps[^\n]*\s+at risk\s+may miss its deadline")

            clock.set(FIRST_NIGHT + 600)
            clock.step_until(lambda: "at_risk" not in node.get("/api/v1/problems").json["problems"][0], "the missed deadline", 5)
            self.show(node, "jobs").sees(r"build 2 steps[^\n]*\s+late\s+missed its deadline")
            self.go("", "1 job needs attention: 1 is late")

    def test_names_and_lists_are_readable(self):
        with Clock(FIRST_NIGHT) as clock, Node(clock=clock) as node:
            node.put("/api/v1/calendars/holidays", {"days": ["2035-01-01", "2035-03-20"]})
            node.create(name="report", schedule="0 9 * * *", command="true", exclude=["holidays"])
            answer = node.post("/api/v1/jobs/report/backfill", {"from": "2035-03-04T00:00:00Z", "to": "2035-03-05T00:00:00Z"})
            self.assertEqual(answer.status, 202, answer)
            mail = {"host": "mail.example.com", "from": "a@example.com", "to": ["b@example.com", "c@example.com"], "subject": "Hello"}
            node.create(name="mail", schedule="@manually", executor="smtp", config=mail)
            clock.step_until(lambda: node.get("/api/v1/attention").json.get("early_warnings"), "the warning", 15)

            page = self.show(node)
            page.sees("Calendar holidays of report runs out")
            self.assertNotIn("`", page.text())
            self.go("settings/audit", "began a backfill of report")
            self.go("jobs/mail", r"To\s+b@example.com\nc@example.com")

    def test_a_long_error_wraps_alone(self):
        with Node() as node:
            node.create(name="daily-sales-report", schedule="@manually", params={"note": MARKUP * 9}, command="true", expect={"output_contains": ["word " * 45]})
            node.ended(node.trigger("daily-sales-report")["id"])
            page = self.show(node, "runs")
            page.sees("word word")
            self.assertEqual(page.script(WRAPPED), ["Result"])
            self.audit()


class Grid(GridCase):
    def test_which_of_50_customers_failed(self):
        """Retention keeps 60 runs of a job, so it deletes a part of the first night."""
        customers = [*NAMES, MARKUP, *(f"shop-{i}" for i in range(39))]
        with Clock(FIRST_NIGHT - 600) as clock, Node("storage: {executions_per_job: 60}\n", clock=clock) as node:
            company = Company(node, clock, customers)
            company.create_pipeline()
            company.night()
            company.fail("shop-38", "KeyError: 'vat_id'")
            company.night()
            wait_for(lambda: len(node.get("/api/v1/rounds?limit=1000").json["rounds"]) < 75, "retention")

            page = self.show(node, "pipelines")
            page.press("etl-extract")
            page.sees("(?s)customer=shop-38 KeyError: 'vat_id'.*failed for 1 of 50")
            self.assertRegex(page.script(GRID)[0], r"^shop-38 \w+ failed$")
            page.press("Show more")
            page.rows(50)
            self.assertIn("acme retention succeeded", page.script(GRID))
            self.audit()

            clock.step(60)
            node.trigger("etl-extract", params={"customer": "acme"})
            page.write("Find customer", "GLOB")
            self.grid_begins("globex retention succeeded run")
            page.sees("(?s)did not run.*deleted by retention")

            page.write("Find customer", "shop-38")
            page.sees(r"shop-38\s+(deleted by retention\s+)?did not run")
            page.rows(1)
            page.script("document.querySelector('.nights a:has(.bad)').click()")
            page.sees("(?s)The round of etl-extract failed.*customer=shop-38.*KeyError")
            self.assertTrue(page.until("return document.querySelector('.nights [aria-current] .bad')"))

    def test_a_scoped_token_sees_no_private_parameter(self):
        with Guarded() as node:
            node.headers = {"Authorization": f"Bearer {node.token}"}
            node.create(name="theirs", schedule="@manually", params=["customer"], each=[{"customer": name} for name in NAMES[:2]], command="true")
            node.create(name="ours", depends_on=["theirs"], command="echo broken; false", tags={"team": "a"})
            node.trigger("theirs")
            wait_for(lambda: len(node.executions("ours", status="failed")) == 2, "both failures")
            token = node.post("/api/v1/tokens", {"name": "tom", "role": "viewer", "tags": {"team": "a"}}).json["token"]
            run = node.executions("ours")[0]

            page = self.show(node)
            page.write("Token", token)
            page.press("Sign in")
            for view, text in (("", "broken"), ("jobs", "broken"), ("runs", "exit code 1"), ("runs?param=acme", "no such run"), ("jobs/ours", "History"),
                               ("pipelines/ours", "2 rounds"), (f"rounds/{run['round']}", "Last lines")):
                self.go(view, text)
                self.assertNotRegex(page.script("return document.querySelector('main').innerHTML").replace('value="acme"', ""), "acme|globex", view)
            page.script("sessionStorage.clear()")


class Items(GridCase):
    def test_failed_items_are_found_and_retried(self):
        with Node() as node:
            customers, fixed = node.work / "customers", node.work / "fixed"
            node.create(name="customers", schedule="@manually", outputs=["list"], command=f'(echo "list<<END"; cat {customers}; echo END) >>"$CHRONOS_OUTPUTS"')
            node.create(name="extract", depends_on=["customers"], params=["customer"], command="true")
            fails = f'case "$CHRONOS_PARAM_CUSTOMER" in globex | "<"*) test -e {fixed} || {{ echo "no table"; exit 1; }} esac'
            node.create(name="load", depends_on=["extract"], command=fails)
            node.create(name="report", depends_on=["load"], command="true")
            page = self.show(node, "jobs/extract/edit")
            page.write("Sets of values", "${output:customers.list}")
            page.press_moving("Save")
            page.sees(r"(?s)extract is saved")
            page.sees(r"(?s)Settings.*\$\{output:customers.list\}")
            self.go("jobs/report/edit", "Other settings")
            page.press("Parameters, outputs, approval, rate limits")
            page.press("Run once, after all items")
            page.press_moving("Save")
            page.sees("report is saved")

            for names, status in (["acme", "hooli"], "success"), ([*NAMES, MARKUP, "zeta"], "failed"):
                customers.write_text("\n".join(names) + "\n")
                parent = node.trigger("customers")["id"]
                wait_for(lambda parent=parent, status=status: node.get(f"/api/v1/rounds/{parent}").json["status"] == status, "the end of the round")

            self.go("pipelines/customers", "failed for 2 of 12")
            self.grid_begins(f"{MARKUP} run failed", "globex run failed", "acme succeeded succeeded")
            self.audit()
            page.script("document.querySelectorAll('.nights td a:has(.bad)')[1].click()")
            page.sees("(?s)The round of extract failed.*customer=globex.*no table")
            page.press("the whole round")
            page.sees(r"(?s)The round of customers failed.*no table.*extract\s+12 of 12\s+load\s+10 of 12\s+report")
            page.script("document.querySelector('.box.is-failed').click()")
            page.sees(r"(?s)Retry from here.*12 items: 2 failed, 10 succeeded\s+customer=globex")
            self.audit()

            fixed.touch()
            page.press("Retry from here")
            page.sees(r"load \(2 items\)")
            page.press("Also repeat the items that have succeeded")
            page.sees(r"load \(12 items\)")
            page.press("Also repeat the items that have succeeded")
            page.sees(r"load \(2 items\)")
            page.press("Retry it")
            page.sees("The round of customers succeeded")
            self.grid_begins(f"{MARKUP} run succeeded", "acme succeeded succeeded")
            self.assertEqual([len(node.executions(name, status="success")) for name in ("load", "report")], [14, 2])

    def fail_two_items(self, node):
        """acme fails in extract, and globex in load. archive only has a skipped item. Returns the id of the round."""
        def fails(name, error):
            return f'[ "$CHRONOS_PARAM_CUSTOMER" != {name} ] || {{ echo {error}; exit 1; }}'

        each = [{"customer": name} for name in NAMES[:3]]
        node.create(name="customers", schedule="@manually", command="true")
        node.create(name="extract", depends_on=["customers"], params=["customer"], each=each, command=fails("acme", "no table"))
        node.create(name="load", depends_on=["extract"], command=fails("globex", "no VAT id"))
        node.create(name="archive", depends_on=["extract"], command="true")
        parent = node.trigger("customers")["id"]
        wait_for(lambda: node.get(f"/api/v1/rounds/{parent}").json["status"] == "failed", "the end of the round")
        return parent

    def test_each_view_leads_to_both_failures(self):
        with Node() as node:
            parent = self.fail_two_items(node)
            page = self.show(node)
            page.sees("(?s)Nobody gets an alert.*no table")
            self.assertEqual(page.text().count("because there is no notifier"), 1)
            page.press("Retry: " + node.get("/api/v1/problems?job=extract").json["problems"][0]["subject"])
            page.sees(r"Retry extract \(customer=acme\)\?")
            page.keys("Escape")

            self.go("jobs", r"extract: .*customer=acme.*; 1 more step is failing")
            self.go("pipelines", r"(extract customer=acme no table|load customer=globex no VAT id)\s+1 more problem")
            self.audit()
            self.go("runs", r"customer=acme\s+.*\s+failed: exit code 1 no table")
            page.sees(r"customer=globex\s+.*\s+failed: exit code 1 no VAT id")
            self.audit()
            self.go("jobs/extract", r"Newest run[^]*?Succeeded, .*\s+customer=")
            self.go(f"rounds/{parent}", "(?s)4 steps: 2 failed, 1 skipped, 1 succeeded.*1 more step has failed")
            self.go("jobs/customers", "Other steps of its pipeline have 2 problems")

    def test_a_scoped_token_sees_no_private_item(self):
        """The token sees the grid of its own list. It sees neither the items of another team's list nor the parameter of the first job."""
        with Guarded() as node:
            node.headers = {"Authorization": f"Bearer {node.token}"}
            each = [{"customer": name} for name in NAMES[:2]]
            node.create(name="first", schedule="@manually", params={"account": "hooli"}, command="true")
            node.create(name="theirs", depends_on=["first"], params=["customer"], each=each, command="true")
            node.create(name="after", depends_on=["theirs"], command="echo broken; false", tags={"team": "a"})
            node.create(name="ours", depends_on=["first"], params=["shard"], each=[{"shard": "s1"}], command="true", tags={"team": "a"})
            parent = node.trigger("first")["id"]
            wait_for(lambda: node.get(f"/api/v1/rounds/{parent}").json["status"] == "failed", "the end of the round")
            item = node.executions("after")[0]["round"]
            token = node.post("/api/v1/tokens", {"name": "tom", "role": "viewer", "tags": {"team": "a"}}).json["token"]

            page = self.show(node, "pipelines/first")
            page.write("Token", node.token)
            page.press("Sign in")
            self.grid_begins("acme failed", "globex failed")
            self.go("", "Problems")
            self.sign_in(page, token)
            for view, text in (("pipelines/ours", r"Items of ours[^]*s1"), (f"rounds/{parent}", "Also failed: item"),
                               (f"rounds/{item}", r"item \d[^]*broken"), ("pipelines", "broken"), ("runs", "broken"), ("", "broken")):
                self.go(view, text)
                self.assertNotRegex(page.script("return document.querySelector('main').innerHTML"), "acme|globex|hooli", view)
            page.script("sessionStorage.clear()")


if os.environ.get("CHRONOS_TEST_SCALE") == "full":
    class Large(GridCase):
        def test_more_rounds_than_one_page(self):
            each = {"params": ["c"], "each": [{"c": f"c{i}"} for i in range(1000)], "command": 'test "$CHRONOS_PARAM_C" != c987'}
            with Node("storage: {executions_per_job: 2000}\n") as node:
                node.create(name="sets", schedule="@manually", **each)
                node.create(name="first", schedule="@manually", command="true")
                node.create(name="items", depends_on=["first"], **each)
                for count, name in enumerate(("sets", "sets", "first"), 1):
                    node.trigger(name)
                    wait_for(lambda count=count: len(node.executions(status="failed")) == count and node.metric("chronos_open_runs") == 0, "the runs", 300)

                self.show(node, "jobs/sets").sees("failed for 1 of 1,000")
                self.grid_begins("c987 failed failed", "c0 succeeded succeeded")
                self.go("pipelines/first", "(?s)Items of items.*failed for 1 of 1,000.*999 of 1,000")
                self.grid_begins("c987 failed", "c0 succeeded")

        def test_the_last_of_10000_items(self):
            """The items wait for approval, so that only one command runs."""
            with Node() as node:
                node.create(name="first", schedule="@manually", outputs=["list"], command='(echo "list<<END"; seq -f c%.0f 10000; echo END) >>"$CHRONOS_OUTPUTS"')
                node.create(name="items", depends_on=["first"], params=["c"], each="${output:first.list}", command="false", approval=True)
                node.trigger("first")
                wait_for(lambda: node.get("/api/v1/pipelines/first").json.get("approvals") == 10000, "the items", 300)

                page = self.show(node, "pipelines/first")
                page.sees("(?s)9,997 more runs wait for approval.*12 of 10,000")
                page.rows(12)
                page.write("Find c", "c10000")
                self.grid_begins("c10000 approval")
                page.script("document.querySelector('.nights td a').click()")
                page.press("Approve items for c=c10000")
                page.press("Approve it")
                page.sees("failed for 1 of 10,000")
                self.grid_begins("c10000 failed", "c1 approval")


if __name__ == "__main__":
    unittest.main(verbosity=2)
