# ctest: tier=main
"""Random changes to the crontabs, links and settings of hosts that replace cron. A model of the files says what the cluster must show.

CHRONOS_TEST_SEED is the first seed, and CHRONOS_TEST_SEEDS their number. A failure prints its story."""
import os
import random
import unittest

from support.world_cases.watched import EACH_MINUTE, Lines

from support.harness import instant

FIRST, SEEDS = int(os.environ.get("CHRONOS_TEST_SEED", "1")), int(os.environ.get("CHRONOS_TEST_SEEDS", "2"))
HOSTS, COMMANDS, STEPS = ("web-1", "web-2", "web-3"), ("/opt/a", "/opt/b", "/opt/c"), 12


class Story(Lines):
    def __init__(self, seed):
        super().__init__()
        self.random, self.story = random.Random(seed), []
        self.codes = {}  # (host, command): the exit code of each line in the files
        self.ran = {}  # (command, due time, host): its exit code
        self.away, self.with_cron, self.tags = set(), set(), {}

    def order(self, line, host):
        self.story.append(f"{host}: {line}")
        self.swarm.order(line, host)

    def act(self):
        host, command, action = self.random.choice(HOSTS), self.random.choice(COMMANDS), self.random.randrange(10)
        if action < 3 and (host, command) not in self.codes:
            self.order(f"line {self.random.choice(['new', 'old'])};root;{EACH_MINUTE};{command}", host)
            self.codes[host, command] = 0
        elif action == 3 and host not in self.away and self.codes.pop((host, command), None) is not None:
            self.order(f"gone {self.random.choice(['deleted', 'replaced'])};{command}", host)
        elif action < 6 and (host, command) in self.codes and host not in self.away:
            self.codes[host, command] = self.random.choice([0, 1, 1])
            self.order(f"result {self.codes[host, command]};;{command}", host)
        elif action == 6:
            self.away ^= {host}
            self.order("away" if host in self.away else "back", host)
        elif action == 7 and host not in self.away:
            self.with_cron ^= {host}
            self.order("cron real" if host in self.with_cron else "cron agent", host)
        elif action == 8:
            for job in (job for job in self.jobs() if job["config"]["command"] == command):
                self.tags[command] = {"step": str(len(self.story))}
                self.story.append(f"tag {command}")
                self.api("PATCH", f"/jobs/{job['name']}", {"tags": self.tags[command]})
        elif action == 9 and self.random.randrange(3) == 0:
            self.story.append("restart")
            self.node.stop()
            self.node.start()
            self.node.clock.step(5)

    def minute(self):
        self.minutes()
        self.story.append("a minute")
        due = int(self.node.clock.now()) // 60
        self.ran |= {(command, due, host): code for (host, command), code in self.codes.items() if host not in self.with_cron}

    def tell(self):
        for _ in range(STEPS):
            for _ in range(4):
                self.act()
            self.minute()
            self.assertLessEqual({kind for kind, in self.problems("kind")}, {"work", "hosts_lost"})
        for host in sorted(self.away):
            self.order("back", host)
        for host in sorted(self.with_cron):
            self.order("cron agent", host)
        self.away, self.with_cron = set(), set()
        self.node.clock.step(3)
        self.minute()
        self.node.clock.step(40)
        self.check()

    def check(self):
        jobs = {job["config"]["command"]: job for job in self.jobs()}
        self.assertEqual({command for command, job in jobs.items() if job["enabled"]}, {command for _, command in self.codes})
        self.assertEqual({command: job["tags"] for command, job in jobs.items() if job["tags"]}, self.tags)
        self.assertEqual({(host, command): status for command, hosts, status in self.groups() for host in hosts},
                         {line: "failed" if code else "success" for line, code in self.codes.items()})
        failing = {command for (_, command), code in self.codes.items() if code}
        self.assertEqual({command for command, job in jobs.items() if self.health(job["name"]) == "failing"}, failing)
        self.assertEqual(self.problems("kind"), [("work",)] * len(failing))
        self.assertNotIn("held", self.told())
        shown = {(command, int(instant(run["scheduled_time"])) // 60, one["host"]): one["status"]
                 for command, job in jobs.items() for run in self.node.executions(job["name"])
                 for one in self.api("GET", f"/executions/{run['id']}/hosts")["hosts"] if one["status"] != "skipped"}
        self.assertEqual(shown, {key: "failed" if code else "success" for key, code in self.ran.items()})
        last = {event["alert_key"]: event["event"] for event in self.events() if event["event"] in ("failed", "missed", "held", "recovered")}
        self.assertEqual(sum(event != "recovered" for event in last.values()), len(self.problems()), last)
        self.check_store()


class Law(unittest.TestCase):
    def test_the_cluster_shows_what_the_files_say(self):
        for seed in range(FIRST, FIRST + SEEDS):
            story = Story(seed)
            try:
                story.setUp()
                story.tell()
            except AssertionError as error:
                raise AssertionError(f"seed {seed}:\n" + "\n".join(story.story)) from error
            finally:
                story.doCleanups()


if __name__ == "__main__":
    unittest.main()
