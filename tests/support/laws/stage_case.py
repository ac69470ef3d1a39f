"""A test case with a Stage of its own. The test moves the clock and holds commands at gates, so no case depends on speed."""
from support.harness import TestCase, wait_for

from support.laws.health import views_agree
from support.laws.stage import Stage


class StageCase(TestCase):
    new_stage, size, config = Stage, 1, ""

    def setUp(self):
        self.stage = self.new_stage(self.size, config=self.config)
        self.addCleanup(self.stage.close)
        self.api, self.commands, self.inbox = self.stage.api, self.stage.commands, self.stage.inbox
        self.stage.start()
        self.seen = 0

    def job(self, name, *parents, **fields):
        when = {"depends_on": list(parents)} if parents else {"schedule": "@manually"}
        return self.api("POST", "/jobs", {"name": name, "command": self.commands.command(name), **when, **fields})

    def then(self, method, path, body=None):
        answer = self.api(method, path, body)
        self.stage.quiet()
        return answer

    def trigger(self, name, **body):
        return self.then("POST", f"/jobs/{name}/trigger", body or None)

    def fail_once(self, name):
        self.commands.set_fault(name)
        run = self.trigger(name)
        self.commands.set_fault(name, None)
        return run

    def go_to(self, time):
        self.stage.clock.move_to(time)
        self.stage.quiet()

    def release(self, name):
        self.commands.release(name)
        self.stage.quiet()

    def started(self):
        """The jobs whose commands have started since the last call, in order."""
        keys = [attempt.key for attempt in self.commands.attempts()]
        new, self.seen = keys[self.seen:], len(keys)
        return new

    def newest(self, name):
        return self.stage.runs_of(name)[-1]

    def ends(self, name):
        return [(run["status"], run["reason"]) for run in self.stage.runs_of(name)]

    def assert_parents(self, name, *parents):
        run = self.newest(name)
        self.assertEqual((run["status"], sorted(run["parents"])), ("success", sorted(parent["id"] for parent in parents)))

    def health(self, name):
        return self.stage.get(f"/jobs/{name}")["health"]

    def expect(self, name, state):
        """Waits until the job has this health in all views, and returns it."""
        def differences():
            states = {job["name"]: job["health"]["state"] for job in self.stage.documents()}
            return list(views_agree(self.stage, states)) if states[name] == state else [self.health(name)]
        self.eventually(differences, [])
        health = self.health(name)
        self.assertEqual(bool(health["reason"]), state != "ok", health)
        return health

    def eventually(self, read, expected):
        try:
            wait_for(lambda: read() == expected, expected)
        except AssertionError:
            self.assertEqual(read(), expected)
            raise
