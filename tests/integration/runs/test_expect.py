# ctest: tier=ci once
"""The job field `expect`, and the usage of runs, on a node and on hosts."""
import contextlib
import http.server
import sys
import threading
import unittest

from support.ctl import CtlCase
from support.fleet import Fleet
from support.harness import Node, wait_for
from support.members import free_port

EXPECT_TEXTS_MAX = 16
EXPECT_TEXT_MAX = 256
MISSING = 'the output does not contain "saved" (expect.output_contains)'
MIB = 1 << 20
PLACES = {"node": {}, "host": {"placement": {"hosts": ["web-1"]}}}
# A grandchild that takes 40 MiB and 50 ms of processor time.
WORK = f"""sh -c '{sys.executable} -S -c "import time
a = bytes([1]) * {40 * MIB}
while time.process_time() < 0.05: pass"; true'; echo done"""


class Endless(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        with contextlib.suppress(ConnectionError):
            while True:
                self.wfile.write(b"." * MIB)

    def log_message(self, *_):
        pass


class Expect(CtlCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node(config=f'agents: {{address: "127.0.0.1:{free_port("127.0.0.1")}"}}\n'))
        cls.server = f"127.0.0.1:{cls.node.port}"
        cls.fleet = cls.enterClassContext(Fleet(cls.node))
        cls.fleet.add("web-1", "web-2")

    @classmethod
    def tearDownClass(cls):
        pass

    def send(self, name, **fields):
        document = {"name": name, "schedule": "@manually", "command": "true", "retry_policy": {"max_attempts": 1}, **fields}
        return self.node.post("/api/v1/jobs", {key: value for key, value in document.items() if value is not None})

    def run_once(self, name, command, **fields):
        answer = self.send(name, command=command, **fields)
        self.assertEqual(answer.status, 201, answer)
        return self.node.ended(self.node.trigger(name)["id"])

    def assert_broken(self, run, error):
        self.assertEqual([run.get(key) for key in ("status", "cause", "exit_code", "error")], ["failed", "expectation", 0, error])

    def test_the_field_has_a_normal_form(self):
        job = self.send("form", expect={"min_duration": "600s", "output_contains": "a", "output_lacks": []}).json
        self.assertEqual(job["expect"], {"min_duration": "10m", "output_contains": ["a"]})
        self.ctl("job", "update", "form", "--expect-no-output", "b,c", "--expect-no-output", "d", "--expect-min-duration", "0s")
        self.assertEqual(self.job("form")["expect"], {"output_contains": ["a"], "output_lacks": ["b,c", "d"]})
        exported = self.file("form.yaml", self.out("job", "export"))
        before = self.job("form")["expect"]
        self.ctl("job", "update", "form", "--expect-no-output", "", "--expect-output", "")
        self.assertNotIn("expect", self.job("form"))
        self.ctl("job", "apply", "-f", str(exported))
        self.assertEqual(self.job("form")["expect"], before)
        answer = self.node.patch("/api/v1/jobs/form", {"schedule": "@daily", "ping": {"grace": "5m"}})
        self.assertEqual((answer.status, answer.json.get("expect")), (200, None))

    def test_wrong_rules_are_refused(self):
        most = [f"{i:0{EXPECT_TEXT_MAX}}" for i in range(2 * EXPECT_TEXTS_MAX)]
        self.assertEqual(self.send("most", expect={"output_contains": most[::2], "output_lacks": most[1::2]}).status, 201)
        for expect, field, text in (("10m", "", "must be an object"),
                                    ({"output_contain": "a"}, "/output_contain", "output_contains"),
                                    ({"min_duration": "2h"}, "/min_duration", "timeout of 2h"),
                                    ({"output_contains": "no ERROR", "output_lacks": "ERROR"}, "/output_lacks", "no run could succeed"),
                                    *(({"output_lacks": wrong}, "/output_lacks", "one line")
                                      for wrong in ("", "a\n", 5, [["a"]], {"a": "b"}, most[0] + "x", most[:EXPECT_TEXTS_MAX + 1]))):
            with self.subTest(expect):
                self.problem(self.send("wrong", expect=expect, timeout="2h"), 422, "INVALID", contains=text, field="/expect" + field)
        answer = self.send("wrong", expect={"min_duration": "1s"}, schedule="@daily", ping={"grace": "5m"}, command=None, retry_policy=None)
        self.problem(answer, 422, "INVALID", contains="runs elsewhere", field="/expect/min_duration")

    def test_a_success_that_breaks_a_rule_fails(self):
        for place, fields in PLACES.items():
            with self.subTest(place):
                run = self.run_once(f"short-{place}", "true", expect={"min_duration": "10m"}, **fields)
                self.assert_broken(run, "the run took less than 10m (expect.min_duration)")
                self.assert_broken(self.run_once(f"silent-{place}", "true", expect={"output_contains": "saved"}, **fields), MISSING)
                run = self.run_once(f"good-{place}", r"sleep 0.05; printf 'sa\033[1mved' >&2", **fields,
                                    expect={"min_duration": "20ms", "output_contains": "saved", "output_lacks": "ERROR"})
                self.assertEqual((run["status"], run.get("cause")), ("success", None))

    def test_the_overview_gives_the_rule_and_not_the_output(self):
        for place, fields in PLACES.items():
            self.run_once(f"told-{place}", "echo all is well", expect={"output_contains": "saved"}, **fields)
            self.assertEqual(self.node.get(f"/api/v1/jobs/told-{place}/attention").json["attention"]["last_error"], MISSING)
        for job in self.node.get("/api/v1/jobs").json["jobs"]:  # status shows only 10
            if not job["name"].startswith("told-"):
                self.node.delete(f"/api/v1/jobs/{job['id']}?cancel=true")
        self.assertRegex(self.out("status"), 'same error: .*the output does not contain "saved".*\n.*told-node ')

    def test_output_that_is_not_kept_counts(self):
        half = f"head -c {6 * MIB} /dev/zero | tr '\\0' ."
        for place, fields in PLACES.items():
            with self.subTest(place):
                run = self.run_once(f"long-{place}", f"{half}; echo ERROR; {half}", expect={"output_lacks": "ERROR"}, **fields)
                self.assert_broken(run, 'the output contains "ERROR" (expect.output_lacks)')
                self.assertEqual(run["attempts"][0]["output_bytes"], 12 * MIB + 6)
                self.assertFalse(b"ERROR" in self.node.get(f"/api/v1/executions/{run['id']}/output").body)

    def test_other_ends_keep_their_result(self):
        rules = {"output_contains": "saved"}
        run = self.run_once("skips", "exit 3", expect=rules, skip_exit_codes=[3])
        self.assertEqual((run["status"], run["reason"]), ("success", "skips_rest"))
        run = self.run_once("fails", "exit 4", expect=rules)
        self.assertEqual((run.get("cause"), run["error"]), (None, "the process exited with code 4"))

    def test_retries_and_dependents_follow(self):
        for place, fields in PLACES.items():
            with self.subTest(place):
                run = self.run_once(f"retried-{place}", 'echo try; [ "$CHRONOS_ATTEMPT" = 1 ] || echo saved', **fields,
                                    expect={"output_contains": "saved"}, retry_policy={"max_attempts": 3, "initial_interval": "100ms"})
                self.assertEqual([(one["outcome"], one.get("cause"), one["output_bytes"], "usage" in one) for one in run["attempts"]],
                                 [("failed", "expectation", 4, True), ("success", None, 10, True)])
        self.send("parent", command='echo a=1 >>"$CHRONOS_OUTPUTS"', outputs=["a"], expect={"output_contains": "saved"})
        self.send("mend", schedule=None, depends_on=[{"job": "parent", "on": "failed"}])
        self.assertNotIn("outputs", self.node.ended(self.node.trigger("parent")["id"]))
        wait_for(lambda: self.node.executions("mend", status="success"), "the job that waits for a failure")

    def test_each_host_must_meet_the_rules(self):
        run = self.run_once("all", '[ "$CHRONOS_NODE_ID" = web-2 ] || echo saved', expect={"output_contains": "saved"},
                            placement={"hosts": ["web-*"], "all": True})
        self.assertEqual(run["error"], f"1 of 2 hosts failed: web-2: {MISSING}")
        hosts = self.node.get(f"/api/v1/executions/{run['id']}/hosts").json["hosts"]
        self.assertEqual({one["host"]: (one.get("cause"), one["output_bytes"], one["usage"]["cpu_ms"] > 0) for one in hosts},
                         {"web-1": (None, 6, True), "web-2": ("expectation", 0, True)})

    def test_an_autonomous_host_applies_the_rules(self):
        self.send("alone", schedule="* * * * * *", autonomous=True, expect={"output_contains": "saved"}, **PLACES["host"])
        run = wait_for(lambda: self.node.executions("alone", status="failed"), "a report of the host")[-1]
        self.assert_broken(run, MISSING)
        self.assertGreater(run["usage"]["peak_memory_bytes"], 0)

    def test_usage_includes_children(self):
        for place, fields in PLACES.items():
            with self.subTest(place):
                run = self.run_once(f"work-{place}", WORK, **fields)
                self.assertEqual(run["output"], "done\n")
                self.assertEqual(run["usage"], run["attempts"][0]["usage"])
                self.assertTrue(50 <= run["usage"]["cpu_ms"] < 10000, run)
                self.assertTrue(40 * MIB <= run["usage"]["peak_memory_bytes"] < 1000 * MIB, run)

    def test_a_webhook_has_rules_and_no_usage(self):
        webhook = {"url": f"http://{self.server}/health", "method": "GET"}
        run = self.run_once("hook", None, webhook=webhook, expect={"output_contains": "saved"})
        self.assertEqual([run.get(key) for key in ("status", "status_code", "error", "usage")], ["failed", 200, MISSING, None])

    def test_an_answer_that_is_not_read_to_its_end_proves_no_absence(self):
        with http.server.HTTPServer(("127.0.0.1", 0), Endless) as server:
            threading.Thread(target=server.handle_request, daemon=True).start()
            webhook = {"url": f"http://127.0.0.1:{server.server_port}/", "method": "GET"}
            run = self.run_once("endless", None, webhook=webhook, expect={"output_lacks": "ERROR"})
        self.assertEqual((run["status"], run["output_lost"]), ("failed", True))
        self.assertIn("a part of the output is lost", run["error"])


if __name__ == "__main__":
    unittest.main()
