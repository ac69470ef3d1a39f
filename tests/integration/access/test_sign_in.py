# ctest: tier=ci once
"""People sign in with a password, or with an identity provider (the server `oidc-provider`); each request of a sign-in can reach another
node of the cluster."""
import contextlib
import hashlib
import http.client
import http.server
import itertools
import json
import os
import pty
import re
import signal
import subprocess
import termios
import threading
import unittest
from urllib.parse import parse_qs, urlsplit

from support.harness import DEADLINE_S, LocalServer, Node, Receiver, TestCase, wait_for
from support.members import Member, free_port
from support.cases.sign_in import CTL, OIDC, SANITIZERS, SESSION, Browser, Provider, SingleSignOn, bearer, hang_up, user_line

ROOT_TOKEN = f"chr_{1:064x}"


CLIENTS = itertools.cycle(range(1, 255))


def new_client(node):
    """A connection from an address of its own: a node makes an address wait after ten wrong tokens."""
    return contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.port, timeout=DEADLINE_S, source_address=(f"127.0.1.{next(CLIENTS)}", 0)))


def status_of(node, headers):
    with new_client(node) as connection:
        connection.request("GET", SESSION, headers=headers)
        return connection.getresponse().status


class Cluster(TestCase):
    """Three nodes with one configuration."""

    @classmethod
    def setUpClass(cls):
        cls.nodes = []
        cls.addClassCleanup(lambda: [node.close() for node in cls.nodes])
        cls.users = {name: user_line(name, f"{name}'s pass phrase", role) for name, role in (("ana", "editor"), ("bob", "viewer"))}
        for number in (1, 2, 3):
            node = Member(number, peers=cls.nodes[:], bootstrap=number == 1)
            tokens = node.work / "tokens"
            tokens.write_text(f"root:{hashlib.sha256(ROOT_TOKEN.encode()).hexdigest()}\n")
            tokens.chmod(0o600)
            node.base = node.config + f"auth:\n  tokens_file: {tokens}\n"
            node.config = node.base + "  users:\n" + "".join(cls.users.values())
            node.headers = bearer(ROOT_TOKEN)
            cls.nodes.append(node.start())
        wait_for(lambda: all(sum(peer["voter"] for peer in n.status()["peers"]) == 3 for n in cls.nodes), "three voters")

    def configure(self, text):
        """The same for all nodes, without a restart."""
        for node in self.nodes:
            (node.work / "chronos.yaml").write_text(node.base + text)
            hang_up(node)

    def sign_in(self, node, name, password=None, status=201):
        answer = node.post(SESSION, {"name": name, "password": password or f"{name}'s pass phrase"}, headers={"Authorization": ""})
        self.assertEqual(answer.status, status, answer)
        return answer.json

    def test_a_password(self):
        first, second, third = self.nodes
        self.configure("  users:\n" + "".join(self.users.values()))
        made = self.sign_in(first, "ana")
        self.assertEqual((made["name"], made["role"], made["is_session"]), ("ana", "editor", True))
        mine = bearer(made["token"])
        for node in (second, third, first):  # at once, as behind a load balancer
            self.assertEqual(node.get(SESSION, headers=mine).json["name"], "ana")
        self.assertEqual(second.post("/api/v1/jobs", {"name": "a", "schedule": "@manually", "command": "true"}, headers=mine).status, 201)
        self.problem(third.get("/api/v1/tokens", headers=mine), 403, "FORBIDDEN")
        refused = [self.sign_in(second, *who, status=401) for who in (("ana", "wrong"), ("eve", "ana's pass phrase"))]
        self.assertEqual(refused[0]["detail"], refused[1]["detail"])
        self.assertRegex(second.log(), '(?s)reason="the password is wrong" principal=ana .*reason="the name is not in auth.users" principal="" ')
        self.assertEqual(refused[0]["sign_in"], ["token", "password"])
        self.assertEqual(third.get("/api/v1/jobs", headers={"Authorization": ""}).json["sign_in"], ["token", "password"])

        self.configure("  users:\n" + self.users["ana"].replace("editor", "administrator"))
        self.assertEqual(third.get("/api/v1/tokens", headers=mine).status, 200)
        self.sign_in(second, "bob", status=401)
        self.configure("  users:\n" + self.users["bob"])  # ana has left
        self.problem(first.get(SESSION, headers=mine), 401, "UNAUTHENTICATED")
        theirs = bearer(self.sign_in(third, "bob")["token"])
        self.assertEqual(second.get(SESSION, headers=theirs).status, 200)
        self.assertEqual(second.delete(SESSION, headers=theirs).status, 204)
        for node in self.nodes:
            wait_for(lambda: node.get(SESSION, headers=theirs).status == 401, "the end of the session on each node")
        entries = first.get("/api/v1/audit?action=session&consistent=true").json["entries"]
        self.assertEqual([(e["principal"], e["action"]) for e in entries[:2]], [("bob", "session.delete"), ("bob", "session.create")])

        (first.work / "chronos.yaml").write_text(first.base + "  users: {eve: {role: root}}\n")
        hang_up(first, "the configuration is not valid any more")
        self.sign_in(first, "bob")

    def refused_everywhere(self, headers):
        for node in self.nodes:
            wait_for(lambda: status_of(node, headers) == 401, "the end of the session on each node")

    def sessions(self):
        return self.nodes[0].get("/api/v1/sessions?consistent=true").json["sessions"]

    def test_sessions_of_a_removed_person_do_not_come_back(self):
        everybody, without_ana = "  users:\n" + "".join(self.users.values()), "  users:\n" + self.users["bob"]
        self.configure(everybody)
        follower = next(n for n in self.nodes if not n.status()["is_leader"])
        bob = bearer(self.sign_in(follower, "bob")["token"])

        def reload(text):
            (follower.work / "chronos.yaml").write_text(follower.base + text)
            hang_up(follower)

        def restart(text):
            follower.stop()
            follower.config = follower.base + text
            follower.start()

        for change in (reload, restart):
            ana = bearer(self.sign_in(follower, "ana")["token"])
            change(without_ana)
            if change is reload:  # the line comes back before the cluster has deleted the session
                change(everybody)
            self.refused_everywhere(ana)
            reload(everybody)
            self.assertEqual([status_of(n, who) for who in (ana, bob) for n in self.nodes], [401] * 3 + [200] * 3)
            self.assertNotIn("ana", [s["name"] for s in self.sessions()])
            self.assertRegex(follower.log(), r"session ended: .*\bana\b")

    def test_an_administrator_ends_sessions(self):
        first = self.nodes[0]
        self.configure("  users:\n" + "".join(self.users.values()))

        def ctl(*words):
            return subprocess.run([CTL, "--server", f"127.0.0.1:{first.port}", *words], capture_output=True, text=True, timeout=DEADLINE_S,
                                  env={"PATH": os.environ["PATH"], "CHRONOS_TOKEN": ROOT_TOKEN, **SANITIZERS})

        tokens = [self.sign_in(first, name)["token"] for name in ("ana", "ana", "bob", "bob")]
        ids = [hashlib.sha256(token.encode()).hexdigest() for token in tokens]
        listed = {s["id"]: s for s in self.sessions()}
        self.assertEqual([(listed[i]["name"], listed[i]["state"]) for i in ids], [("ana", "valid")] * 2 + [("bob", "valid")] * 2)
        self.assertNotIn("mark", listed[ids[0]])
        self.problem(first.get("/api/v1/sessions", headers=bearer(tokens[0])), 403, "FORBIDDEN")
        self.problem(first.delete(f"/api/v1/sessions/{ids[2]}", headers=bearer(tokens[0])), 403, "FORBIDDEN")
        self.assertRegex(ctl("session", "list").stdout, rf"{ids[2][:12]} +bob +password +valid")
        self.assertRegex(ctl("session", "delete", "ana", ids[2][:12]).stdout, r"ana: \d+ sessions ended\n\w+: 1 session ended\n")
        for token in tokens[:3]:
            self.refused_everywhere(bearer(token))
        self.assertEqual(first.get(SESSION, headers=bearer(tokens[3])).status, 200)
        self.assertIn('no session has the name or id "ana"', ctl("session", "delete", "ana").stderr)
        entry = first.get("/api/v1/audit?action=session.delete").json["entries"][0]
        self.assertEqual((entry["principal"], entry["before"]["name"]), ("root", "bob"))

    def test_what_is_revoked_writes_on_no_node(self):
        """The follower stands still during the revocation, and finds the request beside it."""
        self.configure("  users:\n" + "".join(self.users.values()))
        leader = next(n for n in self.nodes if n.status()["is_leader"])
        follower = next(n for n in self.nodes if n is not leader)
        writes = [("/api/v1/jobs", {"name": "late", "schedule": "@manually", "command": "true"}), ("/api/v1/pauses", {}),
                  ("/api/v1/executors/shell/test", {"config": {"command": "true"}})]
        for number, (path, body) in enumerate(writes * 4):
            if number % 2:
                token = self.sign_in(leader, "ana")["token"]
                revoke = f"/api/v1/sessions/{hashlib.sha256(token.encode()).hexdigest()}"
            else:
                token = leader.post("/api/v1/tokens", {"name": f"t{number}", "role": "editor"}).json["token"]
                revoke = f"/api/v1/tokens/t{number}"
            with new_client(follower) as connection:
                connection.request("GET", SESSION, headers=bearer(token))
                self.assertIn(b'"editor"', connection.getresponse().read())
                follower.process.send_signal(signal.SIGSTOP)
                try:
                    self.assertEqual(leader.delete(revoke).status, 204)
                    connection.request("POST", path, json.dumps(body), {**bearer(token), "Content-Type": "application/json"})
                finally:
                    follower.process.send_signal(signal.SIGCONT)
                answer = connection.getresponse()
                self.assertEqual(answer.status, 401, (path, answer.read()))
        self.assertEqual(leader.get("/api/v1/jobs/late").status, 404)
        self.assertEqual(leader.get("/api/v1/pauses").json["pauses"], [])

    def provider_lines(self, port, roles="{ops: editor, staff: viewer}"):
        return ("  users:\n" + self.users["bob"] + f"  oidc:\n    issuer: http://127.0.0.1:{port}\n    client_id: chronos\n"
                f"    client_secret: \"a secret: with + signs\"\n    roles: {roles}\n")

    def through(self, browser, name):
        """Begins at the first node, comes back to the second, and takes the session from the third."""
        first, second, third = self.nodes
        back = browser.walk(f"http://127.0.0.1:{first.port}{OIDC}", name, f"{OIDC}/callback?")
        self.assertTrue(back.startswith(f"http://127.0.0.1:{first.port}/"), back)
        return *browser.open(back, port=second.port), third

    def test_an_identity_provider(self):
        first, second, third = self.nodes
        for algorithm in ("RS256", "ES256"):
            with self.subTest(algorithm=algorithm):
                port = free_port("127.0.0.1")
                provider = Provider(algorithm, port, [f"http://127.0.0.1:{first.port}{OIDC}/callback"])
                self.addCleanup(provider.stop)
                redirect = f"    redirect_uri: http://127.0.0.1:{first.port}{OIDC}/callback\n" if algorithm == "RS256" else ""
                self.configure(self.provider_lines(port) + redirect)
                browser = Browser()
                status, page, body, node = self.through(browser, "ana.ops.others")
                self.assertEqual(status, 303, body)
                self.assertRegex(page, rf"^http://127\.0\.0\.1:{first.port}/#/sign-in/[\w-]{{43}}$")
                self.assertNotIn("chronos_sign_in", browser.cookies)
                code = {"code": page.rpartition("/")[2]}
                made = node.post(SESSION, code, headers={"Authorization": ""})
                self.assertEqual(made.status, 201, made)
                self.assertEqual((made.json["name"], made.json["role"]), ("oidc:ana.ops.others", "editor"))
                self.assertEqual(made.json["sign_in"], ["token", "password", "oidc"])
                mine = bearer(made.json["token"])
                self.assertEqual(first.get(SESSION, headers=mine).status, 200)
                self.problem(second.post(SESSION, code, headers={"Authorization": ""}), 401, "UNAUTHENTICATED", "the code")
                entry = first.get("/api/v1/audit?action=session.create&consistent=true").json["entries"][0]
                self.assertEqual(entry["after"], {"subject": "ana.ops.others", "groups": ["ops"]})

                status, page, body, node = self.through(Browser(), "eve.others")
                self.assertEqual((status, json.loads(body)["code"]), (403, "FORBIDDEN"))
                self.assertIn('no role for the groups of oidc:eve.others: "others"', json.loads(body)["detail"])

        # The provider's answer is worth nothing in another browser, or when it comes again.
        back = Browser().walk(f"http://127.0.0.1:{first.port}{OIDC}", "ana.ops", f"{OIDC}/callback?")
        status, _, body = Browser().open(back)
        self.assertEqual((status, json.loads(body)["code"]), (401, "UNAUTHENTICATED"), body)
        browser = Browser()
        back = browser.walk(f"http://127.0.0.1:{first.port}{OIDC}", "ana.ops", f"{OIDC}/callback?")
        cookies = dict(browser.cookies)
        self.assertEqual(browser.open(back)[0], 303)
        browser.cookies = cookies
        status, _, body = browser.open(back)
        self.assertEqual((status, json.loads(body)["code"]), (401, "UNAUTHENTICATED"), body)
        self.assertIn("invalid_grant", body)

        # Sessions, passwords and tokens work without the provider.
        browser = Browser()
        back = browser.walk(f"http://127.0.0.1:{first.port}{OIDC}", "ana.ops", f"{OIDC}/callback?")
        provider.stop()
        status, _, body = browser.open(back)
        self.assertEqual((status, json.loads(body)["code"]), (503, "PROVIDER_FAILED"), body)
        self.assertEqual(third.get(SESSION, headers=mine).status, 200)
        self.sign_in(third, "bob")
        self.configure(self.provider_lines(port, "{staff: viewer}"))  # his group has no role any more
        self.problem(first.get(SESSION, headers=mine), 401, "UNAUTHENTICATED")
        for node in self.nodes:
            self.assertNotRegex(node.log(), r"chr_[0-9a-f]|a secret|pass phrase")


class Accounts(SingleSignOn):
    @classmethod
    def setUpClass(cls):
        cls.start_node()
        port = free_port("127.0.0.1")
        cls.addClassCleanup(Provider("ES256", port, [f"{cls.url}{OIDC}/callback"]).stop)
        cls.issuer = f"http://127.0.0.1:{port}"

    def test_a_role_for_one_person(self):
        self.configure(people={"Ana@example.org": "administrator", "eve@example.org": "editor", "bob.ops@example.org": "viewer"}, roles={"ops": "operator"})
        ana = self.assert_role("ana", "administrator")
        self.assert_role("bob.ops", "operator")
        self.assert_role("cem.ops", "operator")
        accounts = {s["name"]: s["account"] for s in self.node.get("/api/v1/sessions", headers=ana).json["sessions"]}
        self.assertEqual([accounts[name].get("email") for name in ("oidc:ana", "oidc:cem.ops")], ["ana@example.org", None])
        self.assert_refused("eve", 403, "no verified e-mail address of oidc:eve .*, and .* names no groups")
        self.configure(people={"ana@example.org": "viewer"})
        self.assertEqual(self.node.get(SESSION, headers=ana).json["role"], "viewer")
        self.assert_refused("bob", 403, "^auth.oidc.people has no role for bob@example.org$")
        self.configure(people={"bob@example.org": "viewer"})
        self.assertEqual(status_of(self.node, ana), 401)

    def test_groups_of_the_token_suffice_without_userinfo(self):
        self.configure(people={"ana@example.org": "administrator"}, roles={"ops": "operator"})
        self.assert_role("down.ops", "operator")
        self.assert_refused("swapped.ops", 401, "is for another user")

    def test_the_public_url_gives_its_scheme_to_the_redirect_uri(self):
        oidc = {"issuer": self.issuer, "client_id": "chronos", "roles": {"ops": "editor"}}
        (self.node.work / "chronos.yaml").write_text(json.dumps({"auth": {"oidc": oidc}, "server": {"public_url": "https://chronos.example.org"}}))
        hang_up(self.node)
        for origin in ("https://chronos.example.org", self.url):
            answer = self.node.get(OIDC, headers={"Host": origin.split("//")[1]})
            self.assertEqual(parse_qs(urlsplit(answer.headers["Location"]).query)["redirect_uri"], [f"{origin}{OIDC}/callback"])

    def test_omitted_groups(self):
        self.configure(roles={"ops": "editor"})
        self.assert_refused("many", 403, "omits the groups of oidc:many.*groups_claim: roles")

    def test_a_scope_that_the_client_may_not_request(self):
        self.configure("without-groups", people={"ana@example.org": "editor"}, roles={"ops": "editor"})
        self.assert_role("ana", "editor")
        self.assert_refused("bob.ops", 403, 'allow this client the scope "groups"')
        self.configure("without-groups", scopes="email groups", people={"ana@example.org": "editor"})
        self.assert_refused("ana", 401, r"invalid_scope \(set auth.oidc.scopes .*\): requested scope is not allowed")

    def test_a_refusal_comes_once_more_at_most(self):
        self.configure(roles={"ops": "editor"})
        browser = Browser()
        location = browser.open(self.url + OIDC)[1]
        for expected in (303, 401):
            refusal = f"{self.url}{OIDC}/callback?error=invalid_scope&error_description=why&" + re.search("state=[^&]+", location)[0]
            self.assertNotIn("why", Browser().open(refusal)[2])  # it did not begin the sign-in
            status, location, body = browser.open(refusal)
            self.assertEqual(status, expected, body)
        self.assertIn(": why", body)


class Login(TestCase):
    """chronosctl login and logout."""

    def setUp(self):
        self.password = "ana's pass phrase"
        self.node = Node("auth:\n  users:\n" + user_line("ana", self.password, "editor"))
        self.addCleanup(self.node.close)
        self.node.headers = {}
        self.node.start()
        self.server = f"127.0.0.1:{self.node.port}"
        self.file = self.node.work / ".config" / "chronos" / "sessions.json"
        wait_for(lambda: self.node.post(SESSION, {"name": "ana", "password": self.password}).status == 201, "feature level 2")

    def ctl(self, *words, code=0, stdin="", server=None, variables=None):
        """Standard output and error together."""
        done = subprocess.run([CTL, *words], input=stdin, capture_output=True, text=True, timeout=DEADLINE_S,
                              env={"PATH": os.environ["PATH"], "HOME": str(self.node.work), "CHRONOSCTL_SERVER": server or self.server,
                                   **SANITIZERS, **(variables or {})})
        self.assertEqual(done.returncode, code, done)
        return done.stdout + done.stderr

    def login(self, **more):
        out = self.ctl("login", "ana", stdin=self.password + "\n", **more)
        return out, json.loads(self.file.read_text())[0]["token"]

    def test_a_session(self):
        self.assertIn("the name or the password is wrong", self.ctl("login", "ana", stdin="wrong\n", code=1))
        self.assertFalse(self.file.exists())
        out, token = self.login()
        self.assertRegex(out, r"^ana is signed in with the role editor, until \S+Z \(in 1[12]h\) or one idle hour\n$")
        self.assertEqual((self.file.stat().st_mode & 0o777, self.file.parent.stat().st_mode & 0o777), (0o600, 0o700))
        self.ctl("job", "create", "--name", "a", "--schedule", "@manually", "--command", "true")
        self.assertEqual(json.loads(self.ctl("job", "get", "a", "-o", "json"))["updated_by"], "ana")
        self.assertEqual(self.ctl("logout"), "ana is signed out\n")
        self.assertEqual(self.node.get(SESSION, headers=bearer(token)).status, 401)
        self.assertEqual(json.loads(self.file.read_text()), [])
        self.assertIn("you are not signed in", self.ctl("logout"))
        self.ctl("job", "list", code=1)

    def test_a_terminal_shows_no_password(self):
        master, slave = pty.openpty()
        self.addCleanup(os.close, master)
        process = subprocess.Popen([CTL, "login", "ana"], stdin=slave, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                                   env={"PATH": os.environ["PATH"], "HOME": str(self.node.work), "CHRONOSCTL_SERVER": self.server, **SANITIZERS})
        wait_for(lambda: not termios.tcgetattr(slave)[3] & termios.ECHO, "the question")
        os.write(master, self.password.encode() + b"\n")
        out, err = process.communicate(timeout=DEADLINE_S)
        os.close(slave)
        self.assertEqual((process.returncode, err), (0, f"Password of ana at http://{self.server}: "), out)
        self.assertEqual(os.read(master, 100), b"\r\n")

    def test_no_other_server_gets_it(self):
        _, token = self.login()
        with Receiver(lambda path, nth: (200, {"Content-Type": "application/json"}, b'{"jobs": [], "next_cursor": null}')) as other:
            self.ctl("job", "list", server=other.address)
            self.ctl("job", "list", server=f"{other.address},{self.server}")
            self.ctl("job", "list", server=f"{self.server},{other.address}", code=1)
            self.assertEqual([headers.get("Authorization") for _, _, headers, _ in other.received], [None, None])
            self.login(server=f"{self.server},{other.address}")
            self.ctl("job", "list", server=other.address)
            self.assertRegex(other.received[-1][2]["Authorization"], "^Bearer chr_")
        self.ctl("job", "list")

    def test_a_session_that_has_ended(self):
        _, token = self.login()
        self.assertEqual(self.node.delete(SESSION, headers=bearer(token)).status, 204)
        self.assertEqual("chronosctl: your session has ended; run chronosctl login again\n", self.ctl("job", "list", code=1))
        self.login()
        self.ctl("job", "list")
        self.assertEqual(len(json.loads(self.file.read_text())), 1)
        self.file.write_text("[{")
        self.assertIn("sessions.json is damaged; chronosctl login rewrites it", self.ctl("job", "list", code=1))
        out, _ = self.login(variables={"CHRONOS_TOKEN": ROOT_TOKEN})
        self.assertIn("the token of the variable CHRONOS_TOKEN overrides the session", out)


class Limits(TestCase):
    """A provider that answers too much, or not at all."""

    def node(self, url):
        node = Node(f"auth:\n  oidc: {{issuer: \"{url}\", client_id: chronos, roles: {{ops: editor}}}}\n")
        self.addCleanup(node.close)
        node.headers = {}
        node.spawn()
        node.port = int(wait_for(node._port, "the node to listen")[1])
        wait_for(lambda: node.get("/ready").status == 200, "the node to be ready")
        wait_for(lambda: "the cluster has a new feature level" in node.log(), "the feature level that sessions need")
        return node

    def test_a_long_answer(self):
        """PROVIDER_ANSWER_MAX is 256 KiB."""
        class Talker(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200)
                self.end_headers()
                self.wfile.write(b" " * (256 * 1024 + Talker.more))
        with LocalServer(Talker) as server:
            node = self.node(server.url)
            for Talker.more, says in ((0, "is not a JSON object"), (1, "more than 256 KiB")):
                self.problem(node.get(OIDC), 503, "PROVIDER_FAILED", says)
            self.problem(node.get("/api/v1/jobs"), 401, "UNAUTHENTICATED", '"sign_in":["token","oidc"]')

    def test_many_who_wait(self):
        """PROVIDER_CALLS_MAX is 32, besides the one that is asked."""
        go_on = threading.Event()

        class Sleeper(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                go_on.wait(DEADLINE_S)
                self.send_error(500)
        with LocalServer(Sleeper) as server:
            node, answers = self.node(server.url), []
            threads = [threading.Thread(target=lambda: answers.append(node.get(OIDC).json["code"])) for _ in range(34)]
            for thread in threads:
                thread.start()
            wait_for(lambda: answers, "the answer to the one beyond the limit")
            self.assertEqual(answers, ["OVERLOADED"])
            go_on.set()
            for thread in threads:
                thread.join()
            self.assertEqual(answers[1:], ["PROVIDER_FAILED"] * 33)


if __name__ == "__main__":
    unittest.main()
