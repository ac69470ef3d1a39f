"""The law. Work that was asked for and not done is an open problem with a delivered message, unless it was dismissed, later work covers it, or an
operation of the test explains it. Each problem about work has such a cause, each open alert has a problem, and no work is done twice."""
from dataclasses import replace

from support.harness import instant, rfc3339

from support.work_law import after, calls, moves, quiet, trials
from support.work_law.ledger import MAYBE, YES

ABOUT_WORK = ("work", "times", "calls")
TOLD_AT_ONCE = 10  # problems of a job
BACKLOG_WAIT_S = 600
MOMENT_S = 0.1  # the test does not know the order of what happens within it


def describe(work):
    return f"{work.origin} of {work.job.key} for {rfc3339(work.time)[14:23]} with {work.region}" + (f" on {work.machine}" if work.machine else "")


def is_about(problem, work):
    """Whether a person who reads the problem learns that this work is missing."""
    is_own = problem["job_id"] == work.job.id
    is_of_backfill = work.origin == "backfill" and problem["kind"] == "times" and work.job.parent and problem["job_id"] == work.job.parent.id
    if problem["kind"] not in ABOUT_WORK or not (is_own or is_of_backfill or work.job.name in problem["blocks"]):
        return False
    if work.origin == "call" and work.job.parent:
        return is_own and problem["kind"] == "times" and problem["params"].get("region", "eu") == work.region
    if "call" in (work.origin, problem["kind"][:4]):
        return (work.origin, problem["kind"]) == ("call", "calls")
    machines = problem["hosts"] + problem["nodes"]
    if is_own and work.machine and machines and work.machine not in machines:
        return False
    times = (work.time, *(work.repairs if is_own and problem["health"] == "blocked" else ()))  # a repair that fails skips no step again
    return problem["params"].get("region", "eu") == work.region and any(instant(problem["since"]) <= time <= instant(problem["scheduled_time"]) for time in times)


def shows(ledger, problem, work):
    """A problem that blocks a step also stands for the earlier times at which that was blocked, because its retry covers them."""
    is_coverable = problem["kind"] == "work" and work.origin in ("schedule", "trigger") and not work.job.fields.get("every_run_counts")
    is_of_range = work.parents and not any(map(ledger.attempts, work.parents))  # due times without a run share the round of the last
    if is_coverable and (problem["job_id"] != work.job.id or is_of_range) and not ledger.attempts(work):
        work = replace(work, time=max(work.time, instant(problem["since"])))
    return is_about(problem, work)


def is_being_repaired(story, work):
    """A trigger repairs the round in which this step was blocked, or a retry resumes a later one. The step is judged when that has ended."""
    return work.job.parent and not story.ledger.attempts(work) and any(
        other.line == work.line and other.time > work.time and (story.ledger.may_repair(other) or is_resumed(story, other)) for other in story.in_progress)


def is_resumed(story, step):
    """It has begun, or waits to begin, after a retry at which a parent had not done its work."""
    ledger = story.ledger

    def was_blocked(time):
        return any(not any(one.result == "success" and one.ended.end <= time for one in ledger.attempts(parent)) for parent in step.parents)
    is_free = all(ledger.is_done(parent) or ledger.is_covered(parent) for parent in step.parents)
    starts = [one.started.end for one in ledger.attempts(step)] or [story.now] * is_free
    return any(step.open.begin <= time <= start and was_blocked(time) for start in starts for time in ledger.retries)


def is_triggered_again(ledger, work):
    """It has begun, or waits to begin behind its successful parents, after a trigger that repairs a round."""
    is_free = work.parents and all(ledger.is_done(parent) == YES for parent in work.parents)
    return work.repairs and (ledger.attempts(work) or is_free)


def awaits_backlog(story, work):
    """The late results of an autonomous job count together, once the runs of that outage or absence have ended. A failure waits ten minutes at most.

    A run on all hosts is late as a whole if one of them has returned from an absence. While a host is still away, no result is late."""
    spans = [span for (what, _), spans in story.ledger.spans.items() if what in ("outage", "absent") for span in spans]
    away = [span for span in spans if span.end <= story.now < span.end + BACKLOG_WAIT_S]
    return work.job.fields.get("autonomous") and work.origin == "schedule" and any(
        span.meets(work.open) and span.meets(other.open) and other.job is work.job for span in away for other in story.in_progress)


def violations(story, problems):
    missing = {work: story.ledger.is_missing(work) for work in story.ledger.work}
    owed = [work for work, answer in missing.items()
            if answer == YES and work not in story.in_progress and not is_being_repaired(story, work) and not awaits_backlog(story, work)]
    yield from (f"no problem shows missing work: {describe(work)}" for work in owed if not any(shows(story.ledger, problem, work) for problem in problems))
    for problem in (problem for problem in problems if problem["kind"] in ABOUT_WORK):
        yield from has_causes(story, problem, [work for work, answer in missing.items() if answer >= MAYBE])
        own = [work for work in owed if work.job.id == problem["job_id"] and [one for one in problems if is_about(one, work)] == [problem]]
        yield from counts_all(problem, own)
        yield from was_told(story, problem, own)
    yield from alerts_match(story, problems)
    yield from (f"a second message for one run and problem: {notice.details['summary']}" for notice in story.inbox.repetitions())
    yield from (f"too many messages within an hour: {notice.details['summary']}" for notice in story.inbox.floods())
    yield from calls.violations(story)
    yield from moves.violations(story)
    yield from quiet.violations(story)
    yield from trials.violations(story) if trials.applies(story) else ()
    yield from after.violations(story) if after.applies(story) else ()
    yield from (f"work was done twice: {describe(work)}" for work in story.ledger.doubled())
    for one in story.journal.attempts:
        if one.has_foreign_input:
            yield f"a step has the input of other work: {one.job} for {rfc3339(one.time)}"


def has_causes(story, problem, missing):
    """A host that has failed in a run that is still open keeps the problem open. That has the time of the run once it ends."""
    has_failed = [work for work in missing if work in story.in_progress and work.machine in problem["hosts"] and story.ledger.attempts(work)]
    if not any(is_about(problem, work) for work in missing) and not any(is_about(problem, replace(work, time=instant(problem["since"]))) for work in has_failed):
        yield f"a problem without missing work: {problem['subject']}"
    region = problem["params"].get("region", "eu")
    if others := set(problem["hosts"]) - {work.machine for work in missing if (work.job.id, work.region) == (problem["job_id"], region)}:
        yield f"a problem names hosts that miss nothing: {problem['subject']}: {sorted(others)}"


def counts_all(problem, own):
    if problem["kind"] != "work" and problem["count"] < len({work.key or work.time for work in own}):
        yield f"a problem counts too little: {problem['subject']}"


def was_told(story, problem, own):
    job = story.job_with_id(problem["job_id"])
    if story.is_now("paused", job.key) or problem["health"] == "blocked":  # the message about its cause has come
        return
    if quiet.may_be_withheld(story, problem):
        return
    told = [event for event in story.events(job) if event["event"] != "recovered"]
    was_paused = bool(story.ledger.spans["paused", job.key]) or story.threshold or story.mutes  # one message then lists what was held back
    named = [event for event in told if event.get("problem") == problem["id"] or (was_paused and lists(event, problem))]
    ids = [event.get("problem") for event in told]
    if not named and len(set(ids)) < TOLD_AT_ONCE:
        yield f"no message names a problem: {problem['subject']}"
    is_first_growth = named and len(set(ids)) == len(ids) and not was_paused  # a later one may wait for an hour
    if is_first_growth and has_grown(story.ledger, job, own, instant(told[-1]["at"])):
        yield f"no message says that a problem grew after a success: {problem['subject']}"


def lists(event, problem):
    """An id begins with the time at which its problem was opened."""
    return "problem_list" in event and quiet.opened(problem["id"]) <= instant(event["at"]) + MOMENT_S


def has_grown(ledger, job, own, told_at):
    """Whether the job succeeded as a whole after the message, and then missed more work."""
    runs = {}
    for work in ledger.work:
        if work.job is job and work.open.begin > told_at + MOMENT_S and work.origin != "backfill":
            runs.setdefault((work.time, work.region), []).append(work)
    ends = [max(ledger.reported_at(one) for work in run for one in ledger.attempts(work)) for run in runs.values() if all(ledger.is_done(work) == YES for work in run)]
    return any(work.open.begin > end for work in own for end in ends)


def alerts_match(story, problems):
    for job in story.jobs.values():
        if story.is_now("paused", job.key):  # it sends nothing
            continue
        events = story.events(job)
        is_open = {event["event"] != "recovered" for event in events if event["at"] == events[-1]["at"]}  # events of one moment have no order
        own = [problem for problem in problems if problem["job_id"] == job.id]
        # The list shows a block only if no other problem explains it. Then it is `missed` too, unless a run may cover it.
        tells_blocked = "blocked" in story.reported or not story.runs
        is_reported = any(problem["kind"] in ABOUT_WORK and (problem["health"] != "blocked" or tells_blocked) and not quiet.may_be_withheld(story, problem) for problem in own)
        if is_reported and True not in is_open:
            yield f"a job with a problem has no open alert: {job.key}"
        is_on_its_way = any(work.job is job and (is_resumed(story, work) or is_triggered_again(story.ledger, work)) for work in story.in_progress)
        is_listed = own or any(job.name in problem["blocks"] for problem in problems)
        if is_open == {True} and not is_listed and not is_on_its_way:
            yield f"a job without a problem has an open alert: {job.key}"
