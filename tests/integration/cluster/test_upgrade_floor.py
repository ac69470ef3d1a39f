# ctest: tier=ci once release builds timeout=900
"""A node works only from feature level 9 on. It raises an older cluster to that level, and has no link to a node of 0.8.0."""
import subprocess
import unittest

from support.harness import wait_for
from support.members import QUIET, write
from support.releases import LEVEL, NEW, NEWEST_RELEASE, RELEASE_0_8, UpgradeCase, programs_of, take_snapshot

FLOOR = 9
ADVICE = "is older than version 0.9.0: stop all such nodes, install"


class BelowTheFloor(UpgradeCase):
    def replace(self, node, program):
        """Does not wait for a leader."""
        self.assertEqual(node.stop(), 0, node.log()[-2000:])
        node.program = program
        return node.begin()

    def names(self, node):
        return [job["name"] for job in node.get("/api/v1/jobs").json["jobs"]]

    def runs_a_job(self, node):
        run = wait_for(lambda: node.post("/api/v1/jobs/old/trigger").json.get("id"), "a trigger")
        self.assertEqual(node.ended(run)["status"], "success")

    def test_all_nodes_stop_and_a_majority_starts(self):
        old_program = programs_of(RELEASE_0_8)[0]
        self.found(old_program)
        first, second, third = self.cluster.nodes
        with self.cluster:
            self.at_level(RELEASE_0_8.level)
            write(first, name="old", schedule="@manually", command="true", placement="spread")
            self.states_agree("before the upgrade")
            for node in (third, second):
                self.assertEqual(node.stop(), 0)

            # Without a leader, the node changes nothing, but gives its data.
            self.replace(first, NEW)
            wait_for(lambda: self.names(first) == ["old"], "the state")
            self.assertEqual((first.status()["feature_level"], first.get("/ready").status), (RELEASE_0_8.level, 503))
            self.assertEqual(first.post("/api/v1/jobs", {"name": "early", **QUIET}).status, 503)
            subprocess.run([NEW, "store", "check", take_snapshot(first)], check=True, capture_output=True)

            # The third node is dead.
            second.program = NEW
            second.begin()
            wait_for(lambda: [node.status()["feature_level"] for node in (first, second)] == [FLOOR] * 2, "the floor")
            self.runs_a_job(second)

            # It returns with its old version.
            third.begin()
            wait_for(lambda: all(ADVICE in node.log() for node in (first, third)), "the refusal on both sides")
            write(first, name="new", **QUIET)
            self.assertEqual((self.names(third), third.status()["removed"]), (["old"], False))

            self.replace(third, NEW)
            self.cluster.settle()
            self.at_level(LEVEL)
            self.assertEqual(self.names(third), ["new", "old"])
            self.states_agree("after the upgrade")

    def test_nodes_of_0_9_whose_cluster_is_at_level_8(self):
        self.found(programs_of(NEWEST_RELEASE)[0])
        first, second, third = self.cluster.nodes
        first.environment["CHRONOS_TEST_FEATURE_LEVEL"] = str(FLOOR - 1)
        with self.cluster:
            write(first, name="old", schedule="@manually", command="true", placement="spread")
            self.lead(second)
            self.assertEqual(first.stop(), 0)

            self.replace(third, NEW)
            wait_for(lambda: "works from level 9" in third.get("/ready").json["detail"] or third.status()["is_leader"], "a leader")
            if not third.status()["is_leader"]:
                self.problem(third.post("/api/v1/jobs", {"name": "early", **QUIET}), 503, "NOT_READY", "works from level 9")
                self.runs_a_job(second)
                self.assertEqual(second.post("/api/v1/cluster/transfer-leadership", {"node_id": third.name}).status, 200)

            wait_for(lambda: third.get("/ready").status == 200, "the floor")
            self.assertEqual(second.status()["feature_level"], FLOOR)
            self.runs_a_job(third)


if __name__ == "__main__":
    unittest.main()
