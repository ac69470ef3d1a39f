# ctest: tier=long part=release once release timeout=600
"""The settings in the web page, and its backups: each is made, used, changed and deleted in Chromium."""
import os
import re
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.findings import of_kind
from support.harness import BUILD, Node, wait_for
from support.laws.stage import await_feature_level
from support.web_page import MARKUP, Guarded, PageCase


class Settings(PageCase):
    def test_the_port_and_encryption_of_a_mail_server(self):
        with Node() as node:
            addresses = {"to": ["ops@example.com"], "from": "chronos@example.com"}
            node.put("/api/v1/notifiers/mail", {"executor": "smtp", "config": {**addresses, "host": "127.0.0.1", "port": 2525, "tls": "none"}})
            page = self.show(node, "settings/notifiers/mail")
            page.write("Mail server", "127.0.0.1:465")
            page.press("Save")
            page.sees("is 2525, but host has the port 465")
            page.write("Port", "")
            page.choose("Encryption", "TLS from the start (port 465)")
            page.press("Save")
            page.sees("mail is saved")
            self.assertEqual(node.get("/api/v1/notifiers/mail").json["config"], {**addresses, "host": "127.0.0.1:465", "tls": "implicit"})

    def test_jobs_that_alert_nobody_and_a_notifier_that_its_executor_refuses(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "chat").write_text("#!/bin/sh\n")
        (folder / "chat").chmod(0o755)
        description = "id: chat\nsummary: A chat\nprogram: chat\noptions: {%s: {help: Where to post.}}\n"
        (folder / "chat.yaml").write_text(description % "channel")
        with Node(f"plugins: {{load: [{{path: {folder}/chat.yaml}}]}}\nexecutors: {{chat: {{}}}}\n") as node:
            await_feature_level(node)
            node.put("/api/v1/notifiers/ops", {"executor": "chat", "config": {"channel": "alerts"}})
            node.put("/api/v1/notifiers/digest", {"command": "true", "on": ["success"]})
            node.create(name="backup", schedule="@manually", command="true")
            node.stop()
            (folder / "chat.yaml").write_text(description % "room")
            node.start()
            wait_for(lambda: of_kind(node, "notifier_unfit"), "the check of the notifier")

            page = self.show(node)
            page.sees("1 job alerts nobody")
            page.press("See which")
            page.sees(r"Jobs that alert nobody\s+Notifiers\s+backup")
            page.sees("The notifier ops cannot send: the executor chat refuses")
            page.press("The notifier ops")
            page.press("Remove channel")
            page.write("Room", "alerts")
            page.press("Save")
            page.sees("ops is saved")
            wait_for(lambda: not of_kind(node, "notifier_unfit"), "the repair")

            page = self.show(node, "jobs/backup/edit")
            page.until("return document.body.textContent.includes('ops (for all jobs)')")
            self.assertNotIn("digest", page.script("return document.body.textContent"))

    def test_notifiers(self):
        with Node() as node:
            page = self.show(node)
            page.sees("No jobs yet")
            page.keys("g", "s")
            page.press("Notifiers")
            page.sees("There is no notifier yet")
            page.press("New notifier")
            page.write("Name", "ops")
            page.press("A command")
            page.write("Command", "echo \"told: $CHRONOS_EVENT_SUBJECT\"")
            page.press("is missed")
            page.write("Only for jobs with these tags", "team")
            page.press("Save")
            page.sees('"team" is not of the form key=value')
            page.write("Only for jobs with these tags", "team=backend")
            page.press("Save")
            page.sees("ops is saved")
            page.sees("failures, recoveries, long runs, silence, held jobs, deadlines at risk")
            stored = node.get("/api/v1/notifiers/ops").json
            self.assertEqual((stored["tags"], stored["on"]), ({"team": "backend"}, ["failed", "recovered", "running_too_long", "silent", "held", "approval", "deadline_at_risk", "deadline_missed",
                                                                                    "early_warning", "warning"]))
            page.press("Send a test message to ops")
            page.press("See the result")
            page.sees("told: .*sample")
            page.press("ops")
            page.sees("Newest messages\n+succeeded")
            node.put("/api/v1/notifiers/ops", {**stored, "description": "theirs"})
            page.press("Notify of each failure, not only the first in a row")
            page.press("Send the last lines of the output, too")
            page.press("is missed")
            page.press("Save")
            page.sees("Somebody has changed this notifier meanwhile")
            page.press("Keep my text, to save it over theirs")
            page.press("Save")
            page.sees("ops is saved")
            stored = node.get("/api/v1/notifiers/ops").json
            self.assertEqual((stored["repeat"], stored["output"]), (True, True))
            self.assertEqual(stored["on"], node.put("/api/v1/notifiers/ops?dry_run=true", {**stored, "on": ["recommended"]}).json["on"])
            page.press("ops")
            page.press("Delete")
            page.sees("Messages that are not sent yet are cancelled")
            page.press("Delete ops")
            page.sees("ops is deleted")
            page.sees("There is no notifier yet")

    def test_variables(self):
        with Node() as node:
            page = self.show(node, "settings/variables")
            page.press("New variable")
            page.write("Name", "DB_HOST")
            page.write("Value", MARKUP)
            page.press("Overview", "nav a")
            page.sees("No jobs yet")
            page.script("history.back()")
            page.sees("You left this form without saving")
            page.press("Save")
            page.sees("DB_HOST is saved")
            page.sees(re.escape(MARKUP))
            node.create(name="a", schedule="@manually", command="true", env={"HOST": "${var:DB_HOST}"})
            page.press("DB_HOST")
            page.press("Delete")
            page.sees("This cannot be done. A job names the variable: a")
            page.press("Go back")
            page.write("Value", "db-1")
            page.press("Save")
            page.sees("DB_HOST is saved")
            self.assertEqual(node.get("/api/v1/variables/DB_HOST").json["value"], "db-1")
            page.press("New variable")
            page.write("Name", "DB_PASSWORD")
            page.write("Value", "correct-horse")
            page.press("Secret: stored encrypted, and never shown")
            page.press("Save")
            page.sees("DB_PASSWORD is saved.*has generated its key for secrets")

    def test_secrets_get_another_key(self):
        with Node() as node:
            keys = node.work / "keys"
            keys.write_text("0123456789abcdef" * 4)
            keys.chmod(0o600)
            self.assertEqual(node.stop(), 0)
            node.environment["CHRONOS_SECRETS_KEY_FILE"] = str(keys)
            node.start()
            old = node.put("/api/v1/variables/PW", {"value": "s3cret", "secret": True}).json["key"]
            keys.write_text("fedcba9876543210" * 4 + "\n" + "0123456789abcdef" * 4)
            os.kill(node.process.pid, signal.SIGHUP)
            wait_for(lambda: "keys of secret variables reloaded" in node.log(), "the reload")
            page = self.show(node, "settings/variables")
            page.press("Change the key of secrets")
            page.sees(f"1 secret gets the first key of secrets.key_file. In use: {old}")
            page.press("Encrypt them anew")
            page.sees("1 secret is encrypted anew")
            self.assertNotEqual(node.get("/api/v1/variables/PW").json["key"], old)

    def test_calendars_and_locks(self):
        with Node() as node:
            page = self.show(node, "new/calendar")
            page.write("Name", "holidays")
            page.write("Days and hours", "24.12.")
            page.press("Save")
            page.sees('"24.12.": must be a day')
            page.write("Days and hours", "12-25")
            page.keys("Enter", *"MON-FRI 22:00-06:00")
            page.press("Save")
            page.sees("12-25, MON-FRI 22:00-06:00")
            self.assertEqual(node.get("/api/v1/calendars/holidays").json["weekly"], [{"days": "MON-FRI", "from": "22:00", "to": "06:00"}])
            node.create(name="a", schedule="@daily", command="exec sleep 600", locks=["db"], exclude=["holidays"])
            run = node.trigger("a")["id"]
            page.script("location.hash = '#/jobs/a'")
            page.press("db")
            page.write("Capacity", "2")
            page.press("Save")
            page.press("a")
            page.sees("a has run for")
            self.assertIn(run, page.script("return location.hash"))

    def test_teams(self):
        with Node() as node:
            page = self.show(node, "new/team")
            page.write("Name", "web")
            page.write("Job limit", "20")
            page.write("Minimum interval", "5")
            page.press("Save")
            page.sees("must be a duration")
            page.write("Minimum interval", "5m")
            page.write("Only on nodes with these tags", "zone=a")
            page.press("Save")
            page.sees(r"team=web\s+20 jobs, 5m apart.*zone=a")
            stored = node.get("/api/v1/teams/web").json
            self.assertEqual((stored["max_jobs"], stored["max_running"], stored["user"]), (20, None, None))
            page.press("web")
            page.press("Delete")
            page.press("Delete web")
            page.sees("There is no team yet")

    def test_sessions(self):
        line = subprocess.run([BUILD / "bin/chronosctl", "token", "password", "bob", "--role", "viewer"], input="correct horse battery\n",
                              capture_output=True, text=True, check=True).stdout
        with Guarded("  users:\n" + line) as node:
            bob = {"Authorization": "Bearer " + node.post("/api/v1/session", {"name": "bob", "password": "correct horse battery"}).json["token"]}
            page = self.show(node, "settings/sessions")
            page.press("Use a token")
            page.write("Token", node.token)
            page.press("Sign in")
            page.press("Delete a session of bob")
            page.press("Delete the session")
            page.sees("There is no session yet")
            self.assertEqual(node.get("/api/v1/session", headers=bob).status, 401)

    def test_tokens_and_audit_log(self):
        with Guarded() as node:
            page = self.show(node, "settings/tokens")
            page.write("Token", node.token)
            page.press("Sign in")
            page.press("New token")
            page.write("Name", "ci")
            page.press("Editor: also writes jobs, and so runs commands on the nodes")
            page.write("Only for jobs with these tags", "team=a")
            page.press("Create the token")
            page.sees("it is shown only once")
            secret = page.script("return document.querySelector('pre').innerText")
            own = {"headers": {"Authorization": f"Bearer {secret}"}}
            self.assertEqual(node.get("/api/v1/session", **own).json["tags"], {"team": "a"})
            self.sign_in(page, secret)
            page.press("Settings", "nav a")
            page.press("Variables")
            page.sees("There is no variable yet")
            page.press("New variable")
            page.write("Name", "OURS")
            page.press("Save")
            page.sees(r"OURS\s+team=a")
            node.put("/api/v1/variables/SHARED", {"value": "x"}, headers={"Authorization": f"Bearer {node.token}"})
            page.script("location.hash = '#/settings/variables/SHARED'")
            page.sees("Back to the list")
            self.assertNotIn("Delete", page.text())
            self.sign_in(page, node.token)
            page.press("Settings", "nav a")
            page.press("Tokens")
            page.sees(r"editor\s+team=a")
            page.press("Renew ci")
            page.press("in an hour")
            page.press("Renew ci", "dialog button")
            page.sees("it is shown only once")
            renewed = page.script("return document.querySelector('pre').innerText")
            self.assertNotEqual(renewed, secret)
            for one in (secret, renewed):
                self.assertEqual(node.get("/api/v1/session", headers={"Authorization": f"Bearer {one}"}).json["name"], "ci")
            page.press("All tokens")
            page.sees("the old secret ends")
            page.press("Delete ci")
            page.sees("The next request with it is refused")
            page.press("Delete ci", "dialog button")
            page.sees("deleted just now")
            self.problem(node.get("/api/v1/session", **own), 401, "UNAUTHENTICATED")
            root = {"headers": {"Authorization": f"Bearer {node.token}"}}
            node.post("/api/v1/jobs", {"name": "report", "schedule": "@manually", "command": f"echo '{MARKUP}'"}, **root)
            node.patch("/api/v1/jobs/report", {"timeout": "5m"}, **root)
            for i in range(50):
                node.put("/api/v1/locks/many", {"capacity": i + 1}, **root)
            page.press("Settings", "nav a")
            page.press("Audit log")
            page.sees("ana changed the lock many")
            page.press("Show older")
            page.sees("ana deleted the token ci")
            page.write("Job", "report")
            wait_for(lambda: "lock many" not in page.text(), "the entries of this job alone")
            page.sees(r"(?s)ana changed the job report.*timeout\s.*5m.*ana created the job report")
            page.press("With these values")
            page.sees(re.escape(MARKUP))
            page.write("Until", "2026-01-01 00:00")
            page.sees("No audit entry matches")

    def test_pauses(self):
        with Node() as node:
            node.create(name="a", schedule="@daily", command="true")
            page = self.show(node, "settings/pauses")
            page.press("New pause")
            page.write("Only these jobs", "a")
            page.write("From", "later")
            page.press("Continue")
            page.sees("Nothing is paused. .*is not a time; write")
            page.write("From", "tomorrow 2:00")
            page.write("Until", "tomorrow 4:00")
            page.write("Comment", MARKUP)
            page.press("Continue")
            page.press("Pause it")
            page.sees("The pause of a is planned")
            page.sees(re.escape(MARKUP))
            page.press("Cancel the pause of a")
            page.sees("ended")

    def test_files(self):
        """A file in YAML: what it changes is shown, and then stored."""
        with Node() as node:
            node.create(name="old", schedule="@daily", command="exit 1", timeout="5m")
            node.create(name="same", schedule="@daily", command="true")
            file = node.work / "jobs.yaml"
            file.write_text("name: old\nschedule: @hourly\n")
            page = self.show(node, "import")
            page.attach("File", file)
            page.sees('Nothing is stored. jobs.yaml:2:11: quote the schedule: "@hourly"')
            file = node.work / "all.yaml"
            file.write_text(f"""calendars: [{{name: holidays, days: ["12-25"]}}]
jobs:
  - {{name: last, depends_on: [first], command: "true"}}
  - {{name: first, schedule: "@daily", exclude: [holidays], command: "echo '{MARKUP}'", env: {{VERSION: 1.10}}}}
  - {{name: old, schedule: "@hourly", command: exit 1, timeout: 5m, depends_on: [first], start_when: either}}
  - {{name: same, schedule: "@daily", command: "true"}}
  - {{name: wrong, schedule: 61 * * * *, command: "true"}}
""")
            page = self.show(node, "import")
            page.attach("File", file)
            page.sees("3 are new, 1 changes, 1 is refused, 1 stays as it is")
            page.sees("61 is out of range")
            page.sees(r"schedule\s+@daily\s+@hourly")
            page.sees("stored together or not at all")
            (node.work / "right.yaml").write_text(file.read_text().partition("  - {name: wrong")[0])
            page = self.show(node, "import")
            page.attach("File", node.work / "right.yaml")
            page.sees("3 are new, 1 changes, 1 stays as it is")
            page.press("Create 3, change 1")
            page.sees("3 are created, 1 is changed")
            jobs = {job["name"]: job for job in node.get("/api/v1/jobs").json["jobs"]}
            self.assertEqual(sorted(jobs), ["first", "last", "old", "same"])
            self.assertEqual((jobs["old"]["schedule"], jobs["first"]["exclude"], jobs["first"]["config"]["env"]), ("@hourly", ["holidays"], {"VERSION": "1.10"}))
            self.assertEqual((jobs["same"]["version"], jobs["last"]["depends_on"]), (1, ["first"]))
            file.write_text("jobs: [{name: old, schedule: '@weekly', command: 'true'}, {name: new, schedule: '@daily', command: 'true'}]\nlocks: [{name: db, capacity: 2}]\n")
            page = self.show(node, "import")
            page.attach("File", file)
            page.sees(r"schedule\s+@hourly\s+@weekly")
            node.patch("/api/v1/jobs/old", {"description": "theirs"})
            node.create(name="new", schedule="@hourly", command="true")
            node.put("/api/v1/locks/db", {"capacity": 2})
            page.press("Create 2, change 1")
            page.sees("Nothing is stored. Somebody has changed one of them since the comparison")
            self.assertEqual(node.get("/api/v1/jobs/old").json["description"], "theirs")
            page.press("Compare again")
            page.sees(r"description\s+theirs")
            page.press("Change 2")
            page.sees("2 are changed")
            self.assertEqual([node.get(f"/api/v1/jobs/{name}").json["schedule"] for name in ("old", "new")], ["@weekly", "@daily"])

    def test_files_with_finished_jobs_and_pings(self):
        with Node() as node:
            node.create(name="over", schedule="@daily", command="true")
            file = node.work / "jobs.yaml"
            file.write_text("jobs: [{name: over, schedule: '@at 2020-01-01T00:00:00Z', command: 'true'}, {name: nas, ping: {every: 1h}}]")
            page = self.show(node, "import")
            page.attach("File", file)
            page.press("Create 1, change 1")
            page.sees("1 is created, 1 is changed")
            page.sees(f"new ping URL: http://127.0.0.1:{node.port}{node.get('/api/v1/jobs/nas').json['ping_url']}")

    def test_editing_yaml(self):
        with Node() as node:
            node.create(name="a", schedule="@daily", command="true", jitter="10s", env={"A": "1"})
            page = self.show(node, "jobs/a/edit")
            page.press_moving("Edit as YAML")
            page.write("Fields that you leave out", "name: a\nschedule: *")
            page.sees("YAML:2:11: quote the schedule")
            page.press("Jobs", "nav a")
            page.sees("1 job")
            page.script("history.back()")
            page.sees("YAML:2:11: quote the schedule")
            page.write("Fields that you leave out", "name: a\nschedule: 30 2 * * *\ncommand: echo new\nmax_runs: 7\n")
            page.sees("At 02:30 every day")
            page.press("Save")
            page.sees("a is saved")
            job = node.get("/api/v1/jobs/a").json
            self.assertEqual((job["schedule"], job["config"], job["max_runs"], job.get("jitter", "0s")), ("30 2 * * *", {"command": "echo new", "strict": True}, 7, "0s"))

    def test_the_plan_before_save_and_drift(self):
        with Node() as node:
            await_feature_level(node)
            node.post("/api/v1/plans:apply", {"jobs": [{"name": "report", "schedule": "0 3 * * *", "command": "make report"}], "source": "infra", "revision": "4f2a9c1"})
            page = self.show(node, "jobs/report")
            page.sees("Managed by infra, revision 4f2a9c1")
            page = self.show(node, "jobs/report/edit")
            page.write("Schedule", "* 3 * * *")
            page.sees(r"If you save it\s+schedule\s+0 3 \* \* \*\s+\* 3 \* \* \*\s+60 runs a day, was 1")
            page.sees('the source "infra" manages it')
            page.press("Save")
            page.sees("It differs from its source")
            page = self.show(node, "")
            page.sees("report differs from its source: it was edited.* The next apply of infra undoes that")
            node.create(name="yearly", schedule="@yearly", command="true")
            node.post("/api/v1/pauses", {"jobs": ["yearly"], "from": node.post("/api/v1/schedules/validate", {"schedule": "@yearly"}).json["next"][1]})
            self.show(node, "jobs/yearly/edit").sees("a pause leave out some of these times")
            node.put("/api/v1/calendars/holidays", {"days": ["12-25"]})
            node.patch("/api/v1/jobs/report", {"exclude": ["holidays"]})
            self.show(node, "jobs/report/edit").sees(r"When it runs\n+.*\n+.*03:00")

    def test_backups(self):
        with Node() as node:
            page = self.show(node, "cluster")
            page.sees("No backups are made by a schedule")
            page.press("Write a snapshot now")
            page.sees("is written on")
            [snapshot] = node.get("/api/v1/cluster/snapshots").json["snapshots"]
            folder = node.work / "downloads"
            page.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder))
            page.press(f"Download {snapshot['id']}")
            page.sees("with the secrets that jobs contain")
            page.press("Download it")
            page.sees("is downloaded")
            file = folder / f"{snapshot['node_id']}-{snapshot['id']}"
            wait_for(file.exists, "the file")
            self.assertEqual(file.read_bytes(), node.get(f"/api/v1/cluster/snapshots/{snapshot['id']}").body)
            node.create(name="kept", schedule="@daily", command="true")
            node.create(name="lost", schedule="@daily", command=f"echo '{MARKUP}'")
            page.press("Download the jobs")
            page.sees(r"jobs-.* is downloaded")
            [file] = wait_for(lambda: list(folder.glob("jobs-*.ndjson")), "the jobs")
            node.delete("/api/v1/jobs/lost")
            page.press("Import jobs")
            page.attach("File", file)
            page.sees("1 is new, 1 stays as it is")
            page.press("Create 1")
            page.sees("1 is created")
            self.assertEqual(node.get("/api/v1/jobs/lost").json["config"]["command"], f"echo '{MARKUP}'")
        with Node("backup:\n  schedule: 15 3 * * *\n  command: cat >/dev/null\n") as node:
            wait_for(lambda: node.get("/api/v1/jobs/chronos:backup").status == 200, "the job of the backups")
            node.ended(node.trigger("chronos:backup")["id"])
            page = self.show(node, "cluster")
            page.sees("The newest backup succeeded just now")
            page.press("At 03:15 every day")
            page.sees("History")


if __name__ == "__main__":
    unittest.main(verbosity=2)
