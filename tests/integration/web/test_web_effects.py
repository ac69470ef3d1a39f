# ctest: tier=ci once release timeout=300
"""A dialog shows the effect of a change before it happens. Also the views of the cluster, the hosts and the audit log."""
import subprocess
import unittest
from pathlib import Path

from support.agents import Agent, token
from support.cases.web_views import CHECK
from support.harness import ROOT, Node, wait_for
from support.members import QuickCluster, free_port
from support.web_page import PageCase

DAILY = {"schedule": "@daily", "command": "true"}
NOTIFIER = {"executor": "shell", "config": {"command": "true"}}
BACKUPS = "backup: {schedule: 15 3 * * *, command: cat >/dev/null}"


class Effects(PageCase):
    def inspect(self, page):
        """axe-core finds nothing, and the dialog fits a phone."""
        if not page.script("return 'axe' in window"):
            found = subprocess.run(["sh", ROOT / "tests/web/install.sh"], capture_output=True, text=True, check=True)
            page.script(Path(found.stdout.strip()).read_text())
        page.look(320)
        self.assertTrue(page.until("const {scrollWidth, clientWidth} = document.querySelector('dialog'); return scrollWidth <= clientWidth"))
        self.assertEqual(page.ask("POST", "/execute/async", {"script": CHECK, "args": [None]}), [])
        page.look(1280)

    def go(self, page, view):
        page.script("location.hash = arguments[0]", f"#/{view}")

    def buttons(self, page):
        return page.script("return [...document.querySelectorAll('dialog button')].map((one) => one.innerText)")

    def test_a_pause_names_its_jobs_and_needs_one(self):
        with Node() as node:
            node.create(name="nightly", **DAILY)
            node.create(name="sync", tags={"team": "ops"}, **DAILY)
            page = self.show(node, "new/pause")
            for jobs, tags, error in (("", "team=opps", "No job has these tags"),
                                      ("nightly", "team=ops", "None of these jobs has these tags"),
                                      ("nightly\nsync", "team=ops", "nightly lacks these tags"),
                                      ("", "team=ops\nteam=fin", '"team" is given twice')):
                page.write("Only these jobs", jobs or " ")
                page.write("Only jobs with these tags", tags)
                page.press("Continue")
                page.sees(f"Nothing is paused.*{error}")
                self.assertTrue(page.until("return document.activeElement.value === arguments[0]", tags))
            self.assertEqual(node.get("/api/v1/pauses").json["pauses"], [])

            page.write("Only jobs with these tags", "team=ops")
            page.write("From", "in 3 days")
            page.write("Until", "in 8 hours")
            page.press("Continue")
            page.sees("1 job will be paused: sync")
            self.inspect(page)
            page.press("Pause it")
            page.sees("The pause of all jobs with team=ops is planned")
            [pause] = node.get("/api/v1/pauses").json["pauses"]
            self.assertGreater(pause["until"], pause["from"])

            self.go(page, "jobs/nightly")
            page.press("Pause")
            page.sees("1 job will be paused: nightly")

    def test_deletions(self):
        with Node() as node:
            node.put("/api/v1/calendars/holidays", {"days": ["2099-12-25"]})
            node.put("/api/v1/notifiers/chat", NOTIFIER)
            for number in range(14):
                node.create(name=f"job-{number:02}", exclude=["holidays"] if number == 0 else [], **DAILY)
            page = self.show(node, "settings/notifiers/chat")
            page.press("Delete")
            page.sees("14 jobs will alert nobody of a failure: job-00, job-01")
            page.press("2 more")
            page.sees("job-12, job-13")
            self.inspect(page)
            self.assertEqual(node.get("/api/v1/notifiers/chat").status, 200)
            page.press("Delete chat")
            page.sees("chat is deleted")

            self.go(page, "settings/calendars/holidays")
            page.sees("Days and hours")
            page.press("Delete")
            page.sees("This cannot be done. A job names the calendar: job-00")
            self.assertEqual(self.buttons(page), ["Go back"])

    def test_a_join_command_leaves_with_its_token(self):
        with Node() as node:
            page = self.show(node, "cluster")
            page.press_moving("Add a node")
            page.write("Address of this node", f"127.0.0.1:{free_port('127.0.0.1')}")
            page.press("Create the join command")
            page.sees("(?s)It admits 2 nodes.*Join tokens")
            [listed] = node.get("/api/v1/node-tokens").json["node_tokens"]
            page.press_moving(f"Delete {listed['id']}")
            page.press("Delete the token")
            self.assertTrue(page.until("return !document.body.innerText.includes('It admits')"))

    def test_hosts_and_their_audit_entries(self):
        with Node(f'agents: {{address: "127.0.0.1:{free_port("127.0.0.1")}"}}\n') as node, Agent("db-1").join(token(node)):
            wait_for(lambda: node.get("/api/v1/hosts/db-1").json["status"] == "up", "the host")
            node.create(name="dump", placement={"hosts": ["db-1"]}, **DAILY)
            page = self.show(node, "hosts")
            page.write("Tag", "db")
            page.sees('"db" is not of the form key=value')
            page.rows(0)

            self.go(page, "hosts/db-1")
            for verb, text in (("Delete", "Its agent is refused"), ("Replace", "locked out at once, although it works")):
                page.press("More")
                page.press(verb)
                page.sees(f"(?s)1 job has no other machine, and stops running: dump.*{text}")
                page.press("Go back")
            page.press("Drain")
            page.sees("stops running: dump")
            self.assertEqual(node.get("/api/v1/hosts/db-1").json["status"], "up")
            page.press("Drain db-1")
            page.press("Stop draining")
            page.sees("db-1 gets runs again")

            node.post("/api/v1/hosts/db-1/replace")
            self.go(page, "settings/audit")
            page.choose("What", "hosts")
            page.sees("(?s)locked out the machine of the host db-1.*ended the drain of the host.*drained the host.*A machine joined as the host db-1")

            node.patch("/api/v1/jobs/dump", {"name": "export"})
            page.choose("What", "anything")
            page.write("Job", "dump")
            page.sees("(?s)changed the job export.*created the job dump")

    def check_homes(self, node):
        """A command has a home after its first run, and `failover_after` says whether it leaves that node."""
        for name, wait, effect in (("leaves", "5m", "moves"), ("stays", "never", "stops")):
            node.create(name=name, failover_after=wait, **DAILY)
            home = node.ended(node.trigger(name)["id"])["node_id"]
            for one in node.get("/api/v1/cluster/nodes").json["nodes"]:
                groups = node.patch(f"/api/v1/cluster/nodes/{one['node_id']}?dry_run=true", {"drained": True}).json["affected_jobs"]
                effects = [group["effect"] for group in groups if name in group["jobs"]]
                self.assertEqual(effects, [effect] if one["node_id"] == home else [])
            node.delete(f"/api/v1/jobs/{name}")

    def test_a_drain_and_the_backup_of_another_node(self):
        with QuickCluster(3, BACKUPS) as cluster:
            leader, here, other = cluster.leader(), *cluster.followers()
            leader.put("/api/v1/notifiers/chat", NOTIFIER)
            leader.create(name="pinned", placement={"node": other.name}, **DAILY)
            leader.create(name="everywhere", placement="all", **DAILY)
            leader.create(name="elsewhere", placement={"node": here.name}, **DAILY)
            wait_for(lambda: leader.get("/api/v1/jobs/chronos:backup").status == 200, "the job of the backups")
            backup = leader.ended(leader.trigger("chronos:backup")["id"])
            self.assertEqual(backup["node_id"], leader.name)
            self.check_homes(leader)

            page = self.show(here, "cluster")
            page.sees(f"(?s)The newest backup succeeded.*{leader.name} wrote it.*Its run says where the file is")
            page.sees("Notifier chat .*is untested on")
            self.assertNotIn("chronosctl", page.text())
            page.press("Download a backup")
            page.press("Download it")
            page.sees(rf"{here.name}-snapshot-\d+ is downloaded")

            page.press_moving(f"Drain {other.name}")
            page.sees("(?s)1 job has no other machine, and stops running: pinned\n.*1 job runs only on its other machines: everywhere\n")
            page.sees("(?s)everywhere\n.*is untested on")
            self.inspect(page)
            page.press("Drain it")
            page.sees(f"These jobs do not run while {other.name} is drained: pinned")
            page.press_moving(f"Delete {here.name}")
            page.sees("stops running: elsewhere\n")
            page.press("Go back")

            page.press_moving(f"Stop draining {other.name}")
            page.sees(f"{other.name} gets runs again")
            page.press_moving("Test chat on all nodes")
            page.sees("chat sends a test message from 3 nodes")
            wait_for(lambda: all(one["kind"] != "notifier" for one in here.get("/api/v1/cluster/failover").json["obstacles"]), "the tests")


if __name__ == "__main__":
    unittest.main()
