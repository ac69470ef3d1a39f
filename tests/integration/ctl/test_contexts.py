# ctest: tier=ci once
"""chronosctl context: names for clusters, and which server and token a command uses."""
import json
import socket
import ssl
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.ctl import NOT_FOUND, REFUSED, USAGE, CtlCase
from support.harness import DEADLINE_S, Receiver


class Contexts(CtlCase):
    def setUp(self):
        self.silent = [socket.socket() for _ in range(3)]  # each has a port at which nobody listens
        for one in self.silent:
            one.bind(("127.0.0.1", 0))
            self.addCleanup(one.close)
        self.closed = [f"127.0.0.1:{one.getsockname()[1]}" for one in self.silent]
        self.home = self.node.work / self.id().rsplit(".", 1)[1]
        self.folder = self.home / ".config" / "chronos"
        self.folder.mkdir(parents=True)
        self.environment = {"HOME": str(self.home), "CHRONOSCTL_SERVER": ""}
        self.token = "chr_" + "5" * 64
        (self.folder / "one.token").write_text(self.token + "\n")
        (self.folder / "one.token").chmod(0o600)
        self.write(f"contexts:\n  one: {{server: '{self.server}', token_file: one.token}}\n"
                   f"  gone: {{server: ['{self.closed[0]}', 'http://user:secret@{self.closed[1]}']}}\n")

    def write(self, text):
        (self.folder / "config.yaml").write_text(text)

    def run_in(self, *words, **more):
        return self.ctl(*words, environment={**self.environment, **more.pop("variables", {})}, **more)

    def test_use(self):
        out, _ = self.run_in("context", "use", "one")
        self.assertEqual(out, f'context "one" is in use: http://{self.server}\n')
        self.assertEqual(self.run_in("job", "list", "-o", "name"), ("", ""))
        out, _ = self.run_in("context", "list")
        self.assertRegex(out, r"yes +one +http://\S+ +\S+/one.token")
        self.assertIn(f"http://{self.closed[0]},http://{self.closed[1]}", out)
        self.assertNotIn("secret", out)
        self.assertEqual(self.run_in("context", "list", "-o", "name")[0], "one\ngone\n")
        listed = json.loads(self.run_in("--context", "gone", "context", "list", "-o", "json")[0])["contexts"]
        self.assertEqual([item["in_use"] for item in listed], [False, True])
        self.run_in("context", "use", "--none")
        self.assertFalse((self.folder / "context").exists())
        self.run_in("context", "use", "--none")

    def test_who_wins(self):
        """--server, then --context, then the variable, then `context use`."""
        gone = {"CHRONOSCTL_SERVER": self.closed[2]}
        self.run_in("context", "use", "gone")
        for words, variables, reached in (([], {}, self.closed[1]), (["--context", "one"], {}, None), (["--server", self.server], {}, None),
                                          ([], {"CHRONOSCTL_SERVER": self.server}, None), (["--context", "one"], gone, None),
                                          (["--context", "gone", "--server", self.server], gone, None), ([], gone, self.closed[2])):
            with self.subTest(words=words, variables=variables):
                _, err = self.run_in(*words, "job", "list", variables=variables, code=0 if reached is None else 3)
                self.assertIn(reached or "", err)

    def test_the_token_goes_to_no_other_server(self):
        self.run_in("context", "use", "one")
        with Receiver(lambda path, nth: (200, {"Content-Type": "application/json"}, b'{"jobs": [], "next_cursor": null}')) as receiver:
            other = receiver.address
            self.run_in("--server", other, "job", "list")
            self.run_in("job", "list", variables={"CHRONOSCTL_SERVER": other})
            self.write(f"contexts: {{one: {{server: '{other}', token_file: one.token}}}}\n")
            self.run_in("job", "list")
            self.run_in("job", "list", variables={"CHRONOS_TOKEN": "chr_" + "6" * 64})
            sent = [headers.get("Authorization") for _, _, headers, _ in receiver.received]
        self.assertEqual(sent, [None, None, f"Bearer {self.token}", "Bearer chr_" + "6" * 64])

    def test_a_variable_that_loses_is_named(self):
        variable = {"CHRONOS_TOKEN": "chr_" + "6" * 64}
        with Receiver(lambda path, nth: (200, {"Content-Type": "application/json"}, b'{"jobs": [], "next_cursor": null}')) as receiver:
            for more, token in ((", token_file: one.token", self.token), ("", variable["CHRONOS_TOKEN"])):
                self.write(f"contexts: {{one: {{server: '{receiver.address}'{more}}}}}\n")
                err = self.run_in("--context", "one", "job", "list", variables=variable)[1]
                self.assertEqual(receiver.received[-1][2].get("Authorization"), f"Bearer {token}")
                self.assertEqual(err.count("warning: CHRONOS_TOKEN is not used"), 1 if more else 0)

    def test_which_servers_get_a_token_or_a_session(self):
        def refuse(path, nth):
            return 401, {"Content-Type": "application/problem+json"}, b'{"detail": "who are you?"}'
        with Receiver(refuse) as first, Receiver(refuse) as second, Receiver(refuse) as other:
            def ask(receiver, *words, **variables):
                err = self.run_in(*words, "job", "list", variables=variables, code=REFUSED)[1]
                return receiver.received[-1][2].get("Authorization"), err
            session = "chr_" + "7" * 64
            (self.folder / "sessions.json").write_text(json.dumps([{"servers": [f"http://{first.address}"], "token": session}]))
            sent, err = ask(second, "--server", second.address)
            self.assertIsNone(sent)
            self.assertIn(f"you signed in at other servers; sign in here with chronosctl login --server http://{second.address}\n", err)
            for more, token in ((", token_file: one.token", self.token), ("", session)):
                self.write(f"contexts: {{one: {{server: ['{first.address}', '{second.address}']{more}}}}}\n")
                self.run_in("context", "use", "one")
                for sent, err in (ask(first), ask(second, "--server", f"http://{second.address}/"), ask(second, CHRONOSCTL_SERVER=second.address),
                                  ask(other, "--context", "one", "--server", other.address)):
                    self.assertEqual(sent, f"Bearer {token}")
                    self.assertNotIn("not sent", err)
                for sent, err in (ask(other, "--server", other.address), ask(other, CHRONOSCTL_SERVER=other.address),
                                  ask(other, "--server", f"{other.address},{first.address}"), ask(first, "--server", f"{first.address},{other.address}")):
                    self.assertIsNone(sent)
                    self.assertIn(f"http://{other.address} is not one of its servers; to send them, add --context one --server http://{other.address}\n", err)
            self.assertEqual(ask(other, "--server", other.address, "--token-file", str(self.folder / "one.token"))[0], f"Bearer {self.token}")
            self.assertRegex(self.run_in("--server", second.address, "context", "list")[0], "yes +one")
            self.assertIn("overrides", self.run_in("--server", other.address, "context", "list")[1])

    def test_which_servers_get_the_certificate(self):
        certificate = self.folder / "both.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=ann", "-addext",
                        "subjectAltName=IP:127.0.0.1", "-keyout", certificate, "-out", certificate], check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate)
        tls.load_verify_locations(certificate)
        tls.verify_mode = ssl.CERT_OPTIONAL
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        listener.settimeout(DEADLINE_S)
        url = f"https://127.0.0.1:{listener.getsockname()[1]}"

        def gets_certificate():
            with tls.wrap_socket(listener.accept()[0], server_side=True) as connection:
                connection.recv(65536)
                connection.sendall(b"HTTP/1.1 401 No\r\nContent-Length: 0\r\n\r\n")
                return connection.getpeercert() is not None
        self.run_in("context", "use", "one")
        for own, words, expected in ((url, [], True), (self.closed[0], [], False), (self.closed[0], ["--context", "one"], True)):
            with self.subTest(own=own, words=words), ThreadPoolExecutor() as pool:
                self.write(f"contexts: {{one: {{server: ['{self.closed[1]}', '{own}'], cert_file: both.pem}}}}\n")
                got = pool.submit(gets_certificate)
                err = self.run_in(*words, "--server", url, "--ca-file", str(certificate), "job", "list", code=REFUSED)[1]
                self.assertEqual((got.result(), "were not sent" in err), (expected, not expected))

    def test_a_file_that_is_missing(self):
        for key in ("ca_file", "cert_file", "token_file"):
            with self.subTest(key=key):
                self.write(f"contexts: {{one: {{server: '{self.server}', {key}: gone.pem}}}}\n")
                err = self.run_in("--context", "one", "job", "list", code=USAGE)[1]
                self.assertEqual(err, f'chronosctl: {self.folder}/config.yaml: context "one": {key} {self.folder}/gone.pem: '
                                      "No such file or directory\n")
                self.run_in("--context", "one", f"--{key.replace('_', '-')}", str(self.folder / "one.token"), "job", "list")

    def test_mistakes(self):
        self.assertIn('no context "on"', self.run_in("--context", "on", "job", "list", code=USAGE)[1])
        self.assertIn('did you mean "gone"?', self.run_in("--context", "gon", "job", "list", code=USAGE)[1])
        self.assertIn('no context "on"', self.run_in("context", "use", "on", code=NOT_FOUND)[1])
        self.assertIn("needs either CONTEXT or --none", self.run_in("context", "use", code=USAGE)[1])
        self.run_in("context", "use", "one")
        for text, message in (("contexts: {two: {server: x}}\n", "`context use --none` clears it"),
                              ("contexts: {one: {servers: x, server: y}}\n", 'unknown key "servers"; did you mean "server"?'),
                              ("contexts: {one: {token_file: x}}\n", "server is missing"),
                              ("contexts: {one: {server: 'ftp://x'}}\n", "not an address"),
                              ("contexts: [one]\n", "must look like this"), ("context: {}\n", 'unknown key "context"'),
                              ("contexts: {one: {server: x}\n", "config.yaml:")):
            with self.subTest(text=text):
                self.write(text)
                self.assertIn(message, self.run_in("job", "list", code=USAGE)[1])
                self.assertTrue(self.run_in("help")[0])  # needs no server
                self.run_in("--server", self.server, "job", "list")
        (self.folder / "config.yaml").unlink()
        self.assertIn("it looks like this: contexts:", self.run_in("context", "list")[1])


if __name__ == "__main__":
    unittest.main()
