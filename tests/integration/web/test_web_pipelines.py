# ctest: tier=ci once release timeout=600
"""Pipelines in the web page: the graph, resume, parameters, approval, calls, and their fields in the editor."""
import shutil
import unittest

from support.harness import wait_for
from support.web_page import MARKUP, Guarded, PageCase

HOSTILE = f"{MARKUP} \"q\" $(id) ${{file:/etc/hostname}}\nsecond line"
BOXES = "return [...document.querySelectorAll('.box')].map((box) => box.title)"


class Pipelines(PageCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.node = Guarded().__enter__()
        cls.addClassCleanup(cls.node.__exit__, None, None, None)
        cls.node.headers = {"Authorization": f"Bearer {cls.node.token}"}

    def visit(self, view, token=None):
        """Opens a view as ana, or as the owner of the token."""
        self.origins.add(f"http://127.0.0.1:{self.node.port}")
        self.browser.open(f"http://127.0.0.1:{self.node.port}/web/icon.svg")
        self.browser.script("sessionStorage.setItem('chronos.token', arguments[0])", token or self.node.token)
        return self.show(self.node, view)

    def box(self, label):
        """Waits for the box whose description begins so."""
        found = self.browser.until("return [...document.querySelectorAll('.box')].find((box) => box.title.startsWith(arguments[0]))?.title", label)
        self.assertTrue(found, (label, self.browser.script(BOXES)))
        return found

    def choose(self, label):
        self.box(label)
        self.browser.script("[...document.querySelectorAll('.box')].find((box) => box.title.startsWith(arguments[0])).click()", label)

    def test_the_retry_of_a_lost_step_needs_a_tick(self):
        """A restore loses a run that waits for approval."""
        with Guarded() as old:
            old.headers = self.node.headers
            old.create(name="pay", schedule="@manually", command="true", approval=True)
            run = old.trigger("pay")["id"]
            snapshot = shutil.copy(old.post("/api/v1/cluster/snapshots").json["file"], self.node.work)
        restored = Guarded()
        restored.arguments = ["--restore-snapshot", snapshot]
        self.node = self.enterContext(restored)
        restored.headers = old.headers

        page = self.visit(f"rounds/{run}")
        page.press("Retry")
        page.sees("It cannot be retried.*may have been done")
        page.press("Also retry lost work, which may have been done")
        page.sees(r"Runs again\s+pay")
        page.press("Retry it", "button:enabled")
        wait_for(lambda: restored.get("/api/v1/approvals").json["approvals"], "the new run")

    def test_round(self):
        """A trigger with parameters, a failure, a resume, and an approval by another person, all without loading the page again."""
        node, fixed = self.node, self.node.work / "fixed"
        node.create(name="dump", schedule="@manually", outputs=["file"], command='printf "file<<END\\n%s\\nEND\\n" "$CHRONOS_PARAM_NOTE" >>"$CHRONOS_OUTPUTS"',
                    params={"region": {"choices": ["eu", "us"], "default": "eu"}, "rows": {"type": "number", "max": 9, "default": 1}, "note": {"description": MARKUP}})
        node.create(name="orders", depends_on=["dump"], command="true")
        node.create(name="customers", depends_on=["dump"], command=f"test -e {fixed}")
        node.create(name="publish", depends_on=["orders", "customers"], command="true", approval={"role": "operator", "others_only": True, "timeout": "1h"})
        page = self.visit("jobs/dump")
        page.press("Run now")
        page.choose("region", "us")
        page.write("rows", "10")
        page.write("note", HOSTILE)
        page.press("Run it now")
        page.sees("Not started.*rows")
        page.write("rows", "9")
        page.press("Run it now")
        page.sees(r"(?s)dump succeeded.*Parameters.*onerror.*region\s+us.*Outputs\s+file\s+<img.*second line")
        [run] = node.executions("dump")
        self.assertEqual((run["params"], run["outputs"]), ({"note": HOSTILE, "region": "us", "rows": 9}, {"file": HOSTILE}))
        page.press("See the graph")
        page.sees(r"(?s)The round of dump failed.*4 steps: 1 failed, 1 skipped, 2 succeeded.*Outputs\s+file\s+<img")
        self.assertRegex(self.box("publish: skipped"), "after (orders, customers|customers, orders)")
        self.assertIn("on the critical path", self.box("dump: succeeded"))

        page.script("document.querySelector('.box[tabindex=\"0\"]').focus()")
        page.keys("Right", "Right")
        self.assertRegex(page.focused(), "^publish")
        page.keys("Enter")
        page.sees(r"publish\s+(See the run\s+)?See the job")

        node.patch("/api/v1/jobs/customers", {"description": "fixed"})
        fixed.touch()
        page.press("Retry")
        page.sees(r"(?s)Runs again\s+customers\s+Follows\s+publish\s+Keeps its result\s+dump, orders.*Changed since this round: customers")
        self.audit_page()
        page.write("Comment", "the disk was full")
        page.press("Retry it")
        page.sees("(?s)The round of dump waits for approval.*another person must approve it")
        self.box("customers: succeeded")
        self.assertNotIn("Approve", page.text())

        ben = node.post("/api/v1/tokens", {"name": "ben", "role": "operator"}).json["token"]
        node.patch("/api/v1/jobs/publish", {"command": "true # edited"})
        pause = node.post("/api/v1/pauses", {"jobs": ["publish"], "reason": "audit"}).json
        named = f"publish for note={' '.join(HOSTILE.split())[:31]}…, region=us, rows=9"
        self.visit("", ben).press(f"Approve {named}")
        page.sees(r"(?s)Approve publish for .*rows=9\?.*publish is paused.*changed since. This run keeps version 1.*region \(given by \w+\)\s+us.*dump.file\s+<img")
        page.write("Comment", MARKUP)
        page.press("Approve it")
        page.sees("rows=9 is approved. Note: .*changed")
        page.press("See the run", ".said a")
        held = "publish is paused until somebody resumes: audit. An approved run starts when"
        page.sees(f"(?s){held}.*Approved")
        page.press("See the graph")
        page.sees(f"(?s)The round of dump.*{held}")
        page.press("publish", ".gantt a")
        node.delete(f"/api/v1/pauses/{pause['id']}")
        page.sees(r"(?s)publish succeeded.*Approved\s+by ben, .*: <img")
        page.press("See the graph")
        page.sees(r"(?s)The round of dump succeeded.*Retried\s+1 time.*1 round")
        page.press("Critical path")
        page.sees("Faster steps elsewhere")
        self.audit_page()

        self.choose("orders")
        page.press("Retry from here")
        page.sees(r"Runs again\s+orders\s+Follows\s+publish")
        page.press("Retry it")
        page.sees("publish waits for approval")
        self.visit(f"runs/{node.get('/api/v1/approvals').json['approvals'][0]['id']}").press(f"Refuse {named}")  # the link of a notifier
        page.press("Refuse it")
        page.sees("the approval was refused")

    def test_from_the_list_to_the_error(self):
        """Two clicks, on a desk and on a phone. The round of another region has succeeded since."""
        node, branches = self.node, ["tax", "fees", "refunds", "credits"]
        node.create(name="ledger", schedule="0 2 29 2 *", command="true", params={"region": {"default": "eu"}})
        for name in branches:
            node.create(name=name, depends_on=["ledger"], command='seq 40; echo "no rate for $CHRONOS_PARAM_REGION"; test $CHRONOS_PARAM_REGION = eu' if name == "fees" else ":")
        for region, status in (("us", "failed"), ("eu", "success")):
            first = node.post("/api/v1/jobs/ledger/trigger", {"params": {"region": region}}).json["id"]
            wait_for(lambda first=first, status=status: node.get(f"/api/v1/rounds/{first}").json["status"] == status, "the end of the round")
        [problem] = node.get("/api/v1/pipelines/tax").json["problems"]
        for width, height in ((1280, 800), (360, 640)):
            self.browser.look(width, height)
            page = self.visit("pipelines?q=ledger")
            page.sees(r"(?s)ledger\s+1 problem.*5 steps: ledger, tax, fees.*succeeded.*Next: ")
            page.press("ledger")
            page.press(f"See the round of {problem['subject']}")
            page.sees(r"(?s)The round of ledger failed\s+\w+ \d+ \w+ [\d:]+, region=us.*test exited with 1.*no rate for us.*region=us.*region=eu.*2 rounds")
            self.assertTrue(page.script(f"return scrollY === 0 && document.querySelector('.failure pre').getBoundingClientRect().bottom <= {height}"), width)
            self.assertEqual(page.script(f"return [...document.querySelectorAll('.box')].map((box) => box.getBoundingClientRect()).filter((at) => at.left >= 0 && at.right <= {width}).length"), 5)
        self.visit("pipelines?q=ledger").press("Pause: ledger")
        page.press("Pause them")
        page.sees("1 problem, paused")
        page.press("Resume: ledger")
        page.sees("The pause of the pipeline ledger has ended")
        page.press("Backfill: ledger")
        page.sees("Backfill past times")
        self.visit("jobs?q=e").sees(r"(?s)Need attention.*ledger\s+4 of 5 steps.*failing\s+ledger\s.*\sfees\s")

    def test_trigger_that_repairs(self):
        self.node.create(name="source", schedule="@manually", command="true", params={"region": {"default": "eu"}})
        self.node.create(name="sink", depends_on=["source"], command="false")
        first = self.node.post("/api/v1/jobs/source/trigger", {"params": {"region": "us"}}).json["id"]
        wait_for(lambda: self.node.get(f"/api/v1/rounds/{first}").json["status"] == "failed", "the failed round")
        page = self.visit("jobs/sink/trigger")
        page.press("Run it now")
        page.sees("sink for region=us was started. Note: the run repairs the round .*region=us")

    def test_mark_and_cancel(self):
        node = self.node
        node.create(name="fetch", schedule="@manually", outputs=["path"], command="exit 1")
        node.create(name="use", depends_on=["fetch"], env={"P": "${output:fetch.path}"}, command=f'printf %s "$P" >{node.work}/got; exec sleep 600')
        first = node.ended(node.trigger("fetch")["id"])
        page = self.visit("jobs/fetch")
        page.press("Pipeline")
        page.sees(r"(?s)2 steps.*The round of .* failed.*1 round")
        self.box("use: skipped")
        page.script("document.querySelector('.history td a').click()")  # the cell of fetch
        page.press("Mark as done")
        page.sees("Missing outputs: fetch.path. Without them, use will fail")
        page.write("Output path", HOSTILE)
        self.assertTrue(page.until("return !document.body.innerText.includes('Missing outputs')"))
        page.sees(r"Marked as done\s+fetch\s+Follows\s+use")
        page.press("Mark it and continue")
        self.box("fetch: marked as done")
        self.box("use: running")
        wait_for(lambda: (node.work / "got").exists() and (node.work / "got").read_text() == HOSTILE, "the output")
        page.press("Cancel the round")
        page.press("Cancel it")
        page.sees("The round of fetch was cancelled")
        self.assertEqual(node.get(f"/api/v1/rounds/{first['id']}").json["status"], "cancelled")
        page.press("Rounds")
        page.sees(r"fetch\s.*\scancelled\s+1 of 2 steps succeeded")

        viewer = node.post("/api/v1/tokens", {"name": "vera", "role": "viewer"}).json["token"]
        self.visit(f"rounds/{first['id']}?step={first['job_id']}", viewer).sees("(?s)See the job.*vera, viewer")
        self.assertNotIn("Retry from", page.text())
        node.create(name="broken", schedule="@manually", command="exit 1")
        node.ended(node.trigger("broken")["id"])
        page.script("location.hash = '#/'")
        page.sees("broken the process exited")
        self.assertEqual(page.script("return document.querySelectorAll('.trouble button').length"), 0)

    def test_many_steps(self):
        """Parallel steps share a box, which leads to the one that failed."""
        names = [f"part-{i:02}" for i in range(40)]
        self.node.create(name="top", schedule="@manually", command="true")
        for name in names:
            self.node.create(name=name, depends_on=["top"], command="false" if name == "part-37" else "true")
        self.node.create(name="sum", depends_on=names, command="true")
        page = self.visit(f"rounds/{self.node.trigger('top')['id']}")
        self.choose("part-*: 40 steps: 1 failed, 39 succeeded")
        self.assertEqual(len(page.script(BOXES)), 3)
        page.sees(r"part-\*: 1 failed, 39 succeeded\s+part-37\s+failed")
        page.press("part-37", ".members button")
        page.sees("Mark as done")

    def test_calls(self):
        node, works = self.node, self.node.work / "works"
        node.create(name="remind", schedule="@manually", params={"user": {"type": "number"}}, command=f"test -e {works}")
        calls = [{"key": key, "delay": "0s", "params": {"user": 1}, "group": "acme"} for key in ("repeat", "b")]
        self.assertLess(node.post("/api/v1/jobs/remind/calls", {"calls": calls}).status, 300)
        page = self.visit("jobs/remind")
        page.press("2 failed")
        page.rows(2)
        page.write("Key", "repeat")
        page.rows(1)
        self.assertNotRegex(page.text(), "(Delete|Retry) the failed")
        page.press("Delete repeat")
        page.press("Delete it")
        page.sees("1 call deleted")
        works.touch()
        page.write("Key", "")
        page.press("Retry the failed")
        page.press("Retry them")
        page.sees("0 waiting, 0 running, 0 failed")
        page.choose("State", "waiting")
        page.press("New call")
        for label, text in (("Its key", "trial-4711"), ("When", "72h"), ("Its group", "acme"), ("user", "many")):
            page.write(label, text)
        page.press("Create the call")
        page.sees("Not done.*user")
        page.write("user", "9007199254740993")  # JavaScript has no such number
        page.press("Create the call")
        page.sees(r"trial-4711\s+acme\s.*\swaiting\s+user=9007199254740993")
        self.audit_page()
        node.create(name="follow-up", depends_on=["remind"], command="true")
        page.press("New call")
        for label, text in (("Its key", "trial-4711"), ("When", "96h"), ("user", "2")):
            page.write(label, text)
        page.press("Create the call")
        page.sees("saved in the group acme, and replaces.*Note: .*dependents")
        self.assertEqual(node.get("/api/v1/jobs/remind/calls/trial-4711").json["group"], "acme")
        page.press("Delete trial-4711")
        page.press("Delete it")
        page.sees("There is no such call")
        self.assertEqual([run["call"]["key"] for run in node.executions("remind", status="success")], ["b"])

    def test_run_of_a_failed_call(self):
        node, works = self.node, self.node.work / "delivers"
        node.create(name="deliver", schedule="@manually", command=f"test -e {works}")
        node.post("/api/v1/jobs/deliver/calls", {"key": "b1"})
        wait_for(lambda: node.get("/api/v1/jobs/deliver/calls/b1").json["status"] == "failed", "the failed call")
        [failed] = node.executions("deliver")
        works.touch()
        page = self.visit(f"runs/{failed['id']}")
        page.sees("Retry the call")
        self.assertNotRegex(page.text(), "Run now|Replay")
        page.press("Retry the call")
        page.sees("The call has since succeeded")
        self.assertNotRegex(page.text(), "Run now|Retry the call")
        self.assertEqual([run["idempotency_key"] for run in node.executions("deliver")], [failed["idempotency_key"]] * 2)

    def test_run_of_a_failed_step(self):
        """The backfill form leads to two failed rounds. The run of the older one resumes that round, once."""
        node, fixed = self.node, self.node.work / "mended"
        node.create(name="night", schedule="0 2 1 1 *", command="true", tags={"team": "a"})
        node.create(name="bill", depends_on=["night"], command=f"test -e {fixed}")
        node.post("/api/v1/jobs/night/backfill", {"from": "2023-12-01T00:00:00Z", "to": "2025-02-01T00:00:00Z"})
        wait_for(lambda: len(node.get("/api/v1/rounds?job=night&status=failed").json["rounds"]) == 2, "two failed rounds")
        old, new = sorted(node.executions("bill"), key=lambda run: run["scheduled_time"])
        page = self.visit("jobs/night/backfill?from=2023-12-01T00:00:00Z&to=2025-02-01T00:00:00Z")
        page.sees("(?s)Nothing is left to run.*A later step has failed")
        self.assertCountEqual(page.script("return [...document.querySelectorAll('.preview a')].map((a) => a.hash)"), [f"#/rounds/{run['round']}" for run in (old, new)])

        scoped = node.post("/api/v1/tokens", {"name": "tom", "role": "operator", "tags": {"team": "a"}}).json["token"]
        self.visit(f"rounds/{old['round']}?step={node.get('/api/v1/jobs/night').json['id']}", scoped).sees("(?s)See the job.*tom, operator")
        self.assertNotIn("Retry", page.text())
        self.visit("jobs/night/pipeline", scoped)
        self.box("a hidden job: failed")
        self.assertTrue(page.until("return document.querySelectorAll('.history td .bad').length === 2"))

        fixed.touch()
        self.visit(f"runs/{old['id']}").sees("Retry the round")
        self.assertNotIn("Run now", page.text())
        page.press("Retry the round")
        page.sees(r"(?s)The round of .* 2024 .*Runs again\s+bill")
        page.press("Retry it")
        page.sees("This step was repaired today")
        page.sees(r"(?s)Started\s+today.*Ended\s+today.*as they are now\.\s+night\s+succeeded\s+bill\s+succeeded\s+All runs")
        self.assertNotRegex(page.text(), "Run now|Retry the round|Replay")
        self.assertEqual([node.get(f"/api/v1/rounds/{run['round']}").json["status"] for run in (old, new)], ["success", "failed"])

    def test_editor(self):
        self.node.create(name="edited", schedule="@manually", command="true", params={"old": {"default": ""}})
        page = self.visit("jobs/edited/edit")
        page.press("Add a parameter")
        page.press("Remove parameter 1")
        page.write("Its name", "rows")
        page.choose("Type", "number")
        for label, text in (("Default", "12"), ("At most", "9"), ("Outputs", "file\ncount"), ("Exit codes that skip", "3, 4")):
            page.write(label, text)
        page.press("Each run waits for approval")
        page.write("Refuse it after", "4h")
        page.press("Save")
        self.assertTrue(page.until("return document.querySelector('.declaration .problem')"), page.text())
        page.write("Default", "5")
        page.press("Save")
        page.sees(r"(?s)rows=5.*By the role operator, refused after 4h")
        job = self.node.get("/api/v1/jobs/edited").json
        self.assertEqual([job["params"], sorted(job["outputs"]), job["skip_exit_codes"]], [{"rows": {"type": "number", "max": 9, "default": 5}}, ["count", "file"], [3, 4]])
        page.press("Edit")
        page.press("Each run waits for approval")
        page.write("Rate of calls", "10/s")
        page.press("A call also runs the jobs that depend on this one")
        page.press("Save")
        page.sees(r"Rate limit of a group\s+10/s")
        page.sees(r"Calls run dependent jobs\s+Yes")
        self.assertNotIn("approval", self.node.get("/api/v1/jobs/edited").json)

    def audit_page(self):
        """Markup has stayed text, and a phone has space for the view."""
        self.assertFalse(self.browser.script("return document.querySelector('img, [onerror]')"))
        self.browser.look(320)
        self.assertTrue(self.browser.until("return document.documentElement.scrollWidth <= 320"))
        self.browser.look(1280)


if __name__ == "__main__":
    unittest.main(verbosity=2)
