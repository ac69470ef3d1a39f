"""A small company after a bad night, for the tests of the web page and for the pictures of its manual.

The morning has seven problems, two approvals, a deadline at risk and two jobs that differ from Git.
"""
import shlex

from support.harness import instant, wait_for

DAY_S = 86400
FIRST_NIGHT = instant("2035-03-05T02:00:00Z")  # a Monday
NAMES = ["acme", "globex", "initech", "umbrella", "hooli", "stark", "wayne", "wonka", "tyrell", "cyberdyne"]
FAILURES = {
    "postgres-backup": ("pg_dump: error: could not write to output file: No space left on device", 1),
    "exchange-rates": ("curl: (7) Failed to connect to rates.example port 443: Connection refused", 7),
    "send-invoices": ("smtplib.SMTPAuthenticationError: (535, 'Authentication failed')", 1),
    "search-reindex": ("index [products] blocked by: [FORBIDDEN/12/index read-only]", 2),
}


class Company:
    """`node` has `clock`, which stands before FIRST_NIGHT."""

    def __init__(self, node, clock, customers):
        self.node, self.clock, self.customers, self.nights = node, clock, customers, 0
        self.errors = node.work / "errors"
        self.errors.mkdir()

    def command(self, key):
        """A command that fails with the text of its file, once fail() has written that."""
        return f'echo started; file={shlex.quote(str(self.errors))}/"{key}"; [ ! -e "$file" ] || . "$file"'

    def fail(self, key, text, code=1):
        (self.errors / key).write_text(f"echo {shlex.quote(text)} >&2; exit {code}\n")

    def mend(self, key):
        (self.errors / key).unlink()

    def create_pipeline(self, **first):
        sets = [{"customer": name} for name in self.customers]
        self.node.create(name="etl-extract", schedule="0 2 * * *", params=["customer"], each=sets, command="true", **first)
        self.node.create(name="etl-transform", depends_on=["etl-extract"], command=self.command("$CHRONOS_PARAM_CUSTOMER"))
        self.node.create(name="etl-load", depends_on=["etl-transform"], command="true")

    def create_others(self):
        self.node.put("/api/v1/notifiers/ops-chat", {"command": "true", "group_wait": "0s"})
        managed = [{"name": name, "schedule": "0 2 * * *", "command": self.command(name)} for name in FAILURES]
        answer = self.node.post("/api/v1/plans:apply", {"jobs": managed, "source": "infra", "revision": "4f2a9c1"})
        assert answer.status == 200, answer
        self.node.create(name="crm-sync", schedule="0 2 * * *", command=self.command("crm-sync"), timeout="20s")
        self.node.create(name="payout", schedule="@manually", params={"limit": "5000"}, command="true", approval=True)
        self.hook = self.node.create(name="deploy-staging", hook={"params": {"ref": "/ref"}}, params=["ref"], command="true", calls={"dependents": True})["hook_url"]
        self.node.create(name="deploy-production", depends_on=["deploy-staging"], command="true", approval=True)
        for name, schedule in ("cert-renewal", "0 2 * * *"), ("log-rotate", "0 0 * * 0"), ("month-end-close", "0 18 L * *"):
            self.node.create(name=name, schedule=schedule, command="true")

    def open_runs(self):
        return [run for run in self.node.executions(status="running,pending") if run["trigger"] != "notification"]

    def begin_night(self):
        self.clock.set(FIRST_NIGHT + self.nights * DAY_S)
        self.nights += 1

    def await_night(self, running=0):
        due = FIRST_NIGHT + (self.nights - 1) * DAY_S

        def is_over():
            rounds = self.node.get("/api/v1/rounds?limit=1000").json["rounds"]
            has_begun = any(instant(one["scheduled_time"]) == due for one in rounds)
            return has_begun and all(one["completed_at"] for one in rounds) and len(self.open_runs()) == running
        wait_for(is_over, "the end of the night")

    def night(self):
        self.begin_night()
        self.await_night()

    def bad_night(self):
        """It needs both create_ methods."""
        for name, (text, code) in FAILURES.items():
            self.fail(name, text, code)
        self.fail("globex", "ValueError: could not convert string to float: ''")
        self.fail("umbrella", "KeyError: 'vat_id'")
        (self.errors / "crm-sync").write_text("echo fetching page 3 of 40; exec sleep 600\n")
        self.begin_night()
        self.await_night(running=1)
        wait_for(lambda: b"page 3" in self.node.get(f"/api/v1/executions/{self.node.executions('crm-sync')[0]['id']}/output").body, "the output")
        self.clock.step(20)  # only once: a further step would pass the time that the executor has to end the command
        wait_for(lambda: self.node.executions("crm-sync", status="timeout"), "the timeout")

        self.clock.set(FIRST_NIGHT + (self.nights - 1) * DAY_S + 5.5 * 3600)
        for name in "exchange-rates", "send-invoices":
            self.node.patch(f"/api/v1/jobs/{name}", {"timeout": "2h"})
        self.node.trigger("payout")
        answer = self.node.post(self.hook, {"ref": "v1.4.2"})
        assert answer.status == 202, answer
        for name in "payout", "deploy-production":
            self.node.await_approvals(name)
        wait_for(lambda: all("delivered" in one["alert"]["summary"] for one in self.node.get("/api/v1/problems").json["problems"]), "the alerts")
