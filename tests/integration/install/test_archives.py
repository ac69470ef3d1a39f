# ctest: tier=ci once release
"""The archives of a release, packed from the build, in bare roots. old_systems.py runs RunsAnywhere with the real ones."""
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.bare_root import ARCHITECTURE, BareRoot, isolate
from support.harness import BUILD, ROOT
from support.cases.archives import RunsAnywhere


def release(*arguments):
    return subprocess.run(["sh", ROOT / "packaging/release.sh", *arguments], capture_output=True, text=True, check=False)


class FromBuild(RunsAnywhere, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.work = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        done = release("--from-build", BUILD, "--out", cls.work / "first")
        assert done.returncode == 0, done

    def node_root(self):
        programs = [BUILD / "bin/chronos", BUILD / "bin/chronosctl", *BUILD.glob("lib/chronos/plugins/storage_*.so")]
        needed = subprocess.run(["ldd", *programs], capture_output=True, text=True, check=True).stdout
        return BareRoot(self.work / "first", ARCHITECTURE, {path: path for path in re.findall(r"(/\S+) \(0x", needed)})

    agent_root = node_root

    def test_a_second_call_gives_the_same_files_and_drops_those_of_another_commit(self):
        second = self.work / "second"
        second.mkdir()
        (second / ".commit").write_text("another\n")
        (second / "chronos-0.1.0-linux-amd64.tar.gz").touch()
        self.assertEqual(release("--from-build", BUILD, "--out", second).returncode, 0)
        sums = (second / "SHA256SUMS").read_text()
        self.assertEqual(sums, (self.work / "first/SHA256SUMS").read_text())
        subprocess.run(["sha256sum", "--check", "--quiet", "SHA256SUMS"], cwd=second, check=True)
        advice = re.search(r"`(sha256sum .*?)`", (ROOT / "docs/operation/installation.md").read_text())[1]
        next(second.glob("*.tar.gz")).unlink()
        self.assertIn("install.sh: OK", subprocess.check_output(advice.split(), cwd=second, text=True))
        *archives, installer = sums.splitlines()
        self.assertEqual((len(archives), installer.split()[1]), (2, "install.sh"))
        self.assertIn("\n".join(archives), (second / "install.sh").read_text())

    def test_refusals(self):
        other = self.work / "other"
        other.mkdir()
        (other / "chronos.yaml").touch()
        for arguments, words in ((["riscv"], "unknown argument riscv"), (["--out"], "needs a value"), (["--from-build", other], "no build"),
                                 (["--from-build", BUILD, "--out", other], "has other files")):
            done = release(*arguments)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(words, done.stderr)
        self.assertEqual(os.listdir(other), ["chronos.yaml"])


if __name__ == "__main__":
    isolate()
    unittest.main()
