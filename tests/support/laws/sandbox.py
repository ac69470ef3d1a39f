"""Law 13: a job that has run outside the sandbox does not return there without an agreement, and other jobs need no consent.

It needs world.consent, which lets all jobs out. The law revokes that for a moment, and asks what a run would do."""
from support.laws.commands import HOSTS
from support.laws.operations import operation

CONSENT = "jobs inherited"


@operation(0)  # draw_sequence adds it
def allow_sandbox(world, job):
    world.api("POST", f"/jobs/{job.id}/allow-sandbox")
    world.agreements[job.id] = len(world.commands.attempts())


def check_job(world, job):
    since = world.commands.attempts()[world.agreements.get(job.id, 0):]
    outside = [one for one in since if one.key == job.key and one.node not in (*HOSTS, "elsewhere")]
    is_kept_out = "allow-sandbox" in str(world.api("POST", "/jobs:check", world.get(f"/jobs/{job.id}")))

    # A restore or a new job with the same key forgets a run together with its effect.
    if not is_kept_out and any(world.runs.get(one.execution, {}).get("attempts") for one in outside):
        yield f"{job.name} would fall back into the sandbox"
    if is_kept_out and not outside:
        yield f"{job.name} needs a consent, but has not run outside the sandbox"


def check_sandbox(world):
    if not world.consent:
        return
    world.consent.write()
    for job in world.jobs.values():
        if "ping" not in job.fields and "hosts" not in job.fields.get("placement", ()):
            yield from check_job(world, job)
    world.consent.write(CONSENT)
