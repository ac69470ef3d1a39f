# ctest: tier=ci once
"""Jobs that send e-mail to a real server, aiosmtpd. integration/alerts/postfix.py sends one to Postfix."""
import asyncio
import email
import email.policy
import hashlib
import logging
import unittest

from support.harness import Node, TestCase, wait_for
from support.libraries import Controller
from support.members import free_port
from support.offline_ctl import ctl
from support.values import NASTY

logging.getLogger("mail.log").disabled = True  # the cases provoke errors
ROOT_TOKEN = f"chr_{1:064x}"
QUICK_RETRIES = {"max_attempts": 3, "initial_interval": "100ms"}


class Mailbox:
    """The name of a recipient says what the server does: `unknown`, `late` (defers once), `full` (refuses the first text), `cut` (keeps the text,
    and hangs up), `silent` (keeps the text, and responds only after its event in `held`)."""

    def __init__(self):
        self.mails, self.seen, self.held = [], set(), []

    def is_first(self, address):
        is_new = address not in self.seen
        self.seen.add(address)
        return is_new

    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith("unknown@"):
            return "550 5.1.1 no such mailbox"
        if address.startswith("late@") and self.is_first(address):
            return "450 4.2.0 greylisted"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, session, envelope):
        first, release = envelope.rcpt_tos[0], asyncio.Event()
        if first.startswith("full@") and self.is_first(first):
            return "452 4.3.1 no space"
        if first.startswith("silent@"):
            self.held.append(release)
        self.mails.append((envelope.rcpt_tos, email.message_from_bytes(envelope.content, policy=email.policy.default)))
        if first.startswith("cut@") and self.is_first(first):
            server.transport.abort()
        if first.startswith("silent@"):
            await release.wait()
        return "250 OK"


class MailCase(TestCase):
    def setUp(self):
        self.box = Mailbox()
        self.server = Controller(self.box, hostname="127.0.0.1", port=free_port("127.0.0.1"), server_hostname="mail.test", ready_timeout=60)
        self.server.start()
        self.addCleanup(self.server.stop)
        self.node = self.enterContext(self.make_node())

    def make_node(self):
        return Node()

    def config(self, *to, **more):
        return {"host": f"127.0.0.1:{self.server.port}", "tls": "none", "from": "billing@example.com", "to": list(to), **more}

    def job(self, name, *to, config=None, **fields):
        return {"name": name, "schedule": "@manually", "executor": "smtp", "config": self.config(*to, **{"subject": name, **(config or {})}),
                "retry_policy": QUICK_RETRIES, **fields}

    def send(self, name, *to, **fields):
        self.node.create(**self.job(name, *to, **fields))
        return self.node.ended(self.node.trigger(name)["id"])

    def envelopes(self):
        return [recipients for recipients, _ in self.box.mails]


class Values(MailCase):
    def test_a_report_has_parameters_and_outputs(self):
        self.node.create(name="total", schedule="@manually", command='echo sum=42 >>"$CHRONOS_OUTPUTS"', outputs=["sum"], params={"text": {}, "contact": {}})
        texts = {"subject": "Total ${output:total.sum} ${param:text}", "body": "Sum: ${output:total.sum}\n${param:text}"}
        report = self.job("report", "finance@example.com", "${param:contact}", config=texts, depends_on=["total"])
        del report["schedule"]
        self.node.create(**report)
        text = "ä\r\nBcc: other@example.com\r\n\r\n.\r\n.\n" + NASTY
        self.node.trigger("total", params={"text": text, "contact": "ann@example.com"})
        run = self.node.ended(wait_for(lambda: self.node.executions("report"), "the report")[0]["id"])

        self.assertEqual((run["status"], self.envelopes()), ("success", [["finance@example.com", "ann@example.com"]]), run)
        mail = self.box.mails[0][1]
        self.assertEqual(mail.keys(), "Date From To Subject Message-ID Auto-Submitted MIME-Version Content-Type Content-Transfer-Encoding".split())
        self.assertEqual(mail["From"], "billing@example.com")
        self.assertEqual(mail["Subject"].split(), f"Total 42 {text}".split())
        self.assertEqual(mail.get_content().replace("\r\n", "\n"), f"Sum: 42\n{text}\n")

    def test_placeholders_count_in_the_subject_and_the_body_but_not_in_values(self):
        texts = {"subject": "{{.JobName}} of {{ .ScheduledTime }}", "body": "{{.ExecutionID}} {{'{{'}}.Attempt}} {{other}} ${param:text}"}
        run = self.send("statement", "client@example.com", config=texts, params={"text": {"default": "{{'{{'}}"}})
        mail = self.box.mails[0][1]
        self.assertRegex(mail["Subject"], f"^statement of {run['scheduled_time'][:19]}")
        self.assertEqual(mail.get_content().strip(), run["id"] + " {{.Attempt}} {{other}} {{'{{'}}")

    def test_a_value_gives_exactly_one_address(self):
        self.node.create(**self.job("greet", "finance@example.com", "${param:who}@example.com", params={"who": {}}))
        for who in ("", "a@example.org, b", "a@example.org>\r\nRCPT TO:<b", "Ann <a", "a%example.org", "example.org!a", "${env:HOME}"):
            run = self.node.ended(self.node.trigger("greet", params={"who": who})["id"])
            self.assertEqual((run["status"], len(run["attempts"])), ("failed", 1), run)
            self.assertIn("must give exactly one address", run["error"])
        self.assertEqual(self.envelopes(), [])

    def test_refusals(self):
        def refused(job, **expected):
            self.problem(self.node.post("/api/v1/jobs", job), 422, "INVALID", **expected)

        for option in ("host", "from", "user", "password", "ca_file"):
            refused(self.job("a", "a@example.com", config={option: "${param:x}"}, params={"x": {}}), field=f"/config/{option}", contains="a parameter or output here")
        refused(self.job("a", "a@example.com", config={"oauth": {"scope": "${param:x}"}}, params={"x": {}}), field="/config/oauth/scope")
        refused({**self.job("a"), "config": self.config("a@example.com")}, contains="subject")
        refused(self.job("a", "a@example.com", placement={"hosts": ["web-*"]}), contains="does not run on hosts")
        notifier = {"executor": "smtp", "config": self.config("a@example.com", body="text")}
        self.problem(self.node.put("/api/v1/notifiers/mail", notifier), 422, "INVALID", contains="is only for jobs")


class Retries(MailCase):
    def test_a_refused_text_is_sent_again(self):
        run = self.send("report", "full@example.com")
        self.assertEqual((run["status"], len(run["attempts"]), self.envelopes()), ("success", 2, [["full@example.com"]]), run)

    def test_no_address_gets_it_twice(self):
        run = self.send("report", "a@example.com", "late@example.com", "unknown@example.com")
        self.assertEqual((run["status"], len(run["attempts"]), self.envelopes()), ("failed", 2, [["a@example.com"], ["late@example.com"]]), run)
        self.assertIn("refused the e-mail for <unknown@example.com>", run["error"])

    def test_an_edited_list_is_sent_in_full(self):
        self.node.create(**self.job("report", "a@example.com", "late@example.com", retry_policy={"max_attempts": 2, "initial_interval": "1h", "max_interval": "1h"}))
        run = self.node.trigger("report")["id"]
        wait_for(lambda: any(attempt.get("error") for attempt in self.node.execution(run)["attempts"]), "the first attempt")
        self.node.patch("/api/v1/jobs/report", {"config": {"to": ["b@example.com", "late@example.com"]}})
        response = self.node.post("/api/v1/jobs/report/retry", {})
        self.assertLess(response.status, 300, response)
        self.assertEqual((self.node.ended(run)["status"], self.envelopes()), ("success", [["a@example.com"], ["b@example.com", "late@example.com"]]))

    def test_an_unconfirmed_mail_waits_for_a_person(self):
        run = self.send("report", "cut@example.com")
        self.assertEqual((run["status"], len(run["attempts"]), len(self.envelopes())), ("lost", 1, 1), run)
        self.assertIn("it may be delivered", run["error"])

        def retry(*flags):
            return ctl("--server", f"127.0.0.1:{self.node.port}", "retry", "report", *flags)

        done = retry()
        self.assertIn("--include-lost", done.stdout + done.stderr)
        self.assertEqual(len(self.node.executions("report")), 1)
        done = retry("--include-lost")
        self.assertEqual(done.returncode, 0, done)
        wait_for(lambda: len(self.envelopes()) == 2, "the second e-mail")

    def test_the_timeout_of_the_job_holds(self):
        run = self.send("report", "silent@example.com", timeout="3s", retry_policy={**QUICK_RETRIES, "max_attempts": 20})
        self.assertEqual((run["status"], len(self.envelopes())), ("timeout", 1), run)
        self.assertIn("the server may have accepted the e-mail", run["error"])


class Teams(MailCase):
    def make_node(self):
        node = Node()
        tokens = node.work / "tokens"
        tokens.write_text(f"root:{hashlib.sha256(ROOT_TOKEN.encode()).hexdigest()}\n")
        tokens.chmod(0o600)
        node.config = f"auth: {{tokens_file: {tokens}}}\n"
        node.headers = {"Authorization": f"Bearer {ROOT_TOKEN}"}
        return node

    def token(self, team, role):
        made = self.node.post("/api/v1/tokens", {"name": f"{team}-{role}", "role": role, "tags": {"team": team}})
        return {"Authorization": f"Bearer {made.json['token']}"}

    def test_a_team_mails_only_its_own_secrets(self):
        for team in ("shop", "blog"):
            self.node.put(f"/api/v1/variables/{team.upper()}", {"value": f"secret of {team}", "secret": True, "tags": {"team": team}})
        shop = self.token("shop", "editor")

        def save(name, variable):
            job = self.job(name, "a@example.com", config={"body": "${var:%s}" % variable}, tags={"team": "shop"})
            return self.node.post("/api/v1/jobs", job, headers=shop)

        self.assertIn(save("foreign", "BLOG").status, (403, 422))
        self.assertEqual(save("own", "SHOP").status, 201)
        self.assertEqual(self.node.post("/api/v1/jobs/own/trigger", {}, headers=self.token("blog", "editor")).status, 404)
        run = self.node.ended(self.node.post("/api/v1/jobs/own/trigger", {}, headers=shop).json["id"])
        self.assertEqual((run["status"], [mail.get_content().strip() for _, mail in self.box.mails]), ("success", ["secret of shop"]), run)
        self.assertNotIn("secret of shop", str(run) + self.node.log())

    def test_many_mails_of_a_team_hold_up_no_alert_and_no_other_team(self):
        def start(job):
            run = self.node.trigger(job)["id"]
            wait_for(lambda: self.node.execution(run)["status"] == "running", "the start")
            return run

        for team in ("shop", "blog"):
            self.node.put(f"/api/v1/teams/{team}", {})
            self.node.create(**self.job(team, f"silent@{team}.example.com", tags={"team": team}, concurrency="allow"))
        for job in ("shop", "shop", "shop", "blog"):
            start(job)
        wait_for(lambda: len(self.box.mails) == 2, "two e-mails")

        self.node.put("/api/v1/notifiers/mail", {"executor": "smtp", "config": self.config("ops@example.com")})
        self.node.post("/api/v1/notifiers/mail/test")
        wait_for(lambda: len(self.box.mails) == 3, "the alert")
        self.server.loop.call_soon_threadsafe(self.box.held[0].set)
        wait_for(lambda: len(self.box.mails) == 4, "the next e-mail")
        self.assertEqual([to for [to] in self.envelopes()], ["silent@shop.example.com"] * 2 + ["ops@example.com", "silent@blog.example.com"])


if __name__ == "__main__":
    unittest.main()
