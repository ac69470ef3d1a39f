"""Runs three nodes and 20 agents under faults, and checks the runs on the hosts.

    python3 -B tests/integration/faults/run_hosts.py [--backend NAME] [--seed N] [--rounds N] [--upgrade [BUILD]] [--no-syncs]

The exit code is 0 if every rule of docs/internals/faults.md holds. A round has each fault of hosts, and takes about two minutes.
The test ends with restores.
"""
import argparse
import json
import os
import random
import signal
import sys
import time
from contextlib import ExitStack, contextmanager

import check_autonomous
import check_hosts
from support import network as net
from support import releases
from autonomous_jobs import AutonomousJobs, backlog
from check_hosts import DELAYS, KILLS, MISDATES, OPEN, REPORT_S, SILENCES
from faults import FAULTS, KINDS, UPGRADE, run_for
from support.harness import BUILD, instant, wait_for
from host_faults import HOST_FAULTS, NO_AGENTS
from host_jobs import NAMES, HostJobs
from host_machines import FIRST_NUMBER, Host
from nodes import JOBS, PATIENCE_S, Cluster, certain, power_off
from operated_jobs import OPERATIONS, OWN_HOST, OperatedJobs
from rotations import Rotations
from run import add_shared_flags, first_build, run_one

NODE_KINDS = ("kill", "power", "pause", "partition", "clock", "disk")
# These last until the cluster has given the host up. The first kind leaves commands running, which only their lease can end.
SILENT_OUTAGES = ("cut", "deaf", "kill_keeper", "pause_keeper")  # the keeper replaces a paused network process
REBOOTS = ("reboot", "old_journal")
OTHER_OUTAGES = (*REBOOTS, "pause_machine")
HOST_FAULTS_AT_ONCE = 4
OWN_HOST_FAULTS = ("wrong_host_clock", "wrong_host_clock", "cut", "full_host_disk", "kill_keeper", "pause_machine")  # one for each of OPERATIONS
MUST_HAPPEN = ("success", "moved", "at the limit of at_once", "past its first hosts", "skipped (rollout_stopped)", "skipped (host_absent)")
MUST_HAPPEN_AUTONOMOUS = ("decided by the agent", "decided by the cluster", "run without a link")
SLOW_SYNC_S = 0.2
AWAY_S = 2  # without a link for so long, a host gets no new runs
HEALED_S = 90  # time for every run to end after the faults


def arguments():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--seed", type=int, default=int(os.environ.get("CHRONOS_TEST_SEED", "2")))
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--no-syncs", action="store_true", help="the agents skip their syncs, and the only fault is a power cut, which must fail the test")
    add_shared_flags(parser)
    return parser.parse_args()


def say(text):
    """With the time of day, as in the logs."""
    print(f"{check_hosts.clock(time.time())}  {text}", flush=True)


def shuffled_again_and_again(rng, items):
    while True:
        yield from rng.sample(items, len(items))


class Test:
    def __init__(self, chosen, folder):
        self.chosen, self.folder = chosen, folder
        self.rng = random.Random(chosen.seed)
        self.deck = shuffled_again_and_again(self.rng, [name for name in HOST_FAULTS if name not in REBOOTS])
        self.faults, self.problems = [], []
        self.away = []  # the hosts of the newest outage
        self.booted = {}  # host: the record of its reboot, until it has a link again
        self.network = net.Network(folder)
        net.enter(self.network.switch)
        self.cluster = Cluster(folder, self.network, 3, chosen.backend, takes_agents=True, build=first_build(chosen))
        self.hosts = [Host(self.cluster, FIRST_NUMBER + index, name) for index, name in enumerate(NAMES)]
        self.jobs = HostJobs(self.cluster)
        self.autonomous = AutonomousJobs(self.cluster, random.Random(chosen.seed))
        self.spare = Host(self.cluster, FIRST_NUMBER + len(NAMES), OWN_HOST)
        self.operated = OperatedJobs(self.cluster, random.Random(chosen.seed), self.spare, self.faults)
        self.operations = shuffled_again_and_again(self.rng, OPERATIONS)
        self.own_deck = shuffled_again_and_again(self.rng, OWN_HOST_FAULTS)

    def read(self, path, member):
        return self.cluster.nodes[0].read_list(path, member)

    # --- faults ---

    @contextmanager
    def recorded(self, name, host, effects):
        begin = time.time()
        yield
        self.faults.append({"name": name, "host": host, "effects": effects, "begin": begin, "end": time.time()})

    @contextmanager
    def host_fault(self, name, host):
        with self.recorded(name, host.name, HOST_FAULTS[name].effects), HOST_FAULTS[name].happen(host, self.rng) as detail:
            say(f"{name}: {host.name} {detail}")
            yield
        self.faults[-1]["offset_s"] = host.last_offset_s
        if name in REBOOTS:
            self.booted[host] = self.faults[-1]

    def follow_reboots(self):
        """A node cannot tell a new boot from a clone, so it may refuse it until the host is lost. The fault lasts until then."""
        for host, record in list(self.booted.items()):
            record["end"] = time.time()
            if host.status()["state"] == "connected":
                say(f"{host.name} is back after its reboot")
                del self.booted[host]
        return not self.booted

    @contextmanager
    def node_fault(self, fault):
        effects = [DELAYS, MISDATES] if fault.name == "clock_jump" else [DELAYS]
        with self.recorded(fault.name, None, effects), fault.happen(self.cluster, self.rng) as detail:
            say(f"{fault.name}: {detail}")
            yield

    @contextmanager
    def outage(self):
        """Takes hosts away until they are lost, two of them with a long movable run. Gives the other hosts."""
        workers = self.rng.sample([h for h in self.hosts if h.name.startswith("worker")], 2)
        away = self.away = workers + self.rng.sample([h for h in self.hosts if h.name.startswith("web")], 2)
        self.jobs.occupy({host.name for host in workers})
        with ExitStack() as stack:
            for host, names in zip(away, (SILENT_OUTAGES, OTHER_OUTAGES) * 2):
                stack.enter_context(self.host_fault(self.rng.choice(names), host))
            yield [host for host in self.hosts if host not in away]
            for host in away:
                wait_for(lambda h=host: h.name in self.with_status("lost"), f"{host.name} to be lost", PATIENCE_S)
            say("the hosts that are away are lost")
            run_for(3)
            for node in self.cluster.nodes:
                node.set_control(sync_delay_s=SLOW_SYNC_S)
        say("the outage is over")
        self.interrupt_backlog(away)

    def interrupt_backlog(self, hosts):
        """Kills the leader while a host that has returned sends its results. Slow disks make that last long enough."""
        leader = self.cluster.await_leader()
        with self.recorded("kill_leader", None, [DELAYS]):
            host = wait_for(lambda: next((h for h in hosts if h.status()["state"] == "connected"), None), "a host to return", PATIENCE_S)
            run_for(self.autonomous.rng.uniform(0, SLOW_SYNC_S / 2))
            say(f"kill_leader: {leader.name}; {host.name} has a backlog of {backlog(host)}")
            leader.kill9()
            for node in self.cluster.nodes:
                node.set_control()
            leader.start()
            self.cluster.settle()

    def with_status(self, status):
        return {host["name"] for host in self.read("/api/v1/hosts", "hosts") if host["status"] == status} - {OWN_HOST}

    @contextmanager
    def host_faults(self, hosts, names):
        """The operator's own host has one, too. The operator mends the operation after them."""
        with ExitStack() as stack:
            for host, name in (*zip(hosts, names), (self.spare, next(self.own_deck))):
                stack.enter_context(self.host_fault(name, host))
            yield
        say("over")
        self.cluster.settle()
        self.operated.mend()
        self.follow_reboots()

    def operate(self, operation, hosts):
        say(f"operator: {self.operated.operate(operation, hosts)}")

    def step(self, node_fault, hosts, names):
        with self.host_faults(hosts, names):
            say(f"handover: {self.autonomous.hand_over(hosts)}")
            self.operate(next(self.operations), hosts)
            if self.chosen.upgrade:
                self.upgrade(hosts)
            with self.node_fault(node_fault):
                run_for(self.rng.uniform(1.5, 6))

    def play_round(self):
        node_faults = [NO_AGENTS, *(FAULTS[self.rng.choice(KINDS[kind])] for kind in NODE_KINDS)]
        self.rng.shuffle(node_faults)
        with self.outage() as others:
            self.cluster.nodes[0].ctl("host", "key", "rotate")  # the hosts that are away miss it
            with_long_runs = self.rng.choice([h for h in others if h.name.startswith("web")])  # for old_journal
            rebooted = [self.rng.choice([h for h in others if h is not with_long_runs]), with_long_runs]
            self.step(node_faults.pop(), rebooted, REBOOTS)
            for fault in node_faults:
                hosts = self.rng.sample([h for h in others if h not in rebooted], HOST_FAULTS_AT_ONCE)
                self.step(fault, hosts, [next(self.deck) for _ in hosts])
            wait_for(self.follow_reboots, "the rebooted hosts to be back", PATIENCE_S)
        self.restart()
        self.black_out()

    def upgrade(self, faulty_hosts):
        """Upgrades the next node. After the last node, it upgrades some hosts."""
        if any(node.build != BUILD for node in self.cluster.nodes):
            with self.node_fault(UPGRADE):
                self.cluster.settle()
            return
        for host in faulty_hosts:
            host.build = BUILD  # if its fault ends the agent, the new version finds the remains
        ready = [h for h in self.hosts if h.build != BUILD and h not in self.away and h not in self.booted]
        for host in ready[:2]:
            say(f"upgrade: {host.name}")
            self.restart_agent(host)

    def restart_agent(self, host):
        begin = time.time()
        code = host.end_keeper(signal.SIGTERM)
        assert code == 0, f"the agent of {host.name} was stopped and ended with {code}"
        host.build = BUILD
        host.start()
        host.await_link()
        if time.time() - begin >= AWAY_S:  # on a busy machine
            self.faults.append({"name": "slow restart", "host": host.name, "effects": [SILENCES], "begin": begin, "end": time.time()})

    def black_out(self):
        """A power cut of all nodes and hosts at once. They boot in any order."""
        hosts = [self.spare, *self.hosts]
        machines = self.cluster.nodes + hosts
        with ExitStack() as stack:
            stack.enter_context(self.recorded("blackout", None, [DELAYS]))
            for host in hosts:
                stack.enter_context(self.recorded("blackout", host.name, [SILENCES, KILLS]))
            say("blackout")
            power_off(*machines)
            for machine in self.rng.sample(machines, len(machines)):
                machine.power_on()
            self.cluster.settle()
            for host in hosts:
                host.await_link()
        say("all are back")

    def black_out_without_syncs(self):
        """The agents forget their starts, so the check must find due times that ran twice."""
        self.autonomous.await_copies("own")
        for host in self.hosts:
            host.skip_syncs()
        self.autonomous.await_run("own", time.time() + REPORT_S)
        self.black_out()
        self.autonomous.finish()
        self.judge_autonomous("autonomous.json", ())

    def restart(self):
        """Nodes, then agents, restart one by one. That upgrades the remaining agents."""
        with self.node_fault(FAULTS["rolling_restart"]):
            self.cluster.await_level(releases.LEVEL)
            wait_for(self.follow_reboots, "the rebooted hosts to be back", PATIENCE_S)
            for host in (self.spare, *self.rng.sample(self.hosts, len(self.hosts))):
                self.restart_agent(host)
        say("restarted")

    def restore(self):
        """The old cluster goes on after the snapshot, so the hosts have attempts and results that the restored one does not know."""
        self.jobs.resume()
        self.autonomous.resume()
        resumed_at = time.time()
        wait_for(lambda: any(t["job"] == "forbid" and t["begin"] > resumed_at for t in self.jobs.traces()), "a long rollout", PATIENCE_S)
        with self.node_fault(FAULTS["restore"]):
            snapshot_at = time.time()
            self.autonomous.create_forgotten()
            run_for(self.rng.uniform(6, 12))
        restored_at = time.time()
        say("restored")
        self.autonomous.import_forgotten()
        wait_for(lambda: {t["host"] for t in self.jobs.traces() if t["job"] in self.jobs.jobs and instant(t["slot"]) > restored_at} == set(NAMES),
                 "each host to run a job of the restored cluster", PATIENCE_S)
        self.autonomous.finish()
        self.jobs.finish()
        for job in self.autonomous.jobs.values():
            job["since"] = restored_at  # the old cluster has acknowledged earlier results
        self.judge_autonomous("autonomous-restored.json", ("decided by the agent",))
        runs = self.await_end(lambda run: run["status"] in OPEN)  # hosts stay unknown for good
        verdict = check_hosts.judge_restore(self.save_history(runs, "history-restored.json"))
        verdict.counts["open in the snapshot"] = sum(instant(run["scheduled_time"]) < snapshot_at < instant(run["completed_at"])
                                                     for some in runs.values() for run in some if run["status"] not in OPEN)
        self.conclude(verdict, runs, ("open in the snapshot",))

    def restore_during_faults(self):
        """One restore for each operation, while hosts have faults. A restore forgets the operation if it follows the snapshot."""
        self.operated.mend()
        for _ in OPERATIONS:
            operation, hosts = next(self.operations), self.rng.sample(self.hosts, 2)
            is_forgotten = operation != "replace" and self.rng.random() < 0.7  # a forgotten token joins no host
            with self.host_faults(hosts, ("wrong_host_clock", next(self.deck))):
                if not is_forgotten:
                    self.operate(operation, hosts)
                with self.node_fault(FAULTS["restore"]):
                    if is_forgotten:
                        self.operate(operation, hosts)
                    run_for(self.rng.uniform(1.5, 6))
                say("restored")
                run_for(self.rng.uniform(0, 4))
            self.judge_operated(is_after_restore=True)
            if self.problems:
                return

    # --- the complete test ---

    def join(self):
        node = self.cluster.nodes[0]
        wait_for(lambda: len(node.request("GET", "/api/v1/host-key").json["addresses"]) == 3, "the addresses of all nodes", PATIENCE_S)
        answer = certain(lambda: node.request("POST", "/api/v1/host-tokens", {"name": "all", "uses": len(self.hosts) + 1}))
        assert answer.status == 201, answer
        for host in (self.spare, *self.hosts):
            host.join(answer.json["token"])
            host.start()
        wait_for(lambda: self.with_status("up") == set(NAMES), "all hosts to be up", PATIENCE_S)

    def run(self):
        self.cluster.form()
        self.join()
        rotations = Rotations(self.cluster, self.chosen.seed)
        self.jobs.create()
        self.autonomous.create()
        self.operated.create()
        say("all hosts have joined")
        if self.chosen.no_syncs:
            self.black_out_without_syncs()
            return
        rotations.start()
        run_for(3)
        for _ in range(self.chosen.rounds):
            self.play_round()
        rotations.stop()
        self.problems += rotations.check() + self.cluster.leaks()
        self.judge_operated()
        self.operated.operate("disable", [])
        self.autonomous.finish()
        self.jobs.finish()
        self.judge_autonomous("autonomous.json", MUST_HAPPEN_AUTONOMOUS)
        runs = self.await_end(lambda run: run["status"] in OPEN or run.get("hosts", {}).get("unknown"))
        self.conclude(check_hosts.judge(self.save_history(runs, "history.json")), runs, MUST_HAPPEN)
        for part in (self.restore, self.restore_during_faults):
            if not self.problems:
                part()

    def judge_operated(self, is_after_restore=False):
        self.problems += self.operated.judge(is_after_restore)
        say(self.operated.summary())

    def judge_autonomous(self, file_name, must_happen):
        jobs = self.autonomous.jobs
        for host in self.hosts:
            wait_for(lambda h=host: not backlog(h) and not any(c["running"] + c["waiting"] for c in h.status().get("autonomous", {}).get("jobs", ())),
                     f"{host.name} to report its autonomous runs", PATIENCE_S)
        history = {"hosts": NAMES, "jobs": jobs, "runs": self.read_runs(self.cluster.nodes[0], jobs), "ranges": self.autonomous.ranges(NAMES),
                   "read_at": time.time(), "traces": self.jobs.traces(), "faults": self.faults}
        (self.folder / file_name).write_text(json.dumps(history))
        verdict = check_autonomous.judge(history)
        self.problems += verdict.lines()
        self.problems += [f"the test shows too little: no due time was {what}" for what in must_happen if not verdict.counts[what]]
        say("autonomous jobs: " + ", ".join(f"{what} {count}" for what, count in sorted(verdict.counts.items())))

    def read_runs(self, node, names=None):
        runs = {name: node.read_list(f"{JOBS}/{name}/executions", "executions") for name in names or self.jobs.jobs}
        for run in (run for some in runs.values() for run in some if "hosts" in run):
            run["host_runs"] = node.read_list(f"/api/v1/executions/{run['id']}/hosts", "hosts")
        return runs

    def await_end(self, is_open):
        """Returns the runs once none is open, or after HEALED_S."""
        end = time.monotonic() + HEALED_S
        for name in self.jobs.jobs:
            while time.monotonic() < end and any(map(is_open, self.read(f"{JOBS}/{name}/executions", "executions"))):
                time.sleep(0.5)
        return self.read_runs(self.cluster.nodes[0])

    def look_for_remains(self, runs):
        def results(runs):
            return {run["id"]: (run["status"], [(r["host"], r["status"], r["reason"]) for r in run.get("host_runs", ())])
                    for some in runs.values() for run in some}
        self.problems += [f"{node.name} has other results than chronos-1" for node in self.cluster.nodes[1:]
                          if results(self.read_runs(node)) != results(runs)]
        self.problems += [f"{name} is not up" for name in set(NAMES) - self.with_status("up")]
        for host in self.hosts:
            try:
                wait_for(host.is_idle, "its end", 15)
            except AssertionError:
                self.problems.append(f"open: {host.name} has processes or attempts left: {host.status()}")

    def save_history(self, runs, name):
        history = {"hosts": NAMES, "jobs": self.jobs.jobs, "runs": runs, "read_at": time.time(), "traces": self.jobs.traces(),
                   "faults": self.faults}
        (self.folder / name).write_text(json.dumps(history))
        return history

    def conclude(self, verdict, runs, must_happen):
        self.problems += verdict.lines()
        self.look_for_remains(runs)
        self.problems += [f"the test shows too little: no run was {what}" for what in must_happen if not verdict.counts[what]]
        say(f"{len(self.faults)} faults, {len(self.jobs.traces())} commands; "
            + ", ".join(f"{what} {count}" for what, count in sorted(verdict.counts.items())))


def main():
    chosen = arguments()
    if os.geteuid() != 0:
        raise SystemExit("the fault tests make namespaces and mounts: run them as root")
    return run_one(chosen, Test, ("backend", "seed", "rounds"))


if __name__ == "__main__":
    sys.exit(main())
