"""Law 2: when all is quiet, each receiver's last message about a job matches its health."""
from laws.world import key_of

NOTIFIERS = {"chat": {"form": "json", "tags": {"team": "ops"}}, "pager": {"form": "pagerduty", "tags": {"team": "none"}}}
EVENTS = {"failing": "failed", "missed": "missed", "held": "held", "silent": "silent"}


def hears_of(notifier, job):
    return notifier in job.fields.get("notify", ()) or NOTIFIERS[notifier]["tags"] == job.fields.get("tags")


def matches(state, events, is_covered):
    """`events` are those of the alerts about the job that are open at the receiver."""
    if len(events) > 1:
        return False
    if state in EVENTS:
        return events == [EVENTS[state]] or not is_covered
    return state != "ok" or not events  # a job that is disabled, paused or blocked sends nothing, so its alert stays


def check_alerts(world):
    for notifier in world.notifiers.keys() - world.down:
        alerts = world.inbox.open_alerts(notifier)
        for alert in alerts:
            if key_of(alert.job) not in world.jobs:
                yield f"{notifier} has an open alert about {alert.job}, which is deleted"
        for job in world.jobs.values():
            state = job.shown["health"]["state"]
            events = [alert.event for alert in alerts if key_of(alert.job) == job.key]
            if state == "missed" and "was restored" in job.shown["health"]["reason"]:
                continue  # it sends nothing, so an alert stays as it is
            if not matches(state, events, hears_of(notifier, job)):
                yield f"{job.name} is {state}, but the open alerts about it at {notifier} are {events}"
