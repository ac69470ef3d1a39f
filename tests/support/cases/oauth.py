"""Servers and checks for the tests of webhooks with OAuth 2."""
import http.server
import ssl
import tempfile

from support.cases.snapshot_download import PATH, take
from support.cases.tls import Authority
from support.harness import LocalServer, Node, TestCase

SECRET = "a+secret %41:&="


class Server(LocalServer):
    """`respond(handler, body)` returns the status, the headers, and the content or a list of its chunks. With `folder`, it speaks HTTPS with
    the certificate of OAuthCase."""

    def __init__(self, respond, folder=None):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        if folder:
            context.load_cert_chain(f"{folder}/id.crt", f"{folder}/id.key")

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def setup(self):
                if folder:
                    self.request = context.wrap_socket(self.request, server_side=True)
                super().setup()

            def finish(self):
                super().finish()
                self.request.close()

            def do_POST(self):
                status, headers, content = respond(self, self.rfile.read(int(self.headers.get("Content-Length") or 0)))
                self.send_response(status)
                for name, value in {"Transfer-Encoding": "chunked", "Connection": "close", **headers}.items():
                    self.send_header(name, value)
                self.end_headers()
                chunks = [content] if isinstance(content, bytes) else content
                self.wfile.write(b"".join(b"%x\r\n%s\r\n" % (len(chunk), chunk) for chunk in chunks if chunk) + b"0\r\n\r\n")

        super().__init__(Handler)
        self.server.handle_error = lambda *ignored: None  # A node closes the connections of runs that have ended.
        if folder:
            self.url = f"https://{self.address}"


class OAuthCase(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="chronos-test-"))
        authority = Authority(cls.folder)
        authority.sign("id", 1, names="IP:127.0.0.1")
        cls.tls = {"ca_file": authority.certificate}

    def start(self, **more):
        self.node = Node(**more)
        self.addCleanup(self.node.close)
        return self.node.start()

    def set_secret(self, value):
        answer = self.node.put("/api/v1/variables/SHOP_CLIENT_SECRET", {"value": value, "secret": True})
        self.assertIn(answer.status, (200, 201), answer)

    def assert_hidden(self, tokens):
        """Searches the log, the runs with their output, the jobs, the problems, a snapshot and the data directory."""
        node = self.node
        places = {"log": node.log().encode(), "snapshot": self.download_snapshot()}
        places |= {run["id"]: node.get(f"/api/v1/executions/{run['id']}").body for run in node.executions()}
        places |= {path: node.get(f"/api/v1/{path}").body for path in ("jobs", "problems", "audit")}
        places |= {str(path): path.read_bytes() for path in node.data_dir.rglob("*") if path.is_file()}
        self.assertTrue(tokens)
        for token in tokens:
            self.assertEqual([name for name, content in places.items() if token[-12:].encode() in content], [])

    def download_snapshot(self):
        answer = self.node.get(f"{PATH}/{take(self.node)['id']}")
        self.assertEqual(answer.status, 200)
        return answer.body
