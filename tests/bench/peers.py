"""Gives the same jobs to Chronos and to the schedulers that users would pick instead. Needs root, and about four minutes for each.

    python3 -B tests/bench/peers.py [chronos] [chronos_at_most_once] [cron] [systemd] [kubernetes] [--jobs 1000] [--minutes 2]

Prints one line of JSON for each scheduler. README.md explains the figures, and what is not comparable."""
import argparse
import json
import os
import signal
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "kubernetes"))
import kube
import machine
from load import say
from peers_guests import Chronos, ChronosAtMostOnce, Cron, Timers
from peers_kubernetes import CronJobs
from peers_trial import trial

PEERS = {"chronos": Chronos, "chronos_at_most_once": ChronosAtMostOnce, "cron": Cron, "systemd": Timers, "kubernetes": CronJobs}


def measure(options: argparse.Namespace) -> None:
    signal.signal(signal.SIGTERM, lambda *ignored: sys.exit(143))  # so that the guest is stopped
    with ExitStack() as stack:
        figures = trial(PEERS[options.inside](stack), options.jobs, options.minutes)
        print(json.dumps({"name": options.inside, "jobs": options.jobs, **figures, "load_1m": machine.load_average()}), flush=True)


def measure_in_namespaces(name: str) -> int:
    say(name)
    line = [sys.executable, "-B", *sys.argv, "--inside", name]
    if name == "kubernetes":
        return subprocess.call(line)  # kube.main() downloads its programs before it leaves the network
    return subprocess.call(["unshare", "--net", "--mount", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", *line])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", default=list(PEERS))
    parser.add_argument("--jobs", type=int, default=1000)
    parser.add_argument("--minutes", type=int, choices=range(1, 51), metavar="1..50", default=2, help="undisturbed due times before the kills")
    parser.add_argument("--inside", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if unknown := set(options.names) - set(PEERS):
        parser.error(f"no such scheduler: {', '.join(unknown)}")
    if os.geteuid() != 0:
        parser.error("guests and namespaces need root")

    if options.inside == "kubernetes":
        kube.main(lambda: measure(options))
    elif options.inside:
        measure(options)
    elif failed := [name for name in options.names if measure_in_namespaces(name) != 0]:
        sys.exit(f"not measured: {', '.join(failed)}")


if __name__ == "__main__":
    main()
