# ctest: tier=long part=archives by=packaging/tests/release.sh
# ctest: tier=long part=archives_arm64 by=packaging/tests/release.sh
"""The archives of a release on old systems: `old_systems.py FOLDER amd64|arm64 [QEMU]`, as root. packaging/tests/release.sh runs it."""
import http.server
import json
import os
import ssl
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

from support.bare_root import ARCHITECTURE as OWN_ARCHITECTURE
from support.bare_root import OLD_SYSTEMD, BareRoot, isolate, old_glibc
from support.harness import ROOT
from support.cases.archives import RunsAnywhere

RELEASE, ARCHITECTURE, QEMU = Path(sys.argv[1]).resolve(), sys.argv[2], (sys.argv[3:] or [None])[0]
GLIBC = {version: old_glibc(version, ARCHITECTURE) for version in ("2.17", "2.28")}
# Stands for a module of PAM or NSS, which needs the system's OpenSSL.
MODULE = """#include <openssl/crypto.h>
#include <stdio.h>
__attribute__((constructor)) static void report(void) { puts(OpenSSL_version(OPENSSL_DIR)); }
"""


class Answers(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(204)
        self.end_headers()

    do_GET = do_POST

    def log_message(self, *_):
        pass


class OldSystems(RunsAnywhere, unittest.TestCase):
    def node_root(self):
        return BareRoot(RELEASE, ARCHITECTURE, GLIBC["2.28"], QEMU is not None)

    def agent_root(self):
        return BareRoot(RELEASE, ARCHITECTURE, GLIBC["2.17"], QEMU is not None)

    def serve_https(self):
        """Returns the port and the certificate."""
        work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost",
                        "-keyout", work / "key", "-out", work / "certificate"], check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(work / "certificate", work / "key")
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Answers))
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        return server.server_port, (work / "certificate").read_bytes()

    def test_the_layer_needs_no_library_of_the_system(self):
        layer, = RELEASE.glob(f"chronos-layer-*-{ARCHITECTURE}.tar.gz")
        # The script asks for the architecture of this machine, also under qemu.
        files = {f"/release/{layer.name.replace(ARCHITECTURE, OWN_ARCHITECTURE)}": layer, "/smoke.sh": ROOT / "packaging/release/smoke.sh"}
        root = BareRoot(RELEASE, ARCHITECTURE, files, QEMU is not None)
        self.assertIn("A job has run", root.shell("root", "sh /smoke.sh layer /release"))

    def test_tls_uses_the_authorities_of_each_distribution(self):
        port, certificate = self.serve_https()
        root = self.node_root()
        self.first_run(root)
        root.shell("alice", f"chronosctl job create --name hook --schedule @manually --webhook https://localhost:{port}/ --max-attempts 1")
        self.assertIn("certificate", root.shell("alice", "! chronosctl job trigger hook --wait"))
        for path in ("/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
                     "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"):
            root.write(path, certificate)
            root.shell("alice", "chronosctl job trigger hook --wait")
            root.path(path).unlink()

    def test_the_node_runs_with_the_oldest_glibc_too_and_loads_each_library(self):
        root = self.agent_root()
        self.first_run(root, CHRONOS_STORAGE_BACKEND="sqlite")
        root.write("/etc/all.yaml", b"executors: {sql: {}, mqtt: {}, container: {}}\n")
        root.shell("alice", "chronos config validate -f /etc/all.yaml")
        self.assertIn("$y$", root.shell("alice", "echo 'a long password of alice' | chronosctl token password alice"))

    @unittest.skipIf(QEMU, "qemu runs without a filter")
    def test_the_node_runs_in_the_sandbox_of_an_old_systemd(self):
        root = self.node_root()
        root.filter = OLD_SYSTEMD
        self.first_run(root)

    def unpacked(self):
        work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for archive in RELEASE.glob(f"chronos*-linux-{ARCHITECTURE}.tar.gz"):
            subprocess.run(["tar", "-C", work, "-xf", archive], check=True)
        return sorted(work.iterdir())

    def test_the_sbom_has_each_library_with_its_licence(self):
        for top in self.unpacked():
            components = json.loads((RELEASE / f"{top.name}.cdx.json").read_text())["components"]
            for component in components:
                self.assertTrue(component["licenses"][0]["expression"] and (top / f"share/doc/chronos/licences/{component['name']}.txt").read_bytes())
            names = " ".join(component["name"] for component in components).replace("openssl", "ssl crypto").replace("postgresql", "pq") + " sqlite3"
            for library in (top / "lib/chronos/private").iterdir():
                self.assertIn(library.stem.removeprefix("libchronos-"), names)

    @unittest.skipIf(QEMU, "the module is for this machine")
    def test_a_module_of_the_system_gets_the_systems_openssl(self):
        node, _ = self.unpacked()
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", node / "module.so", "-lcrypto"], input=MODULE, text=True, check=True)
        said = [subprocess.run([program, "--version"], env=os.environ | {"LD_PRELOAD": str(node / "module.so")}, capture_output=True, text=True, check=True).stdout
                for program in ("/bin/true", node / "libexec/chronos/chronos-agent")]
        own, beside_ours = ([line for line in text.splitlines() if "OPENSSLDIR" in line] for text in said)
        self.assertEqual((len(own), beside_ours), (1, own))


isolate(QEMU)
unittest.main(argv=sys.argv[:1])
