"""Figures `sh_true` and `webhooks`: runs a second of a node that always has more to run."""
import os
import statistics
import time
from pathlib import Path

from fires import difference, noop_settings, rfc3339
from load import alternate, say
from programs import finish, start
from servers import BenchError, Chronos, Nginx

AT_A_TIME = 32
LOOP_RUNS_PER_S = 2000  # a guess, so that the loop takes about as long as the node
# The variables of a run that change the work of a command: the shell searches programs and looks up its user, and programs load the locale.
RUN_ENVIRONMENT = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LANG": "C.UTF-8", "SHELL": "/bin/sh", "HOME": "/"}
WEBHOOK_JOBS, WEBHOOKS_OF_JOB = 10, 100
WARM_UP_S = 2
DAY_S = 86400
SUCCEEDED = 'chronos_runs_total{status="success"}'
FAILED = 'chronos_runs_total{status="failed"}'


def fill_up(chronos, name, parallel, **job):
    """Creates a job with a day of due times to run, `parallel` at the same time."""
    now_ms = round(time.time() * 1000)
    body = {"name": name, "schedule": "@every 1s", "start_at": rfc3339(now_ms - DAY_S * 1000), "concurrency": "allow", **job}
    span = {"from": body["start_at"], "to": rfc3339(now_ms - 60000), "parallel": parallel}
    for path, request in (("/api/v1/jobs", body), (f"/api/v1/jobs/{name}/backfill", span)):
        status, answer = chronos.request("POST", path, request)
        if status not in (201, 202):
            raise BenchError(f"POST {path}: {status} {answer[:300]!r}")


def threads_us(process):
    """Processor time of the threads of a process, by their names."""
    used = {}
    for task in Path(f"/proc/{process}/task").iterdir():
        name = (task / "comm").read_text().strip()
        used[name] = used.get(name, 0) + int((task / "schedstat").read_text().split()[0]) / 1000
    return used


def children_us(chronos):
    """Processor time of the programs that the node started, and of their ended children."""
    tick_us = 1e6 / os.sysconf("SC_CLK_TCK")
    return sum(sum(map(int, Path(f"/proc/{child}/stat").read_text().rsplit(")", 1)[1].split()[11:15])) * tick_us
               for child in chronos._children())


def watch(chronos, seconds):
    """Runs a second, and the processor time of one by thread."""
    time.sleep(WARM_UP_S)
    def look():
        return chronos.metrics(), time.monotonic(), {**threads_us(chronos.process.pid), "programs": children_us(chronos)}
    before, begin, used_before = look()
    time.sleep(seconds)
    after, end, used = look()
    count = difference(after, before, SUCCEEDED)
    if not count or difference(after, before, FAILED):
        raise BenchError(f"{count:.0f} runs succeeded, {difference(after, before, FAILED):.0f} failed")
    by_thread = {name: round((us - used_before.get(name, 0)) / count, 1) for name, us in used.items()}
    return {"rate": count / (end - begin), "us": sum(by_thread.values()), "by_thread": by_thread}


def sh_round(options, number):
    settings = {"executors": [f"max_concurrent: {2 * AT_A_TIME}"]}  # one job gets three quarters
    with Chronos(options.work, options.backend, settings) as chronos:
        fill_up(chronos, "true", AT_A_TIME, command="true")
        report = watch(chronos, options.seconds)
    say(f"  round {number} chronos:     {report['rate']:,.0f}/s, {report['us']:,.0f} us each")
    return report


def spawn_round(options, number):
    used = finish(start(options.work, "spawn_loop", AT_A_TIME, options.seconds * LOOP_RUNS_PER_S, "/bin/sh", "-c", "true", environment=RUN_ENVIRONMENT))
    report = {"rate": used["runs"] / used["microseconds"] * 1e6, "us": used["processor_us"] / used["runs"]}
    say(f"  round {number} posix_spawn: {report['rate']:,.0f}/s, {report['us']:,.0f} us each")
    return report


def sh_true(options, emit):
    pairs, ratio, ratios = alternate(options.rounds, lambda n: sh_round(options, n), lambda n: spawn_round(options, n))
    ours = sorted((pair[0] for pair in pairs), key=lambda report: report["rate"])[len(pairs) // 2]
    emit(name="sh_true", value=round(ours["rate"]), unit="runs/s", us_by_thread=ours["by_thread"],
         rounds=[round(pair[0]["rate"]) for pair in pairs])
    emit(name="sh_true_ratio", value=round(ratio, 2), unit="x", ratio_to="a loop of posix_spawn", target=[">=", 0.75],
         met=ratio >= 0.75, rounds=[round(value, 2) for value in ratios],
         processor_time_ratio=round(statistics.median(pair[1]["us"] / pair[0]["us"] for pair in pairs), 2))


def webhooks(options, emit):
    settings = noop_settings(options, WEBHOOK_JOBS * WEBHOOKS_OF_JOB)
    with Nginx(options.work) as nginx, Chronos(options.work, options.backend, settings) as chronos:
        for number in range(WEBHOOK_JOBS):
            fill_up(chronos, f"hook-{number}", WEBHOOKS_OF_JOB, webhook=f"http://127.0.0.1:{nginx.ports[0]}/hook")
        report = watch(chronos, options.seconds)
    emit(name="webhooks", value=round(report["rate"]), unit="runs/s", target=[">=", 10000], met=report["rate"] >= 10000,
         us=round(report["us"]), us_by_thread=report["by_thread"])
