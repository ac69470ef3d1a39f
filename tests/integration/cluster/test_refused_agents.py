# ctest: tier=long part=release once release builds timeout=900
"""A real agent of 0.7.0 is refused, loses nothing, and reports its runs after its upgrade. It has no stepped clock, so its lines wait for real minutes."""
import time
import unittest

from support.agents import PROGRAM
from support.cases.upgrade_agents import EACH_SECOND, MINUTE_S, AgentsOfRelease
from support.harness import instant, wait_for
from support.releases import NEW, RELEASE_0_7

REASON = "has version 0.7.0, but the cluster needs 0.8.0 or later"


class RefusedAgents(AgentsOfRelease):
    release = RELEASE_0_7

    def successes(self, job):
        return {instant(run["scheduled_time"]) for run in self.api("GET", f"jobs/{job}/executions?status=success&limit=1000")["executions"]}

    def test_its_jobs_run_meanwhile(self):
        agent = self.fleet.agents["web-1"]
        (self.fleet.folder / "notes").touch()
        line = self.adopt("web-1", "rsync")
        self.api("POST", "jobs", {"name": "poll", "command": self.note("own"), "autonomous": True, "placement": {"hosts": ["web-1"]},
                                  **EACH_SECOND, "schedule": "*/5 * * * * *"})
        self.runs_on("poll", "own", "web-1")
        crontab = agent.tab.read_text()

        self.assertEqual(self.node.stop(), 0)
        self.node.program = NEW
        self.node.start()
        wait_for(lambda: REASON in agent.call("status").stdout, "the refusal")
        self.assertIn(REASON + "; upgrade chronos-agent on this host", agent.log())
        self.assertRegex(self.node.log(), f"agent refused.*web-[12].*{REASON}")
        wait_for(lambda: any(REASON in problem["cause"] for problem in self.api("GET", "problems")["problems"]), "the problem", MINUTE_S)

        self.assertEqual(agent.stop(), 0)  # it also starts without the cluster
        agent.spawn()
        refused = time.time()
        self.runs_on("poll", "own", "web-1")
        wait_for(lambda: any(due > refused for _, due, _ in self.starts("rsync")), "a run of the line", MINUTE_S)
        self.assertEqual(agent.tab.read_text(), crontab)
        self.assertFalse([due for due in self.successes("poll") | self.successes(line) if due > refused])

        for one in self.fleet.agents.values():
            self.assertEqual(one.stop(), 0)
            one.program = PROGRAM
            one.start()
        polls = [due for _, _, due in self.notes("poll")]
        self.assertEqual(sorted(polls), [min(polls) + 5 * number for number in range(len(polls))])
        minutes = {due for _, due, _ in self.starts("rsync")}
        wait_for(lambda: self.successes("poll") >= set(polls) and self.successes(line) >= minutes, "the results")
        self.lines_run({"rsync": line})


if __name__ == "__main__":
    unittest.main()
