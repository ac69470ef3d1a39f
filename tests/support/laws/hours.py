"""A part of law 4: a run waits for excluded hours only while they last, and then it starts, gives way or is reported."""
import math

from support.harness import ENDED, instant

from support.laws.results import has_attempts


def is_rightly_held(job, run, now):
    """Judges by the calendars that the user has given the job. Without an allowed time, the run must end, but not during a pause."""
    until = job.allowed_from(now)
    announced = instant(run["next_attempt_at"]) if "next_attempt_at" in run else None
    if announced and now < announced != until:  # at once, because simulated time passes while the test waits
        raise AssertionError(f"{run['id']} of {job.name} waits until {run['next_attempt_at']}, against its calendars")
    if until <= now or run["trigger"] not in ("schedule", "catchup", "dependency"):
        return False
    if until >= (instant(job.fields["end_at"]) if "end_at" in job.fields else math.inf):
        return job.is_paused
    return announced == until


def let_pass(world):
    """Notes the held runs. Returns whether it has moved the clock to the end of their hours. A later end must wait for the ticks."""
    held = [run for run in world.runs.values() if run["status"] not in ENDED and run["reason"] == "excluded_hours"]
    world.held |= {run["id"] for run in held}
    end = min((world.jobs[run["key"]].allowed_from(world.clock.now()) for run in held), default=math.inf)
    if not world.clock.now() < end < world.next_due_time():
        return False
    world.clock.move_to(end)
    return True


def is_kept_from_start(world, run):
    """is_rightly_held or check_held_runs judges such a run."""
    return run["id"] in world.held and not has_attempts(run)


def check_held_runs(world):
    """Judges each once, after its end."""
    judged = world.memory.setdefault("held runs", set())
    for run in world.runs.values():
        if run["id"] in world.held - judged and run["status"] in ENDED:
            judged.add(run["id"])
            if not has_attempts(run) and not has_cause(world, world.jobs[run["key"]], run):
                yield f"{run['id']} of {run['key']} has waited in excluded hours, and is {run['status']} ({run['reason']}) without a cause or report"


def has_cause(world, job, run):
    """For its end without a start."""
    newer = [other for other in world.runs.values() if other["key"] == job.key and other["time"] > run["time"]]
    if run["reason"] in ("superseded", "replaced"):
        return bool(newer)
    if run["reason"] == "disabled":
        return not job.shown["enabled"]

    has_no_time = "end_at" in job.fields or job.allowed_from(world.clock.now()) == math.inf
    is_possible = {"catchup_window": "catchup_window" in job.fields, "missed": has_no_time}.get(run["reason"], True)
    problems = world.get(f"/problems?job={job.id}&limit=1000")["problems"]
    is_reported = any(problem["health"] in ("missed", "failing") for problem in problems)
    return is_possible and (is_reported or any(other["status"] == "success" for other in newer))  # a success ends the problem
