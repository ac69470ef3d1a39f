"""Measures the forecast of many jobs, and the longest turn of the loop meanwhile.

    python3 -B tests/bench/forecast.py [--jobs 10000 100000] [--rounds 3]

Prints one line of JSON for 30 days of each number of jobs, and one for 300 days, which is a refusal from 13,334 jobs on. Of 100 jobs, 10 are due
each minute or more often, 10 each five minutes, 20 each hour, 50 each day or week, and 10 are steps. A fifth has a calendar, and a tenth a
lock that 20 jobs share. Each job has a usual duration, and none is due before tomorrow.
"""
import argparse
import json
import re
import statistics
import time
from concurrent.futures import ThreadPoolExecutor

from lists import JOBS, LINES, Client

from support.harness import Node, rfc3339, wait_for

DAY_S = 86400
TARGET_S_PER_JOB_DAY = 2 / (10000 * 30)
CLIENTS = 4
SCHEDULES = (["* * * * *"] * 9 + ["@every 10s"] + ["H/5 * * * *"] * 10 + ["H * * * *"] * 20 + ["H H * * *"] * 30 + ["0 2 * * *"] * 10 + ["H H * * H"] * 10)


def job(i: int, start: str) -> dict[str, object]:
    kind = i % 100
    times = {"schedule": SCHEDULES[kind], "start_at": start} if kind < len(SCHEDULES) else {"depends_on": [f"job-{i - 30}"]}
    return {"name": f"job-{i}", "command": "true", "timezone": ("UTC", "Europe/Berlin", "America/New_York")[i % 3], **times,
            **({"exclude": ["weekend"]} if i % 5 == 0 else {}), **({"locks": [f"lock-{i // 200}"]} if 70 <= kind < 80 else {})}


def trigger(node: Node, numbers: range) -> None:
    client = Client(node)
    for i in numbers:
        client.ask("POST", f"{JOBS}/job-{i}/trigger", '{"dependents": false}', {"Content-Type": "application/json"})


def fill(node: Node, count: int) -> None:
    start = rfc3339(time.time() + DAY_S)
    assert node.put("/api/v1/calendars/weekend", {"weekly": [{"days": "SAT,SUN", "from": "00:00", "to": "24:00"}]}).status == 201
    for first in range(0, count, LINES):
        lines = "\n".join(json.dumps(job(i, start)) for i in range(first, min(first + LINES, count)))
        Client(node).ask("POST", f"{JOBS}:import", lines, {"Content-Type": "application/x-ndjson"})
    with ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(lambda first: trigger(node, range(first, count, CLIENTS)), range(CLIENTS)))
    wait_for(lambda: not any(node.get(f"/api/v1/executions?status={status}&limit=1").json["executions"] for status in ("pending", "running")), "the runs", 600)


def measure(node: Node, count: int, days: int, rounds: int) -> dict[str, object]:
    times = []
    for _ in range(rounds):
        begin = time.perf_counter()
        answer = node.get(f"/api/v1/forecast?until={rfc3339(time.time() + days * DAY_S)}", timeout=300)
        times.append(time.perf_counter() - begin)
    turn = re.search(r'^chronos_loop_longest_turn_seconds\{work="[^"]*forecast"\} (.*)$', node.get("/metrics").body.decode(), re.MULTILINE)
    seconds, target = round(statistics.median(times), 2), round(TARGET_S_PER_JOB_DAY * count * days)
    return {"name": "forecast", "value": seconds, "unit": "s", "jobs": count, "days": days, "target": target, "met": seconds <= target,
            "status": answer.status, "runs": answer.json.get("totals", {}).get("runs"), "longest_turn_ms": round(float(turn[1]) * 1000, 1) if turn else "below 5"}


def main() -> None:
    parser = argparse.ArgumentParser(description="Measures the forecast.")
    parser.add_argument("--jobs", type=int, nargs="+", default=[10000, 100000])
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    for count in options.jobs:
        with Node("server: {http: {max_body_bytes: 4MiB}}\n") as node:
            fill(node, count)
            for days in (30, 300):
                print(json.dumps(measure(node, count, days, options.rounds)), flush=True)


if __name__ == "__main__":
    main()
