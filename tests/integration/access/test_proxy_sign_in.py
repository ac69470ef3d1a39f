# ctest: tier=ci once
"""An authenticating proxy names the person and the groups. The test itself is the proxy; ldap_guide.py has a real one."""
import contextlib
import http.client
import json
import subprocess
import unittest

from support.harness import BUILD, DEADLINE_S, TestCase, wait_for
from support.joining import JoinCase, Machine
from support.releases import blocks_of, take_snapshot
from support.cases.sign_in import PROXY, PROXY_SECRET, SANITIZERS, SESSION, bearer, hang_up, proxy_headers, sign_in_as_proxy

TRUSTS = "server: {http: {trusted_proxies: [127.0.0.1]}}\n"
WEB, ALL = "editor of team=web", "viewer of all jobs"
SETTINGS = (f"  proxy:\n    secret: {PROXY_SECRET}\n    people: {{cem: operator}}\n"
            "    roles: {ops: administrator, staff: viewer, web: {role: editor, tags: {team: web}}}\n")


def reload(node, old="", new=""):
    (node.work / "chronos.yaml").write_text(node.config.replace(old, new))
    hang_up(node)


class OneNode(TestCase):
    def setUp(self):
        self.node = self.enterContext(Machine(TRUSTS, SETTINGS))

    def send(self, headers, address="127.0.0.1"):
        """Returns the status and the body. `headers` is a list, so that a header can occur twice."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.node.port, timeout=DEADLINE_S, source_address=(address, 0))) as connection:
            connection.putrequest("GET", PROXY)
            for name, value in headers:
                connection.putheader(name, value)
            connection.endheaders()
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    def test_a_session(self):
        made = sign_in_as_proxy(self.node, "ana", "others , staff,web")
        self.assertEqual([made[key] for key in ("name", "grant", "grants", "sign_in")], ["proxy:ana", WEB, [WEB, ALL], ["token", "proxy"]])
        self.assertEqual(sign_in_as_proxy(self.node, "cem")["grants"], ["operator of all jobs"])
        listed = {one["name"]: one for one in self.node.get("/api/v1/sessions").json["sessions"]}
        self.assertEqual((listed["proxy:ana"]["kind"], listed["proxy:ana"]["account"]), ("proxy", {"subject": "ana", "groups": ["staff", "web"]}))
        self.assertRegex(self.node.ctl("audit", "list", "--wide"), f"proxy:ana +{WEB} .*session.create")
        self.assertIn("works only on the web page", self.node.ctl("login", "ana", stdin="her password\n", code=1))

        self.assertEqual(self.node.patch(SESSION, {"grant": ALL}, headers=bearer(made["token"])).status, 204)
        self.node.stop()
        self.assertEqual(self.node.start().get(SESSION, headers=bearer(made["token"])).json["grant"], ALL)
        self.node.ctl("session", "delete", "proxy:ana")
        self.assertFalse(self.node.accepts(made["token"]))

    def test_a_read_that_waits_for_a_change_has_the_rights_after_it(self):
        headers = bearer(sign_in_as_proxy(self.node, "ana", "staff,web")["token"])

        def read_after(change):
            applied = int(self.node.get(SESSION, headers=headers).headers["X-Chronos-Applied-Index"])
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.node.port, timeout=DEADLINE_S)) as connection:
                connection.request("GET", SESSION, headers={**headers, "X-Chronos-Min-Index": applied + 1})
                self.assertEqual(change().status, 204)
                return json.load(connection.getresponse())

        self.assertEqual(read_after(lambda: self.node.patch(SESSION, {"grant": ALL}, headers=headers))["grant"], ALL)
        self.assertEqual(read_after(lambda: self.node.delete(SESSION, headers=headers)).get("status"), 401)

    def test_a_refusal_says_why(self):
        good = proxy_headers("ana", "ops")
        rows = [(good.items(), "127.0.0.2", 401, "server.http.trusted_proxies"),
                ({**good, "X-Forwarded-For": "127.0.0.1"}.items(), "127.0.0.2", 401, "server.http.trusted_proxies"),
                (list(good.items())[:2], "127.0.0.1", 401, "X-Chronos-Proxy-Secret is missing"),
                (proxy_headers("ana", "ops", PROXY_SECRET[:-1]).items(), "127.0.0.1", 401, "X-Chronos-Proxy-Secret is not auth.proxy.secret"),
                (list(good.items())[1:], "127.0.0.1", 400, "Remote-User, in which the proxy names the person, is missing"),
                (proxy_headers("a" * 58, "ops").items(), "127.0.0.1", 400, "has more than 57 bytes"),
                (proxy_headers("a\tb", "ops").items(), "127.0.0.1", 400, "has a control character"),
                (proxy_headers("Cem").items(), "127.0.0.1", 403, "no role for proxy:Cem, and the header Remote-Groups names no groups")]
        for headers, address, status, words in rows:  # fewer than the 10 lines that the log takes in a second
            answer = self.send(headers, address)
            self.assertEqual(answer[0], status, answer)
            self.assertIn(words, json.loads(answer[1])["detail"])
            self.assertRegex(self.node.log().splitlines()[-1], f"a sign-in was refused.*{words}")

        for name, value in good.items():
            status, body = self.send([*good.items(), (name.lower(), value)])
            self.assertEqual((status, f"more than one header {name}" in body), (400, True), body)
        self.problem(self.node.get(PROXY, headers=proxy_headers("eve", "x,y")), 403, "FORBIDDEN", r'the groups \"x\", \"y\"')
        status, body = self.send([*proxy_headers("eve", "<b>&").items(), ("Accept", "text/html")])
        self.assertEqual((status, '"&lt;b>&amp;"' in body), (403, True), body)

    def test_guesses_wait_and_lock_nobody_out(self):
        self.assertIn(429, (self.node.get(PROXY, headers=proxy_headers("ana", "ops", f"guess-{i}")).status for i in range(100)))
        self.assertEqual(sign_in_as_proxy(self.node, "ana", "ops")["role"], "administrator")

    def test_no_other_route_reads_the_headers(self):
        viewer = sign_in_as_proxy(self.node, "bob", "staff")["token"]
        self.node.headers = proxy_headers("ana", "ops")
        for path in (SESSION, "/api/v1/jobs", PROXY + "/"):
            self.assertEqual(self.node.get(path).status, 401, path)
        self.assertEqual(self.node.get(SESSION, headers=bearer(viewer)).json["name"], "proxy:bob")

    def test_a_job_at_the_address_of_the_proxy(self):
        command = f"curl -s -o /dev/null -w '%{{http_code}}' -H 'Remote-User: ana' -H 'Remote-Groups: ops' http://{self.node.address()}{PROXY}"
        self.node.create(name="asks", schedule="@manually", command=command)
        run = self.node.ended(self.node.trigger("asks")["id"])["id"]
        self.assertEqual(self.node.get(f"/api/v1/executions/{run}/output").body, b"401")

    def test_a_new_secret_ends_the_sessions_and_the_codes(self):
        for old, new in (PROXY_SECRET, PROXY_SECRET.upper()), (SETTINGS, ""):
            token = sign_in_as_proxy(self.node, "ana", "ops")["token"]
            code = self.node.get(PROXY, headers=proxy_headers("ana", "ops")).headers["Location"].rpartition("/")[2]
            reload(self.node, old, new)
            self.assertFalse(self.node.accepts(token))
            self.assertEqual(self.node.post(SESSION, {"code": code}).status, 401)
            reload(self.node)
            self.assertFalse(self.node.accepts(token))

    def test_unused_codes_do_not_fill_the_table(self):
        """SESSIONS_OF_ONE_MAX is 100."""
        for _ in range(110):
            self.assertEqual(self.node.get(PROXY, headers=proxy_headers("ana", "staff")).status, 303)
        self.assertLessEqual(len(self.node.all_pages("/api/v1/sessions", "sessions")), 100)


class Secret(TestCase):
    def test_it_is_in_no_log_export_snapshot_or_response(self):
        node = Machine(TRUSTS + "logging: {level: debug}\n", SETTINGS.replace(f"    secret: {PROXY_SECRET}\n", ""))
        node.environment["CHRONOS_AUTH_PROXY_SECRET"] = PROXY_SECRET
        with node:
            node.invite()  # from now on, the node shares its settings
            self.assertIn("token", sign_in_as_proxy(node, "ana", "ops"))
            texts = [json.dumps(sign_in_as_proxy(node, *person)).encode() for person in (("eve", ""), ("", ""), ("ana", "ops", PROXY_SECRET + "x"))]

            node.create(name="env", schedule="@manually", command="env")
            run = node.ended(node.trigger("env")["id"])["id"]
            for reference in "${env:CHRONOS_AUTH_PROXY_SECRET}", f"${{file:{node.data_dir}/keys/member.json}}":
                answer = node.post("/api/v1/executors/shell/test", {"config": {"command": 'echo "$A" | rev', "env": {"A": reference}}})
                texts += [answer.body, answer.body[::-1]]

            paths = [path for path, methods in node.get("/api/v1/openapi.json").json["paths"].items() if "get" in methods and "{" not in path]
            texts += [node.get(path).body for path in (*paths, f"/api/v1/executions/{run}/output") if not path.endswith("/events")]
            texts += [node.ctl(kind, "export").encode() for kind in ("job", "audit")]
            texts += [b"".join(blocks_of(take_snapshot(node).read_bytes())), node.log().encode()]
            self.assertEqual([text for text in texts if PROXY_SECRET.encode() in text], [])

    def test_a_file_that_jobs_can_read_gets_a_warning(self):
        node = Machine(TRUSTS, SETTINGS)
        self.addCleanup(node.close)
        file = node.work / "chronos.yaml"
        file.write_text(node.config)
        for mode in 0o644, 0o640:
            file.chmod(mode)
            done = subprocess.run([BUILD / "bin/chronos", "config", "validate", "-f", file], capture_output=True, text=True, timeout=DEADLINE_S,
                                  env={**node.full_environment(), **SANITIZERS})
            self.assertEqual((done.returncode, "may read auth.proxy.secret" in done.stdout + done.stderr), (0, mode == 0o644), done)


class Cluster(JoinCase):
    def test_nodes_share_the_settings_and_the_sessions(self):
        first = self.machine(TRUSTS, auth=SETTINGS).start()
        second, third = self.grow(first)
        token = sign_in_as_proxy(first, "ana", "staff,web")["token"]
        wait_for(lambda: second.accepts(token) and third.accepts(token), "the session on each node")
        self.assertIn("trusted_proxies", sign_in_as_proxy(second, "ana", "ops")["detail"])

        def grant_on(node):
            return node.get(f"{SESSION}?consistent=true", headers=bearer(token)).json["grant"]
        self.assertEqual(second.patch(SESSION, {"grant": ALL}, headers=bearer(token)).status, 204)
        self.assertEqual(grant_on(third), ALL)
        reload(first, "staff: viewer, ")
        wait_for(lambda: grant_on(third) == WEB, "the removal on another node")

        second.kill9()
        third.kill9()
        wait_for(lambda: first.get("/ready").status == 503, "the loss of the majority")
        self.assertEqual(sign_in_as_proxy(first, "ana", "web")["status"], 503)
        self.assertTrue(first.accepts(token))

    def test_a_new_node_with_its_own_provider_gets_the_proxy(self):
        provider = '  oidc: {issuer: "http://127.0.0.1:1", client_id: none, roles: {none: viewer}}\n'
        first = self.machine(TRUSTS, auth=SETTINGS).start()
        second, = self.grow(first, count=1, auth=provider)
        token = sign_in_as_proxy(first, "ana", "web")["token"]
        wait_for(lambda: second.accepts(token), "the session on the new node")

        hang_up(second)  # a node ends the sessions that its settings do not accept
        self.assertEqual(second.stop(), 0)
        self.settle(first, second.start())
        self.assertEqual(second.get(SESSION, headers=bearer(token)).json["grant"], WEB)
        self.assertEqual(second.get(SESSION, headers=bearer("unknown")).json["sign_in"], ["token", "oidc", "proxy"])

        reload(first, "web: {", "www: {")
        wait_for(lambda: not second.accepts(token), "the removal on the new node")

    def test_it_waits_for_level_10(self):
        node = self.machine(TRUSTS, auth=SETTINGS)
        node.environment["CHRONOS_TEST_FEATURE_LEVEL"] = "9"
        self.problem(node.start().get(PROXY, headers=proxy_headers("ana", "ops")), 409, "CONFLICT", "upgrade all nodes")


if __name__ == "__main__":
    unittest.main()
