"""Stories with a threshold and mutes. Each problem is delivered, below its threshold, or muted; and nothing is delivered before that."""
import random

from support.harness import instant, rfc3339

SEEDS = range(600_000, 700_000)
THRESHOLDS = ({}, {"notify_after_failures": 2}, {"notify_after_failures": 3}, {"notify_after": "30s"}, {"notify_after_failures": 3, "notify_after": "30s"})
WAIT_S, MOMENT_S = 30, 0.1
ID_DIGITS = "0123456789abcdefghjkmnpqrstvwxyz"


def applies(story):
    return story.seed in SEEDS


def draw_threshold(story):
    story.quiet_numbers, story.mutes = random.Random(f"quiet {story.seed}"), []
    story.threshold = story.quiet_numbers.choice(THRESHOLDS) if applies(story) else {}
    return story.threshold


def mute(story):
    numbers = story.quiet_numbers
    if not applies(story) or numbers.random() > 0.3:
        return None
    target = numbers.choice([{"job": job.id} for job in story.jobs.values()] + [{"host": host} for host in story.agents])
    until = story.now + numbers.choice((5, 25, 45))
    if story.api("POST", "/mutes", {**target, "until": rfc3339(until), "comment": "known"}, may_refuse=(422,) * ("host" in target)) is None:
        return None  # the host was removed
    story.mutes.append((target, story.now, until))
    return f"mute {target} until {rfc3339(until)[14:21]}"


def opened(identifier):
    return sum(ID_DIGITS.index(digit) * 32**place for place, digit in enumerate(reversed(identifier.rpartition("_")[2][:10]))) / 1000


def may_be_muted(story, job, problem):
    targets = [target for target, _, until in story.mutes if until > story.now - MOMENT_S]
    hosts = {target["host"] for target in targets if "host" in target}
    return {"job": job.id} in targets or (hosts and isinstance(job.fields.get("placement"), dict) and hosts >= set(problem["hosts"]))


def failed_times(story, job, problem):
    """From what the commands wrote."""
    span = instant(problem["since"]), instant(problem["scheduled_time"])
    own = [one for one in story.journal.attempts if (one.job, one.region) == (job.key, problem["params"].get("region", "eu")) and span[0] <= one.time <= span[1]]
    return {one.time for one in own if one.result} - {one.time for one in own if one.result == "success"}


def may_be_below(story, job, problem):
    failures, waits = story.threshold.get("notify_after_failures"), "notify_after" in story.threshold
    if waits and story.now > opened(problem["id"]) + WAIT_S + MOMENT_S:
        return False
    if not failures or problem["health"] != "failing":
        return waits
    return problem["kind"] == "work" and "schedule" in story.first.fields and min(problem["count"], len(failed_times(story, job, problem))) < failures


def may_be_withheld(story, problem):
    job = story.job_with_id(problem["job_id"])
    return applies(story) and (may_be_muted(story, job, problem) or may_be_below(story, job, problem))


def violations(story):
    for job in story.jobs.values() if applies(story) else ():
        was_told = False
        for event in story.events(job):
            at = instant(event["at"])
            is_muted = any(target == {"job": job.id} and begin + MOMENT_S < at < until - MOMENT_S for target, begin, until in story.mutes)
            if event["event"] == "recovered":
                if not was_told and (story.threshold or is_muted):
                    yield f"a recovery without an alert: {event['summary']}"
                continue
            was_told = True
            if is_muted:
                yield f"a message during a mute: {event['summary']}"
            if list(story.threshold) == ["notify_after"] and at < opened(event["problem"]) + WAIT_S - MOMENT_S:
                yield f"a message below the threshold: {event['summary']}"
