# ctest: tier=ci
"""No team can use up the cluster. The OpenAPI document has each row of the route table, so a new route that a token with a scope may use
fails here until it has its share or a reason."""
import json
import re
import unittest

from support.world import Fleet, Node, listens

from support.harness import TestCase, rfc3339, wait_for
from support.world_cases.routes import DAY, DOCUMENTS, ROOT_TOKEN, Samples, changing_routes

SCOPE_SHARES, SCOPE_SHARES_OF_NODE, BACKFILLS_MAX, HOST_COPIES_MAX, OUTPUT_FOLLOWERS_MAX = 10, 4, 1000, 1000, 512
RUNS = ("open_runs", "run_bytes")
# The shares that stop each creating route.
CREATING = {
    "createJob": ("jobs", "document_bytes", "audit_bytes", "idempotency_keys"),
    **dict.fromkeys(("importJobs", "applyPlan"), ("jobs", "document_bytes")),
    **dict.fromkeys(("putJob", "patchJob", "rollbackJob"), ("document_bytes",)),
    **dict.fromkeys(("triggerJob", "replayRun", "resumeRound", "retryRound", "retryJob", "retryProblem", "testNotifier"), RUNS),
    "backfillJob": ("backfills",),
    "addCalls": ("call_bytes",),
    **dict.fromkeys(("createPause", "pauseJob"), ("max_pauses",)),
    "putCalendar": ("calendars", "document_bytes"),
    "putLock": ("locks",),
    "createMute": ("mutes",),
    "putNotifier": ("notifiers",),
    "putVariable": ("variables", "document_bytes"),
}
REMOVING = ("deleteJob", "disableJob", "endBackfill", "deleteCall", "dropCalls", "cancelRun", "cancelJobRun", "cancelRound", "endPause",
            "refuseRun", "createPause", "takeJobOutOfPause", "pauseJob", "resumeJob", "pauseRollout",
            "deleteCalendar", "deleteLock", "deleteMute", "deleteNotifier", "deleteVariable")
# These change what exists, or store nothing. They use the shares of the audit log, of keys and of waiting requests, as each route does.
OTHERS = ("enableJob", "renewPingUrl", "renewHookUrl", "repeatCalls", "approveRun", "dismissProblem", "skipItem", "resumeRollout",
          "giveUpHost", "forceHandover", "validateSchedule", "formatJob", "readFile", "readLines", "convertCrontab",
          "testExecutor", "checkJob", "tryJob", "makePlan")
STORED = ("jobs", "autonomous_jobs", "jobs_of_host", "copies", "backfills", "open_runs", "idempotency_keys", "calendars", "locks", "notifiers", "variables", "mutes",
          "document_bytes", "call_bytes", "run_bytes", "audit_bytes", "audit_run_bytes")


class Team(Samples):
    """The administrator prepares each sample in the scope of the team. Its runs stay open."""

    def __init__(self, node, team):
        super().__init__(node, None)
        self.team, self.tags = team, {"team": team}
        self.headers = {"Authorization": "Bearer " + self.done("POST", "tokens", {"name": team, "role": "editor", "tags": self.tags})["token"]}

    def name(self):
        return f"{self.team}_{super().name()}"

    def job(self, **fields):
        return super().job(tags=self.tags, **fields)

    def resource(self, noun):
        path = f"{noun}s/{self.name()}"
        self.done("PUT", path, {**DOCUMENTS[noun], "tags": self.tags})
        return path

    def send(self, method, path, body=None, **headers):
        return self.node.request(method, f"/api/v1/{path}", body, {**self.headers, **headers})

    def limit(self, max_pauses=None, **shares):
        self.done("PUT", f"teams/{self.team}", {"max_pauses": max_pauses, "shares": shares})

    def createJob(self):
        path, body = super().createJob()
        return path, {**body, "tags": self.tags}

    def putJob(self):
        path, body = super().putJob()
        return path, {**body, "tags": self.tags}

    def rollbackJob(self):
        job = self.job(description="old")
        self.done("PATCH", f"jobs/{job}", {"description": None})
        return f"jobs/{job}/rollback/1", None

    def importJobs(self):
        return "jobs:import", json.dumps(self.createJob()[1])

    def applyPlan(self):
        return "plans:apply", {"jobs": [self.createJob()[1]]}

    def triggerJob(self):
        return f"jobs/{self.job(command='sleep 100000')}/trigger", None

    def retryJob(self):
        return f"jobs/{self.node.execution(self.failed_round())['job_id']}/retry", None

    def retryProblem(self):
        job = self.node.execution(self.failed_round())["job_id"]
        return f"problems/{self.done('GET', f'problems?job={job}')['problems'][0]['id']}/retry", None

    def takeJobOutOfPause(self):
        jobs = [self.job(), self.job()]
        return f"pauses/{self.send('POST', 'pauses', {'jobs': jobs}).json['id']}/jobs/{jobs[0]}", None

    def endPause(self):
        return f"pauses/{self.send('POST', *self.createPause()).json['id']}", None


class Shares(TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(listens() + "executors: {max_concurrent: 1000}\n").require_token(ROOT_TOKEN))
        self.a, self.b = Team(self.node, "a"), Team(self.node, "b")
        self.methods = {operation["operationId"]: name.split()[0] for name, operation in changing_routes(self.node).items()}

    def refusal(self, team, route, **headers):
        """The text of the refusal; None: the request took effect."""
        answer = team.send(self.methods[route], *getattr(team, route)(), **headers)
        if route == "importJobs":
            return None if b'"created"' in answer.body.splitlines()[0] else answer.body.decode()
        if route == "applyPlan":
            return None if answer.status == 200 else answer.json["plan"]["refused"][0]["problem"]["detail"]
        self.assertIn(answer.status, (200, 201, 202, 204, 429), answer)
        return answer.json["detail"] if answer.status == 429 else None

    def check_works(self, team):
        path, job = team.createJob()
        self.assertEqual(team.send("POST", path, {**job, "command": "echo needle"}).status, 201)
        run = team.send("POST", f"jobs/{job['name']}/trigger").json["id"]
        self.assertEqual(self.node.ended(run)["status"], "success")
        self.assertIn(run, team.send("GET", "search?q=needle&limit=1").body.decode())

    def test_each_route_for_a_scope_is_listed(self):
        routes = changing_routes(self.node).items()
        allowed = {operation["operationId"] for name, operation in routes if "{key}" not in name and not name.endswith("/session")
                   and self.a.send(name.split()[0], re.sub(r"\{\w+\}", "x", name.split()[1][1:]), {"zzzzzz": 1}).status != 403}
        self.assertEqual(allowed, {*CREATING, *REMOVING, *OTHERS})

    def test_a_team_at_its_limit_stops_no_other_one(self):
        for _ in range(3):
            self.a.open_run()
        for route, names in CREATING.items():
            for name in names:
                with self.subTest(route=route, share=name):
                    self.a.limit(**{name: 2})
                    tries = (self.refusal(self.a, route, **{"Idempotency-Key": f"{name}{i}"}) for i in range(3))
                    text = next(filter(None, tries), "")
                    self.assertRegex(text, r"the team \\?\"a\\?\" has .*\d.*administrator")
                    self.assertIn(name, text)
                    self.assertIsNone(self.refusal(self.b, route))
                    self.check_works(self.b)
                    self.a.limit()
                    self.assertIsNone(self.refusal(self.a, route))

    def audited(self):
        return [entry["action"] for entry in self.a.done("GET", "audit?principal=a")["entries"]]

    def test_what_stops_work_passes_beyond_all_shares_with_an_entry(self):
        self.a.fleet = self.enterContext(Fleet(self.node))
        prepared = {route: getattr(self.a, route)() for route in REMOVING}
        prepared["patchJob"] = f"jobs/{self.a.job()}", {"enabled": False}
        self.a.send("POST", *self.a.createJob(), **{"Idempotency-Key": "first"})
        self.a.limit(**dict.fromkeys(STORED, 1))
        for route, (path, body) in prepared.items():
            count = len(self.audited())
            self.assertLess(self.a.send(self.methods[route], path, body, **{"Idempotency-Key": route}).status, 300, route)
            self.assertEqual(len(self.audited()), count + 1, route)

    def test_each_way_to_a_job_needs_its_shares(self):
        autonomous = {"schedule": "@yearly", "autonomous": True, "placement": {"hosts": ["web-*"], "all": True, "for": self.a.tags}}
        plain, former = self.a.job(), self.a.job(**autonomous)
        self.a.done("PATCH", f"jobs/{former}", {"autonomous": None})
        self.a.job(**autonomous)
        self.a.limit(autonomous_jobs=1)
        whole = {**self.a.createJob()[1], **autonomous, "name": plain}
        for request in (("PUT", f"jobs/{plain}", whole), ("PATCH", f"jobs/{plain}", autonomous), ("POST", f"jobs/{former}/rollback/1")):
            self.problem(self.a.send(*request), 429, "TOO_MANY", "shares.autonomous_jobs")
        self.a.limit(jobs=1)
        new = self.a.createJob()[1]
        self.assertIn(self.a.send("PUT", f"jobs/{new['name']}", new).status, (404, 429))
        self.check_works(self.b)

    def test_no_loop_fills_the_audit_log(self):
        job, other = self.a.job(approval=True), self.a.job()
        self.a.limit(audit_bytes=1, audit_run_bytes=1)

        def loop(count):
            for _ in range(count):
                run = self.a.send("POST", f"jobs/{job}/trigger").json["id"]
                pause = self.a.send("POST", "pauses", {"jobs": [job]}).json["id"]
                for request in (("POST", f"executions/{run}/cancel"), ("DELETE", f"pauses/{pause}"), ("POST", f"jobs/{job}/disable")):
                    self.assertLess(self.a.send(*request).status, 300, request)
            return len(self.a.done("GET", "audit?principal=a&limit=1000")["entries"])
        count = loop(70)
        self.assertEqual(loop(5), count)
        self.assertEqual([self.a.send("PATCH", f"jobs/{other}", {"enabled": False}).status, self.a.send("DELETE", f"jobs/{other}").status], [200, 204])
        self.assertEqual(self.audited()[:2], ["job.delete", "job.update"])

    def test_accepted_calls_wait_for_open_runs(self):
        first, jobs = self.b.job(), [self.a.job(command="sleep 100") for _ in range(2)]
        self.a.job(schedule=None, depends_on=[first], approval=True)
        self.a.limit(open_runs=3)
        for _ in range(3):
            self.node.ended(self.b.send("POST", f"jobs/{first}/trigger").json["id"])  # its steps use no share
        for job in jobs:
            self.assertEqual(self.a.send("POST", f"jobs/{job}/calls", {"calls": [{"delay": "5s"}] * 4}).status, 202)
        for seconds, running in ((10, 3), (100, 3), (100, 2), (100, 0)):
            self.node.clock.step(seconds)
            self.assertEqual(sum(len(self.node.executions(job, status="running")) for job in jobs), running)
        self.assertEqual(sum(len(self.node.executions(job, status="success")) for job in jobs), 8)

    def test_output_beyond_the_share_keeps_its_beginning_and_end(self):
        def is_whole(team, **fields):
            run = self.node.ended(self.node.trigger(team.job(command="seq 10000", **fields))["id"])
            self.assertEqual(run["status"], "success")
            output = self.node.get(f"/api/v1/executions/{run['id']}/output").body
            self.assertTrue(output.startswith(b"1\n2\n") and output.endswith(b"\n10000\n"), output[:200])
            return b"\n5000\n" in output
        self.a.limit(output_bytes="120KiB")
        with Fleet(self.node) as fleet:
            fleet.add("db")
            on_host = {"placement": {"hosts": ["db"]}}
            self.assertEqual([is_whole(team, **more) for team in (self.a, self.a, self.b) for more in ({}, on_host)], [True, True, False, False, True, True])
            jobs = [team.job(command="seq 10000", schedule="* * * * *", autonomous=True, **on_host) for team in (self.a, self.b)]
            runs = [wait_for(lambda job=job: self.node.executions(job, status="success"), "a run of the agent")[0]["id"] for job in jobs]
            self.assertEqual([b"\n5000\n" in self.node.get(f"/api/v1/executions/{run}/output").body for run in runs], [False, True])

    def test_defaults_need_no_team(self):
        share = BACKFILLS_MAX // SCOPE_SHARES
        path, _ = self.a.backfillJob()
        self.a.done("POST", "pauses", {})
        answers = [self.a.send("POST", path, dict.fromkeys(DAY, rfc3339((20000 + day) * 86400))) for day in range(share + 1)]
        self.assertEqual([answer.status for answer in answers[:share]], [202] * share)
        self.problem(answers[share], 429, "TOO_MANY", f"your scope has its {share} backfills already: it uses {share}")
        self.assertIsNone(self.refusal(self.b, "backfillJob"))
        self.assertEqual(self.a.send("DELETE", f"{path}s/{answers[0].json['id']}").status, 204)
        self.assertIsNone(self.refusal(self.a, "backfillJob"))

    def test_tokens_of_a_team_have_one_share_and_what_is_stored_stays(self):
        jobs = [self.a.job() for _ in range(3)]
        narrow = self.a.done("POST", "tokens", {"name": "narrow", "role": "editor", "tags": {"stage": "test", **self.a.tags}})["token"]
        self.a.limit(jobs=2)
        path, body = self.a.createJob()
        body["tags"] = {"stage": "test", **self.a.tags}
        for query in ("", "?dry_run=true"):
            self.problem(self.a.send("POST", path + query, body, Authorization=f"Bearer {narrow}"), 429, "TOO_MANY", "it uses 3")
        self.assertEqual(self.a.send("PATCH", f"jobs/{jobs[0]}", {"description": "new"}).status, 200)
        self.a.job()  # the administrator has no share

    def test_an_import_gets_exactly_the_share_of_autonomous_jobs(self):
        share = HOST_COPIES_MAX // SCOPE_SHARES
        fields = {"schedule": "@yearly", "autonomous": True, "placement": {"hosts": ["web-*"], "all": True}}
        lines = "\n".join(json.dumps({**self.a.createJob()[1], **fields}) for _ in range(share + 5))
        results = [json.loads(line) for line in self.a.send("POST", "jobs:import", lines).body.splitlines()]
        self.assertEqual(sum("shares.autonomous_jobs" in json.dumps(result) for result in results), 5)
        self.assertEqual(len(self.a.send("GET", "jobs?limit=1000").json["jobs"]), share)
        self.assertEqual(self.b.send("POST", "jobs", {**self.b.createJob()[1], **fields}).status, 201)

    def test_a_team_cannot_fill_the_host_of_another_one(self):
        def create(team, host):
            return team.send("POST", "jobs", {**team.createJob()[1], "schedule": "@yearly", "autonomous": True, "placement": {"hosts": [host]}})
        for team in (self.a, self.b):
            team.limit(jobs_of_host=2)
        self.assertEqual([create(self.a, host).status for host in ("web-1", "web-2", "db", "db")], [201] * 4)
        self.problem(create(self.a, "db"), 429, "TOO_MANY", "shares.jobs_of_host")
        self.assertEqual(create(self.b, "db").status, 201)

    def test_copies_count_for_the_scope_of_their_job(self):
        fields = {"schedule": "@yearly", "autonomous": True, "placement": {"hosts": ["web-*"], "all": True}}
        with Fleet(self.node) as fleet:
            fleet.add("web-1", "web-2")
            self.a.job(**fields)
            wait_for(lambda: len(self.a.done("GET", "host-jobs")["copies"]) == 2, "the copies")
            for team, status in ((self.a, 429), (self.b, 201)):
                team.limit(copies=2)
                self.assertEqual(team.send("POST", "jobs", {**team.createJob()[1], **fields}).status, status)

    def test_calls_give_their_bytes_back(self):
        job = self.a.job(params=["text"], command="false", retry_policy={"max_attempts": 1})
        self.a.limit(call_bytes="25KiB")

        def add(key, **more):
            return self.a.send("POST", f"jobs/{job}/calls", {"key": key, "params": {"text": "x" * 10000}, **more}).status
        self.assertEqual([add("waits", delay="9h"), add("fails")], [202, 202])
        wait_for(lambda: self.a.done("GET", f"jobs/{job}")["call_counts"]["failed"], "the call to fail")
        self.node.stop()
        self.node.start()
        for method, path in (("DELETE", "waits"), ("POST", "drop")):
            self.assertEqual(add("more", delay="9h"), 429)
            self.assertLess(self.a.send(method, f"jobs/{job}/calls/{path}").status, 300)
            self.assertEqual(add(f"after-{path}", delay="9h"), 202)

    def test_calls_beyond_the_share_of_the_audit_log_pass_without_an_entry(self):
        self.a.limit(audit_run_bytes="4KiB")
        path, body = self.a.addCalls()
        self.assertEqual({self.a.send("POST", path, body).status for _ in range(10)}, {202})
        self.assertIsNone(self.refusal(self.a, "createJob"))
        self.assertIsNone(self.refusal(self.b, "addCalls"))
        self.assertEqual(self.audited(), ["job.create", *["call.create"] * 3])
        self.assertEqual(len(self.a.done("GET", "audit?principal=b")["entries"]), 1)
        self.assertEqual(self.node.log().count("get no audit entries"), 1)

    def test_a_run_with_inputs_is_recorded_or_refused(self):
        trigger = f"jobs/{self.a.job(params={'day': {'default': 'monday'}}, concurrency='allow')}/trigger"
        requests = [(trigger, body) for body in ({"config": {"command": "echo other"}}, {"params": {"day": "friday"}}, {"force": True}, {"dependents": False})]
        requests += [self.a.replayRun(), self.a.repeatCalls()]
        self.a.limit(audit_run_bytes="2KiB")
        self.assertEqual({self.a.send("POST", trigger, body).status for body in (None, {}, {"force": False}) * 2}, {202})
        self.assertEqual(self.audited(), ["job.trigger"])
        for path, body in requests:
            self.problem(self.a.send("POST", path, body), 429, "TOO_MANY", "Wait until old entries expire")
        self.a.limit()
        for path, body in requests:
            self.assertLess(self.a.send("POST", path, body).status, 300)
        self.assertEqual(len(self.audited()), 1 + len(requests))

    def test_only_the_growth_of_documents_is_refused(self):
        self.a.limit(document_bytes="8KiB")
        job = f"jobs/{self.a.job(description='x' * 3000)}"

        def describe(size):
            return self.a.send("PATCH", job, {"description": "x" * size})
        for action in ("disable", "enable") * 15:
            self.assertEqual(self.a.send("POST", f"{job}/{action}").status, 200)
        self.assertEqual(describe(4000).status, 200)
        self.a.limit(document_bytes="1KiB")
        self.problem(describe(4001), 429, "TOO_MANY", "and this request needs 1 B")
        self.assertEqual([describe(4000).status, describe(1).status], [200, 200])
        self.problem(describe(2), 429, "TOO_MANY", "it uses 3.")  # the old versions

    def test_only_the_growth_of_calls_is_refused(self):
        path = f"jobs/{self.a.job(params=['text'])}/calls"
        self.a.limit(call_bytes="1KiB")

        def add(*keys, text="xx"):
            return self.a.send("POST", path, {"calls": [{"key": key, "delay": "9h", "params": {"text": text}} for key in keys]})
        self.problem(add(*"abcdefgh"), 429, "TOO_MANY", "has a share of 1.0 KiB of calls: it uses 0 B, and this request needs 2.1 KiB. Send less")
        self.assertEqual(add(*"abc").status, 202)
        self.a.limit(call_bytes=1)
        self.assertEqual([answer.status for answer in (add(*"abc"), add("a", text="x"), add("b", text="xxx"), add("a", "d"))], [202, 202, 429, 429])

    def test_calls_that_begin_rounds_need_open_runs(self):
        first = self.a.job(calls={"dependents": True})
        self.a.job(schedule=None, depends_on=[first], approval=True)
        self.a.limit(open_runs=2)

        def add(*calls):
            return self.a.send("POST", f"jobs/{first}/calls", {"calls": calls}).status
        self.assertEqual([add({}, {}, {}), add({"key": "later", "delay": "9h"}), add({}, {})], [429, 202, 202])
        wait_for(lambda: len(self.a.done("GET", "approvals")["approvals"]) == 2, "the steps")
        self.assertEqual([add({}), add({"key": "later", "delay": "10h"})], [429, 202])
        self.assertIsNone(self.refusal(self.a, "addCalls"))

    def test_steps_in_the_rounds_of_another_team_use_no_share(self):
        first = self.b.job()
        self.a.job(schedule=None, depends_on=[first], approval=True)
        for team in (self.a, self.b):
            team.limit(open_runs=2, run_bytes="2KiB")
        for _ in range(20):
            self.node.ended(self.b.send("POST", f"jobs/{first}/trigger").json["id"])
        self.assertEqual(len(self.a.done("GET", "approvals")["approvals"]), 20)
        self.assertEqual([self.refusal(self.a, "triggerJob") is None for _ in range(3)], [True, True, False])

    def hold(self, team, path):
        connection = self.node.connect(None)
        self.addCleanup(connection.close)
        connection.request("GET", f"/api/v1/{path}", headers=team.headers)
        answer = connection.getresponse()
        self.addCleanup(answer.close)
        return answer.status

    def test_streams_have_shares_of_their_node(self):
        follow = {team: f"executions/{team.open_run()}/output?follow=true" for team in (self.a, self.b)}
        share = OUTPUT_FOLLOWERS_MAX // SCOPE_SHARES_OF_NODE
        self.assertEqual({self.hold(self.a, follow[self.a]) for _ in range(share)}, {200})
        self.problem(self.a.send("GET", follow[self.a]), 503, "OVERLOADED", "shares.followers")
        self.a.limit(listeners=1)
        self.assertEqual([self.hold(self.a, "events"), self.hold(self.b, "events"), self.hold(self.b, follow[self.b])], [200] * 3)
        self.problem(self.a.send("GET", "events"), 503, "OVERLOADED", "shares.listeners")
        self.check_works(self.b)

    def test_shares_of_a_team_are_checked(self):
        for shares, field in (({"bakfills": 1}, "/shares/bakfills"), ({"jobs": "1MiB"}, "/shares/jobs"), ({"locks": 1001}, "/shares/locks"),
                              ({"call_bytes": 0}, "/shares/call_bytes"), ([1], "/shares")):
            self.problem(self.node.put("/api/v1/teams/a", {"shares": shares}), 422, "INVALID", field=field)
        self.assertEqual(self.a.done("PUT", "teams/a", {"shares": {"call_bytes": "1KiB", "jobs": "7"}})["shares"], {"jobs": 7, "call_bytes": 1024})

    def test_a_refusal_names_a_query_parameter_that_is_too_long(self):
        for path, name in (("search?q=x&", "host"), ("hosts?", "name")):
            self.problem(self.a.send("GET", f"{path}{name}={'web-1,' * 200}db"), 400, "MALFORMED", f"query parameter {name} is")


class History(TestCase):
    def test_a_team_pushes_out_only_its_own_runs(self):
        node = self.enterContext(Node("storage: {executions_max_bytes: 1MiB}\n"))
        for team in "ab":
            node.create(name=team, schedule="@manually", command="true", params={"text": ""}, tags={"team": team})
        old = node.ended(node.trigger("b")["id"])["id"]
        for i in range(40):
            node.ended(node.post("/api/v1/jobs/a/trigger", {"params": {"text": str(i) + "x" * 60_000}}).json["id"])
            node.clock.step(2)
        self.assertIn(len(node.executions("a")), range(6, 18))
        self.assertEqual([run["id"] for run in node.executions("b")], [old])


if __name__ == "__main__":
    unittest.main()
