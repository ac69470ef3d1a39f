# ctest: tier=ci
"""A job becomes autonomous, or stops being so, while the link of a host is dead. Each due time gets a run or a reason."""
import collections
import os
import random
import unittest

from support.world import Fleet, Node, listens

from support.harness import TestCase, instant, rfc3339

PERIOD = 5
HOSTS = ("web-1", "web-2")


class DeadLink(TestCase):
    def play(self, story, hosts=HOSTS, missed_run_policy="execute_all", **fields):
        """`story`: for some seconds, what happens then to the job or to the last host."""
        with Node(listens()) as node, Fleet(node) as fleet:
            fleet.add(*hosts)
            begun = (node.clock.now() // 60 + 1) * 60
            node.clock.step(begun + 1 - node.clock.now())
            journal = fleet.folder / "done"
            node.create(name="tick", schedule=f"*/{PERIOD} * * * * *", autonomous=True, missed_run_policy=missed_run_policy,
                        placement={"hosts": ["web-*"], "all": True} if len(hosts) > 1 else {"hosts": list(hosts)},
                        command=f'echo "$CHRONOS_NODE_ID $CHRONOS_SCHEDULED_TIME" >>{journal}', **fields)
            for second, event in story:
                node.clock.step(max(0, begun + second - node.clock.now()))
                if event in ("cut", "heal"):
                    getattr(fleet.agents[hosts[-1]], event)()
                else:
                    self.assertEqual(node.patch("/api/v1/jobs/tick", {"autonomous": event == "autonomous"}).status, 200)
            node.clock.step(120)

            done = collections.Counter((line.split()[0], round(instant(line.split()[1]) - begun)) for line in journal.read_text().splitlines())
            self.assertEqual([work for work, count in done.items() if count > 1], [], story)
            undone = {}
            for host in hosts:
                for second in range(PERIOD, round(story[-1][0]) + 30, PERIOD):
                    answer = node.get(f"/api/v1/jobs/tick/explain?at={rfc3339(begun + second)}&host={host}").json["answers"][0]
                    if (host, second) not in done:
                        undone[host, second] = answer
                        self.assertEqual(answer["result"], "skipped", (story, host, second, answer))
                        self.assertNotIn(answer["reason"], (None, "not_reported"), (story, host, second, answer))
                    else:
                        self.assertEqual(answer["result"], "ran", (story, host, second, answer))
            return undone

    def test_a_copy_that_never_arrives(self):
        story = [(17, "assigned"), (21, "cut"), (31, "autonomous"), (52, "assigned"), (65, "autonomous"), (73, "heal")]
        for later in [], [(100, "assigned"), (110, "autonomous")]:
            undone = self.play(story + later, concurrency="allow")
            # A round gives up its wait for a report. The agent dials again after a random delay, so that may hit the next due time too.
            missed = {("web-2", 35): "missed"}
            self.assertIn({work: answer["reason"] for work, answer in undone.items()}, (missed, {**missed, ("web-2", 40): "missed"}))

    def test_seeded_stories(self):
        first = int(os.environ.get("CHRONOS_TEST_SEED", 1))
        for seed in range(first, first + int(os.environ.get("CHRONOS_TEST_SEEDS", 10))):
            choice = random.Random(seed)
            cut = choice.uniform(5, 30)
            edits = sorted(choice.uniform(2, 170) for _ in range(choice.randint(1, 9)))
            story = [(cut, "cut"), (cut + choice.uniform(5, 120), "heal")]
            story += [(second, "autonomous" if i % 2 else "assigned") for i, second in enumerate(edits)]
            with self.subTest(seed=seed):
                self.play(sorted((round(second, 1), event) for second, event in story), HOSTS[:choice.randint(1, 2)],
                          missed_run_policy=choice.choice(["execute_all", "execute_one"]))


if __name__ == "__main__":
    unittest.main()
