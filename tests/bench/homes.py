"""Measures the choice of nodes in a cluster of three on loopback.

    python3 -B tests/bench/homes.py [--jobs 3000]

Prints one line of JSON. `spread`: how many of so many new command jobs, all due at once, have succeeded on each node. `late_s`: the
latest start of 30 jobs that are due just after a follower, or the leader, has frozen; a third of them have their home there.
"""
import argparse
import json
import signal
import time
from collections import Counter

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from support.harness import instant, rfc3339, wait_for
from support.members import Cluster


def create_jobs(node, count, schedule):
    for number in range(count):
        node.create(name=f"job-{number}", schedule=schedule, command="true")


def successes(node, count):
    def are_complete():
        time.sleep(1)  # the list would take time from the runs
        runs = node.all_pages("/api/v1/executions", "executions", status="success", limit=500)
        return len(runs) >= count and runs
    return wait_for(are_complete, "the runs", 300)


def spread(count):
    with Cluster().with_elections() as cluster:
        create_jobs(cluster.leader(), count, f"@at {rfc3339(int(time.time()) + 5 + count // 100)}")
        return dict(Counter(run["node_id"] for run in successes(cluster.leader(), count)))


def lateness(freezes_leader):
    with Cluster().with_elections() as cluster:
        observer, follower = cluster.followers()
        victim = cluster.leader() if freezes_leader else follower
        due = int(time.time()) + 8
        create_jobs(observer, 30, [f"@at {rfc3339(due - 4)}", f"@at {rfc3339(due)}"])
        time.sleep(due - 0.1 - time.time())
        victim.process.send_signal(signal.SIGSTOP)
        return round(max(instant(run["started_at"]) for run in successes(observer, 60)) - due, 2)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", type=int, default=3000)
    print(json.dumps({"spread": spread(parser.parse_args().jobs), "late_s": {"follower": lateness(False), "leader": lateness(True)}}))
