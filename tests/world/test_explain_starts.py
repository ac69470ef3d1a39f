# ctest: tier=main
"""explain distinguishes a run that failed before its start from a skipped run, and from a command that ran."""
import unittest

from support.world import CtlCase

WRITES_FILE = 'echo file=a >>"$CHRONOS_OUTPUTS"'


class MissingInput(CtlCase):
    def begin_round(self, dump, load):
        self.node.create(name="dump", schedule="@manually", outputs=["file?"], command=dump)
        self.node.create(name="load", depends_on=["dump"], executor="shell", config={"command": load, "env": {"FILE": "${output:dump.file}"}},
                         retry_policy={"max_attempts": 1})
        self.round = self.node.trigger("dump")
        self.node.clock.step(2)

    def repeat_without_file(self):
        self.node.patch("/api/v1/jobs/dump", {"command": "true"})
        self.assertEqual(self.node.post(f"/api/v1/rounds/{self.round['id']}/resume", {"from": ["dump"]}).status, 202)
        self.node.clock.step(2)

    def explain(self):
        return self.node.get(f"/api/v1/jobs/load/explain?at={self.round['scheduled_time']}").json["answers"][0]

    def test_a_failed_start_is_no_skip(self):
        self.begin_round("true", "true")
        self.assertEqual(self.explain()["result"], "failed_to_start")
        said = "".join(self.ctl("job", "explain", "load", "--at", self.round["scheduled_time"]))
        self.assertRegex(said, r"failed to start\n.*no output dump.file")

    def test_it_does_not_hide_a_run_that_failed(self):
        self.begin_round(WRITES_FILE, "exit 7")
        self.repeat_without_file()
        self.assertEqual(self.explain()["result"], "ran")
        self.assertRegex(self.explain()["detail"], r"code 7.* newer run exec_\w+ failed before it started: the round has no output")

    def test_it_does_not_hide_a_run_that_was_cancelled(self):
        self.begin_round(WRITES_FILE, "sleep 60")
        self.node.post(f"/api/v1/executions/{self.node.executions('load')[0]['id']}/cancel")
        self.node.clock.step(2)
        self.repeat_without_file()
        self.assertEqual(self.explain()["result"], "ran")
        self.assertRegex(self.explain()["detail"], r"was cancelled.* newer run exec_\w+ failed before it started")


if __name__ == "__main__":
    unittest.main()
