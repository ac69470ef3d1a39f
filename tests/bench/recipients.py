"""Compares `status` and plans with another build, for many jobs and 100 notifiers with tags.

    python3 -B tests/bench/recipients.py OLD_BUILD/bin [--jobs 100000] [--rounds 3] [--repeats 15]

Prints one line of JSON for each figure. README.md explains the figures."""
import argparse
import json
import subprocess
import tempfile
import time
from pathlib import Path
from statistics import median
from typing import Any

import machine
from load import say
from measured_build import require_optimised
from pipelines import DEADLINE_S, create
from servers import PROGRAM, BenchError, Chronos

NOTIFIERS, DIFFERENT = 100, 10
TEAMS = NOTIFIERS + 1  # the last one has no notifier, so `status` has jobs to count
AIM = 1.1


def job(number: int, **fields: Any) -> dict[str, Any]:
    return {"name": f"job-{number}", "schedule": "0 5 1 1 *", "command": "true", "tags": {"team": f"t{number % TEAMS}", "env": "prod"}, **fields}


def notifier(number: int, team: str) -> dict[str, Any]:
    return {"name": f"chat-{number}", "tags": {"team": team}, "command": "true"}


def request_ms(node: Chronos, method: str, path: str, body: dict[str, Any]) -> float:
    text, connection = json.dumps(body), node.connection(DEADLINE_S)
    begun = time.monotonic()
    connection.request(method, f"/api/v1/{path}", text, {"Content-Type": "application/json"})
    response = connection.getresponse()
    answer = response.read()
    took = time.monotonic() - begun
    connection.close()
    if response.status != 200 or json.loads(answer).get("refused"):
        raise BenchError(f"{path}: {response.status} {answer[:500]!r}")
    return 1000 * took


def command_ms(node: Chronos, *words: str) -> float:
    """Uses the chronosctl of the node's own build."""
    begun = time.monotonic()
    subprocess.run([node.program.with_name("chronosctl"), "--server", f"127.0.0.1:{node.ports[0]}", *words],
                   env={"HOME": str(node.folder)}, stdout=subprocess.DEVNULL, check=True)
    return 1000 * (time.monotonic() - begun)


def status_ms(node: Chronos) -> float:
    return command_ms(node, "status")


def status_after_edit_ms(node: Chronos, number: int) -> float:
    request_ms(node, "PUT", f"jobs/job-{number}", job(number, description="edited"))
    return status_ms(node)


def measure(options: argparse.Namespace, program: Path) -> dict[str, float]:
    jobs = [job(number) for number in range(options.jobs)]
    notifiers = [notifier(number, f"t{number}") for number in range(NOTIFIERS)]
    misspelt = [notifier(0, "T0"), *notifiers[1:]]
    retagged = [job(number, tags={"team": "none"}) for number in range(DIFFERENT)]
    repeats = range(options.repeats)
    file = options.work / "notifier.json"
    file.write_text(json.dumps({"notifiers": misspelt[:1]}))

    with Chronos(options.work, options.backend, program=program) as node:
        request_ms(node, "POST", "plans:apply", {"notifiers": notifiers})
        create(node, jobs)
        return {"first_status": status_ms(node),
                "status": median(status_ms(node) for _ in repeats),
                "plan_of_notifier": median(request_ms(node, "POST", "plans", {"notifiers": misspelt[:1]}) for _ in repeats),
                "diff_of_notifier": median(command_ms(node, "job", "diff", "-f", str(file), "--fail-on", "error") for _ in repeats),
                "plan_of_jobs": median(request_ms(node, "POST", "plans", {"jobs": retagged}) for _ in repeats),
                "plan_of_all": request_ms(node, "POST", "plans", {"notifiers": misspelt, "jobs": (retagged + jobs[DIFFERENT:])[:-NOTIFIERS]}),
                "status_after_edit": median(status_after_edit_ms(node, number) for number in repeats)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", type=Path, help="the bin directory of the build to compare with")
    parser.add_argument("--jobs", type=int, default=100000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--repeats", type=int, default=15)
    parser.add_argument("--backend", choices=["lmdb", "sqlite"], default="lmdb")
    options = parser.parse_args()
    if not (options.old / "chronos").is_file():
        parser.error(f"{options.old} has no program chronos")
    require_optimised(options.old.resolve().parent)

    programs = {"old": options.old.resolve() / "chronos", "new": PROGRAM}
    runs: dict[str, list[dict[str, float]]] = {side: [] for side in programs}
    with tempfile.TemporaryDirectory(prefix="chronos-bench-") as folder:
        options.work = Path(folder)
        for _ in range(options.rounds):
            for side, program in programs.items():
                runs[side].append(measure(options, program))
                say(f"{side}: status takes {runs[side][-1]['status']:.1f} ms")

    for name in runs["new"][0]:
        ratios = [round(new[name] / old[name], 2) for old, new in zip(runs["old"], runs["new"])]
        times = {f"{side}_ms": round(median(run[name] for run in found), 1) for side, found in runs.items()}
        print(json.dumps({"name": name, **times, "ratio": round(median(ratios), 2), "rounds": ratios, "met": median(ratios) <= AIM,
                          "load_1m": machine.load_average()}))


if __name__ == "__main__":
    main()
