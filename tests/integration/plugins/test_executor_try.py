# ctest: tier=ci timeout=120
"""Configs that run once without a job."""
import threading
import unittest

from support.harness import Node, TestCase, wait_for

TRIALS_MAX = 4  # core/lib/base/limits.h
TRIAL_MS_MAX = 60000


class TryTest(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node()
        cls.addClassCleanup(cls.node.close)
        cls.node.start()

    def ask(self, executor="shell", **body):
        return self.node.request("POST", f"/api/v1/executors/{executor}/test", body)

    def test_the_result_has_outcome_and_output(self):
        answer = self.ask(config={"command": "echo here; echo $CHRONOS_JOB_NAME"})
        self.assertEqual(answer.status, 200, answer)
        self.assertEqual((answer.json["status"], answer.json["exit_code"], answer.json["error"]), ("success", 0, None))
        self.assertTrue(answer.json["output"].startswith("here\n"), answer)
        failed = self.ask(config={"command": "echo bad; exit 3"}).json
        self.assertEqual((failed["status"], failed["exit_code"], failed["output"]), ("failed", 3, "bad\n"))
        self.assertEqual(self.node.get("/api/v1/jobs").json["jobs"], [])
        self.assertEqual(self.node.get("/api/v1/executions").json["executions"], [])

    def test_a_config_that_no_job_could_have(self):
        for body, status, code in (({"config": {"command": 5, "comand": "x"}}, 422, "INVALID"), ({"config": {}}, 422, "INVALID"),
                                   ({"config": {"command": "true"}, "retries": 3}, 422, "INVALID")):
            self.problem(self.ask(**body), status, code)
        self.problem(self.ask("nothing", config={}), 404, "NOT_FOUND")

    def test_time_and_number_have_limits(self):
        late = self.ask(config={"command": "sleep 600"}, timeout="1s").json
        self.assertEqual((late["status"], late["reason"]), ("timeout", "timeout"))
        self.problem(self.ask(config={"command": "true"}, timeout=f"{TRIAL_MS_MAX + 1000}ms"), 422, "INVALID", field="/timeout")
        started, gate = self.node.work / "started", self.node.work / "gate"
        started.touch()
        waits = {"command": f"echo >> {started}; until [ -e {gate} ]; do sleep 0.05; done"}
        slow = [threading.Thread(target=self.ask, kwargs={"config": waits, "timeout": f"{TRIAL_MS_MAX}ms"}) for _ in range(TRIALS_MAX)]
        for thread in slow:
            thread.start()
        wait_for(lambda: started.stat().st_size == TRIALS_MAX, "all trials to start")
        self.problem(self.ask(config={"command": "true"}), 503, "OVERLOADED")
        gate.touch()
        for thread in slow:
            thread.join()
        self.assertEqual(self.ask(config={"command": "true"}).status, 200)


if __name__ == "__main__":
    unittest.main()
