# ctest: tier=ci
"""A token with a scope retries its own steps in a round that it shares, and learns nothing about the others."""
import json
import re
import unittest

from support import world  # noqa: F401

from support.harness import wait_for
from support.world_cases.retry import RetryCase

OWN, OTHER = {"team": "sales"}, {"team": "warehouse"}


class ScopedRetry(RetryCase):
    def setUp(self):
        super().setUp()
        token = self.node.post("/api/v1/tokens", {"name": "sales", "role": "editor", "tags": OWN}).json["token"]
        self.headers = {"Authorization": f"Bearer {token}"}

    def step(self, name, *parents, **fields):
        start = {"depends_on": list(parents)} if parents else {"schedule": "@manually"}
        self.node.create(**{"name": name, "tags": OTHER if name.startswith("hidden") else OWN, "command": self.command(name), **start, **fields})

    def ask(self, path, status, body=None):
        """Checks that the response names no job and no round that the token cannot read."""
        answer = self.node.post(f"/api/v1/{path}", body, headers=self.headers)
        text = json.dumps(answer.json)
        self.assertEqual(answer.status, status, text)
        self.assertNotIn("hidden-", text)
        for found in re.findall(r"exec_\w+", answer.json.get("detail", "")):
            self.assertEqual(self.node.get(f"/api/v1/rounds/{found}", headers=self.headers).status, 200, text)

    def settle(self, round_id):
        wait_for(lambda: self.node.get(f"/api/v1/rounds/{round_id}").json["status"] not in ("running", "pending"), "the round to end")

    def run_round(self, first):
        round_id = self.node.trigger(first)["id"]
        self.settle(round_id)
        self.did()
        return round_id

    def test_each_route_repeats_only_the_own_steps(self):
        self.step("hidden-stock")
        self.step("hidden-audit", "hidden-stock")
        self.step("forecast", "hidden-stock")
        self.step("cleanup", {"job": "forecast", "on": "always"})
        self.fail_for("forecast", "hidden-audit")
        first = self.run_round("hidden-stock")
        for path, status in (("jobs/forecast/retry", 200), (f"rounds/{first}/retry", 200), (f"rounds/{first}/resume", 202)):
            self.ask(f"{path}?dry_run=true", 200)
            self.ask(path, status)
            self.settle(first)
            self.assertEqual(self.did(), ["cleanup", "forecast"], path)
        self.ask(f"rounds/{first}/cancel", 403)

    def test_work_that_needs_another_team_is_refused(self):
        self.step("hidden-stock", params={"day": "mon"})
        self.step("forecast", "hidden-stock", params={"day": "mon"})
        self.fail_for("hidden-stock")
        first = self.run_round("hidden-stock")
        self.ask("jobs/forecast/retry", 403)
        self.ask(f"rounds/{first}/resume", 403, {"from": ["forecast"]})

        self.fail_for("forecast")
        second = self.run_round("hidden-stock")
        self.ask(f"rounds/{second}/retry", 403, {"params": {"day": "tue"}, "comment": "the value is for the whole round"})
        self.step("hidden-report", "forecast")
        self.ask(f"rounds/{second}/retry", 403)
        self.assertEqual(self.did(), [])

    def fan_out(self):
        self.step("hidden-staff", outputs=["list"], command='echo list=ida >>"$CHRONOS_OUTPUTS"')
        self.step("hidden-review", "hidden-staff", params=["person"], each="${output:hidden-staff.list}")
        self.step("letter", "hidden-review")
        self.fail_for("letter")
        return self.run_round("hidden-staff")

    def test_a_step_of_an_item(self):
        first = self.fan_out()
        for path in "jobs/letter/retry", f"rounds/{first}/retry":
            self.ask(path, 200)
            self.settle(first)
            self.assertEqual(self.did(), ["letter"], path)

        self.step("hidden-total", "letter", gather=True)
        self.ask("jobs/letter/retry", 403)

    def test_the_item_of_a_new_list_is_not_named(self):
        first = self.fan_out()
        old_item = self.node.get("/api/v1/jobs/letter/executions").json["executions"][0]["id"]
        self.node.patch("/api/v1/jobs/hidden-review", {"approval": {"role": "administrator"}})
        self.assertEqual(self.node.post(f"/api/v1/rounds/{first}/resume", {"from": ["hidden-staff"]}).status, 202)
        wait_for(lambda: self.node.get("/api/v1/approvals").json["approvals"], "the new item")
        self.ask("jobs/letter/retry", 409)
        self.ask(f"rounds/{old_item}/resume", 409)


if __name__ == "__main__":
    unittest.main()
