"""What users and machines do to the cluster. A step is a dict: "do" names the operation, and the rest are its arguments.

To add an operation, add a function with @operation here, in host_operations.py or in pipeline_operations.py.
Shrinking takes steps away, so a step can find that it has nothing to do."""
import copy
from dataclasses import dataclass
from typing import Callable

from support.harness import ENDED, instant, rfc3339, wait_for

from support.laws.alerts import NOTIFIERS
from support.laws.clock import HOUR_S, MINUTE_S
from support.laws.features import FEATURES, draw_fields
from support.laws.files import attempt, export
from support.laws.health import problems_of
from support.laws.hosts import CHANGING_HOST
from support.laws.pictures import picture
from support.laws.results import has_attempts
from support.laws.stage import MISFIRE_S, Refused
from support.laws.world import DUE_MINUTES, Job, Violation

KEYS = "abcdef"  # a job depends only on jobs with earlier keys


class NothingToDo(Exception):
    pass


@dataclass
class Operation:
    apply: Callable
    draw: Callable  # (random numbers, keys of the jobs) -> arguments
    weight: float
    weight_meanwhile: float  # while a run is going
    is_on_hosts: bool


OPERATIONS = {}


def operation(weight, meanwhile=0, draw=lambda random, keys: {}, on_hosts=False):
    def register(apply):
        OPERATIONS[apply.__name__] = Operation(apply, draw, weight, meanwhile, on_hosts)
        return apply
    return register


def draw_step(random, keys, is_meanwhile=False, only_on_hosts=False):
    weights = {name: one.weight_meanwhile if is_meanwhile else one.weight for name, one in OPERATIONS.items() if one.is_on_hosts or not only_on_hosts}
    (name,) = random.choices(list(weights), weights.values())
    return {"do": name, **OPERATIONS[name].draw(random, keys)}


def perform(world, step):
    """Returns whether the step did something. In place of a job that does not exist, it takes the one with the nearest key."""
    arguments = {name: copy.deepcopy(value) for name, value in step.items() if name != "do"}
    if "job" in arguments and not world.jobs:
        return False
    if "job" in arguments:
        arguments["job"] = world.jobs[min(sorted(world.jobs), key=lambda key: abs(ord(key) - ord(step["job"])))]
    try:
        OPERATIONS[step["do"]].apply(world, **arguments)
    except NothingToDo:
        return False
    return True


def a_job(**choices):
    return lambda random, keys: {"job": random.choice(keys), **{name: random.choice(values) for name, values in choices.items()}}


def one_of(**choices):
    return lambda random, keys: {name: random.choice(values) for name, values in choices.items()}


def unless_refused(statuses, world, *request):
    try:
        return world.api(*request)
    except Refused as refused:
        if refused.answer.status not in statuses:
            raise
        raise NothingToDo from refused


def must(law, problems):
    for text in problems:
        raise Violation(law, text)


# --- jobs ---

def excuses(response):
    """A law spares each field that these warnings name. Advice excuses nothing, although it has words such as "only"."""
    advice = {index for index, detail in enumerate(response.get("warning_details", [])) if detail.get("advice")}
    return str([text for index, text in enumerate(response.get("warnings", [])) if index not in advice])


def draw_job(random, key):
    return {"key": key, "fields": draw_fields(random, list(KEYS[:KEYS.index(key)]))}


@operation(1, draw=lambda random, keys: draw_job(random, random.choice(KEYS)))
def create(world, key, fields, on=None):
    """Leaves out the fields that the server refuses, as a user would. The user works on the machine of the node `on`."""
    if key in world.jobs:
        raise NothingToDo
    job = Job(key, key, fields, changed_step=world.step, first_home=on if on in world.machines else None)
    refused_documents = []
    while not job.id:
        document = world.document(job)
        try:
            job.shown = world.api("POST", "/jobs", document, machine=world.machines.get(on))
            job.id, job.warnings = job.shown["id"], excuses(job.shown)
        except Refused as refused:
            named = {error["field"].split("/")[1] for error in refused.answer.json.get("errors", ()) if error["field"]}
            if document in refused_documents:  # World.document adds some fields again
                raise
            refused_documents.append(document)
            if "on_excluded" in named:  # the schedule needs it, so the other field of the message has to go
                named.add("every_run_counts")
            job.fields = {name: value for name, value in job.fields.items() if name not in named}
    world.jobs[key] = job


def draw_edit(random, keys):
    key, name = random.choice(keys), random.choice([*(name for name, one in FEATURES.items() if one.chance), "depends_on", "depends_on", "schedule"])
    return {"job": key, "name": name, "value": FEATURES[name].draw(random, list(KEYS[:KEYS.index(key)])) if random.random() < 0.7 else None}


def change(world, job, name, fields):
    """Notes a change that the server will accept; the caller sends it."""
    changed = Job(job.key, name, fields, is_disabled=job.is_disabled)
    if ("ping" in fields) != ("ping" in job.fields) and world.is_disturbed:
        raise NothingToDo  # the test can't tell who does the work of the open run
    by_team = (403,) if "autonomous" in changed.fields.keys() - job.fields.keys() else ()  # a team with max_running has no autonomous jobs
    answer = unless_refused((422, *by_team), world, "PUT", f"/jobs/{job.id}?dry_run=true", world.document(changed))
    if (name, changed.fields) == (job.name, job.fields):
        raise NothingToDo
    job.earlier.append((job.shown["version"], job.name, job.fields))
    job.name, job.fields, job.warnings, job.changed_step = name, changed.fields, excuses(answer), world.step


@operation(3, 3, draw_edit)
def edit(world, job, name, value):
    change(world, job, job.name, {**job.fields, name: value})
    world.api("PUT", f"/jobs/{job.name}?upsert=true" if world.step % 2 else f"/jobs/{job.id}", world.document(job))


@operation(2, 1, draw_edit)
def apply(world, job, name, value):
    change(world, job, job.name, {**job.fields, name: value})
    source = ("--source", "laws", "--revision", world.step) if world.step % 2 else ()  # later edits are drift, and renames move it
    must(6, attempt(world, "job", "apply", "-f", world.write_file(), *source))
    if source:
        must(6, [f"after apply, there is drift: {drift}" for drift in world.get("/drift")["drift"] if drift["kind"] == "job"])


@operation(1.5, 1, a_job())
def rollback(world, job):
    if not job.earlier:
        raise NothingToDo
    version, name, fields = job.earlier[-1]
    unless_refused((409, 422), world, "POST", f"/jobs/{job.id}/rollback/{version}?dry_run=true")
    change(world, job, name, {**fields, "depends_on": job.parents})  # a rollback keeps the parents
    world.api("POST", f"/jobs/{job.id}/rollback/{version}")


@operation(3, 2, a_job())
def rename(world, job):
    before = picture(world)
    previous, job.name = job.name, f"{job.key}-{world.step}"
    if world.step % 2 and world.get(f"/jobs/{job.id}")["enabled"]:  # a changed document would enable a job that has stopped by itself
        plan = world.api("POST", "/plans:apply", {"jobs": [{**world.document(job), "previous_name": previous}]})
        must(6, [f"previous_name makes {plan}"] if [(one["action"], one["id"]) for one in plan["changes"]] != [("update", job.id)] else [])
    else:
        world.api("PATCH", f"/jobs/{job.id}", {"name": job.name})
    world.settle()
    if not world.is_disturbed:  # a run that is going can become slow at any moment
        world.memory["rename"] = job.key, before, picture(world)


@operation(1.5, 3, a_job())
def disable(world, job):
    world.api("POST", f"/jobs/{job.id}/disable")
    job.is_disabled = True


@operation(1.5)
def enable(world):
    """All jobs that a person has disabled, or their failures."""
    for job in world.jobs.values():
        if job.is_disabled or job.shown.get("disabled_reason") == "failures":
            job.is_disabled, job.changed_step = False, world.step
            world.api("POST", f"/jobs/{job.id}/enable")


@operation(1.5, 2, a_job())
def pause(world, job):
    if job.is_paused:
        raise NothingToDo
    request = (f"/jobs/{job.id}/pause", {}) if world.step % 2 else ("/pauses", {"jobs": [job.name]})
    world.pauses[job.id], job.is_paused = world.api("POST", *request)["id"], True


@operation(1.5)
def resume(world):
    for job in world.jobs.values():
        if job.is_paused:
            job.is_paused = False
            pause_id = world.pauses.pop(job.id)
            if world.step % 2 and world.get(f"/jobs/{job.id}")["enabled"]:
                world.api("POST", f"/jobs/{job.id}/resume")
            else:
                world.api("DELETE", f"/pauses/{pause_id}")


@operation(1.5, 2, a_job())
def delete(world, job):
    if any(job.key in other.parents for other in world.jobs.values()):
        raise NothingToDo
    world.api("DELETE", f"/jobs/{job.id}?cancel=true")
    del world.jobs[job.key]


@operation(0.7)
def export_and_import(world):
    """Deletes all jobs in between."""
    path = world.folder / "backup.yaml"
    must(7, export(world, path))
    for key in sorted(world.jobs, reverse=True):
        world.api("DELETE", f"/jobs/{world.jobs[key].id}")
    must(7, attempt(world, "job", "import", "-f", path))
    for call in world.pipeline.calls if world.pipeline else ():
        call.is_deleted |= call.time > world.clock.now()
    for job in world.jobs.values():
        job.id, job.is_paused, job.earlier, job.changed_step = world.get(f"/jobs/{job.name}")["id"], False, [], world.step
        job.is_disabled = not job.shown["enabled"]  # an export does not say why
        if job.fields.get("failover_after") != "never":  # only then does the export name the home
            job.first_home = None


# --- runs ---

@operation(6, draw=a_job(fault=("always", "always", "always", "attempt-1", "chronos-2", CHANGING_HOST)))
def fail(world, job, fault):
    """The command fails from now on. Time passes until the job has a run, at most an hour."""
    world.commands.set_fault(job.key, fault)
    for _ in DUE_MINUTES:
        tick(world)
        if world.fresh(job.key):
            break


@operation(5, draw=one_of(then=(None, {"do": "hour"}, {"do": "tick"})))
def mend(world, then=None):
    for key in list(world.commands.faults):
        world.commands.set_fault(key, None)
    if then:
        perform(world, then)


@operation(5, 2)
def tick(world):
    """The clock goes to the next time at which jobs can be due."""
    time = world.next_due_time()
    world.note_tick(time)
    world.clock.move_to(time)
    world.settle()


@operation(0)  # only for the world, because real nodes lose their leases when minutes pass at once
def clock_steps_back(world, seconds):
    """The last due time comes again. Up to five minutes, that excuses no second run."""
    world.clock.set(world.clock.now() - seconds)
    world.clock.step(seconds)
    world.settle()


@operation(2)
def hour(world):
    for _ in DUE_MINUTES:
        tick(world)


@operation(0.3)
def calm(world):
    """Ends each disturbance, and lets two hours pass."""
    for undo in ("mend", "enable", "resume"):
        perform(world, {"do": undo})
    world.settle()  # the next operation can move the clock, and a tick must know which jobs are enabled
    perform(world, {"do": "receivers_work"})
    world.settle()
    while world.next_due_time() % HOUR_S:
        tick(world)
    hour(world)
    hour(world)
    world.calm_hour = world.ticks[-len(DUE_MINUTES):]


@operation(5, 3, a_job())
def trigger(world, job):
    if "ping" in job.fields:
        raise NothingToDo
    if world.step % 4 == 0:  # with free space, the flag must break no law
        try:
            world.api("POST", f"/jobs/{job.id}/trigger", {"on_full_disk": True})
            return
        except Refused as refusal:
            if refusal.answer.status != 409:  # another run is in the way
                raise
    world.api("POST", f"/jobs/{job.id}/trigger")


@operation(1.5)
def nothing_to_do(world):
    """The guards of the `guarded` jobs stop their commands. Law 9 has the jobs with dependents."""
    jobs = [job for job in world.jobs.values() if "guarded" in job.fields and not any(job.key in other.parents for other in world.jobs.values())]
    if not jobs:
        raise NothingToDo
    for job in jobs:
        fault = world.commands.faults.get(job.key)
        world.commands.set_fault(job.key, "guard")
        run = world.api("POST", f"/jobs/{job.id}/trigger")["id"]
        world.settle()
        world.commands.set_fault(job.key, fault)
        if has_attempts(world.runs[run]) and world.runs[run]["status"] != "success":
            raise Violation(8, f"guarded of {job.name} has no effect: {run} is {world.runs[run]['status']}")


@operation(0, 4)
def cancel(world):
    """The runs that wait at a gate."""
    for execution in world.commands.waiting():
        if world.get(f"/executions/{execution}")["status"] not in ENDED:
            world.api("POST", f"/executions/{execution}/cancel")


@operation(3, 1, a_job(back=(1, 1, 1, 2, 3)))
def replay(world, job, back):
    runs = sorted((run for run in world.history(job.key) if has_attempts(run)), key=lambda run: run["time"])
    if len(runs) < back or "ping" in job.fields:
        raise NothingToDo
    repetition = unless_refused((409, 422), world, "POST", f"/executions/{runs[-back]['id']}/replay")
    world.replays[repetition["id"]] = runs[-back], copy.deepcopy(job)


@operation(2.5, 1, a_job(hours_ago=(0, 24)))
def backfill(world, job, hours_ago):
    end = world.clock.now() - hours_ago * HOUR_S - 1
    unless_refused((409, 422), world, "POST", f"/jobs/{job.id}/backfill", {"from": rfc3339(end - 2 * HOUR_S), "to": rfc3339(end)})


def draw_meanwhile(random, keys):
    key = random.choice(keys)
    then = draw_step(random, random.choice((keys, [key])), is_meanwhile=True, only_on_hosts=random.random() < 0.1)
    return {"job": key, "start": random.choice(({"do": "tick"}, {"do": "trigger", "job": keys[0]}, {"do": "trigger", "job": key})), "then": then}


@operation(9, draw=draw_meanwhile)
def meanwhile(world, job, start, then):
    """Does `then` while the runs of the job that `start` has caused are going."""
    world.disturbed_steps.add(world.step)
    world.commands.hold(job.key)
    for step in (start, then):
        perform(world, step)
        world.settle()
    world.commands.release()


@operation(2, 0.5, a_job())
def dismiss(world, job):
    """The worst problem of the job. A dismissal resets the count of `disable_on_failure`."""
    problems = [problem for problem in problems_of(world, job) if problem["kind"] in ("work", "times")]
    if not problems:
        raise NothingToDo
    world.api("POST", f"/problems/{problems[0]['id']}/dismiss", {"comment": "not needed"})
    job.changed_step = world.step
    must(1, (f"{one['subject']} stays in the list" for one in problems_of(world, job) if one["id"] == problems[0]["id"]))


# --- notifiers ---

@operation(1, draw=one_of(name=list(NOTIFIERS)))
def add_notifier(world, name):
    if name in world.notifiers:
        raise NothingToDo
    world.notifiers[name] = world.inbox.notifier(name, **NOTIFIERS[name])
    world.api("PUT", f"/notifiers/{name}", world.notifiers[name])


@operation(2, draw=one_of(name=list(NOTIFIERS)))
def receiver_fails(world, name):
    world.down.add(name)


@operation(2)
def receivers_work(world):
    if not world.down:
        raise NothingToDo
    world.down.clear()
    while due := wait_for(lambda: next_attempts(world), "the attempts of messages to end")[1:]:
        pass_until(world, min(due))
    if any(world.get(f"/notifiers/{name}")["health"]["state"] == "failing" for name in world.notifiers):
        pass_until(world, world.clock.now() + HOUR_S + 1)  # ALERT_RETRY_MS


def next_attempts(world):
    """None while a message is on its way. Otherwise True, followed by the times of the retries that wait."""
    runs = [run for name in world.notifiers for run in world.get(f"/notifiers/{name}/executions")["executions"] if run["status"] not in ENDED]
    due = [instant(run["next_attempt_at"]) for run in runs if run.get("next_attempt_at")]
    return [True, *due] if not runs or (due and min(due) > world.clock.now()) else None


def pass_until(world, time):
    """Stops at each due time on the way, and never just before one."""
    while world.next_due_time() <= time + 3 * MINUTE_S:
        tick(world)
    world.clock.move_to(time)
    world.pass_marker()


# --- nodes ---

@operation(1, 1.5, one_of(is_crash=(False, True)))
def failover(world, is_crash):
    world.fail_over(is_crash)


@operation(1, 1, a_job(exists=[True, True, False]))
def team(world, job, exists):
    """A team whose limits no job reaches changes nothing, also while runs wait or go on. `history_bytes` binds only in a full history."""
    if exists:
        running = {} if "autonomous" in job.fields else {"max_running": 100}  # such a team could not import the job
        world.api("PUT", f"/teams/{job.key}", {"name_prefix": job.key, "max_jobs": 10, "max_pauses": 100, "min_interval": "1s", **running,
                                               "shares": {"open_runs": 1000, "output_bytes": "10MiB", "history_bytes": 1}})
    else:
        unless_refused((404,), world, "DELETE", f"/teams/{job.key}")


@operation(0)  # draw_sequence puts it in the place of some triggers
def trigger_while_drained(world, job):
    """The leader is drained last and comes back first, so that it keeps its role."""
    if "ping" in job.fields:
        raise NothingToDo
    world.drained_steps.add(world.step)
    nodes = sorted(world.get("/cluster/nodes")["nodes"], key=lambda node: node["state"] == "Leader")
    for node in nodes:
        world.api("PATCH", f"/cluster/nodes/{node['id']}", {"drained": True})
    trigger(world, job)
    for node in reversed(nodes):
        world.api("PATCH", f"/cluster/nodes/{node['id']}", {"drained": False})


@operation(0.5, 0.7)
def restart(world):
    world.kill_all()
    world.start_all()


@operation(0.8)
def outage(world):
    """All nodes are down at a due time."""
    time = world.next_due_time()
    world.kill_all()
    world.note_tick(time, was_outage=True)
    world.clock.move_to(time + MISFIRE_S + MINUTE_S)
    world.start_all()


@operation(0.5, 0.7)
def restore(world):
    """From a snapshot of this moment: no cluster can know what a receiver was told after its snapshot."""
    if any(run["status"] not in ENDED and "autonomous" in world.jobs[run["key"]].shown for run in world.runs.values() if run["key"] in world.jobs):
        raise NothingToDo  # the run stays lost, but its late report counts for the job's health
    world.finish_companion()  # a restore ends all attempts
    world.restore(world.snapshot())
    for problem in world.api("GET", "/problems?limit=1000")["problems"]:
        if problem["kind"] == "restore":
            world.api("POST", f"/problems/{problem['id']}/dismiss", {"comment": "reviewed"})
    world.begin_companion()
