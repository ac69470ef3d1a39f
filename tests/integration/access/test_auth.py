# ctest: tier=ci once
"""Tokens for the HTTP API: who gets access, the errors for all others, and changes of the file while nodes run."""
import hashlib
import http.client
import json
import os
import re
import socket
import subprocess
import unittest

from support.harness import BUILD, DEADLINE_S, Receiver, TestCase, wait_for
from support.members import Member
from support.cases.auth import Guarded, bearer, line, token

CTL = BUILD / "bin" / "chronosctl"
CHRONOS = BUILD / "bin" / "chronos"
SANITIZERS = {k: v for k, v in os.environ.items() if k.endswith("SAN_OPTIONS")}
DONE, REFUSED, USAGE, UNREACHABLE = range(4)
JOB = {"name": "nightly", "schedule": "@manually", "command": "true"}


def ctl(node, *words, code=DONE, stdin="", environment=None):
    full = {"PATH": os.environ["PATH"], "CHRONOSCTL_SERVER": f"127.0.0.1:{node.port}" if node else "127.0.0.1:1", **SANITIZERS,
            **(environment or {})}
    done = subprocess.run([str(CTL), *map(str, words)], input=stdin.encode(), capture_output=True, env=full, timeout=DEADLINE_S)
    assert done.returncode == code, (words, done)
    return done.stdout.decode(), done.stderr.decode()


class AuthCase(TestCase):
    def node(self, *arguments, **more):
        node = Guarded(*arguments, **more)
        self.addCleanup(node.close)
        return node.start()

    def refused(self, answer, contains):
        self.problem(answer, 401, "UNAUTHENTICATED", contains)
        self.assertEqual(answer.headers["WWW-Authenticate"], 'Bearer realm="chronos"')
        self.assertNotIn("chr_", answer.body.decode())


class Requests(AuthCase):
    def test_who_is_let_in(self):
        node = self.node()
        for n in (1, 2):
            self.assertEqual(node.get("/api/v1/jobs", headers=bearer(n)).status, 200)
        self.assertEqual(node.get("/api/v1/jobs", headers={"authorization": f"bearer  {token(1)}"}).status, 200)
        self.assertEqual(node.post("/api/v1/jobs", JOB, headers=bearer(1)).status, 201)
        self.assertEqual(node.get("/api/v1/jobs/nightly?consistent=true", headers=bearer(2)).status, 200)
        self.assertEqual(node.delete("/api/v1/jobs/nightly", headers=bearer(2)).status, 204)

        self.refused(node.get("/api/v1/jobs"), "a token is needed")
        for header, says in ((token(3), "no other scheme"), (f"Bearer {token(3)}", "does not know the token"),
                             (f"Bearer {token(1)}0", "does not know the token"), (f"Basic {token(1)}", "no other scheme"),
                             ("Bearer", "no other scheme"), (f"Bearer {token(1)[:20]}", "is not a token"),
                             (f"Bearer {token(1)} {token(1)}", "is not a token")):
            with self.subTest(header=header):
                self.refused(node.get("/api/v1/jobs", headers={"Authorization": header}), says)
        for method, path in (("GET", "/metrics"), ("GET", "/api/v1/nothing"), ("POST", "/"), ("POST", "/api/v1/jobs"), ("GET", "/health/"),
                             ("DELETE", "/api/v1/cluster/nodes/node-1"), ("OPTIONS", "/api/v1/jobs"), ("GET", "/%6detrics"),
                             ("POST", "/api/v1/cluster/join"), ("GET", "/api/v1/jobs?consistent=true")):
            with self.subTest(method=method, path=path):
                self.refused(node.request(method, path, {} if method == "POST" else None), "a token is needed")
        for path in ("/health", "/live", "/ready", "/version"):
            self.assertEqual(node.get(path).status, 200)
            self.assertEqual(node.get(path, headers={"Authorization": "nonsense"}).status, 200)
        metrics = node.get("/metrics", headers=bearer(1)).body.decode()
        self.assertIn("chronos_http_unauthenticated_total 18\n", metrics)
        self.assertEqual(node.stop(), 0)
        for n in (1, 2, 3):
            self.assertNotIn(token(n)[:30], node.log())

    def test_two_headers(self):
        """A proxy could read one of them and the node the other."""
        node = self.node()
        for first, second in ((1, 1), (1, 3), (3, 1)):
            connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=DEADLINE_S)
            connection.putrequest("GET", "/api/v1/jobs")
            connection.putheader("Authorization", f"Bearer {token(first)}")
            connection.putheader("authorization", f"Bearer {token(second)}")
            connection.endheaders()
            answer = connection.getresponse()
            self.assertEqual((answer.status, json.loads(answer.read())["code"]), (401, "UNAUTHENTICATED"))
            connection.close()

    def test_nobody_waits_for_the_body_of_a_stranger(self):
        node = self.node()
        for framing in ("Content-Length: 1000000", "Transfer-Encoding: chunked"):
            with self.subTest(framing=framing), socket.create_connection(("127.0.0.1", node.port), DEADLINE_S) as s:
                s.sendall(f"POST /api/v1/jobs HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                          f"Expect: 100-continue\r\n{framing}\r\n\r\n".encode())
                answer = b""
                while piece := s.recv(65536):  # until the node closes the connection; it got no byte of the body
                    answer += piece
                self.assertTrue(answer.startswith(b"HTTP/1.1 401 Unauthorized\r\n"), answer)
                self.assertIn(b"\r\nConnection: close\r\n", answer)
        with socket.create_connection(("127.0.0.1", node.port), DEADLINE_S) as s:
            s.sendall(f"POST /api/v1/jobs HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                      f"Authorization: Bearer {token(1)}\r\nExpect: 100-continue\r\nContent-Length: 1000\r\n\r\n".encode())
            self.assertTrue(s.recv(65536).startswith(b"HTTP/1.1 100 Continue\r\n\r\n"))

    def test_the_connection_goes_on(self):
        node = self.node()
        connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=DEADLINE_S)
        for headers, status in (({}, 401), (bearer(1), 200), ({}, 401), (bearer(2), 200)):
            connection.request("GET", "/api/v1/jobs", headers=headers)
            answer = connection.getresponse()
            answer.read()
            self.assertEqual(answer.status, status)
        self.assertIsNotNone(connection.sock)
        connection.close()

    def test_anonymous_read(self):
        node = self.node(", anonymous: read")
        self.assertEqual(node.get("/api/v1/jobs").status, 200)
        self.assertEqual(node.request("HEAD", "/api/v1/jobs").status, 200)
        self.assertEqual(node.metric('chronos_insecure{what="http"}'), 0)
        self.refused(node.post("/api/v1/jobs", JOB), "a token is needed")
        self.refused(node.get("/api/v1/jobs", headers=bearer(3)), "does not know the token")
        self.assertEqual(node.post("/api/v1/jobs", JOB, headers=bearer(1)).status, 201)
        self.refused(node.delete("/api/v1/jobs/nightly"), "a token is needed")

    def test_anonymous_readers_see_no_values(self):
        """Readers without a token see names, numbers and servers, but no other text and no references. With a token they see all."""
        config = {"command": "make c-value", "env": {"LANG": "C-value", "TOKEN": "${env:C_VALUE}"}, "stdin": "in-value"}
        hook = {"url": "https://example.com/path-value?a=value", "headers": {"Accept": "h-value"}, "body": "b-value"}
        shown = {"command": "********", "env": {"LANG": "********", "TOKEN": "********"}, "stdin": "********"}
        jobs = "/api/v1/jobs"
        node = self.node(", anonymous: read")
        for job in ({"name": "a", "command": config}, {"name": "b", "webhook": hook}):
            answer = node.post(jobs, {"schedule": "@manually", **job}, headers=bearer(1))
            self.assertEqual(answer.status, 201, answer)
        for path in (f"{jobs}/a", f"{jobs}/b", jobs, f"{jobs}?fields=name,config", f"{jobs}/b?fields=config"):
            answer = node.get(path)
            self.assertEqual(answer.status, 200)
            self.assertNotRegex(answer.body.decode(), "value|C_VALUE")
            self.assertEqual(answer.headers["Vary"], "Authorization")
        self.assertEqual(node.get(f"{jobs}/a").json["config"], {**shown, "strict": True})
        self.assertEqual(node.get(f"{jobs}/a", headers=bearer(1)).json["config"], {**config, "strict": True})
        self.assertEqual(node.get(f"{jobs}/b").json["config"]["url"], "https://example.com/********")
        # If somebody with a token sends back what a reader saw, nothing changes.
        for name, stored in (("a", {**config, "strict": True}), ("b", hook)):
            self.assertEqual(node.request("PUT", f"{jobs}/{name}", node.get(f"{jobs}/{name}").json, headers=bearer(1)).status, 200)
            self.assertEqual(node.get(f"{jobs}/{name}", headers=bearer(1)).json["config"], stored)

    def test_a_snapshot_always_wants_a_token(self):
        """A snapshot contains the secrets of all jobs in clear text: `anonymous: read` does not apply to it, however its path is
        written."""
        node = self.node(", anonymous: read")
        made = node.post("/api/v1/cluster/snapshot", headers=bearer(1)).json["id"]
        self.assertEqual(node.get("/api/v1/cluster/snapshots").status, 200)
        path = f"/api/v1/cluster/snapshots/{made}"
        for spelling in (path, path + "?", path.replace("cluster", "%63luster"), path.replace("snapshot", "snap%73hot"),
                         path.replace("v1", "%761"), f"http://127.0.0.1:{node.port}{path}"):
            for method in ("GET", "HEAD"):
                with self.subTest(method=method, spelling=spelling):
                    self.assertEqual(node.request(method, spelling).status, 401)
                    self.assertEqual(node.request(method, spelling, headers=bearer(1)).status, 200)

    def test_beyond_loopback(self):
        """With tokens the node starts; test_https.py checks the warning that the network can read them."""
        node = self.node(environment={"CHRONOS_SERVER_HTTP_ADDRESS": "0.0.0.0:0", "CHRONOS_SECURITY_STRICT": "true"})
        self.assertEqual(node.get("/api/v1/jobs", headers=bearer(1)).status, 200)
        node.headers = bearer(1)
        self.assertEqual(node.metric('chronos_insecure{what="http"}'), 0)
        self.assertNotIn("requires no authentication", node.log())
        off = Guarded(", enabled: false", environment={"CHRONOS_SERVER_HTTP_ADDRESS": "0.0.0.0:0", "CHRONOS_SECURITY_STRICT": "true"})
        self.addCleanup(off.close)
        off.spawn()
        self.assertEqual(off.wait_exit(), 78)
        self.assertRegex(off.log(), "without authentication; set auth.tokens_file")

    def test_switched_off(self):
        node = self.node(", enabled: false")
        self.assertEqual(node.post("/api/v1/jobs", JOB).status, 201)
        self.assertEqual(node.get("/api/v1/jobs", headers={"Authorization": "Basic x"}).status, 200)

    def test_the_socket_asks_too(self):
        node = Guarded()
        self.addCleanup(node.close)
        path = node.work / "s"
        node.config += f"server: {{http: {{unix_socket: {path}}}}}\n"
        node.start()
        out, err = ctl(node, "--server", f"unix://{path}", "job", "list", code=REFUSED)
        self.assertIn("a token is needed", err)
        ctl(node, "--server", f"unix://{path}", "job", "list", environment={"CHRONOS_TOKEN": token(1)})


class File(AuthCase):
    def test_read_again(self):
        node = self.node()
        node.write("# alice left\n" + line("ci", 3))
        node.hangup("tokens reloaded count=1")
        self.refused(node.get("/api/v1/jobs", headers=bearer(1)), "does not know")
        self.refused(node.get("/api/v1/jobs", headers=bearer(2)), "does not know")
        self.assertEqual(node.get("/api/v1/jobs", headers=bearer(3)).status, 200)

        def accepted():
            return [n for n in (3, 4, 5) if node.get("/api/v1/jobs", headers=bearer(n)).status == 200]

        for text, mode, says, left in (("", 0o600, "it contains no token", []), ("ci:x\n", 0o600, "tokens:1: the text after the colon", []),
                                       (line("a", 4) + token(5) + "\n", 0o600, "tokens:2: not", [4]),
                                       (line("a", 4) + line("a", 5), 0o600, "tokens:2: the name of line 1", [4]),
                                       (line("a", 4) + "\0" * 100, 0o600, "tokens:2: a NUL byte", [4]),
                                       (line("a", 4) + line("b", 5), 0o620, "chmod go-w", [5])):
            with self.subTest(says=says):
                node.write(line("ci", 3) + line("b", 5))
                node.hangup("tokens reloaded count=2")
                node.write(text)
                node.tokens.chmod(mode)
                node.hangup(f"tokens reloaded count={len(left)}")
                self.assertIn(says, node.log())
                self.assertEqual(accepted(), left)
                self.assertEqual(node.get("/api/v1/jobs").status, 401)
        node.tokens.unlink()
        node.hangup("the old ones stay valid")
        self.assertEqual(accepted(), [5])
        node.write(line("ci", 4))
        node.hangup("tokens reloaded count=1")
        self.assertEqual(node.get("/api/v1/jobs", headers=bearer(4)).status, 200)
        self.assertEqual(node.stop(), 0)
        self.assertNotRegex(node.log(), "chr_[0-9a-f]")

    def test_a_restart_without_the_last_line(self):
        node = self.node()
        for text, status in ("", 401), ("broken\n" + line("ci", 1), 200):
            self.assertEqual(node.stop(), 0)
            node.write(text)
            node.start()
            self.assertEqual([node.get("/api/v1/jobs", headers=headers).status for headers in ({}, bearer(2), bearer(1))], [401, 401, status])

    def test_a_broken_file_at_start(self):
        for text, mode, says in ((None, 0, "No such file"), ("ci\n", 0o600, "tokens:1: not \"name:digest\""),
                                 (line("ci", 1), 0o666, "users other than its owner can write it (mode 0666)")):
            with self.subTest(says=says):
                node = Guarded()
                self.addCleanup(node.close)
                if text is None:
                    node.tokens.unlink()
                else:
                    node.write(text)
                    node.tokens.chmod(mode)
                node.spawn()
                self.assertEqual(node.wait_exit(), 78)
                self.assertRegex(node.log(), rf"chronos: \S*chronos\.yaml:\d+: auth\.tokens_file: {node.tokens}")
                self.assertIn(says, node.log())
                self.assertFalse(node.data_dir.exists(), "refused before anything was touched")
                done = subprocess.run([str(CHRONOS), "config", "validate", "-f", "chronos.yaml"], cwd=node.work, capture_output=True,
                                      text=True, timeout=DEADLINE_S, env={"PATH": os.environ["PATH"], **SANITIZERS})
                self.assertEqual(done.returncode, 78)
                self.assertIn(says, done.stderr)


class Ctl(AuthCase):
    def test_a_token_from_nothing_to_use(self):
        """The steps of the documentation."""
        node = self.node()
        saved = node.work / "carol.token"
        out, err = ctl(None, "token", "generate", "carol", "--save", saved)
        self.assertRegex(out, r"\Acarol:[0-9a-f]{64}\n\Z")
        self.assertEqual((err, saved.stat().st_mode & 0o777), ("", 0o600))
        secret = saved.read_text().strip()
        self.assertRegex(secret, r"\Achr_[0-9a-f]{64}\Z")
        self.assertEqual(ctl(None, "token", "hash", "carol", stdin=saved.read_text()), (out, ""))
        self.assertEqual(ctl(None, "token", "generate", "x", "--save", saved, code=REFUSED)[0], "")
        self.assertEqual(saved.read_text().strip(), secret)
        node.write(node.tokens.read_text() + out)
        node.hangup("tokens reloaded count=3")
        out, err = ctl(node, "--token-file", saved, "job", "create", "--name", "nightly", "--schedule", "@manually", "--command", "true")
        self.assertEqual(err, "")
        self.assertEqual(ctl(node, "job", "list", "-o", "name", environment={"CHRONOS_TOKEN": secret}), ("nightly\n", ""))
        out, err = ctl(node, "job", "trigger", "nightly", "--wait", "--token-file", saved)
        self.assertEqual(err, "")

    def test_formats(self):
        out, err = ctl(None, "token", "generate", "dave")
        shown = re.search(r"chr_[0-9a-f]{64}", err)[0]
        self.assertEqual(out, f"dave:{hashlib.sha256(shown.encode()).hexdigest()}\n", "what >>tokens takes")
        made = json.loads(ctl(None, "token", "generate", "dave", "-o", "json")[0])
        self.assertEqual(made["line"], f"dave:{hashlib.sha256(made['token'].encode()).hexdigest()}")
        secret, added = ctl(None, "token", "generate", "dave", "-o", "name")[0].splitlines()
        self.assertEqual(added, f"dave:{hashlib.sha256(secret.encode()).hexdigest()}")
        self.assertNotIn("token", json.loads(ctl(None, "token", "hash", "dave", "-o", "json", stdin=secret + "\n")[0]))
        for words, stdin in ((("generate", "a b"), ""), (("generate", "-x"), ""), (("hash", "a:b"), secret), (("hash", "a"), "short\n"),
                             (("hash", "a"), ""), (("hash", "a"), secret + "\n" + secret), (("hash", "a"), "\0" * 40)):
            out, err = ctl(None, "token", *words, code=USAGE, stdin=stdin)
            self.assertEqual(out, "")
            self.assertNotIn(secret, err)

    def test_which_token(self):
        node = self.node()
        good, bad, broken = node.work / "good", node.work / "bad", node.work / "broken"
        for path, text in ((good, token(1) + "\r\n"), (bad, token(3)), (broken, "two words, perhaps " + token(1))):
            path.write_text(text)
            path.chmod(0o600)
        listing = ("job", "list")
        # The flag has priority over the variable, whichever of the two is valid.
        ctl(node, *listing, "--token-file", good, environment={"CHRONOS_TOKEN": token(3)})
        ctl(node, *listing, environment={"CHRONOS_TOKEN": token(2)})
        ctl(node, *listing, "--token-file", "/dev/stdin", stdin=token(1))
        for words, environment, code, says in (
                ((), {}, REFUSED, "a token is needed: name a file that holds it with --token-file, or put it into the variable "
                                  "CHRONOS_TOKEN"),
                ((), {"CHRONOS_TOKEN": ""}, REFUSED, "a token is needed"),
                (("--token-file", bad), {"CHRONOS_TOKEN": token(1)}, REFUSED, "does not know the token"),
                (("--token-file", broken), {}, USAGE, "broken holds no token"),
                (("--token-file", node.work / "none"), {}, USAGE, "No such file"),
                ((), {"CHRONOS_TOKEN": "x\r\nX-Other: y"}, USAGE, "the variable CHRONOS_TOKEN holds no token")):
            with self.subTest(says=says):
                out, err = ctl(node, *listing, *words, code=code, environment=environment)
                self.assertEqual(out, "")
                self.assertIn(says, err)
                self.assertNotIn("chr_", err)
        good.chmod(0o440)  # like a secret of Kubernetes, or a file for a group
        self.assertEqual(ctl(node, *listing, "--token-file", good)[1], "")
        for mode in (0o644, 0o620):
            good.chmod(mode)
            out, err = ctl(node, *listing, "--token-file", good)
            self.assertRegex(err, r"\Achronosctl: warning: others can read or change the token in .*; chmod 600 it\n\Z")

    def test_no_token_follows_a_redirect(self):
        with Receiver() as elsewhere:
            with Receiver(lambda path, nth: (302, {"Location": elsewhere.url + path}, b"")) as first:
                out, err = ctl(None, "--server", first.url, "job", "list", code=REFUSED, environment={"CHRONOS_TOKEN": token(1)})
                self.assertEqual([r[2].get("Authorization") for r in first.received], [f"Bearer {token(1)}"])
                self.assertEqual(elsewhere.received, [])
                self.assertNotIn("chr_", err)


class Issued(AuthCase):
    """Tokens over the API, as the steps of the documentation make them."""

    def create(self, node, name, *flags, by=1):
        saved = node.work / f"{name}.token"
        out, err = ctl(node, "token", "create", name, *flags, "--save", saved, environment={"CHRONOS_TOKEN": token(by)})
        self.assertIn(f'token "{name}" created', out)
        self.assertEqual((err, saved.stat().st_mode & 0o777), ("", 0o600))
        secret = saved.read_text().strip()
        self.assertNotIn(secret, out)
        return {"Authorization": f"Bearer {secret}"}, {"CHRONOS_TOKEN": secret}

    def test_roles(self):
        node = self.node()
        admin = {"CHRONOS_TOKEN": token(1)}
        viewer, _ = self.create(node, "eve", "--role", "viewer")
        editor, of_editor = self.create(node, "ed", "--role", "editor", "--tag", "team=a", "--expires-in", "90d")
        job = {**JOB, "tags": {"team": "a"}}
        self.problem(node.post("/api/v1/jobs", job, headers=viewer), 403, "FORBIDDEN", "needs the role editor")
        self.problem(node.post("/api/v1/jobs", JOB, headers=editor), 403, "FORBIDDEN", "outside of the scope")
        self.assertEqual(node.post("/api/v1/jobs", job, headers=editor).json["updated_by"], "ed")
        self.assertEqual(node.post("/api/v1/jobs", {**JOB, "name": "other"}, headers=bearer(1)).status, 201)
        self.assertEqual(ctl(node, "job", "list", "-o", "name", environment=of_editor), ("nightly\n", ""))
        self.assertIn("there is no job", ctl(node, "job", "get", "other", code=5, environment=of_editor)[1])
        self.assertEqual(node.get("/metrics", headers=viewer).status, 200)
        self.assertEqual(node.get("/metrics", headers=editor).status, 403)
        out, err = ctl(node, "token", "list", environment=admin)
        self.assertRegex(out, r"(?m)^ed +editor +team=a +valid +ci +in \d+d +\S")
        self.assertRegex(out, r"(?m)^eve +viewer +all +valid +ci +- +\S")
        self.assertEqual(ctl(node, "token", "delete", "eve", environment=admin), ('token "eve" revoked\n', ""))
        self.assertRegex(ctl(node, "token", "list", environment=admin)[0], r"(?m)^eve .* revoked ")
        self.refused(node.get("/api/v1/jobs", headers=viewer), "does not know the token")
        out, err = ctl(node, "token", "create", "eve", "--role", "viewer", code=REFUSED, environment=admin)
        self.assertIn('there is a token "eve"', err)
        out, err = ctl(node, "token", "create", "bob", "--role", "viewer", environment=admin)  # what >bob.token takes
        self.assertRegex(out, r"\Achr_[0-9a-f]{64}\n\Z")
        self.assertIn('token "bob" created: role viewer, without end', err)
        made = json.loads(ctl(node, "token", "create", "joe", "--role", "viewer", "-o", "json", environment=admin)[0])
        self.assertEqual((made["name"], made["token"][:4]), ("joe", "chr_"))
        taken = node.work / "ed.token"
        ctl(node, "token", "create", "new", "--role", "viewer", "--save", taken, code=REFUSED, environment=admin)
        self.assertEqual(node.get("/api/v1/tokens/new", headers=bearer(1)).status, 404, "nobody would have the token")
        secret = taken.read_text().strip()
        # It outlives a restart, and stands in no file of the node.
        self.assertEqual(node.stop(), 0)
        self.assertNotIn(secret, node.log())
        for path in node.data_dir.rglob("*"):
            if path.is_file():
                self.assertNotIn(secret.encode(), path.read_bytes(), path)
        node.start()
        self.assertEqual(node.get("/api/v1/jobs/nightly", headers=editor).status, 200)

    def test_a_known_token_counts_without_authentication(self):
        node = self.node(", enabled: false")
        made = node.post("/api/v1/tokens", {"name": "eve", "role": "viewer"})
        self.assertEqual(made.status, 201)
        viewer = {"Authorization": f"Bearer {made.json['token']}"}
        self.assertEqual(node.get("/api/v1/jobs", headers=viewer).status, 200)
        self.problem(node.post("/api/v1/jobs", JOB, headers=viewer), 403, "FORBIDDEN", "needs the role editor")
        self.assertEqual(node.post("/api/v1/jobs", JOB).status, 201)

    def test_requests_a_second(self):
        node = Guarded()
        self.addCleanup(node.close)
        node.config += "server: {http: {rate_limit: 3}}\n"
        node.start()
        answers = [node.get("/api/v1/jobs", headers=bearer(1)) for _ in range(20)]
        self.assertEqual([a.status for a in answers[:3]], [200] * 3)
        refused = next(a for a in answers if a.status == 429)
        self.assertEqual((refused.json["code"], refused.headers["Retry-After"]), ("TOO_MANY", "1"))
        self.assertEqual(node.get("/api/v1/jobs", headers=bearer(2)).status, 200)
        self.assertEqual({node.get("/health").status for _ in range(20)}, {200})


class Cluster(AuthCase):
    def test_three_nodes(self):
        """Each node checks tokens for its own clients; the nodes need none among themselves."""
        nodes = []
        for number in (1, 2, 3):
            node = Member(number, peers=nodes[:], bootstrap=number == 1)
            self.addCleanup(node.close)
            path = node.work / "tokens"
            path.write_text(line("ci", 1))
            path.chmod(0o600)
            node.config += f"auth: {{tokens_file: {path}}}\n"
            node.headers = bearer(1)
            nodes.append(node.start())
        wait_for(lambda: all(len(n.status()["peers"]) == 3 for n in nodes), "three members")
        follower = next(n for n in nodes if not n.status()["is_leader"])
        out, err = ctl(follower, "job", "create", "--name", "nightly", "--schedule", "@manually", "--command", "true",
                       environment={"CHRONOS_TOKEN": token(1)})
        self.assertEqual(err, "")
        for node in nodes:
            self.assertEqual(node.get("/api/v1/jobs/nightly?consistent=true").status, 200)
            self.assertEqual(node.get("/api/v1/jobs", headers={"Authorization": ""}).status, 401)
        made = follower.post("/api/v1/tokens", {"name": "eve", "role": "viewer"})
        viewer = {"Authorization": f"Bearer {made.json['token']}"}
        for node in nodes:
            wait_for(lambda: node.get("/api/v1/jobs", headers=viewer).status == 200, "the new token on each node")
        self.assertEqual(nodes[0].delete("/api/v1/tokens/eve").status, 204)
        for node in nodes:
            wait_for(lambda: node.get("/api/v1/jobs", headers=viewer).status == 401, "the withdrawal on each node")
        out, err = ctl(follower, "node", "list", "-o", "name", environment={"CHRONOS_TOKEN": token(1)})
        self.assertEqual(sorted(out.split()), ["chronos-1", "chronos-2", "chronos-3"])


if __name__ == "__main__":
    unittest.main()
