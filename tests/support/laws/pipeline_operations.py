"""The jobs and operations of the sequences about a pipeline. Law 9 knows the exact result of each, so only these may start runs."""
import copy

from support.harness import rfc3339

from support.laws.commands import HOSTS
from support.laws.flow import CALLED, FIRST, NOTHING_TO_DO, Call, Pass, Pipeline, Round, begins_without_output, follow, is_met, steps_of
from support.laws.operations import KEYS, OPERATIONS, NothingToDo, edit, operation, perform, tick
from support.laws.pipelines import runs_of_call
from support.laws.stage import Refused

SHARED = {"rename": 3, "export_and_import": 1, "failover": 0.5, "restart": 0.5, "restore": 0.7}  # other operations, with their weights
MEANWHILE = {"rename": 2, "failover": 2, "restart": 1, "cancel_round": 4, "overtake": 3, "change_default": 1}
STEPS = 16
HOOK = {"key": "/key", "params": {"region": "/region"}, "in_order": True}


def region(default, is_distinct=True):
    return {"region": {"default": default, **({} if is_distinct else {"distinct": False})}}


def draw_pipeline_job(random, key, earlier):
    """`env` lists the jobs whose outputs it uses."""
    parents = random.sample(earlier, min(len(earlier), random.choice((1, 1, 2))))
    conditions = ["success"] * 6 + ["any"] * 2 + ["failed"] * 2 * (len(earlier) > 2)  # further up, `failed` would leave most steps out
    chances = {"params": (0.3, region(key)), "outputs": (0.8, ["made"]), "env": (0.9, [one for one in earlier if random.random() < 0.7]),
               "skip_exit_codes": (0.4, [NOTHING_TO_DO]), "approval": (0.25, True), "placement": (0.25, {"hosts": [HOSTS[0]]}),
               "retry_policy": (0.2, {"max_attempts": 2, "initial_interval": "100ms"}), "notify": (0.5, ["pager"]), "tags": (0.8, {"team": "ops"}),
               "guarded": (0.3, True)}
    fields = {name: value for name, (chance, value) in chances.items() if random.random() < chance}
    fields |= {"concurrency": "allow", "depends_on": {parent: random.choice(conditions) for parent in sorted(parents)}}
    if not earlier:
        fields |= {"params": region(key), **({"schedule": "0,30 * * * *"} if key == FIRST else {"approval": None, "hook": HOOK})}
    return {"do": "create", "key": key, "fields": {name: value for name, value in fields.items() if value}}


def draw_pipeline(random):
    keys = list(KEYS[:random.randint(4, len(KEYS) - 1)])
    steps = [{"do": "pipeline"}, *(draw_pipeline_job(random, key, keys[:keys.index(key)]) for key in keys), draw_pipeline_job(random, CALLED, [])]
    weights = {**SHARED, "begin_round": 5, "resume_round": 9, "change_default": 1, "add_calls": 3, "repeat_calls": 1, "share_one_run": 1.5}
    names = ["begin_round", *random.choices(list(weights), weights.values(), k=STEPS)]
    return steps + [{"do": name, **OPERATIONS[name].draw(random, keys)} for name in names] + [{"do": "begin_round", "by": "schedule"}]


@operation(0)
def pipeline(world):
    world.pipeline = Pipeline()


def need_pipeline(world):
    """Shrinking can take it apart."""
    if not world.pipeline or FIRST not in world.jobs or world.jobs.keys() - {CALLED} != set(steps_of(world)) or "params" not in world.jobs[FIRST].fields:
        raise NothingToDo


@operation(0)
def change_default(world):
    need_pipeline(world)
    edit(world, world.jobs[FIRST], "params", region(f"default-{world.step}"))


# --- rounds ---

def draw_way(random, keys):
    """What happens on the way through a round: the faults of commands, a refusal, and what is done while the step `at` is open."""
    way = {"faults": {key: random.choice(("always", "always", "always", "nothing")) for key in keys if random.random() < 0.2}}
    if random.random() < 0.25:
        way["refused"] = random.choice(keys)
    if random.random() < 0.5:
        (name,) = random.choices(list(MEANWHILE), MEANWHILE.values())
        way |= {"at": random.choice(keys), "during": {"do": name, **(OPERATIONS[name].draw(random, keys) if name in OPERATIONS else {})}}
    return way


def set_faults(world, faults):
    for key, job in world.jobs.items():
        nothing = "guard" if "guarded" in job.fields else "nothing" if "skip_exit_codes" in job.fields else None
        world.commands.set_fault(key, nothing if faults.get(key) == "nothing" else faults.get(key))


def decide_all(world, but=lambda run: False):
    """Approves or refuses each run that waits, until no further one comes."""
    world.settle()
    while waiting := [run for run in world.runs.values() if run["reason"] == "approval" and not but(run)]:
        for run in waiting:
            if any((one.round.id, one.refused) == (run["round"], run["key"]) for one in world.pipeline.passes):
                world.api("POST", f"/executions/{run['id']}/refuse")
            else:
                world.pipeline.approvals[run["id"]] = len(world.commands.attempts())
                world.pipeline.shown_inputs[run["id"]] = world.get(f"/executions/{run['id']}")["approval"]["inputs"]
                world.api("POST", f"/executions/{run['id']}/approve")
        world.settle()


def nearest_to_run(world, one, key):
    """Not a job whose calls could become due, because its gate would hold them, too."""
    keys = [other for other in follow(world, copy.deepcopy(one), {}) if not waiting_calls(world, other)]
    return min(keys, key=lambda other: abs(ord(other) - ord(key)), default=None)


def go_through(world, one, start, faults=None, refused=None, at=None, during=None):
    """`start` begins the pass. The step `at` stays open for `during`: it waits for its approval, or else in its command."""
    set_faults(world, faults or {})
    at = at and nearest_to_run(world, one, at)
    one.refused = refused
    world.pipeline.passes.append(one)
    if at and "approval" not in world.jobs[at].fields:
        world.commands.hold(at)
    start()

    def is_kept_open(run):
        return (run["round"], run["key"]) == (one.round.id, at) and run["status"] in ("pending", "running")
    if at:
        decide_all(world, but=is_kept_open)
    if at and any(map(is_kept_open, world.runs.values())):
        world.disturbed_steps.add(world.step)
        disturb(world, one, at, during)
        decide_all(world, but=is_kept_open)
    world.commands.release()
    decide_all(world)


def disturb(world, one, at, step):
    if step["do"] == "cancel_round":
        one.cancelled_at = at
        world.api("POST", f"/rounds/{one.round.id}/cancel")
    elif step["do"] == "overtake":
        if at in world.commands.gates:
            world.commands.let_new_ones_pass(at)
        world.pipeline.passes.append(Pass(new_round(world, f"overtaking-{world.step}"), {FIRST}))
        trigger_round(world, world.pipeline.passes[-1].round)
    else:
        perform(world, step)


def new_round(world, value):
    world.pipeline.rounds.append(Round(world.jobs[FIRST].id, value))
    return world.pipeline.rounds[-1]


def trigger_round(world, new):
    new.id = world.api("POST", f"/jobs/{new.first_job}/trigger", {"params": {"region": new.region}})["id"]


def await_schedule(world, new):
    while not (runs := [run for run in world.runs.values() if run["step"] == world.step and run["trigger"] == "schedule"]):
        tick(world)
    new.id = runs[0]["id"]


@operation(0, draw=lambda random, keys: {"by": random.choice(("trigger", "schedule")), **draw_way(random, keys)})
def begin_round(world, by, **way):
    need_pipeline(world)
    fields = world.jobs[FIRST].fields
    is_due = by == "schedule" and "schedule" in fields
    new = new_round(world, fields["params"]["region"]["default"] if is_due else f"given-{world.step}")
    go_through(world, Pass(new, {FIRST}), lambda: (await_schedule if is_due else trigger_round)(world, new), **way)


def expect_refusal(request, cause):
    try:
        request()
    except Refused as refused:
        assert refused.answer.json.get("cause") == cause, refused
    else:
        raise AssertionError(f"the node accepted a request that it must refuse with {cause}")


def draw_resume(random, keys):
    return {"back": random.choice((1, 1, 2, 3)), "begin": random.sample(keys, random.choice((1, 1, 2))), "is_from": random.random() < 0.3,
            "mark": random.choice((None, None, None, "with output", "with output", "without output")), **draw_way(random, keys)}


@operation(0, draw=draw_resume)
def resume_round(world, back, begin, is_from, mark, **way):
    """Repeats the steps `begin` if `is_from`, or if none is broken. `mark` concerns the first broken step."""
    need_pipeline(world)
    rounds = [one for one in world.pipeline.rounds if one.first_job == world.jobs[FIRST].id]
    if not rounds:
        raise NothingToDo
    old = rounds[-min(back, len(rounds))]
    marks = {key: f"marked-{world.step}" if mark == "with output" and "outputs" in world.jobs[key].fields else None for key in sorted(old.broken())[:bool(mark)]}
    can_run = {key for key, result in old.results.items() if result and all(is_met(on, old.results[parent]) for parent, on in world.jobs[key].parents.items())}
    named = (can_run & set(begin)) - marks.keys() if is_from or not old.broken() else set()
    if not named and not old.broken():
        named = {FIRST}
    body = {"from": [world.jobs[key].name for key in sorted(named)],
            "mark_done": [{"job": world.jobs[key].name, "outputs": {"made": made} if made else {}} for key, made in marks.items()]}
    one = Pass(old, named or old.broken() - marks.keys(), marks)

    def resume():
        world.api("POST", f"/rounds/{old.id}/resume", {name: value for name, value in body.items() if value})

    if begins_without_output(world, one):
        expect_refusal(resume, "cannot_repeat")
    else:
        go_through(world, one, resume, **way)


# --- calls ---

def waiting_calls(world, key):
    return [call for call in world.pipeline.calls if call.job == world.jobs[key].id and not call.is_deleted and call.time > world.clock.now()]


def deliver_twice(world, job, name):
    """The laws expect one call."""
    for is_repeat in (False, True):
        url = world.get(f"/jobs/{job.id}")["hook_url"]
        answer = world.node.post(url[url.index("/hook/"):], {"key": name, "region": name}, headers={"webhook-id": name})
        assert (answer.status, "Idempotency-Replayed" in answer.headers) == (202, is_repeat), answer


def draw_calls(random, _):
    return {"key": random.choice((FIRST, CALLED)), "fails": random.random() < 0.4, "fates": random.choices(("now", "later", "deleted", "replaced"), k=4)}


@operation(0, draw=draw_calls)
def add_calls(world, key, fails, fates):
    """Those that are not due now are due at the next tick."""
    need_pipeline(world)
    job = world.jobs.get(key if "approval" not in world.jobs[FIRST].fields else CALLED)
    if not job or "params" not in job.fields:
        raise NothingToDo
    set_faults(world, {job.key: "always"} if fails else {})
    for number, fate in enumerate(fates):
        name, time = f"call-{world.step}-{number}", world.clock.now() - 1 if fate == "now" else world.next_due_time()
        for value in [f"{name}-replaced"] * (fate == "replaced") + [name]:
            if fate == "now" and "hook" in job.fields:
                deliver_twice(world, job, name)
            else:
                world.api("POST", f"/jobs/{job.id}/calls", {"key": name, "group": f"group-{number % 2}", "at": rfc3339(time), "params": {"region": value}})
            world.pipeline.calls.append(Call(job.id, job.key, name, value, time, is_deleted=fate == "deleted" or value != name))
        if fate == "deleted":
            world.api("DELETE", f"/jobs/{job.id}/calls/{name}")


@operation(0)
def share_one_run(world):
    """From now on the calls of CALLED wait for each other. The first ones come at once."""
    need_pipeline(world)
    world.api("PUT", f"/teams/{CALLED}", {"name_prefix": CALLED, "shares": {"open_runs": 1}})
    if world.pipeline.shared_since is None:
        world.pipeline.shared_since = len(world.commands.attempts())
    add_calls(world, CALLED, False, ("now", "later", "later", "later"))


@operation(0)
def repeat_calls(world):
    need_pipeline(world)
    attempts, jobs = world.commands.attempts(), {job.id for job in world.jobs.values()}
    failed = [call for call in world.pipeline.calls if call.job in jobs and runs_of_call(call, attempts)[-1:] == ["failed"]]
    if not failed:
        raise NothingToDo
    set_faults(world, {})
    for call in failed:
        call.repeats += 1
    for job in {call.job for call in failed}:
        world.api("POST", f"/jobs/{job}/calls/repeat", {})
