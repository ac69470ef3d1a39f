"""suite.py counts what the real ctest and unittest report."""
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

CASES = """import unittest
class Cases(unittest.TestCase):
    def test_passes(self): print("x" * 5000)
    def test_skips(self): self.skipTest("11,000 jobs")
unittest.main()
"""


def counts(tests: str, strict: str = "0", chosen: str = "", *arguments: str) -> str:
    with tempfile.TemporaryDirectory() as name:
        build = Path(name)
        (build / "cases.py").write_text(CASES)
        (build / "CTestTestfile.cmake").write_text(tests.replace("CASES", f"{sys.executable} cases.py") + "\n")
        (build / "chosen").write_text(chosen)
        (build / "counts").touch()
        subprocess.run([sys.executable, Path(__file__).with_name("suite.py"), build / "counts", build, *arguments],
                       env={**os.environ, "TESTS_STRICT": strict, "TESTS_CHOSEN": chosen and str(build / "chosen")}, capture_output=True, check=True)
        return (build / "counts").read_text().strip()


class Counts(unittest.TestCase):
    def test_failures(self) -> None:
        self.assertEqual(counts("add_test(a true)\nadd_test(b false)\nadd_test(c /no/program)"), "1 2 0")
        self.assertEqual(counts(""), "0 1 0")

    def test_skips(self) -> None:
        self.assertEqual(counts("add_test(a CASES -v)"), "1 0 1")
        self.assertEqual(counts("add_test(a CASES -v -k skips)"), "0 0 1")
        self.assertEqual(counts('add_test(a sh -c "exit 77")\nset_tests_properties(a PROPERTIES SKIP_RETURN_CODE 77)'), "0 0 1")

    def test_strict_runs_accept_only_declared_skips(self) -> None:
        declared = '\nset_tests_properties(a PROPERTIES LABELS "tier=ci;skip=11,000 jobs")'
        self.assertEqual(counts("add_test(a CASES -v)" + declared, "1"), "1 0 1")
        self.assertEqual(counts("add_test(a true)\nadd_test(another CASES -v)" + declared, "1"), "2 1 0")
        self.assertEqual(counts("add_test(a CASES -k skips)" + declared, "1"), "0 1 0")

    def test_only_chosen_tests_run(self) -> None:
        tests = "add_test(a false)\nadd_test(b true)\nadd_test(c false)\nadd_test(d true)"
        self.assertEqual(counts(tests, chosen="b\nd\n"), "2 0 0")
        self.assertEqual(counts(tests, chosen="c\n"), "0 1 0")
        self.assertEqual(counts(tests, chosen="e\n"), "")

    def test_chosen_tests_among_those_with_a_label(self) -> None:
        tests = "add_test(a false)\nadd_test(b true)\nadd_test(c false)\nadd_test(d true)\nset_tests_properties(b c d PROPERTIES LABELS x)"
        self.assertEqual(counts(tests, "0", "a\nb\nd\n", "-L", "x"), "2 0 0")
        self.assertEqual(counts(tests, "0", "c\n", "-L", "x"), "0 1 0")


if __name__ == "__main__":
    unittest.main()
