"""The figures of hosts.py that use real agents."""
import contextlib
import ctypes
import os
import statistics
import subprocess
import tempfile
import time
from pathlib import Path

import hosts_peers
from support.agents import LISTENS, Agent, token
from support.harness import BUILD, instant, wait_for
from hosts_swarm import create_spread, end_jobs
from support.members import Cluster
from processes import anonymous_kib, family

START_JOBS, WARM_UP_S = 10, 1
CLOCK = "exec date +%s.%N"
CLONE_NEWNET = 0x40000000


@contextlib.contextmanager
def real_agents(count):
    """Yields the leader of three nodes, and the agents. Each agent chooses its node."""
    with contextlib.ExitStack() as stack:
        node = stack.enter_context(Cluster(extra=LISTENS).with_elections()).leader()
        wait_for(lambda: len(node.get("/api/v1/host-key").json["addresses"]) == 3, "the addresses of all nodes")
        word = token(node, uses=count)
        yield node, [stack.enter_context(Agent(f"host-{number}").join(word)) for number in range(count)]


def agent_memory(options):
    with real_agents(1) as (node, [agent]):
        node.create(name="job", schedule="@manually", command="true", placement={"hosts": [agent.name]})
        for _ in range(20):
            assert node.ended(node.trigger("job")["id"])["status"] == "success"
        time.sleep(2)
        pids = family(agent.process.pid)
        mib = sum(map(anonymous_kib, pids)) / 1024
    return {"anonymous_mib": round(mib, 2), "processes": len(pids), "target": "4 MiB", "met": mib <= 4}


def percentiles(seconds):
    ordered = sorted(seconds)
    return {name: round(1000 * ordered[round(share * (len(ordered) - 1))], 1) for name, share in {"p50": 0.5, "p99": 0.99, "max": 1}.items()}


def clock_delay_s():
    began = time.time()
    return float(subprocess.run(["sh", "-c", CLOCK], check=True, capture_output=True).stdout) - began


def start(options):
    with real_agents(1) as (node, [agent]):
        jobs = create_spread(node, "start", START_JOBS, command=CLOCK, placement={"hosts": [agent.name]})
        counts_from = time.time() + WARM_UP_S
        time.sleep(WARM_UP_S + options.seconds)
        counts_until = time.time()
        runs = [node.execution(run["id"]) for run in end_jobs(node, jobs) if counts_from <= instant(run["scheduled_time"]) < counts_until]
    by_command = percentiles(float(run["output"]) - instant(run["scheduled_time"]) for run in runs)
    return {"runs": len(runs), "command_ms": by_command,
            "started_at_ms": percentiles(instant(run["started_at"]) - instant(run["scheduled_time"]) for run in runs),
            "command_alone_ms": percentiles(clock_delay_s() for _ in range(100)), "target": "p99 10 ms", "met": by_command["p99"] <= 10}


@contextlib.contextmanager
def chronos(count):
    with real_agents(count) as (node, _):
        environment = {"PATH": os.environ["PATH"], "CHRONOSCTL_SERVER": f"127.0.0.1:{node.port}"}
        yield lambda script: subprocess.run([BUILD / "bin" / "chronosctl", "host", "run", "*", "--", script], env=environment,
                                            check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def leave_network():
    """From here on, this process and its new children have only a loopback interface of their own."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "`command` needs root, for a network namespace")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def time_command(run, folder, options):
    """The first trial warms up, and does not count."""
    times = []
    for _ in range(options.trials + 1):
        with tempfile.NamedTemporaryFile("r", dir=folder) as file:
            os.chmod(file.name, 0o666)
            began = time.time()
            run(f"date +%s.%N >>{file.name}")
            ended, starts = time.time(), list(map(float, file))
        assert len(starts) == options.agents, f"the command ran {len(starts)} times"
        times.append((round(ended - began, 3), round(max(starts) - began, 3)))
    whole, last_start = zip(*times[1:])
    return {"median_s": statistics.median(whole), "last_start_s": statistics.median(last_start), "trials_s": whole}


def command(options):
    leave_network()
    figures = {}
    with tempfile.TemporaryDirectory(prefix="chronos-bench-") as name:
        folder = Path(name)
        folder.chmod(0o755)
        for system, hosts in {"chronos": chronos(options.agents), "ansible": hosts_peers.ansible(folder / "ansible", options.agents),
                              "nomad": hosts_peers.nomad(options.nomad, folder / "nomad", options.agents)}.items():
            with hosts as run:
                figures[system] = time_command(run, folder, options)
    ratio = min(figures["ansible"]["median_s"], figures["nomad"]["median_s"]) / figures["chronos"]["median_s"]
    return {"agents": options.agents, **figures, "times_as_fast": round(ratio, 1), "target": "5 times", "met": ratio >= 5}
