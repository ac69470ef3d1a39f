"""Law 1: the history matches what the commands really did, health is a job's worst problem, and all views agree on it.

tests/support/work_law/ judges the problems."""
import collections
import itertools
import json
import re

from support.findings import in_need
from support.laws.hosts import hosts_with
from support.laws.world import key_of

FINE = ("ok", "disabled", "paused")
STATES = FINE + ("held", "slow", "failing", "blocked", "missed", "silent")  # the worst first


def check_health(world):
    yield from history_is_true(world)
    states = by_name(world.documents())
    for job in world.jobs.values():
        if states[job.name] != (state := expected_state(world, job)):
            yield f"{job.name} is {states[job.name]}, and should be {state}"
    yield from views_agree(world, states)
    yield from shown_states_are_true(world)
    yield from warnings_are_true(world)
    for warning in early_warnings(world):
        if not (warning.get("ended") and world.jobs[key_of(warning["job_name"])].has_no_due_time):
            yield f"each command can start, but Chronos warns: {warning['summary']}"


def shown_states_are_true(world):
    """A job with a problem never looks fine, and only a job with a started run looks as if it were running."""
    for job in world.get("/jobs?overview=true")["jobs"]:
        shown = job["health"]["shown"]
        if job["health"]["state"] not in FINE and not shown.get("needs_attention"):
            yield f"{job['name']} has a problem, and is shown as {shown}"
        if shown["tone"] == "good" and (job["running"] or job["last_status"] in (None, "cancelled")):
            yield f"{job['name']} is green, although its work is not done"
        if shown.get("activity") == "running" and not world.get(f"/jobs/{job['name']}/executions?status=running")["executions"]:
            yield f"{job['name']} is shown as running, but none of its runs is"


def warnings_are_true(world):
    """A job has a warning only from a run that has it, and the warning of its newest success is shown unless it is accepted."""
    listed = {one["job_name"]: one for one in world.get("/attention").get("run_warnings", [])}
    for job in world.jobs.values():
        is_silenced = job.is_disabled or "accepted_warnings" in job.fields
        if job.name in listed and "accepted_warnings" in job.fields:
            yield f"{job.name} has the warning {listed[job.name]['warning_id']}, whose kind it accepts"
        run = world.runs.get(listed[job.name]["execution_id"]) if job.name in listed else None
        if run and run["status"] == "success" and "hosts" not in run and "warning" not in run:
            yield f"{job.name} has the warning of {run['id']}, which has none"

        own = [run for run in world.runs.values() if run["key"] == job.key and run["status"] == "success"]
        newest = [run for run in own if run["completed_at"] == max(one["completed_at"] for one in own)]
        has_warning = newest and all("traceback" in run.get("warning", "") and run["job_version"] == job.shown["version"] for run in newest)
        if has_warning and not is_silenced and job.name not in listed:
            yield f"the newest success of {job.name} has a warning, but the job has none"


def early_warnings(stage):
    return stage.get("/attention").get("early_warnings", [])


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


# --- health is the worst problem ---

def problems_of(world, job):
    """Also those that belong to the problem of a job above it."""
    return world.get(f"/problems?job={job.id}&limit=1000")["problems"]


def expected_state(world, job):
    if job.is_disabled:
        return "disabled"
    if job.is_paused:
        return "paused"
    return min((problem["health"] for problem in problems_of(world, job) if problem["health"]), key=STATES.index, default="ok")


# --- the views ---

def views_agree(stage, states):
    """`states` maps the name of each job to its health."""
    problems = {name: state for name, state in states.items() if state not in FINE}
    warned = {warning["job_name"]: "ended" if warning.get("ended") else "cannot_start" for warning in early_warnings(stage)}
    listed = {name: warned.get(name, state) if state == "ok" else state for name, state in states.items()}
    for view, (read, only_problems) in VIEWS.items():
        expected = problems if only_problems else listed if read is in_ctl_list else states
        shown = {name: state for name, state in read(stage, states).items() if name not in stage.own_jobs}
        if shown != expected:
            yield f"{view} shows {shown}, but should show {expected}"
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
    return {item["job_name"]: " and ".join({item["kind"], item["health"]["state"]}) for item in in_need(stage.node)}


def series(stage, name):
    lines = re.findall(rf"^{name}{{(.*)}} (\S+)$", stage.node.get("/metrics").body.decode(), re.M)
    return [(dict(re.findall(r'(\w+)="([^"]*)"', labels)), float(value)) for labels, value in lines]


def in_metrics(stage, _):
    return {labels["job"]: labels["health"] for labels, value in series(stage, "chronos_job_health") if value}


def counts_in_metrics(stage):
    return {labels["health"]: int(value) for labels, value in series(stage, "chronos_jobs_by_health")}


def in_ctl_list(stage, states):
    """The list has the shown state, which may say more about a job whose health is ok."""
    refined = {"late", "at_risk", "slow", "warning", "skipping", "running", "waiting", "unusual", "cancelled", "no_runs", "parent_disabled"}
    head, *rows = stage.ctl("job", "list").stdout.splitlines()
    shown = {row.split()[0]: row[head.index("HEALTH"):].split()[0] for row in rows if row.strip() and "HEALTH" in head}
    return {name: "ok" if state in refined and states.get(name) == "ok" else state for name, state in shown.items()}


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
    "the jobs that need attention": (in_attention, True),
    "chronos_job_health": (in_metrics, False),
    "chronosctl job list": (in_ctl_list, False),
    "chronosctl problem list": (in_ctl_problems, True),
}
