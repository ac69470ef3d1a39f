"""Law 1: all views agree on each job's health, and it matches what the commands really did."""
import collections
import itertools
import json
import re
from typing import NamedTuple

from laws.hosts import hosts_with
from laws.results import FAILED, counts_for_health, has_attempts, result_of, rounds_of

FINE = ("ok", "disabled", "paused")
STATES = FINE + ("held", "slow", "failing", "blocked", "missed", "silent")


class Outcome(NamedTuple):
    state: str
    time: float = 0  # scheduled time of the round that has given it
    is_triggered: bool = False  # then a round with an earlier time can still follow
    troubles: frozenset = frozenset()  # (host, failing or missed), by the newest result of each host


def check_health(world):
    yield from history_is_true(world)
    states = by_name(world.documents())
    for job in () if world.pipeline else world.jobs.values():  # allowed_states knows no resumes and calls
        if states[job.name] not in (allowed := allowed_states(world, job)):
            yield f"{job.name} is {states[job.name]}, and should be {' or '.join(sorted(allowed))}"
    yield from views_agree(world, states)


# --- the history ---

def history_is_true(world):
    last = {attempt.execution: attempt for attempt in world.commands.attempts()}
    for attempt in {(attempt.execution, attempt.node): attempt for attempt in world.commands.attempts()}.values():
        if attempt.result == "failed" and "hosts" in world.runs.get(attempt.execution, ()):
            last[attempt.execution] = attempt  # one host that fails gives the result of all
    for run in world.runs.values():
        if run["status"] == "failed" and run["id"] in world.replays_of_failed_hosts and hosts_with(run, "status", "skipped"):
            continue  # it fails if one of its hosts gets no run
        if run["status"] == "failed" and run["id"] not in last and "env" in world.jobs[run["key"]].fields:
            continue  # it lacks an output, which law 9 judges
        did = last[run["id"]].result or "start" if run["id"] in last else "nothing"
        if did not in {"success": ("success",), "failed": ("failed",), "skipped": ("nothing", "failed", "start")}.get(run["status"], (did,)):
            yield f"{run['id']} of {run['key']} is {run['status']}, but its command did: {did}"


# --- the health that follows from it ---

def allowed_states(world, job):
    if job.is_disabled:
        return {"disabled"}
    if job.is_paused:
        return {"paused"}
    if job.shown.get("disabled_reason") == "failures":
        return {"failing"}
    outcomes = {Outcome("ok")}
    for group, runs in results_in_order(world, job):
        counts = counts_for_health(world, group[0])
        outcomes = {after for before in outcomes for choice in ((True, False) if counts is None else (counts,))
                    for deciding in possibly_newest(runs) for after in (after_round if choice else after_old_round)(world, job, before, deciding)}
    return with_lost_times(world, job, {outcome.state for outcome in outcomes})


def results_in_order(world, job):
    """Yields the runs of each round as they came, and those that give its result: a replay under placement all repeats one node only."""
    standing = {}
    for group in sorted(rounds_of(world.history(job.key)), key=lambda group: group[0]["id"]):
        first, kept = group[0], []
        if first["trigger"] == "replay" and world.replays[first["id"]][1].fields.get("placement") == "all":
            kept = [run for run in standing.get(first["time"], ()) if run["node_id"] not in (first["node_id"], None)]
        standing[first["time"]] = [{**run, "round": first["round"]} for run in kept] + group
        yield group, standing[first["time"]]


def possibly_newest(runs):
    """A job can be in several rounds with the same time: by its schedule, and after each parent. Each can be the newest."""
    return [[run for run in runs if run["round"] == one] for one in {run["round"] for run in runs}]


def after_round(world, job, before, runs):
    """The outcomes that this round allows. A round that was cancelled, or skipped by plan, changes nothing."""
    result, reasons, newest = result_of(runs), {run["reason"] for run in runs}, runs[-1]
    was_missed = any(hosts_with(run, "reason", "host_absent") for run in runs)
    troubles = troubles_after(before.troubles, runs)
    if result in ("success", "failed"):
        states = {"failing" if result == "failed" else worst(troubles)}
    elif "parent" in reasons:
        states = {"blocked"} | ({before.state} & {"failing"} if is_surely_blocked(world, job, runs) else {before.state, "ok"})
    elif "catchup_window" in reasons or (was_missed and result == "skipped"):
        states = {"failing" if before.state == "failing" else "missed"}
    else:
        return {before._replace(troubles=troubles)}
    triggers = {cause["trigger"] for cause in world.causes(newest)}
    after = {Outcome(state, newest["time"], "manual" in triggers, troubles) for state in states}
    if newest["time"] >= before.time:
        return after
    may_count = (before.is_triggered and newest["trigger"] != "replay") or (before.state == "blocked" and result == "success")
    return {before} | (after if may_count else set())


def after_old_round(world, job, before, runs):
    """A backfill or a replay of an older version only heals, and only the time that it has succeeded for."""
    heals = result_of(runs) == "success" and runs[-1]["time"] >= before.time and before.state != "ok"
    healed = {host for run in runs if run["time"] >= before.time for host in hosts_with(run, "status", "success")}
    troubles = frozenset(trouble for trouble in before.troubles if trouble[0] not in healed)
    if not heals:
        return {before._replace(troubles=troubles)}
    return {Outcome(worst(left), before.time, troubles=left) for left in (troubles, troubles & troubles_after(troubles, runs))}


def troubles_after(troubles, runs):
    """A host that a run leaves out keeps its trouble. One that the job no longer has stops counting."""
    for run in (run for run in runs if has_attempts(run) or run["host_runs"]):
        kept = hosts_with(run, "status", "skipped", "cancelled")
        troubles = frozenset({trouble for trouble in troubles if trouble[0] in kept} |
                             {(host, "failing") for host in hosts_with(run, "status", *FAILED)} |
                             {(host, "missed") for host in hosts_with(run, "reason", "host_absent")})
    return troubles


def worst(troubles):
    return min(["ok", *(state for _, state in troubles)], key=("failing", "missed", "ok").index)


def is_surely_blocked(world, job, group):
    """A job above it failed in that round, and nothing above it has changed since."""
    step = group[0]["step"]
    return (any(cause["status"] in FAILED for run in group for cause in world.causes(run)) and job.changed_step < step and
            all(run["step"] < step or (run["step"] == step and run["time"] <= group[0]["time"]) for key in world.above(job) for run in world.history(key)))


def with_lost_times(world, job, states):
    runs = world.history(job.key)
    due = [tick for tick in world.ticks if (then := tick.jobs.get(job.key)) and then.id == job.id and then.is_scheduled_at(tick.time)]
    lost = [tick for tick in due if tick.was_outage and (then := tick.jobs[job.key]).is_active and not then.left_out_by(tick.time) and
            "catchup_window" in then.fields]
    if not lost or any(run["time"] > lost[-1].time and run["trigger"] == "schedule" and run["status"] == "success" for run in runs):
        return states
    is_newest = (lost[-1] is due[-1] and job.changed_step < lost[-1].step and all(run["time"] < lost[-1].time for run in runs) and
                 job.fields.get("missed_run_policy") != "ignore")
    return (states - {"ok"} if is_newest else states) | ({"missed"} if states & {"ok", "blocked"} else set())


# --- the views ---

def views_agree(stage, states):
    """`states` maps the name of each job to its health."""
    problems = {name: state for name, state in states.items() if state not in FINE}
    for view, (read, only_problems) in VIEWS.items():
        shown = {name: state for name, state in read(stage, states).items() if name not in stage.own_jobs}
        if shown != (problems if only_problems else states):
            yield f"{view} shows {shown}, but the list of jobs {states}"
    counts = collections.Counter([*states.values()] + ["ok"] * len(stage.own_jobs))
    for view, shown in (("GET /attention", stage.get("/attention")["counts"]["health"]),
                        ("the list with overview", stage.get("/jobs?overview=true")["counts"]["health"]), ("chronos_jobs_by_health", counts_in_metrics(stage))):
        if +collections.Counter(shown) != counts:
            yield f"{view} counts {shown}, but the list of jobs {dict(counts)}"


def by_name(jobs):
    return {job["name"]: job["health"]["state"] for job in jobs}


def in_each_job(stage, names):
    nodes = itertools.cycle(stage.cluster.running())
    return by_name(stage.get(f"/jobs/{name}", next(nodes)) for name in names)


def in_filters(stage, _):
    found = collections.defaultdict(list)
    for state in STATES:
        for job in stage.get(f"/jobs?health={state}")["jobs"]:
            found[job["name"]].append(state)
    return {name: " and ".join(states) for name, states in found.items()}


def in_attention(stage, _):
    return {item["job_name"]: " and ".join({item["kind"], item["health"]["state"]}) for item in stage.get("/attention")["attention"]}


def series(stage, name):
    lines = re.findall(rf"^{name}{{(.*)}} (\S+)$", stage.node.get("/metrics").body.decode(), re.M)
    return [(dict(re.findall(r'(\w+)="([^"]*)"', labels)), float(value)) for labels, value in lines]


def in_metrics(stage, _):
    return {labels["job"]: labels["health"] for labels, value in series(stage, "chronos_job_health") if value}


def counts_in_metrics(stage):
    return {labels["health"]: int(value) for labels, value in series(stage, "chronos_jobs_by_health")}


def in_ctl_list(stage, _):
    head, *rows = stage.ctl("job", "list").stdout.splitlines()
    return {row.split()[0]: row[head.index("HEALTH"):].split()[0] for row in rows if row.strip() and "HEALTH" in head}


def in_ctl_problems(stage, states):
    """The jobs that a problem makes unhealthy, and those that it blocks."""
    problems = json.loads(stage.ctl("problem", "list", "-o", "json").stdout)["problems"]
    names = {one["job_name"] for one in problems if one["health"] and not one["job_state"]}
    blocked = {name for one in problems for name in one["blocks"]}
    return {name: state for name, state in states.items() if name in names or (name in blocked and state not in FINE)}


VIEWS = {  # name: (function, whether it shows only jobs with a problem)
    "GET /jobs/{job}": (in_each_job, False),
    "the list with overview": (lambda stage, _: by_name(stage.get("/jobs?overview=true")["jobs"]), False),
    "the list with fields": (lambda stage, _: by_name(stage.get("/jobs?fields=name,health")["jobs"]), False),
    "the filter health": (in_filters, False),
    "GET /attention": (in_attention, True),
    "chronos_job_health": (in_metrics, False),
    "chronosctl job list": (in_ctl_list, False),
    "chronosctl problem list": (in_ctl_problems, True),
}
