"""The choice of `tests/run.sh changed`, for the tests of a build: `test_changed.py BUILD`. It needs the Git history."""
import sys
import unittest
from pathlib import Path

from catalog import ROOT, read_tests
from changed import git
from selection import Change, read_rows, tests_started_by_scripts

BUILD = Path(sys.argv.pop(1)).resolve()
TESTS = read_tests(BUILD) + tests_started_by_scripts()

# Changes of 0.8.0, each with tests that it broke. A comment names the later commits that repaired these tests.
BROKEN_BY = {
    "b5c96585f": ("unit.lease_beats", "unit.state_command"),  # de3144787, b54c9a69c
    "f6a4992b0": ("integration.web.lmdb",),  # 9b1460a71
    "3f5aa9c6f": ("integration.web_health.lmdb",),  # 9b1460a71
    "f9c04a464": ("integration.requests.lmdb",),  # d26d92754
    "a5c776adf": ("long.requests.largest_requests", "integration.loop.lmdb"),  # 684e5041e
    "bf0446ffc": ("long.requests.largest_requests", "unit.api_audit", "world.routes"),  # 673b97425
    "32d5fe132": ("world.retry",),  # 1e4075acf
    "6463f0792": ("long.everyday.everyday",),  # 629f14319, e51600a38
    "d462a6569": ("long.teams.guides_with_teams", "long.leaving_cron.leaving_cron"),  # 01b69aaf9, 7308fe1be
    "deba614e9": ("integration.advice.lmdb",),  # 4dd700edb
    "151db53c2": ("integration.chronosctl_readers.lmdb",),  # 7308fe1be
    "89336e868": ("integration.manual_sandbox.lmdb",),  # 5f84877a0
    "54cf5f44c": ("long.mutants.all",),  # e2450f6c5
}


def selected(*paths: str) -> set[str]:
    return {test.name for test in Change(paths).select(TESTS, BUILD)}


def without_linters(names: set[str]) -> set[str]:
    return {name for name in names if not name.startswith("lint.")}


class Choice(unittest.TestCase):
    def test_past_changes_select_the_tests_that_they_broke(self) -> None:
        for commit, broken in BROKEN_BY.items():
            with self.subTest(commit):
                paths = git("show", "-z", "--format=", "--name-only", commit, "--", ":!tests")
                self.assertEqual(set(broken) - selected(*paths), set())

    def test_a_folder_without_a_row_selects_everything(self) -> None:
        self.assertEqual(selected("core/new/file.c"), {test.name for test in TESTS})

    def test_the_page_selects_no_cluster_and_no_simulator(self) -> None:
        names = selected("core/node/web/page/app.js")
        self.assertLessEqual({"integration.web.lmdb", "lint.javascript"}, names)
        self.assertEqual(names & {"integration.cluster.lmdb", "sim.full", "unit.raft_log"}, set())

    def test_a_header_selects_the_subjects_of_the_files_that_include_it(self) -> None:
        self.assertNotIn("integration.cluster.lmdb", selected("core/node/web/web.c"))
        self.assertIn("integration.runs.lmdb", selected("core/node/web/web.h"))

    def test_a_source_file_selects_the_programs_that_link_it(self) -> None:
        names = selected("core/lib/oidc/flow.c")
        self.assertIn("unit.oidc_flow", names)
        self.assertNotIn("unit.base_heap", names)

    def test_a_test_selects_only_itself(self) -> None:
        self.assertEqual(without_linters(selected("tests/world/test_calls.py")), {"world.calls"})

    def test_shared_code_selects_its_users(self) -> None:
        names = selected("tests/support/postgres.py")
        self.assertIn("integration.sql.lmdb", names)
        self.assertNotIn("integration.mqtt.lmdb", names)

    def test_data_selects_the_tests_beside_it(self) -> None:
        self.assertIn("sim.kept", selected("tests/sim/kept_seeds.txt"))
        self.assertIn("integration.adoption.lmdb", selected("tests/integration/cron/adoption_crontabs/user/new"))
        self.assertIn("integration.sql.lmdb", selected("tests/integration/CMakeLists.txt"))

    def test_a_page_selects_the_tests_that_follow_it(self) -> None:
        self.assertIn("integration.pipelines_guide.lmdb", selected("docs/guides/pipelines.md"))

    def test_each_row_has_files_and_each_word_has_tests(self) -> None:
        nothing = selected()
        for start, words in read_rows().items():
            self.assertTrue(start == "*.md" or (ROOT / start).exists(), start)
            for word in set(words) - {"all", "folder", "fuzz.*"}:  # only the sanitized build has fuzz targets
                change = Change([f"tests/{word}"] if word.startswith("support/") else [])
                change.patterns.add(word)
                self.assertGreater(len(change.select(TESTS, BUILD)), len(nothing), f"{start}: {word}")


if __name__ == "__main__":
    unittest.main()
