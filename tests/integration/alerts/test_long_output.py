# ctest: tier=ci once sanitized
"""A mail has the whole output of a run on another node, or says that this node is away. tests/world/test_whole_output.py has the text."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from support.harness import ROOT, wait_for
from support.members import QuickCluster

COUNT = 30000
LINES = "".join(f"article {number:023}\n" for number in range(1, COUNT + 1))


class LongOutput(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        server = self.enterContext(subprocess.Popen([sys.executable, "-B", ROOT / "tests/unit/executors/smtp_server.py", self.folder, "plain"], stdout=subprocess.PIPE))
        self.addCleanup(server.kill)
        smtp = {"host": f"127.0.0.1:{int(server.stdout.readline())}", "tls": "none", "from": "cron@example.com", "to": ["a@example.com"]}

        self.cluster = self.enterContext(QuickCluster())
        self.node, self.machine = self.cluster.leader(), self.cluster.followers()[0]
        command = f"cd {self.folder}; cat >input.new; mv input.new input"
        for name, fields in (("smtp", {"executor": "smtp", "config": smtp}), ("command", {"command": command})):
            self.assertEqual(self.node.put(f"/api/v1/notifiers/{name}", {**fields, "on": ["success"], "group_wait": "1h"}).status, 201)

        self.node.create(name="report", schedule="@manually", command=f"seq -f 'article %023.0f' {COUNT}", placement={"node": self.machine.name})
        self.assertEqual(self.node.ended(self.node.trigger("report")["id"])["status"], "success")

    def mails(self):
        """Ends the wait of the notifiers, and returns their mails."""
        for name in ("smtp", "command"):
            path = f"/api/v1/notifiers/{name}"
            self.assertEqual(self.node.put(path, {**self.node.get(path).json, "group_wait": "0s"}).status, 200)
            runs = wait_for(lambda path=path: self.node.get(f"{path}/executions").json["executions"], "the message")
            run = self.node.ended(runs[0]["id"])
            self.assertEqual(run["status"], "success", run)
            self.assertNotEqual(run["node_id"], self.machine.name)
        return [(self.folder / name).read_text() for name in ("mail", "input")]

    def test_another_node_sends_all_of_it(self):
        self.assertEqual(self.node.patch(f"/api/v1/cluster/nodes/{self.machine.name}", {"drained": True}).status, 204)
        self.assertEqual([LINES in mail for mail in self.mails()], [True, True])

    def test_the_node_is_away(self):
        self.machine.stop()
        for mail in self.mails():
            for part in (f"The rest is on node {self.machine.name}, which did not respond", LINES[:320], "bytes left out", LINES[-320:]):
                self.assertIn(part, mail)


if __name__ == "__main__":
    unittest.main()
