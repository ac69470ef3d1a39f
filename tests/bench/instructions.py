"""Compares two release builds in instructions (callgrind) and memory. A busy machine raises the figures.

    python3 -B tests/bench/instructions.py OLD_BUILD [NAME...] [--jobs 200] [--many 20000] [--profiles DIRECTORY]

Prints one line of JSON for each figure, with the values of the old build and of CHRONOS_BUILD. README.md explains the figures."""
import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from pathlib import Path

HERE = Path(__file__).resolve().parent

from measured_build import require_optimised  # noqa: E402
os.environ.setdefault("CHRONOS_TEST_DEADLINE", "300")

from support.harness import BUILD, DEADLINE_S, Node, wait_for  # noqa: E402
from processes import anonymous_kib, cpu_s  # noqa: E402
from servers import BenchError, Nginx  # noqa: E402

NOISE = 1.03
WARM_UP = 10  # the first requests and runs initialise libraries
STEPS = 100
OUTPUT_BYTES, OUTPUT_WARM_UP, OUTPUT_RUNS = 1_000_000, 2, 5
TARGETS = {"command": 1.01}
FIRST_CHECK_S = 30  # a node checks each job so long after its creation, which must not count
IDLE_SHARE = 0.01  # of a CPU
# Callgrind counts each byte of `rep stosb` and `rep movsb` as an instruction, so memset and memcpy must use their loops.
TUNABLES = "GLIBC_TUNABLES=glibc.cpu.x86_rep_stosb_threshold=0x40000000:glibc.cpu.x86_rep_movsb_threshold=0x40000000"
YEARLY = "15 4 2 1 *"
WEBHOOK_JOB = {"description": "x" * 70, "timezone": "Europe/Berlin", "enabled": True, "executor": "http", "timeout": "5m",
               "config": {"url": "http://127.0.0.1:9/report", "method": "POST"}, "tags": {"team": "backend"}}  # as in wrk/job.lua


class Plain(Node):
    def __init__(self, build, config):
        # As a text, the program is not the harness's own, whose responses it would check.
        super().__init__(config, program=str(build / "bin" / "chronos"))

    def successes(self):
        return self.metric('chronos_runs_total{status="success"}')


class Counted(Plain):
    """`profile`: the start of the paths that get the last profile of each process, or None."""

    def __init__(self, build, profile):
        super().__init__(build, "storage: {lmdb: {map_size: 1GiB}}\n")  # valgrind cannot map the default
        self.profile = profile

    def command(self):
        # The guardian starts from a descriptor. It needs clone3, which valgrind lacks.
        return ["env", TUNABLES, "valgrind", "--tool=callgrind", "--fair-sched=yes", "--trace-children=yes", "--trace-children-skip=/proc/self/fd/*",
                f"--vgdb-prefix={self.work}/vgdb", f"--callgrind-out-file={self.work}/counts.%p", *super().command()]

    def pids(self):
        return [self.process.pid, *self.supervisors()]

    def instructions(self):
        """Since the last call."""
        total = 0
        for role, pid in zip(("node", "supervisor"), self.pids()):
            subprocess.run(["vgdb", f"--vgdb-prefix={self.work}/vgdb", f"--pid={pid}", "dump"], check=True, capture_output=True)
            dump, = self.work.glob(f"counts.{pid}.*")
            total += int(re.search(r"^totals: (\d+)", dump.read_text(), re.M)[1])
            if self.profile:
                shutil.copy(dump, f"{self.profile}.{role}")
            dump.unlink()
        return total

    def send_all(self, requests):
        """One after the other, on one connection."""
        with closing(self.connect(DEADLINE_S)) as connection:
            for method, path, body in requests:
                connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"} if body else {})
                response = connection.getresponse()
                content = response.read()
                if response.status >= 300:
                    raise BenchError(f"{method} {path}: {response.status} {content[:300]!r}")

    def create_all(self, prefix, count, **job):
        self.send_all(("POST", "/api/v1/jobs", {"name": f"{prefix}-{number}", **job}) for number in range(count))

    def import_all(self, jobs):
        response = self.post("/api/v1/jobs:import", "".join(json.dumps(job) + "\n" for job in jobs), headers={"Content-Type": "application/x-ndjson"})
        if any(json.loads(line).get("result") != "created" for line in response.body.splitlines()):
            raise BenchError(f"not each job was created: {response.body[:300]!r}")

    def sleep_until_idle(self):
        """Asks the kernel, because each request to the node would count."""
        before_s = 0
        while (used_s := sum(map(cpu_s, self.pids()))) - before_s > IDLE_SHARE:
            before_s = used_s
            time.sleep(1)

    def instructions_until(self, successes):
        """A node that waits for a busy machine looks idle too, so the number of successful runs decides."""
        parts = []

        def has_ended():
            self.sleep_until_idle()
            parts.append(self.instructions())
            return self.successes() == successes

        wait_for(has_ended, f"{successes} successful runs")
        if "without a supervisor" in self.log():
            raise BenchError("the supervisor has not started under valgrind")
        return sum(parts)


def create(node, count, **job):
    node.create_all("warm", WARM_UP, schedule=YEARLY, **job)
    node.instructions()
    node.create_all("job", count, schedule=YEARLY, **job)
    return node.instructions() / count


def read(node, count):
    node.import_all({"name": f"job-{number}", "schedule": YEARLY, **WEBHOOK_JOB} for number in range(count))
    requests = [("GET", f"/api/v1/jobs/{job['id']}", None) for job in node.all_pages("/api/v1/jobs", "jobs")]
    node.instructions()
    node.send_all(requests)
    return node.instructions() / count


def due_at_once(node, count, **work):
    node.create(name="warm", schedule="@manually", **work)
    for _ in range(WARM_UP):
        node.ended(node.trigger("warm")["id"])
    node.instructions()  # the first dump is large, and could last beyond the due time

    due_s = int(time.time()) + 14
    at = time.gmtime(due_s)
    node.import_all({"name": f"job-{number}", "schedule": f"{at.tm_sec} {at.tm_min} {at.tm_hour} * * *", **work} for number in range(count))
    time.sleep(max(0, due_s - 6 - time.time()))
    node.instructions()
    if time.time() > due_s:
        raise BenchError("the machine is too busy: the jobs were not ready before their due time")

    time.sleep(max(0, due_s - time.time()))
    return node.instructions_until(WARM_UP + count) / count


def output(node, count):
    """Many short words that begin as error words do are the most work for the scan."""
    command = f"yes 'copied a file and its index from the cache to the new directory in 12 ms' | head -c {OUTPUT_BYTES}"
    node.create(name="job", schedule="@manually", command=command)
    for _ in range(OUTPUT_WARM_UP):
        node.ended(node.trigger("job")["id"])

    count = min(count, OUTPUT_RUNS)
    total = 0
    node.instructions()
    for number in range(1, count + 1):
        node.trigger("job")
        total += node.instructions_until(OUTPUT_WARM_UP + number)
    return total / count


def webhook(node, count):
    with tempfile.TemporaryDirectory(prefix="chronos-bench-") as folder, Nginx(Path(folder)) as nginx:
        return due_at_once(node, count, webhook=f"http://127.0.0.1:{nginx.ports[0]}/hook")


def step(node, _count):
    node.create(name="s0", schedule="@manually", command="true")
    node.import_all({"name": f"s{number}", "depends_on": [f"s{number - 1}"], "command": "true"} for number in range(1, STEPS))

    node.trigger("s0")
    wait_for(lambda: node.sleep_until_idle() or node.successes() == STEPS, "the first round")
    node.instructions()
    node.trigger("s0")
    return node.instructions_until(2 * STEPS) / STEPS


COUNTED = {"create": partial(create, **WEBHOOK_JOB),
           "create_command": partial(create, command="/opt/backup.sh --full"),
           "create_script": partial(create, command="cd /srv/app && nice ./report.sh daily >>report.log 2>&1"),
           "read": read, "command": partial(due_at_once, command="true"), "output": output, "webhook": webhook, "step": step}
FIGURES = [*COUNTED, "memory"]


def memory(build, count):
    noop = build / "tests" / "abi" / "plugins" / "executor_noop.so"
    config = f"plugins: {{load: [{{path: {noop}, isolation: in_process}}]}}\nexecutors: {{noop: {{}}}}\n"
    with Plain(build, config) as node, ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda number: node.create(name=f"job-{number}", schedule=YEARLY, executor="noop", config={}), range(count)))
        list(pool.map(lambda number: node.trigger(f"job-{number}"), range(count)))
        wait_for(lambda: node.successes() == count, "all runs")
        return anonymous_kib(node.process.pid)


def measure(options, name, build, side):
    if name == "memory":
        return memory(build, options.many)
    with Counted(build, options.profiles and options.profiles / f"{name}.{side}") as node:
        begun_s = time.monotonic()
        figure = COUNTED[name](node, options.jobs)
        if time.monotonic() - begun_s > FIRST_CHECK_S:
            print(f"{name}, {side}: the figure may include checks of jobs; lower --jobs or the load of the machine", file=sys.stderr)
        return figure


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", type=Path, help="the build directory of the version to compare with")
    parser.add_argument("names", nargs="*", default=FIGURES)
    parser.add_argument("--jobs", type=int, default=200)
    parser.add_argument("--many", type=int, default=20000, help="the jobs of `memory`")
    parser.add_argument("--profiles", type=Path, help="a directory that gets the files for callgrind_annotate")
    options = parser.parse_args()
    if unknown := set(options.names) - set(FIGURES):
        parser.error(f"no such figure: {', '.join(unknown)}")
    require_optimised(options.old.resolve())

    for name in options.names:
        old, new = measure(options, name, options.old.resolve(), "old"), measure(options, name, BUILD, "new")
        ratio, target = new / old, TARGETS.get(name, NOISE)
        print(json.dumps({"name": name, "old": round(old), "new": round(new), "ratio": round(ratio, 3), "target": target, "met": ratio <= target}), flush=True)


if __name__ == "__main__":
    main()
