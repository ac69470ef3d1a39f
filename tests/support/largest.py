"""The largest input that each route of core/node/api takes, from an administrator and with a token for some jobs.

CHRONOS_TEST_SCALE=full fills the node with 100,000 jobs, 1,000,000 runs and each resource up to its limit.
"""
import hashlib
import http.client
import json
import os
import re
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from support.harness import BUILD, ROOT, Answer, Node, rfc3339, wait_for

IS_FULL = os.environ.get("CHRONOS_TEST_SCALE") == "full"
DEADLINE_S = 1500 if IS_FULL else 120
LIMITS = {name: int(value) for name, value in re.findall(r"(\w+) = (\d+),", (ROOT / "core/lib/base/limits.h").read_text())}
ROUTES = [route for path in sorted((ROOT / "core/node/api").rglob("*.c")) for route in re.findall(r'\{METHOD_(\w+),\s+"([^"]+)"', path.read_text())]
BODY_MAX = 1 << 20  # server.http.max_body_bytes
JOBS, RUNS = (100000, 1000000) if IS_FULL else (2000, 2000)
PARENTS = min(JOBS // 2, LIMITS["DEPENDS_ON_MAX"])
BUSY_JOBS = 10  # they have the runs
HOSTS = 10000 if IS_FULL else 100
HARD_JOBS = 1000 if IS_FULL else 40
ADMIN = f"chr_{1:064x}"
PASSWORD, PASSWORD_HASH = "a password for tests", "$2b$04$abcdefghijklmnopqrstuuU9tuCsSfvqLb3ZvMivaBDcGya0m8DpG"  # bcrypt with the lowest cost
NOW = int(time.time())
DAY = 86400


def many(limit):
    """How many of a resource the node has. The requests of the test add a few."""
    return LIMITS[limit] - 8 if IS_FULL else max(LIMITS[limit] // 50, 16)


class Caller:
    """Notes the routes that gave it the expected answer."""

    def __init__(self, node, name, token):
        self.node, self.name, self.token, self.reached = node, name, token, set()

    def open(self, method, path, body=None):
        connection = http.client.HTTPConnection("127.0.0.1", self.node.port, timeout=DEADLINE_S)
        kind = "application/x-ndjson" if ":import" in path else "application/json"
        data = body if body is None or isinstance(body, str) else json.dumps(body, separators=(",", ":"))
        connection.request(method, full_path(path), data, {"Authorization": f"Bearer {self.token}", "Content-Type": kind})
        return connection

    def send(self, method, path, body=None):
        connection = self.open(method, path, body)
        response = connection.getresponse()
        is_endless = response.headers["Content-Type"] == "text/event-stream"
        answer = Answer(response.status, response.headers, response.read1() if is_endless else response.read())
        connection.close()
        return answer

    def ask(self, method, path, body=None, status=range(200, 300)):
        """A token for some jobs may also be refused because of its role or scope."""
        answer = self.send(method, path, body)
        assert answer.status in status or (answer.status == 403 and self.token != ADMIN), (self.name, method, path[:200], answer)
        self.reached.add(route_of(method, full_path(path)))
        return answer

    def get(self, *paths):
        for path in paths:
            self.ask("GET", path)


def full_path(path):
    return path if path.startswith("/") else "/api/v1/" + path


def route_of(method, path):
    return next(route for route in ROUTES if route[0] == method and re.fullmatch(re.sub(r"/:\w+", "/[^/]+", route[1]), path.split("?")[0]))


def for_each(function, items):
    with ThreadPoolExecutor(8) as pool:
        return list(pool.map(function, items))


# --- the largest documents ---

def job(name, **more):
    return {"name": name, "schedule": "@manually", "executor": "noop", **more, "tags": {"team": "a", **more.get("tags", {})}}


def plain_name(i):
    return f"job-{i:06}"


def plain_job(i):
    """Due once a year, in half a year."""
    month = (time.gmtime(NOW).tm_mon + 5) % 12 + 1
    return job(plain_name(i), schedule=f"{i % 60} {i // 60 % 24} {i // 1440 % 28 + 1} {month} *", tags={"shard": str(i % 5000)})


def hard_job(name):
    """Each time of the next years falls into another window of a calendar."""
    return job(name, schedule=[f"*/2 {hour} * * *" for hour in range(LIMITS["JOB_SCHEDULES_MAX"])], timezone="Europe/Berlin",
               exclude=[f"calendar-{i}" for i in range(8)], only=[f"calendar-{i}" for i in range(8, 16)])


def night_job(name):
    """An ordinary calendar leaves it no time."""
    return job(name, schedule=[f"{minute} 2 * * *" for minute in range(LIMITS["JOB_SCHEDULES_MAX"])], exclude=["night"])


def join_job(name, first=0):
    return job(name, depends_on=[plain_name(first + i) for i in range(PARENTS)])


def most_tags(letter="v"):
    return {f"{i:063}": letter * LIMITS["JOB_TAG_VALUE_MAX"] for i in range(LIMITS["JOB_TAGS_MAX"] - 1)}


def large_config(letter="x"):
    return {"argv": ["true"] + [letter * 20] * 4095, "env": {f"NAME_{i}": letter * 60 for i in range(LIMITS["PLUGIN_ELEMENTS_MAX"])}}


def large_job(name, letter="x"):
    rare = [f"{i} 0 29 2 *" for i in range(LIMITS["JOB_SCHEDULES_MAX"] - 1)]
    return job(name, executor="shell", config=large_config(letter), description=letter * LIMITS["JOB_DESCRIPTION_MAX"], enabled=False,
               tags=most_tags(letter), schedule=["* * * * * *", *rare], locks=[f"lock-{i}" for i in range(8)])


def calendar(number, is_large=True):
    clock = lambda minute: "%02d:%02d" % divmod(minute, 60)
    day = lambda i: rfc3339(NOW + (4000 + 2 * i) * DAY)
    starts = [2 * (8 * i + number % 8) for i in range(LIMITS["CALENDAR_WEEKLY_MAX"])]
    return {"weekly": [{"from": clock(start), "to": clock(start + 1)} for start in starts],
            "days": [day(i)[:10] for i in range(LIMITS["CALENDAR_DAYS_MAX"] if is_large else 0)],
            "periods": [{"from": day(2 * i), "to": day(2 * i + 1)} for i in range(LIMITS["CALENDAR_PERIODS_MAX"] if is_large else 0)]}


def pause(number):
    first = number * 97 % (JOBS - LIMITS["PAUSE_JOBS_MAX"])
    return {"jobs": [plain_name(first + i) for i in range(LIMITS["PAUSE_JOBS_MAX"])], "reason": "r" * LIMITS["PAUSE_REASON_MAX"]}


def notifier():
    return {"executor": "shell", "config": large_config(), "description": "d" * LIMITS["JOB_DESCRIPTION_MAX"], "tags": {"team": "none"}}


def lines(jobs):
    """As many as one request takes."""
    text, size = [], 0
    for line in (json.dumps(one, separators=(",", ":")) for one in jobs):
        size += len(line) + 1
        if size > BODY_MAX:
            break
        text.append(line)
    return "\n".join(text)


# --- the data ---

def store_jobs(admin, jobs):
    def send(first):
        part = jobs[first:first + 2500]
        said = admin.ask("POST", "jobs:import", lines(part)).body
        assert said.count(b'"result":"created"') == len(part), said[:1000]
    with ThreadPoolExecutor(LIMITS["JOB_IMPORTS_MAX"] - 1) as pool:
        list(pool.map(send, range(0, len(jobs), 2500)))


def span(seconds):
    return {"from": rfc3339(NOW - seconds), "to": rfc3339(NOW - 1), "include_done": True}


def store_runs(admin):
    often = {"schedule": "* * * * * *", "enabled": False, "concurrency": "allow"}
    store_jobs(admin, [job(f"busy-{i}", **often) for i in range(BUSY_JOBS)] + [job("stuck", **often, placement={"tags": {"zone": "none"}})])
    for i in range(BUSY_JOBS):
        admin.ask("POST", f"jobs/busy-{i}/backfill", {**span(RUNS // BUSY_JOBS), "parallel": LIMITS["BACKFILL_PARALLEL_MAX"]})
    wait_for(lambda: not any(admin.ask("GET", f"jobs/busy-{i}/backfills").json["backfills"] for i in range(BUSY_JOBS)), "the runs", DEADLINE_S)
    open_to_scopes = LIMITS["BACKFILLS_MAX"] * 9 // 10  # a scoped token must be able to begin one more
    for_each(lambda i: admin.ask("POST", "jobs/stuck/backfill", span(10 + i)), range(min(many("BACKFILLS_MAX"), open_to_scopes - 8)))


def store_resources(admin):
    admin.ask("PUT", "calendars/night", {"weekly": [{"from": "22:00", "to": "06:00"}]})
    for_each(lambda i: admin.ask("PUT", f"calendars/calendar-{i}", calendar(i, IS_FULL or i < 4)), range(many("CALENDARS_MAX")))
    for_each(lambda i: admin.ask("PUT", f"locks/lock-{i}", {"capacity": 2}), range(many("LOCKS_MAX")))
    for_each(lambda i: admin.ask("PUT", f"notifiers/notifier-{i}", notifier()), range(many("NOTIFIERS_MAX")))
    for_each(lambda i: admin.ask("PUT", f"variables/v{i}", {"value": "v" * (65536 if i % 10 == 0 else 10)}), range(many("VARIABLES_MAX")))
    for_each(lambda i: admin.ask("PUT", f"teams/team-{i}", {}), range(many("TEAMS_MAX")))
    for_each(lambda i: admin.ask("POST", "tokens", {"name": f"t{i}", "role": "viewer", "tags": {"team": str(i)}}), range(many("ISSUED_TOKENS_MAX")))
    for_each(lambda i: sign_in(admin, f"person-{i % 100}"), range(many("SESSIONS_MAX")))


def sign_in(caller, name):
    return caller.ask("POST", "session", {"name": name, "password": PASSWORD}).json["token"]


def fill(admin):
    store_runs(admin)
    store_jobs(admin, [plain_job(i) for i in range(JOBS)])
    store_resources(admin)
    store_jobs(admin, [hard_job(f"hard-{i}") for i in range(HARD_JOBS)])
    for_each(lambda i: admin.ask("POST", "jobs", join_job(f"join-{i}")), range(9))
    for_each(lambda i: admin.ask("POST", "jobs", large_job(f"large-{i}")), range(25))
    for_each(lambda i: admin.ask("POST", "pauses", pause(i)), range(many("PAUSES_MAX")))


# --- the requests; `c` is the caller of the test, `admin` prepares ---

def the_node(c, admin):
    c.get("/health", "/live", "/ready", "/version", "/metrics", "debug", "openapi.json", "cluster/status", "cluster/nodes?limit=1000")
    c.get("executors?limit=1000", "executors/shell")
    c.ask("POST", "executors/shell/test", {"config": large_config()})
    c.ask("POST", "executors/shell/release", status=(404,))  # it is not quarantined
    c.ask("POST", "jobs/stuck/allow-sandbox")
    c.ask("POST", "cluster/join", {"node_id": "n" * 63, "address": f"127.0.0.1:{c.node.port}"}, status=(409,))  # this node has no links
    c.ask("POST", "cluster/transfer-leadership", {"node_id": "n" * 63}, status=(404, 409))
    c.get("node-tokens", "cluster/keys")
    c.get("cluster/settings", "cluster/failover", "cluster/failover?node=node-1")
    c.ask("DELETE", "cluster/settings/" + "n" * 63, status=(404,))
    c.ask("POST", "node-tokens", {"address": "n" * 1000}, status=(422,))
    c.ask("DELETE", "node-tokens/" + "n" * 63, status=(404,))
    c.ask("POST", "node/join", {"token": "chronosnode1_" + "n" * 1000}, status=(422,))
    c.ask("POST", f"cluster/nodes/{'n' * 63}/rotate-key", status=(404,))
    c.ask("POST", "cluster/secrets-key/rotate", status=(204, 409))
    c.ask("PATCH", "cluster/nodes/node-1", {"drained": False})
    for cause in ("c" * 200, ""):
        c.ask("POST", "cluster/nodes/node-1/crontabs", {"crontab": "n" * 160, "cause": cause, "job": "stuck"})
    c.get("times?text=yesterday+02:00&timezone=Europe/Berlin")
    c.ask("DELETE", "cluster/nodes/" + "n" * 63, status=(404, 409))


def snapshots(c, admin):
    for word in ("snapshots", "snapshot"):
        c.ask("POST", f"cluster/{word}")
    c.get("cluster/snapshots?limit=1000")
    c.get("cluster/snapshots/" + next((one["id"] for one in admin.ask("GET", "cluster/snapshots").json["snapshots"]), "none"))


def events(c, admin):
    c.get("events", "events?topic=job,run,cluster&every=1s&tag.team=a")


def lists_of_jobs(c, admin):
    for order in ("last_run", "next_run"):
        wait_for(lambda: c.send("GET", f"jobs?sort={order}&node=node-1").status == 200, "the order of the jobs", DEADLINE_S)
    for query in ("", "name=hard-", "name=join-", "name=large-", "name=hard-&fields=name,next_run,health", "name=hard-&overview=true",
                  "sort=created_at", "sort=last_run", "sort=next_run", "sort=next_run&q=nothing", "q=nothing", "tag.shard=7", "enabled=false",
                  "last_status=success", "state=attention", "state=running", "health=paused", "overview=true"):
        c.get(f"jobs?limit=1000&{query}")
    c.get("jobs:export", "jobs:export?q=nothing", "attention?limit=1000", "audit?limit=1000", "audit?limit=1000&principal=nobody")
    c.get(f"timeline?from={rfc3339(NOW - 6 * DAY)}&until={rfc3339(NOW + 6 * DAY)}&step_ms=1080000")
    c.get(f"forecast?until={rfc3339(NOW + DAY)}&step_ms=60000&limit=10000")


def reads_of_jobs(c, admin):
    for name in ("hard-0", "join-0", "large-0", "busy-0", "stuck", plain_name(900)):
        c.get(*(f"jobs/{name}{rest}" for rest in ("", "?overview=true", "/upcoming?count=1000", "/missed?limit=1000", "/trends?since=2000-01-01", "/attention", "/versions",
                                                  "/versions/1", "/params", "/file", f"/explain?at={rfc3339(NOW - 5)}", "/backfills")))
    c.get("job-fields", "jobs/busy-0/logs")
    c.ask("POST", "jobs:format", large_job("draft"))
    c.ask("POST", "files:read", {"text": "- {name: a, schedule: '@daily', command: ls}\n" * 10000})
    c.ask("POST", "lines:read", {"kind": "calendar", "lines": [f"{year}-01-01" for year in range(2000, 4000)]})
    c.ask("POST", "crontabs:convert", {"text": f"A={'x' * 10000}\n" + "59 23 29 2 * /a\n" * 1000})
    c.ask("POST", "schedules/validate", {"schedule": large_job("")["schedule"], "timezone": "Europe/Berlin", "count": 100})


def changes_of_jobs(c, admin):
    documents = {"large": (large_job("", "x"), large_job("", "y")), "join": (join_job(""), join_job("", 1)),
                 "hard": (hard_job(""), {**hard_job(""), "timezone": "Asia/Tokyo"})}
    for kind, (first, second) in documents.items():
        name = f"{kind}-of-{c.name}"
        c.ask("POST", "jobs?dry_run=true", {**first, "name": name})
        c.ask("POST", "jobs", {**first, "name": name})
        c.ask("PUT", f"jobs/{name}", {**second, "name": name})
        c.ask("PATCH", f"jobs/{name}", {**first, "name": name})
        for action in ("rollback/2", "disable", "trigger", "enable", "disable"):
            c.ask("POST", f"jobs/{name}/{action}")
        c.get(f"jobs/{name}/versions")
        c.ask("DELETE", f"jobs/{name}?cancel=true")
    c.ask("POST", "jobs?dry_run=true", night_job("night"), status=(422,))
    c.ask("PATCH", f"jobs/{plain_name(JOBS - 1)}?dry_run=true", {"depends_on": [f"join-{i}" for i in range(9)], "start_when": "either"})  # the search for a cycle
    c.ask("DELETE", f"jobs/{plain_name(100)}", status=(409,))


def imports(c, admin):
    count = 100000 if IS_FULL else 40
    chain = (job(f"new-{i}", depends_on=[f"new-{i + 1}"]) for i in range(count))
    for body in ("1\n" * (BODY_MAX // 2), "\n" * BODY_MAX, lines(chain), lines(night_job(f"new-{i}") for i in range(count)),
                 lines(hard_job(f"new-{i}") for i in range(count // 4)), lines(large_job(f"new-{i}") for i in range(5)),
                 lines(join_job(f"new-{i}") for i in range(11))):
        c.ask("POST", "jobs:import?dry_run=true", body)
    c.ask("POST", "jobs:import?on_conflict=replace", lines(join_job(f"join-{i}", len(c.name)) for i in range(9)))


def plans(c, admin):
    count = 10000 if IS_FULL else 40
    for jobs in ([job(f"new-{i}", depends_on=[f"new-{i + 1}"]) for i in range(count)], [night_job(f"new-{i}") for i in range(count)],
                 [hard_job(f"new-{i}") for i in range(count // 40)], [large_job(f"new-{i}") for i in range(5)], [join_job(f"new-{i}") for i in range(11)]):
        c.ask("POST", "plans", {"jobs": jobs})
    c.ask("POST", "plans:apply", {"jobs": [join_job(f"join-{i}", len(c.name) + 1) for i in range(9)]}, status=(200, 422))
    c.get("drift", "sources")


def checks_and_trials(c, admin):
    for document in (large_job("tried"), join_job("tried"), hard_job("tried")):
        c.ask("POST", "jobs:check", document)
        c.ask("POST", "jobs:try?dry_run=true", document)
    c.node.ended(c.ask("POST", "jobs:try", large_job("tried")).json["id"])


def runs(c, admin):
    for query in ("", "status=failed", "tag.team=b", "node=node-1", "overview=true", f"until={rfc3339(NOW - 2 * DAY)}"):
        c.get(f"executions?limit=1000&{query}", f"jobs/busy-0/executions?limit=1000&{query}")
    name = f"loud-of-{c.name}"
    c.ask("POST", "jobs", job(name, executor="shell", config={"command": "yes | head -c 4194304"}))
    run = c.ask("POST", f"jobs/{name}/trigger").json["id"]
    c.node.ended(run)
    for path in (f"executions/{run}", f"jobs/{name}/executions/{run}"):
        c.get(path, f"{path}/output?limit=4194304", f"{path}/output?format=lines&after=400000", f"{path}/output?follow=true")
        c.ask("POST", f"{path}/cancel", status=(409,))
    c.node.ended(c.ask("POST", f"executions/{run}/replay").json["id"])
    c.get("approvals?limit=1000", "search?q=y&limit=100000", "search?q=absent&ignore_case=true&tag.team=a")
    for action in ("approve", "refuse"):
        c.ask("POST", f"executions/{run}/{action}", {"comment": "x" * LIMITS["APPROVAL_COMMENT_MAX"]}, status=(409,))
    c.node.ended(c.ask("POST", "jobs/large-0/trigger", {"config": large_config("z"), "force": True}).json["id"])


def rounds(c, admin):
    name = f"fan-of-{c.name}"
    below = [f"{name}-{i}" for i in range(PARENTS if IS_FULL else 100)]
    admin.ask("POST", "jobs", job(name))  # first, because the imports run side by side
    store_jobs(admin, [job(one, depends_on=[name]) for one in below])
    admin.ask("POST", "jobs", job(f"{name}-join", depends_on=below))
    path = "rounds/" + c.ask("POST", f"jobs/{name}/trigger").json["id"]
    ended = lambda: c.ask("GET", f"rounds?job={name}").json["rounds"][0]["completed_at"]
    wait_for(ended, "the round", DEADLINE_S)
    c.get(path, f"{path}/items?limit=1000&steps=true", "rounds?limit=1000&steps=true", "rounds?job=busy-0&status=failed", "rounds?job=busy-0&limit=1000", "jobs/join-0/pipeline")
    c.get(f"jobs/{name}/grid?rows=1000&columns=30", f"jobs/{name}/grid?steps=true&columns=30", "jobs/busy-0/grid?columns=30")
    c.get("pipelines?limit=1000", "pipelines?problems=true", "pipelines/join-0")
    for query in ("?dry_run=true", ""):
        c.ask("POST", f"{path}/resume{query}", {"from": [name]})
    c.ask("POST", f"{path}/cancel", status=(200, 409))  # it may have ended
    wait_for(ended, "the cancelled round", DEADLINE_S)


def problems(c, admin):
    name, body = f"broken-of-{c.name}", {"comment": "x" * 400}
    admin.ask("POST", "jobs", job(name, executor="shell", config={"command": "seq 100000; false"}))
    run = c.node.ended(c.ask("POST", f"jobs/{name}/trigger").json["id"])["id"]
    path = "problems/" + c.ask("GET", f"problems?job={name}").json["problems"][0]["id"]
    c.get("problems?limit=1000", path)
    for work in (path, f"jobs/{name}", f"rounds/{run}"):
        c.ask("POST", f"{work}/retry?dry_run=true", body)
    c.ask("POST", f"{path}/dismiss", body)


def inventory(c, admin, swarm, patterns):
    swarm.stdin.write(b"inventory 30 good\n")
    swarm.stdin.flush()
    wait_for(lambda: not admin.ask("GET", "cron/notes?limit=1").json["notes"], "the inventories", DEADLINE_S)
    entry = admin.ask("GET", "cron/entries?limit=1").json["entries"][0]["id"]
    wanted = {"entries": [entry], "hosts": patterns[-1:]}
    c.get("cron/entries?limit=1000&host=" + ",".join(patterns[-80:]), f"cron/entries/{entry}", "cron/notes?limit=1000")
    c.ask("POST", "cron/adopt?dry_run=true", {"all": True})
    c.ask("POST", "cron/adopt", {**wanted, "digest": admin.ask("POST", "cron/adopt?dry_run=true", wanted).json["digest"]})
    c.get("cron/jobs")
    c.ask("POST", "cron/release", {"all": True})


def copies(c, admin, name, patterns):
    path = f"jobs/autonomous-{name}"
    made = c.ask("POST", "jobs", job(f"autonomous-{name}", executor="shell", config={"command": "true"}, autonomous=True,
                                     placement={"hosts": patterns, "all": True})).json
    wait_for(lambda: admin.ask("GET", path).json["copies"]["stages"].get("active") == HOSTS, "the copies", DEADLINE_S)
    c.get(f"{path}/hosts?limit=1000", f"{path}/hosts/{name}-1", "host-jobs?limit=1000", "host-jobs?lagging=true", "cluster/status")
    c.ask("POST", f"{path}/handover", {"force": True})
    for action in ("import?dry_run=true", "drop"):
        c.ask("POST", f"host-jobs/{action}", {"job": made["id"], "host": f"{name}-1"}, status=(409,))
    c.ask("DELETE", path)


def hosts(c, admin):
    name = f"of-{c.name}"
    fields = {"name": name, "uses": HOSTS, "for": {"team": "a"}, "tags": {f"{i:063}": "v" * 60 for i in range(LIMITS["HOST_TAGS_MAX"])}}
    line = [next(BUILD.glob("tests/**/chronos-swarm")), "--token", admin.ask("POST", "host-tokens", fields).json["token"], "--hosts", str(HOSTS)]
    with subprocess.Popen([*line, "--prefix", f"{name}-", "--exit-code", "1"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as swarm:
        wait_for(lambda: admin.ask("GET", f"hosts?token={name}&limit=1").json["counts"]["up"] == HOSTS, "the hosts", DEADLINE_S)
        patterns = [f"*-*-*{i}x" for i in range(LIMITS["HOST_PATTERNS_MAX"] - 1)] + [f"{name}-*"]
        c.ask("POST", "jobs", job(f"hosts-{name}", executor="shell", config={"command": "false"}, retry_policy={"max_attempts": 1},
                                  placement={"hosts": patterns, "all": True}))
        run = c.node.ended(c.ask("POST", f"jobs/hosts-{name}/trigger").json["id"], DEADLINE_S)
        c.get("hosts?limit=1000", "hosts?name=" + ",".join(patterns[:80]), f"hosts/{name}-1", f"hosts/{name}-1/runs?limit=1000", "attention",
              "cluster/status", "events?topic=host", f"jobs/hosts-{name}/explain?at={run['scheduled_time']}&host=none")
        c.get(*(f"executions/{run['id']}/{rest}" for rest in ("hosts?limit=1000", "grid", "outputs?hosts=100000", f"output?host={name}-1")))
        c.ask("GET", f"executions/{run['id']}/output?host=none", status=(404,))
        for action in ("pause", "resume", f"hosts/{name}-1/give-up"):
            c.ask("POST", f"executions/{run['id']}/{action}", status=(409,))
        inventory(c, admin, swarm, patterns)
        copies(c, admin, name, patterns)
        c.ask("PATCH", f"hosts/{name}-1", {"tags": fields["tags"], "draining": True})
        c.ask("POST", f"hosts/{name}-1/replace")
        c.ask("DELETE", f"hosts/{name}-1")
        c.ask("POST", "host-tokens", {**fields, "name": "unused"})
        c.get("host-tokens?limit=1000", f"host-tokens/{name}", "host-key", "host-installer")
        c.ask("POST", "host-key/rotate")
        for caller in (c, admin):
            caller.ask("DELETE", f"host-tokens/{name}?remove_hosts=true", status=(200, 404))
        wait_for(lambda: "hosts" not in admin.ask("GET", "cluster/status").json, "the removal of the hosts", DEADLINE_S)


def backfills(c, admin):
    most = span(LIMITS["BACKFILL_DUE_TIMES_MAX"])
    c.ask("POST", "jobs/busy-0/backfill?dry_run=true", {**most, "include_done": False})
    c.ask("POST", "jobs/hard-0/backfill?dry_run=true", span(150 * DAY))
    begun = c.ask("POST", "jobs/stuck/backfill", {**most, "parallel": LIMITS["BACKFILL_PARALLEL_MAX"]}).json["id"]
    c.get(f"jobs/stuck/backfills/{begun}")
    c.ask("DELETE", f"jobs/stuck/backfills/{begun}")


def calls(c, admin):
    path = "jobs/stuck/calls"
    c.ask("POST", path, {"calls": [{"key": f"{i:0128}", "group": f"{i:064}", "delay": "72h"} for i in range(LIMITS["CALLS_PER_REQUEST_MAX"])]})
    c.get(f"{path}?limit=1000", f"{path}?status=running&limit=1000", f"{path}/{0:0128}")
    c.ask("DELETE", f"{path}/{0:0128}")
    for action in ("repeat", "drop"):
        c.ask("POST", f"{path}/{action}", {"keys": [f"{i:0128}" for i in range(LIMITS["CALLS_PER_REQUEST_MAX"])]})


def pings(c, admin):
    name = f"ping-of-{c.name}"
    c.ask("POST", "jobs", {"name": name, "tags": {"team": "a"}, "ping": {"every": "1d"}})
    key = c.ask("POST", f"jobs/{name}/renew-ping-url").json["ping_url"].rsplit("/", 1)[1]
    for method in ("GET", "POST", "PUT"):
        for result in ("/start", ""):
            c.ask(method, f"/ping/{key}{result}", "x" * (8 * BODY_MAX) if method != "GET" else None)


def hooks(c, admin):
    name, entries = f"hook-of-{c.name}", range(LIMITS["HOOK_FILTER_MAX"])
    values = [str(i).zfill(LIMITS["HOOK_TEXT_MAX"]) for i in entries]
    c.ask("POST", "jobs", job(name, hook={"filter": {f"/field-{i}": values for i in entries}}))
    key = c.ask("POST", f"jobs/{name}/renew-hook-url").json["hook_url"].rsplit("/", 1)[1]
    event = {"padding": ["x" * 100] * (BODY_MAX // 105), **{f"field-{i}": values[-1] for i in entries}}
    c.ask("POST", f"/hook/{key}", event, status=(202,))


def mutes(c, admin):
    made = c.ask("POST", "mutes", {"tags": {"team": "a", "b": "v" * 245, "c": "v" * 245}, "until": rfc3339(NOW + DAY), "comment": "c" * 400}).json["id"]
    c.get("mutes?limit=1000", f"mutes/{made}", "jobs/large-0/mutes")
    c.ask("DELETE", f"mutes/{made}")


def resources(c, admin):
    team = {"description": "d" * LIMITS["JOB_DESCRIPTION_MAX"], "tags": {"shard": "7"}, "max_jobs": 1000, "max_running": 10}
    for kind, used, document in (("calendars", "calendar-0", calendar(0)), ("locks", "lock-0", {"capacity": 1000}),
                                 ("notifiers", "notifier-0", notifier()), ("variables", "v0", {"value": "v" * 65536}), ("teams", None, team)):
        c.get(f"{kind}?limit=1000")
        for name in filter(None, (used, "new")):
            admin.ask("PUT", f"{kind}/{name}", document)
            c.ask("PUT", f"{kind}/{name}", document, status=(200, 404))
            c.ask("GET", f"{kind}/{name}", status=(200, 404))
        c.ask("DELETE", f"{kind}/new", status=(204, 404))
        admin.send("DELETE", f"{kind}/new")
    c.ask("DELETE", "calendars/calendar-0", status=(409,))
    c.ask("POST", "notifiers/notifier-0/test", status=(202, 404))
    c.ask("GET", "notifiers/notifier-0/executions?limit=1000", status=(200, 404))


def pauses(c, admin):
    c.get("pauses?limit=1000")
    for document in (pause(5), {"tags": {"team": "a"}}):
        made = c.ask("POST", "pauses", document).json["id"]
        c.get(f"pauses/{made}")
        if "jobs" in document:
            c.ask("DELETE", f"pauses/{made}/jobs/{document['jobs'][-1]}")
        c.ask("DELETE", f"pauses/{made}")
    c.ask("POST", "jobs/stuck/pause")
    c.ask("POST", "jobs/stuck/resume", status=(409,))  # it leaves the pause, but is disabled


def tokens_and_sessions(c, admin):
    admin.ask("POST", "tokens", {"name": f"of-{c.name}", "role": "viewer"})
    c.ask("POST", "tokens", {"name": "t" * 63, "role": "editor", "tags": {"a": "v" * 250, "b": "v" * 250}})
    c.get("tokens?limit=1000", f"tokens/of-{c.name}", "session", "sessions?limit=1000")
    c.ask("POST", f"tokens/of-{c.name}/renew", {"overlap": "1h"})
    c.ask("DELETE", f"tokens/of-{c.name}")
    c.ask("DELETE", "sessions/" + admin.ask("GET", "sessions").json["sessions"][0]["id"])
    person = Caller(c.node, c.name, sign_in(c, "person-0"))
    person.reached = c.reached
    person.ask("PATCH", "session", {"grant": "g" * 4000}, status=(422,))  # a person with a password has no grants
    person.ask("DELETE", "session")
    for path in ("session/proxy", "session/oidc", "session/oidc/callback?code=" + "c" * 8000):
        c.ask("GET", path, status=(303, 400, 404, 409))  # the node has no provider


def bad_input(c, admin):
    """The largest texts that the parsers read, for each route that reads a body or a query."""
    bodies = [json.dumps(body, separators=(",", ":")) for body in (
        {"name": "\u00e4" * (BODY_MAX // 7)}, {"tags": [0] * (LIMITS["JSON_VALUES_MAX"] - 2)},
        {f"{i:0200}": 0 for i in range(LIMITS["JSON_MEMBERS_MAX"])})]
    for method, pattern in ROUTES:
        path = re.sub(r"/:\w+", "/1", pattern.replace("/:job", "/large-1"))
        if method == "GET" and pattern != "/metrics":
            c.send(method, path + "?" + "&".join(f"{i}=" for i in range(1300)))
        elif method != "GET" and method != "DELETE":
            for body in bodies:
                c.send(method, path, body)


CASES = (the_node, events, lists_of_jobs, reads_of_jobs, changes_of_jobs, imports, plans, runs, rounds, problems, hosts, backfills, calls, pings, resources, pauses,
         checks_and_trials, hooks, mutes, tokens_and_sessions, snapshots, bad_input)


def new_node(**more):
    """Not started. `more`: further sections of the configuration."""
    node = Node()
    node.headers = {"Authorization": f"Bearer {ADMIN}"}
    plugin = shutil.copy(next(BUILD.glob("tests/**/executor_noop.so")), node.work)
    os.chmod(plugin, 0o755)
    (node.work / "tokens").write_text(f"admin:{hashlib.sha256(ADMIN.encode()).hexdigest()}\n")
    (node.work / "tokens").chmod(0o600)
    people = {f"person-{i}": {"password_hash": PASSWORD_HASH, "role": "viewer"} for i in range(100)}
    node.config = json.dumps({"auth": {"tokens_file": str(node.work / "tokens"), "users": people}, "executors": {"noop": {}},
                              "plugins": {"load": [{"path": plugin, "isolation": "in_process"}]}, "output": {"captured_bytes": "4MiB"},
                              "agents": {"address": "127.0.0.1:0"}, "metrics": {"jobs_max": LIMITS["METRICS_JOBS_MAX"]}, **more})
    return node


def send_all(node, after_each=lambda name: None):
    """Sends each case to a filled node, and checks that the cases reach each route."""
    admin = Caller(node, "admin", ADMIN)
    quotas = {"jobs": LIMITS["JOBS_MAX"], "backfills": LIMITS["BACKFILLS_MAX"], "open_runs": LIMITS["OPEN_RUNS_SHARED_MAX"]}
    admin.ask("PUT", "teams/a", {"shares": quotas})  # all jobs of the node are in this scope
    token = admin.ask("POST", "tokens", {"name": "scoped", "role": "editor", "tags": {"team": "a"}}).json["token"]
    for caller in (Caller(node, "scoped", token), Caller(node, "admin", ADMIN)):
        for case in CASES:
            case(caller, admin)
            after_each(f"{case.__name__} of {caller.name}")
        missing = [route for route in ROUTES if route not in caller.reached]
        assert not missing, f"these routes need a case for {caller.name}: {missing}"
