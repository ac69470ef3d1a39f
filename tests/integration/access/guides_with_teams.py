# ctest: tier=long part=teams peers
"""Follows each guide as an administrator on a node with two teams, and checks what the other team can read. `tests/run.sh long teams` runs it.

It saves the guide's job files, and runs the chronosctl commands of its blocks. It leaves out what changes the machine, and each server
of an example is a receiver of the test. terraform.py makes the same check after its guide.
"""
import json
import os
import re
import socket
import subprocess
import textwrap
import unittest

from support.agents import LISTENS, USER, Agent, token
from support.harness import BUILD, DEADLINE_S, ROOT, Receiver, TestCase, wait_for
from support.manual import BLOCK, HOLIDAYS
from support.other_team import OtherTeam
from support.role_tokens import NodeWithTokens

SECRET, OUTPUT = "0123456789abcdef0123456789secret", "output-of-the-first-team"
STEP = re.compile(BLOCK.pattern + r"|`(chronosctl variable set [^`]*)`", BLOCK.flags)
NAMED_FILE = re.compile(r"[Ss]ave [\w ]+ as `(\w[\w/-]*\.yaml)`[^`]*```yaml\n(.*?)```", re.S)
# These need root, a terminal, an id from the screen, a release, more nodes, Kubernetes, systemd or a host's cron.
LEFT_OUT = re.compile(r"chronosctl top|node delete|\| install | ID\b|--install|migrate (kubernetes|suspend|systemd)|report\.yaml +#|cron (adopt|release)|backup-7k2m9q")
# The commands that show a failure or find nothing, with their exit codes.
FAILURES = {"pipelines": {"region=us --wait": 4}, "getting-started": {"trigger backup --wait": 4}, "files": {"job diff": 6},
            "hooks": {"retry": 1}, "failures": {"trigger backup --wait": 4, "search": 5}, "preflight": {"job check": 1, "job create tidy": 1, "try -f backup.yaml": 4},
            "fan-out": {"job diff": 6, "trigger customers --wait": 4, "retry customers --wait": 4, "--skip": 2},  # there is no database
            "ssh": {"job check": 1, "--wait": 4},  # the receiver is no SSH server
            "notifications": {"notifier test mail --all-nodes": 4}}  # the receiver is no mail server
# The jobs that a guide takes for granted.
GRANTED = {"notifications": ["backup"], "placement": ["backup", "report", "cleanup"]}
# The references that every team can use, as the guide says.
SHARED = {"secrets": ["${file:/etc/chronos/secrets/db}", "${file:/etc/chronos/secrets/hook}"], "container-cron": ["${env:ALERT_URL}"]}


def statements(block):
    statement = ""
    for line in block.replace("\\\n", "").splitlines():
        statement += line + "\n"
        if statement.partition(" # ")[0].count("'") % 2 == 0:
            yield statement.strip()
            statement = ""


class Guides(TestCase):
    def setUp(self):
        self.receiver = self.enterContext(Receiver())
        node = self.node = NodeWithTokens()
        self.address = self.receiver.url.split("/")[2]
        refusing = self.enterContext(socket.socket())
        refusing.bind(("127.0.0.1", 0))
        kubeconfig = node.save("kubeconfig", json.dumps({
            "current-context": "test", "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "clusters": [{"name": "test", "cluster": {"server": f"https://127.0.0.1:{refusing.getsockname()[1]}"}}],
            "users": [{"name": "test", "user": {"token": SECRET}}]}))
        node.config = LISTENS + "executors: " + json.dumps({
            "sql": {}, "mqtt": {}, "ssh": {}, "container": {"socket": f"{node.work}/no-engine"},
            "kubernetes": {"kubeconfig": kubeconfig, "namespaces": ["batch"], "service_accounts": ["default"]}}) + "\n"
        self.enterContext(node)
        node.put("/api/v1/teams/billing", {})
        self.other, self.secrets, self.unexpected = OtherTeam(node), [SECRET, OUTPUT], []

        self.folder = node.work / "reader"
        for name in "jobs", "nightly":
            (self.folder / name).mkdir(parents=True)
        files = {"holidays.ics": HOLIDAYS, "backup-key": SECRET, "password.txt": SECRET, "db": SECRET, "hook": SECRET, "slack-url.txt": f"http://{self.address}/{SECRET}",
                 "ann.crontab": f"PASSWORD={SECRET}\n0 4 * * * true\n", "backup.yaml": f"{{name: backup, schedule: '@daily', command: echo {OUTPUT}}}\n"}
        for name, text in files.items():
            (self.folder / name).write_text(text)

    def localized(self, text):
        """No job may reach another machine or change this one, even if it becomes due during the test."""
        for example, here in (
                (r"db(\d)\.example\.com", r"127.0.0.\1"), (r"^  user: backup$", r"\g<0>\n  port: " + self.address.split(":")[1]),
                (r"login\.microsoftonline\.com|(?<=token_url: https://)id\.example\.com", self.address),
                (r'"host": "(mail\.example\.\w+|smtp\.office365\.com)"', '"host": "127.0.0.1", "port": ' + self.address.split(":")[1]),
                (r"https://\w+\.example\.\w+", f"http://{self.address}"), (r"\w+\.example\.(com|org)(:587)?", self.address),
                (r"--pagerduty ('.*?')", rf"""--webhook http://{self.address} --config '{{"form": "pagerduty", "routing_key": "'\1'"}}'"""),
                (r"/etc/chronos/secrets|/srv|/var/lib", str(self.folder)), (r"pg_dump|logrotate |systemctl reboot|logger|uptime", "echo "),
                (r"psql -X.*/shop", "sed s/.*/ana,30/"), (r"--user (root|ann)", ""), ("db-1", "web-1"), ("too many clients", OUTPUT), (r"\$\(git rev-parse.*?\)", "3f09c2a"),
                (r"(notifier test mail|job trigger report) --wait| --test$", r"\1"), (r"if (chronosctl job check.*); then", r"\1"), (r" && crontab .*", "")):
            text = re.sub(example, here, text, flags=re.M)
        return text

    def type(self, guide, statement):
        if not statement.startswith(("chronosctl ", "openssl rand")) or LEFT_OUT.search(statement):
            return
        self.prepare(statement)
        environment = {"PATH": f"{BUILD}/bin:{os.environ['PATH']}", "HOME": str(self.folder), "CHRONOSCTL_SERVER": self.node.address(),
                       "CHRONOS_TOKEN": self.node.tokens["administrator"]}
        done = subprocess.run(["sh", "-ec", statement], cwd=self.folder, env=environment, input=SECRET, capture_output=True, text=True, timeout=DEADLINE_S)
        self.secrets += re.findall(r"chr\w*_\w{20,}", done.stdout)
        allowed = [code for words, code in FAILURES.get(guide, {}).items() if words in statement]
        if done.returncode not in (0, *allowed):
            self.unexpected.append(f"{statement}: {done.returncode} {done.stderr[-300:]}")

    def prepare(self, statement):
        """Does what the prose asks for."""
        if "run approve" in statement:
            wait_for(lambda: self.other.all("approvals"), "the question")
        if "retry backup" in statement or "job delete" in statement:
            self.unexpected += self.other.findings(self.secrets)
        if "job backfill backup" in statement:
            self.node.patch("/api/v1/jobs/backup", {"schedule": "0 4 * * *"})
        if "job try -f etl.yaml" in statement:
            (self.folder / "etl.yaml").write_text(json.dumps([
                {"name": "extract", "schedule": "@daily", "params": {"region": "eu"}, "command": "true"},
                {"name": "load", "depends_on": ["extract"], "env": {"FILE": "${output:extract.file}"}, "command": f"echo {OUTPUT}"}]))
        if "--tag crontab=web-1" in statement:
            self.node.patch("/api/v1/jobs/backup", {"tags": {"crontab": "web-1"}})
        if "job versions" in statement:
            self.node.patch("/api/v1/jobs/report", {"timeout": "7m"})
        if "logs git-sync" in statement:
            self.node.patch("/api/v1/jobs/git-sync", {"retry_policy": {"max_attempts": 1}})
            self.node.ended(self.node.trigger("git-sync")["id"])
        for name in re.findall(r"\$\{var:(TEAMS_URL|PAGERDUTY_KEY|NTFY_URL)", statement):
            first = self.node.get("/api/v1/variables/SLACK_URL").json
            self.node.put(f"/api/v1/variables/{name}", {"value": f"http://{self.address}/{SECRET}", "secret": True, "tags": first["tags"]})

    def add_host(self):
        agent = Agent("web-1")
        agent.data_dir.mkdir(mode=0o700)
        (agent.data_dir / "agent.yaml").touch(0o600)
        (agent.data_dir / "agent.yaml").write_text(f"users: [{USER}]\ninventory: false\n")
        self.enterContext(agent.join(token(self.node)))

    def follow(self, page):
        guide, text = page.stem, self.localized(page.read_text())
        text = text.partition("\n## Run Chronos in Kubernetes\n")[0]  # the rest of that page needs the chart
        for name in GRANTED.get(guide, []):
            self.node.create(name=name, schedule="0 4 * * *", command=f"echo {OUTPUT}", tags={"team": "billing"})
            self.node.ended(self.node.trigger(name)["id"])
        if "host token create" in text or "--hosts" in text:
            self.add_host()

        steps = STEP.findall(text)
        documents = [body for _, language, body, _ in steps if language == "yaml" and re.search(r"^(- \{?)?name:|^jobs:", body, re.M)]
        if documents:
            for name in re.findall(r"-f (\S+\.yaml)", text) + ["jobs/report.yaml"]:
                (self.folder / name).write_text(documents[0])
        for name, document in NAMED_FILE.findall(text):
            (self.folder / name).write_text(document)
        for _, language, body, in_prose in steps:
            for statement in statements(textwrap.dedent(body) if language == "sh" else in_prose):
                self.type(guide, statement)
        for document in documents:
            self.prepare(document)
            (self.folder / "document.yaml").write_text(document)
            self.type(guide, "chronosctl job apply -f document.yaml")

        self.secrets += [path.read_text().strip() for path in (self.folder / "password.txt", *self.folder.glob("secret.txt"), *self.folder.glob("*.token"))]
        shared = [self.localized(reference) for reference in SHARED.get(guide, [])]
        if guide == "notifications":  # All teams see the health of a shared notifier, with the id of its failed delivery.
            delivery = self.node.get("/api/v1/notifiers/mail").json["health"]["execution"]
            shared += [f"/api/v1/notifiers{rest}: {delivery}" for rest in ("", "/mail")]
        self.assertEqual(self.unexpected + self.other.findings(self.secrets), shared)

    def test_the_check_finds_what_is_shared(self):
        self.node.put("/api/v1/variables/OPEN", {"value": SECRET, "secret": True})
        self.node.create(name="open", schedule="@manually", command=f"echo {OUTPUT}", tags={"team": "other"})
        self.node.ended(self.node.trigger("open")["id"])
        self.assertLessEqual({"${var:OPEN}", f"/api/v1/search?q=e: {OUTPUT}"}, set(self.other.findings(self.secrets)))


for page in [*sorted((ROOT / "docs/guides").glob("*.md")), ROOT / "docs/operation/kubernetes.md"]:
    if page.stem not in ("clients", "leaving-cron", "web-page"):  # they have no job files or chronosctl blocks
        setattr(Guides, "test_" + page.stem.replace("-", "_"), lambda self, page=page: self.follow(page))

if __name__ == "__main__":
    unittest.main()
