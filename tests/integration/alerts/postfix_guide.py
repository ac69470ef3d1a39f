# ctest: tier=long part=messages peers
"""Runs the first example of the guide on alerts as it is printed, against Postfix with a login. The test has its own network and mounts, in which
the guide's mail server is on loopback. Needs root, so it is part of `tests/run.sh long`."""
import os
import re
import subprocess
import sys
import unittest
from pathlib import Path

from support.harness import BUILD, ROOT, wait_for
from support.cases.postfix import NamedNode, PostfixCase


class Guide(PostfixCase):
    user, fixed_ports = "chronos", {"all": 587}

    def test_the_first_example(self):
        self.assertNotEqual(os.readlink("/proc/self/ns/mnt"), os.environ["OUTER_MOUNTS"])
        (self.work / "hosts").write_text("127.0.0.1 localhost mail.example.com\n")
        (self.work / "password.txt").write_text("secret\n")
        for name, target in (("hosts", "/etc/hosts"), ("cert.pem", "/etc/ssl/certs/ca-certificates.crt")):
            subprocess.run(["mount", "--bind", self.work / name, target], check=True)

        example = re.search("```sh\n(.*?)```", (ROOT / "docs/guides/notifications.md").read_text(), re.S)[1]
        self.assertNotIn("--config", example)
        with NamedNode("cron.example.com") as node:
            environment = {"PATH": f"{BUILD}/bin:{os.environ['PATH']}", "CHRONOSCTL_SERVER": f"127.0.0.1:{node.port}"}
            self.assertRegex(subprocess.check_output(["sh", "-ec", example], cwd=self.work, env=environment, text=True), ": sent\n$")
            node.create(name="backup", schedule="@manually", command="false", retry_policy={"max_attempts": 1})
            node.trigger("backup")
            wait_for(lambda: len(re.findall("to=<ops@example.com>.*status=sent", self.log())) == 2, "the test and the alert")
            self.assertEqual(self.log().count("sasl_username=chronos"), 2)


if __name__ == "__main__":
    if "OUTER_MOUNTS" not in os.environ:
        subprocess.run(["sh", Path(__file__).resolve().parents[2] / "support/cases/postfix.sh"], stdout=subprocess.DEVNULL, check=True)  # it may need the network
        os.environ["OUTER_MOUNTS"] = os.readlink("/proc/self/ns/mnt")
        os.execvp("unshare", ["unshare", "--net", "--mount", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, "-B", *sys.argv])
    unittest.main()
