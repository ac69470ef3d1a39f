# ctest: tier=ci
"""What each route that changes something must do. The OpenAPI document has each row of the route table, so a new route fails here until
it has a sample or a reason."""
import json
import re
import unittest

from support.world import Fleet, Node, listens

from support.harness import Receiver, TestCase, wait_for
from support.cases.sign_in import user_line
from support.world_cases.routes import JOB, PASSWORD, ROOT_TOKEN, changing_routes
from support.world_cases.routes import Samples  # noqa: F401 (these cases run here)


PINGS = [f"{method} /ping/{{key}}{result}" for method in ("POST", "PUT") for result in ("", "/{result}")]
# Without the request driver: no key, and no declared audit action.
OWN_HANDLER = {
    **dict.fromkeys(PINGS, "a report of a run, in the format of other services; its `rid` finds the run"),
    "POST /hook/{key}": "it becomes a request for a call, with the delivery id as the key",
    "POST /schedules/validate": "it changes nothing",
    "POST /jobs:format": "it changes nothing",
    "POST /files:read": "it changes nothing",
    "POST /lines:read": "it changes nothing",
    "POST /crontabs:convert": "it changes nothing",
    "POST /jobs:import": "each line is a request of its own, with its own audit entry",
    "POST /plans": "it changes nothing",
    "POST /plans:apply": "each change is a request of its own; a repetition changes nothing",
    "POST /host-jobs/import": "it fetches the job from the host, and then sends a request of its own",
    "POST /session": "nobody has signed in yet, so a key has no owner",
    "PATCH /session": "a repetition chooses the same grant",
    "DELETE /session": "the session ends, so a repetition is 401",
}
# Apply stores a key with the change, and these changes are no commands of the log.
WITHOUT_KEY = {
    "POST /node/join": "it replaces the log of this node",
    "POST /cluster/join": "it changes the members of Raft",
    "DELETE /cluster/nodes/{node}": "it changes the members of Raft",
    "POST /cluster/transfer-leadership": "it starts an election",
    "POST /cluster/snapshots": "it writes a file of this node",
    "POST /cluster/snapshot": "it writes a file of this node",
    "POST /jobs:check": "its result is not stored",
    "POST /executors/{executor}/test": "its result is not stored",
}
ANY_FIELD = {
    **dict.fromkeys(PINGS, "the body is the output of the run"),
    "POST /hook/{key}": "the body is the event of another service",
    "POST /jobs:format": "an editor shows a draft with its mistakes",
    "POST /jobs:import": "each line has its own result",
    "DELETE /session": "signing out must always work",
}
# The world cannot prepare these, so another test repeats their key.
REPEATED_ELSEWHERE = {
    "POST /cron/adopt": "it needs crontabs: integration/cron/test_cron_fleet.py",
    "POST /host-jobs/drop": "it needs an agent that invents a job: integration/hosts/test_hub_copies.py",
    "POST /executors/{executor}/release": "it needs a plugin that has crashed: unit/api/request/test_idempotency.c",
    "DELETE /cluster/settings/{node}": "it needs a former machine: integration/cluster/test_settings.py",
}

# These come last, because a node with links ticks, which makes simulated time slow.
OPENS_LINKS = ("POST /node-tokens", "DELETE /node-tokens/{node_token}", "POST /cluster/nodes/{node}/rotate-key")


def new_node(**environment):
    node = Node(listens(), environment).require_token(ROOT_TOKEN)
    node.config = re.sub(r"auth: \{(.*)\}\n", r"auth:\n  \1\n  users:\n", node.config) + user_line("ana", PASSWORD, "viewer")
    return node


def takes_key(operation):
    return any(one.get("$ref", "").endswith("/Idempotency-Key") for one in operation["parameters"])


def newest_audit_entry(node):
    return node.get("/api/v1/audit?limit=1").json["entries"][0]


class Routes(TestCase):
    def test_each_route_takes_a_key_and_declares_its_audit_action(self):
        with new_node() as node:
            routes = changing_routes(node)
            self.assertEqual({name for name, operation in routes.items() if not takes_key(operation)}, {*OWN_HANDLER, *WITHOUT_KEY})
            self.assertEqual({name for name, operation in routes.items() if not operation.get("x-audit-actions")}, set(OWN_HANDLER))
            self.assertLessEqual({*ANY_FIELD, *REPEATED_ELSEWHERE}, set(routes))
            for action in {action for operation in routes.values() for action in operation.get("x-audit-actions", [])}:
                self.assertEqual(node.get(f"/api/v1/audit?action={action}").status, 200, action)

    def test_each_route_reports_a_misspelled_field_in_the_same_words(self):
        with new_node() as node:
            names = {"job": node.create(name="a", **JOB)["name"], "execution": node.trigger("a")["id"], "version": "1", "executor": "shell"}
            names["round"] = names["execution"]
            for name in changing_routes(node).keys() - ANY_FIELD.keys():
                with self.subTest(name):
                    method, path = name.split()
                    answer = node.request(method, "/api/v1" + re.sub(r"\{(\w+)\}", lambda found: names.get(found[1], "x"), path), {"zzzzzz": 1})
                    self.assertEqual(answer.status, 422, answer)
                    self.assertIn({"field": "/zzzzzz", "message": 'unknown field "zzzzzz"', "cause": "unknown_field"}, answer.json["errors"])

    def test_a_repeated_key_has_one_effect(self):
        with new_node() as node, Fleet(node) as fleet:
            samples = Samples(node, fleet)
            fleet.add("first")
            for name, operation in changing_routes(node).items():
                if takes_key(operation) and name not in REPEATED_ELSEWHERE and name not in OPENS_LINKS:
                    with self.subTest(name):
                        self.check_repetition(node, name.split()[0], operation, *getattr(samples, operation["operationId"])())
            for name in OPENS_LINKS:
                with self.subTest(name):
                    operation = changing_routes(node)[name]
                    self.check_repetition(node, name.split()[0], operation, *getattr(samples, operation["operationId"])())

    def check_repetition(self, node, method, operation, path, body):
        def send(body):
            return node.request(method, f"/api/v1/{path}", body, headers={"Idempotency-Key": "key"})

        before = newest_audit_entry(node)["id"]
        first = send(body)
        self.assertEqual((first.status // 100, first.headers["Idempotency-Replayed"]), (2, None), first)
        entry = newest_audit_entry(node)
        self.assertEqual(entry["id"], before + 1)
        self.assertIn(entry["action"], operation["x-audit-actions"])

        applied = node.status()["applied_index"]
        again = send(body)
        self.assertEqual((again.status, again.headers["Idempotency-Replayed"]), (first.status, "true"), again)
        self.assertEqual(node.status()["applied_index"], applied)
        if first.body:
            for member in ("id", "name", "job_id", "keys", "digest"):
                self.assertEqual(again.json.get(member), first.json.get(member), member)
        if first.headers["Cache-Control"] == "no-store":
            self.assertNotIn(first.json["token"], again.body.decode())
            self.assertEqual(again.json.keys() & {"token", "command"}, set())
        self.problem(send(json.dumps(body or {}) + " "), 422, "IDEMPOTENCY_KEY_REUSED")

    def test_a_key_covers_a_request_with_several_commands(self):
        with new_node() as node, Receiver(lambda path, nth: (400, {}, b"")) as hook:
            job = node.create(name="a", schedule="@manually", webhook=hook.url, max_concurrent=4, retry_policy={"max_attempts": 1})["id"]
            for count in (1000, 1):
                node.post(f"/api/v1/jobs/{job}/calls", {"calls": [{}] * count})
            wait_for(lambda: node.get(f"/api/v1/jobs/{job}").json["call_counts"]["failed"] == 1001, "all calls to fail")
            first, again = (node.post(f"/api/v1/jobs/{job}/calls/drop", headers={"Idempotency-Key": "key"}) for _ in range(2))
            self.assertEqual((first.json, again.json, again.headers["Idempotency-Replayed"]), ({"count": 1001}, {"count": 0}, "true"))


if __name__ == "__main__":
    unittest.main()
