"""The part of integration/storage/test_restored.py that other tests use too."""

from support.harness import instant, rfc3339

from support.laws.stage_case import StageCase


class RestoreCase(StageCase):
    def restore(self, snapshot, time, *options):
        self.stage.kill_all()
        self.stage.clock.move_to(time)
        self.start_from(snapshot, *options)
        self.stage.quiet()

    def start_from(self, snapshot, *options):
        node = self.stage.node
        node.arguments = ["--restore-snapshot", str(snapshot), *options]
        node.start()
        node.arguments = []

    def missed(self, name):
        ranges = self.stage.get(f"/jobs/{name}/missed")["missed"]
        return sorted((instant(one["first"]), one["count"], one["reason"]) for one in ranges)

    def explain(self, name, time):
        (answer,) = self.stage.get(f"/jobs/{name}/explain?at={rfc3339(time)}")["answers"]
        return answer

    def health(self, name):
        return self.stage.get(f"/jobs/{name}")["health"]["state"]
