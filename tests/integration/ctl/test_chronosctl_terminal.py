# ctest: tier=ci once
"""No control or bidirectional character of users' text reaches a terminal, and a pipe gets the same meaning."""
import json
import re
import unittest

from support.ctl import CtlCase

TEXT = "\u00e4\u009b31m\u202e\u2066\u200f\u007fz"
UNSAFE = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]|\r(?![\r\n])")


class Terminal(CtlCase):
    def test_commands(self):
        mark = "\u00e4\u202ez"
        job = self.node.create(name="a", schedule="@manually", description=TEXT + "\x1b[2J\r.", tags={"k": mark},
                               executor="shell", config={"command": 'echo "$V"; exit 1', "env": {"V": TEXT}}, retry_policy={"max_attempts": 1})
        run = self.node.trigger("a")["id"]
        self.node.ended(run)
        self.out("variable", "set", "V", TEXT)
        self.out("pause", "create", "a", "--comment", mark)
        self.out("notifier", "set", "n", "--description", mark, "--command", "true")
        commands = ["job get a", "job list", "job export", "job versions a", "job explain a", "audit list", "audit export", "status", "pause list",
                    "variable get V", "notifier get n", "execution list", f"execution get {run}", f"execution output {run}"]
        for command in commands:
            for form in [None, "table", "yaml", "json"] + ["csv"] * (command == "execution list"):
                with self.subTest(command=command, form=form):
                    shown = self.on_a_terminal(*command.split(), *(["-o", form] if form else []), environment={"NO_COLOR": "1"}).decode()
                    self.assertNotRegex(shown, UNSAFE)

        piped = self.out("audit", "export")
        self.assertIn("\u009b31m\u202e", piped)  # the bytes over which the hashes go
        shown = self.on_a_terminal("audit", "export").decode()
        self.assertEqual([json.loads(line) for line in shown.split("\n") if line], [json.loads(line) for line in piped.split("\n") if line])
        exported = self.out("job", "export")
        self.assertNotRegex(exported, UNSAFE)
        self.assertIn("\u00e4", exported)
        self.assertNotIn("updated", self.out("job", "apply", "-f", "-", stdin=exported))
        self.assertEqual(self.job("a")["version"], job["version"])


if __name__ == "__main__":
    unittest.main()
