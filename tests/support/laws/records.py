"""Law 11: trends and the search tell the same as the runs."""
import json
from collections import Counter
from urllib.parse import urlencode

from support.harness import ENDED

RUNS_KEPT = 100  # of a job with more, retention may have deleted some


def check_records(world):
    for job in world.jobs.values():
        yield from trends_count_each_run(world, job)
        yield from output_is_found(world, job)


def trends_count_each_run(world, job):
    runs = world.runs_of(job.id)
    ended = Counter(run["status"] for run in runs if run["status"] in ENDED)
    counted = sum((Counter(day["results"]) for day in world.get(f"/jobs/{job.id}/trends")["days"]), Counter())
    if ended - counted or (counted - ended and len(runs) < RUNS_KEPT):
        yield f"the trends of {job.key} count {dict(counted)}, but its runs are {dict(ended)}"


def output_is_found(world, job):
    ran = {attempt.execution for attempt in world.commands.attempts(job.key) if attempt.result == "success" and attempt.node != "elsewhere" and not attempt.was_guarded}
    wanted = {run["id"] for run in world.fresh(job.key) if run["status"] == "success"} & ran
    if not wanted:
        return
    answer = world.node.get("/api/v1/search?" + urlencode({"q": f"{job.key} says success", "job": job.id, "limit": 10000}))
    items = [json.loads(line[len("data: "):]) for line in answer.body.splitlines() if line.startswith(b"data: ")]
    if missing := wanted - {item["execution_id"] for item in items if item["type"] == "match"}:
        yield f"the search does not find the output of {job.key} in {sorted(missing)}: {items[-1:] or answer}"
