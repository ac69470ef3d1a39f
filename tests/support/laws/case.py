"""The test of the laws, for real nodes (test_laws.py) and for the world (tests/world/test_laws.py).

| variable | default | |
|---|---|---|
| CHRONOS_TEST_SEED | 1 | seed of the first sequence; the next ones count up |
| CHRONOS_TEST_SEEDS | by the test | the number of sequences |
| CHRONOS_LAWS_SHRINK_SECONDS | 240 | time to look for a shorter sequence that fails |
| CHRONOS_LAWS | all | the laws to check, such as `2,4` |
| CHRONOS_LAWS_STEPS | | a file with steps as a failure prints them, to play in place of random ones |

Add a field in laws/features.py, an operation in laws/operations.py. laws/search.py lists the laws.
Seeds that are multiples of 3 have a job on all hosts, and many operations on hosts. Seeds 2, 8, 14 and so on have an autonomous job.
From 100 on, seeds 101, 105, 107, 111 and so on have a job with `@after`.
From 300 on, jobs are created on the machines of nodes. That needs real nodes, and root for their host names.
From 500 on, `on_excluded` moves the due times of most hourly jobs. From 600 on, some of these count business days.
Seeds 406, 418, 430 and so on have a pipeline with `each` and `gather`: laws/items.py. From 502 on, it gets edits and a team.
Of the others, 1, 4, 7 and so on have a pipeline with values, resumes, approvals and calls: laws/pipeline_operations.py.
"""
import json
import os
from pathlib import Path

from support.laws import search


def setting(name, default):
    return os.environ.get(f"CHRONOS_{name}") or default


class Laws:
    """For a TestCase that sets new_world and seeds."""
    laws = set(search.LAWS)
    more_seeds = ()
    kept_steps = ()  # files in this folder; most have failed once. A seed gives other steps with each new operation

    def play(self, steps, origin):
        laws = self.laws & {int(law) for law in setting("LAWS", ",".join(map(str, self.laws))).split(",")}
        if failure := search.play(self.new_world, steps, laws):
            print(f"{origin} fails in step {len(failure.steps)}: {failure.text}", flush=True)
            self.fail(f"{origin}: {search.shrink(self.new_world, failure, laws, float(setting('LAWS_SHRINK_SECONDS', 240)))}")

    def test_laws(self):
        if path := setting("LAWS_STEPS", None):
            return self.play(json.loads(Path(path).read_text()), path)
        first = int(setting("TEST_SEED", 1))
        seeds = [*range(first, first + int(setting("TEST_SEEDS", self.seeds))), *(() if setting("TEST_SEED", None) else self.more_seeds)]
        for name in () if setting("TEST_SEED", None) else self.kept_steps:
            self.play(json.loads(Path(__file__).with_name(name).read_text()), name)
        for seed in seeds:
            self.play(search.draw_sequence(seed), f"CHRONOS_TEST_SEED={seed}")
        print(f"seeds {seeds}: {dict(search.performed.most_common())}")
