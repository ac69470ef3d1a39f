# ctest: tier=ci once release builds timeout=900
"""Agents and supervisors of 0.7.0 send a warning without its kind, and nodes of 0.7.0 must not get the kind in the log."""
import unittest

from support.agents import PROGRAM, Agent
from support.fleet import Fleet
from support.harness import wait_for
from support.members import free_port
from support.releases import LEVEL, NEW, RELEASE_0_7, UpgradeCase, programs_of

SLOPPY = "npm-of-nvm run build; echo deployed"


class MixedFleet(Fleet):
    def new_agent(self, name):
        return Agent(name, program=programs_of(RELEASE_0_7)[1] if name == "old" else PROGRAM)


class Warnings(UpgradeCase):
    def test_before_and_after_the_level_rises(self):
        self.found(programs_of(RELEASE_0_7)[0])
        first, second, third = self.cluster.nodes
        for node in self.cluster.nodes:
            node.environment["CHRONOS_AGENTS_ADDRESS"] = f"{node.host}:{free_port(node.host)}"
        with self.cluster, MixedFleet(first) as fleet:
            fleet.add("old", "new")
            self.become(third, NEW)
            self.lead(third)
            for host in ("old", "new"):
                fleet.job(host, hosts=host, all=False, command=SLOPPY)
            third.create(name="node", schedule="@manually", command=SLOPPY, placement={"node": third.name})
            for name in ("old", "new", "node"):
                self.assertIn("did not find a command", third.ended(third.trigger(name)["id"])["warning"])
            self.states_agree("one new node")

            fleet.hold("supervised")
            first.create(name="supervised", schedule="@manually", placement={"node": first.name}, command=f"cd {fleet.folder}; job=supervised; . ./script; {SLOPPY}")
            held = first.trigger("supervised")["id"]
            fleet.await_starts("supervised", 1)
            self.become(second, NEW)
            first.kill9()
            first.program = NEW
            first.start()
            self.at_level(LEVEL)
            fleet.release("supervised")

            runs = [held, *(third.trigger(name)["id"] for name in ("old", "new", "node"))]
            self.assertEqual([(run["status"], len(run["attempts"])) for run in map(third.ended, runs)], [("success", 1)] * 4)
            found = wait_for(lambda: third.get("/api/v1/attention").json.get("run_warnings"), "the warnings")
            self.assertEqual({one["job_name"]: one["warning_kind"] for one in found}, dict.fromkeys(("old", "new", "node", "supervised"), "missing_command"))


if __name__ == "__main__":
    unittest.main()
