"""Makes sequences of steps from a seed, checks the laws after each step, and shrinks a sequence that fails."""
import collections
import json
import random
import time
import traceback
from dataclasses import dataclass

from support.harness import wait_for

from support.laws import host_operations  # noqa: F401 (it registers operations)
from support.laws.alerts import NOTIFIERS, check_alerts
from support.laws.detached import check_detached
from support.laws.explain import check_explain
from support.laws.features import check_fields, draw_node, draw_on_all_hosts, draw_options, draw_wait, make_autonomous
from support.laws.files import check_apply, check_export
from support.laws.health import check_health
from support.laws.hosts import CHANGING_HOST
from support.laws.items import draw_items
from support.laws.joins import check_joins
from support.laws.machines import check_machines
from support.laws.operations import KEYS, draw_job, draw_step, perform
from support.laws.pictures import check_rename
from support.laws.pipeline_operations import draw_pipeline, region
from support.laws.pipelines import check_pipeline
from support.laws.records import check_records
from support.laws.sandbox import check_sandbox
from support.laws.world import AFTER, BUSINESS_DAY, MOVED, Violation

# In the order of checking: the last two send changes.
LAWS = {10: check_detached, 9: check_pipeline, 5: check_rename, 4: check_joins, 8: check_fields, 1: check_health, 3: check_explain, 2: check_alerts,
        11: check_records, 12: check_machines, 13: check_sandbox, 7: check_export, 6: check_apply}
EVENTUAL = {1, 2, 10, 11}  # metrics, messages and the output of hosts follow a moment after the runs, and a node needs time to attach
STEPS = 24
AFTER_FROM_SEED = 100
AGREEMENTS_FROM_SEED = 200
FIRST_HOMES_FROM_SEED = 300
ITEMS_FROM_SEED = 400
MOVES_FROM_SEED = 500
BUSINESS_DAYS_FROM_SEED = 600
ITEM_CHANGES_FROM_SEED = 500
SHRINKING_PATIENCE_S = 4  # only for guesses: what is reported has failed with the whole deadline

performed = collections.Counter()


@dataclass
class Failure:
    law: int  # 0: a request or a node failed
    text: str
    steps: list  # up to the one that failed
    state: str

    def __str__(self):
        steps = ",\n ".join(map(json.dumps, self.steps))
        return f"{self.text}\n\nafter these steps:\n[{steps}]\n\n{self.state}"


def draw_sequence(seed):
    """The options have random numbers of their own, so that a kept seed keeps its steps when an option is added."""
    steps, numbers = draw_steps(seed), random.Random(f"options {seed}")
    steps = [{**step, "do": "trigger_while_drained"} if step["do"] == "trigger" and seed % 6 in (0, 5) else step for step in steps]
    steps = [{**step, "fields": step["fields"] | draw_options(numbers)} if step["do"] == "create" else step for step in steps]
    if seed >= AGREEMENTS_FROM_SEED:
        steps.insert(-STEPS // 2, {"do": "allow_sandbox", "job": KEYS[0]})
    numbers = random.Random(f"nodes {seed}")
    steps = [{**step, "fields": draw_node(numbers, step["fields"]) | step["fields"]} if step["do"] == "create" else step for step in steps]
    if seed >= FIRST_HOMES_FROM_SEED:
        numbers = random.Random(f"homes {seed}")
        steps = [{**step, "on": numbers.choice((None, "chronos-1", "chronos-2", "chronos-3"))} if step["do"] == "create" else step for step in steps]
    if seed >= MOVES_FROM_SEED:
        numbers = random.Random(f"moves {seed}")
        steps = [with_moves(numbers, step, seed >= BUSINESS_DAYS_FROM_SEED) for step in steps]
    numbers = random.Random(f"waits {seed}")
    return [{**step, "fields": draw_wait(numbers, step["fields"]) | step["fields"]} if step["do"] == "create" else step for step in steps]


def with_moves(numbers, step, has_business_days):
    """Gives most hourly jobs a schedule whose times move to the same hours."""
    moved = [schedule for schedule in MOVED if has_business_days or schedule != BUSINESS_DAY]
    schedule = numbers.choice((*moved, *moved, "0 * * * *"))
    if step["do"] == "create" and step["fields"].get("schedule") == "0 * * * *":
        return {**step, "fields": {**step["fields"], "schedule": schedule}}
    return {**step, "value": schedule} if step.get("value") == "0 * * * *" else step


def draw_steps(seed):
    numbers = random.Random(seed)
    keys = list(KEYS[:numbers.randint(3, len(KEYS))])
    steps = [{"do": "add_notifier", "name": name} for name in NOTIFIERS if numbers.random() < 0.85]
    if seed >= ITEMS_FROM_SEED and seed % 12 == 10:
        return steps + draw_items(numbers, seed >= ITEM_CHANGES_FROM_SEED)
    if seed % 3 == 1:
        return steps + draw_pipeline(numbers)
    jobs = {key: draw_job(numbers, key) for key in keys}
    favourite = numbers.choice(keys)  # faults hide in several steps that concern one job
    is_about_hosts = seed % 3 == 0
    if is_about_hosts:
        jobs[favourite]["fields"] |= draw_on_all_hosts(numbers)
    if seed % 6 == 2:
        jobs[favourite]["fields"] = make_autonomous(numbers, jobs[favourite]["fields"])
    if seed >= AFTER_FROM_SEED and seed % 6 in (3, 5):
        jobs[favourite]["fields"]["schedule"] = AFTER
    for key in keys[seed % 2::2]:
        jobs[key]["fields"] |= {} if "ping" in jobs[key]["fields"] else {"params": region(key, is_distinct=key != favourite)}
    steps += [{"do": "create", **job} for job in jobs.values()]
    steps += [{"do": "fail", "job": favourite, "fault": CHANGING_HOST if is_about_hosts else "always"}] * (numbers.random() < 0.6)
    steps += [draw_step(numbers, keys + [favourite] * len(keys), only_on_hosts=is_about_hosts and numbers.random() < 0.4) for _ in range(STEPS)]
    return steps + [{"do": "calm"}]


def check(world, law):
    problems = []

    def holds():
        problems[:] = LAWS[law](world)
        return not problems or law not in EVENTUAL
    try:
        wait_for(holds, f"law {law}", world.patience_s)
    except AssertionError:
        if not problems:
            raise
    if problems:
        raise Violation(law, "\n".join(problems))


def play(new_world, steps, laws, patience_s=None):
    """Applies the steps to a new cluster. Returns a Failure or None."""
    world = new_world()
    try:
        world.start().patience_s = patience_s
        for count, step in enumerate(steps, 1):
            try:
                play_step(world, step, laws)
                if count == len(steps) and 10 in laws:
                    world.finish_companion()
            except Exception as error:  # also a missing member of an answer
                law = getattr(error, "law", 0)
                ended = "".join(f"\n{node.name} is down:\n{node.log()[-2000:]}" for node in world.cluster.nodes if node not in world.cluster.running())
                return Failure(law, str(error) if law else traceback.format_exc(), steps[:count], world.describe() + ended)
        return None
    finally:
        world.close()


def play_step(world, step, laws):
    world.begin_step()
    if perform(world, step):
        performed[step["do"]] += 1
        world.settle()
        for law in LAWS:
            if law in laws:
                check(world, law)


def without_fields(step, keeps):
    return {**step, "fields": {name: value for name, value in step["fields"].items() if keeps(name)}} if "fields" in step else step


def guesses(best):
    """Yields simpler sequences, the boldest first. `best()` gives the shortest failure so far."""
    setup = [step for step in best().steps[:-1] if step["do"] in ("add_notifier", "pipeline", "create")]
    yield from (setup + [step for step in best().steps[-count:] if step not in setup] for count in (2, 4))
    yield [without_fields(step, lambda name: name in ("schedule", "depends_on", "params") or name in best().text) for step in best().steps]
    for size in (8, 4, 2, 1):
        for end in range(len(best().steps) - 1, size - 1, -size):
            if end < len(steps := best().steps):
                yield steps[:end - size] + steps[end:]
    for index, step in enumerate(best().steps):
        for name in step.keys() & {"faults", "refused", "at"}:
            yield [{**one, name: None} if at == index else one for at, one in enumerate(best().steps)]
        for name in step.get("fields", ()):
            yield [without_fields(one, name.__ne__) if at == index else one for at, one in enumerate(best().steps)]
        for part in filter(None, map(step.get, ("start", "then"))):
            yield [part if at == index else one for at, one in enumerate(best().steps)]


def shrink(new_world, failure, laws, budget_s):
    """The shortest sequence found in this time that breaks the same law."""
    end, best, tried = time.monotonic() + budget_s, failure, [failure.steps]
    laws = laws & {failure.law} or laws
    while time.monotonic() < end:
        count = len(tried)
        for steps in guesses(lambda: best):
            if steps not in tried and time.monotonic() < end:
                tried.append(steps)
                if (found := play(new_world, steps, laws, SHRINKING_PATIENCE_S)) and found.law == failure.law:
                    best = found
        if len(tried) == count:
            break
    confirmed = best is not failure and play(new_world, best.steps, laws)
    return confirmed if confirmed and confirmed.law == failure.law else failure
