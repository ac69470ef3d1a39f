"""Stories that end with a repair. Retention keeps few runs, a step gets an input from its parent, and a person types the advice of each problem."""
from support.work_law import calls, operations
from support.work_law.law import ABOUT_WORK
from support.work_law.ledger import Job
from support.work_law.story import BEAT_S, OPERATE_AT_S

SEEDS = range(400_000, 500_000)
RETENTION = "storage: {executions_per_job: 2, executions_kept: 2}\n"
COUNTS = {"every_run_counts": True}
FAILS, SUCCEEDS, FAILS_LATE, SUCCEEDS_LATE = ("always", False), ("none", False), ("always", True), ("none", True)
# The first seeds have fixed stories, which chance seldom tells: the first job, its step, and what happens at each due time.
SCRIPTS = (
    ({}, COUNTS, [FAILS] * 5 + [SUCCEEDS] * 3),
    (COUNTS, COUNTS, [FAILS, operations.trigger]),
    ({"concurrency": "allow"}, None, [FAILS_LATE, FAILS]),
    (COUNTS, None, [SUCCEEDS_LATE, SUCCEEDS]),
    ({}, COUNTS, [SUCCEEDS_LATE, SUCCEEDS]),
    ({"concurrency": "replace"}, COUNTS, [SUCCEEDS_LATE, SUCCEEDS]),
)


def pass_input(story):
    placement = story.first.fields.get("placement") or {}
    if story.kind == "a step" and placement != "all" and not placement.get("all"):
        story.first.fields["outputs"] = ["made"]
        story.jobs["step"].fields["env"] = {"INPUT": "${output:first.made}"}
        story.keeps_names = True


def follow_script(story, first, step, beats):
    story.first = Job("first", {**first, "schedule": f"*/{BEAT_S} * * * * *"})
    story.jobs = {"first": story.first, **({"step": Job("step", dict(step), parent=story.first)} if step else {})}
    story.kind = "a step" if step else "a node"
    pass_input(story)
    story.start()
    story.check()
    for beat in beats:
        story.journal.plan("first", *(SUCCEEDS if callable(beat) else beat))
        if callable(beat):
            story.note(beat(story))
        story.wait_until(OPERATE_AT_S)
        story.check()
    story.journal.plan("first", *SUCCEEDS)


def type_advice(story, problem):
    _, verb, target, *flags = problem["command"].split()
    assert verb == "retry", f"the advice is no retry: {problem['subject']}: {problem.get('retry_refusal')}"
    failed = story.api("GET", f"/jobs/{story.first.id}/calls?status=failed")["calls"] if problem["kind"] == "calls" else ()
    calls.note_repeat(story, failed)
    answer = story.api("POST", f"/problems/{target}/retry", {flag[2:].replace("-", "_"): True for flag in flags}, may_refuse=(409,))
    assert answer, f"the advice is refused: {problem['command']}"
    story.note(f"{problem['command']}: {answer['plan']}")
    story.ledger.retries.append(story.now)
    operations.widen_trigger(story, problem)


def play(story):
    story.settings = RETENTION
    number = story.seed - SEEDS.start
    if number < len(SCRIPTS):
        follow_script(story, *SCRIPTS[number])
    else:
        pass_input(story)
        operations.disturb(story)
        operations.mend(story)
        operations.settle(story)
    while problem := next((one for one in story.problems if one["kind"] in ABOUT_WORK), None):
        type_advice(story, problem)
        story.wait(0.5)
        if story.violations() or story.in_progress:  # otherwise no later due time may cover what the advice has left
            operations.settle(story)
        assert problem["id"] not in [one["id"] for one in story.problems], f"the advice leaves its problem: {problem['subject']}"
