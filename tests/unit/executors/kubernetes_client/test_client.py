"""The client of the Kubernetes executor against a server that each case plays by hand: test_client.py DRIVER [CASE...]."""
import base64
import http.server
import json
import os
import queue
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.parse
from pathlib import Path

DRIVER = sys.argv.pop(1)
DEADLINE_S = 120
long = unittest.skipUnless(os.environ.get("CHRONOS_TEST_LONG"), "waits for a timeout; set CHRONOS_TEST_LONG=1")


class Call(http.server.BaseHTTPRequestHandler):
    """One request. Its thread waits until the case has ended the answer."""
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        self.route, _, query = self.path.partition("?")
        self.query, self.time, self.is_over = dict(urllib.parse.parse_qsl(query)), time.monotonic(), threading.Event()
        self.server.open_calls.append(self.is_over)
        self.server.calls.put(self)
        self.is_over.wait()

    do_PATCH = do_GET

    def begin(self, status=200, **headers):
        self.send_response(status)
        for name, value in {"Transfer-Encoding": "chunked", **headers}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        return self

    def write(self, *parts):
        for part in parts:
            data = (part if isinstance(part, str) else json.dumps(part) + "\n").encode()
            self.wfile.write(b"%x\r\n%s\r\n" % (len(data), data))
        return self

    def end(self):
        self.write("").is_over.set()

    def cut(self):
        self.close_connection = True
        self.is_over.set()

    def answer(self, *parts):
        self.begin().write(*parts).end()

    def refuse(self, status, message="no", **headers):
        self.begin(status, **headers).write({"kind": "Status", "message": message, "code": status}).end()

    def log_message(self, *ignored):
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 200

    def handle_error(self, *ignored):
        pass  # the client closes connections


def thing(name, version="1"):
    return {"metadata": {"name": name, "resourceVersion": version}}


def page(version, *names, **more):
    return {"metadata": {"resourceVersion": version, **more}, "items": [thing(name) for name in names]}


def line(second, text):
    return f"2030-01-02T03:04:{second:02}.000000001Z {text}"


def setUpModule():
    global folder, tls
    directory = tempfile.TemporaryDirectory()
    unittest.addModuleCleanup(directory.cleanup)
    folder = Path(directory.name)
    for name in ("server", "other"):
        subprocess.run(f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {name}.key -out {name}.crt -subj /CN={name} "
                       "-addext subjectAltName=IP:127.0.0.1,DNS:api.test".split(), cwd=folder, capture_output=True, check=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(folder / "server.crt", folder / "server.key")
    tls.load_verify_locations(folder / "other.crt")
    tls.verify_mode = ssl.CERT_OPTIONAL


class Case(unittest.TestCase):
    def setUp(self):
        self.server = Server(("127.0.0.1", 0), Call)
        self.server.socket = tls.wrap_socket(self.server.socket, server_side=True, do_handshake_on_connect=False)
        self.server.calls, self.server.open_calls, self.port = queue.Queue(), [], self.server.server_address[1]
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()
        self.events, self.taken, self.driver = [queue.Queue() for _ in range(200)], queue.Queue(), None
        (folder / "token").write_text("first\n")
        self.configure()

    def tearDown(self):
        self.driver.stdin.close()
        code = self.driver.wait(DEADLINE_S)
        self.server.shutdown()
        self.server.server_close()
        for is_over in self.server.open_calls:
            is_over.set()
        self.assertEqual(code, 0)

    def configure(self, user=None, **cluster):
        cluster = {"server": f"https://127.0.0.1:{self.port}", "certificate-authority": "server.crt", **cluster}
        (folder / "new").write_text(json.dumps({
            "current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [{"name": "c", "cluster": cluster}], "users": [{"name": "u", "user": user or {"tokenFile": "token"}}]}))
        (folder / "new").replace(folder / "config")

    def launch(self, *words, **variables):
        self.driver = subprocess.Popen([DRIVER, *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env={**os.environ, **variables})

        def read():
            with self.driver.stdout:
                for event in map(json.loads, self.driver.stdout):
                    (self.events[event[0]] if event else self.taken).put(event and tuple(event[1:]))
        threading.Thread(target=read, daemon=True).start()

    def do(self, what, id=0, path="/x", **more):
        if not self.driver:
            self.launch(folder / "config")
        print(json.dumps({"do": what, "id": id, "path": path, **more}), file=self.driver.stdin, flush=True)
        self.taken.get(timeout=DEADLINE_S)

    def call(self, route=None, **query):
        """The next request. A parameter that is None must be absent."""
        call = self.server.calls.get(timeout=DEADLINE_S)
        self.assertEqual((call.route, {name: call.query.get(name) for name in query}), (route or call.route, query))
        return call

    def hears(self, name, text="", number=0, id=0):
        event = self.events[id].get(timeout=DEADLINE_S)
        self.assertEqual((event[0], event[2]), (name, number), event)
        self.assertIsNone(event[1]) if text is None else self.assertIn(text, event[1])

    def assert_no_further_call(self):
        """A watch is sent after all that is due, and its list needs a free turn."""
        self.do("watch", 199, "/marker")
        self.call("/marker")
        self.do("stop", 199)


class Requests(Case):
    def test_a_refusal_is_final(self):
        self.do("request", body='{"a":1}')
        call = self.call("/x")
        self.assertEqual((call.command, call.body, call.headers["Content-Type"], call.headers["Authorization"]),
                         ("PATCH", b'{"a":1}', "application/merge-patch+json", "Bearer first"))
        call.refuse(403, "exceeded quota")
        self.hears("answer", "exceeded quota", 403)

    def test_what_is_repeated(self):
        failures = {"500: webhook": lambda call: call.refuse(500, "webhook"), "lost the connection": lambda call: call.begin().write("{").cut(),
                    "answers 200": lambda call: call.answer("<html>"), "answers 404": lambda call: call.begin(404).write("no backend").end()}
        for why, fail in failures.items():
            self.do("request")
            fail(self.call())
            self.hears("trouble", why)
            self.call().answer(thing("a"))
            self.hears("repeated", "a", 200)

    def test_a_second_sending_by_libcurl_counts_as_repeated(self):
        self.do("request")
        self.call().answer(thing("a"))
        self.hears("answer", "a", 200)
        self.do("request", body="{}")
        self.call().cut()
        self.call().refuse(409)
        self.hears("repeated", "no", 409)

    def test_a_server_that_starts_may_deny_everything(self):
        self.do("request")
        self.call().cut()
        self.hears("trouble", f"cannot reach the API server https://127.0.0.1:{self.port}")
        self.call().refuse(403)
        self.hears("trouble", "403")
        self.call().answer(thing("a"))
        self.hears("repeated", "a", 200)

    def test_retry_after(self):
        self.do("request")
        call = self.call()
        before = call.time
        call.refuse(429, Retry_After="1")
        self.assertGreater(self.call().time - before, 0.99)

    def test_the_line(self):
        for id in range(18):
            self.do("request", id, f"/{id}")
        self.do("request", 18, "/18", urgent=True)
        calls = {call.route: call for call in [self.call() for _ in range(16)]}
        self.assertEqual(set(calls), {f"/{id}" for id in range(16)})
        calls["/0"].refuse(429, "busy", Retry_After="200")
        self.hears("trouble", "busy", id=17)
        calls["/1"].refuse(500, Retry_After="200")
        self.call("/18")
        self.do("stop", 2)
        self.call("/16")

    def test_the_largest_answer(self):
        self.do("request")
        self.call().begin().write(" " * ((32 << 20) + 1))
        self.hears("answer", "too large", 0)

    @long
    def test_a_server_that_hangs(self):
        self.do("request")
        hung = self.call().client_address
        self.assertNotEqual(self.call().client_address, hung)
        self.hears("trouble", "Timeout")


class Login(Case):
    def test_the_service_account_and_its_new_token(self):
        (folder / "ca.crt").write_bytes((folder / "server.crt").read_bytes())
        self.launch("--account", folder, KUBERNETES_SERVICE_HOST="127.0.0.1", KUBERNETES_SERVICE_PORT=str(self.port))
        self.do("request")
        call = self.call()
        (folder / "token").write_text("second")
        call.refuse(401)
        self.hears("trouble", "refuses the credentials")
        call = self.call()
        self.assertEqual(call.headers["Authorization"], "Bearer second")
        (folder / "token").unlink()
        call.refuse(401)
        self.assertEqual(self.call().headers["Authorization"], "Bearer second")

    def test_a_certificate_a_server_name_and_a_path(self):
        self.configure({"client-certificate": "other.crt", "client-key": "other.key"},
                       **{"server": f"https://127.0.0.1:{self.port}/k8s/", "tls-server-name": "api.test"})
        self.do("request")
        call = self.call("/k8s/x")
        self.assertEqual((call.connection.getpeercert()["subject"], call.headers["Host"], call.headers["Authorization"]),
                         (((("commonName", "other"),),), f"api.test:{self.port}", None))

    def test_only_the_right_server_gets_the_token(self):
        for id, cluster in enumerate([{"certificate-authority": "other.crt"}, {"tls-server-name": "wrong.test"}]):
            self.configure(**cluster)
            self.do("request", id)
            self.hears("trouble", "certificate", id=id)
            self.do("stop", id)
        self.assertTrue(self.server.calls.empty())

    def test_a_request_waits_for_its_kubeconfig(self):
        (folder / "config").unlink()
        self.do("request")
        self.hears("trouble", "config: No such file")
        self.configure()
        self.call("/x")

    def test_a_proxy(self):
        with socket.create_server(("127.0.0.1", 0)) as proxy:
            self.configure(**{"proxy-url": f"http://127.0.0.1:{proxy.getsockname()[1]}"})
            self.do("request")
            proxy.settimeout(DEADLINE_S)
            with proxy.accept()[0] as connection:
                head = connection.recv(4000).decode()
            self.do("stop")
        self.assertIn(f"CONNECT 127.0.0.1:{self.port}", head)
        self.assertNotIn("first", head)

    def test_a_socks_proxy_resolves_the_name(self):
        with socket.create_server(("127.0.0.1", 0)) as proxy:
            self.configure(**{"server": f"https://localhost:{self.port}", "proxy-url": f"socks5://127.0.0.1:{proxy.getsockname()[1]}"})
            self.do("request")
            proxy.settimeout(DEADLINE_S)
            with proxy.accept()[0] as connection:
                connection.recv(100)
                connection.sendall(b"\5\0")
                self.assertIn(b"\3\x09localhost", connection.recv(100))
            self.do("stop")


PLUGIN = """#!/bin/sh
cd "${0%/*}" && env >environment && printf '[%s]' "$@" >arguments && . ./script
"""
GROUP = "client.authentication.k8s.io/"


class Plugins(Case):
    """The plugin runs the shell code `script`."""

    def setUp(self):
        super().setUp()
        home = tempfile.TemporaryDirectory()
        self.addCleanup(home.cleanup)
        self.home = Path(home.name)
        self.plugin = self.home / "plugin"
        self.plugin.write_text(PLUGIN)
        self.plugin.chmod(0o755)
        self.use()

    def launch(self, *words, **variables):
        super().launch(*words, JOBS_USER="jobs", **variables)  # so the files may belong to the test's user

    def use(self, **more):
        self.configure({"exec": {"apiVersion": GROUP + "v1beta1", "command": str(self.plugin), "args": None, "env": None, **more}})
        (folder / "config").chmod(0o600)

    def runs(self, script):
        (self.home / "new").write_text(script)
        (self.home / "new").replace(self.home / "script")

    def issues(self, before="", **status):
        self.runs(f"{before}\nprintf %s '{json.dumps({'apiVersion': GROUP + 'v1beta1', 'kind': 'ExecCredential', 'status': status})}'")

    def token_of_a_request(self):
        self.do("request")
        call = self.call()
        call.answer(thing("a"))
        self.hears("answer", "a", 200)
        return call.headers["Authorization"].removeprefix("Bearer ")

    def fails(self, text):
        """Earlier failures may still be told."""
        self.do("request")
        deadline = time.monotonic() + DEADLINE_S
        while text not in (why := self.events[0].get(timeout=DEADLINE_S)[1]):
            self.assertLess(time.monotonic(), deadline, why)
        self.do("stop")
        return why

    def test_what_a_plugin_gets(self):
        self.use(command="env", args=[str(self.plugin), "a b", ""], env=[{"name": "PROFILE", "value": "p"}], provideClusterInfo=True,
                 interactiveMode="IfAvailable")
        self.issues("echo >>runs", token="one")
        self.launch(folder / "config", OF_THE_NODE="secret")
        self.assertEqual([self.token_of_a_request() for _ in range(2)], ["one", "one"])
        self.assertEqual([(self.home / name).read_text() for name in ("runs", "arguments")], ["\n", "[a b][]"])
        given = dict(line.split("=", 1) for line in (self.home / "environment").read_text().splitlines())
        self.assertEqual(set(given) - {"PWD", "OLDPWD", "SHLVL", "_"}, {"PATH", "HOME", "PROFILE", "KUBERNETES_EXEC_INFO"})
        cluster = {"server": f"https://127.0.0.1:{self.port}", "certificate-authority-data": base64.b64encode((folder / "server.crt").read_bytes()).decode()}
        self.assertEqual(json.loads(given["KUBERNETES_EXEC_INFO"]),
                         {"apiVersion": GROUP + "v1beta1", "kind": "ExecCredential", "spec": {"interactive": False, "cluster": cluster}})

    def test_a_certificate_after_a_refused_token(self):
        self.issues(token="one")
        self.do("request")
        call = self.call()
        self.issues(clientCertificateData=(folder / "other.crt").read_text(), clientKeyData=(folder / "other.key").read_text())
        call.refuse(401)
        call = self.call()
        self.assertEqual((call.connection.getpeercert()["subject"], call.headers["Authorization"]), (((("commonName", "other"),),), None))

    def test_it_renews_without_a_request(self):
        os.mkfifo(self.home / "gate")
        # The plugin reads the time, because the client keeps a token that has expired already for much longer.
        soon = "$(date -u -d @$(($(date +%s) + 3 - 90 * 60)) +%FT%T.5-01:30)"
        self.issues("[ ! -e ran ] || echo >gate; touch ran", token="one", expirationTimestamp=f"'{soon}'")
        self.do("request")
        self.call()
        self.do("stop")
        (self.home / "gate").read_text()

    def test_a_slow_plugin_holds_only_its_requests(self):
        os.mkfifo(self.home / "gate")
        self.issues("read -r line <gate", token="one")
        self.do("request", 1, "/stopped")
        self.do("request")
        self.do("stop", 1)
        (self.home / "gate").write_text("\n")
        self.call("/x").answer(thing("a"))
        self.hears("answer", "a", 200)

    def test_a_plugin_that_does_not_end(self):
        self.runs("sleep 1000")
        self.launch(folder / "config", EXEC_TIMEOUT_MS="50")
        self.fails("did not end within exec_timeout")

    def test_failures_name_the_cause_and_no_secret(self):
        self.use(env=[{"name": "KEY", "value": "s3cret/of/the/file"}], args=["--secret=s3cret/word"])
        self.runs(f"echo s3cret; echo first >&2; echo no access with $KEY, $1 or {'s3cret' * 6} >&2; exit 3")
        self.assertNotIn("s3cret", self.fails("ended with exit code 3: no access with ***"))
        for id, (script, cause) in enumerate([("echo s3cret", "must print an ExecCredential"), ("yes s3cret", "writes more than 256 KiB")]):
            self.runs(script)
            self.use(args=[str(id)])
            self.assertNotIn("s3cret", self.fails(cause))

    def test_what_a_job_could_change_does_not_run(self):
        self.issues(token="one")
        link = folder / "link"
        link.symlink_to(self.plugin)
        self.addCleanup(link.unlink)
        self.use(command=str(link))
        for path in (self.plugin, self.home, folder / "config"):  # the client names the outermost one
            path.chmod(path.stat().st_mode | (0o020 if os.getegid() == 0 else 0o002))  # another user may have a private group
            self.fails(f"a job could change {path};")
        self.assertFalse((self.home / "environment").exists())


class Watches(Case):
    def listed(self, version):
        self.hears("begin")
        self.call("/x", labelSelector="a/b=c d", watch=None, resourceVersion=None).answer(page(version))
        self.hears("listed")
        return self.call("/x", labelSelector="a/b=c d", watch="true", allowWatchBookmarks="true", resourceVersion=version)

    def test_pages_and_an_expired_one(self):
        self.do("watch")
        for is_expired in (True, False):
            self.hears("begin")
            self.call(limit="250", **{"continue": None}).answer(page("5", "a", **{"continue": "t+/="}))
            self.hears("object", "a")
            call = self.call(**{"continue": "t+/="})
            call.refuse(410) if is_expired else call.answer(page("5", "b"))
        self.hears("object", "b")
        self.hears("listed")
        self.call(watch="true", resourceVersion="5")

    def test_it_resumes_behind_the_last_whole_event(self):
        self.do("watch")
        event = json.dumps({"type": "DELETED", "object": thing("a", "6")}) + "\n"
        self.listed("5").begin().write(event[:9], event[9:], {"type": "BOOKMARK", "object": thing("", "9")}, event[:-1]).cut()
        self.hears("deleted", "a")
        self.call(resourceVersion="9").refuse(403, "no watch")
        self.hears("trouble", "no watch", 403)
        call = self.call(resourceVersion="9")
        before = call.time
        call.refuse(429, Retry_After="1")
        self.hears("trouble", "429", 429)
        self.assertGreater(self.call(resourceVersion="9").begin().time - before, 0.99)
        self.hears("trouble", None)

    def test_what_needs_a_new_list(self):
        for end in (lambda call: call.refuse(410), lambda call: call.answer({"type": "ERROR", "object": {"code": 410}}),
                    lambda call: call.answer("{]\n"), lambda call: call.begin().write(" " * ((4 << 20) + 1))):
            self.do("watch")
            end(self.listed("5"))
            self.listed("8")

    def test_a_callback_stops_its_watch(self):
        self.do("watch", stops_at="object")
        self.listed("5").begin().write("".join(json.dumps({"type": "ADDED", "object": thing(name)}) + "\n" for name in "ab"))
        self.hears("object", "a")
        self.assert_no_further_call()
        self.assertTrue(self.events[0].empty())

    @long
    def test_a_stream_that_hangs(self):
        self.do("watch")
        self.listed("5").begin()
        self.call(resourceVersion="5")


class Logs(Case):
    def reads(self, text):
        found = ""
        while len(found) < len(text):
            name, part, _ = self.events[0].get(timeout=DEADLINE_S)
            self.assertEqual(name, "data", part)
            found += part
        self.assertEqual(found, text)

    def test_each_byte_once(self):
        lines = [line(20, "one\n"), line(21, "two\n"), line(22, "three")]
        self.do("log", path="p")
        self.call("/api/v1/namespaces/n/pods/p/log", container="main", follow="true", sinceTime=None).begin().write(lines[0], lines[1][:-2]).cut()
        self.reads("one\ntw")
        call = self.call(follow="true", sinceTime="2030-01-02T03:04:11Z").begin().write(*lines[:2])
        self.reads("o\n")
        self.do("finish")
        call.end()
        self.call(follow=None).answer(*lines)
        self.call(follow=None).answer(*lines)
        self.reads("three")
        self.hears("end", None)

    def test_a_rotation_is_a_gap(self):
        self.do("fetch", path="p")
        self.call().begin().write(line(1, "a\n")).cut()
        self.call("/version").answer({})
        self.call().answer(line(9, "z\n"))
        self.call().answer(line(9, "z\n"))
        self.reads("a\n")
        self.hears("gap")
        self.reads("z\n")
        self.hears("end", None)

    def test_a_deleted_pod_loses_its_log_unless_the_stream_had_it(self):
        for end, lost in ((Call.end, None), (Call.cut, "404")):
            self.do("log", path="p")
            call = self.call().begin().write(line(1, "a\n"))
            self.reads("a\n")
            self.do("finish")
            end(call)
            self.call(follow=None).refuse(404)
            self.hears("end", lost)

    def test_the_words_of_the_kubelet_are_no_output(self):
        self.do("fetch", path="p")
        self.call().answer("unable to retrieve container logs for containerd://1")
        self.hears("end", "the kubelet answers: unable to retrieve")

    def test_only_refusals_of_a_working_server_lose_a_log(self):
        self.do("fetch", path="p")
        self.call().cut()
        self.call("/version").refuse(503)
        self.call("/version").answer({})
        for _ in range(4):
            self.call(container="main").refuse(500, "no route to host")
            self.call("/version").answer({})
        self.hears("end", "no route to host")

    def test_the_numbers_of_streams(self):
        """The driver follows four logs."""
        def route(id):
            return f"/api/v1/namespaces/n/pods/{id}/log"
        for id in range(14):
            self.do("log", id, str(id))
        self.assertEqual({self.call(follow="true").route for _ in range(4)}, set(map(route, range(4))))
        for id in range(5, 14):
            self.do("finish", id)
        calls = [self.call(follow=None) for _ in range(8)]
        self.assert_no_further_call()
        calls[0].answer()
        self.call(route(13), follow=None)
        self.do("stop", 3)
        self.call(route(4), follow="true")

    def test_a_callback_stops_its_log(self):
        self.do("fetch", path="p", stops_at="data")
        self.call().answer(line(1, "a\n"))
        self.reads("a\n")
        self.assert_no_further_call()
        self.assertTrue(self.events[0].empty())

    @long
    def test_a_node_that_hangs(self):
        self.do("log", path="p")
        self.call(follow="true").begin()
        self.do("finish")
        self.call(follow=None)
        self.call("/version").answer({})
        self.hears("end", "does not answer")


if __name__ == "__main__":
    unittest.main()
