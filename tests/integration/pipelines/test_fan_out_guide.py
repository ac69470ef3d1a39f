# ctest: tier=ci once release
"""Follows docs/guides/fan-out.md with the page's own file and commands, a real PostgreSQL and a real mail server (aiosmtpd)."""
import email
import email.policy
import json
import shlex
import unittest

from support.ctl import DIFFERENT, DONE, REFUSED, RUN_FAILED, CtlCase
from support.harness import Node
from support.libraries import Controller
from support.manual import Page
from support.members import free_port
from support.postgres import PASSWORD, Postgres

GUIDE = Page("guides/fan-out.md").between("Bill each customer", "The list")


class Mails:
    def __init__(self):
        self.received = []

    async def handle_DATA(self, server, session, envelope):
        text = email.message_from_bytes(envelope.content, policy=email.policy.default).get_content()
        self.received.append((envelope.rcpt_tos, text.strip()))
        return "250 OK"


class SqlCase(CtlCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node("executors: {sql: {}}\n").start()
        cls.server = f"127.0.0.1:{cls.node.port}"


class Billing(SqlCase):
    def setUp(self):
        self.database = self.enterContext(Postgres())
        self.mails = Mails()
        self.smtp = Controller(self.mails, hostname="127.0.0.1", port=free_port("127.0.0.1"))
        self.smtp.start()
        self.addCleanup(self.smtp.stop)
        self.folder = self.node.work / "invoices"
        self.folder.mkdir()

    def save(self, jobs):
        for example, here in (("/srv/invoices", self.folder), ("postgresql://reports@db.example.com/shop", self.database.url),
                              ("mail.example.com:587", f"127.0.0.1:{self.smtp.port}\n    tls: none"),
                              ('"0 2 * * *"', '"0 2 29 2 *"')):  # no scheduled round may come between those of the test
            self.assertIn(example, jobs)
            jobs = jobs.replace(example, str(here))
        self.jobs = self.file("billing.yaml", jobs)

    def type(self, block, code=DONE):
        """Returns the output of the last command, which must have this exit code."""
        commands = [[self.jobs if word == "billing.yaml" else word for word in shlex.split(line)[1:]] for line in block.splitlines()]
        return [self.out(*words, code=code if words is commands[-1] else DONE) for words in commands][-1]

    def invoices(self):
        return {file.stem: file.read_text() for file in self.folder.iterdir()}

    def problems(self):
        return sorted((one["job_name"], one["params"]["customer"]) for one in self.node.get("/api/v1/problems").json["problems"])

    def test_the_guide(self):
        page = GUIDE["Bill each customer"]
        self.database.ask(page["CREATE TABLE"])
        self.out(*page["variable set"].split()[1:], stdin=PASSWORD)
        self.save(page["- name: customers"])
        page.shows("job diff", self.type(page["job diff"], DIFFERENT))

        page = GUIDE["Run it"]
        page.shows("job apply", self.type(page["job apply"], RUN_FAILED))
        page.shows("job apply", self.type(page["chronosctl round get customers"], DONE))
        self.assertRegex(self.type(page["--items"]), r"customer=shop12 +success.*\n.*customer=shop13 +failed")
        paid = {f"shop{n}": "Please pay 100\n" for n in range(10, 22) if n not in (13, 17)}
        self.assertEqual((self.invoices(), self.mails.received), (paid, []))
        self.assertEqual(self.problems(), [("extract", "shop13"), ("extract", "shop17")])

        page = GUIDE["Repair the failed items"]
        self.database.ask(page["INSERT"])
        self.type(page["round retry"])
        self.assertEqual(self.invoices(), {**paid, "shop13": "Please pay 30\n", "shop17": "Please pay 70\n"})
        self.assertEqual(self.mails.received, [(["finance@example.com"], page.says("12 customers owe 1100."))])
        self.assertEqual([len(self.node.executions(job)) for job in ("customers", "extract")], [1, 14])
        self.assertEqual(self.problems(), [])

        self.database.ask("DELETE FROM orders WHERE customer = 'shop17'")
        self.out("pipeline", "trigger", "customers", "--wait", code=RUN_FAILED)
        self.type(GUIDE["Leave a customer out"]["--skip"].strip() + " --wait")
        self.assertIn("11 customers owe 1030.", self.mails.received[-1][1])
        self.assertEqual((self.problems(), GUIDE.untested()), ([], []))


class Lists(SqlCase):
    """The table of unusual lists, with real commands."""

    def run_list(self, name, lines, code=DONE):
        """Returns the drawing of the round, the items that ran, and what the gathering step got."""
        folder = self.node.work / name
        folder.mkdir()
        (folder / "list").write_text("".join(f"{line}\n" for line in lines))
        (folder / "ran").touch()
        jobs = [{"name": name, "schedule": "@manually", "outputs": ["list"],
                 "command": f'{{ echo "list<<END"; cat {folder}/list; echo END; }} >>"$CHRONOS_OUTPUTS"'},
                {"name": f"{name}-each", "depends_on": [name], "params": ["item"], "each": f"${{output:{name}.list}}", "outputs": ["same"],
                 "command": f'cd {folder}; printf "%s\\n" "$CHRONOS_PARAM_ITEM" >>ran; printf "same=%s\\n" "$CHRONOS_PARAM_ITEM" >>"$CHRONOS_OUTPUTS"'},
                {"name": f"{name}-all", "depends_on": [f"{name}-each"], "gather": True, "env": {"ALL": f"${{output:{name}-each.same}}"},
                 "command": f'printf %s "$ALL" >>{folder}/gathered'}]
        self.out("job", "apply", "-f", self.file(f"{name}.json", json.dumps(jobs)))
        drawn = self.out("pipeline", "trigger", name, "--wait", code=code)
        gathered = folder / "gathered"
        return drawn, sorted((folder / "ran").read_text().splitlines()), json.loads(gathered.read_text()) if gathered.exists() else None

    def test_an_empty_list_is_gathered(self):
        drawn, ran, gathered = self.run_list("empty", [])
        self.assertEqual(("no items" in drawn, ran, gathered), (True, [], []), drawn)

    def test_a_bad_list_starts_no_item(self):
        for name, lines, why in ("twice", "aba", "same values"), ("long", range(10001), "more than 10000 items"):
            drawn, ran, gathered = self.run_list(name, lines, RUN_FAILED)
            [run] = self.node.executions(f"{name}-each")
            self.assertEqual((run["status"], ran, gathered), ("failed", [], None), drawn)
            self.assertIn(why, run["error"])
            self.assertIn(why, self.out("problem", "list", "--wide"))

    def test_an_item_stays_text(self):
        lines = ["$(touch x)", "`touch x`; touch x", '"a\\', "${param:item} ${env:HOME} {{.JobID}}", "-n \x1b[31m"]
        _, ran, gathered = self.run_list("text", lines)
        self.assertEqual((ran, list(self.node.work.rglob("x"))), (sorted(lines), []))
        self.assertEqual(gathered, [{"params": {"item": line}, "status": "success", "value": line} for line in lines])
        self.assertNotIn("\x1b", self.out("round", "get", "text", "--items"))

    def test_a_column_is_no_list(self):
        jobs = [{"name": "query", "schedule": "@manually", "url": "postgresql://owner@127.0.0.1/shop", "sql": "SELECT 1 AS n", "outputs": ["n"]},
                {"name": "rows", "depends_on": ["query"], "params": ["n"], "each": "${output:query.n}", "command": "true"}]
        self.assertIn("outputs: {n: /rows}", "".join(self.ctl("job", "apply", "-f", self.file("column.json", json.dumps(jobs)), code=REFUSED)))
        jobs[0]["outputs"] = {"n": "/rows"}
        self.out("job", "apply", "-f", self.file("column.json", json.dumps(jobs)))


if __name__ == "__main__":
    unittest.main()
