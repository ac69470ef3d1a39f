# ctest: tier=ci once
"""The reader of crontab lines gives `migrate` and --jobs the same causes and warnings."""
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.harness import BUILD

VALIDATE, MIGRATE = "validate --dialect cron", "migrate crontab --format user"


class Reader(unittest.TestCase):
    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.work / "sync").touch(0o755)
        self.environment = {"TZ": "UTC", "PATH": f"{self.work}:/usr/bin:/bin", "HOME": "/usr", "MODE": "all"}

    def said(self, command, text):
        (self.work / "crontab").write_text(f"HOME=/usr\n{text}\n")
        return subprocess.run([BUILD / "bin/chronosctl", *command.split(), "crontab"], cwd=self.work, env=self.environment, text=True,
                              check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout

    def test_both_commands_say_the_same(self):
        for text, wanted in (("0 0 0 * * a", "0 is out of range 1-31"), ("0\u00a00 * * * a", "no-break space"), ("@daily a\u00a0b", "no-break space"),
                             ("@daily prune --keep 80% --dry-run", "first %"), ("@daily a >/$(date +%F)", "backslash before each %"),
                             ("0 9 * * 5#2 a", "cron ignores"), ("A=1 # one\n@daily a", "part of its value"), ("USER=ann\n@daily a", "USER does not"),
                             ("@daily #!/bin/sh", "is a comment"), ("@daily test -e /a && b 2>/c", "redirects its errors"),
                             ("0 5 * * KEY=hush a", "schedule")):
            for command in (VALIDATE, MIGRATE):
                said = self.said(command, text)
                self.assertIn(wanted, said, (command, text))
                self.assertNotRegex(said, r"add `\)`|hush")

    def test_differences_from_cron(self):
        for command, wanted in (("rm -f old/*.csv", "relative path"), ("cd app && /a", "relative path"), ("/a >log", "relative path"),
                                ("/a ${MODE:-some}", "$MODE comes from"), ("sync", "PATH of Chronos")):
            self.assertIn(wanted, self.said(VALIDATE, f"@daily {command}"))
            self.assertNotIn(wanted, self.said("validate --dialect supercronic", f"@daily {command}"))
        for text in ("@daily /a now", "A=/a\n@daily cd $A && ./b", "@daily echo $MODE", "@daily MODE=1; /a $MODE", "PATH=/bin\n@daily sync",
                     f"HOME={self.work}\n@daily ./a"):
            self.assertNotIn("warning:", self.said(VALIDATE, text))

    def test_the_corrections_work(self):
        directory, variable = re.findall("`(.*?)`", self.said(VALIDATE, "@daily realpath ./$MODE"))
        command = f"{directory} realpath ./{variable}"
        self.assertNotIn("warning:", self.said(VALIDATE, f"@daily {command}"))
        self.assertEqual(subprocess.check_output(["sh", "-c", command], env=self.environment, text=True), "/usr/all\n")


if __name__ == "__main__":
    unittest.main()
