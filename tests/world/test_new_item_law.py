# ctest: tier=ci
"""The work law for `only_new`: work_law/new_items.py.

CHRONOS_TEST_SEED is the first seed, and CHRONOS_TEST_SEEDS their number."""
import os
import unittest

from support import world  # noqa: F401 (it comes before the harness)

from support import simulation
from support.work_law import new_items

SEEDS = 6


class NewItemLaw(unittest.TestCase):
    def test_each_file_that_stays_starts_once(self):
        first, count = int(os.environ.get("CHRONOS_TEST_SEED", 1)), int(os.environ.get("CHRONOS_TEST_SEEDS", SEEDS))
        for seed in range(first, first + count):
            simulation.SEED = seed
            with self.subTest(seed=seed), new_items.Story(seed) as story:
                try:
                    new_items.play(story)
                except AssertionError as error:
                    raise AssertionError(f"CHRONOS_TEST_SEED={seed}: {error}\n\n{story.describe()}") from None


if __name__ == "__main__":
    unittest.main()
