"""The rules of moves: work that has not started follows its job, `host replace` loses and doubles nothing, and nothing repeats a late success.

Only the seeds from FIRST_SEED on have these operations, so that the kept seeds keep their stories."""
from support.work_law.journal import Span

FIRST_SEED = 2_000_000
AWAY_AFTER_S = 3  # until then a link may have sent the work
ONE_HOST = ({"hosts": ["web-1"]}, {"hosts": ["web-2"]})


def move(story):
    """A job on one host goes to the other one."""
    jobs = [job for job in story.jobs.values() if job.fields.get("placement") in ONE_HOST]
    if not jobs:
        return None
    job = story.move_numbers.choice(jobs)
    old = "web-1" if story.is_now("moved", job.key) else "web-2"
    new = "web-2" if old == "web-1" else "web-1"
    story.api("PATCH", f"/jobs/{job.id}", {"placement": {"hosts": [new]}})
    (story.ledger.begin if new == "web-1" else story.ledger.end)("moved", job.key, story.now)
    return f"{job.key} to {new}"


def replace(story):
    """The same machine joins again, at once or after a due time."""
    names = [name for name in story.agents if not story.is_now("absent", name)]
    if not names:
        return None
    name = story.move_numbers.choice(names)
    token = story.api("POST", f"/hosts/{name}/replace", {})["token"]
    story.note(f"{name} is cut off")
    story.ledger.begin("absent", name, story.now)
    story.wait(story.move_numbers.choice((1, 20)))
    story.agents[name].join(token).await_link()
    story.ledger.end("absent", name, story.now)
    return f"{name} has joined again"


def draw(story):
    return [one for one, chance in ((move, 0.4), (replace, 0.1)) if story.seed >= FIRST_SEED and story.move_numbers.random() < chance]


def violations(story):
    ledger = story.ledger
    for work in (work for work in ledger.work if work.job.fields.get("placement") in ONE_HOST):
        attempts = ledger.attempts(work)
        is_asked_once = sum((other.line, other.time) == (work.line, work.time) for other in ledger.work) == 1
        if not attempts or not is_asked_once or ledger.met("outage", None, Span(work.open.begin - AWAY_AFTER_S)):
            continue
        first, moved = attempts[0], ledger.spans["moved", work.job.key]
        is_at_home = any(span.meets(first.started) for span in moved) if first.machine == "web-1" else not any(
            span.begin < first.started.begin and first.started.end < span.end for span in moved)
        was_away = any(span.has(work.open.begin - AWAY_AFTER_S) and span.end >= first.started.begin for span in ledger.spans["absent", first.machine])
        if was_away and not is_at_home:
            yield f"work that had not started ran on the host that its job had left: {work.job.key} on {first.machine}"
        if not moved and sum(one.result == "success" for one in attempts) > 1:
            yield f"a host did work again whose success it had to report: {work.job.key}"
