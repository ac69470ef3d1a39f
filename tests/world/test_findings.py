# ctest: tier=ci search=none
"""Raises each kind of finding, and finds it in each client that shows it. The kinds that need real nodes are in
integration/web/test_web_findings.py."""
import re
import shutil
import unittest
from pathlib import Path

from support.world import Fleet, Node, listens

from support.finding_case import ADMINISTRATORS, EVERYBODY, KINDS, OURS, ROOT_TOKEN, TABLE, FindingCase
from support.findings import of_kind
from support.harness import ROOT, rfc3339, wait_for

MINUTE_S, HOUR_S, DAY_S = 60, 3600, 86400
ON_HOSTS = {"hosts": ["web-*"]}


class Table(unittest.TestCase):
    def test_each_kind_has_a_case_and_a_row_in_the_manual(self):
        self.assertEqual(len(KINDS), len(re.findall(r"\[FINDING_(?!KIND_COUNT)\w+\] =", TABLE)))
        cases = Path(__file__).read_text() + (ROOT / "tests/integration/web/test_web_findings.py").read_text()
        self.assertEqual([kind for kind in KINDS if f"def test_{kind}(self)" not in cases], [])
        manual = (ROOT / "docs/reference/codes.md").read_text().split("\n## Findings\n")[1].split("\n## ")[0]
        self.assertEqual(dict(re.findall(r"(?m)^\| `(\w+)` \| (\w+) \|", manual)), KINDS)


class Case(FindingCase):
    def setUp(self):
        self.node = self.enterContext(Node(listens()).require_token(ROOT_TOKEN))
        self.make_readers()

    def pass_time(self):
        self.node.clock.step(10)

    def hosts(self, *names):
        fleet = self.enterContext(Fleet(self.node))
        fleet.add(*names, **{"for": OURS})
        return fleet

    def day(self, days):
        return rfc3339(self.node.clock.now() + days * DAY_S)[:10]

    def restart(self, *arguments):
        self.node.stop()
        self.node.arguments = list(arguments)
        self.node.start()


class OfJobs(Case):
    def test_problem(self):
        self.job(command="exit 3")
        self.run_job()
        self.is_shown("exited with code 3")
        self.is_reported(r"Still open:\n- backup .*code 3\n  Try: chronosctl retry ")

    def test_cannot_start(self):
        self.job(command="/opt/bakup.sh", schedule="0 3 * * *")
        self.is_shown("backup cannot start at 03:00 UTC on node-1")
        self.is_reported("Will not start:\n- backup cannot start at 03:00")

    def test_ended(self):
        self.api("PUT", "calendars/paydays", {"days": [self.day(2)]})
        self.job(schedule="0 9 * * *", only=["paydays"])
        self.api("PUT", "calendars/paydays", {"days": ["2020-01-01"]})
        self.is_shown("backup has ended: the calendar paydays")
        self.is_reported("- backup has ended")

    def test_calendar_ends(self):
        self.api("PUT", "calendars/holidays", {"days": [self.day(-300), self.day(20)]})
        self.job(schedule="0 9 * * *", exclude=["holidays"])
        self.is_shown("calendar holidays of backup runs out")
        self.is_reported("- calendar holidays of backup runs out")

    def test_approval(self):
        self.job(approval=True, params=["region"])
        self.node.trigger("backup", params={"region": "eu"})
        self.is_shown("backup (region=eu) waits for approval")
        self.assertEqual(self.api("GET", "attention")["verdict"], {"severity": "warning", "headline": "1 run waits for approval"})
        self.is_reported("Waiting for approval:\n- backup, since 2035-01-01 00:35")

    def test_deadline_at_risk(self):
        self.job(schedule="36 0 * * *", deadline="2h")
        self.job("load", "false", depends_on=["backup"])
        self.is_shown("backup may miss its deadline: load ")
        self.is_reported("Deadlines that a failure puts at risk:\n- backup")

    def finish_late(self):
        self.job(command="sleep 200", schedule="36 0 * * *", deadline="1m")
        self.node.clock.step(5 * MINUTE_S)

    def test_late_work(self):
        self.finish_late()
        self.is_shown("backup missed its deadline by 2m")

    def test_missed_deadline(self):
        self.finish_late()
        self.is_reported("Missed a deadline:\n- backup, last at 2035-01-01 00:")

    def test_run_warning(self):
        self.job(command="no-such-program || true")
        self.run_job()
        self.is_shown("backup succeeded with a warning: the shell did not find a command")
        self.is_reported("Succeeded with a warning:\n- backup: the shell did not find")

    def test_overlap(self):
        self.job(command="sleep 90", schedule="36,37 0 * * *")
        self.is_shown("backup skipped a due time")

    def test_skipping(self):
        self.job(command="sleep 70", schedule="* * * * *")
        self.node.clock.step(10 * MINUTE_S)
        self.is_reported("Skipping runs:\n- backup: its runs take longer")

    def test_unusual(self):
        empty = self.node.work / "empty"
        self.job(command=f"[ -e {empty} ] || seq 8000")
        for _ in range(15):
            self.run_job()
        empty.touch()
        self.run_job()
        self.is_shown("backup had an unusual run: printed nothing")
        self.is_reported("Unusual newest run:\n- backup: printed nothing")

    def test_slower(self):
        slow = self.node.work / "slow"
        self.job(command=f"sleep 20; [ ! -e {slow} ] || sleep 30")
        self.run_job()
        slow.touch()
        self.node.clock.set(self.node.clock.now() + 3 * DAY_S)
        self.run_job()
        self.is_reported("Slower:\n- backup takes 50s, and took 20s")

    def test_failed_runs(self):
        self.job(command="false")
        self.run_job()
        self.is_reported("Failed:\n- backup: 1 failed run")

    def test_missed_runs(self):
        self.job(schedule="0 1 * * *", missed_run_policy="ignore")
        self.node.stop()
        self.node.clock.step(HOUR_S)
        self.node.start()
        self.is_reported("Missed runs:\n- backup, last at 2035-01-01 01:")

    def test_no_machine(self):
        self.job()
        self.api("PATCH", "cluster/nodes/node-1", {"drained": True})
        self.node.trigger("backup")
        self.is_reported(r"Waiting for a machine:\n- backup is waiting \(")

    def test_drift(self):
        self.api("POST", "plans:apply", {"source": "git", "jobs": [{"name": "backup", "schedule": "@manually", "command": "true", "tags": OURS}]})
        self.api("PATCH", "jobs/backup", {"timeout": "2h"})
        self.is_shown("backup differs from its source: it was edited by root")

    def test_pause(self):
        self.job()
        self.api("POST", "pauses", {"jobs": ["backup"], "reason": "new disk"})
        self.is_shown("backup is paused until somebody resumes: new disk")

    def test_all_paused(self):
        self.job()
        self.api("POST", "pauses", {"until": "2035-01-01T06:00:00Z"})
        self.is_shown("all jobs are paused until 2035-01-01 06:00 UTC", EVERYBODY)

    def test_endless_pause(self):
        self.job()
        self.api("POST", "pauses", {"jobs": ["backup"]})
        self.is_reported("Paused without an end:\n- backup, since 2035-01-01 00:35")


class OfAlerts(Case):
    def test_alerts_nobody(self):
        self.job()
        self.is_shown("1 job alerts nobody")

    def test_mute(self):
        self.job()
        self.api("POST", "mutes", {"job": "backup", "until": "2035-01-01T06:00:00Z", "comment": "known"})
        self.is_shown("job backup is muted: known")
        self.is_reported("Muted:\n- job backup, until 2035-01-01 06:00: known")

    def install_chat(self, option):
        (self.node.work / "chat.yaml").write_text(f"id: chat\nsummary: A chat\nprogram: chat\noptions: {{{option}: {{help: Where to post.}}}}\n")
        self.restart()

    def test_notifier_unfit(self):
        self.job()
        (self.node.work / "chat").write_text("#!/bin/sh\n")
        (self.node.work / "chat").chmod(0o755)
        self.node.config += f"plugins: {{load: [{{path: {self.node.work}/chat.yaml}}]}}\nexecutors: {{chat: {{}}}}\n"
        self.install_chat("channel")
        self.api("PUT", "notifiers/ops", {"executor": "chat", "config": {"channel": "alerts"}, "tags": OURS})
        self.install_chat("room")
        self.is_shown("the notifier ops cannot send")


class OfHosts(Case):
    def autonomous(self, name="backup", host="web-1"):
        self.job(name, schedule="@yearly", autonomous=True, placement={"hosts": [host]})
        wait_for(lambda: self.api("GET", f"jobs/{name}").get("copies", {}).get("stages", {}).get("active"), "the copy")

    def test_lost_hosts(self):
        self.job()
        self.hosts("web-1").agents["web-1"].cut()
        self.is_shown("1 host is lost: web-1")

    def test_paused_hosts(self):
        self.job()
        self.hosts("web-1").agents["web-1"].call("pause")
        self.is_shown("1 host is paused: web-1")

    def test_paused_rollout(self):
        self.hosts("web-1", "web-2")
        self.job(command="sleep 600", placement=ON_HOSTS | {"all": True}, rollout={"at_once": 1})
        run = self.node.trigger("backup")["id"]
        self.node.clock.step(5)
        self.api("POST", f"runs/{run}/pause")
        self.is_shown("backup has a paused rollout, and 1 host waits")

    def test_notice(self):
        self.hosts("web-1")
        self.job(command="sleep 100", placement=ON_HOSTS, retry_policy={"max_attempts": 2})
        run = self.node.trigger("backup")["id"]
        wait_for(lambda: self.node.execution(run)["status"] == "running", "the start")
        self.node.stop()
        self.node.clock.step(60)
        self.node.start()
        self.is_shown("backup was interrupted")

    def test_lagging_copies(self):
        fleet = self.hosts("web-1")
        self.autonomous()
        fleet.agents["web-1"].stop()
        self.api("PATCH", "jobs/backup", {"command": "date"})
        self.is_shown("1 copy of an autonomous job lacks the newest change", ADMINISTRATORS)

    def test_handovers(self):
        fleet = self.hosts("web-1")
        self.autonomous()
        fleet.agents["web-1"].stop()
        self.api("PATCH", "jobs/backup", {"placement": "any"})
        self.is_shown("1 job waits for a handover", ADMINISTRATORS)

    def test_stray_copies(self):
        self.hosts("web-1")
        file = self.node.work / "snapshot"
        shutil.copy(self.api("POST", "cluster/snapshots")["file"], file)
        self.autonomous()
        self.restart("--restore-snapshot", str(file))
        self.is_shown("1 copy of an autonomous job is unknown to the cluster", ADMINISTRATORS)

    def test_failed_copies(self):
        agent = self.hosts("web-1").agents["web-1"]
        self.autonomous("first")
        shutil.rmtree(agent.data_dir / "copies")
        self.job(schedule="@yearly", autonomous=True, placement={"hosts": ["web-1"]})
        self.is_shown("1 copy of an autonomous job has failed", ADMINISTRATORS)


class OfTheNode(Case):
    def test_cluster(self):
        self.job()
        self.api("PATCH", "cluster/nodes/node-1", {"drained": True})
        self.is_shown("node node-1 is drained and gets no runs", EVERYBODY)

    def test_disk_fault(self):
        self.job()
        shutil.rmtree(self.node.data_dir)
        self.is_shown("the data directory of node node-1 has vanished", EVERYBODY)


class TheList(Case):
    def test_the_limit_changes_neither_the_verdict_nor_the_views(self):
        for number in range(102):
            self.job(f"job-{number}", "no-such-program || true")
            self.node.trigger(f"job-{number}")
        self.node.clock.step(5)

        short, whole = self.api("GET", "attention?limit=2"), self.api("GET", "attention")
        self.assertEqual((short["verdict"], short["run_warnings"]), (whole["verdict"], whole["run_warnings"]))
        self.assertEqual((whole["verdict"]["headline"], len(whole["run_warnings"])), ("At least 101 jobs have warnings", 100))
        self.assertEqual([one.get("more", {}).get("text") for one in of_kind(short, "run_warning")], [None, "and at least 99 more"])
        self.assertIn("Warning:  and at least 91 more; see chronosctl job list\n", self.status("root").stdout)

    def test_private_parameters_stay_hidden(self):
        self.tokens["ours"] = self.api("POST", "tokens", {"name": "x", "role": "viewer", "name_prefix": "x-"})["token"]
        self.node.create(name="top", schedule="@manually", command="true", params=["customer"])
        self.node.create(name="x-asks", command="true", depends_on=["top"], approval=True)
        self.node.create(name="x-warns", command="no-such-program || true", depends_on=["top"])
        self.node.trigger("top", params={"customer": "globex"})
        self.node.clock.step(5)
        for reader, is_visible in (("root", True), ("ours", False)):
            text = self.status(reader, "-o", "json").stdout
            self.assertEqual(["asks" in text, "warns" in text, "globex" in text], [True, True, is_visible])


if __name__ == "__main__":
    unittest.main()
