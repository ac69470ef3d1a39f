"""A node and two hosts, for tests of calendars. The commands note when they start."""
from support.world import START, Fleet, Node, listens

from support.harness import TestCase, instant, rfc3339
from support.laws.inbox import Inbox

HOSTS = ("db-1", "db-2")
PLACES = {"node": {}, "all-nodes": {"placement": "all"}, "one-host": {"placement": {"hosts": ["db-1"]}}, "any-host": {"placement": {"hosts": ["db-*"]}},
          "all-hosts": {"placement": {"hosts": ["db-1*"], "all": True}}, "autonomous": {"placement": {"hosts": ["db-1"]}, "autonomous": True}}
WEEKEND = [{"days": "SAT,SUN", "from": "00:00", "to": "24:00"}]


class CalendarCase(TestCase):
    now, config = START + 1, ""

    def setUp(self):
        self.node = self.enterContext(Node(listens() + self.config, now=self.now))
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add(*HOSTS)
        self.inbox = self.enterContext(Inbox())
        self.api("PUT", "/notifiers/chat", self.inbox.notifier("chat", on=["failed", "missed", "running_too_long", "recovered"]))
        self.notes, self.broken = self.fleet.folder / "notes", self.fleet.folder / "broken"
        self.notes.touch()

    def api(self, method, path, body=None):
        answer = self.node.request(method, "/api/v1" + path, body)
        self.assertLess(answer.status, 300, answer)
        return answer.json

    def job(self, name, rest="", **fields):
        """Its command fails while the file `broken` exists."""
        command = f'echo "$CHRONOS_JOB_NAME $CHRONOS_SCHEDULED_TIME ${{CHRONOS_PREVIOUS_DATE:-none}} $CHRONOS_ORIGINAL_DATE" >>{self.notes}; {rest or f"test ! -e {self.broken}"}'
        return self.node.create(name=name, command=command, preflight=False, **fields)

    def starts(self, name):
        """The due time of each attempt."""
        return [line.split()[1] for line in self.notes.read_text().splitlines() if line.split()[0] == name]

    def periods(self, name):
        """The previous and the original date of each attempt."""
        return [tuple(line.split()[2:]) for line in self.notes.read_text().splitlines() if line.split()[0] == name]

    def seconds(self, name):
        return [round(instant(time) - START) for time in self.starts(name)]

    def hours(self, *spans, name="office"):
        """In seconds after the start."""
        self.api("PUT", f"/calendars/{name}", {"periods": [{"from": rfc3339(START + begin), "to": rfc3339(START + end)} for begin, end in spans]})

    def step_to(self, second):
        self.node.clock.step(START + second - self.node.clock.now())

    def stop_all(self):
        for agent in self.fleet.agents.values():
            agent.stop()
        self.node.stop()

    def start_all(self):
        self.node.start()
        for agent in self.fleet.agents.values():
            agent.start()

    def results(self, name):
        return [(run["status"], run["reason"]) for run in reversed(self.node.executions(name))]

    def events(self, name):
        return [notice.event for notice in self.inbox.accepted if notice.job == name]

    def problems(self, name=None):
        return [one for one in self.api("GET", "/problems")["problems"] if one["job_id"] and name in (None, one["job_name"])]

    def explain(self, name, time):
        return self.api("GET", f"/jobs/{name}/explain?at={time}")["answers"][0]
