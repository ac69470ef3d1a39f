# ctest: tier=ci once release timeout=900
"""With 200 ms of latency, a double click on each button of the web page that changes something acts once.

The last test fails if the page's scripts send a change from a place that no case has reached. So a new button needs a line here.
"""
import shutil
import subprocess
import time
import unittest
from collections import Counter
from urllib.parse import urlsplit

from support.agents import LISTENS, Agent, token
from support.cases.cron_fleet import CLEAN, Host
from support.cases.first_sign_in import container, link
from support.cases.sign_in import PROXY_SECRET, proxy_headers
from support.clock import Clock
from support.findings import of_kind
from support.harness import BUILD, DEADLINE_S, Node, Receiver, rfc3339, wait_for
from support.joining import Machine
from support.members import Cluster, Member, free_port
from support.twice import Senders, changes_of, double_click, record_changes
from support.web_page import Guarded, PageCase

IN_DIALOG = "dialog button:enabled"
# test_with_a_proxy reaches these two, but they load the page again, which loses the coverage.
RELOADING = ('"DELETE","session")', '"PATCH","session",')
ONCE = {"retry_policy": {"max_attempts": 1}}


class Buttons(PageCase):
    ran: set[str] = set()

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        record_changes(cls.browser)
        cls.senders = Senders(cls.browser)

    def use(self, node, view=""):
        """Opens the page once. It is not loaded again, because that would lose the coverage."""
        self.node = node
        self.senders.begin(node)
        self.show(node, view)
        self.expected = 0
        return self.browser

    def tearDown(self):
        self.ran.add(self._testMethodName)
        if hasattr(self, "node"):
            self.senders.collect()
            sent = changes_of(self.browser)
            self.assertEqual(len(sent), self.expected, f"a change without a double click, or a late one: {sent}")
        super().tearDown()

    def go(self, view, *presses):
        """Opens a view anew, and presses these buttons, which change nothing."""
        self.browser.script("location.hash = '#/none'")
        self.browser.sees("There is no such page")
        self.browser.script("location.hash = arguments[0]", f"#/{view}")
        for name in presses:
            self.browser.press(name, "button:enabled, a, label, summary, input")

    def twice(self, name, selector="button:enabled", changes=1):
        sent = double_click(self.browser, name, selector)
        self.expected += len(sent)
        self.assertEqual(len(sent), changes, sent)
        self.assertEqual(max(Counter(one.request for one in sent).values()), 1, sent)
        for one in sent:
            self.assertTrue(one.key and one.was_disabled and 200 <= one.status < 300, one)

    def confirm(self, name, changes=1):
        self.twice(name, IN_DIALOG, changes)

    def fill(self, **fields):
        for label, text in fields.items():
            self.browser.write(label.replace("_", " "), text)

    def label(self, beginning):
        """The whole name of the first button that begins so."""
        return self.browser.until("return [...document.querySelectorAll('main button')].map((one) => one.ariaLabel ?? one.innerText).find((name) => name.startsWith(arguments[0]))", beginning)

    def job(self, name, command="true", **fields):
        return self.node.create(name=name, command=command, **{"schedule": "@manually", **fields})

    def ended(self, job, **body):
        return self.node.ended(self.node.trigger(job, **body)["id"])["id"]

    def api(self, path):
        return self.node.get(f"/api/v1/{path}").json

    # --- jobs ---

    def test_a_job(self):
        page = self.use(self.enterContext(Node()))
        self.twice("Create and run hello", changes=2)
        self.job("a", schedule="0 0 * * *")
        self.go("jobs/a")
        self.twice("Run now")
        self.assertEqual(len(self.node.executions("a")), 1)
        page.press("More")
        self.twice("Disable")
        self.twice("Undo")
        page.press("Pause")
        self.confirm("Pause it")
        self.twice("Resume")
        self.node.post("/api/v1/pauses", {"jobs": ["a", "hello"]})
        self.twice("Resume")
        self.go("jobs/a", "More", "Mute alerts")
        self.fill(Comment="noise")
        self.confirm("Mute the alerts")
        self.twice(self.label("Unmute"))
        self.node.patch("/api/v1/jobs/a", {"description": "edited"})
        self.go("jobs/a", "Restore")
        self.confirm("Restore it")
        self.go("jobs/a/run")
        self.twice("Run it now")
        self.go("jobs/a", "More", "Delete")
        self.confirm("Delete a")

        self.node.create(name="nas", ping={"every": "1h"})
        self.go("jobs/nas", "Renew")
        self.confirm("Renew it")

    def test_the_list_of_jobs(self):
        page = self.use(self.enterContext(Node()))
        for name in "ab":
            self.job(name)
        self.go("jobs", "Run a")
        self.confirm("Run it")
        both = ("jobs", "Choose a", "Choose b")
        self.go(*both)
        self.twice("Disable", changes=2)
        self.go(*both)
        self.twice("Enable", changes=2)
        self.go(*both, "Run now")
        self.confirm("Start 2 jobs", changes=2)
        self.go(*both, "Edit tags")
        page.write("Add tags", "team=ops")
        self.confirm("Save the tags", changes=2)
        self.go(*both, "Delete")
        self.confirm("Delete 2 jobs", changes=2)

    def test_the_editor_and_imports(self):
        chat = self.enterContext(Receiver())
        page = self.use(self.enterContext(Node()), "new")
        self.fill(Name="a", Command="true", Schedule="@manually")
        page.press("Try it now, without saving")
        self.twice("Start the trial")
        page.press("Add variable")
        page.choose("Use a secret: variable 1", "New secret")
        self.fill(Secret_name="PASSWORD", Secret_value="s3cret")
        self.confirm("Save the secret")
        self.twice("Save")
        self.go("jobs/a/edit", "New notifier")
        page.write("Notifier's name", "ops")
        page.write("URL of the incoming webhook", chat.url)
        self.confirm("Save and test", changes=3)
        self.fill(Description="edited")
        self.twice("Save")
        self.go("jobs/a/edit", "Edit as YAML")
        page.write("Fields that you leave out", "name: a\nschedule: '@manually'\ncommand: 'true'\nparams: {p: {type: json, default: {a: null}}}\n")
        self.twice("Save")

        file = self.node.work / "jobs.yaml"
        file.write_text("name: b\nschedule: '@manually'\ncommand: 'true'\n")
        self.go("import")
        page.attach("File", file)
        self.twice(self.label("Create 1"))
        self.go("import/crontab")
        self.fill(Crontab="0 4 * * * /bin/true\n")
        self.twice(self.label("Create 1"))

    # --- runs and problems ---

    def test_runs(self):
        self.use(self.enterContext(Node()))
        self.job("slow", "exec sleep 600", schedule="* * * * *", enabled=False)
        run = self.node.trigger("slow")["id"]
        self.go(f"runs/{run}", "Cancel run")
        self.confirm("Cancel the run")
        self.job("quick")
        self.go(f"runs/{self.ended('quick')}", "Replay")
        self.confirm("Replay it")

        self.job("asks", approval=True)
        for verb in "Approve", "Refuse":
            self.go(f"runs/{self.node.trigger('asks')['id']}", f"{verb} asks")
            self.confirm(f"{verb} it")

        self.job("report", "exec sleep 600", schedule="* * * * *", concurrency="allow")
        self.go("jobs/report/backfill")
        self.fill(Since="yesterday 2:00", Until="yesterday 2:05")
        self.twice("Start 6 runs")
        self.browser.press("Stop the backfill")
        self.confirm("Stop it")

    def test_problems_and_warnings(self):
        page = self.use(self.enterContext(Node()))
        for name in "ab":
            self.job(name, f"echo {name}; exit 1", **ONCE)
            self.ended(name)

        def wait_for_failures():
            wait_for(lambda: all(run["status"] == "failed" for run in self.node.executions()), "the retries to fail")

        self.go("jobs/a")
        page.press(self.label("Retry: a"))
        self.confirm("Run this plan")
        wait_for_failures()
        self.go("", "Retry all")
        self.confirm("Retry them", changes=2)
        wait_for_failures()
        self.go("jobs/a")
        page.press(self.label("Dismiss: a"))
        self.fill(Comment="known")
        self.confirm("Dismiss it")

        self.job("deploy", "npm-of-nvm run build || true")
        self.ended("deploy")
        self.go("", "Accept as harmless")
        self.confirm("Accept it")
        self.twice("Undo")
        self.node.post("/api/v1/pauses", {"jobs": ["a"]})
        self.twice("Resume a")

    def test_a_calendar_that_runs_out(self):
        clock = self.enterContext(Clock())
        page = self.use(self.enterContext(Node(clock=clock)))
        self.node.put("/api/v1/calendars/holidays", {"days": [rfc3339(time.time() + days * 86400)[:10] for days in (-300, 20)]})
        self.job("daily", schedule="@daily", exclude=["holidays"])
        clock.step_until(lambda: of_kind(self.node, "calendar_ends"), "the warning", step_s=10)
        self.go("", "No date is missing")
        self.confirm("End the warning")
        page.sees("holidays ends on .* without a warning")
        clock.step_until(lambda: not of_kind(self.node, "calendar_ends"), "the end of the warning", step_s=10)

    def test_calls(self):
        page = self.use(self.enterContext(Node()))
        self.job("mail", "exit 1", **ONCE)

        def failed():
            return wait_for(lambda: self.api("jobs/mail/calls?status=failed")["calls"], "the call to fail")[0]

        self.go("jobs/mail/calls", "New call")
        self.fill(Its_key="later", When="72h")
        self.confirm("Create the call")
        page.press("Delete later")
        self.confirm("Delete it")
        self.node.post("/api/v1/jobs/mail/calls", {"key": "now", "delay": "0s"})
        self.go(f"runs/{failed()['execution_id']}")
        self.twice("Retry the call")
        failed()
        self.go("jobs/mail/calls")
        self.twice("Retry now")
        failed()
        page.press("Delete the failed")
        self.confirm("Delete them")

    def test_pipelines(self):
        page = self.use(self.enterContext(Node()))
        self.job("list", """echo 'names=["x"]' >> "$CHRONOS_OUTPUTS" """, outputs=["names"])
        self.node.create(name="bill", depends_on=["list"], each="${output:list.names}", params=["who"], command="exit 1", **ONCE)
        self.node.create(name="sum", depends_on=["bill"], command="true")
        first = self.node.trigger("list")["id"]
        wait_for(lambda: self.api(f"rounds/{first}")["status"] == "failed", "the item to fail")
        self.go(f"rounds/{first}", "Retry")
        self.confirm("Retry it")
        wait_for(lambda: self.api(f"rounds/{first}")["status"] == "failed", "the item to fail again")
        self.go("jobs/bill")
        page.press(self.label("Skip the item"))
        self.fill(Comment="gone")
        self.confirm("Skip it")

        self.go("pipelines/list", "Pause: list")
        self.confirm("Pause them")
        self.twice("Resume: list")
        self.node.patch("/api/v1/jobs/list", {"command": "exec sleep 600"})
        self.twice("Run now: list")
        self.go(f"rounds/{self.node.executions('list', status='running,pending')[0]['id']}", "Cancel the round")
        self.confirm("Cancel it")

    # --- settings ---

    def test_settings(self):
        chat = self.enterContext(Receiver())
        page = self.use(self.enterContext(Node()))
        self.job("a")
        forms = {
            "variable": {"Name": "X", "Value": "1"},
            "lock": {"Name": "x"},
            "calendar": {"Name": "x", "Days": "12-25"},
            "team": {"Name": "x", "Only_for_jobs_with_these_tags": "team=x"},
            "notifier": {"Name": "x", "URL_of_the_incoming_webhook": chat.url},
        }
        for noun, fields in forms.items():
            self.go(f"new/{noun}")
            self.fill(**fields)
            self.twice("Save")
            self.go(f"settings/{noun}s/{fields['Name']}")
            if noun == "notifier":
                self.twice("Send a test message")
                self.fill(URL_of_the_incoming_webhook=f"{chat.url}/other")
                self.twice("Save and test", changes=2)
            page.press("Delete")
            self.confirm(f"Delete {fields['Name']}")

        self.node.put("/api/v1/variables/PASSWORD", {"value": "s3cret", "secret": True})
        self.go("settings/variables", "Change the key of secrets")
        self.confirm("Encrypt them anew")
        self.go("new/pause", "Continue")
        self.confirm("Pause them")
        self.go("settings/pauses")
        self.twice(self.label("Resume"))

    def test_tokens_and_sessions(self):
        command = [BUILD / "bin/chronosctl", "token", "password", "bob", "--role", "administrator"]
        line = subprocess.run(command, input="correct horse battery\n", capture_output=True, text=True, check=True).stdout
        page = self.use(self.enterContext(Guarded("  users:\n" + line)), "new/token")
        self.fill(Name="bob", Password="correct horse battery")
        self.twice("Sign in")
        self.fill(Name="ci")
        self.twice("Create the token")
        self.go("settings/tokens", "Renew ci")
        self.confirm("Renew ci")
        self.go("settings/tokens", "Delete ci")
        self.confirm("Delete ci")
        self.go("settings/sessions", "Delete a session of bob")
        self.confirm("Delete the session")
        page.sees("Sign in to Chronos")

    def test_the_first_sign_in(self):
        node = self.enterContext(container())
        self.use(node, link(node)[0].split("#/")[1])
        self.twice("Sign in")

    # --- machines ---

    def test_the_cluster(self):
        cluster = self.enterContext(Cluster().with_elections())
        here, old, _ = cluster.leader(), *cluster.followers()
        page = self.use(here, "cluster")
        self.twice("Write a snapshot now")
        here.put("/api/v1/notifiers/ops", {"webhook": self.enterContext(Receiver()).url})
        self.go("cluster")
        self.twice("Test ops on all nodes")
        page.press("Download a backup")
        self.confirm("Download it")
        page.press(f"Drain {old.name}")
        self.confirm("Drain it")
        self.twice(f"Stop draining {old.name}")
        page.press(f"Delete {old.name}")
        self.confirm(f"Delete {old.name}")
        page.sees("2 nodes online")
        new = Member(4).with_elections().begin()
        cluster.nodes.append(new)
        self.go("cluster", "Add a node", "Add a node that is already configured")
        self.fill(Node_ID=new.name, Raft_address=new.raft)
        self.confirm("Add it")
        page.sees("Jobs keep running if one of them fails")
        page.press("Hand over leadership")
        self.confirm(self.label("Let "))

    def test_node_tokens(self):
        page = self.use(self.enterContext(Machine()), "cluster")
        self.fill(Token=self.node.token)
        page.press("Sign in")
        page.press("Add a node")
        self.fill(Address_of_this_node=self.node.link)
        self.confirm("Create the join command")
        page.press(f"Delete {self.api('node-tokens')['node_tokens'][0]['id']}")
        self.confirm("Delete the token")

    def test_hosts(self):
        page = self.use(self.enterContext(Node(LISTENS)), "host-tokens/new")
        self.fill(Name_of_the_token="web")
        self.twice("Create the token")
        self.go("host-tokens", "Delete web")
        self.confirm("Delete web")

        word = token(self.node)
        self.enterContext(Agent("web-1").join(word))
        self.addCleanup(Agent("away").join(word).close)
        self.go("hosts/web-1", "Drain")
        self.confirm("Drain web-1")
        self.twice("Stop draining")
        page.press("Edit")
        self.fill(Tags="zone=b")
        self.twice("Save")
        self.go("host-command?host=web-1")
        self.fill(Command="true")
        page.press("Continue")
        self.confirm("Run it")

        self.job("both", "exit 1", placement={"hosts": ["*"], "all": True}, **ONCE)
        self.go(f"runs/{self.node.trigger('both')['id']}?host=away")
        self.twice("Pause")
        self.twice("Resume")
        page.press("Give up")
        self.confirm("Give it up")
        page.press("Retry on failed hosts")
        self.confirm("Retry it there")
        for verb in "Replace", "Delete":
            self.go("hosts/away", "More", verb)
            self.confirm(f"{verb} away")

    def test_cron_lines_and_copies(self):
        node = self.enterContext(Node(f'agents: {{address: "127.0.0.1:{free_port("127.0.0.1")}"}}\n'))
        page = self.use(node)
        host = self.enterContext(Host("app", True, clean=CLEAN).join(token(node)))
        self.go("cron", "Adopt all")
        self.twice("Adopt 1 line")
        page.sees("1 of 1 line", 60 + DEADLINE_S)  # an agent does not edit a crontab close to a minute's start
        self.go("cron", "Choose all that are shown", "Release")
        self.confirm("Release 1 line")

        self.job("report", "exec sleep 600", schedule="* * * * *", concurrency="allow")
        node.post("/api/v1/jobs/report/backfill", {"from": rfc3339(time.time() - 3600), "to": rfc3339(time.time() - 3000)})
        backup = shutil.copy(node.post("/api/v1/cluster/snapshots").json["file"], node.work / "backup")
        node.delete("/api/v1/jobs/report?cancel=true")
        for name in "wanted", "unwanted":
            self.job(name, schedule="@yearly", autonomous=True, placement={"hosts": ["app"]})
        wait_for(lambda: all(self.api(f"jobs/{name}")["copies"]["lagging"] == 0 for name in ("wanted", "unwanted")), "the copies")
        node.environment["CHRONOS_SERVER_HTTP_ADDRESS"] = urlsplit(page.ask("GET", "/url")).netloc
        node.stop()
        node.arguments = ["--restore-snapshot", str(backup)]
        node.start()
        wait_for(lambda: len(self.api("host-jobs?stage=unknown")["copies"]) == 2, "the host to list its copies")
        self.go("jobs/report")
        self.twice("Dismiss")
        self.go("host-jobs?stage=unknown", "Drop")
        self.confirm("Drop it")
        page.rows(1)
        page.press("Import")
        self.confirm("Import it")

        self.job("moved", schedule="@yearly", autonomous=True, placement={"hosts": ["app"]})
        wait_for(lambda: self.api("jobs/moved")["copies"]["lagging"] == 0, "the copy")
        host.stop()
        node.patch("/api/v1/jobs/moved", {"autonomous": None, "placement": None})
        self.go("jobs/moved", "Force")
        self.confirm("Force the handover")

    def test_with_a_proxy(self):
        """The sign-in and the menu of grants send a change without a button."""
        roles = "{staff: viewer, web: {role: editor, tags: {team: web}}}"
        node = self.enterContext(Machine("server: {http: {trusted_proxies: [127.0.0.1]}}\n", f"  proxy: {{secret: {PROXY_SECRET}, roles: {roles}}}\n"))
        self.browser.devtools("Network.setExtraHTTPHeaders", headers=proxy_headers("ana", "staff,web"))
        self.addCleanup(self.browser.devtools, "Network.setExtraHTTPHeaders", headers={})
        page = self.use(node)
        page.press("Sign in with your directory account")
        page.sees("proxy:ana, editor")
        page.choose("Work as", "viewer of all jobs")
        page.sees("proxy:ana, viewer")
        self.expected += 2
        self.twice("Sign out")

    def test_zz_each_place_that_sends_a_change_was_reached(self):
        others = set(unittest.TestLoader().getTestCaseNames(type(self))) - {self._testMethodName}
        if others <= self.ran:  # else somebody has chosen some cases
            self.assertEqual([text for text in self.senders.left() if not text.startswith(RELOADING)], [])


if __name__ == "__main__":
    unittest.main(verbosity=2)
