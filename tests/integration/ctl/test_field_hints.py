# ctest: tier=main once
"""Fields that people guess from other tools get a hint, and each hint's example works as it is printed."""
import re
import shlex
import unittest

from support.ctl import REFUSED, CtlCase
from support.harness import Receiver, wait_for
from support.offline_ctl import findings

HEAD = 'name: first\nschedule: "@manually"\n'


class Hints(CtlCase):
    def hint(self, text):
        """Returns the one error of a file with a guessed field, which the node and `validate` must agree on."""
        [message] = [finding["message"] for finding in findings(text) if finding["level"] == "error"]
        errors = self.ctl("job", "apply", "-f", self.file("guess.yaml", text), code=REFUSED)[1]
        self.assertIn(message[message.index("unknown field"):], errors)
        self.assertNotIn("is required", errors)
        return message

    def follow(self, kept, guessed, head=HEAD, is_whole=False, change=lambda example: example):
        """Runs the hint's command, and applies the file with the hint's example in place of the guessed field."""
        message = self.hint(head + kept + guessed)
        for command in re.findall("`chronosctl (.*?)`", message):
            self.ctl(*shlex.split(command), stdin="hunter2-hunter2")
        example = "\n".join(re.search('(?:write|with) (".*)', message)[1].split(" and "))
        self.ctl("job", "apply", "-f", self.file("fixed.yaml", change(example if is_whole else head + kept + example)))

    def await_successes(self, job, count=1):
        def successes():
            runs = [run for run in self.node.executions(job) if run["status"] == "success"]
            return len(runs) >= count and runs
        return wait_for(successes, f"{count} successes of {job}")

    def test_steps_and_needs(self):
        self.follow("", "steps:\n  - run: ./extract\n  - run: ./load\n", is_whole=True)
        self.follow('command: "true"\n', "needs: [extract]\n", head="name: first\n")
        self.node.trigger("extract")
        self.await_successes("load")
        self.await_successes("first")

    def test_matrix(self):
        self.follow('command: "true"\n', "matrix: {region: [eu, us]}\n")
        self.ctl("job", "trigger", "first")
        self.assertEqual(sorted(run["params"]["region"] for run in self.await_successes("first", 2)), ["eu", "us"])

    def test_heartbeat(self):
        self.follow("", "heartbeat: {grace: 5m}\n", head=HEAD.replace("@manually", "@yearly"))
        self.assertEqual(self.job("first")["ping"]["grace"], "10m")

    def test_http(self):
        with Receiver() as receiver:
            self.follow("", "http: {url: https://example.org/}\n", change=lambda text: text.replace("https://example.com", receiver.url))
            self.node.trigger("first")
            self.await_successes("first")

    def test_secrets(self):
        self.follow("""command: 'test "$TOKEN" = hunter2-hunter2'\n""", "secrets: [TOKEN]\n")
        self.node.trigger("first")
        self.await_successes("first")
        self.follow("webhook: https://example.com/\n", "secrets: [TOKEN]\n")
        for work in ("container: alpine\n", "sql: SELECT 1\nurl: postgresql://me@db.example.com/shop\n"):
            [error] = [finding["message"] for finding in findings(HEAD + work + "secrets: [TOKEN]\n") if finding["level"] == "error"]
            fixed = HEAD + work + re.search('write (".*)', error)[1]
            self.assertEqual([finding for finding in findings(fixed) if finding["level"] == "error"], [])

    def test_smtp(self):
        self.follow("", "smtp: {to: ops@example.com}\n")
        self.assertEqual(self.job("first")["executor"], "smtp")

    def test_owner(self):
        self.follow('command: "true"\n', "owner: billing\n")
        self.assertEqual(self.job("first")["tags"], {"team": "billing"})


if __name__ == "__main__":
    unittest.main()
