# ctest: tier=ci once
"""Secrets stay out of output, errors, messages and syslog; the path of a chat's URL is one."""
import base64
import json
import os
import socket
import tempfile
import unittest
from pathlib import Path

from support.harness import Node, Receiver, TestCase, wait_for

MASK, SECRET, LINES = "********", "Xq7Lm2Zr9-only-ours", "Xq7L first\nab\nXq7L last\n"
HOOK = "/services/T0/B0/Xq7Lhook"


class Masks(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        (cls.folder / "key").write_text("ab" * 32)
        (cls.folder / "key").chmod(0o600)
        cls.syslog = cls.enterClassContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        cls.syslog.bind(f"{cls.folder}/log")
        cls.syslog.settimeout(60)
        cls.echo = cls.enterClassContext(Receiver(lambda path, nth: (404, {}, repr(cls.echo.received[-1][1:]).encode())))
        cls.node = cls.enterClassContext(Node(f"secrets: {{key_file: {cls.folder}/key}}\nexecutors: {{shell: {{syslog_socket: {cls.folder}/log}}}}\n",
                                              environment={"TOKEN": SECRET, "SHORT": "12345"}))
        for name, value, secret in (("LINES", LINES, True), ("LONG", "/Xq7L" + "/deep" * 100, True), ("PLAIN", "plain text", False)):
            assert cls.node.put(f"/api/v1/variables/{name}", {"value": value, "secret": secret}).status == 201

    def start(self, executor="shell", ignore_advice=None, **config):
        job = self.node.create(name=f"job-{len(self.node.get('/api/v1/jobs').json['jobs'])}", schedule="@manually", executor=executor, config=config,
                               retry_policy={"max_attempts": 1}, ignore_advice=ignore_advice)
        return self.node.trigger(job["id"])["id"]

    def output(self, run):
        return self.node.get(f"/api/v1/executions/{run}/output").body.decode()

    def test_each_kind_of_secret(self):
        (self.folder / "token").write_text("from-a-file\n")
        env = {"A": "${env:TOKEN}", "B": f"${{file:{self.folder}/token}}", "C": "${var:LINES}", "D": "${var:PLAIN}", "E": "${env:SHORT}",
               "DB_PASSWORD": "written-out", "F": "postgres://app:in-the-url@db/x", "G": "ordinary"}
        config = {"command": 'echo "$A,$B,$C,$D,$E,$DB_PASSWORD,in-the-url,$G"; printf X', "env": env}
        wanted = f"{MASK},{MASK},{MASK}\n,plain text,12345,{MASK},{MASK},ordinary\nX"
        self.assertEqual(self.node.ended(self.start(**config))["output"], wanted)
        self.assertEqual(self.node.post("/api/v1/executors/shell/test", {"config": config}).json["output"], wanted)

    def test_values_that_do_not_work_as_they_seem(self):
        for value, secret, said in (("12345", True, "not masked"), ("123456", True, ""), ("1", False, ""), ("${vault:x}", False, "another store")):
            warnings = self.node.put("/api/v1/variables/V", {"value": value, "secret": secret}).json.get("warnings", [])
            self.assertEqual([said in warning for warning in warnings], [True] if said else [], value)
        self.assertIn("another secret store", self.node.put("/api/v1/notifiers/n", {"webhook": {"url": "${vault:x}"}}).json["detail"])

    def test_a_reference_to_another_store_gets_no_mask(self):
        env = {"PASSWORD": "${vault:app/db#password}", "TOKEN": "${secret:hunter22}"}
        run = self.node.ended(self.start(command='echo "$PASSWORD $TOKEN"', env=env, ignore_advice=["reference_stays_text"]))
        self.assertEqual(run["output"], f"{env['PASSWORD']} {MASK}\n")
        self.assertEqual(self.node.get(f"/api/v1/jobs/{run['job_name']}").json["config"]["env"], {**env, "TOKEN": MASK})
        config = {"url": "http://127.0.0.1:1/", "auth": {"type": "bearer", "token": "${vault:x}"}, "headers": {"X-Token": "${vault:x}"}}
        job = self.node.post("/api/v1/jobs?dry_run=true", {"name": "hook", "schedule": "@manually", "webhook": config,
                                                           "ignore_advice": ["reference_stays_text"]}).json
        self.assertEqual(job["config"], config)

    def test_live_output_across_two_reads(self):
        os.mkfifo(gate := self.folder / "gate")
        run = self.start(command=f'printf "a %.8s" "$A"; read _ < {gate}; echo "${{A#????????}} b"', env={"A": "${env:TOKEN}"})
        self.assertEqual(wait_for(lambda: self.node.execution(run)["status"] == "running" and self.output(run), "live output"), "a ")
        gate.write_text("\n")
        self.assertEqual(self.node.ended(run)["output"], f"a {MASK} b\n")

    def test_a_beginning_is_masked_only_at_a_cut(self):
        for streams, label in (({}, ""), ({"streams": "separate"}, "stderr: ")):
            for end, shown in (("exit 0", SECRET[:8]), ("exit 1", SECRET[:8]), ("kill -9 $$", MASK)):
                run = self.start(command=f'printf "a %.8s" "$A" >&2; {end}', env={"A": "${env:TOKEN}"}, **streams)
                self.assertEqual(self.node.ended(run)["output"].rstrip("\n"), f"{label}a {shown}")

    def test_the_cut_of_long_output(self):
        run = self.node.ended(self.start(command='yes "$A" | head -n 300000', env={"A": "${env:TOKEN}"}))
        head, _, tail = self.output(run["id"]).partition(" bytes left out ...")
        self.assertEqual(set(head.rpartition("\n...")[0]), {"*", "\n"})
        self.assertEqual(set(tail), {"*", "\n"})

    def test_labels_and_syslog(self):
        run = self.start(command='printf "1 %s2\\n" "$A" >&2', env={"A": "${var:LINES}"}, streams="separate", syslog=True)
        self.assertEqual(self.node.ended(run)["output"], f"stderr: 1 {MASK}\nstderr: 2\n")
        self.assertEqual([self.syslog.recv(9999).decode().partition("]: ")[2] for _ in range(2)], [f"1 {MASK}", "2"])

    def test_errors_and_messages(self):
        with Receiver() as chat:
            self.assertEqual(self.node.put("/api/v1/notifiers/told", {"webhook": {"url": chat.url, "form": "json"}, "group_wait": "0s"}).status, 201)
            run = self.node.ended(self.start(command="true", cwd="${var:LONG}"))
            self.assertIn(f'cannot enter the directory "{MASK}": ', run["error"])
            wait_for(lambda: any(json.dumps(run["error"]).encode() in body for *_, body in chat.received), "a message with that error")
            self.node.delete("/api/v1/notifiers/told")
        self.assertIn(f'cwd: "{MASK} " is not an absolute path', self.node.ended(self.start(command="true", cwd="${var:LINES}"))["error"])
        self.assertNotIn("Xq7L", self.node.log())

    def test_a_server_repeats_the_request(self):
        run = self.start("http", url=self.echo.url + "/?token=${env:TOKEN}", body='{"a": "${env:TOKEN}"}',
                         auth={"type": "basic", "username": "ab", "password": "written-here"})
        output = self.node.ended(run)["output"]
        self.assertIn("Basic " + base64.b64encode(b"ab:").decode() + MASK, output)
        self.assertEqual(output.count(MASK), 3, output)

    def test_a_secret_in_a_query_or_a_form(self):
        for value, sent in (("Xq7L+y/77= &%", "Xq7L%2By%2F77%3D%20%26%25"), ("Xq7L%2By", "Xq7L%2By"), ("Xq7L&page=2", "Xq7L&page=2")):
            self.node.put("/api/v1/variables/PAIR", {"value": value, "secret": True})
            self.node.put("/api/v1/variables/QUERY", {"value": "q=a+b"})
            config = {"url": self.echo.url + "/?${var:QUERY}&t=${var:PAIR}", "body": "a=1&t=${var:PAIR}"}
            for number, params in enumerate(({}, {"params": {"unused": {"default": "1"}}})):
                name = f"pair-{number}"
                self.node.create(name=name, schedule="@manually", executor="http", config=config, **params)
                run = self.node.ended(self.node.trigger(name)["id"])
                self.node.delete(f"/api/v1/jobs/{name}")
                _, path, _, body = self.echo.received[-1]
                self.assertEqual((path, body.decode()), (f"/?q=a+b&t={sent}", f"a=1&t={sent}"))
                self.assertNotIn("Xq7L", run["output"])

    def test_the_path_of_a_chat(self):
        for form in ("slack", "teams"):
            path, config = f"/api/v1/notifiers/{form}", {"url": self.echo.url + HOOK, "form": form}
            shown = self.node.put(path, {"executor": "http", "config": config}).json["config"]
            self.assertEqual(shown["url"], f"{self.echo.url}/{MASK}")
            self.assertEqual(self.node.put(path, {"executor": "http", "config": shown, "description": "edited"}).status, 200)
            for change in ({"form": "json"}, {"url": f"http://localhost:1/{MASK}"}):
                self.assertIn("write", self.node.put(path, {"executor": "http", "config": {**shown, **change}}).json["detail"])
            run = self.node.ended(self.node.post(path + "/test").json["id"])
            self.assertEqual(self.echo.received[-1][1], HOOK)
            self.assertIn(f"'/{MASK}'", run["output"])
        url = "https://hooks.slack.com" + HOOK  # never called
        job = self.node.create(name="posts", schedule="@manually", executor="http", config={"url": url})
        self.assertEqual(job["config"]["url"], f"https://hooks.slack.com/{MASK}")
        self.assertEqual(self.node.put("/api/v1/jobs/posts", {**job, "description": "edited"}).status, 200)
        old = "https://a.logic.azure.com:443/workflows/Xq7Lhook?sig="
        job = self.node.create(name="from-a-file", schedule="@manually", executor="http", config={"url": old + "signature"})
        self.assertIn("ETag", self.node.put("/api/v1/jobs/from-a-file?dry_run=true", {**job, "config": {"url": old + MASK}}).headers)  # no change
        self.node.create(name="curls", schedule="@manually", executor="shell", config={"command": "true", "env": {"HOOK": url}})
        for path in ("notifiers", "notifiers/slack", "jobs", "jobs/posts/versions", "jobs:export", "audit"):
            answer = self.node.get(f"/api/v1/{path}")
            self.assertEqual((answer.status, b"Xq7Lhook" in answer.body), (200, False), path)

    def test_a_variable_becomes_secret(self):
        for secret in (False, True):
            self.node.put("/api/v1/variables/LATE", {"value": "told-too-early", "secret": secret})
        self.assertEqual(self.node.get("/api/v1/audit").body.count(b"told-too-early"), 1)


if __name__ == "__main__":
    unittest.main()
