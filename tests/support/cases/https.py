"""The part of integration/access/test_https.py that other tests use too."""
import os
import signal
import ssl
import subprocess
import tempfile
from pathlib import Path

from support.harness import BUILD, DEADLINE_S, Node, TestCase, wait_for
from support.cases.tls import Authority

CTL, CHRONOS = (str(BUILD / "bin" / name) for name in ("chronosctl", "chronos"))
SANITIZERS = {k: v for k, v in os.environ.items() if k.endswith("SAN_OPTIONS")}
DONE, REFUSED, USAGE, UNREACHABLE = range(4)
RELOADED = "certificate of the HTTP API reloaded"


class HttpsCase(TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="chronos-test-")
        self.addCleanup(folder.cleanup)
        self.folder = folder.name
        self.authority = Authority(self.folder)
        self.sign(1)

    def sign(self, serial, names="IP:127.0.0.1,DNS:localhost", **more):
        self.authority.sign("api", serial, names=names, **more)

    def join(self, name):
        """The file for --cert-file."""
        both = Path(self.folder, f"{name}.pem")
        both.write_text("".join(Path(self.folder, f"{name}.{kind}").read_text() for kind in ("crt", "key")))
        return str(both)

    def node(self, more="", **files):
        files = {"cert_file": f"{self.folder}/api.crt", "key_file": f"{self.folder}/api.key", **files}
        lines = "".join(f"      {key}: {path}\n" for key, path in files.items() if path)
        node = Node(f"server:\n  http:\n    tls:\n{lines}{more}")
        self.addCleanup(node.close)
        node.tls = ssl.create_default_context(cafile=self.authority.certificate)
        return node

    def ctl(self, node, *words, code=DONE, ca="", environment=None, host="127.0.0.1", scheme="https"):
        full = {"PATH": os.environ["PATH"], "CHRONOSCTL_SERVER": f"{scheme}://{host}:{node.port}", "CHRONOSCTL_CA_FILE": ca, **SANITIZERS,
                **(environment or {})}
        done = subprocess.run([CTL, *words], capture_output=True, env=full, timeout=DEADLINE_S, text=True)
        self.assertEqual(done.returncode, code, done)
        return done.stdout if code == DONE else done.stderr

    def hangup(self, node, expected):
        count = node.log().count(expected)
        node.process.send_signal(signal.SIGHUP)
        wait_for(lambda: node.log().count(expected) > count, f'"{expected}" in the log')

    def serial(self, node):
        shown = ssl.get_server_certificate(("127.0.0.1", node.port))
        return int(Authority.run("x509", "-noout", "-serial", input=shown.encode()).split(b"=")[1], 16)
