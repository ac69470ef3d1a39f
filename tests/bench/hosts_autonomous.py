"""The figures of hosts.py about autonomous jobs and inventories."""
import statistics
import time

from support.harness import instant, wait_for
from hosts_swarm import DEADLINE_S, OTHER_JOBS, Site, create_spread, end_jobs, state_bytes

WEEK, SINGLES = 7 * 24 * 60, 200
QUIET_S = 2


def until_quiet(site, began):
    """Returns the seconds from `began` to the last log entry."""
    last = {"index": None}

    def is_quiet():
        if (index := site.log_index()) != last["index"]:
            last.update(index=index, at=time.monotonic())
        return time.monotonic() - last["at"] > QUIET_S
    wait_for(is_quiet, "the log to stop growing", DEADLINE_S)
    return round(last["at"] - began, 1)


def measure(site, act):
    """What `act` costs, and what a reconnect of all hosts costs afterwards."""
    size, index, began = state_bytes(site)[0], site.log_index(), time.monotonic()
    act()
    figure = {"seconds": until_quiet(site, began), "log_entries": site.log_index() - index,
              "state_mb": round((state_bytes(site)[0] - size) / 1e6, 1)}
    before, index, cpu, began = site.swarm.counts, site.log_index(), site.cpu_s(), time.monotonic()
    site.swarm.order("drop")
    site.swarm.reach(DEADLINE_S, links=before["links"] + site.count, up=site.count)
    again = {"seconds": until_quiet(site, began), "log_entries": site.log_index() - index, "nodes_cpu_s": round(site.cpu_s() - cpu, 1),
             "pieces": site.swarm.counts["pieces"] - before["pieces"], "copies_sent": site.swarm.counts["jobs"] - before["jobs"]}
    return {**figure, "reconnect": again, "target": "nothing sent at a reconnect", "met": again["pieces"] == again["copies_sent"] == 0}


def inventory(site, options):
    def offer():
        site.swarm.order(f"inventory {options.entries} good")
        site.swarm.reach(DEADLINE_S, pieces=site.count)
    figure = measure(site, offer)
    assert site.node.get(f"/api/v1/cron/entries?host={site.some_host}").json["entries"]
    return {"entries": options.entries, **figure}


def create_jobs(site, count):
    """They are never due; the swarm invents their due times."""
    sent, names = site.swarm.counts["jobs"], [f"copied-{number}" for number in range(count)]
    for name in names:
        site.node.create(name=name, schedule="0 0 29 2 *", command="true", autonomous=True, placement={"hosts": ["swarm-*"], "all": True})
    site.swarm.reach(DEADLINE_S, jobs=sent + count * site.count)
    return names


def copies(site, options):
    return {"jobs": options.entries, **measure(site, lambda: create_jobs(site, options.entries))}


def backlog(options):
    with Site(options.returning) as site:
        jobs = create_jobs(site, options.jobs)
        until_quiet(site, 0)
        site.swarm.order("away")
        last_ms = int(time.time() * 1000) + WEEK
        others = create_spread(site.node, "other", OTHER_JOBS, command="true")
        time.sleep(max(0, last_ms / 1000 - time.time()))
        site.swarm.order(f"backlog {WEEK - SINGLES} {SINGLES} 1 {last_ms}")
        results, index, cpu, began = site.count * len(jobs) * (SINGLES + 1), site.log_index(), site.cpu_s(), time.time()
        site.swarm.order("back")
        site.swarm.reach(4 * DEADLINE_S, results=results)
        acknowledged = time.time()
        for job in jobs:
            site.succeeded(site.node.get(f"/api/v1/jobs/{job}/executions?limit=1").json["executions"][0])
        ended, entries, cpu = time.time(), site.log_index() - index, site.cpu_s() - cpu
        ranges = site.node.get(f"/api/v1/jobs/{jobs[-1]}/hosts/{site.some_host}").json["ranges"]
        assert sum(found["count"] for found in ranges) == WEEK, ranges
        late_ms = [round(1000 * (instant(run["started_at"]) - instant(run["scheduled_time"])))
                   for run in end_jobs(site.node, others) if began <= instant(run["scheduled_time"]) <= ended]
    return {"hosts": site.count, "jobs": len(jobs), "results": results, "seconds": round(acknowledged - began, 1),
            "rounds_ended_s": round(ended - began, 1), "log_entries": entries, "nodes_us_per_result": round(1e6 * cpu / results),
            "other_jobs": {"runs": len(late_ms), "median_ms": statistics.median(late_ms), "max_ms": max(late_ms)},
            "target": "15 s, 1 s", "met": acknowledged - began <= 15 and max(late_ms) <= 1000}
