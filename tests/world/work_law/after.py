"""Stories whose first job has `@after`. Each time that the job announces as its next run is work that was asked for, and the chain of runs neither
stops nor gets ahead of the ends in the journal."""
from harness import instant, rfc3339

SEEDS = range(1_000_000, 2_000_000)
WAIT_S = 25  # longer than the time between two looks, so the story sees each announcement
SCHEDULE = f"@after {WAIT_S}s"


def draw(story):
    """The policies for missed times would bring due times that no running node has announced; test_after.py has them."""
    fields = story.first.fields
    if story.seed in SEEDS and "autonomous" not in fields:
        story.first.fields = {name: value for name, value in fields.items() if name not in ("missed_run_policy", "catchup_window")} | {"schedule": SCHEDULE}


def applies(story):
    return story.first.fields.get("schedule") == SCHEDULE


def due_in_outage(story):
    """A node that stops lets its run end, and can't announce what follows."""
    times = (instant(run["scheduled_time"]) for run in story.node.executions(story.first.id) if run["trigger"] in ("schedule", "catchup"))
    return next((time for time in times if time > story.asked_until and story.ledger.holds("outage", None, time)), None)


def due_after_absence(story):
    """The wait for an absent host uses up the interval, so the announcement is short or missing."""
    runs = story.node.executions(story.first.id)
    ends = [instant(run["completed_at"]) for run in runs if run["completed_at"] and run.get("hosts", {}).get("skipped")]
    times = (instant(run["scheduled_time"]) for run in runs if run["trigger"] in ("schedule", "catchup"))
    return next((time for time in times if time > story.asked_until and any(-0.01 < time - end < WAIT_S for end in ends)), None)


def due_in_pause(story):
    """A paused job announces nothing, but the times that it drops can count."""
    for dropped in reversed(story.api("GET", f"/jobs/{story.first.id}/missed")["missed"]):
        if dropped["reason"] == "paused":
            times = (round(instant(dropped["last"]) - WAIT_S * back, 3) for back in reversed(range(dropped["count"])))
            yield from (time for time in times if time > story.asked_until)


def is_postponed(story):
    """Since the last look, a call has come just before the announced time."""
    runs = story.node.executions(story.first.id)
    early = [(run["trigger"], story.announced - instant(run["scheduled_time"])) for run in runs]
    return any(trigger == "call" and 0 < by < 1 for trigger, by in early) and all(abs(by) > 0.0005 for _, by in early)


def follow(story):
    if story.announced and story.announced <= story.now and not story.is_now("outage", None) and is_postponed(story):
        story.announced = None
    if not story.announced and not story.is_now("outage", None):
        story.announced = due_after_absence(story)
    if not story.announced and story.ledger.spans["outage", None] and not story.is_now("outage", None):
        story.announced = due_in_outage(story)
    if story.announced and story.announced <= story.now:
        story.ask_due(story.announced)
        story.announced = None
    if not story.is_now("outage", None):
        for time in due_in_pause(story):
            story.ask_due(time)
        time = story.api("GET", f"/jobs/{story.first.id}")["next_run"]
        story.announced = instant(time) if time and instant(time) > story.asked_until else None


def violations(story):
    first = story.first
    is_idle = not any(run["job_id"] == first.id for run in story.runs) and not any(story.is_now(what, first.key) for what in ("paused", "disabled"))
    if is_idle and not (story.announced and story.announced <= story.now + WAIT_S + 0.001):
        yield f"the chain has stopped: the next run is {story.announced and rfc3339(story.announced)}"
    asked = [work for work in story.ledger.work if work.job is first]
    for attempt in (one for one in story.journal.attempts if one.job == first.key):
        if all(work.time != attempt.time for work in asked):
            yield f"nobody asked for the run for {rfc3339(attempt.time)}"
        if not attempt.ended or story.ledger.may_be_lost(attempt):
            continue
        for work in asked:
            if work.origin == "schedule" and work.time != attempt.time and attempt.started.end < work.time < attempt.ended.begin + WAIT_S - 0.001:
                yield f"the job was due at {rfc3339(work.time)}, too soon after its run for {rfc3339(attempt.time)}"
