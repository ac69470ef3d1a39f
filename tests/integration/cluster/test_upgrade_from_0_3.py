# ctest: tier=long part=release once release builds timeout=1200
"""The tests of rolling upgrades with nodes and agents of 0.3.0, and the features that this version lacks."""
import unittest

from support.cases import upgrade
from support.cases import upgrade_agents
from support.agents import PROGRAM
from support.harness import Receiver
from support.releases import RELEASE_0_3


class UnderLoad(upgrade.UnderLoad):
    release = RELEASE_0_3


class WithAlerts(upgrade.WithAlerts):
    """Each row of health becomes a problem."""
    release = RELEASE_0_3
    PROBLEMS = {**upgrade.WithAlerts.PROBLEMS, "blocked": "blocked"}
    NEW_FIELDS = ({"depends_on": [{"job": "failing", "on": "always"}]}, {"depends_on": [{"job": "failing", "on": "not_failed"}]},
                  {"schedule": "@manually", "outputs": ["a?"]}, {"schedule": "@after 1h"},
                  {"depends_on": ["failing"], "outputs": ["a"], "env": {"A": "${output:failing.a:-b}"}})

    def refuses_new_features(self, node):
        self.problem(self.dismiss("hopeless"), 409, "CONFLICT", "feature level 4")
        super().refuses_new_features(node)


class WithAgents(upgrade.WithAgents):
    release = RELEASE_0_3


class OldAgents(upgrade_agents.OldAgents):
    release = RELEASE_0_3
    MASKS = {"rsync": "-u backup:${cron:1} --password=${cron:2}", "curl": "-su ann:first --password=${cron:1}", "influx": "-t token --password=${cron:1}"}

    def test_a_webhook_of_a_team_still_runs_and_saving_it_warns(self):
        self.restart_node()
        hook = self.enterContext(Receiver(lambda path, nth: (200, {}, b"")))
        self.api("PUT", "teams/web", {"user": "nobody"})
        job = {"executor": "http", "config": {"url": hook.url}, "placement": {"hosts": ["web-1"]}, "retry_policy": {"max_attempts": 1}}
        saved = self.api("POST", "jobs", {**job, "name": "asked", "schedule": "@manually", "tags": {"team": "web"}})
        self.assertIn("the agent of web-1 is too old", str(saved["warnings"]))
        self.assertEqual(self.node.ended(self.node.trigger("asked")["id"])["status"], "success")

    def test_saving_a_job_with_a_unit_warns(self):
        self.restart_node()
        job = {"name": "unit", "schedule": "@manually", "executor": "systemd", "config": {"unit": "a.service"}, "placement": {"hosts": ["web-*"], "all": True}}
        self.assertIn("too old for units", str(self.api("POST", "jobs", job)["warnings"]))
        run = self.node.ended(self.node.trigger("unit")["id"])
        self.assertIn('does not allow the executor "systemd"', self.api("GET", f"runs/{run['id']}/hosts")["hosts"][0]["error"])

    def test_the_new_program_finds_a_mistake_that_an_old_agent_only_logs(self):
        """The package then keeps the old agent."""
        agent = self.fleet.agents["web-1"]
        agent.program = PROGRAM
        self.assertEqual(agent.call("reload").returncode, 0)
        (agent.data_dir / "agent.yaml").write_text("users: [")
        self.assertEqual((agent.call("reload").returncode, agent.status()["state"]), (78, "connected"))


if __name__ == "__main__":
    unittest.main()
