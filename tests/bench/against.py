"""Compares midnight on one node, requests, and `chronosctl status`, with another build.

    python3 -B tests/bench/against.py OLD_BUILD/bin [midnight] [https] [https_bundle] [read] [connect] [create] [status] [--rounds 5] [--jobs 100000]

Prints one line of JSON for each figure. README.md explains the figures."""
import argparse
import json
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from statistics import median

import machine
from load import create_jobs, say, wrk
from measured_build import require_optimised
from midnight import rush
from pipelines import create
from processes import cpu_s
from runs import SUCCEEDED, WEBHOOKS_OF_JOB, fill_up, threads_us
from secure import Secure
from servers import PROGRAM, BenchError, Chronos, Nginx

WRK_S = 3
READ_JOBS = 1000
HTTPS_BURST = 5000  # below the limit from which connections are reused
HTTPS_DEADLINE_S = 300
FAILING_SHARE, FAILURES_DEADLINE_S, STATUS_CALLS = 50, 300, 21  # one of so many jobs fails

Figures = dict[str, float]


def midnight(options: argparse.Namespace, program: Path) -> Figures:
    paths = options.work / "paths"
    paths.write_text("/hook\n")
    with Nginx(options.work) as nginx:
        with Chronos(options.work, options.backend, program=program) as node:
            seen = rush(options, node, [node], options.jobs, nginx)
        wrk_rate = wrk(nginx.ports[0], "get.lua", WRK_S, str(paths))["rate"]
    return {"ms": 1000 * seen["seconds"], "cpu_us": sum(seen["us_by_thread"].values()), "other_ms": seen["other_ms"],
            "of_wrk": options.jobs / seen["seconds"] / wrk_rate}


def https(options: argparse.Namespace, program: Path, more_cas: tuple[str, ...] = ("",)) -> Figures:
    """Each text of `more_cas` gets a job, whose ca_file has that text and the server's certificate."""
    secure = Secure(options.work)
    with Nginx(options.work, secure) as nginx, Chronos(options.work, options.backend, program=program) as node:
        begin, before_s = time.monotonic(), cpu_s(node.process.pid)
        for number, text in enumerate(more_cas):
            ca_file = options.work / f"ca-{number}.pem"
            ca_file.write_text(text + secure.certificate.read_text())
            webhook = {"url": f"https://127.0.0.1:{nginx.ports[1]}/hook", "tls": {"ca_file": str(ca_file)}}
            fill_up(node, f"hook-{number}", WEBHOOKS_OF_JOB // len(more_cas), webhook=webhook)

        while (count := node.metrics().get(SUCCEEDED, 0)) < HTTPS_BURST and time.monotonic() < begin + HTTPS_DEADLINE_S:
            time.sleep(0.05)
        return {"ms": 1000 * (time.monotonic() - begin) / count, "cpu_us": 1e6 * (cpu_s(node.process.pid) - before_s) / count}


def https_bundle(options: argparse.Namespace, program: Path) -> Figures:
    """As `https`, with two jobs whose different files also have the system's CAs."""
    system_cas = Path("/etc/ssl/certs/ca-certificates.crt").read_text()
    return https(options, program, (system_cas, "# another file\n" + system_cas))


def requests(node: Chronos, script: str, *arguments: str) -> Figures:
    """`ms` is the time of 1,000 requests, and `cpu_us` the node's CPU time for one."""
    before_us = sum(threads_us(node.process.pid).values())
    report = wrk(node.ports[0], script, WRK_S, *arguments)
    if report["errors"]:
        raise BenchError(f"{report['errors']} requests have failed")
    return {"ms": 1e6 / report["rate"], "cpu_us": (sum(threads_us(node.process.pid).values()) - before_us) / report["good"]}


def read(options: argparse.Namespace, program: Path, *arguments: str) -> Figures:
    paths = options.work / "paths"
    with Chronos(options.work, options.backend, program=program) as node:
        create_jobs(node, READ_JOBS, "read")
        paths.write_text("".join(f"/api/v1/jobs/{job['id']}\n" for job in node.get_json(f"/api/v1/jobs?limit={READ_JOBS}")["jobs"]))
        return requests(node, "get.lua", str(paths), *arguments)


def connect(options: argparse.Namespace, program: Path) -> Figures:
    return read(options, program, "close")


def create_job(options: argparse.Namespace, program: Path) -> Figures:
    with Chronos(options.work, options.backend, program=program) as node:
        wrk(node.ports[0], "create.lua", 1, "warm")
        return requests(node, "create.lua", "bench")


def status(options: argparse.Namespace, program: Path) -> Figures:
    """The first call fills the node's caches, and does not count."""
    failing = range(0, options.jobs, FAILING_SHARE)
    with Chronos(options.work, options.backend, program=program) as node:
        create(node, [{"name": f"job-{n}", "schedule": "0 0 29 2 *", "command": "echo broken; exit 3", "retry_policy": {"max_attempts": 1}}
                      for n in range(options.jobs)])
        connection = node.connection(FAILURES_DEADLINE_S)
        for number in failing:
            connection.request("POST", f"/api/v1/jobs/job-{number}/trigger")
            connection.getresponse().read()
        connection.close()

        end = time.monotonic() + FAILURES_DEADLINE_S
        while node.get_json("/api/v1/problems?limit=1")["total"] < len(failing):
            if time.monotonic() > end:
                raise BenchError("not each triggered job has failed")
            time.sleep(0.2)

        command = [str(program.with_name("chronosctl")), "--server", f"127.0.0.1:{node.ports[0]}", "status"]
        times = []
        for _ in range(1 + STATUS_CALLS):
            begin = time.perf_counter()
            said = subprocess.run(command, capture_output=True, text=True, check=True).stdout
            times.append(1000 * (time.perf_counter() - begin))
        if f"{len(failing)} problem" not in said:
            raise BenchError(f"status says: {said[:200]}")
    return {"ms": median(times[1:]), "first_ms": times[0]}


FIGURES: dict[str, Callable[[argparse.Namespace, Path], Figures]] = {
    "midnight": midnight, "https": https, "https_bundle": https_bundle,
    "read": read, "connect": connect, "create": create_job, "status": status}


def compare(options: argparse.Namespace, name: str) -> dict[str, object]:
    programs = {"old": options.old.resolve() / "chronos", "new": PROGRAM}
    runs: dict[str, list[Figures]] = {side: [] for side in programs}
    for _ in range(options.rounds):
        for side, program in programs.items():
            runs[side].append(FIGURES[name](options, program))
            say(f"{name}, {side}: {runs[side][-1]['ms']:.2f} ms")

    medians = {side: {key: round(median(run[key] for run in found), 3) for key in found[0]} for side, found in runs.items()}
    speedups = [round(old["ms"] / new["ms"], 2) for old, new in zip(runs["old"], runs["new"])]
    return {"name": name, **medians, "speedup": median(speedups), "rounds": speedups, "load_1m": machine.load_average()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", type=Path, help="the bin directory of the build to compare with")
    parser.add_argument("names", nargs="*", default=list(FIGURES))
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--jobs", type=int, default=100000)
    parser.add_argument("--imports-per-s", type=float, default=5000, help="the due time leaves room for an import at this rate")
    parser.add_argument("--backend", choices=["lmdb", "sqlite"], default="lmdb")
    options = parser.parse_args()
    if unknown := set(options.names) - set(FIGURES):
        parser.error(f"no such figure: {', '.join(unknown)}")
    if not (options.old / "chronos").is_file():
        parser.error(f"{options.old} has no program chronos")
    require_optimised(options.old.resolve().parent)

    with tempfile.TemporaryDirectory(prefix="chronos-bench-") as folder:
        options.work = Path(folder)
        for name in options.names:
            print(json.dumps(compare(options, name)), flush=True)


if __name__ == "__main__":
    main()
