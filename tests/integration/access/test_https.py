# ctest: tier=ci once
"""HTTPS on the API port: two lines of configuration, new certificates while the node runs, and what clients are told."""
import hashlib
import http.client
import json
import os
import ssl
import subprocess
import unittest
from pathlib import Path

from support.harness import DEADLINE_S, Node, wait_for
from support.cases.snapshot_download import PATH, fill, take
from support.cases.tls import Authority
from support.cases.https import DONE, REFUSED, RELOADED, UNREACHABLE, USAGE, HttpsCase


class Server(HttpsCase):
    def test_two_lines(self):
        node = self.node().start()
        url = f"//127.0.0.1:{node.port}/api/v1/jobs"
        def curl(*words):
            return subprocess.run(["curl", "-sS", "-w", "\n%{http_code} %{http_version}", *words], capture_output=True, text=True)
        good = curl("--cacert", self.authority.certificate, f"https:{url}")
        self.assertEqual(good.stdout.splitlines()[-1], "200 1.1", good)
        self.assertEqual(json.loads(good.stdout.splitlines()[0])["jobs"], [])
        posted = curl("--cacert", self.authority.certificate, "-H", "Content-Type: application/json", "-d",
                      json.dumps({"name": "a", "schedule": "@manually", "command": f"true {'x' * 90_000}"}), f"https:{url}")
        self.assertEqual(posted.stdout.splitlines()[-1], "201 1.1", posted.stderr)
        plain = curl(f"http:{url}")
        self.assertEqual(plain.stdout.splitlines()[-1], "400 1.1", plain)
        self.assertIn("this port speaks HTTPS", plain.stdout)
        self.assertIn("protocol=https", node.log())
        self.assertEqual(node.stop(), 0)

    def test_a_large_file(self):
        node = self.node().start()
        fill(node)
        made = take(node)
        whole = Path(made["file"]).read_bytes()
        self.assertGreater(len(whole), 5 << 20)
        self.assertEqual(node.get(f"{PATH}/{made['id']}").body, whole)
        self.ctl(node, "cluster", "snapshot", "-f", f"{self.folder}/snapshot", ca=self.authority.certificate)
        self.assertGreater(os.path.getsize(f"{self.folder}/snapshot"), 5 << 20)

    def test_a_new_certificate(self):
        node = self.node().start()
        connection = http.client.HTTPSConnection("127.0.0.1", node.port, timeout=DEADLINE_S, context=node.tls)
        self.addCleanup(connection.close)
        def asks():
            connection.request("GET", "/health")
            answer = connection.getresponse()
            answer.read()
            return answer.status
        self.assertEqual(asks(), 200)
        opened = connection.sock
        certificate = f"{self.folder}/api.crt"
        with open(certificate, "w") as f:
            f.write("nothing")
        self.hangup(node, "the node keeps the old one")
        self.assertRegex(node.log(), rf"server\.http\.tls\.cert_file: {certificate}: holds no certificate")
        self.assertEqual(self.serial(node), 1)
        self.sign(2, days=30)
        self.hangup(node, RELOADED)
        self.assertEqual(self.serial(node), 2)
        self.assertEqual(asks(), 200)
        self.assertIs(connection.sock, opened)
        ends = node.metric('chronos_tls_certificate_expiry_time_seconds{what="http"}')
        self.assertAlmostEqual(ends, ssl.cert_time_to_seconds(self.end_of(certificate)), delta=1)
        self.sign(3, days=-1)
        self.hangup(node, "the certificate of the HTTP API has expired")

    @staticmethod
    def end_of(certificate):
        return Authority.run("x509", "-noout", "-enddate", "-in", certificate).decode().strip().split("=")[1]

    def refused(self, says, key, **files):
        with self.subTest(**files):
            node = self.node(**files)
            start = node.command()
            for line in ([start[0], "config", "validate", "-f", start[-1]], start):
                done = subprocess.run(line, env=node.full_environment(), cwd=node.work, capture_output=True, text=True, timeout=60)
                self.assertEqual(done.returncode, 78, done)
                self.assertRegex(done.stderr.splitlines()[-1], rf"^chronos: {node.work}/chronos.yaml:\d+: server.http.tls.{key}: .*{says}")
            self.assertFalse(node.data_dir.exists(), "refused before anything was touched")

    def test_wrong_files(self):
        self.authority.sign("other", 9)
        self.refused("No such file or directory", "cert_file", cert_file="/nowhere.crt")
        self.refused("is not the key of cert_file", "key_file", key_file=f"{self.folder}/other.key")
        self.refused("cert_file and key_file belong together: set key_file, too", "cert_file", key_file=None)
        self.refused("holds no certificate", "client_ca_file", client_ca_file=f"{self.folder}/api.key")
        self.sign(4, usage="clientAuth")
        self.refused("does not allow server authentication", "cert_file")

    def test_tokens_without_tls(self):
        """A proxy may encrypt them, so this is only a warning, also with security.strict."""
        tokens = f"{self.folder}/tokens"
        with open(tokens, "w") as f:
            f.write(f"ci:{hashlib.sha256(b'x' * 40).hexdigest()}\n")
        os.chmod(tokens, 0o600)
        auth = f"auth: {{tokens_file: {tokens}}}\n"
        beyond = {"CHRONOS_SERVER_HTTP_ADDRESS": "0.0.0.0:0", "CHRONOS_SECURITY_STRICT": "true"}
        words = "listens beyond this machine without TLS"
        plain = Node(auth, environment=beyond)
        self.addCleanup(plain.close)
        plain.start()
        wait_for(lambda: words in plain.log(), "the warning")
        node = self.node(auth)
        node.environment = beyond
        node.headers = {"Authorization": "Bearer " + "x" * 40}
        node.start()
        self.hangup(node, RELOADED)
        self.assertNotIn(words, node.log())


class Clients(HttpsCase):
    def test_what_is_wrong_with_the_certificate(self):
        node = self.node().start()
        ca = self.authority.certificate
        self.ctl(node, "job", "list", ca=ca)
        self.ctl(node, "--ca-file", ca, "job", "list")
        told = self.ctl(node, "job", "list", code=UNREACHABLE)
        self.assertIn("from an unknown authority, not from the authorities of this system", told)
        self.assertIn("--ca-file", told)
        self.sign(2, names="DNS:chronos.example.org")
        self.hangup(node, RELOADED)
        self.assertIn("the certificate is for another name", self.ctl(node, "job", "list", ca=ca, code=UNREACHABLE))
        self.sign(3, days=-1)
        self.hangup(node, RELOADED)
        self.assertIn("the certificate has expired", self.ctl(node, "job", "list", ca=ca, code=UNREACHABLE))
        self.assertIn("No such file or directory", self.ctl(node, "job", "list", ca="/nowhere.crt", code=USAGE))
        self.assertIn("this port speaks HTTPS", self.ctl(node, "job", "list", scheme="http", code=REFUSED))

    def test_https_where_there_is_none(self):
        node = Node()
        self.addCleanup(node.close)
        node.start()
        self.assertIn("write http:// instead of https://", self.ctl(node, "job", "list", code=UNREACHABLE))

    def test_certificates_of_clients(self):
        ca = self.authority.certificate
        self.authority.sign("alice", 7)
        both = self.join("alice")
        node = self.node(client_ca_file=ca)
        node.tls.load_cert_chain(both)
        node.start()
        self.ctl(node, "--cert-file", both, "job", "list", ca=ca)
        self.ctl(node, "job", "list", ca=ca, environment={"CHRONOSCTL_CERT_FILE": both})
        for words in (["job", "list"], ["job", "create", "--name", "a", "--schedule", "@manually", "--command", "true"]):
            self.assertIn("the server accepts only clients with a certificate", self.ctl(node, *words, ca=ca, code=UNREACHABLE))
        self.assertEqual(node.get("/api/v1/jobs").json["jobs"], [])
        for days, usage, says in ((-1, "clientAuth", "has expired"), (10, "serverAuth", "is not for clients")):
            self.authority.sign("bob", 8, days=days, usage=usage)
            self.join("bob")
            self.assertIn(f"your certificate (--cert-file) {says}",
                          self.ctl(node, "--cert-file", f"{self.folder}/bob.pem", "job", "list", ca=ca, code=UNREACHABLE))
        os.mkdir(f"{self.folder}/others")
        Authority(f"{self.folder}/others").sign("eve", 1)
        self.join("others/eve")
        self.assertIn("the server does not trust the CA of your certificate",
                      self.ctl(node, "--cert-file", f"{self.folder}/others/eve.pem", "job", "list", ca=ca, code=UNREACHABLE))

    def test_the_local_administrator(self):
        tokens, path = f"{self.folder}/tokens", f"{self.folder}/api.sock"
        with open(tokens, "w") as f:
            f.write(f"ci:{hashlib.sha256(b'x' * 40).hexdigest()}\n")
        os.chmod(tokens, 0o600)
        for is_set in (True, False):
            node = self.node(f"    unix_socket: {path}\nauth: {{tokens_file: {tokens}, local_administrator: {str(is_set).lower()}}}\n")
            node.start()
            local = {"CHRONOSCTL_SERVER": f"unix://{path}"}
            said = self.ctl(node, "job", "list", environment=local, code=DONE if is_set else REFUSED)
            self.assertEqual("a token is needed" in said, not is_set, said)
            self.assertEqual(node.get("/api/v1/jobs").status, 401)
            self.assertEqual(node.stop(), 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
