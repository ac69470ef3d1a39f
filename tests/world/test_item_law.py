# ctest: tier=ci search=none
"""The work law for `each` on a step and `gather`: work_law/items.py, and from seed 1,000 on work_law/item_changes.py.

CHRONOS_TEST_SEED is the first seed, and CHRONOS_TEST_SEEDS their number."""
import os
import unittest

from support import world  # noqa: F401 (it comes before the harness)

from support import simulation
from support.work_law import item_changes, items

SEEDS = 14
KEPT_SEEDS = (1015, 1031, 1076, 380049647, 39665162, 271774493, 209993928, 128428213)  # each has failed once


class ItemLaw(unittest.TestCase):
    def test_each_item_is_done_once_and_each_lack_shows(self):
        first, count = os.environ.get("CHRONOS_TEST_SEED"), int(os.environ.get("CHRONOS_TEST_SEEDS", SEEDS))
        starts = [int(first)] if first else [1, item_changes.FIRST_SEED]
        for seed in (*(start + number for start in starts for number in range(count)), *(() if first else KEPT_SEEDS)):
            simulation.SEED = seed
            law = item_changes if seed >= item_changes.FIRST_SEED else items
            with self.subTest(seed=seed), law.Story(seed) as story:
                try:
                    law.play(story)
                except AssertionError as error:
                    raise AssertionError(f"CHRONOS_TEST_SEED={seed}: {error}\n\n{story.describe(story.node.process.poll() is None)}") from None


if __name__ == "__main__":
    unittest.main()
