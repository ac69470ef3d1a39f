# ctest: tier=ci once sanitized
# ctest: tier=long part=faults full -- -k nginx
"""A webhook is repeated within its attempt only if the server proves that it has not processed it."""
import collections
import contextlib
import os
import shutil
import signal
import socket
import socketserver
import ssl
import struct
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

from support.cases.tls import Authority
from support.harness import DEADLINE_S, ENDED, Node, TestCase, wait_for
from support.members import free_port

HEADERS, RST_STREAM, SETTINGS, GOAWAY = 1, 3, 4, 7
NO_ERROR, INTERNAL_ERROR, REFUSED_STREAM, HTTP_1_1_REQUIRED = 0, 2, 7, 13
END_STREAM, END_HEADERS, ACK = 1, 4, 1
NGINX = shutil.which("nginx", path="/usr/sbin:/usr/bin")
NGINX_CONFIG = """daemon off;
pid pid;
events {{ worker_connections 1000; }}
http {{
    client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
    log_format short '$http_idempotency_key $request_method $server_protocol $connection';
    access_log requests short;
    keepalive_requests {limit};
    server {{
        listen 127.0.0.1:{port} ssl {http2};
        ssl_certificate cert.pem;
        ssl_certificate_key key.pem;
        return 200 ok;
    }}
}}
"""


class Peer(socketserver.BaseRequestHandler):
    """Sends the frames that no real server sends on demand. `server.script` has a function for each request."""
    has_agreed = False  # the client has read the server's settings, which allow further streams

    def send(self, kind, stream, payload=b"", flags=0):
        self.link.sendall(len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload)

    def respond(self, stream, flags=END_STREAM):
        self.send(HEADERS, stream, b"\x88", END_HEADERS | flags)  # :status 200

    def reset(self, stream, code=REFUSED_STREAM):
        self.send(RST_STREAM, stream, struct.pack(">I", code))

    def go_away(self, last_stream):
        self.send(GOAWAY, 0, struct.pack(">II", last_stream, NO_ERROR))

    def hold(self, stream):
        self.server.held.append((self, stream))

    def close(self, stream):
        raise ConnectionAbortedError

    def abort(self, stream):
        self.link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.close(stream)

    def serve_http_2(self, source):
        self.send(SETTINGS, 0)
        source.read(24)
        while head := source.read(9):
            kind, flags, stream = struct.unpack(">BBI", head[3:])
            source.read(int.from_bytes(head[:3], "big"))
            if kind == SETTINGS and not flags:
                self.send(SETTINGS, 0, flags=ACK)
            elif kind == SETTINGS:
                self.has_agreed = True
            elif kind <= HEADERS and flags & END_STREAM:
                self.server.requests.append(stream)
                next(self.server.script, Peer.respond)(self, stream)

    def handle(self):
        with contextlib.suppress(OSError), self.server.tls.wrap_socket(self.request, server_side=True) as self.link, self.link.makefile("rb") as source:
            if self.link.selected_alpn_protocol() == "h2":
                self.serve_http_2(source)
            elif source.readline():
                self.server.requests.append("HTTP/1.1")
                self.link.sendall(b"HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n")
                source.read()


class Http2Test(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.work = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=receiver",
                        "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "key.pem", "-out", "cert.pem"], cwd=cls.work, check=True, capture_output=True)
        cls.node = cls.enterClassContext(Node())
        cls.jobs = 0

    def create(self, port, ca_file="cert.pem", **more):
        Http2Test.jobs += 1
        webhook = {"url": f"https://127.0.0.1:{port}/", "body": "{}", "tls": {"ca_file": str(self.work / ca_file)}}
        fields = {"schedule": "@manually", "concurrency": "allow", "retry_policy": {"max_attempts": 1}, **more}
        return self.node.create(name=f"hook-{self.jobs}", webhook=webhook, **fields)["name"]

    def serve(self, *script):
        server = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Peer))
        server.daemon_threads, server.script, server.requests, server.held = True, iter(script), [], []
        server.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        server.tls.load_cert_chain(self.work / "cert.pem", self.work / "key.pem")
        server.tls.set_alpn_protocols(["h2", "http/1.1"])
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.shutdown)
        server.job = self.create(server.server_address[1])
        return server

    def hold(self, server):
        """Starts a request that gets no response, so that the next one reuses its connection."""
        count = len(server.held)
        run = self.node.trigger(server.job)["id"]
        wait_for(lambda: len(server.held) > count and server.held[-1][0].has_agreed, "the request")
        return run

    def expect(self, server, status, requests):
        run = self.node.ended(self.node.trigger(server.job)["id"])
        self.assertEqual((run["status"], server.requests), (status, requests), run)
        return run["attempts"][0].get("error")

    def test_an_unprocessed_request_is_repeated(self):
        for refuse in Peer.reset, lambda peer, stream: peer.go_away(max(stream - 2, 0)):
            self.expect(self.serve(refuse), "success", [1, 1])
            reused = self.serve(Peer.hold, refuse)
            self.hold(reused)
            self.expect(reused, "success", [1, 3, 1])

    def test_a_request_without_proof_is_not_repeated(self):
        endings = {"closed": Peer.close, "aborted": Peer.abort,
                   "GOAWAY includes it": lambda peer, stream: (peer.go_away(stream), peer.abort(stream)),
                   "error": lambda peer, stream: peer.reset(stream, INTERNAL_ERROR),
                   "no error": lambda peer, stream: peer.reset(stream, NO_ERROR)}
        for name, ending in endings.items():
            with self.subTest(name):
                server = self.serve(Peer.hold, ending)
                self.hold(server)
                self.assertIn("the request may have arrived", self.expect(server, "failed", [1, 3]))

    def test_goaway_proves_nothing_about_another_connection(self):
        server = self.serve(Peer.hold, Peer.abort)
        held = self.hold(server)
        self.expect(self.serve(lambda peer, stream: peer.go_away(0)), "success", [1, 1])
        self.expect(server, "failed", [1, 3])
        self.assertEqual((self.node.ended(held)["status"], server.requests), ("failed", [1, 3]))

    def test_each_job_trusts_only_its_own_ca_file(self):
        """The file has a certificate without its issuer. The other job must not use the open connection."""
        authority = Authority(self.work)
        authority.sign("signed", 1, names="IP:127.0.0.1")
        server = self.serve(Peer.hold)
        server.tls.load_cert_chain(self.work / "signed.crt", self.work / "signed.key")
        other = server.job
        server.job = self.create(server.server_address[1], ca_file="signed.crt")
        self.hold(server)
        self.expect(server, "success", [1, 3])
        server.job = other
        self.assertIn("certificate", self.expect(server, "failed", [1, 3]))

    def test_a_refusal_after_the_response_proves_nothing(self):
        self.expect(self.serve(lambda peer, stream: (peer.respond(stream, 0), peer.reset(stream))), "failed", [1])
        self.expect(self.serve(Peer.abort), "failed", [1])  # libcurl's handle would remember the refusal

    def test_repeats_have_a_limit(self):
        error = self.expect(self.serve(*[Peer.reset] * 7), "failed", [1] * 6)
        self.assertIn("refused the request 6 times, and has not processed it", error)

    def test_a_server_that_demands_http_1_1_gets_it(self):
        self.expect(self.serve(lambda peer, stream: peer.reset(stream, HTTP_1_1_REQUIRED)), "success", [1, "HTTP/1.1"])

    # These two stay apart: a reload resets a connection that has just reached the limit, and so can destroy its GOAWAY.
    def test_nginx_gets_each_request_once_through_reloads(self):
        self.send_to_nginx(limit=100000, reloads=True)

    def test_nginx_gets_each_request_once_with_a_limit(self):
        self.send_to_nginx(limit=100, reloads=False)

    def test_nginx_without_http_2_gets_each_request_once_through_reloads(self):
        """HTTP/1.1 has no proof for a request that crosses the close of an idle connection, so each request has its own."""
        connections = self.send_to_nginx(limit=100000, reloads=True, http2=False)
        self.assertEqual(len(set(connections)), len(connections))

    def send_to_nginx(self, limit, reloads, http2=True):
        if not NGINX:
            self.skipTest("needs nginx")
        port, log, errors = free_port("127.0.0.1"), self.work / "requests", self.work / "errors"
        log.write_text("")
        errors.write_text("")
        (self.work / "nginx.conf").write_text(NGINX_CONFIG.format(port=port, limit=limit, http2="http2" * http2))
        nginx = self.enterContext(subprocess.Popen([NGINX, "-p", self.work, "-c", "nginx.conf", "-e", errors, "-g", "error_log errors notice;"]))
        self.addCleanup(nginx.terminate)
        wait_for((self.work / "pid").exists, "nginx to listen")

        size, bursts = 250, 40 if os.environ.get("CHRONOS_TEST_SCALE") == "full" else 2
        first = self.create(port)
        for _ in range(size - 1):
            self.create(port, schedule=None, depends_on=[first])

        def ended_runs():
            runs = self.node.get(f"/api/v1/executions?limit={size}").json["executions"]
            return runs if runs[-1]["id"] == start and all(run["status"] in ENDED for run in runs) else None

        for burst in range(bursts):
            start = self.node.trigger(first)["id"]
            if reloads:
                wait_for(lambda sent=burst * size: log.read_text().count("\n") > sent + 1, "the burst to begin")
                nginx.send_signal(signal.SIGHUP)
                wait_for(lambda count=burst: errors.read_text().count("gracefully shutting down") > count, "the reload")
            runs = wait_for(ended_runs, "the burst to end")
            self.assertEqual([run["error"] for run in runs if run["status"] != "success"], [])

        nginx.terminate()
        nginx.wait(DEADLINE_S)
        keys, methods, protocols, connections = zip(*(line.split() for line in log.read_text().splitlines()), strict=True)
        self.assertEqual(collections.Counter(collections.Counter(keys).values()), {1: size * bursts})
        self.assertEqual({*methods, *protocols}, {"POST", "HTTP/2.0" if http2 else "HTTP/1.1"})
        return connections


if __name__ == "__main__":
    unittest.main()
