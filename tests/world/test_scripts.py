# ctest: tier=main
"""What a script with curl or chronosctl relies on: upserts, the short routes of a job, and lists that say when they are cut."""
import json
import re
import unittest

from support.world import Clock, CtlCase, Fleet, Node, listens

from support.harness import TestCase, wait_for

JOB = {"schedule": "@manually", "command": "true"}
LATER = "2035-06-01T00:00:00Z"
NOTE = "chronosctl: the list is cut at the default limit of 50; --limit N shows more\n"


class Api(TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(listens()).require_token(f"chr_{1:064x}"))

    def call(self, status, request, body=None, **headers):
        method, path = request.split()
        answer = self.node.request(method, "/api/v1/" + path, body, headers=headers)
        self.assertEqual(answer.status, status, answer)
        return answer

    def token(self, role, **more):
        return {"Authorization": "Bearer " + self.call(201, "POST tokens", {"name": role, "role": role, **more}).json["token"]}

    def follow(self, refusal):
        method, path = re.search(r"(GET|POST|DELETE) (/api/\S+)", refusal.json["detail"]).groups()
        self.assertLess(self.node.request(method, path).status, 300)

    def active_pauses(self):
        return [pause["jobs"] for pause in self.call(200, "GET pauses").json["pauses"] if pause["state"] == "active"]

    def advice(self, status, guess, **names):
        """Returns the request and the body that the refusal of a guess names."""
        detail = self.call(status, guess).json["detail"].rstrip("?")
        found = re.search(r"([A-Z]+) /api/v1/(\S+)(?: with (.*))?", detail)
        self.assertTrue(found, detail)
        return f"{found[1]} {found[2].format(**names)}", json.loads(found[3] or "null")

    def test_health_and_version_are_also_below_the_api(self):
        for name in ("health", "version"):
            self.assertEqual(self.call(200, f"GET {name}").json, self.node.get(f"/{name}").json)

    def test_second_spellings(self):
        self.node.create(name="a", **{**JOB, "command": "echo done"})
        self.assertIn("has no runs yet", self.call(404, "GET jobs/a/runs/latest").json["detail"])
        run = self.call(202, "POST jobs/a/execute?wait=1m").json["id"]
        for guess, path in (("jobs/a/history", "jobs/a/executions"), ("jobs/a/output", "jobs/a/logs"), ("jobs/a/runs/latest", f"runs/{run}"),
                            ("jobs/a/next", "jobs/a/upcoming"), ("jobs/a/runs/latest/logs", f"runs/{run}/output")):
            self.assertEqual(self.call(200, f"GET {guess}").body, self.call(200, f"GET {path}").body)
        self.assertEqual(len(self.call(200, "GET cluster/members").json["nodes"]), 1)
        self.call(404, "GET jobs/a/runs/latest", **self.token("viewer", tags={"team": "other"}))
        self.call(404, "POST jobs/a/runs/latest/cancel")

        self.call(201, "POST jobs/a/pause")
        self.call(200, "POST jobs/a/unpause")
        self.assertEqual(self.active_pauses(), [])

    def test_latest_is_no_older_success(self):
        self.node.create(name="a", approval=True, **JOB)
        first = self.call(202, "POST jobs/a/run").json["id"]
        self.assertEqual(self.call(200, "GET jobs/a/runs/latest").json["id"], first)

    def test_since_can_be_a_duration(self):
        self.node.create(name="a", **JOB)
        self.call(202, "POST jobs/a/run?wait=1m")
        self.node.clock.step(7200)
        for path, key in (("runs", "executions"), ("jobs/a/runs", "executions"), ("audit", "entries")):
            self.assertEqual([bool(self.call(200, f"GET {path}?since={since}").json[key]) for since in ("1h", "3h", "36500d")], [False, True, True])
        for wrong in ("yesterday", "-1h", "24"):
            self.call(400, f"GET runs?since={wrong}")

    def test_a_pause_takes_a_duration(self):
        self.node.create(name="a", **JOB)
        for wrong in ({"duration": "2"}, {"duration": "0s"}, {"duration": "1h", "until": LATER}, {"duration": "1h", "from": "2020-01-01T00:00:00Z"},
                      {"duration": "2d", "from": "9999-12-31T00:00:00Z"}):
            self.assertEqual(self.call(422, "POST jobs/a/pause", wrong).json["errors"][0]["field"], "/duration")
        self.assertEqual(self.call(201, "POST pauses", {"from": LATER, "duration": "2h"}).json["until"], "2035-06-01T02:00:00.000Z")

        self.call(201, "POST jobs/a/pause", {"duration": "2h"})
        for pauses in ([["a"]], []):
            self.node.clock.step(3700)
            self.assertEqual(self.active_pauses(), pauses)
        self.call(201, "POST jobs/a/pause")
        self.call(409, "POST jobs/a/pause", {"duration": "2h"})

    def test_a_token_that_only_reads(self):
        for role in ("readonly", "read-only"):
            self.assertEqual(self.call(201, "POST tokens", {"name": role, "role": role}).json["role"], "viewer")

    def test_only_curl_may_send_json_as_a_form(self):
        form, curl = {"Content-Type": "application/x-www-form-urlencoded"}, {"User-Agent": "curl/8.5.0"}
        body = json.dumps({"name": "a", **JOB}).encode()
        self.call(415, "POST jobs", body, **form, **{"User-Agent": "Mozilla/5.0 curl/8.5.0"})
        self.call(415, "POST jobs", b"name=a", **form, **curl)
        self.call(415, "POST jobs:import", body, **form, **curl)  # curl -d @FILE joins the lines
        self.call(201, "POST jobs", body, **form, **curl)

    def test_wrong_guesses_lead_to_the_call(self):
        request, _ = self.advice(405, "POST notifiers", notifier="ops")
        self.assertEqual(self.advice(404, "POST alerts", notifier="ops")[0], request)
        self.assertIn('with "tags" reports only', self.call(422, request, {"command": "true", "job": "a"}).json["detail"])
        self.call(201, request, {"executor": "shell", "config": {"command": "true"}})
        self.call(204, *self.advice(405, "DELETE notifiers", notifier="ops"))
        self.assertNotIn("did you mean", self.call(405, "POST executors").json["detail"])

        self.node.create(name="a", **JOB)
        runs = [self.call(202, "POST jobs/a/run?wait=1m").json["id"] for _ in range(2)]
        for guess in ("GET jobs/a/runs/last", "GET runs/latest"):
            [run] = self.call(200, *self.advice(404, guess, job="a")).json["executions"]
            self.assertEqual(run["id"], runs[-1])

        self.enterContext(Fleet(self.node)).add("web")
        [node] = self.call(200, *self.advice(405, "GET nodes/any")).json["nodes"]
        for verb, is_drained in (("drain", True), ("undrain", False)):
            self.call(204, *self.advice(404, f"POST nodes/{node['id']}/{verb}", node=node["id"]))
            self.assertEqual(self.call(200, "GET nodes").json["nodes"][0]["drained_at"] is not None, is_drained)
            host = self.call(200, *self.advice(404, f"POST hosts/web/{verb}", host="web")).json
            self.assertEqual(host["draining"], is_drained)

    def test_upsert(self):
        self.node.create(name="backup1", **JOB)  # A similar name must not replace the advice.
        put = "PUT jobs/backup2" + re.search(r"\?[\w=]+", self.call(404, "PUT jobs/backup2", JOB).json["detail"])[0]
        self.call(200, put + "&dry_run=true", JOB)
        first = self.call(201, put, JOB, **{"Idempotency-Key": "k"}).json
        self.call(201, put, JOB, **{"Idempotency-Key": "k"})
        self.assertEqual(self.call(200, put, JOB).json["version"], 1)
        second = self.call(200, put, {**JOB, "name": "backup2", "command": "false"}).json
        self.assertEqual((second["id"], second["version"], second["config"]["command"]), (first["id"], 2, "false"))
        self.assertEqual([entry["action"] for entry in self.call(200, "GET audit?limit=2").json["entries"]], ["job.update", "job.create"])
        self.assertEqual(self.call(200, f"PUT jobs/{first['id']}", JOB).json["name"], "backup2")

        self.call(422, put, {**JOB, "name": "other"})
        self.call(422, f"PUT jobs/{'x' * 10}%20y?upsert=true", JOB)
        self.call(400, put, JOB, **{"If-Match": '"2"'})
        self.call(400, f"PUT jobs/{first['id']}?upsert=true", JOB)
        self.call(404, "PUT jobs/new?upsert=false", JOB)
        self.assertEqual(self.call(404, "PUT jobs/backup3", JOB).json["detail"],
                         'there is no job "backup3"; to create it, add ?upsert=true; did you mean "backup2"?')
        self.assertNotIn("upsert", self.call(404, "PUT jobs/new", JOB, **{"If-Match": '"1"'}).json["detail"])

    def test_roles_and_scopes(self):
        tags = {"tags": {"team": "a"}}
        editor, viewer = self.token("editor", **tags), self.token("viewer")
        requests = [(f"{method} jobs/foreign{rest}", JOB if method == "PUT" else None)
                    for method, rest in (("PUT", ""), ("POST", "/run"), ("POST", "/pause"), ("POST", "/resume"), ("GET", "/logs"))]
        missing = [self.call(404, *request, **editor).json["detail"] for request in requests]
        self.node.create(name="foreign", **JOB)
        self.assertEqual([self.call(404, *request, **editor).json["detail"] for request in requests], missing)
        for request in requests[:-1]:
            self.call(403, *request, **viewer)

        self.call(409, "PUT jobs/foreign?upsert=true", {**JOB, **tags}, **editor)
        self.call(403, "PUT jobs/own?upsert=true", JOB, **editor)
        for status in (201, 200):
            self.call(status, "PUT jobs/own?upsert=true", {**JOB, **tags}, **editor)

        for jobs in (["own"], ["own", "foreign"]):
            self.call(201, "POST jobs/own/pause", **editor)
            self.call(201, "POST pauses", {"jobs": jobs})
            self.assertIn("ask an administrator", self.call(409, "POST jobs/own/resume", **editor).json["detail"])
            self.assertEqual(self.active_pauses(), [jobs])
            self.call(200, "POST jobs/own/resume")

    def test_pause_and_resume(self):
        for name in "ab":
            self.node.create(name=name, schedule="* * * * *", command="true")
        self.call(200, "POST jobs/a/pause?dry_run=true")
        self.call(201, "POST jobs/a/pause", {"until": LATER, "reason": "move"})
        pause = self.call(201, "POST jobs/a/pause").json["id"]
        for query in ("", "", "?dry_run=true"):
            self.assertEqual(self.call(200, "POST jobs/a/pause" + query, **{"Idempotency-Key": "k"}).json["id"], pause)
        planned = self.call(201, "POST jobs/a/pause", {"from": LATER}).json["id"]
        self.call(201, "POST pauses", {"jobs": ["a", "b"]})
        self.node.clock.step(130)
        self.assertEqual(self.node.executions("a"), [])

        self.follow(self.call(409, "POST jobs/a/pause", {"until": LATER}))
        self.assertEqual(self.active_pauses(), [["b"]])
        self.assertEqual(self.call(200, f"GET pauses/{planned}").json["state"], "planned")
        self.node.clock.step(60)
        self.assertEqual([len(self.node.executions(name)) for name in "ab"], [1, 0])
        self.assertEqual(self.call(200, "POST jobs/b/resume").json["health"]["state"], "ok")

    def test_a_job_that_stays_stopped(self):
        self.node.create(name="a", tags={"team": "a"}, **JOB)
        for number, stop in enumerate(((201, "POST pauses", {}), (201, "POST pauses", {"tags": {"team": "a"}}), (200, "POST jobs/a/disable"))):
            key = {"Idempotency-Key": str(number)}
            self.call(201, "POST jobs/a/pause")
            self.call(*stop)
            self.call(409, "POST jobs/a/resume", **key)
            self.follow(self.call(409, "POST jobs/a/resume", **key))
            self.assertEqual(self.active_pauses(), [])
            self.call(200, "POST jobs/a/resume", **key)

    def test_logs(self):
        self.enterContext(Fleet(self.node)).add("web-1")
        on_host = {"placement": {"hosts": ["web-1"]}}
        for name, more in (("plain", {}), ("queue", {"concurrency": "queue"}), ("host", on_host), ("autonomous", {**on_host, "autonomous": True})):
            with self.subTest(name):
                self.node.create(name=name, schedule="@yearly", command="echo $CHRONOS_EXECUTION_ID; sleep 20", **more)
                self.follow(self.call(404, f"GET jobs/{name}/logs"))
                for _ in range(2):
                    run = self.call(202, f"POST jobs/{name}/run").json["id"]
                    wait_for(lambda run=run: self.node.execution(run)["status"] == "running", "the start")
                    later = self.call(202, f"POST jobs/{name}/run").json["id"]  # It is skipped, or waits.
                    self.assertEqual(self.call(200, f"GET jobs/{name}/logs").headers["X-Chronos-Execution"], run)
                    self.node.post(f"/api/v1/executions/{later}/cancel")
                    self.node.ended(run)
                    for path in (f"jobs/{name}", f"runs/{run}", f"jobs/{name}/runs/{run}"):
                        self.assertEqual(self.call(200, f"GET {path}/logs").body.decode(), run + "\n")

    def test_nodes_and_hints(self):
        self.assertEqual([node["id"] for node in self.call(200, "GET nodes").json["nodes"]], ["node-1"])
        self.assertIn("open / in a browser", self.node.get("/dashboard").json["detail"])
        self.assertIn("/cluster/status", self.call(404, "GET cluster").json["detail"])
        self.assertIn("/replay", self.call(404, "POST runs/x/retry").json["detail"])
        self.assertIn("offset", self.call(400, "GET jobs/a/logs?tail=5").json["detail"])
        self.assertRegex(self.call(400, "GET jobs?zzz=1").json["detail"], r"takes .*limit.*tag\.KEY")
        self.assertIn('mean "config"', self.call(422, "POST jobs", {"name": "a", **JOB, "executor_config": {}}).json["detail"])


class Lists(CtlCase):
    def new_node(self):
        return Node(listens())

    def for_people(self, *words, **environment):
        return self.out(*words, environment={"CHRONOSCTL_LAYOUT": "people", **environment}).splitlines()

    def test_a_cut_list_says_so(self):
        self.node.create(name="older", **JOB)
        self.node.ended(self.node.trigger("older")["id"])
        self.node.create(name="a", tags={"team": "a"}, **JOB)
        lists = [("run", "list", "--tag", "team=a", "-o", form) for form in ("table", "csv", "name", "json")]
        lists += [("job", "history", "a"), ("job", "history", "a", "-o", "name"), ("call", "list", "older")]
        for count, note in ((50, ""), (1, NOTE)):
            self.node.post("/api/v1/jobs/older/calls", {"calls": [{"delay": "9h"}] * count})
            for _ in range(count):
                self.node.ended(self.node.trigger("a")["id"])
            for words in lists:
                out, err = self.ctl(*words)
                self.assertEqual(err, note, words)
                self.assertEqual(self.ctl(*words, "--limit", "50"), (out, ""))
        self.assertEqual(self.ctl("audit", "list")[1], NOTE)

    def test_cut_lists_of_rounds_hosts_and_missed_times(self):
        self.enterContext(Fleet(self.node)).add("web-1")
        self.node.create(name="first", schedule="@every 2s", command="true", placement={"hosts": ["web-1"]})
        self.node.create(name="second", depends_on=["first"], command="true")
        self.node.create(name="gaps", schedule="@every 1s", command="true")
        for count, note in ((5, ""), (50, NOTE)):
            for action in ("pause", "resume") * count:
                self.node.post(f"/api/v1/jobs/gaps/{action}")
                self.node.clock.step(1.25)
            for words in ("round list", "host runs web-1", "job missed gaps"):
                self.assertEqual(self.ctl(*words.split())[1], note, words)

    def test_status_with_clock_skew(self):
        self.node.create(name="broken", schedule="@yearly", command="false")
        self.node.ended(self.node.trigger("broken")["id"])
        behind = Clock(self.node.clock.now() - 30 * 86400)
        out, err = self.ctl("status", "--check", "-o", "json", environment=behind.environment, code=4)
        self.assertEqual([problem["job_name"] for problem in json.loads(out)["problems"]], ["broken"])
        self.assertNotIn("starts_per_second", out)
        self.assertIn("the time of this machine", err)

    def test_each_job_has_one_line(self):
        jobs = {"a" * 32: {"schedule": "0 2 * * *"}, "often": {"schedule": "5,20,35,50 8-18 * * mon-fri", "command": "false"},
                "far": {"schedule": "@daily", "timezone": "America/Argentina/Buenos_Aires"}, "step": {"depends_on": ["a" * 32]}}
        for name, fields in jobs.items():
            self.node.create(name=name, **{"command": "true", "timezone": "Europe/Berlin", "retry_policy": {"max_attempts": 1}, **fields})
        for name in ("often", "far"):
            self.node.ended(self.node.trigger(name)["id"])

        for columns, width in (("", 80), ("0", 80), ("90x", 80), ("100", 100), ("120", 120), ("200", 200)):
            lines = self.for_people("job", "list", COLUMNS=columns)
            rows = lines[1:1 + len(jobs)]
            self.assertCountEqual([row.split()[0] for row in rows], jobs, lines)
            self.assertLessEqual(max(map(len, lines)), width)
            self.assertRegex("\n".join(lines), r"(?m)^a{32} .*0 2 \* \* \*")
            self.assertRegex("\n".join(lines), r"(?m)^often .*failed")
            self.assertIn("Europe/Berlin", "".join(lines))
            self.assertEqual(("…" in "".join(rows), "--wide" in lines[-1]), (width <= 100, width <= 100), lines)
        self.assertIn(jobs["often"]["schedule"], "".join(self.for_people("job", "list", "--wide")))

    def test_runs_have_one_time_zone(self):
        for name, zone in (("a", "Europe/Berlin"), ("b", "Europe/London")):
            self.node.create(name=name, timezone=zone, **JOB)
            self.node.ended(self.node.trigger(name)["id"])
        self.assertRegex("".join(self.for_people("run", "list", TZ="Asia/Tokyo")), r"TIME \(local\).* 09:35.* 09:35")
        self.assertRegex("".join(self.for_people("run", "list", "--job", "a", TZ="Asia/Tokyo")), r"TIME \(Europe/Berlin\).* 01:35")

    def test_a_job_shows_its_timeout_once(self):
        for concurrency in ("forbid", "allow"):
            self.node.create(name=concurrency, concurrency=concurrency, timeout="7m", **JOB)
            self.assertEqual("".join(self.for_people("job", "get", concurrency)).count("Timeout"), 1)


if __name__ == "__main__":
    unittest.main()
