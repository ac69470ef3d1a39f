# ctest: tier=ci
"""The laws of tests/support/laws/ with one node and two agents, on simulated time. laws/case.py has the settings."""
import unittest

from support.world import Agent, Node, Stage, listens

from support.consent_list import ConsentList
from support.laws import world
from support.laws.case import Laws
from support.laws.operations import NothingToDo
from support.laws.sandbox import CONSENT
from support.laws.stage import MARKERS


class World(Stage, world.World):
    """Real nodes check the laws 6 and 7, which are about chronosctl, and 10, which needs a second node."""
    own_jobs, can_reboot = MARKERS, True

    def start(self):
        self.consent = ConsentList(self.node, "jobs")
        self.consent.write(CONSENT)
        return super().start()

    def make_cluster(self, size, config, now):
        return super().make_cluster(1, config, now)

    def more_executors(self):
        return ""

    def new_spare(self):
        return Node(listens(), dict(self.environment))

    def new_agent(self, name, node):
        return Agent(name, node)

    def begin_companion(self):
        pass

    def finish_companion(self):
        pass

    def kill_all(self):
        """The agents end with the node's process, and start again at once. Their commands would end, too."""
        if any("host" in run or "hosts" in run for run in self.get("/executions?status=running")["executions"]):
            raise NothingToDo
        self.node.kill9()
        for name in sorted(self.agents.keys() - self.absent):
            self.agents[name].spawn()

    def start_all(self):
        super().start_all()
        self.await_agents()

    def restore(self, snapshot):
        super().restore(snapshot)
        self.await_agents()

    def await_agents(self):
        for name in sorted(self.agents.keys() - self.absent):
            self.agents[name].await_link()

    def fail_over(self, is_crash):
        self.kill_all()
        self.start_all()


class LawsTest(Laws, unittest.TestCase):
    new_world, seeds, laws = World, 6, Laws.laws - {6, 7, 10}
    more_seeds = (101, 203, 406, 512, 526, 539, 602, 772692174)
    kept_steps = ("handover-during-trigger.json", "replay-behind-held-trigger.json", "replay-for-missed-host.json", "two-rounds-for-one-time.json",
                  "replaced-before-last-host.json", "resume-without-output.json", "approved-on-pinned-node.json",
                  "round-behind-unapproved-resume.json", "small-clock-steps.json", "last-run-before-its-parent.json",
                  "all-nodes-in-a-drain.json", "deadline-of-disabled-step.json", "step-in-excluded-hours.json", "step-after-its-only-hours.json",
                  "only-leaves-no-due-time.json")


if __name__ == "__main__":
    unittest.main()
