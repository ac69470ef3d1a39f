# ctest: tier=ci
"""Defaults that follow other fields: in a new job, after a patch, in a file, and in the export of a release that did not have them."""
import json
import unittest

from support.world import CtlCase

FORM, TEXT = "application/x-www-form-urlencoded", "text/plain; charset=utf-8"
COMMAND = {"schedule": "@hourly", "command": "true"}
WEBHOOK = {"schedule": "@hourly", "webhook": "http://127.0.0.1:9/"}
ON_ALL = {**COMMAND, "placement": {"hosts": ["web-*"], "all": True}}
PING = {"schedule": "@daily", "ping": {"grace": "5m"}}
BACKOFF = {"max_attempts": 5, "initial_interval": "5m"}
EXPORTED = {"dst_gap": "fire", "day_match": "any", "catchup_limit": 100, "max_concurrent": 1000, "concurrency": "forbid", "timeout": "1h", "on_node_loss": "retry"}

# name: the job, the fields that it gains, the field that follows, its value, and its value in an export of 0.9.0
FOLLOWERS = {
    "hook": (COMMAND, {"hook": True}, "hook/in_order", True, None),
    "form": (WEBHOOK, {"body": "task=clean&days=30"}, "config/headers/Content-Type", FORM, TEXT),
    "pace": (ON_ALL, {"rollout": {"reboots": True}}, "rollout/at_once", 1, "100%"),
    "stop": (ON_ALL, {"rollout": {"reboots": True, "at_once": 2}}, "rollout/stop_after", 1, "100%"),
    "counts": (COMMAND, {"every_run_counts": True}, "concurrency", "queue_all", "forbid"),
    "grace": (PING, {"ping": {"grace": "6h"}}, "timeout", "6h", "1h"),
    "covers": ({**COMMAND, "concurrency": "allow"}, {"concurrency": "queue"}, "concurrency_covers", "round", "run"),
}


def at(job, path):
    for name in path.split("/"):
        job = (job or {}).get(name)
    return job


class Implied(CtlCase):
    def patch(self, name, **fields):
        response = self.node.patch(f"/api/v1/jobs/{name}", fields)
        self.assertEqual(response.status, 200, response.body)
        return response.json

    def apply(self, name, text):
        self.ctl("job", "apply", "-f", self.file(f"{name}.yaml", text))
        return self.node.get(f"/api/v1/jobs/{name}").json

    def short_file(self, name):
        return self.node.get(f"/api/v1/jobs/{name}/file").json["short_yaml"]

    def test_a_new_job_and_a_patch_get_the_value(self):
        for name, (job, gained, path, value, _) in FOLLOWERS.items():
            with self.subTest(name):
                self.assertEqual(at(self.node.create(name=name, **{**job, **gained}), path), value)
                self.assertEqual(at(self.apply(name, self.short_file(name)), path), value)
                self.node.create(name=f"{name}-later", **job)
                self.assertEqual(at(self.patch(f"{name}-later", **gained), path), value)

    def test_an_old_export_keeps_its_meaning(self):
        for name, (job, gained, path, _, earlier) in FOLLOWERS.items():
            with self.subTest(name):
                export = json.dumps({"name": name, **EXPORTED, **job, **gained})
                for _ in range(2):
                    self.assertEqual(at(self.apply(name, export), path), earlier)
                self.assertEqual(at(self.patch(name, description="edited"), path), earlier)
                self.assertEqual(at(self.apply(name, self.short_file(name)), path), earlier)

    def test_a_given_value_wins(self):
        self.node.create(name="counts", **COMMAND)
        self.assertEqual(self.patch("counts", every_run_counts=True, concurrency="forbid")["concurrency"], "forbid")
        self.assertEqual(self.node.create(name="grace", **{**PING, "ping": {"grace": "6h"}}, timeout="10m")["timeout"], "10m")
        self.assertEqual(self.patch("grace", ping={"grace": "7h"})["timeout"], "10m")
        self.assertEqual(self.node.create(name="typed", **WEBHOOK, body="a=1", headers={"content-type": "text/csv"})["config"]["headers"], {"content-type": "text/csv"})

    def test_only_a_form_gets_the_type_of_a_form(self):
        bodies = {"text={{ .JobName }}&at=1": FORM, "q=a b": FORM, "level=info msg=done": None, "cpu,host=a load=1": None, '{"a": "b=c"}': None, "done": None,
                  "YWJjZA==": None, "YWJjZGU=": None, "day=": FORM, "data=YWJjZA==": FORM,
                  'msg="it is done"': None, 'payload={"text":"done"}': FORM, 'q="a b"&page=2': FORM}
        for i, (body, wanted) in enumerate(bodies.items()):
            self.assertEqual(at(self.node.create(name=f"body-{i}", **WEBHOOK, body=body), "config/headers/Content-Type"), wanted, body)
        self.assertNotIn("headers", self.patch("body-0", body='{"a": 1}')["config"])

    def test_the_longest_retry_delay_follows_a_given_multiplier(self):
        def longest(job):
            return job["retry_policy"]["max_interval"]

        self.assertEqual(longest(self.node.create(name="grows", **COMMAND, retry_policy={**BACKOFF, "multiplier": 2})), "40m")
        self.assertEqual(longest(self.patch("grows", retry_policy={"max_attempts": 4})), "20m")
        self.assertEqual(longest(self.node.create(name="steady", **COMMAND, retry_policy=BACKOFF)), "5m")
        self.assertEqual(longest(self.patch("steady", retry_policy={"initial_interval": "10m"})), "10m")
        self.assertEqual(longest(self.patch("steady", retry_policy={"multiplier": 2})), "1h20m")
        self.assertEqual(longest(self.node.create(name="quick", **COMMAND, retry_policy={"max_attempts": 20, "multiplier": 2})), "1m")
        self.node.create(name="capped", **COMMAND, retry_policy={"max_attempts": 5, "initial_interval": "1m", "max_interval": "1m", "multiplier": 3})
        self.assertEqual(longest(self.apply("capped", self.short_file("capped"))), "1m")


if __name__ == "__main__":
    unittest.main()
