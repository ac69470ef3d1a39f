# ctest: once release timeout=900
"""Gives jobs random features, does random things to a cluster of three nodes, and checks eleven laws after each step.

| variable | default | |
|---|---|---|
| CHRONOS_TEST_SEED | 1 | seed of the first sequence; the next ones count up |
| CHRONOS_TEST_SEEDS | 6 | the number of sequences |
| CHRONOS_LAWS_SHRINK_SECONDS | 240 | time to look for a shorter sequence that fails |
| CHRONOS_LAWS | all | the laws to check, such as `2,4` |
| CHRONOS_LAWS_STEPS | | a file with steps as a failure prints them, to play in place of random ones |

Add a field in laws/features.py, an operation in laws/operations.py. laws/search.py lists the laws.
Seeds that are multiples of 3 have a job on all hosts, and many operations on hosts. Seeds 2, 8, 14 and so on have an autonomous job.
Seeds 1, 4, 7 and so on have a pipeline with values, resumes, approvals and calls: laws/pipeline_operations.py.
"""
import json
import os
import unittest
from pathlib import Path

from laws import search


def setting(name, default):
    return os.environ.get(f"CHRONOS_LAWS{name}") or default


class LawsTest(unittest.TestCase):
    def play(self, steps, origin):
        laws = {int(law) for law in setting("", ",".join(map(str, search.LAWS))).split(",")}
        if failure := search.play(steps, laws):
            print(f"{origin} fails in step {len(failure.steps)}: {failure.text}", flush=True)
            self.fail(f"{origin}: {search.shrink(failure, laws, float(setting('_SHRINK_SECONDS', 240)))}")

    def test_laws(self):
        if path := setting("_STEPS", None):
            return self.play(json.loads(Path(path).read_text()), path)
        first = int(os.environ.get("CHRONOS_TEST_SEED", "1"))
        for seed in range(first, first + int(os.environ.get("CHRONOS_TEST_SEEDS", "6"))):
            self.play(search.draw_sequence(seed), f"CHRONOS_TEST_SEED={seed}")
        print(f"seeds {first} to {seed}: {dict(search.performed.most_common())}")


if __name__ == "__main__":
    unittest.main()
