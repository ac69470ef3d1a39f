"""Measures calls: `python3 -B tests/bench/calls.py [--calls 10000000] [waiting] [due]`. README.md explains the figures."""
import argparse
import json
import random
import shutil
import signal
import sys
import tempfile
import threading
import time
from pathlib import Path

import runs
from fires import noop_settings
from load import say
from servers import BUILD, BenchError, Chronos, Nginx, folder_bytes
from suite import build_noop

BATCH, CLIENTS, GROUPS, MIB = 1000, 4, 1000, 1 << 20
CALLS = "/api/v1/jobs/remind/calls"


def emit(**figure):
    print(json.dumps(figure), flush=True)


def must(chronos, method, path, body=None, timeout=30):
    status, answer = chronos.request(method, path, body, timeout)
    if status >= 300:
        raise BenchError(f"{method} {path}: {status} {answer[:300]!r}")
    return json.loads(answer)


def create(chronos, url, **more):
    while chronos.get_json("/api/v1/cluster/status")["feature_level"] < 3:
        time.sleep(0.05)
    must(chronos, "POST", "/api/v1/jobs", {"name": "remind", "schedule": "@manually", "webhook": url,
                                           "params": {"user": {"type": "number"}}, **more})


def send(chronos, batches, body_of):
    """Sends the batches over several connections; returns the calls a second."""
    numbers, problems = iter(range(batches)), []

    def client():
        connection = chronos.connection(timeout=300)
        for number in numbers:
            connection.request("POST", CALLS, body_of(number), {"Content-Type": "application/json"})
            answer = connection.getresponse()
            text = answer.read()
            if answer.status != 202:
                problems.append((answer.status, text[:300]))
                break
        connection.close()
    threads = [threading.Thread(target=client) for _ in range(CLIENTS)]
    begin = time.monotonic()
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if problems:
        raise BenchError(f"calls were refused: {problems[0]}")
    return batches * BATCH / (time.monotonic() - begin)


def body(keys, group_of, when):
    return '{"calls":[' + ",".join(f'{{"key":"{key:016x}","group":"g{group_of(i)}",{when},"params":{{"user":{i}}}}}'
                                   for i, key in enumerate(keys)) + "]}"


def random_keys():
    return (random.getrandbits(64) for _ in range(BATCH))


def fill(chronos, batches):
    """Ascending keys, spread over the whole range of the random ones; one group for each batch."""
    step = (1 << 64) // (batches * BATCH)
    return send(chronos, batches, lambda n: body(range(n * BATCH * step, (n + 1) * BATCH * step, step), lambda i: n % GROUPS, '"delay":"72h"'))


def used_us(chronos, before, count):
    return {name: round((us - before.get(name, 0)) / count, 1) for name, us in runs.threads_us(chronos.process.pid).items()}


def accept(chronos, options):
    batches = max(options.calls // 20 // BATCH, 1)
    bodies = [body(random_keys(), lambda i: random.randrange(GROUPS), '"delay":"72h"') for _ in range(batches)]
    before = runs.threads_us(chronos.process.pid)
    rate = send(chronos, batches, bodies.__getitem__)
    emit(name="calls_accepted", value=round(rate), unit="calls/s", target=[">=", 25000], met=rate >= 25000, beside=options.calls,
         us_by_thread=used_us(chronos, before, batches * BATCH))


def restart(chronos):
    expected, starts = chronos.metrics()["chronos_calls_waiting"], []
    for how in (signal.SIGTERM, signal.SIGKILL, signal.SIGTERM):
        chronos.stop(how)
        starts.append(round(chronos.start().ready_after_s, 3))
    if chronos.metrics()["chronos_calls_waiting"] != expected:
        raise BenchError("calls were lost in a restart")
    emit(name="calls_start", value=max(starts), unit="s", target=["<", 2], met=max(starts) < 2, rounds=starts)


def waiting(options):
    with Chronos(options.work, options.backend) as chronos:
        create(chronos, "http://127.0.0.1:18433/hook")  # none of its calls comes due
        say(f"  filled at {fill(chronos, options.calls // BATCH):,.0f} calls/s")
        accept(chronos, options)
        begin = time.monotonic()
        must(chronos, "POST", "/api/v1/cluster/snapshot", timeout=600)
        snapshot_s, busy = time.monotonic() - begin, chronos.memory()["anonymous"] / MIB
        restart(chronos)
        emit(name="calls_memory", value=round(busy, 1), unit="MiB", target=["<", 100], met=busy < 100, calls=options.calls,
             after_start_mib=round(chronos.memory()["anonymous"] / MIB, 1), snapshot_s=round(snapshot_s, 1),
             disk_mib={path.name: round(folder_bytes(path) / MIB) for path in chronos.data_dir.iterdir() if path.is_dir()})


def other_group_ms(chronos, number):
    """Until an accepted call of another group has ended; None if the crowd is gone."""
    if chronos.metrics()["chronos_calls_waiting"] == 0:
        return None
    key = f"other-{number}"
    must(chronos, "POST", CALLS, {"key": key, "group": "other", "params": {"user": 1}})
    begin = time.monotonic()
    while chronos.request("GET", f"{CALLS}/{key}")[0] == 200:
        time.sleep(0.02)
    return round((time.monotonic() - begin) * 1000)


def due(options):
    count, reference = max(options.calls // 10 // BATCH, 1) * BATCH, {}
    runs.webhooks(options, lambda **figure: reference.update(figure))
    with Nginx(options.work) as nginx, Chronos(options.work, options.backend, noop_settings(options, 2 * BATCH)) as chronos:
        create(chronos, f"http://127.0.0.1:{nginx.ports[0]}/hook", enabled=False)
        send(chronos, count // BATCH, lambda n: body(random_keys(), lambda i: 0, '"delay":"0s"'))
        before, begin, waits = runs.threads_us(chronos.process.pid), time.monotonic(), []
        must(chronos, "POST", "/api/v1/jobs/remind/enable")
        while (waited := other_group_ms(chronos, len(waits))) is not None:
            waits.append(waited)
            time.sleep(0.2)
        while chronos.metrics()["chronos_calls_running"]:
            time.sleep(0.02)
        rate, used = count / (time.monotonic() - begin), used_us(chronos, before, count)
        succeeded = chronos.metrics()[runs.SUCCEEDED]
    if succeeded != count + len(waits):
        raise BenchError(f"{succeeded:.0f} of {count + len(waits)} calls succeeded")
    ratio = rate / reference["value"]
    emit(name="calls_due", value=round(rate), unit="runs/s", calls=count, us_by_thread=used, webhooks_us_by_thread=reference["us_by_thread"])
    emit(name="calls_due_ratio", value=round(ratio, 2), unit="x", ratio_to="webhooks", target=[">=", 0.75], met=ratio >= 0.75)
    emit(name="calls_other_group", value=max(waits), unit="ms", target=["<", 1000], met=max(waits) < 1000, samples=len(waits))


FIGURES = {"waiting": waiting, "due": due}


def main():
    parser = argparse.ArgumentParser(description="Measures calls; README.md explains the figures.")
    parser.add_argument("names", nargs="*", metavar="name", help="waiting, due; both if none is given")
    parser.add_argument("--calls", type=int, default=10_000_000, help="that wait; a tenth of them come due")
    parser.add_argument("--seconds", type=int, default=8, help="of the figure `webhooks`")
    parser.add_argument("--backend", choices=["lmdb", "sqlite"], default="lmdb")
    options = parser.parse_args()
    if options.calls < BATCH or not set(options.names) <= set(FIGURES):
        parser.error(f"give at least {BATCH} calls, and the names waiting or due")
    signal.signal(signal.SIGTERM, lambda *ignored: sys.exit(143))  # so that the servers are stopped
    options.work = Path(tempfile.mkdtemp(prefix="bench-", dir=BUILD))
    try:
        options.noop = build_noop(options.work)
        for name in options.names or FIGURES:
            FIGURES[name](options)
    except BenchError as error:
        sys.exit(str(error))
    finally:
        shutil.rmtree(options.work, ignore_errors=True)


if __name__ == "__main__":
    main()
