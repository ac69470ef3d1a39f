# ctest: tier=ci once
"""Calls together with edits, locks, connections and replays."""
import threading
import unittest

from support.harness import Node, Receiver, TestCase, wait_for

JOB = "/api/v1/jobs/remind"


class Calls(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node("executors: {http: {max_connections_per_host: 4}}\n").start()
        cls.addClassCleanup(cls.node.close)

    def setUp(self):
        self.go, self.status = threading.Event(), 200
        self.receiver = Receiver(self.answer)
        self.addCleanup(self.receiver.__exit__)
        self.addCleanup(self.go.set)
        self.addCleanup(self.node.delete, JOB)

    def answer(self, path, nth):
        if "slow" in path:
            self.go.wait(120)
        return self.status, {}, b""

    def document(self, name="u", param={}, **more):
        return {"name": "remind", "schedule": "@manually", "params": {name: param}, "retry_policy": {"max_attempts": 1}, "timeout": "10m",
                "webhook": {"url": f"{self.receiver.url}/${{param:{name}}}"}, **more}

    def add(self, *keys, **more):
        answer = self.node.post(f"{JOB}/calls", {"calls": [{"key": key, "params": {"u": key}, **more} for key in keys]})
        self.assertEqual(answer.status, 202, answer)

    def sent(self):
        return [path[1:] for _, path, _, _ in self.receiver.received]

    def wait_counts(self, waiting=0, running=0, failed=0):
        wanted = {"waiting": waiting, "running": running, "failed": failed} if waiting + running + failed else None
        wait_for(lambda: self.node.get(JOB).json.get("call_counts") == wanted, f"the counts {wanted}")

    def test_a_slow_group_leaves_a_connection(self):
        self.node.create(**self.document())
        self.add(*[f"slow-a{i}" for i in range(5)], group="a")
        wait_for(lambda: len(self.sent()) >= 3, "the slow requests")
        self.add("quick", group="b")
        wait_for(lambda: "quick" in self.sent(), "the other group")
        self.assertEqual(len(self.sent()), 4)
        self.go.set()
        self.wait_counts()

    def test_a_lock_leaves_calls_in_their_groups(self):
        self.node.create(**self.document(locks=["one"]))
        self.add("slow", "a1", "a2", "a3", group="a")
        wait_for(self.sent, "the first call")
        self.add("b", group="b")
        self.add("a3", group="a", delay="1h")
        self.wait_counts(waiting=4, running=1)
        self.go.set()
        self.wait_counts(waiting=1)
        self.assertEqual(self.sent(), ["slow", "a1", "b", "a2"])

    def test_a_replay_cannot_double_a_call(self):
        self.node.create(**self.document())
        self.status = 500
        self.add("a")
        self.wait_counts(failed=1)
        call = self.node.get(f"{JOB}/calls/a").json
        self.assertIn("500", call["error"])
        run = call["execution_id"]
        self.problem(self.node.post(f"/api/v1/executions/{run}/replay"), 409, "CONFLICT", "call retry")
        self.status = 200
        self.node.post(f"{JOB}/calls/repeat", {"keys": ["a"]})
        self.wait_counts()
        for _ in range(2):
            run = self.node.ended(self.node.post(f"/api/v1/executions/{run}/replay").json["id"])["id"]
        self.assertEqual([headers["Idempotency-Key"] for _, _, headers, _ in self.receiver.received], [call["idempotency_key"]] * 4)

    def test_edits_of_a_job_with_calls(self):
        self.node.create(**self.document(calls={"group_rate": "1/h"}))
        self.add("a", "b")
        self.wait_counts(waiting=1)
        self.problem(self.node.put(JOB, self.document(approval=True)), 409, "CONFLICT", "cannot run calls")
        for param, warns in (({"default": "x", "description": "who"}, False), ({"type": "number"}, True), ({"choices": ["c"]}, True)):
            answer = self.node.put(f"{JOB}?dry_run=true", self.document(param=param))
            self.assertEqual((answer.status, "may not fit" in str(answer.json.get("warnings"))), (200, warns), answer)
        answer = self.node.put(JOB, self.document("user", {"default": "nobody"}))  # and without the rate
        self.assertIn('may not fit the change of "u"', answer.json["warnings"][0])
        self.wait_counts(failed=1)
        self.assertIn('parameter "u", which the job does not declare', self.node.get(f"{JOB}/calls/b").json["error"])
        self.assertEqual(self.sent(), ["a"])


if __name__ == "__main__":
    unittest.main()
