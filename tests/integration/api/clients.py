# ctest: tier=long part=clients peers
"""docs/guides/clients.md as it is written, with the real generators. `tests/run.sh long clients` runs it."""
import hashlib
import os
import re
import subprocess
import unittest

from support.documents import tools
from support.harness import ROOT, Node, TestCase

PAGE = (ROOT / "docs/guides/clients.md").read_text()
TOKEN = "test-token-" + 30 * "x"


def blocks(text):
    return re.findall(r"^```(\w+)\n(.*?)^```$", text, re.M | re.S)


class Guide(TestCase):
    def follow(self, title, path):
        node = Node()
        self.addCleanup(node.close)
        tokens, folder = node.work / "tokens", node.work / "client"
        tokens.write_text(f"admin:{hashlib.sha256(TOKEN.encode()).hexdigest()}\n")
        tokens.chmod(0o600)
        node.config, node.headers = f"auth: {{tokens_file: {tokens}}}\n", {"Authorization": f"Bearer {TOKEN}"}
        node.start().create(name="of-others", schedule="@manually", command="true", tags={"team": "db"})
        folder.mkdir()
        (folder / "node_modules").symlink_to(f"{tools()}/node_modules")
        section = re.search(rf"^### {title}\n(.*?)(?=^###? |\Z)", PAGE, re.M | re.S)[1]
        (_, program), (_, commands) = blocks(section)
        (folder / re.search(r"ave this as `(.*?)`", section)[1]).write_text(program)
        environment = {**os.environ, "PATH": f"{path}:{os.environ['PATH']}", "CHRONOS_URL": f"http://127.0.0.1:{node.port}", "CHRONOS_TOKEN": TOKEN}
        done = subprocess.run(["sh", "-ec", blocks(PAGE)[0][1] + commands], cwd=folder, env=environment, capture_output=True, text=True, timeout=1200)
        self.assertEqual((done.returncode, done.stdout.splitlines()[-2:]), (0, ["success hi", "hello"]), done.stdout[-5000:] + done.stderr[-5000:])

    def test_python(self):
        self.follow("Python", f"{tools()}/python/bin")

    def test_typescript(self):
        self.follow("TypeScript", f"{tools()}/node_modules/.bin")

    def test_go(self):
        installed = subprocess.run(["sh", ROOT / "tests/openapi/install-go.sh"], stdout=subprocess.PIPE, text=True)
        if installed.returncode == 77:
            self.skipTest("it needs Go or micromamba")
        self.assertEqual(installed.returncode, 0)
        self.follow("Go", installed.stdout.strip())


if __name__ == "__main__":
    unittest.main()
