"""The sequences about a pipeline that fans out and gathers. All laws judge them; features.py has the checks of the two fields."""
from support.laws.commands import HOSTS
from support.laws.operations import OPERATIONS, draw_step, operation, unless_refused
from support.laws.pipeline_operations import region

ITEMS = ["north", "south", "west"]
SHAPE = {"a": {"schedule": "0,30 * * * *"},
         "b": {"depends_on": {"a": "success"}, "params": region("elsewhere"), "each": ITEMS},
         "c": {"depends_on": {"b": "success"}},
         "d": {"depends_on": {"c": "success"}, "gather": True},
         "e": {"depends_on": {"d": "success"}}}
CHANCES = {"placement": (0.25, {"hosts": [HOSTS[0]]}), "retry_policy": (0.2, {"max_attempts": 2, "initial_interval": "100ms"}),
           "notify": (0.5, ["pager"]), "locks": (0.2, ["database"]), "guarded": (0.15, True), "every_run_counts": (0.15, True)}
CHANGE_THE_SHAPE = {"create", "edit", "apply", "delete", "team"}  # the server would refuse many of these
STEPS = 20


def keeps_shape(step):
    parts = [step[name] for name in ("start", "then") if step.get(name)]
    return step["do"] not in CHANGE_THE_SHAPE and not OPERATIONS[step["do"]].is_on_hosts and all(map(keeps_shape, parts))


@operation(0)
def shared_team(world, exists):
    """All jobs of the pipeline must have one team. Its limit is below the length of the list, so an item waits for the others."""
    if exists:
        world.api("PUT", "/teams/ops", {"tags": {"team": "ops"}, "max_jobs": 10, "max_running": 2})
    else:
        unless_refused((404,), world, "DELETE", "/teams/ops")


def draw_change(random):
    """An edit or a team, also while the items are open."""
    name = random.choice(list(CHANCES))
    edit = {"do": random.choice(("edit", "apply")), "job": random.choice("bbccd"), "name": name, "value": random.choice((CHANCES[name][1], CHANCES[name][1], None))}
    step = random.choice((edit, edit, edit, {"do": "shared_team", "exists": random.random() < 0.7}))
    return random.choice((step, {"do": "meanwhile", "job": random.choice("bc"), "start": {"do": "trigger", "job": "a"}, "then": step}))


def draw_items(random, has_changes):
    steps = []
    for key, fields in SHAPE.items():
        options = {name: value for name, (chance, value) in CHANCES.items() if random.random() < chance}
        steps.append({"do": "create", "key": key, "fields": {"tags": {"team": "ops"}, **options, **fields}})

    steps.append({"do": "tick"})
    while len(steps) < len(SHAPE) + STEPS:
        steps += filter(keeps_shape, [draw_step(random, [*SHAPE, "b", "c"])])
        if has_changes and random.random() < 0.3:
            steps.append(draw_change(random))
    return steps + [{"do": "calm"}]
