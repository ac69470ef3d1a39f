# ctest: tier=long part=release once release timeout=600
"""Hosts in the web page, in Chromium with one node and real agents."""
import os
import re
import shutil
import subprocess
import unittest
from contextlib import ExitStack
from pathlib import Path

from support.agents import USER, Agent, token
from support.harness import DEADLINE_S, ROOT, wait_for
from support.members import free_port
from support.cases.cron_fleet import BACKUP, CLEAN, SECRET, Host
from support.cases.web_views import CHECK
from support.web_page import MARKUP, Guarded, PageCase

PICTURES = os.environ.get("CHRONOS_TEST_PICTURES")  # a folder for a screenshot of each view


class Hosts(PageCase):
    def test_from_the_first_token_to_the_last_removal(self):
        self.axe = Path(subprocess.run(["sh", ROOT / "tests/web/install.sh"], capture_output=True, text=True, check=True).stdout.strip()).read_text()
        with Guarded(f'agents: {{address: "127.0.0.1:{free_port("127.0.0.1")}"}}\n') as node, ExitStack() as self.agents:
            self.node, self.page = node, self.show(node, "hosts")
            node.headers = {"Authorization": f"Bearer {node.token}"}
            self.page.write("Token", node.token)
            self.page.press("Sign in")
            self.join_three()
            self.find_and_edit()
            self.write_a_job()
            self.follow_a_rollout()
            self.read_the_results()
            self.repeat_and_cancel()
            self.miss_a_host()
            self.look_as_a_team()
            self.replace_and_remove()
            self.see_the_inventory()
            self.adopt_and_release()
            self.hold_a_rollout()
            self.hand_over()
            self.import_and_drop()

    def go(self, view, text):
        self.page.script("location.hash = arguments[0]", f"#/{view}")
        self.page.sees(text)

    def inspect(self, name):
        """Nothing is cut off on a phone, axe-core finds nothing, and markup stays text."""
        page = self.page
        if not page.script("return 'axe' in window"):
            page.script(self.axe)
        for width in (320, 1280):
            page.look(width)
            self.assertTrue(page.until("return document.documentElement.scrollWidth <= arguments[0]", width), name)
            if PICTURES:
                page.look(width, dark=True)
                page.picture(f"{PICTURES}/{name}-{width}-dark.png")
                page.look(width)
                page.picture(f"{PICTURES}/{name}-{width}.png")
        self.assertEqual(page.ask("POST", "/execute/async", {"script": CHECK, "args": [None]}), [], name)
        self.assertFalse(page.script("return document.querySelector('img, [onerror]')"))

    def host(self, name):
        return self.node.get(f"/api/v1/hosts/{name}").json

    def join_three(self):
        page = self.page
        page.sees("No hosts yet")
        page.press("Add hosts")
        for label, text in (("Name of the token", "web"), ("Allowed host names", "web-*"), ("Number of hosts", "3"), ("Host tags", "role")):
            page.write(label, text)
        page.press("Create the token")
        page.sees('"role" is not of the form key=value')
        page.write("Host tags", "role=web")
        page.press("Create the token")
        page.sees("on up to 3 machines.*only once")
        self.inspect("token")
        word = re.search(r"sudo chronos agent join (\S+)", page.text())[1]
        self.go("hosts", "No hosts yet")
        for name in ("web-1", "web-2", "web-3"):
            self.agents.enter_context(Agent(name).join(word))
        page.sees(r"(?s)3 hosts.*Up\s3")
        self.inspect("hosts")
        self.go("host-tokens", r"web-\*\s+role=web\s+3 hosts\s+0")
        self.assertNotIn(word, page.text())
        self.inspect("tokens")

    def find_and_edit(self):
        page = self.page
        self.go("hosts", "web-3")
        page.write("Name, or web-*", "b-2")
        page.rows(1)
        page.press("web-2")
        page.press("Drain")
        page.press("Drain web-2")
        page.sees("Draining: it gets no new runs")
        page.press("Stop draining")
        page.sees("web-2 gets runs again")
        page.press("Edit")
        page.write("Tags", "zone=b")
        page.write("For the scope", "team=web")
        page.press("Save")
        page.sees("web-2 is saved")
        self.assertEqual([self.host("web-2")[field] for field in ("tags", "for", "draining")], [{"zone": "b"}, {"team": "web"}, False])
        self.go("hosts", "web-3")
        page.write("Tag, such as role=web", "role=web")
        page.rows(2)

    def write_a_job(self):
        """It waits for the file `go`, and fails on web-2 until the file `fixed` exists."""
        page, work = self.page, self.node.work
        self.go("new", "New job")
        page.write("Name", "rotate")
        page.write("Command", f"until [ -e {work}/go ]; do sleep 0.1; done\n"
                              f"if [ $CHRONOS_NODE_ID = web-2 ] && [ ! -e {work}/fixed ]; then echo '{MARKUP}'; exit 3; fi; echo rotated")
        page.write("Schedule", "@manually")
        page.press("More: tags, placement, calendars, locks, dependencies")
        page.press("Each host that matches")
        page.write("Names of the hosts", "web-*")
        page.write("Hosts at once", "1")
        page.write("Stop after failed hosts", "100%")
        page.press("Save")
        page.sees(r"(?s)each of web-\*.*1 at once, stops after 100% failed")
        job = self.node.get("/api/v1/jobs/rotate").json
        self.assertEqual((job["placement"], job["rollout"]), ({"hosts": ["web-*"], "all": True}, {"at_once": 1, "stop_after": "100%"}))

    def follow_a_rollout(self):
        page = self.page
        self.first = self.node.trigger("rotate")["id"]
        self.go("jobs/rotate", "History")
        goes_on = " A rollout of rotate goes on unchanged, and 2 more hosts can start"
        page.press("Pause")
        page.press("Pause it")
        page.sees("rotate is paused.*" + goes_on)
        page.press("More")
        page.press("Disable")
        page.sees("until you enable it." + goes_on)
        page.press("Edit")
        page.write("Schedule", "@yearly")
        page.press("Save")
        page.sees("rotate is saved.*" + goes_on)
        self.node.delete(f"/api/v1/pauses/{self.node.get('/api/v1/pauses').json['pauses'][0]['id']}")
        page.press("Pause or cancel it")
        page.sees(r"1 running\s+2 pending")
        page.press("Pause")
        page.sees("rotate is paused: 0 of 3 hosts done")
        (self.node.work / "go").touch()
        page.sees("rotate is paused: 1 of 3 hosts done")
        self.go("", "rotate has a paused rollout, and 2 hosts wait")
        page.press("rotate", ".findings a")
        page.sees("rotate is paused: 1 of 3 hosts done")
        page.press("Resume")
        page.sees("rotate failed on 1 of 3 hosts")

    def read_the_results(self):
        page = self.page
        page.sees(f"(?s)1 host failed: exit code 3.*{re.escape(MARKUP)}.*2 hosts succeeded\\s+web-1, web-3\\s+rotated")
        page.script("arguments[0].focus()", page.until("return document.querySelector('.grid')"))
        page.keys("PageDown")
        page.sees("web-2: failed")
        page.keys("Enter")
        page.sees(f"(?s)web-2 failed: exit code 3\\s+Output.*{re.escape(MARKUP)}.*Equal outputs")
        self.inspect("run")
        page.keys("Right", "Enter")
        page.sees("(?s)web-3 succeeded\\s+Output.*rotated.*Equal outputs")
        page.choose("Result", "succeeded")
        page.rows(2)
        self.go("hosts/web-2", "failed: exit code 3")
        self.inspect("host")
        page.press("failed: exit code 3")
        page.sees(r"web-2 failed: exit code 3\s+Output")

    def repeat_and_cancel(self):
        page, node = self.page, self.node
        (node.work / "fixed").touch()
        page.press("Retry on failed hosts")
        page.press("Retry it there")
        page.press("See the run")
        page.sees("(?s)rotate succeeded on 1 host.*1 host succeeded\\s+web-2")
        (node.work / "go").unlink()
        self.go(f"runs/{node.trigger('rotate')['id']}", "1 running")
        page.press("Cancel run")
        page.press("Cancel the run")
        page.sees("(?s)rotate was cancelled.*3 cancelled")
        page.sees("Retry on hosts that missed it")

    def miss_a_host(self):
        """A host that has joined and does not connect is lost."""
        page, node = self.page, self.node
        self.agents.callback(Agent("db-1").join(token(node)).close)
        self.go("", "1 host is lost")
        self.inspect("overview")
        page.press("1 host is lost")
        page.sees(r"db-1\s+lost since")
        page.rows(1)
        node.create(name="both", schedule="@manually", command="echo here", placement={"hosts": ["db-1", "web-1"], "all": True})
        run = node.trigger("both")["id"]
        self.go(f"runs/{run}?host=db-1", "db-1 waits: the host is not connected")
        page.press("Give up")
        page.press("Give it up")
        self.assertEqual(node.ended(run)["hosts"]["success"], 1)
        node.create(name="hasty", schedule="@manually", command="true", placement={"hosts": ["db-1"], "all": True}, rollout={"wait_for_absent": "0s"})
        self.go(f"runs/{node.ended(node.trigger('hasty')['id'])['id']}", "Retry on hosts that missed it")
        page.press("Retry on hosts that missed it")
        page.press("Retry it there")
        wait_for(lambda: node.get("/api/v1/executions?job=hasty&trigger=replay&status=failed").json["executions"], "the replay")
        node.create(name="one", schedule="@manually", command="echo alone", placement={"hosts": ["web-1"]})
        self.go(f"runs/{node.trigger('one')['id']}", r"(?s)one succeeded.*Host\s+web-1.*alone")
        self.assertEqual([node.metric(name) for name in ('chronos_hosts{status="up"}', 'chronos_hosts{status="lost"}', "chronos_open_host_runs",
                                                         'chronos_host_runs_total{status="success"}', 'chronos_host_runs_total{status="failed"}')], [3, 1, 0, 5, 1])
        wait_for(lambda: node.metric("chronos_agent_links") == 3, "the link of the join to close")

    def look_as_a_team(self):
        page, node = self.page, self.node
        self.sign_in(page, node.post("/api/v1/tokens", {"name": "team", "role": "operator", "tags": {"team": "web"}}).json["token"])
        self.go("hosts", r"(?s)1 host\s.*web-2")
        self.assertNotRegex(page.text(), "web-1|Add hosts|Host tokens")
        self.go("hosts/web-2", "There is no run on it")
        self.assertNotRegex(page.text(), "Drain|Edit|Replace|Remove")
        self.go("hosts/web-1", "There is no host web-1")
        self.go("host-tokens", "Your role does not allow this")
        self.sign_in(page, node.token)

    def replace_and_remove(self):
        page = self.page
        self.go("hosts/db-1", "Lost since")
        page.press("More")
        page.press("Replace")
        page.press("Replace db-1")
        page.sees("(?s)waits for another machine.*sudo chronos agent join")
        page.press("More")
        page.press("Delete")
        page.press("Delete db-1")
        page.sees("(?s)3 hosts.*db-1 is deleted")
        page.press("Host tokens")
        page.press("Delete web")
        page.press("Also delete the 3 hosts that joined with it")
        page.press("Delete web", "dialog button")
        page.sees("web is deleted. Deleted 3 hosts")
        self.go("hosts", "No hosts yet")

    def see_the_inventory(self):
        page = self.page
        self.go("cron", "(?s)See the cron jobs of all your machines.*--allow-adopt")
        self.inspect("cron-empty")
        self.apps = [Host(f"app-{i}", True, backup=BACKUP.replace("4", "5" if i == 3 else "4"), clean=CLEAN) for i in (1, 2, 3)]
        self.apps[2].write("old.bak", f"0 0 * * * {USER} echo '{MARKUP}'\n")
        (self.apps[2].root / "etc/cron.d/link").symlink_to("missing")
        word = token(self.node)
        for host in self.apps:
            self.agents.enter_context(host.join(word))
        wait_for(lambda: sum(entry["count"] for entry in self.node.get("/api/v1/cron/entries").json["entries"]) == 7, "the inventories")
        self.go("cron?", f"(?s)app-3\\s+Differs from 2 hosts in its schedule.*app-1, app-2, app-3.*{re.escape(MARKUP)}.*cannot be adopted")
        page.press("1 note on what this list lacks")
        page.sees("app-3 /etc/cron.d/link")
        self.inspect("cron")
        page.write("Command", "clean")
        page.rows(1)
        page.press("/usr/local/bin/clean")
        page.sees(r"DB_PASSWORD=\$\{cron:DB_PASSWORD\}")
        self.assertNotIn(SECRET, page.text())
        self.inspect("cron-entry")

    def adopt_and_release(self):
        page, node = self.page, self.node
        before = [host.files() for host in self.apps]
        self.go("cron?host=app-1", "backup --all")
        page.press("Choose /usr/local/bin/backup --all", "input")
        page.press("Preview adoption")
        page.sees(r"(?s)Adopt 1 line\?.*Will be adopted on 1 host\s+app-1 in")
        self.go("cron", "Differs from")
        page.press("Adopt all")
        page.sees(r"(?s)Adopt 6 lines\?.*1 entry stays unchanged")
        self.inspect("cron-preview")
        self.assertEqual([host.files() for host in self.apps], before)
        page.press("Adopt 6 lines")
        page.sees("6 of 6 lines adopted", 60 + DEADLINE_S)  # an agent does not edit a crontab close to a minute's start
        self.inspect("cron-adopted")
        common, twin, clean, _ = (entry["job"] and entry["job"]["name"] for entry in node.get("/api/v1/cron/entries").json["entries"])
        self.go(f"jobs/{clean}", r"(?s)Copies on 3 hosts.*Adopted from cron: /etc/cron.d/clean:\d.*app-1\s+(Stage: )?active")
        self.inspect("job-adopted")
        page.press("Edit")
        page.write("Description", "cleans up")
        page.press("Save")
        page.sees(f"{clean} is saved")
        page.press("Release to cron")
        page.press("Release 3 lines")
        page.sees("(?s)What cron and systemd schedule.*order to give 3 lines back")  # only then the page has left the job
        self.go(f"jobs/{twin}", "Copies on 1 host")
        page.press("More")
        page.press("Delete")
        page.press("Leave the line a comment, so that nothing runs")
        page.press(f"Delete {twin}")
        page.sees(f"{twin} is deleted")
        self.go("hosts/app-1", f"(?s)Autonomous jobs.*{common}")
        self.go("cron?search=backup&host=app-1,app-2", common)
        page.press("Choose all that are shown", "input")
        page.press("Release")
        page.sees(f"deletes 1 job, with all edits: {common}")
        page.press("Release 2 lines")
        wait_for(lambda: node.get("/api/v1/host-jobs").json["copies"] == [], "the releases", 60 + DEADLINE_S)
        self.assertEqual([host.files() for host in self.apps[:2]], before[:2])
        self.assertIn("#chronos:", self.apps[2].files()["backup"])

    def hold_a_rollout(self):
        page, node = self.page, self.node
        node.create(name="held", schedule="@every 1s", command="sleep 3000", placement={"hosts": ["app-*"], "all": True}, rollout={"at_once": 1})
        run, = wait_for(lambda: node.get("/api/v1/jobs/held/executions?status=running").json["executions"], "the rollout")
        node.post("/api/v1/pauses", {"jobs": ["held"]})
        self.go(f"runs/{run['id']}", "See the pause that holds it")
        self.assertNotIn("Resume", page.text())
        node.delete("/api/v1/jobs/held?cancel=true")
        node.create(name="asked", schedule="@manually", command="sleep 3000", placement={"hosts": ["app-*"], "all": True}, rollout={"at_once": 1})
        node.trigger("asked")
        self.go("jobs", "asked")
        page.press("Choose asked", "input")
        page.press("Disable")
        page.sees("1 job is disabled. A rollout of asked goes on unchanged")
        node.delete("/api/v1/jobs/asked?cancel=true")

    def hand_over(self):
        page, node = self.page, self.node
        self.go("new?host=app-*", "New job")
        for label, text in (("Name", "alone"), ("Command", "true"), ("Schedule", "@reboot")):
            page.write(label, text)
        page.press("Autonomous: the host runs it, also without the cluster")
        page.press_moving("Save")
        page.sees("Not saved. [^:]*[Aa]utonomous")
        page.press("Each host that matches")
        self.inspect("editor-autonomous")
        page.press_moving("Save")
        page.sees(r"(?s)Copies on 3 hosts\n.*app-3\s+(Stage: )?active.*At each boot")
        node.patch("/api/v1/jobs/alone", {"schedule": "@every 2s"})
        wait_for(lambda: node.get("/api/v1/jobs/alone").json["copies"]["lagging"] == 0, "the hosts to get the change")
        self.apps[2].stop()
        seen = {run["id"] for run in node.get("/api/v1/jobs/alone/executions").json["executions"]}
        run = wait_for(lambda: [run for run in node.get("/api/v1/jobs/alone/executions").json["executions"] if run["id"] not in seen and run["hosts"]["success"] == 2], "a run")[0]
        self.go(f"runs/{run['id']}?host=app-3", "(?s)1 (skipped or )?not reported.*app-3 not reported.*may have run")
        self.inspect("run-unreported")
        node.patch("/api/v1/jobs/alone", {"autonomous": None, "placement": None, "schedule": "@yearly"})
        self.go("", "1 job waits for a handover")
        self.go("jobs/alone", "The handover waits for 1 host: app-3")
        self.inspect("job-handover")
        page.press("Force")
        page.press("Force the handover")
        page.sees("does not wait for its old hosts")
        self.assertNotIn("handover", node.get("/api/v1/jobs/alone").json)

    def import_and_drop(self):
        page, node = self.page, self.node
        backup = shutil.copy(node.post("/api/v1/cluster/snapshots").json["file"], node.work / "backup")
        for name, host in (("wanted", "app-1"), ("unwanted", "app-2")):
            node.create(name=name, schedule="@yearly", command=f"echo '{MARKUP}'", autonomous=True, placement={"hosts": [host]})
        wait_for(lambda: len(node.get("/api/v1/host-jobs?stage=active").json["copies"]) == 2, "the copies")
        node.stop()
        node.arguments = ["--restore-snapshot", str(backup)]
        node.start()
        wait_for(lambda: len(node.get("/api/v1/host-jobs?stage=unknown").json["copies"]) == 2, "the hosts to list their copies")
        self.show(node)
        page.write("Token", node.token)
        page.press("Sign in")
        page.sees("2 copies of autonomous jobs are unknown to the cluster")
        self.inspect("overview-copies")
        page.press("2 copies of autonomous jobs are unknown to the cluster, or newer than their jobs")
        page.rows(2)
        self.inspect("copies")
        page.press("Import")
        page.sees(f"(?s)Import wanted.*{re.escape(MARKUP)}")
        self.inspect("copies-import")
        page.press("Import it")
        page.rows(1)
        page.press("Drop")
        page.press("Drop it")
        page.rows(0)
        self.assertEqual([node.get(f"/api/v1/jobs/{name}").status for name in ("wanted", "unwanted")], [200, 404])


if __name__ == "__main__":
    unittest.main(verbosity=2)
