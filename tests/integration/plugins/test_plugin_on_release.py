# ctest: tier=ci once release builds timeout=900
"""Plugins that are built with today's <chronos/simple_executor.h> also run on the newest release."""
import json
import subprocess
import tempfile
import unittest

from support.harness import ROOT, Node, TestCase, wait_for
from support.offline_ctl import ctl
from support.releases import NEWEST_RELEASE, RELEASE_0_7, programs_of

SOURCES = {"hello": "sdk/templates/executor/executor_hello.c", "blocking": "tests/integration/plugins/blocking_executor.c"}


class OnTheNewestRelease(TestCase):
    release, result_of_check = NEWEST_RELEASE, "the server refused"

    def test_runs_and_checks(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="chronos-test-"))
        for name, source in SOURCES.items():
            subprocess.run(["cc", "-shared", "-fPIC", "-pthread", f"-I{ROOT}/sdk/include", "-o", f"{folder}/{name}.so", ROOT / source], check=True)
        config = f"plugins: {{load: [{{path: {folder}/hello.so}}, {{path: {folder}/blocking.so}}]}}\nexecutors: {{hello: {{}}, blocking: {{}}}}\nscheduler: {{grace: 1h}}\n"

        with Node(config, program=programs_of(self.release)[0]) as node:
            node.create(name="greet", schedule="@manually", executor="hello", config={"name": "reader"}, outputs=["greeting"])
            run = node.ended(node.trigger("greet")["id"])
            self.assertEqual((run["status"], run["outputs"]), ("success", {"greeting": f"Hello, reader! This is run {run['id']}."}))

            slow = node.trigger("greet", config={"delay": "1h"})["id"]
            wait_for(lambda: b"Hello" in node.get(f"/api/v1/executions/{slow}/output").body, "the greeting")
            node.post(f"/api/v1/executions/{slow}/cancel")
            self.assertEqual(node.ended(slow)["status"], "cancelled")

            job = {"name": "a", "schedule": "@manually", "executor": "blocking"}
            self.assertIn(self.result_of_check, ctl("job", "check", "-f", "-", "--server", node.address(), stdin=json.dumps(job)).stdout)


class OnAReleaseWithoutChecks(OnTheNewestRelease):
    release, result_of_check = RELEASE_0_7, "does not check its target"


if __name__ == "__main__":
    unittest.main()
