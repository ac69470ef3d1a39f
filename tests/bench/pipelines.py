"""Measures pipelines and large files of jobs.

    python3 -B tests/bench/pipelines.py [parallel] [import] [--rounds 5] [--scale 1 0.1]

Prints one line of JSON for each figure and scale. Times are medians of the rounds.

parallel  one job, 10,000 steps below it that do nothing, and their join. `graph_s`: GET of the round
import    `chronosctl job import` and `apply` of a file with 100,000 jobs. `ratio`: their rate against the benchmark `create`
"""
import argparse
import json
import subprocess
import tempfile
import time
from datetime import datetime
from pathlib import Path
from statistics import median

from load import wrk
from servers import BUILD, CHRONOS_PORT, BenchError, Chronos

NOOP = BUILD / "tests" / "abi" / "plugins" / "executor_noop.so"
DEADLINE_S = 300


def ctl(node, *words):
    """Runs chronosctl, and returns how long it took."""
    begun = time.monotonic()
    done = subprocess.run([BUILD / "bin" / "chronosctl", "--server", f"127.0.0.1:{node.ports[0]}", *words], text=True,
                          env={"HOME": str(node.folder)}, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
    if done.returncode != 0:
        raise BenchError(f"chronosctl {words}: {done.stderr[-1000:]}")
    return time.monotonic() - begun


def create(node, jobs):
    connection = node.connection(DEADLINE_S)
    for at in range(0, len(jobs), 2000):
        connection.request("POST", "/api/v1/jobs:import", "".join(json.dumps(job) + "\n" for job in jobs[at:at + 2000]),
                           {**node.headers, "Content-Type": "application/x-ndjson"})
        for line in connection.getresponse().read().splitlines():
            if json.loads(line).get("result") != "created":
                raise BenchError(f"a job was not created: {line[:500]!r}")
    connection.close()


def newest_run(node, job):
    return next(iter(node.get_json(f"/api/v1/jobs/{job}/executions?limit=1")["executions"]), {})


def run_round(node, first, last):
    """Triggers `first`. Returns the id of the round, and the seconds from the trigger to the end of `last`."""
    before = newest_run(node, last).get("id")
    status, body = node.request("POST", f"/api/v1/jobs/{first}/trigger")
    if status != 202:
        raise BenchError(f"trigger {first}: {status} {body[:300]!r}")
    deadline = time.monotonic() + DEADLINE_S
    while (run := newest_run(node, last)).get("id") == before or run["status"] in ("pending", "running"):
        if time.monotonic() > deadline:
            raise BenchError(f"{last} has not ended after {DEADLINE_S} s")
        time.sleep(0.1)
    if run["status"] != "success":
        raise BenchError(f"{last} ended as {run['status']}")
    top = newest_run(node, first)
    return top["id"], (datetime.fromisoformat(run["completed_at"]) - datetime.fromisoformat(top["scheduled_time"])).total_seconds()


def shell_loop_s():
    """The time of one `sh -c true` in a loop."""
    count, begun = 500, time.monotonic()
    subprocess.run(["bash", "-c", f"for ((i = 0; i < {count}; i++)); do sh -c true; done"], check=True)
    return (time.monotonic() - begun) / count


def chain_step_s(node, count, rounds):
    """Yields the time of a step in each round."""
    create(node, [{"name": f"s{i}", "command": "true", **({"depends_on": [f"s{i - 1}"]} if i else {"schedule": "@manually"})} for i in range(count)])
    run_round(node, "s0", f"s{count - 1}")  # warms up
    for _ in range(rounds):
        yield run_round(node, "s0", f"s{count - 1}")[1] / count


def graph_s(node, round_id, steps):
    begun = time.monotonic()
    status, body = node.request("GET", f"/api/v1/rounds/{round_id}")
    took = time.monotonic() - begun
    if status != 200 or len(json.loads(body)["steps"]) != steps:
        raise BenchError(f"GET of the round: {status} {body[:300]!r}")
    return took


def parallel(options, scale):
    count, noop = round(10000 * scale), {"executor": "noop", "config": {}}
    settings = {"plugins": [f"load: [{{path: {NOOP}, isolation: in_process}}]"], "executors": ["noop: {}"]}
    with Chronos(options.work, options.backend, settings) as node:
        names = [f"s{i}" for i in range(count)]
        create(node, [{"name": "top", "schedule": "@manually", **noop}, *({"name": name, "depends_on": ["top"], **noop} for name in names),
                      {"name": "join", "depends_on": names, **noop}])
        used = node.cpu_seconds()
        rounds = [run_round(node, "top", "join") for _ in range(options.rounds)]
        took = median(seconds for _, seconds in rounds)
        yield {"steps": count, "round_s": round(took, 3), "cpu_s": round((node.cpu_seconds() - used) / options.rounds, 3),
               "aim_s": 3, "met": took <= 3}
        took = median(graph_s(node, round_id, count + 2) for round_id, _ in rounds)
        yield {"steps": count, "graph_s": round(took, 3), "aim_s": 1, "met": took <= 1}


def write_files(folder, count):
    """Jobs of 300 bytes, as in wrk/job.lua. Returns the path of each format."""
    jobs = [{"name": f"bench-00-{i:08}", "description": "x" * 70, "schedule": "15 4 2 1 *", "timezone": "Europe/Berlin", "enabled": True,
             "executor": "http", "config": {"url": "http://127.0.0.1:9/report", "method": "POST"}, "timeout": "5m",
             "tags": {"team": "backend"}} for i in range(count)]
    texts = {"ndjson": lambda job: json.dumps(job, separators=(",", ":")) + "\n",
             "yaml": lambda job: "- " + "  ".join(f"{key}: {json.dumps(value)}\n" for key, value in job.items())}
    files = {kind: folder / f"jobs.{kind}" for kind in texts}
    for kind, path in files.items():
        path.write_text("".join(map(texts[kind], jobs)))
    return files


def create_rate(options, count):
    with Chronos(options.work, options.backend):
        return wrk(CHRONOS_PORT, "create.lua", max(1, count // 25000), "bench")["rate"]


def load_file(options, command, path, count):
    """Jobs a second: into an empty node, and again when nothing changes."""
    with Chronos(options.work, options.backend) as node:
        rates = [count / ctl(node, "job", command, "-f", path) for _ in range(2)]
        if node.metrics()["chronos_jobs"] != count:
            raise BenchError(f"job {command} has not created {count} jobs")
    return rates


def imports(options, scale):
    count = round(100000 * scale)
    written = write_files(options.work, count)
    for command, path in (("import", written["ndjson"]), ("apply", written["yaml"])):
        rows = [(*load_file(options, command, path, count), create_rate(options, count)) for _ in range(options.rounds)]
        new, again, created = (round(median(column)) for column in zip(*rows))
        yield {"command": command, "jobs": count, "jobs_per_s": new, "unchanged_per_s": again, "create_per_s": created,
               "ratio": round(new / created, 2), "aim": 1, "met": new >= created}


FIGURES = {"parallel": parallel, "import": imports}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", default=list(FIGURES))
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--scale", type=float, nargs="+", default=[1, 0.1])
    parser.add_argument("--backend", choices=["lmdb", "sqlite"], default="lmdb")
    options = parser.parse_args()
    if unknown := set(options.names) - set(FIGURES):
        parser.error(f"no such figure: {', '.join(unknown)}")
    with tempfile.TemporaryDirectory(prefix="chronos-bench-") as folder:
        options.work = Path(folder)
        for name in options.names:
            for scale in options.scale:
                for figure in FIGURES[name](options, scale):
                    print(json.dumps({"name": name, **figure}), flush=True)


if __name__ == "__main__":
    main()
