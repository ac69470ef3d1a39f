"""What each route that changes something must do. The OpenAPI document has each row of the route table, so a new route fails here until
it has a sample or a reason."""
import json
import re
import unittest

from world import Fleet, Node, listens

from harness import Receiver, TestCase, wait_for
from members import free_port
from test_sign_in import user_line

ROOT_TOKEN = f"chr_{1:064x}"
PASSWORD = "ana's pass phrase"

PINGS = [f"{method} /ping/{{key}}{result}" for method in ("POST", "PUT") for result in ("", "/{result}")]
# Without the request driver: no key, and no declared audit action.
OWN_HANDLER = {
    **dict.fromkeys(PINGS, "a report of a run, in the format of other services; its `rid` finds the run"),
    "POST /hook/{key}": "it becomes a request for a call, with the delivery id as the key",
    "POST /schedules/validate": "it changes nothing",
    "POST /jobs:format": "it changes nothing",
    "POST /files:read": "it changes nothing",
    "POST /jobs:import": "each line is a request of its own, with its own audit entry",
    "POST /plans": "it changes nothing",
    "POST /plans:apply": "each change is a request of its own; a repetition changes nothing",
    "POST /host-jobs/import": "it fetches the job from the host, and then sends a request of its own",
    "POST /session": "nobody has signed in yet, so a key has no owner",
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
    "POST /executions/{execution}/cancel": "released clients may send any body",
    "POST /jobs/{job}/executions/{execution}/cancel": "released clients may send any body",
}
# The world cannot prepare these, so another test repeats their key.
REPEATED_ELSEWHERE = {
    "POST /cron/adopt": "it needs crontabs: integration/test_cron_fleet.py",
    "POST /host-jobs/drop": "it needs an agent that invents a job: integration/test_hub_copies.py",
    "POST /executors/{executor}/release": "it needs a plugin that has crashed: unit/api/request/test_idempotency.c",
    "DELETE /cluster/settings/{node}": "it needs a former machine: integration/test_settings.py",
}

# These come last, because a node with links ticks, which makes simulated time slow.
OPENS_LINKS = ("POST /node-tokens", "DELETE /node-tokens/{node_token}", "POST /cluster/nodes/{node}/rotate-key")

JOB = {"schedule": "@manually", "command": "true"}
DOCUMENTS = {"calendar": {"days": ["2035-12-25"]}, "lock": {"capacity": 2}, "notifier": {"command": "true"}, "variable": {"value": "1"},
             "team": {"max_jobs": 5}}
DAY = {"from": "2034-12-01T00:00:00Z", "to": "2034-12-02T00:00:00Z"}


class Samples:
    """Each method prepares one request that takes effect, and returns its path and body. Its name is the route's id."""

    def __init__(self, node, fleet):
        self.node, self.fleet, self.count = node, fleet, 0
        for noun, document in DOCUMENTS.items():
            setattr(self, f"put{noun.title()}", lambda noun=noun, document=document: (f"{noun}s/{self.name()}", document))
            setattr(self, f"delete{noun.title()}", lambda noun=noun: (self.resource(noun), None))

    def name(self):
        self.count += 1
        return f"n{self.count}"

    def done(self, method, path, body=None):
        answer = self.node.request(method, f"/api/v1/{path}", body)
        assert answer.status < 300, answer
        return answer.json

    def resource(self, noun):
        path = f"{noun}s/{self.name()}"
        self.done("PUT", path, DOCUMENTS[noun])
        return path

    def job(self, **fields):
        fields = {"name": self.name(), **JOB, **fields}
        return self.node.create(**{key: value for key, value in fields.items() if value is not None})["name"]

    def open_run(self, **fields):
        return self.node.trigger(self.job(command="sleep 100000", **fields))["id"]

    def failed_round(self):
        first = self.job(command="false", retry_policy={"max_attempts": 1})
        self.job(schedule=None, depends_on=[first])
        return self.node.ended(self.node.trigger(first)["id"])["id"]

    def failed_calls(self):
        job = self.job(command="false", retry_policy={"max_attempts": 1})
        self.done("POST", f"jobs/{job}/calls", {"key": "one"})
        wait_for(lambda: self.done("GET", f"jobs/{job}").get("call_counts", {}).get("failed"), "the call to fail")
        return job

    def host(self):
        name = self.name()
        self.fleet.add(name)
        return name

    def rollout(self, host):
        run = self.open_run(placement={"hosts": [host], "all": True})
        wait_for(lambda: self.node.execution(run)["status"] == "running", "the run to start")
        return run

    def stop(self, host):
        self.fleet.agents[host].stop()
        self.fleet.await_status(host, "away")

    # --- the routes ---

    def createJob(self):
        return "jobs", {"name": self.name(), **JOB}

    def tryJob(self):
        return "jobs:try", {"name": self.name(), **JOB}

    def putJob(self):
        job = self.job()
        return f"jobs/{job}", {"name": job, **JOB, "description": "new"}

    def patchJob(self):
        return f"jobs/{self.job()}", {"description": "new"}

    def deleteJob(self):
        return f"jobs/{self.job()}", None

    def triggerJob(self):
        return f"jobs/{self.job()}/trigger", None

    def enableJob(self):
        return f"jobs/{self.job(enabled=False)}/enable", None

    def disableJob(self):
        return f"jobs/{self.job()}/disable", None

    def renewPingUrl(self):
        return f"jobs/{self.job(command=None, schedule='@yearly', ping={'grace': '1h'})}/renew-ping-url", None

    def allowSandbox(self):
        return f"jobs/{self.job()}/allow-sandbox", None

    def renewHookUrl(self):
        return f"jobs/{self.job(hook=True)}/renew-hook-url", None

    def rollbackJob(self):
        job = self.job()
        self.done("PATCH", f"jobs/{job}", {"description": "new"})
        return f"jobs/{job}/rollback/1", None

    def backfillJob(self):
        return f"jobs/{self.job(schedule='@daily', enabled=False, command='sleep 100000')}/backfill", DAY

    def endBackfill(self):
        path, body = self.backfillJob()
        return f"{path}s/{self.done('POST', path, body)['id']}", None

    def addCalls(self):
        return f"jobs/{self.job()}/calls", {"calls": [{"delay": "9h"}, {"key": "two", "delay": "9h"}]}

    def deleteCall(self):
        path, body = self.addCalls()
        self.done("POST", path, body)
        return f"{path}/two", None

    def repeatCalls(self):
        return f"jobs/{self.failed_calls()}/calls/repeat", None

    def dropCalls(self):
        return f"jobs/{self.failed_calls()}/calls/drop", None

    def cancelRun(self):
        return f"executions/{self.open_run()}/cancel", None

    def cancelJobRun(self):
        run = self.node.execution(self.open_run())
        return f"jobs/{run['job_id']}/executions/{run['id']}/cancel", None

    def replayRun(self):
        return f"executions/{self.node.ended(self.node.trigger(self.job())['id'])['id']}/replay", None

    def approveRun(self):
        return f"executions/{self.open_run(approval=True)}/approve", {"comment": "fine"}

    def dismissProblem(self):
        problem = self.done("GET", f"problems?job={self.failed_calls()}")["problems"][0]
        return f"problems/{problem['id']}/dismiss", {"comment": "known"}

    def refuseRun(self):
        return f"executions/{self.open_run(approval=True)}/refuse", None

    def cancelRound(self):
        return f"rounds/{self.open_run()}/cancel", None

    def resumeRound(self):
        return f"rounds/{self.failed_round()}/resume", None

    def retryRound(self):
        return f"rounds/{self.failed_round()}/retry", None

    def retryJob(self):
        return f"jobs/{self.failed_calls()}/retry", {"all": True}

    def retryProblem(self):
        return self.dismissProblem()[0].replace("/dismiss", "/retry"), None

    def pauseRollout(self):
        return f"executions/{self.rollout(self.host())}/pause", None

    def resumeRollout(self):
        path, _ = self.pauseRollout()
        self.done("POST", path)
        return path.replace("/pause", "/resume"), None

    def giveUpHost(self):
        host = self.host()
        run = self.rollout(host)
        self.stop(host)
        wait_for(lambda: self.fleet.results(run)[host][0] == "unknown", "the loss of the host")
        return f"executions/{run}/hosts/{host}/give-up", None

    def patchHost(self):
        return f"hosts/{self.host()}", {"draining": True}

    def removeHost(self):
        return f"hosts/{self.host()}", None

    def replaceHost(self):
        return f"hosts/{self.host()}/replace", None

    def createHostToken(self):
        return "host-tokens", {"name": self.name()}

    def deleteHostToken(self):
        return f"host-tokens/{self.done('POST', *self.createHostToken())['name']}", None

    def createNodeToken(self):
        has_links = self.done("GET", "cluster/keys")["nodes"]
        if not has_links:  # the first token causes further entries: the node's address, and the copies of its tokens
            self.done("POST", "node-tokens", {"address": f"127.0.0.1:{free_port('127.0.0.1')}"})
            wait_for(lambda: self.done("GET", "cluster/keys")["nodes"][0]["tokens"] and self.node.status()["leader_address"], "the links")
        return "node-tokens", {}

    def deleteNodeToken(self):
        return f"node-tokens/{self.done('POST', *self.createNodeToken())['id']}", None

    def rotateNodeKey(self):
        self.createNodeToken()
        return f"cluster/nodes/{self.node.status()['node_id']}/rotate-key", None

    def rotateSecretsKey(self):
        return "cluster/secrets-key/rotate", None

    def rotateHostKey(self):
        return "host-key/rotate", None

    def forceHandover(self):
        host = self.host()
        job = self.job(schedule="@yearly", autonomous=True, placement={"hosts": [host]})
        wait_for(lambda: not self.done("GET", "host-jobs?lagging=true")["copies"], "the host to have its copy")
        self.stop(host)
        self.done("PATCH", f"jobs/{job}", {"autonomous": False})
        return f"jobs/{job}/handover", {"force": True}

    def releaseCron(self):
        job = self.job(schedule="@yearly", autonomous=True, cron_entry="cron_01m83nfykj065bdd188gn904xm", placement={"hosts": ["*"], "all": True})
        return "cron/release", {"jobs": [job]}

    def patchNode(self):
        return "cluster/nodes/node-1", {"drained": False}

    def createPause(self):
        return "pauses", {"jobs": [self.job()]}

    def pauseJob(self):
        return f"jobs/{self.job()}/pause", None

    def resumeJob(self):
        job = self.takeJobOutOfPause()[0].rpartition("/")[2]
        return f"jobs/{job}/resume", None

    def endPause(self):
        return f"pauses/{self.done('POST', *self.createPause())['id']}", None

    def takeJobOutOfPause(self):
        jobs = [self.job(), self.job()]
        return f"pauses/{self.done('POST', 'pauses', {'jobs': jobs})['id']}/jobs/{jobs[0]}", None

    def createMute(self):
        return "mutes", {"job": self.job(), "until": "2035-06-01T00:00:00Z", "comment": "known"}

    def deleteMute(self):
        return f"mutes/{self.done('POST', *self.createMute())['id']}", None

    def testNotifier(self):
        return f"{self.resource('notifier')}/test", None

    def createToken(self):
        return "tokens", {"name": self.name(), "role": "viewer"}

    def renewToken(self):
        return f"{self.deleteToken()[0]}/renew", None

    def deleteToken(self):
        return f"tokens/{self.done('POST', *self.createToken())['name']}", None

    def endSession(self):
        self.done("POST", "session", {"name": "ana", "password": PASSWORD})
        return f"sessions/{self.done('GET', 'sessions')['sessions'][0]['id']}", None


def new_node(**environment):
    node = Node(listens(), environment).require_token(ROOT_TOKEN)
    node.config = re.sub(r"auth: \{(.*)\}\n", r"auth:\n  \1\n  users:\n", node.config) + user_line("ana", PASSWORD, "viewer")
    return node


def changing_routes(node):
    paths = node.get("/api/v1/openapi.json").json["paths"]
    return {f"{method.upper()} {path.removeprefix('/api/v1')}": operation
            for path, methods in paths.items() for method, operation in methods.items() if method != "get"}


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

    def test_below_level_4_only_the_released_routes_use_a_key(self):
        with new_node(CHRONOS_TEST_FEATURE_LEVEL="3") as node:
            key = {"Idempotency-Key": "key"}
            node.create(name="a", **JOB)
            self.assertEqual(len({node.post("/api/v1/jobs/a/trigger", headers=key).json["id"] for _ in range(2)}), 1)
            self.assertEqual([node.patch("/api/v1/jobs/a", {"description": text}, headers=key).json["version"] for text in "ab"], [2, 3])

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
