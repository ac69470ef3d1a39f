"""Measures the time from a due time to its Kubernetes Job, beside CronJobs: `python3 -B tests/bench/kubernetes.py`. README.md explains it."""
import argparse
import http.client
import json
import statistics
import sys
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "kubernetes"))
import measured_build  # noqa: F401 (it refuses a build without optimisation)
import kube
import cases
import machine
from support.harness import Node, wait_for

NAMESPACE = "bench"
STEPS = {"job": f"/apis/batch/v1/namespaces/{NAMESPACE}/jobs", "pod": f"/api/v1/namespaces/{NAMESPACE}/pods"}


def watch(cluster, path, events):
    """Appends the time at which each new object is reported, and the line of JSON. The objects' own times have whole seconds only."""
    connection = http.client.HTTPSConnection(kube.OUTSIDE, kube.PORT, context=cluster.tls)
    connection.request("GET", path + "?watch=1&resourceVersion=0", headers={"Authorization": f"Bearer {cluster.admin_token}"})
    answer = connection.getresponse()
    assert answer.status == 200, answer.read()

    def read():
        try:
            for line in answer:
                if line.startswith(b'{"type":"ADDED"'):
                    events.append((time.time(), line))
        except (OSError, http.client.HTTPException):
            pass  # the cluster has ended; measure() notices missing objects
    threading.Thread(target=read, daemon=True).start()


def create_cron_job(cluster, name, schedule):
    pod = cases.template(("main", "true"), restartPolicy="Never")["pod_template"]
    cluster.create({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": name, "namespace": NAMESPACE},
                    "spec": {"schedule": schedule, "timeZone": "UTC", "jobTemplate": {"spec": {"backoffLimit": 0, "template": pod}}}})


def create_job(node, name, schedule):
    node.create(name=name, schedule=schedule, concurrency="allow", executor="kubernetes", config=cases.template(("main", "true")))


def measure(cluster, create, count, minutes):
    """Returns the seconds from the due time to each Kubernetes Job and pod."""
    times = {step: [] for step in STEPS}
    for step, path in STEPS.items():
        watch(cluster, path, times[step])
    due = (int(time.time() + 10 + count * 0.05) // 60 + 1) * 60
    schedule = ",".join(str((due // 60 + minute) % 60) for minute in range(minutes)) + " * * * *"
    for number in range(count):
        create(f"job-{number}", schedule)
    assert time.time() < due - 2, "the machine is too busy: the jobs were not ready before their due time"
    wait_for(lambda: all(len(found) >= count * minutes for found in times.values()), "all pods", 60 * minutes + 900)
    assert len(cluster.jobs(NAMESPACE)) == count * minutes, "a due time has two Kubernetes Jobs"
    return {step: [at - due - 60 * (index // count) for index, (at, _) in enumerate(found)] for step, found in times.items()}


def trial(system, count, minutes, qps):
    """Each trial has a new cluster with the same settings, so that no trial pays for the objects of another."""
    cluster = kube.Cluster()
    try:
        cluster.start_api()
        cluster.start_controllers(*([f"--kube-api-qps={qps}", f"--kube-api-burst={qps}"] if qps else []))
        with Node(cases.settings(cluster, {NAMESPACE: None}, {"max_concurrent": 2 * count * minutes}, default_start_timeout="1h")) as node:
            cases.await_level(node)
            create, target = (create_job, node) if system == "chronos" else (create_cron_job, cluster)
            return measure(cluster, lambda name, schedule: create(target, name, schedule), count, minutes)
    finally:
        for name in list(cluster.processes):
            cluster.stop(name)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", type=int, nargs="+", default=[1, 1000])
    parser.add_argument("--minutes", type=int, default=5, help="due times of a single job; more jobs are due once")
    parser.add_argument("--qps", type=int, help="requests a second for each controller of Kubernetes, instead of its default of 20")
    arguments = parser.parse_args()
    for count in arguments.jobs:
        for system in ("chronos", "cronjob"):
            delays = trial(system, count, arguments.minutes if count == 1 else 1, arguments.qps)
            figures = {f"{step}_{name}_s": round(function(values), 3) for step, values in delays.items()
                       for name, function in (("median", statistics.median), ("max", max))}
            print(json.dumps({"system": system, "jobs": count, "qps": arguments.qps or 20, **figures, "load_1m": machine.load_average()}), flush=True)


if __name__ == "__main__":
    kube.main(main)
