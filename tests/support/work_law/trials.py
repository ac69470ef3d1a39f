"""Stories with trials of their jobs. Trials write a journal of their own, so the work law shows that they cover no work, cause no problem and start no step.

A trial also starts at most once on a machine, overlaps no run that its job's `concurrency` forbids, and leaves nothing behind."""
import collections
import random

from support.work_law.journal import Journal

SEEDS = range(300_000, 400_000)
KEPT_SEEDS = (300021, 300053)  # each has failed once


def applies(story):
    return story.seed in SEEDS


def prepare(story):
    story.trial_numbers = random.Random(f"trials {story.seed}")
    folder = story.node.work / "trials"
    folder.mkdir()
    story.trials, story.trial_journal = [], Journal(folder, story.now)
    story.callback(story.trial_journal.file.close)


def trial(story):
    numbers = story.trial_numbers
    job, fault, is_slow = numbers.choice(list(story.jobs.values())), numbers.choice(("none", "always")), numbers.random() < 0.5
    story.trial_journal.plan(job.key, fault, is_slow)
    start = {"depends_on": [job.parent.name]} if job.parent else {"schedule": "@manually"}
    definition = {"name": job.name, "command": story.trial_journal.command(job.key), **start, **job.fields}
    run = story.api("POST", f"/jobs:try?all={numbers.choice(('true', 'false'))}", definition, may_refuse=(409,))  # no host is connected
    if run is None:
        return None
    story.trials.append(run["id"])
    return f"of {job.key}, which fails: {fault}" + ", and is slow" * is_slow


def draw(story):
    return [trial] if applies(story) and story.trial_numbers.random() < 0.4 else []


def overlap(one, other):
    return one.ended and other.ended and one.started.end <= other.ended.begin and other.started.end <= one.ended.begin


def violations(story):
    tried = story.trial_journal.attempts
    starts = collections.Counter((one.execution, one.machine) for one in tried)
    yield from (f"a trial started twice: {start}" for start, count in starts.items() if count > 1)
    for one in (one for one in tried if story.jobs[one.job].concurrency != "allow"):
        beside = [other for other in (*story.journal.attempts, *tried) if other is not one and (other.job, other.machine) == (one.job, one.machine)]
        if any(overlap(one, other) for other in beside):
            yield f"a trial of {one.job} overlapped another run on {one.machine}"

    yield from (f"a message about a trial: {notice.event}" for notice in story.inbox.accepted if ":trial-" in notice.job)
    if story.trials and not story.runs and story.api("GET", "/locks")["locks"]:
        yield "a trial has left a lock behind"
