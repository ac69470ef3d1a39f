"""Law 2: when all is quiet, a receiver has one open alert for each job with a problem that it hears of, and no other.
No message repeats an earlier one, except as a reminder or as the retry of a delivery. Different failures and counts keep their hourly limits."""
from support.laws.health import problems_of
from support.laws.world import key_of

NOTIFIERS = {"chat": {"form": "json", "tags": {"team": "ops"}}, "pager": {"form": "pagerduty", "tags": {"team": "none"}}}
REPORTED = ("failing", "missed", "held", "silent")


def hears_of(notifier, job):
    return notifier in job.fields.get("notify", ()) or NOTIFIERS[notifier]["tags"] == job.fields.get("tags")


def allowed_counts(notifier, job, problems):
    """A paused job sends nothing, a disabled one need not open an alert, and the times that a restore has dropped open none."""
    if job.is_paused:
        return 0, 1
    if not problems:
        return (0,)
    is_owed = any(problem["health"] in REPORTED and "was restored" not in problem["cause"] for problem in problems)
    return (1,) if is_owed and hears_of(notifier, job) and not job.is_disabled else (0, 1)


def check_alerts(world):
    for notifier in world.notifiers:
        if world.get(f"/notifiers/{notifier}")["health"]["shown"]["state"] == "ok" and all(one.notifier != notifier for one in world.inbox.accepted):
            yield f"{notifier} is shown as ok, but has delivered nothing"

    for notice in world.inbox.repetitions():
        yield f"{notice.notifier} has got a second message for one run and problem: {notice.event} of {notice.job}"

    for notice in world.inbox.floods():
        yield f"{notice.notifier} has got too many messages about {notice.job} within an hour"

    problems = {job.key: problems_of(world, job) for job in world.jobs.values()}
    for notifier in world.notifiers.keys() - world.down:
        alerts = world.inbox.open_alerts(notifier)
        for alert in alerts:
            if key_of(alert.job) not in world.jobs:
                yield f"{notifier} has an open alert about {alert.job}, which is deleted"
        for job in world.jobs.values():
            events = [alert.event for alert in alerts if key_of(alert.job) == job.key]
            if len(events) not in allowed_counts(notifier, job, problems[job.key]):
                yield f"{job.name} has the problems {[one['cause'] for one in problems[job.key]]}, but its open alerts at {notifier} are {events}"
