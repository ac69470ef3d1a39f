# ctest: tier=ci once timeout=300
"""Webhooks and notifiers with OAuth 2. The token server is a mock, because the tests make it fail; keycloak_oauth.py has a real one."""
import base64
import contextlib
import json
import re
import secrets
import socket
import threading
import unittest
from urllib.parse import parse_qsl, quote, unquote_plus

from support.cases.oauth import SECRET, OAuthCase, Server
from support.clock import Clock
from support.harness import BUILD, ROOT, rfc3339, wait_for
from support.ctl import CtlCase

JOBS = "/api/v1/jobs"
INVALID_TOKEN = {"WWW-Authenticate": 'Bearer realm="shop", error="invalid_token"'}
NOT_SENT = "no OAuth token, so the request itself was not sent: "


class WebhookOAuth(OAuthCase):
    program, ctl = BUILD / "bin" / "chronosctl", CtlCase.ctl

    def setUp(self):
        self.asked, self.tokens, self.revoked, self.calls = [], [], set(), []
        self.grant, self.failure, self.refusal = {"token_type": "Bearer", "expires_in": 300}, None, INVALID_TOKEN
        self.answer = lambda path, token: (200, {}, b"ok")
        self.gate = threading.Event()
        self.gate.set()
        self.provider = self.enterContext(Server(self.give_token, self.folder))
        self.api = self.enterContext(Server(self.serve_api))
        self.addCleanup(self.gate.set)
        self.clock = self.enterContext(Clock())
        self.server = self.start(clock=self.clock).address()

    def give_token(self, request, body):
        form = dict(parse_qsl(body.decode()))
        basic = base64.b64decode(request.headers.get("Authorization", "Basic ").split(" ")[1]).decode()
        self.asked.append({**form, **({"basic": [unquote_plus(part) for part in basic.split(":")]} if basic else {})})
        self.gate.wait()
        if self.failure:
            return self.failure
        self.tokens.append(f"ey{secrets.token_hex(4)}+a/b={secrets.token_hex(24)}")
        return 200, {}, json.dumps({"access_token": self.tokens[-1], **self.grant}).encode()

    def serve_api(self, request, body):
        token = request.headers.get("Authorization", "").removeprefix("Bearer ")
        self.calls.append((token, request.headers["Idempotency-Key"]))
        if token in self.revoked:
            return 401, self.refusal, f"{token} is revoked".encode()
        return self.answer(request.path, token)

    def webhook(self, path="/", **oauth):
        return {"url": self.api.url + path, "tls": self.tls,
                "oauth": {"token_url": self.provider.url + "/token", "client_id": "chronos", "client_secret": SECRET, **oauth}}

    def job(self, name, webhook=None, attempts=1, **more):
        policy = {"max_attempts": attempts, "initial_interval": "100ms"}
        return self.node.create(**{"name": name, "schedule": "@manually", "webhook": webhook or self.webhook(), "retry_policy": policy, **more})

    def run_job(self, name, status="success"):
        run = self.node.ended(self.node.trigger(name)["id"])
        self.assertEqual(run["status"], status, run)
        return run

    def test_the_example_of_the_guide(self):
        text = re.search(r"```yaml\n(name: close-day\n.*?)```", (ROOT / "docs/guides/commands-and-webhooks.md").read_text(), re.S)[1]
        text = text.replace("https://id.example.com", self.provider.url).replace("url: https://api.example.com", f"url: {self.api.url}")
        file = self.node.work / "job.yaml"
        file.write_text(text + f"  tls: {json.dumps(self.tls)}\n")
        self.set_secret(SECRET)
        self.ctl("job", "apply", "-f", str(file))
        self.assertEqual(self.asked, [])

        self.assertIn("can start", self.ctl("job", "check", "close-day")[0])
        self.assertEqual((self.asked, self.calls), ([{"grant_type": "client_credentials", "client_id": "chronos", "client_secret": SECRET,
                                                      "scope": "billing", "audience": "https://api.example.com"}], []))
        self.run_job("close-day")
        self.set_secret("another secret")
        self.run_job("close-day")
        self.assertEqual(([token for token, _ in self.calls], self.asked[1]["client_secret"]), (self.tokens, "another secret"))

        self.failure = 401, {}, b'{"error": "invalid_client"}'
        self.assertRegex("".join(self.ctl("job", "check", "close-day", code=1)), "(?s)cannot start.*invalid_client.*client_auth")

    def test_1000_jobs_at_midnight_cause_one_request(self):
        midnight = int(self.clock.now()) + 3600
        for number in range(1000):
            self.job(f"job-{number}", schedule=f"@at {rfc3339(midnight)}")
        self.clock.set(midnight)
        wait_for(lambda: len(self.calls) == 1000, "all requests", 240)
        self.assertEqual((len(self.asked), {token for token, _ in self.calls}, len(set(self.calls))), (1, set(self.tokens), 1000))

    def test_only_equal_options_share_a_token(self):
        others = [self.webhook(client_secret="a guess"), self.webhook(client_id="other"), self.webhook(scope="more"),
                  self.webhook(params={"audience": "x"}), {**self.webhook(), "tls": {"skip_verify": True}}, self.webhook(client_auth="basic")]
        for number, webhook in enumerate([self.webhook(), *others, self.webhook("/other")]):
            self.run_job(self.job(f"job-{number}", webhook)["name"])
        self.assertEqual([token for token, _ in self.calls], [*self.tokens, self.tokens[0]])
        self.assertEqual(self.asked[-1], {"grant_type": "client_credentials", "basic": ["chronos", SECRET]})

    def test_how_long_a_token_is_reused(self):
        for lifetime, reused_s, renewed_s in (3600, 3300, 3541), ("3600", 3300, 3541), (110, 0, 56), (None, None, 0):
            self.grant, before = {"expires_in": lifetime}, len(self.asked)
            name = self.job(f"job-{before}", self.webhook(scope=f"s{before}"))["name"]
            self.run_job(name)
            if reused_s is not None:
                self.clock.step(reused_s)
                self.run_job(name)
            self.assertEqual(len(self.asked), before + 1, lifetime)
            self.clock.step(renewed_s - (reused_s or 0))
            self.run_job(name)
            self.assertEqual(len(self.asked), before + 2, lifetime)

    def test_a_refused_token(self):
        self.job("a", attempts=2)
        self.run_job("a")

        self.revoked.update(self.tokens)
        run = self.run_job("a")
        self.assertEqual((len(run["attempts"]), run["output"]), (1, "ok"))
        self.assertEqual(self.calls[1:], [(token, self.calls[1][1]) for token in self.tokens])

        self.revoked.update(self.tokens)
        self.refusal = {}
        self.assertRegex(self.run_job("a")["attempts"][0]["error"], "answered 401 to a cached token")
        self.assertEqual(len(self.tokens), 3)

        for status, calls in (403, 1), (401, 2):  # The second call has a fresh token.
            self.answer = lambda *_, status=status: (status, INVALID_TOKEN, b"no")
            self.calls.clear()
            run = self.run_job("a", "failed")
            self.assertEqual((len(run["attempts"]), len(self.calls), run["status_code"]), (1, calls, status), run)
            self.assertIn("check oauth.scope", run["error"])
        self.assert_hidden(self.tokens)

    def test_failures_of_the_token_server(self):
        self.job("a", attempts=2)
        no_token = "answered 200 with no bearer token"
        for status, body, attempts, words in (
                (503, "down" * 20000, 2, "answered 503"), (429, {}, 2, "answered 429"), (408, {}, 2, "answered 408"),
                (401, {"error": "invalid_client", "error_description": "quoted"}, 1, "401 with invalid_client; .*oauth.client_auth"),
                (400, {"error": "quoted", "access_token": "quoted"}, 1, "answered 400"), (307, {}, 1, "answered 307"),
                (200, {"access_token": "quoted\r\nX-A: b"}, 1, no_token), (200, {"access_token": "quoted", "token_type": "DPoP"}, 1, no_token),
                (200, {"access_token": "quoted", "more": "x" * 65536}, 1, no_token)):
            self.failure = status, {"Location": self.api.url}, json.dumps(body).encode()
            run = self.run_job("a", "failed")
            self.assertEqual((len(run["attempts"]), run["status_code"]), (attempts, None), run)
            self.assertRegex(run["error"], f"{NOT_SENT}POST {self.provider.url} .*{words}")
            self.assertNotIn("quoted", json.dumps(run))

        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        self.job("unreachable", self.webhook(token_url=f"https://127.0.0.1:{closed.getsockname()[1]}/"), attempts=2)
        self.job("untrusted", {**self.webhook(), "tls": {}}, attempts=2)
        for name, attempts, words in ("unreachable", 2, "refused"), ("untrusted", 1, "tls.ca_file"):
            run = self.run_job(name, "failed")
            self.assertEqual(len(run["attempts"]), attempts)
            self.assertRegex(run["error"], f"{NOT_SENT}.*{words}")
        self.assertEqual(self.calls, [])

    def test_waiting_runs_end_alone_and_hold_no_connection(self):
        self.node.stop()
        self.node.config = "executors: {http: {max_connections_per_host: 1}}\n"
        self.node.start()
        self.gate.clear()
        first, second = (self.node.trigger(self.job(name)["name"])["id"] for name in ("first", "second"))
        wait_for(lambda: self.asked, "the request for a token")

        self.run_job(self.job("plain", self.api.url)["name"])
        self.job("hurried", timeout="200ms")
        self.assertRegex(self.run_job("hurried", "timeout")["error"], rf"{NOT_SENT}.* within 200ms \(timeout of the job\)")
        self.node.post(f"/api/v1/executions/{first}/cancel")
        self.assertEqual(self.node.ended(first)["status"], "cancelled")

        self.gate.set()
        self.assertEqual(self.node.ended(second)["status"], "success")
        self.assertEqual((len(self.asked), [token for token, _ in self.calls]), (1, ["", *self.tokens]))

    def test_the_timeout_includes_the_wait(self):
        held = threading.Event()
        self.addCleanup(held.set)
        self.answer = lambda *_: held.wait() and (200, {}, b"late")
        self.gate.clear()
        run = self.node.trigger(self.job("a", timeout="1h")["name"])["id"]
        wait_for(lambda: self.asked, "the request for a token")
        self.clock.step(3599)
        self.gate.set()
        run = self.node.ended(run)
        self.assertEqual(run["status"], "timeout", run)
        self.assertRegex(run["error"], r"within 3600s \(timeout of the job\)")

    def test_an_echoed_token_is_masked(self):
        def forms(token):
            as_json = token.replace("/", "\\/").replace("+", "\\u002B")
            return [token, as_json, json.dumps(as_json)[1:-1], quote(token, safe=""), token.replace("/", "&#x2F;").replace("=", "&#61;"), token[:40]]
        self.answer = lambda _, token: (500, {}, [bytes([byte]) for byte in ("x" * 300 + " ".join(forms(token))).encode()])
        self.assertEqual(self.run_job(self.job("a")["name"], "failed")["output"], "x" * 300 + " ".join(["********"] * 6))

        self.answer = lambda _, token: (200, {}, f'{{"id": 7, "sent": {{"a": "{forms(token)[1]}"}}}}'.encode())
        self.assertEqual(self.run_job(self.job("harmless", outputs={"id": "/id"})["name"])["outputs"], {"id": "7"})
        for name, pointer in ("whole", "/sent"), ("text", "/sent/a"):
            run = self.run_job(self.job(name, outputs={"sent": pointer}, attempts=2)["name"], "failed")
            self.assertIn("the output sent contains the access token", run["error"])
        self.assert_hidden(self.tokens)

    def test_a_redirect_to_another_server_loses_the_token(self):
        other = self.enterContext(Server(lambda request, _: (200, {}, f"{request.headers['Authorization']} {request.path}".encode())))
        self.answer = lambda path, token: (307, {"Location": "/own" if path == "/" else f"{other.url}/{quote(token, safe='')}"}, b"")
        self.assertEqual(self.run_job(self.job("a", {**self.webhook(), "follow_redirects": True})["name"])["output"], "None /********")
        self.assertEqual([token for token, _ in self.calls], self.tokens * 2)

    def test_the_token_server_has_the_rules_of_addresses(self):
        """Only loopback addresses are used: 127.0.0.1 stands for a denied network."""
        allowed = self.enterContext(socket.create_server(("127.0.0.2", 0))).getsockname()[1]
        with contextlib.suppress(OSError):  # localhost may have this address, too
            self.enterContext(socket.create_server(("::1", self.provider.server.server_port), family=socket.AF_INET6))
        for name, host in ("address", "127.0.0.1"), ("name", "localhost"):
            self.job(name, {**self.webhook(token_url=self.provider.url.replace("127.0.0.1", host)), "url": f"http://127.0.0.2:{allowed}/"})
        self.node.stop()
        self.node.config = 'executors: {http: {deny_networks: ["127.0.0.1", "::1"]}}\n'
        self.node.start()
        wait_for(lambda: len(re.findall("job cannot run on this node.*denies webhooks", self.node.log())) == 2, "the review of stored jobs")
        for name in "address", "name":
            self.assertRegex(self.run_job(name, "failed")["error"], f"{NOT_SENT}.*this node denies webhooks to")
        self.assertEqual(self.asked, [])

    def test_a_stored_secret_goes_to_no_other_server(self):
        shown, other = self.job("a")["config"], self.enterContext(Server(self.serve_api, self.folder)).url
        self.assertEqual(shown["oauth"]["client_secret"], "********")
        for change in {"url": other}, {"oauth": {**shown["oauth"], "token_url": other}}:
            for answer in (self.node.patch(f"{JOBS}/a", {"config": change}), self.node.post(f"{JOBS}/a/trigger", {"config": change}),
                           self.node.put(f"{JOBS}/a", {"name": "a", "schedule": "@manually", "webhook": {**shown, **change}})):
                self.problem(answer, 422, "INVALID")
        self.problem(self.node.patch(f"{JOBS}/a", {"config": {"oauth": {"token_url": other}}}), 422, "INVALID")
        self.assertEqual(self.node.patch(f"{JOBS}/a", {"webhook": self.api.url + "/moved"}).json["config"]["oauth"], shown["oauth"])
        self.assertNotIn("oauth", self.node.patch(f"{JOBS}/a", {"webhook": other}).json["config"])

    def test_a_notifier(self):
        self.assertEqual(self.node.put("/api/v1/notifiers/ops", {"webhook": self.webhook()}).status, 201)
        for _ in range(2):
            self.assertEqual(self.node.ended(self.node.post("/api/v1/notifiers/ops/test").json["id"])["status"], "success")
        self.assertEqual([token for token, _ in self.calls], self.tokens * 2)

    def test_mistakes(self):
        def without(name):
            return {**self.webhook(), "oauth": {key: value for key, value in self.webhook()["oauth"].items() if key != name}}
        url = self.provider.url
        for webhook, words in (
                *((without(name), f"{name}: is missing") for name in ("token_url", "client_id", "client_secret")),
                *((self.webhook(params={name: "x"}), f"remove {name}") for name in ("grant_type", "client_id", "client_secret")),
                ({**self.webhook(), "auth": {"type": "bearer", "token": "t"}}, "not possible with oauth"),
                ({**self.webhook(), "headers": {"authorization": "x"}}, "Authorization is made from oauth"),
                (self.webhook(token_url=self.api.url), "begins with https://"), (self.webhook(token_url="https://"), "not a valid"),
                (self.webhook(token_url=url.replace("//", "//a:b@")), "user or password"),
                (self.webhook(token_url=url + "/{{.JobName}}"), "no placeholders"), (self.webhook(token_url=url + "/${param:p}"), "oauth/token_url"),
                (self.webhook(client_secret="$CLIENT_SECRET"), "in oauth"),
                ({"url": url, "auth": {"type": "oauth2"}}, 'set the option \\"oauth\\"')):
            answer = self.node.post(JOBS, {"name": "a", "schedule": "@manually", "params": {"p": "x"}, "webhook": webhook})
            self.problem(answer, 422, "INVALID", contains=words)
        self.assertIn("set oauth in that webhook", json.dumps(self.job("login", url, outputs={"t": "/access_token"})["warnings"]))

    def test_a_cluster_with_nodes_of_0_9_refuses_it(self):
        node = self.start(clock=self.clock, environment={"CHRONOS_TEST_FEATURE_LEVEL": "9"})
        self.problem(node.post(JOBS, {"name": "a", "schedule": "@manually", "webhook": self.webhook()}), 422, "INVALID", contains="feature level 10")
        self.problem(node.put("/api/v1/notifiers/ops", {"webhook": self.webhook()}), 422, "INVALID", contains="feature level 10")


if __name__ == "__main__":
    unittest.main()
