# ctest: tier=ci once timeout=600
"""Jobs that run on every node: each node has its own run, which neither delays the others nor moves to another node."""
import collections
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.ctl import CTL, RUN_FAILED
from support.harness import TestCase, rfc3339, wait_for
from support.members import QuickCluster, write

COMMAND = "echo $CHRONOS_NODE_ID $CHRONOS_IDEMPOTENCY_KEY"
THREE = ["chronos-1", "chronos-2", "chronos-3"]


class PlacementAll(TestCase):
    def cluster(self, **tags):
        cluster = QuickCluster(extra="  lease_timeout: 120s")
        for node in cluster.nodes:
            node.environment["CHRONOS_CLUSTER_TAGS"] = tags.get(f"n{node.number}", "")
        return cluster

    def runs(self, node, triggered):
        return {run["node_id"]: run for run in (node.execution(one) for one in triggered["executions"])}

    def test_a_run_of_each_slot_on_each_node(self):
        with self.cluster() as cluster:
            leader = cluster.leader()
            job = write(cluster.followers()[0], name="everywhere", schedule="* * * * * *", command=COMMAND, placement="all",
                        concurrency="allow")
            self.assertEqual(job["placement"], "all")
            def slots():
                found = collections.defaultdict(list)
                for run in leader.executions(job["id"], limit=200):
                    found[run["scheduled_time"]].append(run)
                ended = {slot: runs for slot, runs in found.items() if all(r["completed_at"] for r in runs) and len(runs) >= 3}
                return len(ended) >= 5 and ended
            for slot, runs in wait_for(slots, "five slots on three nodes").items():
                self.assertEqual(sorted(run["node_id"] for run in runs), THREE)
                for run in runs:
                    self.assertEqual((run["status"], run["output"].strip()),
                                     ("success", f"{run['node_id']} {job['id']}:{slot}:{run['node_id']}"))

    def test_a_trigger_passes_the_held_run_of_each_node(self):
        with self.cluster() as cluster:
            leader, now = cluster.leader(), cluster.clock.now()
            answer = leader.request("PUT", "/api/v1/calendars/later", {"periods": [{"from": rfc3339(now + 1800), "to": rfc3339(now + 7200)}]})
            self.assertLess(answer.status, 300, answer)
            fixed = leader.work / "fixed"
            job = write(leader, name="held", schedule="* * * * * *", command=f"test -e {fixed}", placement="all", exclude=["later"],
                        missed_run_policy="execute_all", retry_policy={"max_attempts": 2, "initial_interval": "1h", "max_interval": "1h", "jitter": 0})
            wait_for(lambda: sum(run["reason"] == "excluded_hours" and run["status"] == "pending" for run in leader.executions(job["id"])) == 3,
                     "a held retry on each node")

            fixed.touch()
            triggered = leader.trigger("held")
            self.assertEqual({run["reason"] for run in self.runs(leader, triggered).values()} & {"overlap", "waiting"}, set())
            wait_for(lambda: all(run["completed_at"] for run in self.runs(leader, triggered).values()), "the triggered runs")
            self.assertEqual({node: run["status"] for node, run in self.runs(leader, triggered).items()}, dict.fromkeys(THREE, "success"))

    def test_a_trigger_with_tags(self):
        with self.cluster(n1="disk=ssd", n3="disk=ssd") as cluster:
            job = write(cluster.leader(), name="ssd", schedule="@manually", command=COMMAND, placement={"all": True, "tags": {"disk": "ssd"}})
            for node in cluster.nodes:  # any node may get the request
                wait_for(lambda: node.get(f"/api/v1/jobs/{job['id']}").status == 200, "the job to be known")
                wait_for(lambda: not any(not r["completed_at"] for r in cluster.leader().executions(job["id"])), "earlier runs to end")
                triggered = node.trigger(job["id"])
                self.assertEqual(triggered["id"], triggered["executions"][0])
                ended = [node.ended(one) for one in triggered["executions"]]
                self.assertEqual(sorted(run["node_id"] for run in ended), ["chronos-1", "chronos-3"])
                for run in ended:
                    self.assertEqual((run["status"], run["output"].strip()), ("success", f"{run['node_id']} {run['id']}"))
            for words, code in (("--wait",), 0), (("--wait", "--config", '{"command": "test $CHRONOS_NODE_ID = chronos-1"}'), RUN_FAILED):
                done = subprocess.run([CTL, "--server", f"127.0.0.1:{cluster.leader().port}", "job", "trigger", "ssd", *words],
                                      capture_output=True, text=True, timeout=60)
                self.assertEqual(done.returncode, code, done)  # one failed run is enough
                for node in ("chronos-1", "chronos-3"):
                    self.assertIn(f"Started ssd on {node} ", done.stdout)
                self.assertIn(f"{1 if code else 2} of 2 runs succeeded", done.stdout)
            gpu = write(cluster.leader(), name="gpu", schedule="@manually", command=COMMAND, placement={"all": True, "tags": {"gpu": "1"}})
            triggered = cluster.leader().trigger(gpu["id"])
            self.assertEqual((triggered["status"], triggered["reason"], triggered["node_id"]), ("pending", "no_node", None))
            self.assertEqual(triggered["executions"], [triggered["id"]])

    def test_a_retry_runs_only_on_the_node_that_failed(self):
        with self.cluster() as cluster:
            leader = cluster.leader()
            write(leader, name="job", schedule="@manually", command="test $CHRONOS_NODE_ID != chronos-2", placement="all")
            for one in leader.trigger("job")["executions"]:
                leader.ended(one)
            leader.patch("/api/v1/jobs/job", {"command": "true"})
            done = subprocess.run([CTL, "--server", f"127.0.0.1:{leader.port}", "retry", "job", "--wait"], capture_output=True, text=True, timeout=60)
            self.assertEqual(done.returncode, 0, done)
            self.assertIn("runs on chronos-2\n", done.stdout)
            self.assertEqual([run["node_id"] for run in leader.executions("job") if run["trigger"] == "replay"], ["chronos-2"])
            self.assertEqual(leader.get("/api/v1/problems").json["problems"], [])

    def test_a_retry_asks_before_it_repeats_a_lost_node_and_takes_effect_once(self):
        with self.cluster() as cluster:
            leader, lost = cluster.leader(), cluster.followers()[0]
            command = f"test $CHRONOS_NODE_ID = {lost.name} && sleep 300"
            write(leader, name="step", schedule="@manually", command=command, placement="all", on_node_loss="fail")
            write(leader, name="own", schedule="@manually", command="true", placement="all", on_node_loss="fail", concurrency="allow")
            triggers = [leader.trigger("step"), leader.trigger("own", config={"command": command})]
            for one in triggers:
                wait_for(lambda: sorted(r["status"] for r in self.runs(leader, one).values()) == ["failed", "failed", "running"], "two failures")
            lost.crash()
            for _ in range(12):  # the lease, and the tenth that the leader adds
                cluster.step(12)
            lost.start()
            cluster.settle()
            for job, one in zip(("step", "own"), triggers):
                self.assertEqual(leader.ended(self.runs(leader, one)[lost.name]["id"])["status"], "lost")
                self.assertEqual(leader.post(f"/api/v1/jobs/{job}/retry").json.get("needs"), "include_lost")
            with ThreadPoolExecutor(3) as pool:
                answers = list(pool.map(lambda node: node.post("/api/v1/jobs/own/retry", {"include_lost": True}), cluster.nodes))
            self.assertEqual(sorted(answer.status for answer in answers), [200, 409, 409])

    def test_a_success_without_a_node_does_not_cover_its_failure(self):
        with self.cluster() as cluster:
            leader, down = cluster.leader(), cluster.followers()[0]
            jobs = {"early": ("false", "failed"), "late": ("sleep 300", "running")}  # "late" fails after the newer run
            for job, (command, status) in jobs.items():
                write(leader, name=job, schedule="@manually", command=f"test $CHRONOS_NODE_ID != {down.name} || {command}", placement="all", on_node_loss="fail")
                first = leader.trigger(job)
                wait_for(lambda: sorted(run["status"] for run in self.runs(leader, first).values()) == [status, "success", "success"], "the first runs")
            self.assertEqual(leader.patch(f"/api/v1/cluster/nodes/{down.name}", {"drained": True}).status, 204)
            for job in jobs:
                self.assertEqual([leader.ended(one)["status"] for one in leader.trigger(job)["executions"]], ["success"] * 2)
            down.kill9()
            for _ in range(12):
                cluster.step(12)
            self.assertEqual(leader.ended(self.runs(leader, first)[down.name]["id"])["status"], "lost")
            self.assertCountEqual([one["job_name"] for one in leader.get("/api/v1/problems").json["problems"] if one["kind"] == "work"], jobs)

    def test_a_retry_includes_a_node_whose_older_run_failed_late(self):
        with self.cluster() as cluster:
            leader, late = cluster.leader(), cluster.followers()[0]

            def start(job, command, statuses):
                leader.patch(f"/api/v1/jobs/{job}", {"command": command})
                triggered = leader.trigger(job)
                wait_for(lambda: sorted(run["status"] for run in self.runs(leader, triggered).values()) == statuses, "the runs")
                return triggered["executions"]

            def waits_on(node, then):
                return f"test $CHRONOS_NODE_ID != {node.name} || {{ until test -e {node.work}/go; do sleep 0.1; done; {then}; }}"

            older = []
            for job in ("ended", "open"):  # the state of the newer runs when the older one fails
                write(leader, name=job, schedule="@manually", command="true", placement="all")
                older += start(job, waits_on(late, "false"), ["running", "success", "success"])
            leader.patch(f"/api/v1/cluster/nodes/{late.name}", {"drained": True})
            start("ended", f"test $CHRONOS_NODE_ID != {leader.name}", ["failed", "success"])
            newer = start("open", waits_on(leader, "true"), ["running", "success"])
            for node, runs in ((late, older), (leader, newer)):
                (node.work / "go").touch()
                for one in runs:
                    leader.ended(one)

            leader.patch(f"/api/v1/cluster/nodes/{late.name}", {"drained": False})
            for job, nodes in (("ended", [leader.name, late.name]), ("open", [late.name])):
                leader.patch(f"/api/v1/jobs/{job}", {"command": "true"})
                done = subprocess.run([CTL, "--server", f"127.0.0.1:{leader.port}", "retry", job, "--wait"], capture_output=True, text=True, timeout=60)
                self.assertEqual(done.returncode, 0, done)
                self.assertCountEqual([run["node_id"] for run in leader.executions(job) if run["trigger"] == "replay"], nodes)
            self.assertEqual(leader.get("/api/v1/problems").json["problems"], [])

    def test_a_node_whose_newer_run_was_cancelled_still_owes_its_failure(self):
        with self.cluster() as cluster:
            leader, slow = cluster.leader(), cluster.followers()[0]
            write(leader, name="job", schedule="@manually", command="false", placement="all")
            for one in leader.trigger("job")["executions"]:
                leader.ended(one)

            leader.patch("/api/v1/jobs/job", {"command": f"test $CHRONOS_NODE_ID = {slow.name} && sleep 600"})
            newer = leader.trigger("job")
            wait_for(lambda: sorted(run["status"] for run in self.runs(leader, newer).values()) == ["failed", "failed", "running"], "the runs")
            hanging = self.runs(leader, newer)[slow.name]["id"]
            leader.post(f"/api/v1/executions/{hanging}/cancel")
            leader.ended(hanging)

            leader.patch("/api/v1/jobs/job", {"command": "true"})
            done = subprocess.run([CTL, "--server", f"127.0.0.1:{leader.port}", "retry", "job", "--wait"], capture_output=True, text=True, timeout=60)
            self.assertEqual(done.returncode, 0, done)
            self.assertCountEqual([run["node_id"] for run in leader.executions("job") if run["trigger"] == "replay"], THREE)

    def test_a_node_is_lost(self):
        with self.cluster() as cluster:
            leader, lost = cluster.leader(), cluster.followers()[0]
            others = sorted(name for name in THREE if name != lost.name)
            job = write(leader, name="long", schedule="@manually", command="sleep 300", placement="all", on_node_loss="retry")
            triggered = leader.trigger(job["id"])
            wait_for(lambda: all(r["status"] == "running" for r in self.runs(leader, triggered).values()), "a run on each node")
            self.assertEqual(sorted(self.runs(leader, triggered)), THREE)
            again = leader.trigger(job["id"])
            self.assertEqual([leader.execution(one)["reason"] for one in again["executions"]], ["overlap"] * 3)
            lost.crash()
            for _ in range(12):  # the lease, and the tenth that the leader adds
                cluster.step(12)
            gone = leader.ended(self.runs(leader, triggered)[lost.name]["id"])
            self.assertEqual((gone["status"], gone["reason"], gone["node_id"]), ("lost", "node_loss", lost.name))
            self.assertEqual(len(gone["attempts"]), 1)
            now = self.runs(leader, triggered)
            self.assertEqual(sorted(name for name, run in now.items() if run["status"] == "running"), others)  # no run has moved
            self.assertTrue(all(len(run["attempts"]) == 1 for run in now.values()))
            self.assertEqual(sorted(self.runs(leader, leader.trigger(job["id"], force=True))), others)
            lost.start()
            cluster.settle()
            def back():
                triggered = leader.trigger(job["id"], force=True)
                return len(triggered["executions"]) == 3 and triggered
            there = self.runs(leader, wait_for(back, "the node to have its part again"))
            self.assertEqual(sorted(there), THREE)
            wait_for(lambda: leader.execution(there[lost.name]["id"])["status"] == "running", "its run")

    def test_a_node_that_restarts_within_its_lease(self):
        with self.cluster() as cluster:
            leader, restarted = cluster.leader(), cluster.followers()[0]
            job = write(leader, name="long", schedule="@manually", command="sleep 300", placement="all", retry_policy={"max_attempts": 2})
            triggered = leader.trigger(job["id"])
            wait_for(lambda: all(r["status"] == "running" for r in self.runs(leader, triggered).values()), "a run on each node")
            mine = self.runs(leader, triggered)[restarted.name]["id"]
            restarted.crash()
            restarted.start()
            def anew():
                run = leader.execution(mine)
                return run["status"] == "running" and len(run["attempts"]) == 2 and run
            run = wait_for(anew, "its run to begin anew")
            self.assertEqual([a["node_id"] for a in run["attempts"]], [restarted.name] * 2)
            self.assertEqual(run["attempts"][0]["error"], "the node restarted")


if __name__ == "__main__":
    unittest.main(verbosity=2)
