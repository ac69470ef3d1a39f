# ctest: tier=long part=faults
"""Three nodes share storage on which each sync is slow. They run their jobs, also after the leader has died. If syncs are far too slow for that,
an alert names the disk. The result depends on chance, so ten trials run side by side, each in its own network namespace.

    python3 -B tests/integration/faults/slow_storage.py [TRIALS]
"""
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from support.harness import Receiver, instant, wait_for
from support.held_syncs import Syncs, alerts
from support.members import Cluster, write
from support.network import ALONG, run

TRIALS = 10
SYNC_MS, HOPELESS_SYNC_MS = 2000, 12000
EVERY_S, RUNS = 15, 6
FAILOVER_S, ALERT_S = 120, 150


def due_times(receiver):
    return sorted(instant({key.lower(): value for key, value in headers.items()}["x-chronos-scheduled-time"]) for _, _, headers, _ in receiver.received)


def trial(sync_ms):
    cluster = Cluster().with_elections()
    syncs = [Syncs(node) for node in cluster.nodes]
    with Receiver() as work, Receiver() as ops, cluster:
        leader = cluster.leader()
        assert leader.put("/api/v1/notifiers/ops", {"webhook": {"url": ops.url}}).status == 201
        write(leader, name="report", schedule=f"*/{EVERY_S} * * * * *", webhook={"url": work.url})
        wait_for(lambda: work.received, "the first run")
        for one in syncs:
            one.take(sync_ms)

        if sync_ms == HOPELESS_SYNC_MS:
            wait_for(lambda: any("the disk of" in cause for cause in alerts(ops).values()), "an alert that names the disk", ALERT_S)
            return f"alerts: {', '.join(alerts(ops))}"

        wait_for(lambda: len(work.received) > RUNS, f"{RUNS} runs", (RUNS + 1) * EVERY_S)
        times = due_times(work)
        assert times == [times[0] + EVERY_S * i for i in range(len(times))], times
        # The disks do not slow down at the same instant, so the leader may have lost its role to one that was still fast.
        assert all(title.endswith("has a slow disk") for title in alerts(ops)), alerts(ops)

        cluster.leader().kill9()
        wait_for(lambda: due_times(work)[-1] > times[-1] + EVERY_S, "runs under the next leader", FAILOVER_S)
        return f"{RUNS} of {RUNS} runs, and more after the death of the leader"


def run_apart(sync_ms):
    done = subprocess.run([*ALONG, "unshare", "--net", "--pid", "--kill-child", "--mount-proc", sys.executable, "-B", __file__, "--trial", str(sync_ms)],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    print(f"syncs of {sync_ms} ms, {'FAILED' if done.returncode else 'ok'}: {done.stdout.strip()}", flush=True)
    return done.returncode == 0


def main(arguments):
    if arguments[:1] == ["--trial"]:
        run("ip", "link", "set", "lo", "up")
        print(trial(int(arguments[1])))
        return 0

    delays = [SYNC_MS] * (int(arguments[0]) if arguments else TRIALS) + [HOPELESS_SYNC_MS]
    with ThreadPoolExecutor(len(delays)) as pool:
        return 0 if all(list(pool.map(run_apart, delays))) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
