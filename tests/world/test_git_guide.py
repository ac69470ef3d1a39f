# ctest: tier=main
"""Follows docs/guides/files.md in a real repository, with the page's own files and commands."""
import os
import re
import subprocess
import unittest

from support.world import CtlCase, Node

from support.harness import DEADLINE_S, ROOT
from support.manual import Page

GUIDE = Page("guides/files.md").between("Review and deploy from Git", "Apply jobs on each push")
COMMENT = re.search(r"^````markdown\n(.*?)^````$", (ROOT / "docs/guides/files.md").read_text(), re.M | re.S)[1]
ROOT_TOKEN = f"chr_{1:064x}"


class Guide(CtlCase):
    def new_node(self):
        return Node().require_token(ROOT_TOKEN)

    def type(self, block, token, code=0):
        environment = {"PATH": f"{self.program.parent}:{os.environ['PATH']}", "CHRONOSCTL_SERVER": self.node.address(), "CHRONOS_TOKEN": token,
                       **self.node.clock.environment}
        done = subprocess.run(["sh", "-ec", block], cwd=self.repository, env=environment, capture_output=True, text=True, timeout=DEADLINE_S)
        self.assertEqual(done.returncode, code, (block, done.stdout, done.stderr))
        return done.stdout

    def commit(self, text):
        (self.repository / "jobs/report.yaml").write_text(text)
        return self.type("git add jobs; git -c user.name=test -c user.email=test@example.com commit -qm jobs; git rev-parse --short HEAD", "").strip()

    def test_the_guide(self):
        self.repository = self.node.work / "repository"
        (self.repository / "jobs").mkdir(parents=True)
        self.type("git init -q", "")
        GUIDE["Review and deploy from Git"].says("only a read-only token")
        GUIDE["Create two tokens"].says("`CHRONOSCTL_SERVER`")
        review, deploy = re.findall(r"chr_\w+", self.type(GUIDE["Create two tokens"]["token create"], ROOT_TOKEN))
        report, deployment = GUIDE["Put the jobs into a directory"]["name: report"], GUIDE["Deploy the main branch"]["job apply"]
        revision = self.commit(report)
        self.type(deployment, deploy)
        first = self.job("report")
        self.assertEqual(first["managed_by"]["revision"], revision)

        check = GUIDE["Review a pull request"]["job diff"]
        self.type(check, review)
        self.commit(report.replace("0 3 * * *", "* 3 * * *"))
        self.type(check, review, code=1)
        self.assertEqual((self.repository / "plan.md").read_text(), COMMENT)

        self.commit(report)
        by_hand = GUIDE["Stop or edit a job by hand"]
        self.type(by_hand["job disable"], ROOT_TOKEN)
        self.assertRegex(self.type(by_hand["job update"], ROOT_TOKEN), r"report differs from its source: it was edited by root .* infra")
        self.type(deployment, deploy)
        self.assertEqual((self.job("report")["enabled"], self.job("report")["timeout"]), (False, first["timeout"]))

        self.commit(GUIDE["Rename a job"]["previous_name"])
        self.type(deployment, deploy)
        self.assertEqual(self.job("sales-report")["id"], first["id"])
        self.assertEqual([one for one in GUIDE.untested() if not any(line.lstrip("# ") in one for line in COMMENT.splitlines() if line)], [])


if __name__ == "__main__":
    unittest.main()
