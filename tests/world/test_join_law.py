# ctest: tier=main
"""The work law for joins across rounds, and for corrections; work_law/joins.py has it.

CHRONOS_TEST_SEED is the first seed, and CHRONOS_TEST_SEEDS their number."""
import os
import unittest

from support import world  # noqa: F401 (it comes before the harness)

from support import simulation
from support.work_law.joins import JoinStory, displaced_runs

SEEDS = 12
KEPT_SEEDS = (263877570, 733851965)  # each has failed once


def failure_of(seed):
    simulation.SEED = seed
    with JoinStory(seed) as story:
        try:
            return story.play()
        except AssertionError as error:
            return f"CHRONOS_TEST_SEED={seed}: {error}\n\n{story.describe()}"


class JoinLaw(unittest.TestCase):
    def test_each_result_is_joined_once_with_equal_values_or_is_a_problem(self):
        first = int(os.environ.get("CHRONOS_TEST_SEED", 1))
        kept = () if "CHRONOS_TEST_SEED" in os.environ else KEPT_SEEDS
        for seed in (*range(first, first + int(os.environ.get("CHRONOS_TEST_SEEDS", SEEDS))), *kept):
            if failure := failure_of(seed):
                self.fail(failure)

    def test_triggers_take_no_scheduled_run_from_a_join(self):
        first = int(os.environ.get("CHRONOS_TEST_SEED", 1))
        for seed in range(first, first + int(os.environ.get("CHRONOS_TEST_SEEDS", SEEDS))):
            self.assertEqual(list(displaced_runs(seed)), [], f"CHRONOS_TEST_SEED={seed}")


if __name__ == "__main__":
    unittest.main()
