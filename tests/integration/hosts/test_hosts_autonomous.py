# ctest: tier=ci once timeout=600
"""Autonomous jobs in the API and chronosctl: fields, rights, copies, handover, and what a restore has lost."""
import collections
import json
import shutil
import unittest

from support.agents import Agent, Proxy, token
from support.ctl import NOT_FOUND, REFUSED, USAGE, CtlCase
from support.fleet import Fleet
from support.harness import Node, instant, rfc3339, wait_for
from support.members import free_port
from support.cases.cron_fleet import Host

ENTRY = "cron_01m83nfykj065bdd188gn904xm"
EVERYWHERE = {"hosts": ["*"], "all": True}
EDIT_S = 120  # an agent edits a crontab only in a part of each minute
WEB = {"team": "web"}


def job(name, **fields):
    return {"name": name, "schedule": "@yearly", "command": "true", "autonomous": True, "placement": {"hosts": ["web-1"]}, **fields}


class AutonomousTest(CtlCase):
    """web-1 is for the team web. The test can cut the link of far."""

    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node(config=f'agents: {{address: "127.0.0.1:{free_port("127.0.0.1")}"}}\n'))
        cls.fleet = cls.enterClassContext(Fleet(cls.node))
        cls.fleet.add("web-1", **{"for": WEB})
        cls.proxy = Proxy()
        cls.addClassCleanup(cls.proxy.close)
        cls.enterClassContext(Agent("far").join(token(cls.node), "--proxy", cls.proxy.address))
        callers = {"web": {"role": "editor", "tags": WEB}, "editor": {"role": "editor"}}
        cls.tokens = {name: cls.node.post("/api/v1/tokens", {"name": name, **fields}).json["token"] for name, fields in callers.items()}

    @classmethod
    def tearDownClass(cls):
        pass

    def setUp(self):
        self.server = f"127.0.0.1:{self.node.port}"
        self.come_back()

    def tearDown(self):
        self.come_back()
        super().tearDown()
        wait_for(lambda: not self.stages(), "the hosts to drop all jobs")

    def ask(self, method, path, body=None, status=200, caller=None):
        answer = self.node.request(method, "/api/v1/" + path, body, {"Authorization": f"Bearer {self.tokens[caller]}"} if caller else {})
        self.assertEqual(answer.status, status, (caller, method, path, answer))
        return answer.json if answer.body else None

    def stages(self, query=""):
        return {(copy["job_name"], copy["host"]): copy["stage"] for copy in self.ask("GET", f"host-jobs?{query}")["copies"]}

    def settle(self, name, count):
        def has_settled():
            copies = self.job(name)["copies"]
            return (copies["all"], copies["stages"]["active"], copies["lagging"]) == (count, count, 0)
        wait_for(has_settled, f"{name} to have {count} current copies")

    def go_away(self):
        self.proxy.cut()
        self.fleet.await_status("far", "away")

    def come_back(self):
        self.proxy.mend()
        self.fleet.await_status("far", "up")

    def snapshot(self):
        return shutil.copy(self.node.post("/api/v1/cluster/snapshots").json["file"], self.fleet.folder / "backup")

    def restore(self, snapshot):
        self.node.stop()
        self.node.arguments = ["--restore-snapshot", str(snapshot)]
        self.node.start()
        self.node.arguments = []
        self.setUp()
        self.fleet.await_status("web-1", "up")

    def ticking(self, name, host):
        """A job that writes its due time each second. Returns its document, and a function that gives those times."""
        path = self.fleet.folder / name
        path.touch()
        return (job(name, schedule="* * * * * *", command=f"echo $CHRONOS_SCHEDULED_TIME >>{path}", placement={"hosts": [host]},
                    concurrency="allow", missed_run_policy="execute_all"),
                lambda: [instant(line) for line in path.read_text().split("\n")[:-1]])

    def assert_each_once(self, times):
        """Runs can overtake each other, so this waits for those before the newest."""
        count = len(times())
        wait_for(lambda: len(times()) > count, "another run")
        first, last = int(min(times())), int(max(times()))
        wait_for(lambda: set(times()) >= set(range(first, last + 1)), "a run for each due time")
        self.assertEqual([time for time, runs in collections.Counter(times()).items() if runs > 1], [])

    def test_refusals_name_the_field_and_a_remedy(self):
        self.node.create(name="parent", schedule="@manually", command="true")
        for field, remedy, fields in (
                ("/autonomous", "placement", {"placement": "any"}),
                ("/autonomous", "name one host", {"placement": {"hosts": ["web-*"]}}),
                ("/autonomous", "name one host", {"placement": {"hosts": ["web-1", "far"]}}),
                ("/autonomous", "ping", {"ping": {}, "command": None, "placement": None}),
                ("/locks", "flock", {"locks": ["db"]}),
                ("/depends_on", "one job", {"depends_on": ["parent"]}),
                ("/max_runs", "end_at", {"max_runs": 1}),
                ("/after_last", "last report", {"after_last": "delete"}),
                ("/rollout/at_once", "spread", {"placement": EVERYWHERE, "rollout": {"at_once": 1}}),
                ("/rollout/wait_for_absent", "missed_run_policy", {"rollout": {"wait_for_absent": "0s"}}),
                ("/schedule", "autonomous: true", {"schedule": "@reboot", "autonomous": None}),
                ("/schedule", "autonomous: true", {"schedule": ["@daily", "@reboot"], "autonomous": False}),
                ("/config", "${var:NAME}", {"command": "login ${cron:1}"}),
                ("/cron_entry", "cron list", {"cron_entry": "mine", "placement": EVERYWHERE}),
                ("/placement", "cron release", {"cron_entry": ENTRY})):
            with self.subTest(fields):
                self.problem(self.node.post("/api/v1/jobs", job("bad", **fields)), 422, "INVALID", remedy, field)
        plain = self.node.create(name="plain", schedule="@manually", command="echo ${cron:1}")
        self.assertIn("cron adopt", str(plain["warnings"]))
        self.ask("POST", "jobs", job("boot", schedule="@reboot", command="echo $${cron:1} ${cron:-x}"), 201)
        self.assertIn("at each boot", self.err("job", "upcoming", "boot"))

    def test_an_adopted_job_keeps_its_entry_and_belongs_to_administrators(self):
        adopted = job("adopted", cron_entry=ENTRY, placement=EVERYWHERE, command="login ${cron:1}", tags=WEB)
        self.ask("POST", "jobs", adopted, 403, "editor")
        self.ask("POST", "jobs", adopted, 422, "web")
        self.assertIn("runs nowhere", str(self.ask("POST", "jobs", adopted, 201)["warnings"]))
        for patch in ({"cron_entry": None}, {"autonomous": False}, {"placement": "any"}, {"placement": {"hosts": ["far"]}}):
            self.problem(self.node.patch("/api/v1/jobs/adopted", patch), 422, "INVALID", "cron release")
        self.ask("POST", "jobs", job("other", placement=EVERYWHERE), 201)
        self.problem(self.node.patch("/api/v1/jobs/other", {"cron_entry": ENTRY}), 422, "INVALID", "cron adopt", "/cron_entry")
        for caller in ("editor", "web"):
            self.ask("DELETE", "jobs/adopted", status=403, caller=caller)
            self.ask("POST", "jobs/adopted/handover", {"force": True}, 403, caller)
        self.assertIn("adopted from cron", self.ask("PATCH", "jobs/adopted", {"schedule": "* * * * *"}, 403, "editor")["detail"])
        self.ask("PATCH", "jobs/adopted", {"name": "renamed"})
        self.assertEqual(self.ask("POST", "jobs/renamed/rollback/1")["cron_entry"], ENTRY)
        self.assertEqual(self.job("adopted")["copies"]["all"], 0)
        self.ctl("job", "delete", "adopted", "--keep-cron-line")

    def test_a_team_with_max_running_gets_no_autonomous_job(self):
        self.ask("POST", "jobs", job("early", tags=WEB, disable_on_failure=1), 201)
        self.settle("early", 1)
        self.addCleanup(self.ask, "DELETE", "teams/web", status=204)
        self.assertIn("such as early", str(self.ask("PUT", "teams/web", {"max_running": 1}, 201)["warnings"]))
        self.assertIn("max_running", str(self.ask("POST", "jobs", job("late", tags=WEB), 403)))
        self.ask("POST", "jobs", job("late", tags=WEB, autonomous=False), 201)
        self.ask("PATCH", "jobs/late", {"autonomous": True}, 403)
        self.ask("PATCH", "jobs/early", {"description": "it was there before the limit"})

    def test_a_scope_sees_its_own_copies(self):
        self.ask("POST", "jobs", job("ours", tags=WEB, placement=EVERYWHERE), 201, "web")
        self.ask("POST", "jobs", job("theirs", placement=EVERYWHERE), 201)
        self.settle("ours", 1)
        self.settle("theirs", 2)
        self.assertEqual([(copy["job_name"], copy["host"]) for copy in self.ask("GET", "host-jobs", caller="web")["copies"]], [("ours", "web-1")])
        for path in ("jobs/theirs/hosts", "jobs/theirs/hosts/web-1", "host-jobs?host=far"):
            self.ask("GET", path, status=404, caller="web")
        self.assertNotIn("copies", self.ask("GET", "cluster/status", caller="web"))
        for action in ("import", "drop"):
            self.ask("POST", f"host-jobs/{action}", {}, 403, "editor")
            self.ask("POST", f"host-jobs/{action}", {"job": self.job("ours")["id"], "host": "web-1"}, 409)
        self.ask("POST", f"jobs?copy={self.job('ours')['id']}", job("twin"), 409)
        page = self.ask("GET", "host-jobs?limit=2")
        self.assertEqual(list(self.stages(f"cursor={page['next_cursor']}")), [("theirs", "far")])
        self.assertEqual(list(self.stages("host=far")), [("theirs", "far")])
        self.assertEqual(self.ask("GET", "hosts/web-1")["autonomous_jobs"], 2)
        self.ask("GET", "host-jobs?stage=gone", status=400)

    def test_changes_wait_for_an_absent_host(self):
        self.ctl("job", "create", "--name", "trim", "--schedule", "@yearly", "--command", "true", "--hosts", "*", "--placement", "all", "--autonomous")
        self.settle("trim", 2)
        self.assertRegex(self.out("job", "get", "trim"), r"Copies +2 active\n")
        exported = self.file("jobs.yaml", self.out("job", "export"))
        self.assertIn("unchanged", self.out("job", "apply", "-f", exported))
        self.assertIn("unchanged", self.out("job", "apply", "-f", self.file("job.yaml", self.out("job", "get", "trim", "-o", "yaml"))))
        self.go_away()
        for words in (("pause", "create", "trim"), ("job", "disable", "trim"), ("job", "enable", "trim"), ("job", "update", "trim", "--name", "cut"),
                      ("job", "rollback", "cut", "1")):
            self.assertRegex(self.ctl(*words)[1], "offline hosts .* back: far\n")
        wait_for(lambda: self.stages("lagging=true") == {("trim", "far"): "active"}, "only the absent host to lag")
        self.assertRegex(self.out("job", "hosts", "trim", "--lagging"), r"\nfar +away +active +1 +yes")
        self.assertRegex(self.out("status"), "Copies: +2 active; 1 lags\n")
        self.assertEqual([self.node.metric(name) for name in ('chronos_host_copies{stage="active"}', "chronos_host_copies_lagging")], [2, 1])
        self.assertRegex(self.ctl("job", "delete", "trim")[1], "offline hosts .* back: far\n")
        wait_for(lambda: self.stages() == {("trim", "far"): "dropping"}, "the other host to drop the job")

    def test_a_handover_waits_for_the_old_host_unless_it_is_forced(self):
        document, times = self.ticking("moved", "far")
        for one in (document, job("forced", placement={"hosts": ["far"]})):
            self.node.create(**one)
            self.settle(one["name"], 1)
        wait_for(times, "a run")
        self.go_away()
        self.assertIn("--force", self.ctl("job", "update", "moved", "--hosts", "")[1])
        moved = self.job("moved")
        self.assertEqual((moved["handover"], "autonomous" in moved), ({"count": 1, "hosts": ["far"]}, False))
        self.assertIn("waits for far", self.out("job", "get", "moved"))
        self.assertIn("may run twice", self.ctl("job", "update", "forced", "--hosts", "web-1", "--force")[1])
        wait_for(lambda: self.stages("stage=active") == {("forced", "web-1"): "active"}, "the new host to take the job")
        self.assertEqual(self.node.metric("chronos_pending_handovers"), 1)
        self.assertEqual([entry["target"]["name"] for entry in self.ask("GET", "audit?action=job.handover")["entries"]], ["forced"])
        self.come_back()
        wait_for(lambda: any(run["node_id"] and run["status"] == "success" for run in self.node.executions("moved")), "a run on the node")
        self.assert_each_once(times)
        self.assertIn("no handover", self.out("job", "update", "moved", "--force"))

    def test_reports_are_ranges_that_a_backfill_leaves_out(self):
        document, times = self.ticking("tick", "web-1")
        self.node.create(**document)
        wait_for(lambda: self.stages() and sum(one["count"] for one in self.ask("GET", "jobs/tick/hosts/web-1")["ranges"]) > 1, "two reports")
        self.ask("POST", "jobs/tick/disable")
        first = self.ask("GET", "jobs/tick/hosts/web-1")["ranges"][-1]
        self.assertEqual((first["status"], instant(first["first"])), ("success", min(times())))
        self.assertRegex(self.out("job", "hosts", "tick", "--host", "web-1"), f"\n{first['first']} .* success")
        plan = self.ask("POST", "jobs/tick/backfill?dry_run=true", {"from": rfc3339(min(times()) - 1), "to": first["last"]})
        self.assertEqual((plan["total"], plan["left_out"]), (1, first["count"]))

    def test_what_a_restore_has_lost_is_imported_or_dropped(self):
        for name in ("edited", "reverted"):
            self.node.create(**job(name))
            self.settle(name, 1)
        snapshot = self.snapshot()
        document, times = self.ticking("lost", "web-1")
        lost = self.node.create(**document)
        self.node.create(**job("unwanted", placement=EVERYWHERE))
        for name in ("edited", "reverted"):
            self.ask("PATCH", f"jobs/{name}", {"description": "newer"})
        for name, count in (("lost", 1), ("unwanted", 2), ("edited", 1), ("reverted", 1)):
            self.settle(name, count)
        self.restore(snapshot)
        wait_for(lambda: sorted(self.stages().values()) == 2 * ["newer"] + 3 * ["unknown"], "the hosts to list their jobs")
        self.assertRegex(self.out("status"), "(?s)Copies: +3 unknown, 2 newer.*5 copies .* unknown to the cluster.* keep running")
        wait_for(lambda: "host drop" in self.job("reverted")["health"]["reason"], "the job to be held")
        self.assertIn("host drop lost", str(self.ask("POST", "jobs?dry_run=true", document)["warnings"]))
        self.assertIn("newer version", str(self.ask("PATCH", "jobs/edited?dry_run=true", {"description": "x"})["warnings"]))

        self.assertIn("dry_run", self.ask("POST", "host-jobs/import", {"job": lost["id"], "host": "web-1"}, 409)["detail"])
        self.ctl("host", "import", "none", code=NOT_FOUND)
        self.assertIn(document["command"], self.ctl("host", "import", "lost", code=USAGE)[0])
        self.assertIn("edited", self.ctl("host", "import", "lost", "--name", "edited", "--yes", code=REFUSED)[1])
        self.assertEqual(json.loads(self.out("host", "import", "lost", "--yes", "-o", "json"))["id"], lost["id"])
        self.ctl("host", "import", "edited", "--yes")
        self.ctl("host", "drop", "--all")
        for name in ("lost", "edited", "reverted"):
            self.settle(name, 1)
        wait_for(lambda: len(self.stages()) == 3, "the hosts to drop the unwanted job")
        self.assertEqual([self.job(name)["description"] for name in ("edited", "reverted")], ["newer", ""])
        self.assertEqual(len(self.ask("GET", "audit?action=job.drop_copy")["entries"]), 3)
        self.assert_each_once(times)

    def test_what_was_adopted_after_the_backup_keeps_or_regains_its_line(self):
        host = self.enterContext(Host("old", True, tasks="0 4 1 1 * {user} /bin/kept\n0 5 1 1 * {user} /bin/back\n").join(token(self.node)))
        self.addCleanup(self.ask, "DELETE", "hosts/old", status=204)
        wait_for(lambda: len(self.ask("GET", "cron/entries?host=old")["entries"]) == 2, "the inventory")
        snapshot = self.snapshot()
        self.ctl("cron", "adopt", "--all", "--yes")
        wait_for(lambda: list(self.stages().values()) == 2 * ["active"], "the adoption", EDIT_S)
        kept, back = sorted(self.ask("GET", "jobs")["jobs"], key=lambda one: "/bin/back" in str(one["config"]))
        self.restore(snapshot)
        wait_for(lambda: list(self.stages().values()) == 2 * ["unknown"], "the host to list its jobs")
        wait_for(lambda: len(self.ask("GET", "cron/entries?reason=unknown")["entries"]) == 2, "the inventory with the markers")
        for words in (["list"], ["adopt", "--all", "--yes"]):
            out = self.out("cron", *words)
            self.assertRegex(out, "(?s)has lost in a restore holds the line.*host import.*host drop")
            self.assertNotIn("adopted already", out)
        self.node.create(name=kept["name"], schedule="@manually", command="true")
        self.assertIn("--name", self.ctl("host", "import", kept["name"], "--yes", code=REFUSED)[1])
        self.ctl("job", "delete", kept["name"])
        self.ctl("host", "import", kept["name"], "--yes")
        self.settle(kept["name"], 1)
        self.assertEqual((self.job(kept["id"])["cron_entry"], host.files()["tasks"].count("#chronos:")), (kept["cron_entry"], 2))
        self.assertIn("goes back to cron", self.out("host", "drop", back["name"]))
        self.ctl("job", "delete", kept["name"], "--keep-cron-line")
        wait_for(lambda: not self.stages(), "the host to drop both", EDIT_S)
        self.assertEqual([line[0] for line in host.files()["tasks"].splitlines()[1:]], ["#", "0", "#"])  # the last line explains the marker

    def test_hosts_that_adopted_after_the_backup_join_their_job(self):
        word = token(self.node)
        hosts = [self.enterContext(Host(f"late-{i}", True, tasks="0 4 1 1 * {user} /bin/shared\n").join(word)) for i in range(4)]
        for host in hosts:
            self.addCleanup(self.ask, "DELETE", f"hosts/{host.name}", status=204)
        wait_for(lambda: sum(entry["count"] for entry in self.ask("GET", "cron/entries?host=late-*")["entries"]) == 4, "the inventories")
        self.ctl("cron", "adopt", "--all", "--hosts", "late-0", "--yes")
        shared, = self.ask("GET", "jobs")["jobs"]
        snapshot = self.snapshot()
        self.ctl("cron", "adopt", "--all", "--yes")
        files = [host.files() for host in hosts]
        self.restore(snapshot)
        wait_for(lambda: sorted(self.stages().values()) == ["active"] + 3 * ["unknown"], "the hosts to list their jobs")
        wait_for(lambda: [group["count"] for entry in self.ask("GET", "cron/entries?reason=unknown")["entries"] for group in entry["groups"]
                          if group["status"] == "adoptable"] == [3], "the inventories with the markers")
        self.assertIn("Adopted 1 line", self.out("cron", "adopt", "--all", "--hosts", "late-1", "--yes"))
        self.ctl("host", "import", shared["name"], "--dry-run")
        self.assertEqual(len(self.stages("stage=unknown")), 2)
        self.ctl("host", "import", shared["name"], "--yes")
        self.settle(shared["name"], 4)
        self.assertEqual((self.job(shared["name"])["version"], [host.files() for host in hosts]), (shared["version"], files))
        self.ctl("job", "disable", shared["name"])
        self.settle(shared["name"], 4)
        self.ctl("job", "delete", shared["name"])
        wait_for(lambda: not self.stages(), "the hosts to drop the job", EDIT_S)
        self.assertNotIn("#chronos", str([host.files() for host in hosts]))


if __name__ == "__main__":
    unittest.main()
