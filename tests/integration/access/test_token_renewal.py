# ctest: tier=ci once sanitized
"""A token's warning and its renewal across nodes. tests/world/test_token_renewal.py has the rules."""
import unittest

from support.harness import wait_for
from support.laws.stage import await_feature_level
from support.cases.settings import ClusterCase
from support.cases.sign_in import bearer

TOKEN = {"name": "ci", "role": "editor", "expires_in": "30d"}
DAY = 86400


class Cluster(ClusterCase):
    def skip(self, days):
        self.cluster.clock.set(self.cluster.clock.now() + days * DAY)
        wait_for(lambda: self.cluster.step(5) or "token ci" in self.problems(), "the warning")

    def author(self, node, secret):
        """Returns who has made a change with this secret. These nodes take an invalid secret as no token."""
        node.get("/api/v1/tokens?consistent=true")
        return node.put(f"/api/v1/locks/a{node.status()['applied_index']}", {"capacity": 1}, headers=bearer(secret)).json["updated_by"]

    def test_followers_and_a_new_leader(self):
        self.start()
        for node in self.nodes:
            await_feature_level(node)
        old = self.second.post("/api/v1/tokens", TOKEN).json["token"]
        self.assertEqual(self.author(self.third, old), "ci")
        self.skip(20)
        warning = self.problems()["token ci"]["id"]
        self.lead(self.second)
        self.cluster.step(5)
        self.assertEqual(self.problems()["token ci"]["id"], warning)

        new = self.third.post("/api/v1/tokens/ci/renew", {"overlap": "1d"}).json["token"]
        self.assertEqual({self.author(node, secret) for node in self.nodes for secret in (old, new)}, {"ci"})
        wait_for(lambda: self.cluster.step(5) or "token ci" not in self.problems(), "the warning to end")

        self.skip(32)
        self.assertEqual(self.third.post("/api/v1/tokens", TOKEN).json["version"], 1)
        self.assertEqual({self.author(self.first, secret) for secret in (old, new)}, {None})


if __name__ == "__main__":
    unittest.main()
