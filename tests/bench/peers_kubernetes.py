"""Kubernetes CronJobs for peers.py, on a control plane without a node. Call it inside kube.main()."""
import json
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import kube
from kubernetes import NAMESPACE, STEPS, create_cron_job, watch
from peers_trial import Start
from processes import cpu_s
from servers import BenchError

# With the default of 20 requests a second, the controllers cannot start 1,000 jobs in a minute.
FLAGS = ("--kube-api-qps=5000", "--kube-api-burst=5000", "--concurrent-cron-job-syncs=20", "--concurrent-job-syncs=20")


class CronJobs:
    """A run starts when a watch reports its pod."""

    def __init__(self, stack: ExitStack) -> None:
        self.cluster = kube.Cluster()
        stack.callback(self.close)
        self.cluster.start_api()
        self.restart()

        self.cluster.namespace(NAMESPACE)
        self.events: list[tuple[float, bytes]] = []
        watch(self.cluster, STEPS["pod"], self.events)

    def close(self) -> None:
        for name in list(self.cluster.processes):
            self.cluster.stop(name)

    def schedule(self, count: int, minutes: str) -> None:
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda job: create_cron_job(self.cluster, f"job-{job}", f"{minutes} * * * *"), range(count)))

    def kill(self) -> None:
        self.cluster.stop("kube-controller-manager")

    def restart(self) -> None:
        self.cluster.start_controllers(*FLAGS)

    def start_count(self) -> int:
        return len(self.events)

    def starts(self) -> list[Start]:
        if len(self.cluster.pods(NAMESPACE)) != len(self.events):
            raise BenchError("the watch has not reported each pod")

        starts = []
        for at, line in self.events:
            _, job, minute, _ = json.loads(line)["object"]["metadata"]["name"].split("-")
            starts.append(Start(int(job), 60 * int(minute), at))
        return starts

    def cpu_s(self) -> float:
        return sum(map(cpu_s, self.pids()))

    def pids(self) -> list[int]:
        return [process.pid for process in self.cluster.processes.values()]
