"""tiers_check.py refuses each kind of mistake, in a small tree."""
import tempfile
import unittest
from pathlib import Path

from catalog import Test
from tiers_check import find_errors


def errors(text: str, *tests: Test) -> str:
    """Checks a tree with a correct test, and a second test that has this text."""
    with tempfile.TemporaryDirectory() as name:
        root = Path(name)
        for path, content in {"support/harness.py": "class Node: pass\n", "runs/test_first.py": "# ctest: tier=main\n", "runs/test_second.py": text}.items():
            (root / "tests" / path).parent.mkdir(parents=True, exist_ok=True)
            (root / "tests" / path).write_text(content)
        (root / "tests/runs/support").symlink_to("../support")
        return "\n".join(find_errors(list(tests), ["vault"], root))


class Rules(unittest.TestCase):
    def test_correct_declarations(self) -> None:
        self.assertEqual(errors("# ctest: tier=ci once timeout=60\n# ctest: tier=long part=vault A_B=1 -- -k x\nfrom support.harness import Node\n"), "")

    def test_a_test_without_a_tier(self) -> None:
        self.assertIn("test_second.py: it has no tier", errors(""))
        self.assertIn("it needs one of tier=main", errors("# ctest: once\n"))
        self.assertIn("unit.a: it needs one of tier=main", errors("# ctest: tier=ci\n", Test("unit.a", ())))

    def test_misspelt_words(self) -> None:
        self.assertIn("the word tier=gate is unknown", errors("# ctest: tier=gate\n"))
        self.assertIn("it needs part=NAME", errors("# ctest: tier=long\n"))
        self.assertIn("has no part valut", errors("# ctest: tier=long part=valut\n"))

    def test_missing_files(self) -> None:
        self.assertIn("there is no tests/gone.sh", errors("# ctest: tier=ci\n", Test("long.a", ("tier=long", "part=vault"), ("sh", "tests/gone.sh"))))
        self.assertIn("does not start it", errors("# ctest: tier=long part=vault by=tests/runs/test_first.py\n"))

    def test_imports(self) -> None:
        self.assertIn("it imports the test test_first.py", errors("# ctest: tier=ci\nfrom test_first import Case\n"))
        self.assertIn("support.harness.Agent, which does not exist", errors("# ctest: tier=ci\nfrom support.harness import Agent\n"))
        self.assertIn("write support.harness", errors("# ctest: tier=ci\nimport harness\n"))

    def test_libraries(self) -> None:
        self.assertIn("test_second.py imports rotel", errors("# ctest: tier=main\nimport rotel\n"))
        self.assertEqual(errors("# ctest: tier=main\nimport json\nimport aiosmtpd.smtp\n"), "")
        self.assertEqual(errors("# ctest: tier=ci\nimport rotel\n"), "")


if __name__ == "__main__":
    unittest.main()
