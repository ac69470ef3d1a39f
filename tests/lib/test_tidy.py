"""The cache of tidy.py serves another checkout, and hides no finding of the real clang-tidy."""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

FILES = {".clang-tidy": "{Checks: '-*,clang-analyzer-core.*', WarningsAsErrors: '*'}", "core/a.h": "enum { BASE = 1 };",
         "core/a.c": '#include "a.h"\nint share(int x) { return x / (BASE - LESS); }'}


@unittest.skipUnless(shutil.which("clang-tidy-22"), "it needs clang-tidy-22")
class Cache(unittest.TestCase):
    def setUp(self):
        self.work = Path(tempfile.mkdtemp()).resolve()
        self.addCleanup(shutil.rmtree, self.work)
        self.assertEqual(self.lint({}), (0, "1 checked, 0 cached"))

    def lint(self, changes, less=0):
        """In a new checkout. The earlier checkouts stay, with their unchanged headers."""
        root = Path(tempfile.mkdtemp(dir=self.work))
        command = {"directory": f"{root}/build", "file": f"{root}/core/a.c",
                   "command": f"cc -I{root}/core -DLESS={less} -include {root}/build/cmake_pch.h -o a.o -c {root}/core/a.c"}
        for name, text in {**FILES, **changes, "build/compile_commands.json": json.dumps([command])}.items():
            (root / name).parent.mkdir(exist_ok=True)
            (root / name).write_text(text)
        done = subprocess.run([sys.executable, Path(__file__).resolve().with_name("tidy.py"), "build", "1", "core/a.c"], cwd=root,
                              env={**os.environ, "XDG_CACHE_HOME": str(self.work)}, stdout=subprocess.PIPE, text=True)
        return done.returncode, done.stdout.rpartition("clang-tidy: ")[2].strip()

    def test_another_checkout(self):
        self.assertEqual(self.lint({}), (0, "0 checked, 1 cached"))

    def test_each_input_counts(self):
        failure = (1, "1 checked, 0 cached")
        self.assertEqual(self.lint({"core/a.h": "enum { BASE = 0 };"}), failure)
        self.assertEqual(self.lint({"core/a.c": "int share(int x) { return x / 0; }"}), failure)
        self.assertEqual(self.lint({".clang-tidy": "{Checks: readability-identifier-length, WarningsAsErrors: '*'}"}), failure)
        self.assertEqual(self.lint({}, less=1), failure)
        self.assertEqual(self.lint({}, less=1), failure, "a failure is not cached")


if __name__ == "__main__":
    unittest.main()
