"""The figure of hosts.py about hosts whose agent replaces cron."""
import json
import time

from harness import Receiver, instant, wait_for
from hosts_autonomous import until_quiet
from hosts_swarm import DEADLINE_S, OTHER_JOBS, Site, create_spread, end_jobs, state_bytes

EACH_MINUTE, MINUTE_S = 3, 60
WARM_MINUTES = 4  # the newest three rounds of a job keep a row for each host


def sleep_until_second(second):
    time.sleep((second - time.time()) % MINUTE_S)


def take_over(site, count):
    """The lines that are not due each minute were due a moment ago. Returns the seconds until the cluster has all."""
    sleep_until_second(2)
    site.swarm.order("away")
    for number in range(count):
        schedule = "* * * * *" if number < EACH_MINUTE else f"{time.gmtime().tm_min} * * * *"
        site.swarm.order(f"line old;root;{schedule};/usr/local/bin/task-{number} --all")
    began = time.monotonic()
    site.swarm.order("back")

    def has_all():
        jobs = site.node.get("/api/v1/jobs?watched=true&limit=1000").json["jobs"]
        return len(jobs) == count and all(site.node.get(f"/api/v1/jobs/{job['id']}").json["copies"]["all"] == site.count for job in jobs)
    wait_for(has_all, "all lines", DEADLINE_S)
    seconds = round(time.monotonic() - began, 1)
    until_quiet(site, began)
    return seconds


def steady(site, minutes):
    """The state is measured at second 50, when the rounds are packed."""
    sleep_until_second(50)
    time.sleep(WARM_MINUTES * MINUTE_S - 1)
    sizes, cpu_s = [state_bytes(site)[0]], 0
    for _ in range(minutes):
        before = site.cpu_s()
        sleep_until_second(5)
        sleep_until_second(49)
        cpu_s += site.cpu_s() - before
        sizes.append(state_bytes(site)[0])
    return {"cores": round(cpu_s / minutes / MINUTE_S, 3), "state_mb": round(sizes[0] / 1e6, 1),
            "growth_kb_a_minute": round((sizes[-1] - sizes[0]) / minutes / 1000, 1)}


def lateness(site):
    """Of other jobs, in the first seconds of a minute."""
    sleep_until_second(55)
    others = create_spread(site.node, "other", OTHER_JOBS, command="true")
    sleep_until_second(15)
    late_ms = sorted(round(1000 * (instant(run["started_at"]) - instant(run["scheduled_time"]))) for run in end_jobs(site.node, others))
    return {"runs": len(late_ms), "median_ms": late_ms[len(late_ms) // 2], "max_ms": late_ms[-1]}


def failure(site):
    with Receiver() as hook:
        assert site.node.request("PUT", "/api/v1/notifiers/chat", {"webhook": {"url": hook.url}, "group_wait": "0s"}).status < 300
        sleep_until_second(55)
        site.swarm.order("result 1;;/usr/local/bin/task-0 --all")
        wait_for(lambda: hook.received, "the message", DEADLINE_S)
        seconds = round(time.time() % MINUTE_S, 1)
        sleep_until_second(55)
        time.sleep(MINUTE_S / 2)
        problems = site.node.get("/api/v1/problems").json["problems"]
        return {"seconds": seconds, "problems": len(problems), "hosts": problems[0]["host_count"],
                "messages": sum(len(json.loads(body)["events"]) for *_, body in hook.received)}


def watched(options):
    with Site(options.hosts) as site:
        figure = {"hosts": site.count, "lines": options.entries, "takeover_s": take_over(site, options.entries), **steady(site, options.minutes),
                  "other_jobs": lateness(site)}
        for job in site.node.get("/api/v1/jobs?watched=true&last_status=success").json["jobs"]:
            runs = site.node.executions(job["name"])
            assert sum(run["hosts"]["success"] == site.count for run in runs) >= WARM_MINUTES + options.minutes, runs
        failed = failure(site)
        return {**figure, "failure": failed, "largest_node_mib": site.largest_node_mib(), "longest_turn": site.longest_turn(),
                "target": "0.5 cores, 100 ms; 1 problem, 1 message, 10 s",
                "met": figure["cores"] <= 0.5 and figure["other_jobs"]["max_ms"] <= 100 and failed["seconds"] <= 10
                and failed["problems"] == failed["messages"] == 1}
