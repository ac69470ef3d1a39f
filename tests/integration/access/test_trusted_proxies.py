# ctest: tier=ci once
"""Only a listed proxy can name its client. The requests come from 127.0.0.1, with the header that a proxy would add."""
import subprocess
import unittest

from support.harness import DEADLINE_S, Node, TestCase, wait_for
from support.cases.sign_in import SESSION, bearer, user_line

PASSWORD = "ana's pass phrase"


def behind(proxies):
    return Node(f"server: {{http: {{trusted_proxies: [{proxies}]}}}}\nauth:\n  users:\n" + user_line("ana", PASSWORD, "administrator"))


def sign_in(node, password, clients):
    return node.post(SESSION, {"name": "ana", "password": password}, headers={"X-Forwarded-For": clients})


class Proxies(TestCase):
    def test_the_log_and_the_audit_log(self):
        for proxies, address in (("", "127.0.0.1"), ("127.0.0.2, unix", "127.0.0.1"), ("127.0.0.0/30", "192.0.2.1")):
            with self.subTest(proxies), behind(proxies) as node:
                ana = bearer(sign_in(node, PASSWORD, "192.0.2.9, 192.0.2.1").json["token"])
                self.assertEqual(node.get("/api/v1/audit", headers=ana).json["entries"][0]["address"], address)
                node.get("/api/v1/jobs", headers={"X-Forwarded-For": "192.0.2.1"})
                wait_for(lambda node=node: "a request was refused" in node.log(), "the log")
                self.assertRegex(node.log(), f"a request was refused.*{address}")

    def test_each_client_has_its_own_limit_whatever_it_claims(self):
        with behind("127.0.0.1") as node:
            self.assertIn(429, (sign_in(node, "wrong", f"198.51.100.{i}, 192.0.2.1").status for i in range(30)))
            self.assertEqual(sign_in(node, PASSWORD, "192.0.2.2").status, 201)

    def test_a_name_is_refused(self):
        node = behind("localhost")
        self.addCleanup(node.close)
        done = subprocess.run(node.command(), env=node.full_environment(), capture_output=True, text=True, timeout=DEADLINE_S)
        self.assertEqual(done.returncode, 78)
        self.assertIn("trusted_proxies.0: must be an IP address", done.stderr)


if __name__ == "__main__":
    unittest.main()
