"""The rules of calls: a delete and a newer call end retries, `forbid` holds calls, and `calls.dependents` asks for the steps below."""
import math

from support.harness import instant

from support.work_law.ledger import MAYBE, YES, Job


def draw_step(numbers, first):
    """Some stories of calls have a pipeline."""
    if numbers.random() > 0.35:
        return []
    first.fields["calls"] = {"dependents": True}
    return [Job("step", {"concurrency": numbers.choice(("forbid", "allow", "queue", "replace"))}, parent=first)]


def with_key(story, key):
    return [work for work in story.ledger.work if work.key == key]


def note_newer(story, key):
    """The start of the new call may end the retries of these."""
    story.find_work_in_progress()
    for work in with_key(story, key):
        if work in story.in_progress:
            work.withdrawn = max(work.withdrawn, MAYBE)


def note_repeat(story, failed):
    """A newer call that is repeated with it, or that still waits, may end it when it starts."""
    times = [story.repeated_calls.setdefault(call["idempotency_key"], instant(call["at"])) for call in failed]
    for work in story.ledger.work:
        newer = [other for other in with_key(story, work.key) if other.time > work.time] if work.key and work.time in times else []
        if any(other.time in times or other in story.in_progress for other in newer):
            work.withdrawn, work.repeated_at = max(work.withdrawn, MAYBE), story.now


def delete(story, key):
    story.look()
    story.api("DELETE", f"/jobs/{story.first.id}/calls/{key}", may_refuse=(404, 409))
    for work in with_key(story, key):
        work.withdrawn, work.deleted_at = YES, min(work.deleted_at, story.now)
    return f"{key} is deleted"


def violations(story):
    """An absent agent may start an attempt that it got long before."""
    ledger = story.ledger
    calls = [work for work in ledger.work if work.key]
    if any(what in ("absent", "outage") and spans for (what, _), spans in ledger.spans.items()):
        return
    for work in calls:
        if sum(other.time == work.time for other in ledger.work if other.job is work.job) > 1:  # their attempts look the same
            continue
        starts = [one.started.begin for one in ledger.attempts(work)]
        if any(start > work.deleted_at for start in starts):
            yield f"a call had an attempt after its delete: {work.key}"
        newer = min((one.started.end for other in calls if other.key == work.key and other.time > work.time for one in ledger.attempts(other)), default=math.inf)
        if any(start > newer for start in starts) and not ledger.retries:
            yield f"a call had an attempt after a newer one with its key: {work.key}"
        others = [one for other in ledger.work if other.job is work.job and not other.key for one in ledger.attempts(other) if one.ended]
        held = ledger.attempts(work)[:1] if "each" in work.job.fields else ledger.attempts(work)  # a set may start between its attempts
        if work.job.concurrency == "forbid" and any(one.started.end < own.started.begin and own.started.end < one.ended.begin for one in others for own in held):
            yield f"under forbid, a call started beside another run: {work.key}"
