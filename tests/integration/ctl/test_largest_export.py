# ctest: tier=long part=scale once release timeout=900
"""An export of 100,000 usual jobs can be imported into a new node with default settings."""
import json
import os
import subprocess
import unittest

from support.ctl import CTL
from support.harness import Node

COUNT, WAIT_S = 100_000, 600


def job(number: int) -> str:
    return json.dumps({"name": f"report-{number:06}", "description": "x" * 70, "schedule": "15 4 2 1 *", "timezone": "Europe/Berlin", "timeout": "5m",
                       "executor": "http", "config": {"url": "http://127.0.0.1:9/report", "method": "POST"}, "tags": {"team": "backend"}})


def ctl(node: Node, *words: str, stdin: bytes = b"") -> bytes:
    environment = {"PATH": os.environ["PATH"], "CHRONOSCTL_SERVER": f"127.0.0.1:{node.port}"}
    return subprocess.run([str(CTL), "job", *words], input=stdin, stdout=subprocess.PIPE, env=environment, timeout=WAIT_S, check=True).stdout


class LargestExport(unittest.TestCase):
    def test_yaml_and_json_come_back(self) -> None:
        with Node() as old:
            ctl(old, "apply", "-f", "-", stdin="\n".join(map(job, range(COUNT))).encode())
            as_yaml = ctl(old, "export")

        with Node() as new:
            ctl(new, "import", "-f", "-", stdin=as_yaml)
            self.assertEqual(new.metric("chronos_jobs"), COUNT)

            as_json = ctl(new, "export", "-o", "json")
            self.assertIn(f"{COUNT} unchanged".encode(), ctl(new, "import", "--dry-run", "-f", "-", stdin=as_json)[-200:])


if __name__ == "__main__":
    unittest.main()
