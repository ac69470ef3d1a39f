# ctest: tier=ci once release builds timeout=900
"""An agent of 0.8.0 gets no autonomous job whose due times it cannot compute, and the job names the upgrade."""
import unittest

from support.agents import PROGRAM, Agent, token
from support.harness import Node, TestCase, wait_for
from support.laws.stage import await_feature_level
from support.members import free_port
from support.releases import RELEASE_0_8, programs_of

JOBS = {"moved": {"schedule": "0 7 1 * *", "exclude": ["closed"], "on_excluded": "next"},
        "local": {"schedule": "R/2027-03-15T18:00/P2W"},
        "counted": {"schedule": "0 7 4B * *"},
        "offset": {"schedule": "R/2027-03-15T18:00:00Z/P2W"}}


class OldAgent(TestCase):
    def test_before_and_after_its_upgrade(self):
        node = self.enterContext(Node(f'agents: {{address: "127.0.0.1:{free_port("127.0.0.1")}"}}\n'))
        await_feature_level(node)
        agent = self.enterContext(Agent("old", program=programs_of(RELEASE_0_8)[1]).join(token(node)))
        node.put("/api/v1/calendars/closed", {"days": ["01-01"]})
        for name, fields in JOBS.items():
            answer = node.post("/api/v1/jobs", {"name": name, "command": "true", "autonomous": True, "placement": {"hosts": ["old"]}, **fields})
            self.assertEqual("upgrade that agent" in str(answer.json.get("warnings")), name != "offset", answer)

        def states():
            copies = {name: node.get(f"/api/v1/jobs/{name}/hosts").json["copies"] for name in JOBS}
            return {name: (copy["stage"], "upgrade it" in str(copy)) for name in JOBS for copy in copies[name]}

        refused = {"moved": ("failed", True), "local": ("failed", True), "counted": ("failed", True), "offset": ("active", False)}
        wait_for(lambda: states() == refused, "the copies to be refused")

        agent.stop()
        agent.program = PROGRAM
        agent.start()
        wait_for(lambda: states() == dict.fromkeys(JOBS, ("active", False)), "the new agent to have the jobs")


if __name__ == "__main__":
    unittest.main()
