# ctest: tier=main
"""By default a lost attempt counts as an attempt, on each placement. Work that a host never got is not lost."""
import json
import unittest

from support.world import Fleet, Node, listens

from support.harness import Receiver, TestCase, wait_for

TWICE = {"retry_policy": {"max_attempts": 2}}
LEVEL_9 = {"CHRONOS_TEST_FEATURE_LEVEL": "9"}


class LostCase(TestCase):
    def start(self, *hosts, environment=None):
        self.node = self.enterContext(Node(listens(), environment))
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add(*hosts)

    def job(self, name, **fields):
        self.node.create(**{"name": name, "schedule": "@manually", "command": f"echo {name} >>{self.fleet.folder}/journal; sleep 30", **fields})

    def starts(self, name):
        return (self.fleet.folder / "journal").read_text().split().count(name)

    def crash(self):
        """All machines lose power, and boot again."""
        self.node.clock.step(5)
        self.node.kill9()
        self.node.start()
        for agent in self.fleet.agents.values():
            agent.boot()
        self.node.clock.step(5)

    def results(self, *names):
        self.node.clock.step(120)
        return {name: (self.node.executions(name)[0]["status"], self.starts(name)) for name in names}

    def troubled(self):
        return {problem["job_name"] for problem in self.node.get("/api/v1/problems").json["problems"]}


class Default(LostCase):
    def test_each_placement(self):
        self.start("web-1")
        placements = {"node": {}, "all-nodes": {"placement": "all"}, "host": {"placement": {"hosts": ["web-1"]}},
                      "any-host": {"placement": {"hosts": ["web-*"]}}, "all-hosts": {"placement": {"hosts": ["web-*"], "all": True}},
                      "autonomous": {"placement": {"hosts": ["web-1"]}, "autonomous": True}}
        for name, fields in placements.items():
            self.job(name, schedule="36 0 * * *", timezone="UTC", **fields)
            self.job(f"{name}-twice", schedule="36 0 * * *", timezone="UTC", **fields, **TWICE)
            self.job(f"{name}-fail", schedule="36 0 * * *", timezone="UTC", **fields, **TWICE, on_node_loss="fail")
        self.node.clock.step(60)
        self.crash()
        once = [*placements, *(f"{name}-fail" for name in placements)]
        twice = [f"{name}-twice" for name in placements]
        results = self.results(*once, *twice)
        self.assertEqual(results, dict.fromkeys(once, ("lost", 1)) | dict.fromkeys(twice, ("success", 2))
                         | {"all-hosts": ("failed", 1), "all-hosts-fail": ("failed", 1)})
        self.assertEqual(self.troubled(), set(once))

    def test_losses_and_failures_share_the_attempts(self):
        self.start()
        self.job("lost-twice", **TWICE)
        self.job("fails", command=f"echo fails >>{self.fleet.folder}/journal; sleep 30; false", retry_policy={"max_attempts": 3})
        self.job("retry", on_node_loss="retry")
        for name in "lost-twice", "fails", "retry":
            self.node.trigger(name)
        self.crash()
        self.crash()
        self.assertEqual(self.results("lost-twice", "fails", "retry"), {"lost-twice": ("lost", 2), "fails": ("failed", 3), "retry": ("success", 3)})

    def test_a_stop_of_the_node_counts_too_and_alerts(self):
        self.start()
        receiver = self.enterContext(Receiver())
        self.assertLess(self.node.put("/api/v1/notifiers/ops", {"webhook": {"url": receiver.url}}).status, 300)
        self.job("charge", command=f"echo charge >>{self.fleet.folder}/journal; sleep 600")
        self.node.trigger("charge")
        self.node.clock.step(5)
        self.node.stop()
        self.node.start()
        self.assertEqual(self.results("charge"), {"charge": ("lost", 1)})
        self.assertIn("charge", json.loads(wait_for(lambda: receiver.received, "the alert")[0][3])["text"])

    def test_calls(self):
        self.start()
        jobs = {"once": {}, "twice": TWICE, "retry": {"on_node_loss": "retry"}}
        for name, fields in jobs.items():
            self.job(name, **fields)
            self.assertEqual(self.node.post(f"/api/v1/jobs/{name}/calls", {}).status, 202)
        self.crash()
        self.assertEqual(self.results(*jobs), {"once": ("lost", 1), "twice": ("success", 2), "retry": ("success", 2)})
        self.assertEqual(self.node.get("/api/v1/jobs/once").json["call_counts"]["failed"], 1)

    def test_a_job_from_before_the_upgrade_keeps_its_policy(self):
        self.start(environment=LEVEL_9)
        self.job("old")
        exported = {**self.node.get("/api/v1/jobs/old").json, "name": "copied"}
        refused = self.node.post("/api/v1/jobs", {"name": "early", "schedule": "@manually", "command": "true", "on_node_loss": "retry_policy"})
        self.problem(refused, 422, "INVALID", contains="feature level 10")

        self.node.stop()
        self.node.kill9()
        del self.node.environment["CHRONOS_TEST_FEATURE_LEVEL"]
        self.node.start()
        self.job("new")
        self.assertEqual(self.node.patch("/api/v1/jobs/old", {"description": "edited"}).status, 200)
        self.node.create(**exported)
        for name in "old", "copied", "new":
            self.node.trigger(name)
        self.crash()
        self.assertEqual(self.results("old", "new"), {"old": ("success", 4), "new": ("lost", 1)})  # the copy writes "old" too
        self.assertEqual(self.node.executions("copied")[0]["status"], "success")


class DeadHost(LostCase):
    def test_runs_for_a_host_that_has_died_unnoticed_go_to_another(self):
        self.start("web-1", "web-2")
        names = [f"job-{number}" for number in range(10)]
        for name in names:
            self.job(name, placement={"hosts": ["web-*"]})
        self.fleet.agents["web-1"].cut()
        for name in names:
            self.node.trigger(name)
        self.assertEqual(self.results(*names), dict.fromkeys(names, ("success", 1)))

    def test_a_run_waits_for_its_only_host(self):
        self.start("web-1")
        self.job("job", placement={"hosts": ["web-1"]})
        agent = self.fleet.agents["web-1"]
        agent.cut()
        self.node.trigger("job")
        self.assertEqual(self.results("job"), {"job": ("pending", 0)})
        agent.heal()
        self.assertEqual(self.results("job"), {"job": ("success", 1)})


if __name__ == "__main__":
    unittest.main()
