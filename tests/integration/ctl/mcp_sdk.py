# ctest: tier=long part=mcp peers
"""The MCP part of docs/guides/clients.md as it is written, with the official TypeScript SDK. `tests/run.sh long mcp` runs it."""
import json
import os
import re
import shutil
import subprocess
import unittest

from support.harness import BUILD, DEADLINE_S, ROOT, TestCase
from support.role_tokens import NodeWithTokens

PAGE = (ROOT / "docs/guides/clients.md").read_text().split("\n## MCP\n")[1].split("\n## ")[0]
BLOCKS = dict(re.findall(r"^```(\w+)\n(.*?)^```$", PAGE, re.M | re.S))


class Guide(TestCase):
    def follow(self, era):
        node = self.enterContext(NodeWithTokens())
        node.create(name="fine", schedule="@manually", command="true")
        node.create(name="backup", schedule="@manually", command="echo 'pg_dump: No space left on device'; seq 50; exit 1")
        for job in "fine", "backup":
            node.ended(node.trigger(job)["id"])
        environment = {"PATH": f"{BUILD}/bin:{os.environ['PATH']}", "HOME": str(node.work)}
        subprocess.run(["sh", "-ec", BLOCKS["sh"]], check=True,
                       env={**environment, "CHRONOSCTL_SERVER": node.address(), "CHRONOS_TOKEN": node.tokens["administrator"]})
        settings = json.loads(BLOCKS["json"].replace("/home/ana", str(node.work)).replace("https://chronos.example.org", node.address()))
        server = settings["mcpServers"]["chronos"]
        place = subprocess.run(["sh", ROOT / "tests/mcp/install.sh"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
        (node.work / "node_modules").symlink_to(f"{place}/node_modules")
        program = shutil.copy(ROOT / "tests/mcp/journey.mjs", node.work)

        def journey(*flags):
            line = ["node", program, era, json.dumps({**server, "args": [*server["args"], *flags]})]
            seen = json.loads(subprocess.run(line, env=environment, stdout=subprocess.PIPE, check=True, timeout=DEADLINE_S).stdout)
            self.assertEqual((seen["errors"], seen["logs"]["isError"]), ([], False))
            self.assertRegex(seen["logs"]["text"], r"<untrusted-\w+>\npg_dump: No space left on device\n")
            return seen

        seen = journey()
        self.assertEqual((len(seen["tools"]), seen["trigger"]), (8, {"code": -32602}))
        self.assertTrue(journey("--allow-trigger")["trigger"]["isError"])
        self.assertEqual(len(node.executions("backup")), 1)
        self.assertFalse(journey("--allow-trigger", "--token-file", str(node.work / "operator"))["trigger"]["isError"])
        self.assertEqual(len(node.executions("backup")), 2)

    def test_with_the_handshake(self):
        self.follow("handshake")

    def test_stateless(self):
        self.follow("stateless")


if __name__ == "__main__":
    unittest.main()
