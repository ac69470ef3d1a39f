"""Law 9: each step runs once, with the values of its round, and only as it was approved. Each call runs once, not early, and within its share."""
from support.laws.commands import HOSTS
from support.laws.features import overlaps
from support.laws.flow import CALLED, follow

SHOWN = {"success": ("success",), "skips_rest": ("success",), "failed": ("failed",), "cancelled": ("cancelled", "skipped"), None: ("skipped", "not_planned")}


def check_pipeline(world):
    if not world.pipeline:
        return
    attempts = world.commands.attempts()
    fresh = [attempt for attempt in attempts[world.attempts_before:] if attempt.region not in {call.region for call in world.pipeline.calls}]
    for one in world.pipeline.passes:
        own = [attempt for attempt in fresh if world.runs[attempt.execution]["round"] == one.round.id]
        fresh = [attempt for attempt in fresh if attempt not in own]
        yield from (f"in the round {one.round.id}, {text}" for text in (*went_its_way(world, one, own), *is_shown(world, one.round)))
    yield from (f"nobody asked for {attempt.execution} of {attempt.key}" for attempt in fresh)
    yield from were_approved(world, attempts)
    yield from calls_ran(world, attempts)


def gets_region(world, job):
    """A job of the team gets it only if a job of the team declares it."""
    line = [job, *(world.jobs[key] for key in world.above(job))]
    return "tags" not in job.fields or any({"tags", "params"} <= one.fields.keys() for one in line)


def went_its_way(world, one, attempts):
    made = {attempt.key: attempt.execution for attempt in attempts}
    wanted = list(follow(world, one, made))
    if (ran := sorted(key for key, _ in {(attempt.key, attempt.execution) for attempt in attempts})) != wanted:
        yield f"the commands of {ran} ran, and not those of {wanted}"
    for attempt in attempts:
        job = world.jobs[attempt.key]
        inputs = ",".join(str(one.round.outputs.get(key)) for key in job.fields.get("env", ())) or None
        region = one.round.region if gets_region(world, job) else None
        if (attempt.region, attempt.inputs) != (region, inputs):
            yield f"{attempt.key} got {attempt.region} and {inputs and attempt.inputs}, and not {region} and {inputs}"
        if early := {other.key for other in attempts if other.key in world.above(job) and other.start > attempt.start}:
            yield f"{attempt.key} started before {sorted(early)}"


def is_shown(world, known):
    shown = world.get(f"/rounds/{known.id}")
    steps = {step["job_id"]: step for step in shown["steps"]}
    for key, result in known.results.items():
        step = steps.get(world.jobs[key].id, {"status": "not_planned"})
        if step["status"] not in SHOWN[result] or step.get("outputs", {}).get("made") != known.outputs.get(key):
            yield f"{key} has the result {result} and the output {known.outputs.get(key)}, but is shown as {step}"
    status = next((result for result in ("failed", "cancelled") if result in known.results.values()), "success")
    if (shown["status"], shown["params"]["region"]) != (status, known.region):
        yield f"the status is {shown['status']} with {shown['params']}, and not {status} with {known.region}"


def were_approved(world, attempts):
    for number, attempt in enumerate(attempts):
        if "approval" in world.jobs[attempt.key].fields and world.pipeline.approvals.get(attempt.execution, number + 1) > number:
            yield f"{attempt.execution} of {attempt.key} started without its approval"
        elif (inputs := world.pipeline.shown_inputs.get(attempt.execution)) is not None:
            yield from (f"{attempt.execution} of {attempt.key} {text}, but its approver saw {inputs}" for text in differences(attempt, inputs))


def differences(attempt, inputs):
    shown = {kind: [one.get("value") for one in inputs if one["kind"] == kind] for kind in ("param", "output", "placement")}
    if shown["param"] != [attempt.region] * bool(attempt.region):
        yield f"got the parameter {attempt.region}"
    if set(shown["output"]) != set(attempt.inputs.split(",") if attempt.inputs else ()):
        yield f"got the outputs {attempt.inputs}"
    places = [placement.get("hosts") or [placement["node"]] for placement in shown["placement"]]
    if (places or attempt.node in HOSTS) and places != [[attempt.node]]:
        yield f"ran on {attempt.node}"


def runs_of_call(call, attempts):
    """The result of each run."""
    return list({attempt.execution: attempt.result for attempt in attempts if (attempt.key, attempt.region) == (call.key, call.region)}.values())


def calls_ran(world, attempts):
    """No call is open during a fault, so none may run twice. The fault tests judge that case."""
    for call in world.pipeline.calls:
        wanted = 0 if call.is_deleted or call.time > world.clock.now() else 1 + call.repeats
        if (count := len(runs_of_call(call, attempts))) != wanted:
            yield f"{call} ran {count} times, and not {wanted}"
    if (since := world.pipeline.shared_since) is not None:
        for a, b in overlaps([attempt for attempt in attempts[since:] if attempt.key == CALLED]):
            yield f"{a.execution} and {b.execution} were open together, beyond the share of their team"
    for job in world.jobs.values():
        results = [runs_of_call(call, attempts)[-1:] for call in world.pipeline.calls if call.job == job.id and not call.is_deleted]
        counts = {"waiting": results.count([]), "running": 0, "failed": results.count(["failed"])}
        if job.shown.get("call_counts", dict.fromkeys(counts, 0)) != counts or (counts["failed"] and job.shown["health"]["state"] != "failing"):
            yield f"{job.name} has the calls {counts}, but shows {job.shown.get('call_counts')} and is {job.shown['health']['state']}"
