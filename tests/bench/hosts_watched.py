"""The figure of hosts.py about hosts whose agent replaces cron."""
import json
import time

from support.harness import Receiver, instant, wait_for
from hosts_autonomous import until_quiet
from hosts_swarm import DEADLINE_S, OTHER_JOBS, Site, create_spread, end_jobs, state_size

EACH_MINUTE, MINUTE_S = 3, 60
# The newest three rounds of a job keep a row for each host, and the fourth is packed. From the fifth minute on, retention deletes
# as many rounds as the hosts add. With the defaults, that takes a week.
KEPT_ROUNDS = 4
RETENTION = f"storage: {{execution_retention: 1m, executions_kept: {KEPT_ROUNDS}}}\n"


def sleep_until_second(second):
    time.sleep((second - time.time()) % MINUTE_S)


def take_over(site, count):
    """The lines that are not due each minute were due a moment ago. Returns the seconds until the cluster has all."""
    if not 2 <= time.time() % MINUTE_S <= 20:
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
    """The state is measured at second 30, when the rounds are packed."""
    busy = [job["name"] for job in site.node.get("/api/v1/jobs?watched=true").json["jobs"] if job["schedule"] == "* * * * *"]
    assert len(busy) == EACH_MINUTE, busy
    for _ in range(KEPT_ROUNDS):
        sleep_until_second(0)
        sleep_until_second(30)
    sizes, began, before = [state_size(site)], time.monotonic(), site.cpu_s()
    for _ in range(minutes):
        sleep_until_second(0)
        sleep_until_second(30)
        sizes.append(state_size(site))
        for job in busy:
            newest = site.node.get(f"/api/v1/jobs/{job}/executions?limit=1").json["executions"][0]
            assert newest["hosts"]["success"] == site.count and time.time() - instant(newest["scheduled_time"]) < MINUTE_S, newest
    return {"cores": round((site.cpu_s() - before) / (time.monotonic() - began), 3), "state_kb": [size // 1000 for size, _, _ in sizes],
            "state_rows": [rows for *_, rows in sizes]}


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
        time.sleep(20)  # the next failure must send no second message
        problems = site.node.get("/api/v1/problems").json["problems"]
        return {"seconds": seconds, "problems": len(problems), "hosts": problems[0]["host_count"],
                "messages": sum(len(json.loads(body)["events"]) for *_, body in hook.received)}


def watched(options):
    with Site(options.hosts, RETENTION) as site:
        figure = {"hosts": site.count, "lines": options.entries, "takeover_s": take_over(site, options.entries), **steady(site, options.minutes),
                  "other_jobs": lateness(site)}
        failed = failure(site)
        return {**figure, "failure": failed, "largest_node_mib": site.largest_node_mib(), "longest_turn": site.longest_turn(),
                "target": "0.5 cores, 100 ms, no further rows; 1 problem, 1 message, 10 s",
                "met": figure["cores"] <= 0.5 and figure["other_jobs"]["max_ms"] <= 100 and failed["seconds"] <= 10
                and figure["state_rows"][-1] <= figure["state_rows"][-2] and failed["problems"] == failed["messages"] == 1}
