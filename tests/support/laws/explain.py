"""Law 3: `explain` gives a true answer for each due time, also of dependent jobs."""
from support.harness import rfc3339

RECENT_TICKS = 4  # older ones were asked for after earlier steps

from support.laws.results import has_attempts


def check_explain(world):
    started = {(attempt.key, attempt.time) for attempt in world.commands.attempts() if attempt.execution in world.runs}
    for tick in world.ticks[-RECENT_TICKS:]:
        for key, then in tick.jobs.items():
            if key in world.jobs and world.jobs[key].id == then.id and was_due(world, tick, then):
                answers = world.get(f"/jobs/{then.id}/explain?at={rfc3339(tick.time)}")["answers"]
                if len(answers) != 1 or not is_true(world, tick, then, answers[0], (key, tick.time) in started):
                    yield f"explain of {key} for {rfc3339(tick.time)} answers {answers}"


def was_due(world, tick, job):
    """By its schedule, or because a parent has a run for this time. A call starts no dependents."""
    runs = [run for run in world.runs.values() if run["key"] in job.parents and run["trigger"] != "call"]
    return job.is_scheduled_at(tick.time) or any((run["time"], run["step"]) == (tick.time, tick.step) for run in runs)


def is_true(world, tick, job, answer, has_started):
    runs = [run for run in world.runs.values() if (run["key"], run["time"]) == (job.key, tick.time)]
    if has_started or answer["result"] == "ran":
        return answer["result"] == "ran" and (has_started or any(has_attempts(run) for run in runs))  # it can be killed before its first line
    if answer["result"] in ("unknown", "future") or not answer["detail"]:
        return False
    shown = [run for run in runs if run["id"] == answer["execution"] and run["reason"] != "no_ping"]
    if (answer["result"] == "failed_to_start") != any(run["status"] in ("failed", "timeout") for run in shown):
        return False
    if runs:
        return answer["reason"] in {run["reason"] for run in runs} | reasons_without_run(tick, job)
    if answer["reason"] == "schedule" and job.parents and not job.is_scheduled_at(tick.time):
        return job.parents != world.jobs[job.key].parents  # versions do not hold the parents, so the cluster has forgotten them
    if answer["reason"] == "disabled" and world.jobs[job.key].shown.get("disabled_reason") == "max_runs":
        if any(run["key"] == job.key and run["step"] == tick.step and run["time"] < tick.time for run in world.runs.values()):
            return True  # an earlier due time of the same tick has taken its last run
    was_changed_meanwhile = tick.step in world.disturbed_steps and answer["reason"] != "schedule"
    return was_changed_meanwhile or answer["reason"] in reasons_without_run(tick, job)


def reasons_without_run(tick, job):
    reasons = {{"exclude": "calendar", "only": "calendar"}.get(name, name) for name in job.left_out_by(tick.time)}
    for reason, holds in (("paused", job.is_paused), ("disabled", not job.shown["enabled"]), ("parent", job.parents),
                          ("ignore_missed", tick.was_outage and job.fields.get("missed_run_policy") == "ignore"),
                          ("catchup_window", tick.was_outage and "catchup_window" in job.fields)):
        if holds:
            reasons.add(reason)
    return reasons | ({job.shown["disabled_reason"]} if job.shown.get("disabled_reason") else set())
