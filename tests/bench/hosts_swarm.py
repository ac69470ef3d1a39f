"""The figures of hosts.py that use the load generator, chronos-swarm."""
import collections
import contextlib
import os
import re
import signal
import statistics
import subprocess
import time

from support.agents import LISTENS, token
from support.harness import ENDED, Receiver, instant, wait_for
from support.members import Cluster
from processes import anonymous_kib, cpu_s
from support.swarm import Swarm

DEADLINE_S = 300
OTHER_JOBS = 20
STATE_JOBS, STATE_ROUNDS, ROUNDS_WITH_ROWS = 30, 100, 3
HOSTS_OF_GENERATOR = 10000


class Swarms(contextlib.ExitStack):
    """Several load generators as one. Each has one thread, and its own limit of open files."""

    def __init__(self, secret, count, address):
        super().__init__()
        self.parts = [self.enter_context(Swarm(secret, verbose=False, prefix=f"swarm-{number}-", address=address,
                                               hosts=min(HOSTS_OF_GENERATOR, count - first)))
                      for number, first in enumerate(range(0, count, HOSTS_OF_GENERATOR))]

    @property
    def counts(self):
        return sum((collections.Counter({name: count for name, count in part.counts.items() if name != "event"}) for part in self.parts),
                   collections.Counter())

    def order(self, line):
        for part in self.parts:
            part.order(line)

    def reach(self, deadline_s, **least):
        wait_for(lambda: self.counts >= collections.Counter(least), f"the load generators to have {least}", deadline_s)


class Site(contextlib.ExitStack):
    """Three nodes and `count` hosts. Half of the hosts of one load generator are linked to the leader, and a third of more."""
    some_host = "swarm-0-1"

    def __init__(self, count, config=""):
        super().__init__()
        self.count, self.config = count, config

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            self.cluster = stack.enter_context(Cluster(extra=LISTENS + self.config).with_elections())
            self.node = self.cluster.leader()
            wait_for(lambda: len(self.node.get("/api/v1/host-key").json["addresses"]) == 3, "the addresses of all nodes")
            self.token = token(self.node, uses=self.count + 1)
            first, second, third = (re.search(r'public_address="?([0-9.:]+)', node.log())[1] for node in [self.node, *self.cluster.followers()])
            self.empty_kib, began = self.memory_kib(), time.monotonic()
            addresses = [first, second, third] if self.count > HOSTS_OF_GENERATOR else [first, second, first, third]
            self.swarm = stack.enter_context(Swarms(self.token, self.count, ",".join(addresses)))
            self.swarm.reach(DEADLINE_S, up=self.count)
            self.join_s = time.monotonic() - began
            self.push(stack.pop_all())
        return self

    def memory_kib(self):
        return sum(anonymous_kib(node.process.pid) for node in self.cluster.running())

    def largest_node_mib(self):
        return max(anonymous_kib(node.process.pid) for node in self.cluster.running()) // 1024

    def longest_turn(self):
        """Of any node since its start: milliseconds, and the kind of work."""
        pages = (node.get("/metrics").body.decode() for node in self.cluster.running())
        return max(((round(float(seconds) * 1000, 1), work) for page in pages
                    for work, seconds in re.findall(r'^chronos_loop_longest_turn_seconds\{work="(.*)"\} (.*)$', page, re.MULTILINE)),
                   default=(0, ""))

    def cpu_s(self):
        return sum(cpu_s(node.process.pid) for node in self.cluster.running())

    def log_index(self):
        return int(self.node.metric("chronos_raft_commit_index"))

    def job(self, name):
        self.node.create(name=name, schedule="@manually", command="true", concurrency="allow", placement={"hosts": ["swarm-*"], "all": True})
        return name

    def succeeded(self, run):
        def ended():
            found = self.node.execution(run["id"])
            return found if found["status"] in ENDED else None
        found = wait_for(ended, "the end of a round", DEADLINE_S)
        assert found["status"] == "success" and found["hosts"]["success"] == self.count, found
        return found

    def round(self, job):
        return self.succeeded(self.node.trigger(job))

    def open_round(self, job):
        """Starts a round that runs on all hosts until the swarm gets the order `finish`."""
        self.swarm.order("hold on")
        run = self.node.trigger(job)
        wait_for(lambda: self.node.execution(run["id"])["hosts"]["running"] == self.count, "the round to run on all hosts", DEADLINE_S)
        self.swarm.order("hold off")
        return run


def create_spread(node, prefix, count, **job):
    """Jobs that are due each second, at equal distances. A job is due whole seconds after its creation."""
    names, began = [f"{prefix}-{number}" for number in range(count)], time.monotonic()
    for number, name in enumerate(names):
        time.sleep(max(0, began + number / count - time.monotonic()))
        node.create(name=name, schedule="@every 1s", concurrency="allow", **job)
    return names


def end_jobs(node, names):
    """Returns their runs, once all have ended."""
    for name in names:
        node.end_schedule(name)
    runs = [run if run["status"] in ENDED else node.ended(run["id"]) for name in names for run in node.executions(name)]
    assert all(run["status"] == "success" for run in runs), [run for run in runs if run["status"] != "success"][:3]
    return runs


def idle(site, options):
    index, cpu, closed = site.log_index(), site.cpu_s(), site.swarm.counts["closed"]
    time.sleep(options.seconds)
    percent = 100 * (site.cpu_s() - cpu) / options.seconds
    entries, link_kib = site.log_index() - index, (site.memory_kib() - site.empty_kib) / site.count
    assert site.swarm.counts["closed"] == closed, "links have ended"
    return {"log_entries": entries, "core_percent": round(percent, 1), "kib_per_link": round(link_kib, 1), "join_s": round(site.join_s, 1),
            "target": "0 entries, 10 % for 10,000 hosts, 50 KiB", "met": entries == 0 and percent < max(10, site.count / 1000) and link_kib <= 50}


def timed_rounds(site, job, trials):
    """Returns the figure, and the due time and end of each round."""
    index, cpu = site.log_index(), site.cpu_s()
    spans = [(instant(run["scheduled_time"]), instant(run["completed_at"])) for run in (site.round(job) for _ in range(trials))]
    seconds = [round(end - due, 3) for due, end in spans]
    return {"median_s": statistics.median(seconds), "max_s": max(seconds), "nodes_cpu_s": round((site.cpu_s() - cpu) / trials, 3),
            "log_entries": (site.log_index() - index) // trials}, spans


def rounds(site, options):
    job, others = site.job("round"), create_spread(site.node, "other", OTHER_JOBS, command="true")
    wait_for(lambda: site.node.executions(others[0]), "the first run of the other jobs")
    alone, spans = timed_rounds(site, job, options.trials)
    before = site.open_round(job)
    overlapping, more_spans = timed_rounds(site, job, options.trials)
    assert site.node.execution(before["id"])["hosts"]["running"] == site.count
    site.swarm.order("finish")
    site.succeeded(before)
    began, ended = spans[0][0], more_spans[-1][1]
    late_ms = [round(1000 * (instant(run["started_at"]) - instant(run["scheduled_time"])))
               for run in end_jobs(site.node, others) if began <= instant(run["scheduled_time"]) <= ended]
    return {"alone": alone, "beside_open_round": overlapping,
            "other_jobs": {"runs": len(late_ms), "median_ms": statistics.median(late_ms), "max_ms": max(late_ms)},
            "largest_node_mib": site.largest_node_mib(), "longest_turn_ms": site.longest_turn()[0], "target": "5 s, 1 GiB; 50 ms with 10,000 hosts",
            "met": max(alone["max_s"], overlapping["max_s"]) <= 5 and (max(late_ms) <= 50 or site.count > 10000) and site.largest_node_mib() <= 1024}


def state_size(site):
    """Of the leader's state, once it has stopped changing: the bytes of all tables, those of the file with its free pages, and the rows."""
    indexes = []

    def is_quiet():
        indexes.append(site.log_index())
        return len(indexes) >= 10 and indexes[-10] == indexes[-1]
    wait_for(is_quiet, "the leader to delete the rows of old rounds", DEADLINE_S)
    file = next(site.node.data_dir.glob("state*/**/data.mdb"))
    text = subprocess.run(["mdb_stat", "-e", "-a", file.parent], check=True, capture_output=True, text=True).stdout
    pages = sum(map(int, re.findall(r"(?:Branch|Leaf|Overflow) pages: (\d+)", text)))
    return pages * int(re.search(r"Page size: (\d+)", text)[1]), file.stat().st_size, sum(map(int, re.findall(r"Entries: (\d+)", text)))


def state_bytes(site):
    return state_size(site)[:2]


def state(site, options):
    jobs = [site.job(f"state-{number}") for number in range(options.jobs)]

    def size_after(count):
        for job in jobs * count:
            site.round(job)
        return state_bytes(site)
    first_rounds = ROUNDS_WITH_ROWS + 1
    (empty, _), (early, _), (late, file) = size_after(0), size_after(first_rounds), size_after(options.rounds - first_rounds)
    per_job, per_round = (early - empty) / len(jobs), max(0, late - early) / len(jobs) / (options.rounds - first_rounds)
    total = empty + STATE_JOBS * (per_job + (STATE_ROUNDS - first_rounds) * per_round) + max(0, file - late)
    return {"jobs": len(jobs), "rounds": options.rounds, "hosts_mb": round(empty / 1e6, 2), "first_4_rounds_mb": round(per_job / 1e6, 2),
            "further_round_kb": round(per_round / 1e3, 1), "used_mb": round(late / 1e6, 1), "file_mb": round(file / 1e6, 1),
            "extrapolated_mb": round(total / 1e6), "target": "500 MB for 30 jobs with 100 rounds", "met": total <= 500e6}


def dead(site, options):
    """The host stops just after its hello, which is the worst time. Its connection stays open."""
    with Swarm(site.token, prefix="dead-") as host:
        host.reach(up=1)
        os.kill(host.process.pid, signal.SIGSTOP)
        began = time.monotonic()
        try:
            wait_for(lambda: site.node.get("/api/v1/hosts/dead-1").json["status"] == "lost", "the host to be lost", DEADLINE_S)
        finally:
            os.kill(host.process.pid, signal.SIGCONT)
        seconds = time.monotonic() - began
    return {"noticed_s": round(seconds, 1), "target": "35 s", "met": seconds <= 35}


def kill(site, options):
    swarm, victim = site.swarm, site.cluster.leader()
    assigned = swarm.counts["assigned"]
    run = site.open_round(site.job("kill"))
    links, before = int(victim.metric("chronos_agent_links")), swarm.counts
    site.node, began = site.cluster.followers()[0], time.monotonic()
    victim.kill9()
    swarm.reach(DEADLINE_S, links=before["links"] + links, up=site.count)
    seconds = time.monotonic() - began
    swarm.order("finish")
    hosts = site.node.ended(run["id"], DEADLINE_S)["hosts"]
    faults = {"lost": site.count - hosts["success"], "doubled": swarm.counts["assigned"] - assigned - site.count,
              "cancelled": swarm.counts["cancelled"] - before["cancelled"]}
    return {"agents_of_node": links, "back_s": round(seconds, 1), "resumed": swarm.counts["resumed"] - before["resumed"], **faults,
            "target": "30 s, no run lost, doubled or cancelled", "met": seconds <= 30 and not any(faults.values())}


def loss(options):
    """All hosts end at once. The longest turn is that of any node since its start, so it includes the joins."""
    with Site(options.hosts) as site, Receiver(lambda path, nth: (200, {}, b"")) as hook:
        site.node.request("PUT", "/api/v1/notifiers/chat", {"webhook": {"url": hook.url}, "group_wait": "0s"})
        before = site.longest_turn()
        site.swarm.order("away")
        wait_for(lambda: hook.received, "the message", DEADLINE_S)
        time.sleep(60)
        problems, (ms, work) = site.node.get("/api/v1/problems").json["problems"], site.longest_turn()
    counts = [problem["host_count"] for problem in problems]
    return {"hosts": site.count, "hosts_in_problems": counts, "messages": len(hook.received), "longest_turn_ms": ms, "work": work,
            "longest_turn_before_ms": before[0], "target": "one problem, one message, 50 ms",
            "met": counts == [site.count] and len(hook.received) == 1 and ms <= 50}
