"""Law 4: two undisturbed rounds after any disturbance, each join runs after its parents of that round. Nothing waits for ever.

World.settle() finds runs that wait for ever. Rounds that nothing disturbs must be right at once."""
from support.harness import rfc3339

from support.laws.hours import check_held_runs, is_kept_from_start
from support.laws.results import has_attempts, meets, result_of


def check_joins(world):
    yield from check_held_runs(world)
    for job in () if world.pipeline else world.unedited():  # law 9 is stricter
        if job.parents:
            yield from starts_after_its_parents(world, job)
        is_in_round_of_parents = job.parents and not job.fields.keys() & {"each", "gather"}  # law 8 judges these two
        if is_in_round_of_parents and job.is_active and world.before[job.key].is_active and not world.is_disturbed:
            yield from follows_each_round(world, job)
        if job.is_join and job.is_active and world.calm_hour:
            yield from joins_across_rounds(world, job)
        if world.calm_hour and (backfills := world.get(f"/jobs/{job.id}/backfills")["backfills"]):
            yield f"a backfill of {job.name} does not end: {backfills}"


def starts_after_its_parents(world, job):
    attempts = world.commands.attempts()
    for run in world.fresh(job.key):
        start = next((attempt.start for attempt in attempts if attempt.execution == run["id"]), None)
        if run["trigger"] != "dependency" or start is None or "gather" in job.fields:
            continue
        parents = world.parents_of(run)
        if any(a.result and a.end > start for a in attempts if a.execution in run["parents"]):
            yield f"{run['id']} of {job.name} started before the end of its parents"
        if job.is_join and len(parents) == len(run["parents"]) and {parent["key"] for parent in parents} != set(job.parents):
            yield f"{run['id']} of {job.name} started after {[parent['key'] for parent in parents]} alone"


def follows_each_round(world, job):
    """Judges the rounds of this step in which all parents that matter have a result."""
    fresh = {key: world.fresh(key) for key in job.parents}

    def place(run):
        """A job with a schedule and a parent has two rounds for one time. A join across rounds has a round of its own."""
        return round_time(world, run), None if job.is_join else run["round"]
    for time, round_id in {place(run) for runs in fresh.values() for run in runs}:
        ends = {key: in_round for key, runs in fresh.items() if (in_round := [run for run in runs if place(run) == (time, round_id)])}
        if job.left_out_by(time) or (job.is_join and not is_one_round(world, job, ends)):
            continue
        met = [key for key, runs in ends.items() if meets(job.parents[key], result_of(runs))]
        own = [run for run in world.fresh(job.key) if place(run) == (time, round_id) and run["trigger"] == "dependency"]
        is_held = any(is_kept_from_start(world, run) for run in world.runs.values() if run["key"] == job.key and place(run) == (time, round_id))
        is_wanted = len(met) == len(ends) if job.is_join else bool(met)
        is_stopped = len(ends) == len(job.parents) and all(job.parents[key] == "success" and result_of(runs) == "failed" for key, runs in ends.items() if key not in met)
        if all(completes_success(world, run) for runs in ends.values() for run in runs):
            yield from (f"{job.name} ran again for {rfc3339(time)}, after a replay for the hosts that its parent had missed" for run in own if has_attempts(run))
        elif is_wanted and not is_held and not ran_after(world, job, own, [run for key in met for run in ends[key]]):
            yield f"{job.name} did not run after {met} for {rfc3339(time)}"
        elif not is_wanted and any(has_attempts(run) for run in own):
            yield f"{job.name} ran for {rfc3339(time)}, although its parents did not end as it asks"
        elif not is_wanted and is_stopped and not any(run["reason"] == "parent" for run in own) and not is_repetition(world, ends):
            yield f"{job.name} has no skipped run for {rfc3339(time)}, although a parent failed"


def round_time(world, run):
    """A trigger that repairs a round has a later time than that round."""
    return world.runs.get(run["round"], run)["time"]


def completes_success(world, run):
    """The steps below have followed a success that some hosts had missed."""
    return run["id"] in world.replays_of_failed_hosts and (original := world.replays[run["id"]][0])["status"] == "success" and bool(original["reason"])


def is_repetition(world, ends):
    """The round has its skipped runs from an earlier step."""
    return any(world.runs.get(run["round"], {}).get("step") != world.step for runs in ends.values() for run in runs)


def is_one_round(world, job, ends):
    """Whether one due time or trigger caused a run of each parent, and no second one."""
    origins = {(cause["key"], cause["time"]) for runs in ends.values() for run in runs for cause in world.causes(run) if cause["trigger"] != "dependency"}
    return len(ends) == len(job.parents) and len(origins) == 1 and not any(runs_twice(world.jobs[key]) for key in world.above(job))


def runs_twice(job):
    """Whether the job can have two causes at one time, so that its concurrency decides."""
    return len(job.parents) > 1 and not job.is_join or bool(job.parents and "schedule" in job.fields)


def ran_after(world, job, own, parents):
    attempts = world.commands.attempts()
    starts = [a.start for a in attempts if a.execution in {run["id"] for run in own}]
    ends = [a.end for a in attempts if a.result and a.execution in {run["id"] for run in parents}]
    if runs_twice(job) or any(runs_twice(world.jobs[key]) for key in world.above(job)):
        return any(run["reason"] != "parent" for run in own)
    return bool(starts) and min(starts) > max(ends)


def joins_across_rounds(world, job):
    """In the calm hour, the join runs after the parents that are due least often."""
    hour = {tick.time for tick in world.calm_hour}
    ends = {key: [run for run in world.fresh(key) if run["time"] in hour] for key in job.parents}
    times = {key: {run["time"] for run in runs} for key, runs in ends.items()}
    if not all(runs and meets(job.parents[key], "success") and all(run["status"] == "success" for run in runs) for key, runs in ends.items()):
        return
    if any(world.jobs[key].left_out_by(time) for key in world.above(job) | {job.key} for time in hour):
        return
    fewest = min(map(len, times.values()))
    rare = [key for key in ends if len(times[key]) == fewest]
    own = [run for run in world.fresh(job.key) if run["time"] in hour and run["trigger"] == "dependency"]
    if fewest == 1 and not ran_after(world, job, own, [run for key in rare for run in ends[key]]):
        yield f"{job.name} did not run after {rare} in the second undisturbed hour"
    elif fewest > 1 and not own:
        yield f"{job.name} did not run in the second undisturbed hour"
