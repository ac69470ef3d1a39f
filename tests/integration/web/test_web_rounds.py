# ctest: tier=ci once release timeout=300
"""The views of a pipeline go by due time and by customer."""
import unittest

from support.cases.bad_morning import DAY_S, FIRST_NIGHT
from support.cases.web_grid import TEXTS, GridCase
from support.clock import Clock
from support.harness import Node, instant, rfc3339, wait_for
from support.twice import OUTCOME

HEADINGS = ".history thead .due"
OVERLAPS = """
const places = [...document.querySelectorAll(".history thead .due > :last-child")].map((line) => {
  const range = document.createRange();
  range.selectNodeContents(line);
  return range.getBoundingClientRect();
});
return places.slice(1).filter((place, i) => place.left - places[i].right < 4).length;
"""


class Billing:
    """A list of customers, two steps for each of them, and one that gathers. The step `invoice` fails for `failing`."""

    def __init__(self, node: Node, schedule: str = "@manually", invoice: dict | None = None, extract: dict | None = None, **first: object) -> None:
        self.node = node
        lists = f'(echo "list<<END"; cat {node.work}/list; echo END) >>"$CHRONOS_OUTPUTS"'
        bills = f'if grep -qx "$CHRONOS_PARAM_CUSTOMER" {node.work}/failing; then echo "no VAT id"; exit 1; fi; echo amount=1 >>"$CHRONOS_OUTPUTS"'
        node.create(name="customers", schedule=schedule, outputs=["list"], command=lists, **first)
        node.create(name="extract", depends_on=["customers"], params=["customer"], each="${output:customers.list}", command="true", **(extract or {}))
        node.create(name="invoice", depends_on=["extract"], outputs=["amount"], command=bills, **(invoice or {}))
        node.create(name="total", depends_on=["invoice"], gather=True, env={"ALL": "${output:invoice.amount}"}, command="true")

    def prepare(self, customers: str, failing: str = "") -> None:
        for name, words in ("list", customers), ("failing", failing):
            (self.node.work / name).write_text("".join(f"{word}\n" for word in words.split()))

    def run(self, customers: str, failing: str = "") -> str:
        """Returns the id of the round once it has ended."""
        self.prepare(customers, failing)
        parent = self.node.trigger("customers")["id"]
        wait_for(lambda: self.node.get(f"/api/v1/rounds/{parent}").json["completed_at"], "the end of the round")
        return parent


def has_ended(node: Node, day: int, job: str) -> bool:
    """Whether the job has a round for this night, and all its rounds have ended."""
    rounds = node.get(f"/api/v1/rounds?job={job}").json["rounds"]
    return any(instant(one["scheduled_time"]) == FIRST_NIGHT + day * DAY_S for one in rounds) and all(one["completed_at"] for one in rounds)


class DueTimes(GridCase):
    def night(self, node, clock, day):
        clock.set(FIRST_NIGHT + day * DAY_S)
        wait_for(lambda: all(has_ended(node, day, job) for job in ("customers", "sync", "dump")), "the end of the night")

    def test_an_outage_and_its_backfill(self):
        with Clock(FIRST_NIGHT - 600) as clock, Node(clock=clock) as node:
            billing = Billing(node, "0 2 * * *", missed_run_policy="ignore")
            node.create(name="sync", schedule="0 2 * * *", params=["customer"], each=[{"customer": "acme"}, {"customer": "globex"}], command="true")
            node.create(name="dump", schedule="0 2 * * *", command="true")
            node.create(name="load", depends_on=["dump"], command="true")
            billing.prepare("acme stark wonka")
            self.night(node, clock, 0)

            # Tuesday and Wednesday are missed. Thursday runs late, except for the list.
            clock.set(FIRST_NIGHT + 3 * DAY_S + 3600)
            wait_for(lambda: has_ended(node, 3, "sync") and has_ended(node, 3, "dump") and node.get("/api/v1/jobs/customers/missed").json["missed"], "the night")
            billing.prepare("acme stark wonka", failing="stark wonka")
            self.night(node, clock, 4)

            days = ["Mon 5 Mar", "Tue 6 Mar", "Wed 7 Mar", "Thu 8 Mar", "Fri 9 Mar"]
            page = self.show(node, "jobs/sync")
            self.grid_begins("acme succeeded missed missed succeeded succeeded")
            self.go("pipelines/dump", "4 rounds by due time.*\nmissed")
            self.assertEqual([text.replace("\n", " ") for text in page.script(TEXTS, HEADINGS)], days)
            self.audit()
            self.go("pipelines/customers", "5 due times")
            self.audit()

            billing.prepare("acme stark wonka")
            answer = node.post("/api/v1/jobs/customers/backfill", {"from": rfc3339(FIRST_NIGHT + DAY_S), "to": rfc3339(FIRST_NIGHT + 3 * DAY_S + 1)})
            self.assertEqual(answer.status, 202, answer)
            self.grid_begins(*(f"{name}{' succeeded' * 4} {last}" for name, last in (("stark", "failed"), ("wonka", "failed"), ("acme", "succeeded"))))
            self.assertEqual([text.replace("\n", " ") for text in page.script(TEXTS, HEADINGS)], days)
            self.assertEqual(page.script(TEXTS, ".has-failed > th"), ["stark", "wonka"])
            page.sees("(?s)failed for 2 of 3.*The round of Fri 9 Mar 02:00 failed")
            self.go("pipelines?q=customers", "today 02:00: failed")

    def test_a_removed_customer_does_not_count(self):
        with Clock(FIRST_NIGHT) as clock, Node(clock=clock) as node:
            billing = Billing(node)
            billing.run("acme globex wonka", failing="globex")
            clock.step(2)
            billing.run("acme wonka")

            page = self.show(node, "pipelines/customers")
            self.grid_begins("acme succeeded succeeded", "wonka succeeded succeeded", "globex\nnot in the newest list failed run")
            self.assertNotIn("has failed for", page.text())
            self.assertEqual(page.script(TEXTS, ".has-failed"), [])
            self.assertRegex(page.script(TEXTS, HEADINGS)[0], r"02:00:\d\d")
            self.assertEqual(page.script(OVERLAPS), 0)

    def test_a_due_time_waits_for_its_parent(self):
        with Clock(FIRST_NIGHT - 600) as clock, Node(clock=clock) as node:
            node.create(name="nightly-load", schedule="0 2 * * *", command="false")
            node.create(name="bill", schedule="0 2 * * *", depends_on=["nightly-load"], start_when="both", command="true")
            node.create(name="mail", depends_on=["bill"], command="true")
            clock.set(FIRST_NIGHT)
            wait_for(lambda: any("nightly-load" in run.get("waiting_for", "") for run in node.executions("bill")), "the wait")

            page = self.show(node, "pipelines/bill")
            page.sees(r"(?s)Each due time waits for\s+nightly-load.*bill wait[^\n]*nightly-load.*waits for its parents")
            page.script("document.querySelector('.shown a').click()")
            page.sees(r"(?s)The round of bill waits for its parents.*See nightly-load")
            self.assertNotIn("chronosctl", page.text())
            self.audit()


class Items(GridCase):
    def test_approvals_are_given_in_each_view(self):
        with Node() as node:
            Billing(node, invoice={"approval": True}).prepare("acme globex hooli stark wonka")
            parent = node.trigger("customers")["id"]
            node.await_approvals("invoice", 5)

            page = self.show(node, f"rounds/{parent}")
            page.sees(r"(?s)The round of customers waits for approval.*Items\s+5 to approve.*2 more runs wait for approval.*invoice\s+5 to approve")
            self.assertEqual(page.script("return [...document.querySelectorAll('.box')].map((box) => box.classList[1])"), ["is-success", "is-success", "is-approval", "is-waiting"])
            self.grid_begins("acme approval")
            self.audit()

            for left, view in (4, f"rounds/{parent}"), (3, "pipelines/customers"), (2, "pipelines"):
                self.go(view, r"(?s)waits for approval.*customer=\w+")
                page.until("return [...document.querySelectorAll('.notice button')].some((one) => one.innerText === 'Approve' && !one.focus())")
                page.keys("Enter")
                page.press("Approve it")
                wait_for(lambda left=left: len(node.executions("invoice", status="success")) == 5 - left, "the approved run")
                self.assertTrue(page.until("return !document.querySelector('dialog')"))
            page.sees("2 runs wait for approval")
            self.audit()

    def test_approvals_of_two_due_times(self):
        with Clock(FIRST_NIGHT + DAY_S + 3600) as clock, Node(clock=clock) as node:
            Billing(node, "0 2 * * *", invoice={"approval": True}).prepare("acme")
            node.trigger("customers")
            node.await_approvals("invoice", 1)
            node.post("/api/v1/jobs/customers/backfill", {"from": rfc3339(FIRST_NIGHT), "to": rfc3339(FIRST_NIGHT + DAY_S + 1)})
            node.await_approvals("invoice", 2)

            older = "Approve invoice for customer=acme, due yesterday 02:00"
            for view in "", "pipelines/customers":
                page = self.show(node, view)
                for due in "yesterday 02:00", "today 03:00":
                    page.sees(f"waits for approval.* Due {due}")
                names = page.script("return [...document.querySelectorAll('.notice.title button[aria-label]')].map((one) => one.ariaLabel)")
                self.assertEqual(len(set(names)), 4, names)

            page.sees("Backfill: . of 2 runs")
            page.look(375, 700)
            page.press(next(name for name in names if name.startswith("Approve") and name != older))
            page.press("Approve it")
            wait_for(lambda: node.executions("invoice", status="success"), "the approved run")
            page.until("return document.querySelectorAll('.notice.title').length === 1 && document.querySelector('.said span')")
            self.assertEqual(page.script(OUTCOME), "bar")
            self.assertEqual(page.script("return document.activeElement.id"), "main")

            page.press(older)
            page.sees("(?s)Approve invoice for customer=acme\\?.*has succeeded for a later time; this older work may overwrite that result.*Approve it")
            node.await_approvals("invoice", 1)
            self.audit()

    def test_a_failed_item_is_marked_or_skipped(self):
        with Node() as node:
            parent = Billing(node).run("acme stark wonka", failing="stark wonka")
            page = self.show(node, f"rounds/{parent}?step={node.get('/api/v1/jobs/invoice').json['id']}")
            page.press("Mark as done")
            page.sees("gathers the output amount of all items, so each item needs a value of its own")
            self.assertNotIn("--", page.text())
            page.press("customer=stark", "dialog a")
            page.sees("(?s)The round of extract failed.*customer=stark")
            page.press("Mark as done")
            page.sees(r"(?s)Mark invoice for customer=stark as done\?.*Enter its value for this item")
            page.write("Output amount", "7")
            page.press("Mark it and continue", "button:enabled")
            page.sees("The round of extract succeeded")

            page.press("the whole round")
            page.sees("customer=wonka")
            page.script("document.querySelector('.box.is-failed').click()")
            page.sees("3 items: 1 failed, 2 succeeded")
            self.audit()
            page.look(390, 768)
            page.press("Skip the item customer=wonka")
            page.press("Skip it")
            self.assertTrue(page.script("return document.activeElement.matches('dialog input:invalid')"))
            page.write("Comment", "billed by hand")
            page.press("Skip it")
            page.sees("(?s)The round of customers succeeded.*3 items: 1 skipped, 2 succeeded")
            self.assertEqual(len(node.executions("total", status="success")), 1)

            self.grid_begins("wonka person")
            page.script("document.querySelector('.nights td a').click()")
            page.sees("The round of extract was skipped by a person")

    def test_an_invalid_list_is_made_again(self):
        with Node() as node:
            billing = Billing(node)
            page = self.show(node, f"rounds/{billing.run('acme acme')}")
            page.sees("The list for extract is invalid")
            billing.prepare("acme wonka")
            page.press("Retry from customers")
            page.sees(r"Runs again\s+customers")
            page.press("Retry it", "button:enabled")
            page.sees("The round of customers succeeded")
            self.grid_begins("acme succeeded", "wonka succeeded")

    def test_a_lock_names_its_customers(self):
        with Node() as node:
            each = [{"customer": "acme"}, {"customer": "globex"}]
            node.create(name="import", schedule="@manually", params=["customer"], each=each, locks=["database"], command="exec sleep 600")
            node.trigger("import")
            self.show(node, "settings/locks").sees(r"(?s)database.*import for customer=(acme|globex).*import for customer=(?!\1)\w+")

    def test_new_items(self):
        with Node() as node:
            billing = Billing(node, extract={"only_new": True})
            billing.run("a.csv b.csv", failing="b.csv")
            billing.run("a.csv b.csv c.csv")
            empty = billing.run("a.csv b.csv c.csv")

            page = self.show(node, f"rounds/{empty}")
            page.sees(r"(?s)extract\s+no new items.*1 of these 3 new items failed.*not among the new items")
            self.grid_begins("b.csv failed items items", "c.csv items succeeded items", "a.csv succeeded items items")
            self.audit()


if __name__ == "__main__":
    unittest.main(verbosity=2)
