# ctest: tier=main
"""The work law for `start_when: both`; work_law/both.py has it.

CHRONOS_TEST_SEED is the first seed, and CHRONOS_TEST_SEEDS their number."""
import os
import unittest

from support import world  # noqa: F401 (it comes before the harness)

from support import simulation
from support.work_law.both import BothStory

SEEDS = 10


class BothLaw(unittest.TestCase):
    def test_each_due_time_runs_after_its_parents_or_is_a_problem(self):
        first = int(os.environ.get("CHRONOS_TEST_SEED", 1))
        for seed in range(first, first + int(os.environ.get("CHRONOS_TEST_SEEDS", SEEDS))):
            simulation.SEED = seed
            with BothStory(seed) as story:
                try:
                    story.play()
                except AssertionError as error:
                    self.fail(f"CHRONOS_TEST_SEED={seed}: {error}\n\n{story.describe()}")


if __name__ == "__main__":
    unittest.main()
