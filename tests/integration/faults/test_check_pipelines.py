# ctest: tier=ci
"""Tests the rules for rounds, approvals and calls with a good history, and one bad one for each rule."""
import unittest

from check_pipelines import PARENTS, judge


def trace(job, execution, *inputs, value="round", at=100, attempt=1):
    return {"job": job, "execution": execution, "attempt": attempt, "at": at, "value": value, "inputs": list(inputs)}


def ended(*runs):
    return {"from": [], "steps": {name: {"execution": execution, "status": status} for name, (execution, status) in zip(PARENTS, runs)}}


class Rules(unittest.TestCase):
    def setUp(self):
        self.passes = [ended(("t", "success"), ("l1", "failed"), ("r", "success"), ("z1", "skipped")),
                       ended(("t", "success"), ("l2", "success"), ("r", "success"), ("z2", "success"))]
        self.traces = [trace("step-top", "t"), trace("step-left", "l1", "t"), trace("approve", "r"), trace("step-right", "r", "t"),
                       trace("step-left", "l2", "t"), trace("step-last", "z2", "l2", "r"), trace("called", "c", value="call")]
        self.calls, self.runs, self.faults = {"call": {"at": 100}, "gone": {"at": 100, "deleted": 99}}, {"c": {"key": "call", "status": "success"}}, []

    def fault(self, kind, begin=90, **more):
        self.faults.append({"kind": kind, "begin": begin, "end": begin + 20, "stops": True, **more})

    def finds(self, *texts):
        problems = judge({"rounds": [{"id": "t", "value": "round", "passes": self.passes}], "traces": self.traces, "calls": self.calls,
                          "call_runs": self.runs, "disturbances": self.faults})
        self.assertEqual(len(problems), len(texts), problems)
        for text, problem in zip(texts, problems):
            self.assertIn(text, problem)

    def test_good(self):
        self.finds()

    def test_old_output(self):
        self.traces[5]["inputs"][0] = "l1"
        self.finds("got the outputs")

    def test_other_parameter(self):
        self.traces[5]["value"] = "other"
        self.finds("succeeded without its command", "which nobody gave")

    def test_resume_repeats_too_much(self):
        self.passes[1]["steps"]["step-top"]["execution"] = "t2"
        self.finds("changed step-top", "got the outputs")

    def test_resume_repeats_too_little(self):
        self.passes[1]["from"] = ["step-top"]
        self.finds("did not repeat step-top", "did not repeat step-right")

    def test_step_after_a_failure(self):
        self.traces.append(trace("step-last", "z1", "l1", "r"))
        self.finds("a parent did not succeed")

    def test_further_run_only_in_the_old_cluster(self):
        self.traces += [trace("step-last", "z3", "l2", "r"), trace("called", "c0", value="call")]
        self.fault("kill_all")
        self.finds("further run", "not among its runs")
        self.fault("restore")
        self.finds()

    def test_approval_is_late_or_refused(self):
        self.traces[2]["job"] = "refuse"
        self.traces.append(trace("approve", "r"))
        self.finds("without its approval")

    def test_second_attempt_only_after_a_fault(self):
        self.traces += [trace("step-top", "t", attempt=2), trace("called", "c", value="call", attempt=2)]
        self.fault("stop", planned=True)
        self.fault("kill_all", begin=101)
        self.finds("without a fault", "without a fault")
        self.fault("kill_all")
        self.finds()

    def test_attempt_twice(self):
        self.traces.append(self.traces[-1])
        self.fault("kill_all")
        self.finds("started twice")

    def test_lost_call(self):
        self.calls["lost"] = {"at": 100, "in_doubt": False}
        self.finds("no successful run")
        self.calls["lost"]["in_doubt"] = True
        self.finds()

    def test_call_that_was_deleted_during_its_attempt(self):
        self.calls["late"] = {"at": 100, "is_withdrawn": True}
        self.finds("no successful run")
        self.runs["c2"] = {"key": "late", "status": "lost"}
        self.finds()

    def test_call_succeeds_twice(self):
        self.runs["c2"] = self.runs["c"]
        self.finds("more than once", "without its command")

    def test_early_call(self):
        self.traces[-1]["at"] = 99
        self.finds("early")
        self.fault("clock_step", ahead_s=4)
        self.finds()

    def test_deleted_call(self):
        self.traces.append(trace("called", "g", value="gone"))
        self.runs["g"] = {"key": "gone", "status": "lost"}
        self.fault("kill_all")
        self.finds("it was deleted")
        self.calls["gone"]["deleted"] = 105
        self.finds()


if __name__ == "__main__":
    unittest.main()
