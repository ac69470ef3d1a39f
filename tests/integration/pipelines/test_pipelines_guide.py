# ctest: tier=ci once release
"""Follows docs/guides/pipelines.md with the page's own file and commands, a real PostgreSQL, and a receiver for the webhook."""
import http.server
import json
import re
import shlex
import threading
import unittest

from support.ctl import DONE, RUN_FAILED, CtlCase
from support.harness import ROOT, wait_for
from support.manual import BLOCK, Page
from support.postgres import PASSWORD, Postgres

GUIDE = Page("guides/pipelines.md").between("Build a pipeline", "Conditions")
PICTURES = [body for _, language, body in BLOCK.findall((ROOT / "docs/guides/pipelines.md").read_text()) if not language]


class Chat(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.messages.append((self.path, json.loads(self.rfile.read(int(self.headers["Content-Length"])))))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *ignored):
        pass


def graph(text):
    """The lines of a drawing, up to the status."""
    return [re.match(r"[^a-z]*([a-z]+ +[a-z]+)?", line)[0].rstrip() for line in text.splitlines() if re.match("[●○◌◆✗├╰╭]", line)]


class NightlyReport(CtlCase):
    def setUp(self):
        self.database = self.enterContext(Postgres())
        self.chat = http.server.HTTPServer(("127.0.0.1", 0), Chat)
        self.chat.messages = []
        threading.Thread(target=self.chat.serve_forever, daemon=True).start()
        self.addCleanup(self.chat.server_close)
        self.addCleanup(self.chat.shutdown)
        self.folder = self.node.work / "nightly"
        self.folder.mkdir()

    def save(self, jobs):
        for example, here in (("/srv/nightly", self.folder),
                              ("postgresql://reports@db.example.com/shop", self.database.url),
                              ("https://chat.example.com", f"http://127.0.0.1:{self.chat.server_port}"),
                              ('"0 2 * * *"', '"0 2 29 2 *"')):  # no scheduled round may come between those of the test
            self.assertIn(example, jobs)
            jobs = jobs.replace(example, str(here))
        self.jobs = self.file("nightly.yaml", jobs)

    def type(self, block, code=DONE):
        """Returns the output of the last command, which must have this exit code."""
        commands = [[self.jobs if word == "nightly.yaml" else word for word in shlex.split(line)[1:]] for line in block.splitlines()]
        return [self.out(*words, code=code if words is commands[-1] else DONE) for words in commands][-1]

    def round(self):
        return json.loads(self.out("round", "get", "dump", "-o", "json"))

    def await_question(self):
        wait_for(lambda: self.round()["reason"] == "approval", "the round to wait for approval")

    def approve(self):
        self.await_question()
        self.assertRegex(self.type(GUIDE["Run it"]["run approve"]), r'^round \S+ of job "dump": success\n')
        return self.chat.messages.pop()

    def runs(self, job):
        return len(self.node.get(f"/api/v1/jobs/{job}/executions").json["executions"])

    def test_the_guide(self):
        message = ("/reports?region=us", {"text": "2 customers paid 100"})
        self.database.ask(GUIDE["Build a pipeline"]["CREATE TABLE"])
        self.out(*GUIDE["Write the jobs"]["variable set"].split()[1:], stdin=PASSWORD)
        self.save(GUIDE["Write the jobs"]["- name: dump"])
        self.type(GUIDE["Write the jobs"]["job apply"])

        self.type(GUIDE["Run it"]["-p region=us"])
        self.await_question()
        picture = self.out("round", "get", "dump")
        self.assertEqual(graph(picture), graph(PICTURES[0]))
        for words in ("running, waits for approval", "parameters: region=us", "text=2 customers paid 100", "publish waits for approval: chronosctl run approve"):
            self.assertTrue(words in picture and words in PICTURES[0], (words, picture))
        self.assertEqual((self.chat.messages, list(self.folder.glob("*.txt"))), ([], []))
        self.assertEqual(self.approve(), message)
        self.assertEqual((self.folder / "us.txt").read_text(), "2 customers paid 100\n")

        self.assertEqual(graph(self.type(GUIDE["Break a step"]["akw"], RUN_FAILED)), graph(PICTURES[1]))
        self.assertRegex(self.type(GUIDE["Break a step"]["pipeline get"]), r"(?s)1 problem.*\ncustomers \(.*region=us\).*akw")
        self.database.ask("DELETE FROM orders")  # the round has its file
        self.type(GUIDE["Fix it and try again"]["retry"])
        self.assertEqual(self.approve(), message)
        self.assertEqual((self.runs("dump"), self.runs("revenue"), self.round()["resumes"]), (2, 2, 1))

        page = GUIDE["Operate it"]
        self.type(page["--from revenue"])
        self.await_question()
        self.assertEqual((self.runs("revenue"), self.runs("customers")), (3, 3))
        self.type(page["round cancel"])
        self.assertIn(": cancelled\n", self.out("round", "get", "dump", "--wait", code=RUN_FAILED))

        self.assertIn("5 not_planned", self.type(GUIDE["Run it"]["trigger dump --wait"]))  # no orders
        self.database.ask("INSERT INTO orders VALUES ('us', 'eve', 100)")
        self.type(GUIDE["Break a step"]["akw"], RUN_FAILED)
        self.type(page["--mark-done"])
        self.assertEqual(self.approve(), message)
        self.assertEqual(re.findall(r"manual +(\w+)", self.type(page["round list"])), ["success", "success", "cancelled", "success"])
        self.type(page["pipeline pause"])
        self.assertRegex(self.type(page["pipeline list"]), r"\ndump +6 +paused ")
        self.type(page["pipeline resume"])
        self.assertRegex(self.type(page["backfill"]), r"^0 runs|began")  # it is due only on 29 February
        self.assertEqual((self.chat.messages, GUIDE.untested()), ([], []))


if __name__ == "__main__":
    unittest.main()
