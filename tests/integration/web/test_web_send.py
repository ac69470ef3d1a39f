# ctest: tier=ci once release timeout=300
"""The web page sends a change once and says what became of it, and its views of jobs, runs and problems say what is true."""
import unittest

from support.harness import Node, wait_for
from support.twice import OUTCOME, aim, changes_of, click, record_changes
from support.web_page import PageCase

# The server gets the request, and the page gets no response.
LOSE_RESPONSES = """
const ask = window.fetch;
window.fetch = async (url, options) => {
  const response = await ask(url, options);
  if (window.losesResponses && url.endsWith("/trigger")) throw new TypeError("Failed to fetch");
  return response;
};
window.losesResponses = true;
"""
DISTANCE = """
const [a, b] = [".said", arguments[0]].map((selector) => document.querySelector(selector).getBoundingClientRect());
return Math.max(a.left - b.right, b.left - a.right, a.top - b.bottom, b.top - a.bottom);
"""


class OneNode(PageCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        record_changes(cls.browser)
        cls.node = cls.enterClassContext(Node())

    def job(self, name, command="true", **fields):
        return self.node.create(name=name, schedule="@manually", command=command, **fields)

    def run_of(self, job, **params):
        return self.node.ended(self.node.trigger(job, params=params)["id"])["id"]

    def go(self, view):
        return self.show(self.node, view)

    # --- one way to send a change ---

    def test_a_second_click_after_a_quick_response_starts_no_run(self):
        self.job("quick")
        page = self.go("jobs/quick")
        page.sees("Only when triggered")
        position = aim(page, "Run now")
        click(page, position, 1)
        page.sees("quick was started")
        self.assertTrue(page.until("return pressed.ariaDisabled !== 'true'"))
        self.assertEqual(page.focused(), "Run now")
        click(page, position, 2)
        self.assertNotEqual(page.script("return pressed.ariaDisabled"), "true")
        self.assertEqual(len(self.node.executions("quick")), 1)

        for width in 1280, 390:
            page.look(width)
            page.press("Run now")
            self.assertTrue(page.until("return pressed.ariaDisabled !== 'true'"))
            self.assertEqual(page.script(OUTCOME), "beside" if width > 390 else "bar")
            if width > 390:
                self.assertTrue(0 <= page.script(DISTANCE, ".head .actions") <= 16, "the outcome is beside the button")
        self.assertEqual(len(self.node.executions("quick")), 3)

    def test_a_press_after_a_lost_response_is_the_same_decision(self):
        self.job("lossy")
        page = self.go("jobs/lossy")
        page.script(LOSE_RESPONSES)
        page.press("Run now")
        page.sees("it is not known whether this was done")
        page.script("window.losesResponses = false")
        page.press("Run now", "button:enabled")
        page.sees("lossy was started. Your earlier try had reached the server")
        self.assertEqual(len({one.key for one in changes_of(page) if "lossy" in one.request}), 1)
        self.assertEqual(len(self.node.executions("lossy")), 1)

    def test_a_refusal_stays_in_its_dialog_and_names_no_route(self):
        self.job("gone")
        page = self.go("jobs")
        page.press("Run gone")
        self.node.delete("/api/v1/jobs/gone")
        page.press("Run it")
        self.assertRegex(page.until("return document.querySelector('dialog[open] [role=alert]')?.innerText"), '^Not done: there is no job "gone"(?!.*/api/)')

    def test_an_approval_that_another_person_has_decided(self):
        self.job("payout", approval=True)
        run = self.node.trigger("payout")["id"]
        page = self.go(f"runs/{run}")
        page.press("Approve payout")
        page.sees("Approve payout\\?")
        self.node.post(f"/api/v1/executions/{run}/refuse")
        page.sees("has refused payout meanwhile. Your decision was not sent")

    def test_a_refusal_names_the_label_of_its_field(self):
        page = self.go("new")
        self.assertEqual(page.until("return document.activeElement.labels?.[0].innerText"), "Name")
        for label, text in ("Name", "labelled"), ("Command", "true"), ("Schedule", "@daily"), ("Attempts", "0"):
            page.write(label, text)
        page.press_moving("Save")
        page.sees("Not saved. Attempts: ")

    # --- what the views say ---

    def test_the_last_success_is_that_of_the_customer(self):
        broken = self.node.work / "broken"
        self.job("invoice", f'[ "$CHRONOS_PARAM_CUSTOMER" != wonka ] || [ ! -e {broken} ]', params={"customer": {}})
        good = self.run_of("invoice", customer="wonka")
        broken.touch()
        failed = self.run_of("invoice", customer="wonka")
        self.run_of("invoice", customer="vandelay")
        page = self.go(f"runs/{failed}")
        page.sees("Last success")
        self.assertEqual(page.script("return [...document.links].find((one) => one.innerText.startsWith('ended')).hash"), f"#/runs/{good}")

    def test_an_open_run_has_its_customer_until_it_has_ended(self):
        self.job("long-import", "trap '' TERM; echo ready; sleep 600", params={"customer": {}})
        run = self.node.trigger("long-import", params={"customer": "globex"})["id"]
        page = self.go("")
        page.sees("(?s)Running now.*long-import for customer=globex")
        page.script("document.querySelector('.places [tabindex=\"0\"]').click()")
        self.assertTrue(page.until("return document.querySelector('.within')?.innerText.includes('long-import for customer=globex')"))

        self.go(f"runs/{run}").sees("(?s)Output.*ready")
        page.press("Cancel run")
        page.sees("Cancel this run of long-import for customer=globex")
        page.press("Cancel the run")
        page.sees("The run was asked to end")
        self.go(f"runs/{run}").sees("long-import was (asked to end|cancelled)")
        self.assertNotIn("Cancel run", page.text())

    def test_a_restore_ends_the_drift_and_brings_back_the_name(self):
        plan = {"source": "infra", "jobs": [{"name": "customers", "schedule": "@manually", "command": "true"}]}
        self.assertEqual(self.node.post("/api/v1/plans:apply", plan).status, 200)
        self.node.patch("/api/v1/jobs/customers", {"name": "clients", "timeout": "7m"})
        page = self.go("jobs/clients")
        page.sees("It differs from its source")
        page.press("Restore")
        page.press("Restore it")
        page.sees("(?s)Managed by infra.*clients is as it was in version 1, and has the name customers again")
        self.assertEqual(page.script("return location.hash"), "#/jobs/customers")
        self.assertNotIn("drift", [one["kind"] for one in self.node.get("/api/v1/attention").json["findings"]])

    def test_the_problem_of_calls_shows_a_call_that_is_still_failed(self):
        node = self.node
        self.job("mail", f'[ -e {node.work}/user-$CHRONOS_PARAM_USER ] || {{ echo "mailbox $CHRONOS_PARAM_USER is full"; exit 1; }}',
                 params={"user": {}}, retry_policy={"max_attempts": 1})
        for user in "123":
            node.post("/api/v1/jobs/mail/calls", {"key": user, "delay": "0s", "params": {"user": user}})
            wait_for(lambda user=user: node.get(f"/api/v1/jobs/mail/calls/{user}").json["status"] == "failed", "the call to fail")
        (node.work / "user-1").touch()
        page = self.go("jobs/mail/calls")
        page.sees("(?s)mailbox 1 is full.*mailbox 2 is full.*mailbox 3 is full")
        page.press("Retry 1")
        page.sees("1 call will run again")
        page.press("Delete 3")
        page.press("Delete it")
        page.sees("0 running, 1 failed")

        self.go("").sees("mailbox 2 is full")
        problem, = node.get("/api/v1/problems?job=mail").json["problems"]
        self.assertEqual(problem["execution"], node.get("/api/v1/jobs/mail/calls/2").json["execution_id"])

    def test_a_problem_says_that_its_retry_runs(self):
        tried = self.node.work / "tried"
        self.job("flaky", f"[ -e {tried} ] && exec sleep 600; touch {tried}; exit 1", retry_policy={"max_attempts": 1})
        self.run_of("flaky")
        page = self.go(f"problems/{self.node.get('/api/v1/problems?job=flaky').json['problems'][0]['id']}")
        page.press(page.until("return document.querySelector('.head .primary')?.ariaLabel"))
        page.press("Run this plan", "button:enabled")
        page.sees("The job runs again now")
        self.assertNotIn("No retry", page.text())

    def test_a_warning_shows_its_line_and_can_be_accepted_and_undone(self):
        self.job("dump", "echo 'table users: access denied'; echo finished")
        run = [self.run_of("dump") for _ in range(2)][-1]
        self.go(f"runs/{run}").sees("(?s)reports an error.*Lines with an error word\\s+table users: access denied\\s+Accept as harmless")
        page = self.go("")
        page.sees("(?s)dump succeeded with a warning.*table users: access denied")
        page.press("Accept as harmless")
        page.sees("(?s)Accept this warning of dump.*table users: access denied")
        page.press("Accept it")
        page.sees("dump accepts the warning as harmless")
        self.assertRegex(self.node.get("/api/v1/jobs/dump").json["accepted_warnings"][0], "^error_word-")
        page.press("Undo")
        page.sees("dump warns again")
        self.assertFalse(self.node.get("/api/v1/jobs/dump").json.get("accepted_warnings"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
