"""Measures three nodes with many hosts. README.md describes the figures.

    python3 -B tests/bench/hosts.py [--hosts 10000] [NAME...]

Prints one line of JSON for each figure. The exit code says whether everything could be measured, not whether a target was met.
"""
import argparse
import json
import tempfile
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent

import measured_build  # noqa: F401 (it refuses a build without optimisation)
import hosts_autonomous  # noqa: E402
import hosts_real  # noqa: E402
import hosts_swarm  # noqa: E402
import hosts_watched  # noqa: E402
import machine  # noqa: E402

# In this order: `kill` leaves two nodes, and `command` leaves the machine's network.
OF_SWARM = {"idle": hosts_swarm.idle, "state": hosts_swarm.state, "round": hosts_swarm.rounds, "dead": hosts_swarm.dead,
            "inventory": hosts_autonomous.inventory, "copies": hosts_autonomous.copies, "kill": hosts_swarm.kill}
OF_OWN_SITE = {"loss": hosts_swarm.loss, "backlog": hosts_autonomous.backlog, "watched": hosts_watched.watched}
OF_AGENTS = {"agent": hosts_real.agent_memory, "start": hosts_real.start, "command": hosts_real.command}


def parse():
    parser = argparse.ArgumentParser(description="Measures three nodes with many hosts.")
    parser.add_argument("names", nargs="*", metavar="NAME", help=f"{', '.join([*OF_SWARM, *OF_OWN_SITE, *OF_AGENTS])}; default: all")
    parser.add_argument("--hosts", type=int, default=10000, help="hosts of the load generator")
    parser.add_argument("--seconds", type=int, default=20, help="duration of `idle` and `start`; `idle` needs a multiple of 10")
    parser.add_argument("--trials", type=int, default=3, help="of `round` and `command`")
    parser.add_argument("--jobs", type=int, default=2, help="of `state` and `backlog`")
    parser.add_argument("--rounds", type=int, default=12, help="of each job of `state`; at least 6")
    parser.add_argument("--entries", type=int, default=30, help="of each host, in `inventory`, `copies` and `watched`")
    parser.add_argument("--minutes", type=int, default=2, help="that `watched` measures")
    parser.add_argument("--returning", type=int, default=1000, help="hosts of `backlog`")
    parser.add_argument("--agents", type=int, default=30, help="of `command`")
    parser.add_argument("--nomad", default="nomad", help="the program, for `command`")
    options = parser.parse_args()
    unknown = set(options.names) - {*OF_SWARM, *OF_OWN_SITE, *OF_AGENTS}
    if unknown or options.rounds < 6:
        parser.error(f"unknown figure: {', '.join(sorted(unknown))}" if unknown else "--rounds must be at least 6")
    return options


def main():
    options = parse()
    with tempfile.TemporaryDirectory() as folder:
        description = machine.describe(Path(folder))

    def chosen(figures):
        return [(name, measure) for name, measure in figures.items() if name in options.names or not options.names]

    def show(name, figure):
        print(json.dumps({"name": name, **figure, "at": time.strftime("%FT%TZ", time.gmtime()), "load_1m": machine.load_average(),
                          "machine": description}), flush=True)

    if chosen(OF_SWARM):
        with hosts_swarm.Site(options.hosts) as site:
            for name, measure in chosen(OF_SWARM):
                show(name, {"hosts": options.hosts, **measure(site, options)})
    for name, measure in chosen({**OF_OWN_SITE, **OF_AGENTS}):
        show(name, measure(options))


if __name__ == "__main__":
    main()
