"""The part of world/test_forecast.py that other tests use too."""

from support.world import CtlCase, Node, listens


MINUTE, HOUR, DAY = 60, 3600, 86400
ROOT_TOKEN = "chr_" + "1" * 60


class ForecastCase(CtlCase):
    def new_node(self):
        return Node(listens()).require_token(ROOT_TOKEN)

    def done(self, answer):
        self.assertLess(answer.status, 300, answer)
        return answer.json

    def create(self, minutes=None, **jobs):
        """Those in `minutes` run once before they get their fields, so that they have this usual duration."""
        minutes = minutes or {}
        for name in jobs:
            self.node.create(name=name, schedule="@manually", command=f"sleep {minutes.get(name, 0) * MINUTE}")
        for name in minutes:
            self.node.trigger(name)
        self.node.clock.step(max(minutes.values(), default=0) * MINUTE + 1)
        for name, fields in jobs.items():
            self.done(self.node.patch(f"/api/v1/jobs/{name}", fields))

    def token(self, role="viewer", **scope):
        return {"Authorization": "Bearer " + self.done(self.node.post("/api/v1/tokens", {"name": "scoped", "role": role, **scope}))["token"]}
