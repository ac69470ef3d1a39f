# ctest: tier=long part=release once release builds timeout=600
"""A cluster of 0.2.0 is upgraded node by node. Old and new nodes keep the same state, and the new version continues with its alerts and joins."""
import json
import unittest

from support.harness import Receiver, wait_for
from support.releases import LEVEL, NEW, RELEASE_0_2, UpgradeCase, build

# A new node sends this with each recovery under an old key, and an old node does not. It closes the alert about events beyond 100.
END_OF_OVERFLOW = ("resolve", "more")


class JoinsAndAlerts(UpgradeCase):
    """No job has a schedule, so the cluster is quiet between the steps."""

    def api(self, method, path, body=None):
        answer = self.cluster.leader().request(method, f"/api/v1{path}", body)
        self.assertLess(answer.status, 300, answer)
        return answer.json if answer.body else None

    def job(self, name, *parents, **fields):
        command = f"test ! -e {self.faults}/{name}"
        self.api("POST", "/jobs", {"name": name, "schedule": "@manually", "command": command, **fields,
                                   **({"depends_on": parents} if parents else {})})

    def runs(self, job):
        return self.cluster.leader().executions(job)

    def quiet(self):
        wait_for(lambda: not any(run["status"] in ("pending", "running") for run in self.runs(None)), "the end of all runs")

    def succeeds(self, job, count):
        """Waits for a dependent job, whose run the leader creates some time after the end of the parent. Returns the newest run."""
        wait_for(lambda: sum(run["status"] == "success" for run in self.runs(job)) >= count, f"success {count} of {job}")
        runs = self.runs(job)
        self.assertEqual(len(runs), count, runs)
        return runs[0]

    def trigger(self, job, fails=False):
        if fails:
            (self.faults / job).touch()
        run = self.api("POST", f"/jobs/{job}/trigger")
        self.quiet()
        (self.faults / job).unlink(missing_ok=True)
        return run["id"]

    def alerts(self):
        """The requests to the pager since the last call, as (action, key). The alert of one more job marks their end."""
        self.marks += 1
        mark = f"mark-{self.marks}"
        self.job(mark)
        self.trigger(mark, fails=True)
        wait_for(lambda: any(json.loads(body).get("payload", {}).get("source") == mark for *_, body in self.pager.received), "the mark")
        wait_for(lambda: all(run["status"] == "success" for run in self.api("GET", "/notifiers/pager/executions")["executions"]),
                 "the end of all messages")
        sent = [json.loads(body) for *_, body in self.pager.received]
        self.pager.received.clear()
        pairs = [(one["event_action"], one["dedup_key"].split(":", 1)[1]) for one in sent if one.get("payload", {}).get("source") != mark]
        return [pair for pair in pairs if pair != END_OF_OVERFLOW]

    def rounds_work(self, what):
        """A join, a job on each node, a failure and its recovery. Returns the requests to the pager."""
        joined, everywhere = len(self.runs("last")), len(self.runs("everywhere"))
        self.trigger("top")
        last = self.succeeds("last", joined + 1)
        self.assertCountEqual(last["parents"], [self.runs(parent)[0]["id"] for parent in ("left", "right")], what)
        self.trigger("everywhere")
        runs = self.runs("everywhere")
        self.assertCountEqual([(run["node_id"], run["status"]) for run in runs[:len(runs) - everywhere]],
                              [(node.name, "success") for node in self.cluster.nodes], what)
        self.trigger("flaky", fails=True)
        opened = self.alerts()
        self.trigger("flaky")
        sent = opened + self.alerts()
        self.assertGreater(len(self.states_agree(what)), len(self.runs(None)))
        return sent

    def works_as_before(self, what):
        self.at_level(2)
        below = len(self.runs("after-flaky"))
        self.assertEqual(self.rounds_work(what), [("trigger", "flaky"), ("resolve", "flaky")], what)
        self.succeeds("after-flaky", below + 1)  # and no skipped run

    def create_all(self):
        self.api("PUT", "/notifiers/pager", {"webhook": {"url": self.pager.url, "form": "pagerduty", "routing_key": "R0"}, "group_wait": "0s"})
        for name, *parents in (["top"], ["left", "top"], ["right", "top"], ["last", "left", "right"], ["flaky"], ["after-flaky", "flaky"],
                               ["a"], ["b"], ["both", "a", "b"], ["broken"], ["renamed-later"], ["deleted-later"]):
            self.job(name, *parents)
        self.job("everywhere", placement="all")
        self.job("stopped", disable_on_failure=1)

    def upgrade(self):
        first, second, third = self.cluster.nodes
        self.become(third, NEW)
        self.lead(second)
        self.works_as_before("an old one leads")
        self.become(first, NEW)
        self.lead(third)
        self.works_as_before("a new one leads")
        self.become(second, NEW)
        self.at_level(LEVEL)

    def failures_are_known(self, failed):
        for node in self.cluster.nodes:
            for job, run in failed.items():
                health = node.get(f"/api/v1/jobs/{job}?consistent=true").json["health"]
                self.assertEqual((health["state"], health["execution"]), ("failing", run), (job, node.name))
            self.assertEqual({job["name"] for job in node.get("/api/v1/jobs?health=failing").json["jobs"]},
                             {*failed, *(f"mark-{number + 1}" for number in range(self.marks))})
        self.trigger("broken", fails=True)
        self.assertEqual(self.alerts(), [])

    def alerts_close_under_their_old_keys(self):
        self.trigger("broken")
        self.api("PATCH", "/jobs/renamed-later", {"name": "renamed"})
        self.trigger("renamed")
        self.api("DELETE", "/jobs/deleted-later")
        self.assertCountEqual(self.alerts(), [("resolve", "broken"), ("resolve", "renamed-later"), ("resolve", "deleted-later")])

    def collected(self):
        for join in self.api("GET", "/jobs/both").get("join", []):
            return [end["execution"] for end in join["has"]], join["waits_for"]

    def the_join_goes_on(self, a):
        """It had `a` before the upgrade."""
        self.assertEqual(self.runs("both"), [])
        self.assertEqual(self.collected(), ([a], ["b"]))
        b = self.trigger("b")
        self.assertCountEqual(self.succeeds("both", 1)["parents"], [a, b])
        again = self.trigger("b")
        self.assertEqual(wait_for(self.collected, "the join to have b"), ([again], ["a"]))
        self.assertEqual(len(self.runs("both")), 1)

    def test_they_outlast_the_upgrade(self):
        self.found(build(RELEASE_0_2.commit) / "bin/chronos")
        self.faults, self.marks = self.cluster.nodes[0].work, 0
        with self.cluster, Receiver() as self.pager:
            self.at_level(2)
            self.create_all()
            failed = {job: self.trigger(job, fails=True) for job in ("broken", "renamed-later", "deleted-later", "stopped")}
            self.assertCountEqual(self.alerts(), [("trigger", job) for job in failed])
            a = self.trigger("a")
            self.upgrade()
            self.failures_are_known(failed)
            self.alerts_close_under_their_old_keys()
            self.the_join_goes_on(a)
            (opening, key), closing = self.rounds_work("all new")
            self.assertEqual((opening, closing), ("trigger", ("resolve", key)))


if __name__ == "__main__":
    unittest.main()
