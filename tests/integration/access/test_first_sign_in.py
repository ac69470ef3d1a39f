# ctest: tier=ci once
"""auth.first_sign_in, with the configuration of the container image."""
import signal
import subprocess
import unittest

from support.clock import Clock
from support.harness import BUILD, Node, TestCase, wait_for
from support.cases.first_sign_in import CONFIG, LINK, bearer, container, link


def sign_in(node, code):
    return node.post("/api/v1/session", {"code": code})


class FirstSignIn(TestCase):
    def refused(self, node, code, words):
        answer = sign_in(node, code)
        self.problem(answer, 401, "UNAUTHENTICATED")
        self.assertIn(words, answer.json["detail"])

    def has_no_link(self, node, clock, token):
        """The leader decides it in the step that also deletes ended sessions and tokens."""
        made = node.post("/api/v1/tokens", {"name": "brief", "role": "viewer", "expires_in": "1h"}, headers=bearer(token))
        self.assertEqual(made.status, 201, made)
        clock.step(2 * 86400)
        wait_for(lambda: node.get("/api/v1/tokens/brief", headers=bearer(token)).status == 404, "the leader's step")
        self.assertNotRegex(node.log(), LINK)

    def test_the_link_works_once_and_leads_to_a_token(self):
        with Clock() as clock, container(clock) as node:
            url, code = link(node)
            self.assertIn(f"web page url={url.split('#')[0]}", node.log().replace('"', ""))
            self.assertEqual(node.get("/", headers={"Accept": "text/html"}).status, 200)  # a link preview
            for headers in ({}, bearer(code)):
                self.assertEqual(node.get("/api/v1/jobs", headers=headers).status, 401)
            self.refused(node, code[::-1], "unknown")
            session = sign_in(node, code).json
            self.assertEqual((session["role"], session["is_session"]), ("administrator", True))
            self.refused(node, code, "was used")
            made = node.post("/api/v1/tokens", {"name": "admin", "role": "administrator"}, headers=bearer(session["token"])).json
            node.process.send_signal(signal.SIGHUP)
            wait_for(lambda: "configuration reloaded" in node.log(), "the reload")
            self.assertNotRegex(node.log(), "chr_|ERROR")
            node.stop()
            node.start()
            self.assertEqual(node.get("/api/v1/sessions", headers=bearer(session["token"])).json["sessions"][0]["kind"], "first")
            self.has_no_link(node, clock, made["token"])

    def test_each_start_has_a_new_link_until_there_is_data(self):
        with Clock() as clock, container(clock) as node:
            _, unused = link(node)
            node.stop()
            _, expired = link(node.start())
            self.refused(node, unused, "unknown")
            clock.step(15 * 60)
            self.refused(node, expired, "has expired")
            node.stop()
            _, code = link(node.start())
            clock.step(10 * 60)
            session = sign_in(node, code).json["token"]
            node.stop()
            _, code = link(node.start())  # the person may have closed the browser
            node.post("/api/v1/tokens", {"name": "admin", "role": "administrator"}, headers=bearer(session))
            self.refused(node, code, "sign in with an administrator's token")

    def test_a_node_with_data_has_no_link(self):
        for method, path, body in (("post", "jobs", {"name": "a", "schedule": "@manually", "command": "true"}), ("put", "variables/a", {"value": "b"})):
            with self.subTest(path), container() as node:
                session = sign_in(node, link(node)[1]).json["token"]
                self.assertEqual(getattr(node, method)(f"/api/v1/{path}", body, headers=bearer(session)).status, 201)
                node.stop()
                node.start()
                wait_for(lambda: "only a node without data logs a link" in node.log(), "the warning")
                self.assertNotRegex(node.log(), LINK)

    def test_the_job_of_the_backups_is_no_data(self):
        node = container(CHRONOS_BACKUP_SCHEDULE="0 4 * * *")
        node.environment["CHRONOS_BACKUP_DIRECTORY"] = str(node.work / "backups")
        with node:
            session = sign_in(node, link(node)[1]).json["token"]
            wait_for(lambda: node.get("/api/v1/jobs/chronos:backup", headers=bearer(session)).status == 200, "the job")
            node.stop()
            link(node.start())

    def test_a_node_with_a_tokens_file_has_no_link(self):
        with Clock() as clock:
            node = container(clock)
            line = subprocess.run([BUILD / "bin/chronosctl", "token", "generate", "admin", "--save", node.work / "token"], capture_output=True, check=True)
            (node.work / "tokens").write_bytes(line.stdout)
            (node.work / "tokens").chmod(0o600)
            with node:
                (node.work / "tokens").unlink()
                node.process.send_signal(signal.SIGHUP)
                wait_for(lambda: "the tokens stay as they are" in node.log(), "the reload")
                self.has_no_link(node, clock, (node.work / "token").read_text().strip())

    def test_a_node_with_peers_needs_its_tokens_file(self):
        node = container(CHRONOS_CLUSTER_RAFT_ADDRESS="127.0.0.1:7000", CHRONOS_CLUSTER_RAFT_PEERS="127.0.0.2:7000")
        self.addCleanup(node.close)
        (node.work / "chronos.yaml").write_text(CONFIG)
        done = subprocess.run([node.program, "config", "validate", "-f", node.work / "chronos.yaml"], env=node.full_environment(), capture_output=True, text=True)
        self.assertRegex(done.stdout + done.stderr, "auth.tokens_file: .*No such file")
        self.assertNotEqual(done.returncode, 0)

    def test_the_key_alone_turns_tokens_on(self):
        with Node("auth: {first_sign_in: true}\nserver: {public_url: https://example.org/cron}\n") as node:
            self.assertEqual(node.get("/api/v1/jobs").status, 401)
            wait_for(lambda: "https://example.org/cron/#/sign-in/first/" in node.log(), "the link")


if __name__ == "__main__":
    unittest.main()
