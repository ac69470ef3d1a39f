# ctest: tier=ci search=none
"""Nothing is green by default: the work that was asked for, against the work that was done. work_law/law.py has the law.

CHRONOS_TEST_SEED is the first seed, and CHRONOS_TEST_SEEDS their number. The seeds take the placements of work_law/story.py in turn."""
import os
import unittest

from support import world  # noqa: F401 (it comes before the harness)

from support import simulation
from support.work_law import after, operations, quiet, repairs, trials
from support.work_law.story import Story

SEEDS = 80
KEPT_SEEDS = (1487, 557556729, 500046, 500095, 500291, 500316, 500619, 500912, 501211, 501564, 501986, 502815, 502833, 502928, 710999,
              800126, 7021, 91157, 91172, 502095, 2100022, 2100204, 2100424, 2100471, 2100923, 2101047, 2101281, 2101429, 2101829, 2102179,
              2102300, 3000516, 3000591, 3000773, 3000906, 3001076, 3010022, 3010901, 3011109,
              3012334, 3012367, 3012372, 3012399, 3012949, 3020629, 3021239, 3021684, 3022500, 3023557, 3023639, 3023756,
              3024791, 3024900, 3025135, 3025175, 3025213, 3025748, 3026252, 3026804, 3026940, 3027319,
              3027349, 3028596, 3100605, 3100671, 3100870, 3100911, 3101286, 3101837, 3103781, 3104797, 3105167, 3106991,
              3107311, 3107863, 3108359, 3108367, 3108480, 3108564, 3108949, 3109504, 3109807, 3200635, 3201412, 3201447,
              3204206, 3207287, 3208215, 3208900, 3209127, 3209404, 3300452, 3300775,
              3302455, 3302495, 3303031, 3303076, 3303278, 88000180, 91001324, 223101780, 6000124, 6000420,
              263877980, 608820301, 25831780, 846884135, 733856661, 733857124, 1863, 811015, 1087647, 548846558,
              850361996, 445310948, 736953031, 1096010, 23500, 1031860, 314259405, 932204,
              314260815, 314263087, 632353, 1054651212, 587693, 898263335, 887809, 380050911, 665353, 820903,
              128428919, 84945729)  # each has failed once; 54 is among the others
SEEDS_WITH_SETS = range(800000, 800008)
MOVES_SEEDS = range(2_000_002, 2_000_050, 8)  # one host, with the operations of work_law/moves.py


def failure_of(seed):
    simulation.SEED = seed
    with Story(seed) as story:
        try:
            return repairs.play(story) if seed in repairs.SEEDS else operations.play(story)
        except AssertionError as error:
            return f"CHRONOS_TEST_SEED={seed} ({story.kind}): {error}\n\n{story.describe()}"


class WorkLaw(unittest.TestCase):
    def test_missing_work_is_a_problem_and_nothing_else_is(self):
        first = os.environ.get("CHRONOS_TEST_SEED")
        seeds = range(int(first or 1), int(first or 1) + int(os.environ.get("CHRONOS_TEST_SEEDS", SEEDS)))
        for seed in (*seeds, *(() if first else (*KEPT_SEEDS, *SEEDS_WITH_SETS, *MOVES_SEEDS, *after.SEEDS[:8], *quiet.SEEDS[:8], *trials.SEEDS[:8], *trials.KEPT_SEEDS, *repairs.SEEDS[:16],
                                                *operations.SHARED_PAUSE_SEEDS[:16], *operations.NODE_DRAIN_SEEDS[:8]))):
            if failure := failure_of(seed):
                self.fail(failure)
        print(f"seeds {seeds.start} to {seeds.stop - 1}: {dict(operations.performed.most_common())}")

    def test_a_paused_job_with_after_whose_run_ends_in_an_outage(self):
        for seed in 1050002, 1050004:  # one host, and all hosts
            simulation.SEED = seed
            with self.subTest(seed=seed), Story(seed) as story:
                story.start()
                story.journal.plan("first", "none", True)
                for function in operations.pause, operations.trigger, operations.outage:
                    operations.perform(story, function)
                story.wait(2 * after.WAIT_S)
                story.check()
                self.assertTrue(after.listed_as_paused(story))


if __name__ == "__main__":
    unittest.main()
