# ctest: tier=long part=terraform peers
"""The Terraform part of docs/guides/clients.md as it is written, with OpenTofu from conda-forge. `tests/run.sh long terraform` runs it."""
import json
import os
import re
import ssl
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.harness import DEADLINE_S, ROOT, Receiver, TestCase
from support.other_team import OtherTeam
from support.role_tokens import NodeWithTokens
from support.cases.tls import Authority

PAGE = (ROOT / "docs/guides/clients.md").read_text().split("\n## Terraform\n")[1].split("\n## ")[0]
BUILD_IT, MAIN, APPLY, IMPORT = re.findall(r"^```\w+\n(.*?)^```$", PAGE, re.M | re.S)
HEAD = MAIN[:MAIN.index("variable ")]
PASSWORDS = ["first-s3cret-password", "second-s3cret-password"]
EMPTY, FAILED, DIFFERENT = range(3)


def resource(kind, name, document, label=None, more=""):
    return f'resource "chronos_{kind}" "{label or name}" {{\n  name = "{name}"\n  document = jsonencode({{ {document} }})\n{more}\n}}\n'


def job(name, more="", label=None):
    return resource("job", name, f'schedule = "0 3 * * *", command = "true", {more}', label)


def counted(names):
    """Each change of `names` changes a resource that the others depend on, so Terraform deletes before it updates."""
    name = f"${{{json.dumps(list(names))}[count.index]}}"
    fields = {"job": f'schedule = "@daily", command = "echo {name}"', "variable": "secret = true"}
    more = f"count = {len(names)}\ndepends_on = [terraform_data.names]"
    return f'resource "terraform_data" "names" {{ input = "{names}" }}\n' + "".join(resource(kind, name, text, "all", more) for kind, text in fields.items())


class Provider(TestCase):
    @classmethod
    def setUpClass(cls):
        installed = subprocess.run(["sh", ROOT / "tests/terraform/install.sh"], stdout=subprocess.PIPE, text=True)
        if installed.returncode == 77:
            raise unittest.SkipTest("it needs micromamba")
        installed.check_returncode()
        cls.tools = {**os.environ, "PATH": f"{installed.stdout.strip()}:{os.environ['PATH']}"}
        cls.home = cls.enterClassContext(tempfile.TemporaryDirectory())
        subprocess.run(["sh", "-ec", BUILD_IT.replace("~", cls.home)], cwd=ROOT, env=cls.tools, check=True)

    def start(self, has_tls=False):
        node = self.node = NodeWithTokens()
        self.addCleanup(node.close)
        self.folder = node.work / "terraform"
        self.folder.mkdir()
        node.environment["CHRONOS_SECRETS_KEY_FILE"] = node.save("keys", "0123456789abcdef" * 4 + "\n")
        if has_tls:
            self.authority = Authority(str(node.work))
            self.authority.sign("api", 1, names="IP:127.0.0.1")
            node.config = f"server: {{http: {{tls: {{cert_file: {node.work}/api.crt, key_file: {node.work}/api.key}}}}}}\n"
            node.tls = ssl.create_default_context(cafile=self.authority.certificate)
        self.environment = {"PATH": self.tools["PATH"], "HOME": self.home, "TF_CLI_ARGS": "-no-color", "TF_VAR_password": PASSWORDS[0],
                            "CHRONOSCTL_SERVER": node.start().address(), "CHRONOS_TOKEN": node.tokens["editor"],
                            "TF_LOG": "trace", "TF_LOG_PATH": str(node.work / "tofu.log")}
        self.write(HEAD)
        return node

    def write(self, text):
        (self.folder / "main.tf").write_text(text)

    def shell(self, script, code=EMPTY, **environment):
        """Returns the output in one line. No secret may be in it, or in the log."""
        done = subprocess.run(["sh", "-ec", script], cwd=self.folder, env={**self.environment, **environment}, input="yes\n", text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=DEADLINE_S)
        self.assertEqual(done.returncode, code, done.stdout)
        log = Path(self.environment["TF_LOG_PATH"])
        said = done.stdout + log.read_text() + self.node.log()
        log.unlink()
        self.assertEqual([secret for secret in (*PASSWORDS, *self.node.tokens.values()) if secret in said], [])
        return " ".join(done.stdout.split())

    def plan(self, code, **environment):
        return self.shell("tofu plan -detailed-exitcode", code, **environment)

    def apply(self):
        said = self.shell("tofu apply")
        self.plan(EMPTY)
        return said

    def stored(self, name, kind="job"):
        return self.node.get(f"/api/v1/{kind}s/{name}").json

    def state(self):
        return (self.folder / "terraform.tfstate").read_text()

    def ids(self):
        return {one["name"]: one["id"] for one in self.node.get("/api/v1/jobs").json["jobs"]}

    def begin(self, text):
        node = self.start()
        self.write(HEAD + text)
        self.shell("tofu init && tofu apply")
        return node

    def test_drift_reaches_the_state_without_secrets(self):
        ignoring = "lifecycle { ignore_changes = [document] }"
        text = (resource("variable", "KEY", 'value = "placeholder", secret = true', more=ignoring) + 'variable "password" { sensitive = true }\n'
                + resource("job", "kept", 'schedule = "@daily", command = "test $P = placeholder", env = { P = "placeholder" }', more=ignoring)
                + resource("job", "undone", 'schedule = "@daily", command = "echo ${var.password}"'))
        node = self.begin(text)
        node.put("/api/v1/variables/KEY", {"value": "the-real-one"})
        node.patch("/api/v1/jobs/kept", {"timeout": "7m"})
        node.patch("/api/v1/jobs/undone", {"command": f"echo {PASSWORDS[0]} by hand"})
        self.write(HEAD + text.replace('name = "kept"', 'name = "renamed"'))
        self.assertIn("(sensitive value)", self.plan(DIFFERENT, TF_LOG="error"))
        self.plan(DIFFERENT, TF_LOG="", TF_LOG_CORE="warn")
        self.assertIn("0 added, 2 changed", self.apply())
        self.assertEqual((self.stored("KEY", "variable")["version"], self.stored("renamed")["timeout"]), (2, "7m"))
        self.assertEqual(node.ended(node.trigger("renamed")["id"])["status"], "success")
        self.assertEqual([text in self.state() for text in ("7m", "********", "by hand")], [True, False, False])

    def test_only_a_new_value_sends_a_secret_again(self):
        path = "/api/v1/variables/KEY"
        node = self.begin(resource("variable", "KEY", 'secret = true, tags = { team = "a" }', more="value_wo = uuid()\nvalue_wo_version = 1"))
        node.put(path, {"value": "********", "tags": {"team": "b"}})
        self.apply()
        self.assertEqual([self.stored("KEY", "variable")[name] for name in ("value_version", "tags")], [1, {"team": "a"}])
        self.plan(EMPTY)

        version = node.put(path, {"value": "set-by-hand"}).json["version"]
        self.apply()
        self.assertEqual(self.stored("KEY", "variable")["version"], version + 1)

    def test_documents_in_use_are_replaced_and_removed(self):
        def step(name, parent):
            return resource("job", name, f'command = "true", depends_on = [{parent}]')
        used = resource("calendar", "off", 'days = ["12-25"]') + resource("variable", "V", 'value = "x"', more="lifecycle { create_before_destroy = true }")
        first = job("first", 'exclude = [chronos_calendar.off.name], env = { V = "$${var:${chronos_variable.V.name}}" }')
        node = self.begin(used + first + step("middle", "chronos_job.first.name") + step("last", "chronos_job.middle.name"))
        ids = self.ids()
        self.assertIn("2 added, 0 changed, 2 destroyed", self.shell("tofu apply -replace chronos_job.first -replace chronos_variable.V"))
        self.plan(EMPTY)
        self.write(HEAD + job("first") + step("last", '"middle"'))
        self.assertIn("still names", self.plan(FAILED))
        self.write(HEAD + job("first") + step("last", "chronos_job.first.name"))
        self.apply()
        self.assertEqual(node.get("/api/v1/drift").json["count"], 0)
        del ids["middle"]
        self.assertEqual([self.ids(), *(node.get(f"/api/v1/{kind}").json[kind] for kind in ("calendars", "variables"))], [ids, [], []])

        node.create(name="theirs", command="true", depends_on=["last"])
        self.assertIn("theirs", self.shell("tofu destroy", FAILED))
        node.delete("/api/v1/jobs/theirs")
        node.post("/api/v1/plans:apply", {"source": "warehouse", "jobs": [{"name": "first", "schedule": "@daily", "command": "true"}]})
        self.assertIn("warehouse", self.shell("tofu destroy"))
        self.assertEqual(list(self.ids()), ["first"])

    def test_only_a_log_hides_the_documents_of_jobs(self):
        self.begin(job("a", 'description = "first"'))
        self.assertIn("The value is unchanged", self.shell("tofu apply", TF_LOG=""))
        self.assertEqual(self.stored("a")["version"], 1)
        for text, planning, applying in ("second", "", "trace"), ("third", "trace", ""):
            self.write(HEAD + job("a", f'description = "{text}"'))
            self.assertEqual(f'-> "{text}"' in self.shell("tofu plan -out saved", TF_LOG=planning), not planning)
            self.shell("tofu apply saved", TF_LOG=applying)
            self.assertEqual(self.stored("a")["description"], text)

    def test_names_move_within_a_count(self):
        node = self.begin(counted("abcd"))
        for name in "abcd":
            node.put(f"/api/v1/variables/{name}", {"value": "set-by-hand"})
        for names, parallelism in ("bcd", 10), ("cd", 1), ("dc", 1), ("edc", 1), ("dcf", 10):
            former = self.ids()
            self.write(HEAD + counted(names))
            self.shell(f"tofu plan -parallelism {parallelism} -out saved && tofu apply -parallelism {parallelism} saved")
            self.plan(EMPTY)
            self.assertEqual({name: job_id for name, job_id in self.ids().items() if job_id in former.values()},
                             {name: job_id for name, job_id in former.items() if name in names})
            self.assertEqual(sorted(self.ids()), sorted(names))
            self.assertEqual({one["name"]: bool(one.get("unset")) for one in node.get("/api/v1/variables").json["variables"]},
                             {name: name in "ef" for name in names})
        self.write(HEAD + counted("dd"))
        self.assertIn("two resources have this name", self.plan(FAILED))

    def test_a_shift_that_is_abandoned_or_applied_in_parts(self):
        self.begin(counted("abcd"))
        ids = self.ids()
        self.write(HEAD + counted("bcd"))
        self.plan(DIFFERENT)
        self.write(HEAD + counted("abx"))
        self.apply()
        self.assertEqual(self.ids(), {"a": ids["a"], "b": ids["b"], "x": ids["c"]})

        self.write(HEAD + counted("bx"))
        self.shell("tofu apply -target 'chronos_job.all[0]'")
        self.apply()
        self.assertEqual(self.ids(), {"b": ids["b"], "x": ids["c"]})

        self.write(HEAD + counted("xb"))
        self.assertIn("copy the directory .terraform", self.shell("tofu plan -out saved"))
        self.shell("rm -r .terraform && tofu init && tofu apply saved")
        self.plan(EMPTY)
        self.write(HEAD + counted("b"))
        self.shell("tofu destroy")
        self.assertEqual(self.ids(), {})

    def test_a_saved_plan_applies_after_the_same_edit_by_hand(self):
        node = self.begin(job("a"))
        self.write(HEAD + job("a", 'timeout = "3h"'))
        self.shell("tofu plan -out saved")
        node.patch("/api/v1/jobs/a", {"timeout": "3h"})
        self.shell("tofu apply saved")
        self.plan(EMPTY)

        self.write(HEAD + job("b", label="a"))
        self.shell("tofu plan -out saved")
        renamed = node.patch("/api/v1/jobs/a", {"name": "b"}).json
        self.shell("tofu apply saved")
        self.assertEqual(self.ids(), {"b": renamed["id"]})

    def test_a_state_of_0_4_0(self):
        node = self.start()
        output = 'output "a" { value = chronos_job.a.document }\n'
        self.write(HEAD + output + job("a") + job("b") + resource("variable", "V", 'value = "placeholder", secret = true'))
        released = node.work / "released"
        released.mkdir()
        script = f"git -C {ROOT} archive 9f311b7 sdk/terraform | tar x\n" + BUILD_IT.replace("~", str(released)).replace("0.10.0", "0.4.0")
        subprocess.run(["sh", "-ec", script], cwd=released, env=self.tools, check=True)
        self.shell("tofu init && tofu apply", HOME=str(released))
        node.patch("/api/v1/jobs/b", {"timeout": "7m"})
        self.shell("tofu apply -refresh-only", HOME=str(released))
        self.shell("tofu init -upgrade")
        self.environment["TF_LOG"] = ""
        self.assertIn("0 added, 1 changed, 0 destroyed", self.apply())

    def test_linters(self):
        self.assertEqual(subprocess.run(["gofmt", "-l", "."], cwd=ROOT / "sdk/terraform", env=self.tools, capture_output=True).stdout, b"")
        for line in ["go", "vet", "."], ["staticcheck", "."], ["go", "mod", "tidy", "-diff"]:
            subprocess.run(line, cwd=ROOT / "sdk/terraform", env=self.tools, check=True)

    def test_the_guide(self):
        node = self.start()
        self.write(MAIN)
        self.assertIn("2 added", self.shell(APPLY))
        self.plan(EMPTY)
        self.assertEqual(OtherTeam(node).findings(PASSWORDS), [])
        backup = self.stored("backup")
        self.assertEqual((backup["timeout"], backup["managed_by"]["source"]), ("1h30m", "terraform"))
        self.write(MAIN.replace("90m", "5400s"))
        self.plan(EMPTY)
        self.assertIn("secrets not compared", self.plan(EMPTY, CHRONOS_TOKEN=node.tokens["viewer"]))

        self.write(MAIN.replace("0 3 * * *", "* 3 * * *"))
        self.assertIn("60 runs a day, was 1", self.plan(DIFFERENT))
        self.write(MAIN.replace("0 3 * * *", "61 3 * * *"))
        self.assertIn("schedule: minute: 61", self.plan(FAILED))
        self.write(MAIN)

        node.patch("/api/v1/jobs/backup", {"timeout": "1m", "command": "echo hand"})
        said = self.apply()
        for text in '~ timeout: "1m" -> "1h30m"', "~ config/command", "undoes an edit":
            self.assertIn(text, said)
        for timeout in "1m", "90m":  # undone by hand, but still drift
            node.patch("/api/v1/jobs/backup", {"timeout": timeout})
        self.apply()
        self.assertEqual((self.stored("backup")["timeout"], node.get("/api/v1/drift").json["count"]), ("1h30m", 0))
        node.post("/api/v1/jobs/backup/disable")
        self.assertIn("stays disabled", self.plan(EMPTY))

        node.create(name="uses", schedule="@manually", tags={"team": "shop"}, env={"P": "${var:DB_PASSWORD}"}, command='test "$P" = "sec"ond-s3cret-password')
        self.environment["TF_VAR_password"] = PASSWORDS[1]
        self.plan(EMPTY)
        self.write(MAIN.replace("version = 1", "version = 2"))
        self.plan(DIFFERENT, CHRONOS_TOKEN=node.tokens["viewer"])
        self.apply()
        node.put("/api/v1/variables/DB_PASSWORD", {"value": "by-hand"})
        self.assertIn("0 added, 1 changed", self.apply())
        self.assertEqual(node.ended(node.trigger("uses")["id"])["status"], "success")
        node.delete("/api/v1/jobs/uses")
        self.assertNotIn("s3cret", self.state())

        report = node.create(name="report", schedule="0 3 * * *", command="true")
        self.write(MAIN + job("report"))
        self.assertIn('import { to = chronos_job.NAME id = "report" }', self.plan(FAILED))
        self.write(MAIN + job("report") + IMPORT)
        self.assertIn("1 imported", self.apply())
        self.assertEqual([self.stored("report")[member] for member in ("id", "version")], [report["id"], 1])

        run = node.ended(node.trigger("report")["id"])
        self.write(MAIN + job("sales", label="report"))
        self.assertIn("0 added, 1 changed, 0 destroyed", self.apply())
        node.patch("/api/v1/jobs/sales", {"name": "by-hand"})
        self.apply()
        self.assertEqual([found["id"] for found in node.executions("sales")], [run["id"]])
        node.delete("/api/v1/jobs/sales")
        self.assertIn("1 added", self.apply())
        self.assertIn("1 added, 0 changed, 1 destroyed", self.shell("tofu apply -replace chronos_job.report"))

        self.assertIn("3 destroyed", self.shell("tofu destroy"))
        self.assertEqual([node.get(f"/api/v1/{kind}").json[kind] for kind in ("jobs", "variables")], [[], []])

    def test_all_kinds_in_one_apply(self):
        node = self.start()
        self.environment.update(CHRONOS_TOKEN=node.tokens["administrator"], TF_CHRONOS_SHOW_JOBS="1")
        receiver = self.enterContext(Receiver())
        others = (resource("team", "db", "max_jobs = 5") + resource("lock", "disk", "capacity = 2")
                  + resource("calendar", "holidays", 'days = ["12-25"]')
                  + resource("notifier", "chat", f'webhook = {{ url = "{receiver.url}", headers = {{ Authorization = var.password }} }}')
                  + 'resource "terraform_data" "late" { input = "x" }\n' + resource("variable", "LATE", "value = terraform_data.late.output"))
        jobs = (job("first", "exclude = [chronos_calendar.holidays.name], locks = [chronos_lock.disk.name], notify = [chronos_notifier.chat.name]")
                + resource("job", "second", 'command = "true", depends_on = [chronos_job.first.name], tags = { team = chronos_team.db.name }')
                + job("late", 'env = { A = "$${var:${chronos_variable.LATE.name}}" }')
                + resource("job", "pinged", 'schedule = "@daily", ping = { grace = "1h" }'))
        output = 'output "url" {\n  value = chronos_job.pinged.ping_url\n  sensitive = true\n}\n'
        self.write(HEAD + others + jobs + output + 'variable "password" {}\n')
        self.assertIn("10 added", self.shell("tofu init && tofu apply"))
        self.plan(EMPTY)
        self.assertEqual(json.loads(self.shell("tofu output -json url")), f"http://{node.address()}" + self.stored("pinged")["ping_url"])
        self.write((self.folder / "main.tf").read_text().replace('name = "first"', 'name = "renamed"'))
        self.assertIn("0 destroyed", self.apply())

        kept = (self.folder / "main.tf").read_text()
        names = {"team": "db", "lock": "disk", "calendar": "holidays", "job": "second"}
        self.write(kept + "".join(f'import {{\n  to = chronos_{kind}.again\n  id = "{name}"\n}}\n' for kind, name in names.items()))
        self.assertIn("4 to import, 0 to add, 0 to change", self.shell("tofu plan -generate-config-out=generated.tf"))
        self.assertNotIn("updated_at", (self.folder / "generated.tf").read_text())
        (self.folder / "generated.tf").unlink()
        self.write(kept)
        self.assertIn("10 destroyed", self.shell("tofu destroy"))

    def test_a_job_that_appears_after_the_plan_is_not_overwritten(self):
        node = self.start()
        self.write(HEAD + job("a"))
        self.shell("tofu init && tofu plan -out saved")
        node.create(name="a", schedule="@daily", command="theirs")
        self.assertIn("exists already", self.shell("tofu apply saved", FAILED))
        self.assertEqual((self.stored("a")["version"], self.stored("a").get("managed_by")), (1, None))

    def test_servers_and_tokens(self):
        node = self.start(has_tls=True)
        self.environment["CHRONOSCTL_SERVER"] = f"unix://{node.work}/no-node, https://{node.address()}"
        self.write(HEAD + job("a"))
        self.assertIn("unknown authority", self.shell("tofu init && tofu plan", FAILED))
        self.environment["CHRONOSCTL_CA_FILE"] = str(self.authority.certificate)
        self.assertIn("Set CHRONOS_TOKEN", self.plan(FAILED, CHRONOS_TOKEN=""))
        self.assertIn("editor", self.shell("tofu apply", FAILED, CHRONOS_TOKEN=node.tokens["viewer"]))
        self.apply()
        with Receiver(lambda path, nth: (404, {}, b"not found")) as proxy:
            self.assertIn("is it Chronos?", self.plan(FAILED, CHRONOSCTL_SERVER=proxy.url))


if __name__ == "__main__":
    unittest.main()
