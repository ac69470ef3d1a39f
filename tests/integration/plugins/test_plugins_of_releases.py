# ctest: tier=ci once
"""The executor templates of each release, built with that release's headers, load and run. It needs a git clone with its history."""
import io
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path

from support import releases
from support.harness import Node, TestCase, wait_for

RELEASES = [release for release in vars(releases).values() if isinstance(release, releases.Release)]


class PluginsOfReleases(TestCase):
    def check(self, plugin, executor):
        with Node(f"plugins: {{load: [{{path: {plugin}}}]}}\nexecutors: {{{executor}: {{}}}}\n") as node:
            wait_for(lambda: node.get(f"/api/v1/executors/{executor}").json["health"] == "ok", "the executor")
            node.create(name="greet", schedule="@manually", executor=executor)
            self.assertEqual(node.ended(node.trigger("greet")["id"])["status"], "success")
            self.assertEqual(node.stop(), 0)

    def test_the_templates(self):
        for release in RELEASES:
            folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronos-test-")))
            with tarfile.open(fileobj=io.BytesIO(releases.git("archive", release.commit, "sdk").stdout)) as archive:
                archive.extractall(folder)
            sources = sorted(folder.glob("sdk/templates/*/executor_hello.c"))
            self.assertTrue(sources, release)

            for source in sources:
                with self.subTest(level=release.level, template=source.parent.name):
                    plugin = folder / f"{source.parent.name}.so"
                    subprocess.run(["cc", "-shared", "-fPIC", "-pthread", f"-I{folder}/sdk/include", "-o", plugin, source], check=True)
                    self.check(plugin, "hello")


if __name__ == "__main__":
    unittest.main()
