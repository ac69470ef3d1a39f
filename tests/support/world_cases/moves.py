"""The part of world/test_moves.py that other tests use too."""

from support.world import START, Fleet, Node, listens

from support.harness import TestCase, instant

EACH_10_S = "*/10 * * * * *"


class MovesCase(TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(listens(), now=START + 1))
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add("db-1", "db-2", "db-3")
        self.notes, self.step = self.fleet.folder / "notes", self.node.clock.step
        self.notes.touch()

    def command(self, word="old", rest="true"):
        return f'echo "$CHRONOS_JOB_NAME {word} $CHRONOS_NODE_ID $CHRONOS_SCHEDULED_TIME" >>{self.notes}; {rest}'

    def job(self, name, host="db-1", rest="true", all=False, **fields):
        return self.fleet.job(name, hosts=host, all=all, command=self.command(rest=rest), **fields)

    def api(self, method, path, body=None):
        answer = self.node.request(method, "/api/v1" + path, body)
        self.assertLess(answer.status, 300, answer)
        return answer.json

    def rows(self, job):
        return [line.split()[1:] for line in self.notes.read_text().splitlines() if line.split()[0] == job]

    def starts(self, job):
        return [(word, machine) for word, machine, _ in self.rows(job)]

    def times(self, job, host=None):
        """The due times that ran, in seconds after the start."""
        return sorted(round(instant(time) - START) for _, machine, time in self.rows(job) if host in (None, machine))

    def stop(self, host, status="away"):
        self.fleet.agents[host].stop()
        self.fleet.await_status(host, status)

    def step_to(self, second):
        self.step(START + second - self.node.clock.now())

    def problems(self):
        return [problem["subject"] for problem in self.api("GET", "/problems")["problems"] if problem["job_id"]]
