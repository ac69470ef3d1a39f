"""Runs a real cluster under faults and checks its history.

    python3 -B tests/integration/faults/run.py [--nodes 3|5] [--backend NAME] [--fault NAME|mix|disasters] [--seed N] [--faults N]
                                               [--no-tokens] [--upgrade [BUILD]] [--no-syncs]
    python3 -B tests/integration/faults/run.py --all [--seed N] [--faults N]

The exit code is 0 if every rule of docs/internals/faults.md holds. The seed determines the schedule of faults and the actions of clients;
the exact timing depends on the machine. --all runs three and five nodes with both backends, each with its own seed.
"""
import argparse
import itertools
import json
import os
import random
import shutil
import subprocess
import sys
import time
from collections import Counter
from contextlib import ExitStack
from pathlib import Path

import check_pipelines
import check_registers
import check_slots
import check_starts
from support import network as net
from support import releases
from check_hosts import clock
from documents import Documents
from faults import FAULTS, KINDS, PATIENCE_S, UPGRADE, deck, run_for
from support.harness import BUILD, wait_for
from jobs import Jobs
from support.network import Network
from nodes import JOBS, Cluster
from operators import TRIGGERED, Operators
from pipelines import Calls, Rounds
from registers import Clients
from rotations import Rotations
from silences import Silences

CALM_S = 8.0  # before the first fault and after the last
HEALED_S = 60  # time for the next run to end after the faults
LONG_FAULTS = 20  # in runs with at least so many faults and 3 nodes, the mix includes faults that take a minute or two
FIRST_SEED = int(os.environ.get("CHRONOS_TEST_SEED", "13"))
NAMES = ("mix", "disasters", *FAULTS)
CLUSTERS = ((3, "lmdb"), (5, "sqlite"), (5, "lmdb"), (3, "sqlite"))


def add_shared_flags(parser):
    parser.add_argument("--backend", default=os.environ.get("CHRONOS_TEST_BACKEND", "lmdb"))
    parser.add_argument("--upgrade", nargs="?", const=True, metavar="BUILD",
                        help="start with the last release, and upgrade during the faults. Without BUILD, the test builds it, for lmdb")


def first_build(chosen):
    if chosen.upgrade is True:
        return releases.build(releases.NEWEST_RELEASE.commit, "chronos-agent")
    return Path(chosen.upgrade or BUILD).resolve()


def arguments():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--all", action="store_true", help="three and five nodes, both backends, one after the other")
    parser.add_argument("--nodes", type=int, choices=(3, 5), default=3)
    parser.add_argument("--fault", choices=NAMES, default="mix", metavar="NAME", help=", ".join(NAMES))
    parser.add_argument("--without", action="append", default=[], choices=tuple(FAULTS), metavar="NAME", help="leave out of the mix")
    parser.add_argument("--seed", type=int, default=FIRST_SEED)
    parser.add_argument("--faults", type=int, default=len(KINDS) + 2, help="for each cluster; each takes about 15 s. The default is one round of the mix")
    parser.add_argument("--no-tokens", action="store_true", help="list the peers in the files, without TLS")
    parser.add_argument("--no-syncs", action="store_true", help="the nodes skip their syncs, so that power_cut_all must fail the test")
    add_shared_flags(parser)
    return parser.parse_args()


class Test:
    def __init__(self, chosen, folder):
        self.chosen, self.folder = chosen, folder
        self.rng = random.Random(chosen.seed)
        self.deck = deck(self.rng, chosen.without, chosen.faults >= LONG_FAULTS and chosen.nodes == 3)
        self.began = time.time()
        self.disturbances, self.count = [], Counter()
        self.problems = []
        self.network = Network(folder)
        net.enter(self.network.switch)  # this process and its threads are the clients
        self.cluster = Cluster(folder, self.network, chosen.nodes, chosen.backend, has_tokens=not chosen.no_tokens, build=first_build(chosen))

    def say(self, text):
        """With the time of day, as in the logs."""
        print(f"{clock(time.time())}  {text}", flush=True)

    # --- faults ---

    def happen(self, faults, seconds):
        """Enters all of these faults one after the other, so that they overlap."""
        begin = time.time()
        with ExitStack() as stack:
            for fault in faults:
                self.say(f"{fault.name}: {stack.enter_context(fault.happen(self.cluster, self.rng))}")
                self.count[fault.name] += 1
            run_for(seconds)
            self.look_for_dead()
        if any(fault.planned for fault in faults):
            for node in filter(lambda n: n.runs(), self.cluster.nodes):
                wait_for(node.is_ready, f"{node.name} to be ready again", PATIENCE_S)
        end = time.time()
        self.say(f"over after {end - begin:.1f} s")
        together = len(faults) > 1  # two minorities may be a majority
        for fault in faults:
            self.disturbances.append(check_slots.Disturbance(fault.name, begin, end, fault.stops or together, fault.ahead_s,
                                                             fault.freezes, fault.planned and not together))
        for node in self.cluster.dead():
            self.problems.append(f"{node.name} is not running after {[f.name for f in faults]}")
            node.start()

    def look_for_dead(self):
        for node in self.cluster.nodes:
            if node.process.poll() not in (None, -9) and not node.is_stopped:
                self.problems.append(f"{node.name} ended by itself with {node.process.poll()}:\n{node.log()[-2000:]}")

    def choose(self):
        if self.chosen.fault != "mix":
            return [FAULTS[self.chosen.fault]]
        first = next(self.deck)
        if first.alone or self.rng.random() >= 0.3:
            return [first]
        second = next(self.deck)
        if first.goes_with(second):
            return [first, second]
        self.deck = itertools.chain([second], self.deck)
        return [first]

    def upgrade_nodes(self):
        """The upgrades are spread evenly over the test, and each happens during a further fault."""
        size = len(self.cluster.nodes)
        while self.count["upgrade"] < min(size, self.drawn() * (size + 1) // self.chosen.faults):
            other = self.rng.choice([fault for fault in FAULTS.values() if fault.goes_with(UPGRADE)])
            self.happen([other, UPGRADE], self.rng.uniform(2, 6))

    def drawn(self):
        return self.count.total() - 2 * self.count["upgrade"]

    def goes_on(self):
        return self.drawn() < self.chosen.faults and not self.problems

    def disturb(self):
        if self.chosen.fault == "disasters":
            return self.go_through(KINDS["disaster"])
        while self.goes_on():
            self.happen(self.choose(), self.rng.uniform(2, 15))
            run_for(self.rng.choice((0.5, 3, 15)))  # with and without time to recover
            if self.chosen.upgrade:
                self.upgrade_nodes()

    def go_through(self, names):
        """Each of these faults once, in random order; and again while faults are left."""
        while self.goes_on():
            for name in self.rng.sample(names, len(names)):
                self.happen([FAULTS[name]], self.rng.uniform(2, 4))
                run_for(2)

    # --- the complete test ---

    def run(self):
        self.cluster.form()
        self.say("formed")
        jobs, registers = Jobs(self.cluster), Clients(self.cluster, self.chosen.seed)
        documents, operators = Documents(self.cluster, self.chosen.seed), Operators(self.cluster, self.chosen.seed)
        jobs.create(is_old_release=bool(self.chosen.upgrade))
        rounds, calls = Rounds(self.cluster, self.chosen.seed), Calls(self.cluster, self.chosen.seed)
        rotations = Rotations(self.cluster, self.chosen.seed)
        clients = (registers, documents, operators, rounds, calls, rotations, Silences(self.cluster))
        for one in clients:
            one.start()
        for node in self.cluster.nodes if self.chosen.no_syncs else ():
            node.skip_syncs()
        run_for(CALM_S)
        self.disturb()
        self.cluster.settle()
        self.cluster.await_level(releases.LEVEL)
        if self.chosen.upgrade:  # commands must also survive at the new level, and the mix may have had its restart already
            self.happen([FAULTS["rolling_restart"]], 0)
        self.say("healed")
        calls.stop()  # its last calls become due meanwhile
        run_for(CALM_S)
        for one in clients:
            one.stop()
        jobs.disable()
        registers.read_all()
        self.problems += rotations.check() + self.cluster.leaks()
        self.judge(jobs, registers, documents, operators)
        self.judge_pipelines(rounds, calls)

    def judge_pipelines(self, rounds, calls):
        self.problems += rounds.problems + calls.problems
        rounds.finish(HEALED_S)
        calls.finish(HEALED_S)
        history = {"rounds": rounds.rounds, "calls": calls.calls, "call_runs": calls.runs(), "traces": rounds.traces(),
                   "disturbances": [vars(d) for d in self.disturbances], "on_node_loss": rounds.read(f"{JOBS}/step-top")["on_node_loss"]}
        (self.folder / "pipelines.json").write_text(json.dumps(history))
        self.problems += check_pipelines.judge(history)
        counts = rounds.counts + calls.counts
        self.problems += [f"the test had no {name}" for name in ("resumes", "approve", "calls") if not counts[name]]
        print("pipelines: " + ", ".join(f"{name} {count}" for name, count in sorted(counts.items())), flush=True)

    def judge(self, jobs, registers, documents, operators):
        history = {"jobs": jobs.jobs, "executions": self.executions(jobs), "effects": jobs.effects(),
                   "missed": {name: self.cluster.nodes[0].read_list(f"{JOBS}/{name}/missed", "missed") for name in jobs.jobs},
                   "disturbances": [vars(d) for d in self.disturbances], "nodes": [n.name for n in self.cluster.nodes],
                   "events": self.cluster.events}
        (self.folder / "history.json").write_text(json.dumps(history))
        verdict = check_slots.judge(history)
        wrong = check_registers.judge(registers.registers)
        lost = documents.check(self.cluster.nodes) + operators.check(history["executions"][TRIGGERED])
        self.problems += verdict.lines() + [f"{kind}: {text}" for kind, texts in wrong.items() for text in texts]
        self.problems += [f"acknowledged: {text}" for text in lost]
        self.tally(verdict, registers, wrong, documents, operators)
        self.judge_starts(history)

    def judge_starts(self, history):
        verdict = check_starts.judge(history)
        self.problems += verdict.lines()
        has_restarts = any(self.count[name] for name in KINDS["restart"])
        if has_restarts and not verdict.counts["survived a restart"]:
            self.problems.append("no command survived a restart")
        print("commands:  " + ", ".join(f"{what} {count}" for what, count in sorted(verdict.counts.items())), flush=True)

    def executions(self, jobs):
        """The executions of each job after all runs have ended; every node must have the same."""
        executions, (first, *others) = {}, self.cluster.nodes
        for name in jobs.jobs:
            path = f"{JOBS}/{name}/executions"

            def count_open(name=name, path=path):
                executions[name] = first.read_list(path, "executions")
                return sum(run["status"] in ("pending", "running") for run in executions[name])
            try:
                while left := count_open():  # due times that have waited for their node run in turn
                    wait_for(lambda left=left: count_open() < left, f"a run of {name} to end", HEALED_S)
            except AssertionError:
                continue  # counted as open
            self.problems += [f"{node.name} tells another history of {name} than {first.name}" for node in others
                              if node.read_list(path, "executions") != executions[name]]
        return executions

    def tally(self, verdict, registers, wrong, documents, operators):
        operations = registers.tally()
        print(f"seed {self.chosen.seed}, {self.chosen.nodes} nodes, {self.chosen.backend}, {time.time() - self.began:.0f} s")
        print("faults:    " + (", ".join(f"{name} {count}" for name, count in sorted(self.count.items())) or "none"))
        print(f"slots:     {verdict.slots}, runs {verdict.runs}, taken over {verdict.retaken}, given up {verdict.given_up}"
              + "".join(f", {reason} {count}" for reason, count in sorted(verdict.skipped.items()))
              + f"; the latest began {verdict.latest_s:.1f} s behind its slot")
        print("judged:    " + ", ".join(f"{kind} {len(getattr(verdict, kind))}" for kind in verdict.KINDS))
        print(f"registers: {len(registers.registers)}, operations {sum(operations.values())}: "
              + ", ".join(f"{name} {count}" for name, count in operations.items())
              + "; " + ", ".join(f"{kind} {len(texts)}" for kind, texts in wrong.items()))
        print(f"documents: {sum(map(len, documents.documents))}, writes {sum(documents.counts.values())}: "
              + ", ".join(f"{name} {count}" for name, count in sorted(documents.counts.items()))
              + f"; lost or wrong {len(documents.problems)}")
        print("operators: " + ", ".join(f"{name} {count}" for name, count in sorted(operators.counts.items()))
              + f"; lost or wrong {len(operators.problems)}", flush=True)


def keep(folder):
    """Keeps the logs and traces of a failed test; the data directories disappear with their mounts."""
    kept = Path(os.environ.get("CHRONOS_FAULTS_KEEP", BUILD)) / f"faults-{folder.name.removeprefix(net.PREFIX)}"
    shutil.copytree(folder, kept, ignore=shutil.ignore_patterns("disks", "old-data", "lock", "shim.so", "trace", "control"))
    return kept


def run_one(chosen, make_test, flags):
    net.sweep()
    folder, lock = net.make_work_folder()
    print(" ".join(f"--{flag} {getattr(chosen, flag)}" for flag in flags) + f"; work folder {folder}", flush=True)
    test = None
    try:
        test = make_test(chosen, folder)
        test.run()
        problems = test.problems
    except Exception as reason: # pylint: disable=broad-except
        import traceback
        traceback.print_exc()
        problems = [*(test.problems if test else []), f"the test broke off: {type(reason).__name__}: {reason}"]
    finally:
        if test:
            test.cluster.close()
            test.network.close()
    for problem in problems[:50]:
        print(f"WRONG: {problem}")
    if problems:
        print(f"{len(problems)} problems; logs and traces: {keep(folder)}")
    net.remove_work_folder(folder)
    lock.close()
    print("FAILED" if problems else "passed")
    return 1 if problems else 0


def run_all(chosen):
    """Runs each test in its own process, because a process stays in the network that it has entered."""
    codes = []
    for i, (nodes, backend) in enumerate(CLUSTERS):
        codes.append(subprocess.run(
            [sys.executable, "-B", __file__, "--nodes", str(nodes), "--backend", backend, "--fault", chosen.fault, "--seed",
             str(chosen.seed + i), "--faults", str(chosen.faults), *["--no-tokens"] * chosen.no_tokens,
             *(text for name in chosen.without for text in ("--without", name))], check=False).returncode)
    print(f"\n--all --seed {chosen.seed} --faults {chosen.faults}")
    for i, ((nodes, backend), code) in enumerate(zip(CLUSTERS, codes)):
        print(f"{nodes} nodes, {backend}, seed {chosen.seed + i}: {'FAILED' if code else 'passed'}")
    return 1 if any(codes) else 0


def main():
    chosen = arguments()
    if chosen.all and (chosen.upgrade or chosen.no_syncs):
        raise SystemExit("--upgrade and --no-syncs are for one cluster: leave out --all")
    if os.geteuid() != 0:
        raise SystemExit("the fault tests make network namespaces and mounts: run them as root")
    return run_all(chosen) if chosen.all else run_one(chosen, Test, ("nodes", "backend", "fault", "faults", "seed"))


if __name__ == "__main__":
    sys.exit(main())
