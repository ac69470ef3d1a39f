"""The part of world/test_on_call.py that other tests use too."""
import json

from support.world import CtlCase

from support.world_cases import problems
from support.harness import rfc3339
from support.world_cases.problems import HOUR_S, MINUTE_S

EACH_MINUTE = "* * * * *"


class Case(problems.Case, CtlCase):
    def minutes(self, count=1):
        self.node.clock.step(count * MINUTE_S - self.node.clock.now() % MINUTE_S + 5)

    def messages(self, notifier="chat"):
        self.node.clock.step(1)
        return [json.loads(body) for _, path, _, body in self.hook.received if path == f"/{notifier}"]

    def mute(self, seconds=HOUR_S, status=201, **target):
        return self.api("POST", "/mutes", {"until": rfc3339(self.node.clock.now() + seconds), "comment": "known", **target}, status)

    def broken(self, *names, **fields):
        self.fails(*names, *(file.name for file in self.folder.iterdir()))
        for name in names:
            self.job(name, **fields)
            self.trigger(name)

    def restart(self):
        self.node.stop()
        self.node.start()
