# ctest: tier=ci once
"""The node's side of autonomous jobs and inventories, against chronos-swarm."""
import signal
import tempfile
import time
import unittest
from contextlib import contextmanager
from pathlib import Path

from support.harness import Node, TestCase, wait_for
from support.swarm import Swarm
from support.cases.hub import LISTENS, log_index, run_on, token

NEVER = "0 0 29 2 *"
KEYS_LOADED = "keys of secret variables reloaded"
CHANGES_BURST = 20  # SERVER_CHANGES_BURST
WRITES, FLOOD = 100, 3000


class Copies(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.keys = Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "keys"
        cls.keys.write_text("11" * 32)
        cls.node = Node(config=LISTENS + f"secrets: {{key_file: {cls.keys}}}\n").start()
        cls.addClassCleanup(cls.node.close)

    @contextmanager
    def swarm(self, name, hosts=1, **options):
        with Swarm(token(self.node, name), prefix=f"{name}-", hosts=hosts, **options) as swarm:
            yield swarm.reach(up=hosts)

    def job(self, name, **fields):
        """Returns the job when its first host has confirmed the copy."""
        job = self.node.create(**{"name": name, "schedule": NEVER, "command": "true", "autonomous": True,
                                  "placement": {"hosts": [f"{name}-*"], "all": True}, **fields})
        self.settled(name)
        return job

    def copies(self, name):
        return self.node.get(f"/api/v1/jobs/{name}/hosts").json["copies"]

    def settled(self, name):
        wait_for(lambda: {(copy["stage"], copy["lags"]) for copy in self.copies(name)} == {("active", False)}, "the copies to be confirmed")

    def entries(self, host):
        return self.node.get(f"/api/v1/cron/entries?host={host}&limit=1000").json["entries"]

    def test_each_part_of_a_copy_reaches_the_host_when_it_changes(self):
        self.node.put("/api/v1/variables/PART", {"value": "one"})
        self.node.put("/api/v1/calendars/part", {"days": ["2030-01-01"]})
        with self.swarm("part") as swarm:
            self.job("part", env={"PART": "${var:PART}"}, exclude=["part"], tags={"team": "part"})
            first = swarm.event("job", variable="one", paused=0, drained=0, enabled=1, team="")
            self.node.put("/api/v1/variables/UNUSED", {"value": "x"})
            self.node.put("/api/v1/variables/PART", {"value": "two"})
            swarm.event("job", variable="two", version=1)
            self.node.put("/api/v1/calendars/part", {"days": ["2030-01-01", "2031-01-01"]})
            swarm.event("job", calendar_bytes=first["calendar_bytes"] + len(',"2031-01-01"'))
            self.node.post("/api/v1/pauses", {"jobs": ["part"]})
            swarm.event("job", paused=1)
            self.node.put("/api/v1/teams/part", {"tags": {"team": "part"}})
            swarm.event("job", team="part")
            self.node.patch("/api/v1/hosts/part-1", {"draining": True})
            swarm.event("job", drained=1)
            self.node.patch("/api/v1/jobs/part", {"enabled": False})
            swarm.event("job", enabled=0)
            self.settled("part")
            self.assertEqual(swarm.reach(jobs=7).counts["jobs"], 7)

    def test_a_secret_that_the_node_cannot_read_does_not_replace_a_copy(self):
        def use_keys(*keys):
            self.keys.write_text("\n".join(key * 32 for key in keys))
            loads = self.node.log().count(KEYS_LOADED)
            self.node.process.send_signal(signal.SIGHUP)
            wait_for(lambda: self.node.log().count(KEYS_LOADED) > loads, "the node to load the keys")
        self.node.put("/api/v1/variables/SEALED", {"value": "s3cret", "secret": True})
        with self.swarm("sealed") as swarm:
            self.job("sealed", env={"SEALED": "${var:SEALED}"})
            swarm.event("job", variable="s3cret")
            self.addCleanup(use_keys, "11")
            use_keys("22")
            self.node.patch("/api/v1/hosts/sealed-1", {"draining": True})
            self.assertIn("cannot read the variable SEALED", wait_for(lambda: self.copies("sealed")[0]["detail"], "the failure"))
            self.assertEqual(swarm.reach(jobs=1).counts["jobs"], 1)

    def test_an_unchanged_host_costs_only_its_presence(self):
        with self.swarm("same", entries=1000) as swarm:
            self.job("same")
            wait_for(lambda: len(self.entries("same-1")) == 1000, "the inventory")
            before, index = swarm.reach(jobs=1, pieces=3).counts, log_index(self.node)
            swarm.order("drop")
            swarm.reach(links=2).order("inventory 3 good")
            wait_for(lambda: len(self.entries("same-1")) == 3, "the changed inventory")
            self.assertEqual((swarm.reach(pieces=before["pieces"] + 1).counts["pieces"], swarm.counts["jobs"]), (before["pieces"] + 1, 1))
            self.assertLess(log_index(self.node) - index, 8)
            swarm.order("inventory 5 damaged")
            wait_for(lambda: "inventory of a host is not valid" in self.node.log(), "the warning")
            self.assertEqual(len(self.entries("same-1")), 3)
            swarm.order("inventory 0 good")
            wait_for(lambda: not self.entries("same-1"), "the inventory to be turned off")

    def test_a_node_with_other_settings_does_not_replace_a_copy(self):
        with tempfile.TemporaryDirectory() as folder, Node(config=f"agents: {{socket: {folder}/s}}\n") as node:
            with Swarm(None, socket=f"{folder}/s", prefix="set-") as swarm:
                swarm.reach(up=1)
                node.create(name="set", schedule=NEVER, command="true", autonomous=True, placement={"hosts": ["set-1"]})
                wait_for(lambda: [c for c in node.get("/api/v1/jobs/set/hosts").json["copies"] if c["stage"] == "active"], "the copy")
                node.stop()
                node.config += "scheduler: {misfire_threshold: 30s, grace: 3s}\noutput: {replicated_bytes: 2KiB}\n"
                node.start()
                swarm.reach(links=2)
                self.assertEqual(node.ended(run_on(node, "later", "set-1"))["status"], "success")
                self.assertFalse(node.get("/api/v1/jobs/set/hosts").json["copies"][0]["lags"])
                self.assertEqual(swarm.reach(assigned=1).counts["jobs"], 1)

    def test_a_host_that_was_away_gets_edits_and_drops(self):
        with self.swarm("away") as swarm:
            self.job("away")
            self.job("away2", placement={"hosts": ["away-1"]})
            swarm.order("away")
            swarm.reach(closed=1)
            self.node.patch("/api/v1/jobs/away", {"timeout": "5m"})
            self.node.delete("/api/v1/jobs/away2")
            self.assertTrue(self.copies("away")[0]["lags"])
            swarm.order("back")
            swarm.reach(drops=1, forgotten=1).event("job", name="away", version=2)
            self.settled("away")

    def test_a_job_that_the_cluster_does_not_know_is_kept_and_can_be_imported(self):
        def unknown():
            return self.node.get("/api/v1/host-jobs?host=own-1&stage=unknown").json["copies"]
        with self.swarm("own") as swarm:
            swarm.order("invent 2")
            first, second = wait_for(lambda: len(unknown()) == 2 and unknown(), "the unknown copies")
            self.node.post("/api/v1/host-jobs/import?dry_run=true", {"job": first["job_id"], "host": "own-1"})
            answer = self.node.post("/api/v1/host-jobs/import", {"job": first["job_id"], "host": "own-1"})
            self.assertEqual((answer.status, answer.json.get("id")), (200, first["job_id"]), answer)
            self.settled(first["job_name"])
            self.assertEqual(swarm.reach(jobs=1).counts["drops"], 0)
            drop = {"path": "/api/v1/host-jobs/drop", "body": {"job": second["job_id"], "host": "own-1"}, "headers": {"Idempotency-Key": "k"}}
            self.node.post(**drop)
            swarm.reach(drops=1, forgotten=1)
            again = self.node.post(**drop)
            self.assertEqual((again.json.get("job_id"), again.headers["Idempotency-Replayed"]), (second["job_id"], "true"), again)

    def test_results_count_only_for_a_host_with_a_copy(self):
        with self.swarm("due", exit_code=3) as owner, self.swarm("stranger") as stranger:
            job, due_ms = self.job("due")["id"], int(time.time() + 1) * 1000
            stranger.order(f"due end {job} {due_ms}")
            stranger.reach(results=1)
            self.assertEqual(self.node.executions("due"), [])
            owner.order(f"due start {job} {due_ms}")
            run, = wait_for(lambda: [run for run in self.node.executions("due") if run["status"] == "running"], "the start")
            owner.order(f"due end {job} {due_ms}")
            self.assertEqual(self.node.ended(run["id"])["hosts"]["failed"], 1)
            self.assertEqual(owner.reach(results=1).counts["assigned"], 0)

    def test_a_host_that_claims_a_foreign_job_cannot_report_on_it(self):
        with self.swarm("real"), self.swarm("liar") as liar:
            job, due_ms = self.job("real")["id"], int(time.time() + 1) * 1000
            liar.order(f"claim {job}\ndue end {job} {due_ms}")  # the first result comes before the row
            liar.reach(kept=1).order(f"due end {job} {due_ms}")
            self.assertEqual(liar.reach(kept=2).counts["results"], 0)
            self.node.post("/api/v1/host-jobs/drop", {"job": job, "host": "liar-1"})
            liar.reach(forgotten=1).order(f"due end {job} {due_ms}")
            liar.reach(results=1)
            self.assertEqual(self.node.executions("real"), [])

    def test_a_host_that_drops_each_copy_cannot_fill_the_log(self):
        with self.swarm("again") as swarm, self.swarm("other"):
            self.job("again")
            swarm.order("give back\ninvent 1")
            wait_for(lambda: self.node.get("/api/v1/host-jobs?host=again-1&stage=unknown").json["copies"], "the swarm to obey")
            self.node.patch("/api/v1/jobs/again", {"timeout": "5m"})
            swarm.reach(jobs=CHANGES_BURST)
            self.assertEqual(self.node.ended(run_on(self.node, "other", "other-1"))["status"], "success")
            for number in range(WRITES):  # without a limit, the host gets a copy with each commit
                self.assertLess(self.node.put("/api/v1/variables/COMMITS", {"value": str(number)}).status, 300)
            self.assertLess(swarm.counts["jobs"], CHANGES_BURST + WRITES / 2)

    def test_a_backlog_is_acknowledged_and_merged(self):
        with self.swarm("back", hosts=3) as swarm:
            self.job("back")
            swarm.order(f"backlog 900 100 10 {int(time.time() * 1000)}")
            swarm.reach(results=3 * 101)
            ranges = self.node.get("/api/v1/jobs/back/hosts/back-2").json["ranges"]
            self.assertEqual([(found["count"], found["status"]) for found in ranges], [(1000, "success")])

    def test_lists_have_limits(self):
        with self.swarm("long", once=True) as swarm:
            swarm.order("invent 2049")
            swarm.event("refusal", code="protocol")
        with self.swarm("many", once=True) as swarm:
            job = self.job("many")["id"]
            swarm.order("\n".join(f"due start {job} {due_ms}" for due_ms in range(1, 4098)))
            swarm.event("refusal", code="busy")

    def test_floods_do_not_reach_the_log(self):
        """It has its own node, because the reports of other tests may still enter the log."""
        def swarm(name, **options):
            return self.enterContext(Swarm(token(node, name), prefix=f"{name}-", **options)).reach(up=1)
        node = self.enterContext(Node(config=LISTENS))
        swarm("calm")
        ranges, lists = swarm("ranges"), swarm("lists", entries=1)
        before = log_index(node)
        ranges.order("flood ranges"), lists.order("flood inventories")
        ranges.reach(results=FLOOD), lists.reach(flooded=FLOOD, pieces=1)
        self.assertEqual(node.ended(run_on(node, "calm", "calm-1"))["status"], "success")
        self.assertLess(log_index(node) - before, 100)

    def test_a_host_that_was_removed_while_away_is_told(self):
        with self.swarm("late") as swarm:
            swarm.order("away")
            swarm.reach(closed=1)
            self.assertEqual(self.node.delete("/api/v1/hosts/late-1").status, 204)
            swarm.order("back")
            self.assertEqual(swarm.event("refusal")["code"], "removed")


if __name__ == "__main__":
    unittest.main()
