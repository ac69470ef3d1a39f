# ctest: tier=long part=peers peers needs=long
"""Sends e-mail to Postfix with Cyrus SASL, which refuses a greeting without a domain. Needs root, so this test is part of
`tests/run.sh long`. Postfix discards what it takes."""
import re
import unittest

from support.harness import Node, wait_for
from support.cases.message_parts import messages
from support.cases.postfix import NamedNode, PostfixCase


def first_result(run):
    return next((attempt["error"] for attempt in run["attempts"] if attempt.get("error")), run["status"] == "success" and "success")


class Postfix(PostfixCase):
    def send(self, node, name, service, **more):
        """The error of the first attempt of a test message, or "success"."""
        config = {"host": "127.0.0.1", "port": self.ports[service], "ca_file": str(self.work / "cert.pem"), "user": "ops@example.com",
                  "password": "secret", "from": "cron@example.com", "to": ["ops@example.org"], **more}
        self.assertEqual(node.put(f"/api/v1/notifiers/{name}", {"executor": "smtp", "config": config}).status, 201)
        self.assertEqual(node.post(f"/api/v1/notifiers/{name}/test").status, 202)
        return wait_for(lambda: next(filter(None, map(first_result, messages(node, name))), None), "the end of an attempt")

    def test_logins(self):
        with NamedNode("cron.example.com") as node:
            for service, mechanism in (("all", "(PLAIN|LOGIN)"), ("login", "LOGIN"), ("cram", "CRAM-MD5"), ("hashes", "CRAM-MD5")):
                begin = len(self.log())
                self.assertEqual(self.send(node, service, service), "success", self.log())
                self.assertRegex(wait_for(lambda: "status=sent" in self.log()[begin:] and self.log()[begin:], "the delivery"), f"sasl_method={mechanism},")
            self.assertIn('only "SCRAM-SHA-256"', self.send(node, "scram", "scram"))
            self.assertIn("refused user and password: 535", self.send(node, "wrong", "all", password="guess"))

    def test_a_job(self):
        config = {"host": "127.0.0.1", "port": self.ports["all"], "ca_file": str(self.work / "cert.pem"), "user": "ops@example.com", "password": "secret",
                  "from": "cron@example.com", "to": ["${param:contact}"], "subject": "Report", "body": "Total: 42"}
        with NamedNode("cron.example.com") as node:
            node.create(name="report", schedule="@manually", executor="smtp", config=config, params={"contact": {"default": "finance@example.org"}})
            run = node.ended(node.trigger("report")["id"])
            self.assertEqual(run["status"], "success", run)
            wait_for(lambda: re.search("to=<finance@example.org>.*status=sent", self.log()), "the delivery")

    def test_a_host_without_a_domain(self):
        with NamedNode("cron-without-domain") as node:
            self.assertRegex(self.send(node, "short", "all"), "504 .*; set executors.smtp.helo_name")
        for name, helo in (("full", "cron.example.com"), ("literal", "[127.0.0.1]")):
            with Node(f"executors: {{smtp: {{helo_name: '{helo}'}}}}\n") as node:
                self.assertEqual(self.send(node, name, "all"), "success")


if __name__ == "__main__":
    unittest.main()
