"""The part of world/test_problems.py that other tests use too."""
import json
import tempfile
import unittest
from pathlib import Path

from support.world import Node, listens

from support.harness import Receiver

MINUTE_S, HOUR_S, DAY_S = 60, 3600, 86400
ONCE = {"max_attempts": 1}


class Case(unittest.TestCase):
    """The command of a job fails while a file exists whose name is in `fails`: the job, a value of `who`, a host, or a date."""

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.node = self.enterContext(Node(listens()))
        self.hook = self.enterContext(Receiver(lambda path, nth: (200, {}, b"")))
        self.notifier("chat")

    def api(self, method, path, body=None, status=None):
        answer = self.node.request(method, "/api/v1" + path, body)
        self.assertTrue(answer.status == status if status else answer.status < 300, answer)
        return answer.json

    def notifier(self, name, **fields):
        self.api("PUT", f"/notifiers/{name}", {"webhook": {"url": f"{self.hook.url}/{name}"}, "group_wait": "0s", **fields})

    def job(self, name, before="", **fields):
        names = f'{name} "w${{CHRONOS_PARAM_WHO:-}}" "$CHRONOS_NODE_ID" "${{CHRONOS_SCHEDULED_TIME%T*}}"'
        command = f'{before} cd {self.folder}; for f in {names}; do if [ -e "$f" ]; then echo "broken $f"; exit 3; fi; done'
        defaults = {"retry_policy": ONCE} | ({} if "depends_on" in fields else {"schedule": "@manually"})
        self.node.create(name=name, command=command, **defaults | fields)

    def fails(self, *names):
        for file in self.folder.iterdir():
            file.unlink()
        for name in names:
            (self.folder / name).touch()

    def trigger(self, name, **params):
        run = self.api("POST", f"/jobs/{name}/trigger", {"params": params})
        self.node.clock.step(1)
        return run["id"]

    def problems(self, *members):
        found = self.api("GET", "/problems?limit=1000")["problems"]
        self.assertEqual(self.api("GET", "/attention")["counts"]["problems"], len(found))
        return [tuple(problem[member] for member in members) if members else problem for problem in found]

    def health(self, name):
        return self.api("GET", f"/jobs/{name}")["health"]["state"]

    def events(self, notifier="chat"):
        self.node.clock.step(1)
        return [event for _, path, _, body in self.hook.received if path == f"/{notifier}" for event in json.loads(body)["events"]]

    def told(self, notifier="chat"):
        return [f"{event['event']} {event.get('about', '')}".strip() for event in self.events(notifier)]

    def dismiss(self, problem):
        return self.api("POST", f"/problems/{problem['id']}/dismiss", {"comment": "known"})
