# ctest: tier=ci once
"""Changed tokens, keys and certificates take effect without a signal."""
import os
import shutil
import signal
import ssl
import subprocess
import unittest
from pathlib import Path

from support.harness import wait_for
from support.cases.auth import bearer, line
from support.cases.https import RELOADED as HTTP, HttpsCase
from support.cases.tls import Authority
from support.members import Member

TOKENS, KEYS, LINKS = "tokens reloaded", "keys of secret variables reloaded", "certificate of the node links reloaded"
REFUSED = "cannot be reloaded"
OLD_KEY, NEW_KEY = "0123456789abcdef" * 4 + "\n", "fedcba9876543210" * 4 + "\n"


class ChangedFiles(HttpsCase):
    def pair(self, serial):
        """A certificate with a key of its own."""
        base = Path(self.folder, f"pair-{serial}")
        self.authority.sign(base.name, serial, names="IP:127.0.0.1,DNS:chronos-1")
        return {f"tls.{kind}": base.with_suffix(f".{kind}").read_text() for kind in ("crt", "key")}

    def project(self, version, files):
        """As the kubelet updates a Secret: the links with the names of the files stay, and `..data` is swapped."""
        folder = self.secret / f"..{version}"
        folder.mkdir(parents=True)
        for name, text in files.items():
            (folder / name).write_text(text)
            (folder / name).chmod(0o600)
            if not (self.secret / name).is_symlink():
                (self.secret / name).symlink_to(f"..data/{name}")
        (self.secret / "..data_tmp").symlink_to(folder.name)
        os.rename(self.secret / "..data_tmp", self.secret / "..data")
        if version > 1:
            shutil.rmtree(self.secret / f"..{version - 1}")

    def replace(self, name, text):
        """In one step, so that the node sees no empty file, however slow the test is."""
        draft = Path(self.folder, "draft")
        draft.write_text(text)
        draft.chmod(0o600)
        draft.replace((self.secret / name).resolve())

    def start(self):
        self.secret = Path(self.folder, "secret")
        self.ca = Path(self.authority.certificate).read_text()
        self.project(1, {**self.pair(11), "ca.crt": self.ca, "tokens": line("ci", 1), "keys": OLD_KEY})
        node = self.member = Member(1, bootstrap=True)
        self.addCleanup(node.close)
        for key, name in {"CLUSTER_RAFT_TLS_CERT": "tls.crt", "CLUSTER_RAFT_TLS_KEY": "tls.key", "CLUSTER_RAFT_TLS_CA": "ca.crt",
                          "SERVER_HTTP_TLS_CERT": "tls.crt", "SERVER_HTTP_TLS_KEY": "tls.key", "AUTH_TOKENS": "tokens",
                          "SECRETS_KEY": "keys"}.items():
            node.environment[f"CHRONOS_{key}_FILE"] = str(self.secret / name)
        node.tls = ssl.create_default_context(cafile=self.authority.certificate)
        return node.start()

    def serials(self):
        """Of the API and of the node links."""
        shown = subprocess.run(["openssl", "s_client", "-connect", self.member.raft, "-cert", f"{self.folder}/api.crt", "-key",
                                f"{self.folder}/api.key"], input=b"", capture_output=True).stdout
        return self.serial(self.member), int(Authority.run("x509", "-noout", "-serial", input=shown).split(b"=")[1], 16)

    def accepted(self):
        return [n for n in (1, 2, 3) if self.member.get("/api/v1/jobs", headers=bearer(n)).status != 401]

    def sealing_key(self, token):
        def put():
            return self.member.put("/api/v1/variables/PW", {"value": "s3cret", "secret": True}, headers=bearer(token)).json.get("key")
        return wait_for(put, "a cluster that takes secret variables")

    def logged(self, tokens, keys, certificates, refusals):
        """Waits for exactly these numbers of lines."""
        expected = {TOKENS: tokens, KEYS: keys, HTTP: certificates, LINKS: certificates, REFUSED: refusals}
        def counts():
            log = self.member.log()
            return {text: log.count(text) for text in expected}
        wait_for(lambda: all(count >= expected[text] for text, count in counts().items()), f"{expected} in the log")
        self.assertEqual(counts(), expected)

    def test_without_a_signal(self):
        node = self.start()
        old_key = self.sealing_key(1)
        self.assertEqual((self.serials(), self.accepted()), ((11, 11), [1]))

        self.project(2, {**self.pair(12), "ca.crt": self.ca, "tokens": line("ci", 2), "keys": NEW_KEY + OLD_KEY})
        self.logged(tokens=1, keys=1, certificates=1, refusals=0)
        self.assertEqual((self.serials(), self.accepted()), ((12, 12), [2]))
        self.assertNotEqual(self.sealing_key(2), old_key)

        # A certificate before its key, half of a line, and no file.
        pair = self.pair(13)
        self.replace("tls.crt", pair["tls.crt"])
        self.replace("tokens", line("ci", 3)[:30])
        (self.secret / "keys").unlink()
        self.logged(tokens=2, keys=1, certificates=1, refusals=3)
        self.assertRegex(node.log(), r"(?i)warn.*server\.http\.tls\.key_file: .* is not the key of cert_file")
        self.assertEqual((self.serials(), self.accepted()), ((12, 12), []))

        # The other files stay broken meanwhile, and get no second warning.
        self.replace("tls.key", pair["tls.key"])
        self.logged(tokens=2, keys=1, certificates=2, refusals=3)
        self.assertEqual(self.serials(), (13, 13))

        # Half of a second authority. The API does not use that file.
        with open(self.secret / "ca.crt", "a") as file:
            file.write(self.ca[:200])
        self.replace("tokens", line("ci", 3))
        self.logged(tokens=3, keys=1, certificates=2, refusals=4)
        self.assertIn("cluster.raft.tls.ca_file", node.log())
        self.assertEqual((self.serials(), self.accepted()), ((13, 13), [3]))

        # The signal reads all files, and the node does not repeat that.
        node.process.send_signal(signal.SIGSTOP)
        self.replace("ca.crt", self.ca)
        node.process.send_signal(signal.SIGHUP)
        node.process.send_signal(signal.SIGCONT)
        wait_for(lambda: "configuration reloaded" in node.log(), "the signal to arrive")
        (self.secret / "keys").symlink_to("..data/keys")
        self.logged(tokens=4, keys=2, certificates=3, refusals=5)
        self.assertEqual(node.stop(), 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
