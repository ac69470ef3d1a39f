# ctest: tier=ci
"""`max_silence` against the work that was done, on each placement. work_law/silence.py has the law.

CHRONOS_TEST_SEED is the first seed, and CHRONOS_TEST_SEEDS their number."""
import os
import unittest

from support import world  # noqa: F401 (it comes before the harness)

from support import simulation
from support.work_law.silence import SHAPES, Story

SEEDS = 2 * len(SHAPES)
KEPT_SEEDS = (700191783,)  # work ends at the moment at which the silence begins


class SilenceLaw(unittest.TestCase):
    def test_a_job_is_silent_exactly_when_it_lacks_work_that_was_due(self):
        first, silences = int(os.environ.get("CHRONOS_TEST_SEED", 1)), 0
        for seed in (*range(first, first + int(os.environ.get("CHRONOS_TEST_SEEDS", SEEDS))), *KEPT_SEEDS):
            simulation.SEED = seed
            with Story(seed) as story:
                try:
                    story.play()
                except AssertionError as error:
                    self.fail(f"CHRONOS_TEST_SEED={seed} ({story.shape}): {error}\n\n{story.describe()}")
                silences += len(story.silences)
        print(f"{silences} silences")


if __name__ == "__main__":
    unittest.main()
