"""The installation that survey.py measures: one node and a swarm of hosts, filled from a seed.

`scale` multiplies the jobs, runs, items, hosts and output. The numbers of calendars, notifiers, tokens and other resources stay the same.
No job comes due during the benchmark, and almost all runs use the executor that does nothing.
"""
import contextlib
import http.client
import json
import random
import shutil
import time
from collections.abc import Callable
from typing import Any

from support.cases.sign_in import PROXY_SECRET
from support.harness import BUILD, rfc3339, wait_for
from support.joining import Machine
from support.largest import PASSWORD, PASSWORD_HASH, full_path
from support.swarm import Swarm

Document = dict[str, Any]
DEADLINE_S = 300
HOUR, DAY = 3600, 86400
TEAMS = CALENDARS = LOCKS = VARIABLES = 10
NOTIFIERS, TOKENS = 5, 20
WORDS = "backup billing cache cleanup export import index invoice mail report rotate sync".split()
ON_ALL_HOSTS = {"command": "true", "placement": {"hosts": ["web-*"], "all": True}}
FAILS = {"fail": True, "output": "FATAL: no space left on device\n"}


def job(name: str, **more: Any) -> Document:
    when = {} if {"depends_on", "ping"} & more.keys() else {"schedule": "@manually"}
    work = {} if {"command", "ping"} & more.keys() else {"executor": "noop", "config": {"output": "done\n"}}
    return {"name": name, **when, **work, **more}


def fan_out(name: str, items: int, config: Document) -> list[Document]:
    """A list, two steps for each item, and a step that gathers. `config` belongs to the first step of an item."""
    rows = f"""seq {items} | sed 's/.*/{{"n": "&", "mail": "accounts@customer-&.example.com"}}/'"""
    parallel = {"concurrency": "allow", "max_concurrent": 10}
    return [job(name, outputs=["items"], command=f'{{ echo "items<<END"; {rows}; echo END; }} >>"$CHRONOS_OUTPUTS"'),
            job(f"{name}-item", depends_on=[name], params=["n", "mail"], each=f"${{output:{name}.items}}", config=config, **parallel),
            job(f"{name}-send", depends_on=[f"{name}-item"], **parallel),
            job(f"{name}-gather", depends_on=[f"{name}-send"], gather=True)]


def new_machine() -> Machine:
    """A node that is not started. It has no snapshots of its own, which would disturb the figures."""
    machine = Machine()
    plugin = machine.work / "executor_noop.so"
    shutil.copy(next(BUILD.glob("tests/**/executor_noop.so")), plugin)
    plugin.chmod(0o755)
    proxy = {"secret": PROXY_SECRET, "roles": {"staff": "viewer", "web": {"role": "editor", "tags": {"team": "team-0"}}}}
    machine.config = json.dumps({
        "auth": {"tokens_file": str(machine.work / "tokens"), "users": {"ana": {"password_hash": PASSWORD_HASH, "role": "viewer"}}, "proxy": proxy},
        "plugins": {"load": [{"path": str(plugin), "isolation": "in_process"}]}, "executors": {"noop": {}},
        "server": {"http": {"idle_timeout": "1d", "trusted_proxies": ["127.0.0.1"]}}, "agents": {"address": "127.0.0.1:0"},
        "cluster": {"raft": {"snapshot_threshold": 1000000}}})
    return machine


class Installation(contextlib.ExitStack):
    def __init__(self, seed: int, scale: int) -> None:
        super().__init__()
        self.seed, self.scale, self.now = seed, scale, time.time() // HOUR * HOUR
        self.random = random.Random(seed)
        self.values: dict[str, str] = {}  # what `$name` means in a call

    def start(self) -> None:
        self.node = self.enter_context(new_machine())
        self.connection = self.enter_context(contextlib.closing(self.node.connect(DEADLINE_S)))
        self.add_resources()
        self.add_ordinary_jobs()
        self.add_pipelines()
        self.add_items()
        self.add_special_jobs()
        self.add_hosts()
        self.wait_for_runs()
        self.add_waiting_work()
        self.find_values()

    # --- requests ---

    def send(self, method: str, path: str, body: Any = None, headers: dict[str, str] | None = None,
             connection: http.client.HTTPConnection | None = None) -> http.client.HTTPResponse:
        kind = "application/x-ndjson" if ":import" in path else "application/json"
        data = body if body is None or isinstance(body, str) else json.dumps(body)
        connection = connection or self.connection
        connection.request(method, full_path(path), data and data.encode(), {**self.node.headers, "Content-Type": kind, **(headers or {})})
        return connection.getresponse()

    def ask(self, method: str, path: str, body: Any = None) -> Any:
        response = self.send(method, path, body)
        text = response.read()
        assert response.status < 300, (method, path, text[:1000])
        return json.loads(text) if "/json" in response.headers.get("Content-Type", "") else text

    def create(self, jobs: list[Document]) -> None:
        self.ask("POST", "plans:apply", {"jobs": jobs})

    def trigger(self, name: str) -> str:
        return self.ask("POST", f"jobs/{name}/trigger")["id"]

    def wait(self, condition: Callable[[], Any], what: str) -> Any:
        return wait_for(condition, what, DEADLINE_S)

    def wait_for_round(self, run: str) -> str:
        self.wait(lambda: self.ask("GET", f"rounds/{run}")["completed_at"], f"the end of the round {run}")
        return run

    def wait_for_runs(self) -> None:
        self.wait(lambda: not self.ask("GET", "executions?status=pending,running&limit=1")["executions"], "the end of the runs")

    def wait_for_member(self) -> None:
        self.wait(lambda: len(self.node.voters()) == 2, "the second node")

    def sign_in(self) -> Document:
        return self.ask("POST", "session", {"name": "ana", "password": PASSWORD})

    # --- the data ---

    def daily(self) -> str:
        """A schedule whose next due time is at least three hours away."""
        return f"{self.random.randrange(60)} {(time.gmtime(self.now).tm_hour + self.random.randrange(4, 23)) % 24} * * *"

    def ordinary_job(self, name: str, has_runs: bool) -> Document:
        pick = self.random.randrange
        work = {} if has_runs else {"command": f"echo {self.random.choice(WORDS)} --shard {pick(1000)}",
                                    "env": {"REGION": f"${{var:REGION_{pick(VARIABLES)}}}"}}
        rare = {"exclude": [f"calendar-{pick(CALENDARS)}"], "locks": [f"lock-{pick(LOCKS)}"]}
        return job(name, schedule=self.daily(), description=" ".join(self.random.sample(WORDS, 5)), tags={"team": f"team-{pick(TEAMS)}"},
                   **work, **{field: value for field, value in rare.items() if pick(5) == 0})

    def add_resources(self) -> None:
        for i in range(CALENDARS):
            self.ask("PUT", f"calendars/calendar-{i}", {"days": [rfc3339(self.now + (30 + 9 * day + i) * DAY)[:10] for day in range(40)]})
        for i in range(LOCKS):
            self.ask("PUT", f"locks/lock-{i}", {"capacity": 4})
        for i in range(VARIABLES):
            self.ask("PUT", f"variables/REGION_{i}", {"value": f"region-number-{i}", "secret": i % 2 == 1})
        for i in range(NOTIFIERS):
            self.ask("PUT", f"notifiers/notifier-{i}", {"executor": "noop", "config": {}, "tags": {"team": f"team-{i}"}})
        for i in range(TEAMS):
            self.ask("PUT", f"teams/team-{i}", {"max_jobs": 100000})
        for i in range(TOKENS):
            self.values["token"] = self.ask("POST", "tokens", {"name": f"token-{i}", "role": "editor", "tags": {"team": f"team-{i % TEAMS}"}})["token"]
            self.sign_in()

    def add_ordinary_jobs(self) -> None:
        """A source manages them. Of 20 jobs, three have five successes, one has five failures, and the others are commands without runs."""
        names = [f"{self.random.choice(WORDS)}-{i}" for i in range(1000 * self.scale)]
        self.jobs = [self.ordinary_job(name, has_runs=i % 5 == 0) for i, name in enumerate(names)]
        for failing in self.jobs[::20]:
            failing["config"] = FAILS
        self.ask("POST", "plans:apply", {"jobs": self.jobs, "source": "git"})

        for name in names[::5]:
            self.ask("POST", f"jobs/{name}/backfill", {"from": rfc3339(self.now - 5 * DAY), "to": rfc3339(self.now)})
        for name in names[1::20]:
            self.ask("PATCH", f"jobs/{name}", {"description": "edited by hand"})
        self.values |= {"job": names[5], "failed_job": names[0], "edited_job": names[1]}

    def add_pipelines(self) -> None:
        for i in range(20 * self.scale):
            name = f"etl-{i}"
            self.create([job(name, schedule=self.daily()), job(f"{name}-a", depends_on=[name]),
                         job(f"{name}-b", depends_on=[name], config=FAILS if i % 5 == 1 else {}),
                         job(f"{name}-load", depends_on=[f"{name}-a", f"{name}-b"])])
            self.ask("POST", f"jobs/{name}/backfill", {"from": rfc3339(self.now - 3 * DAY), "to": rfc3339(self.now)})

    def add_items(self) -> None:
        count = 100 * self.scale
        self.create([*fan_out("items", count, {"output": "billed\n"}), *fan_out("failed-items", count, FAILS),
                     job("sets", each=[{"n": str(n)} for n in range(count)], concurrency="allow", max_concurrent=10)])
        self.ask("POST", "jobs/sets/trigger")
        self.values |= {"items_round": self.trigger("items"), "failed_items_round": self.trigger("failed-items")}

    def add_special_jobs(self) -> None:
        """`busy` has many runs, `loud` has much output, and `tick` changes the state between calls."""
        self.create([job("busy", schedule="* * * * *", enabled=False, concurrency="allow", retention="30d"),
                     job("loud", command=f"seq -f 'line %g of the report on all orders' {2000 * self.scale}"), job("tick"),
                     job("pinged", ping={"every": "1d"}), job("hooked", hook={})])
        self.ask("POST", "jobs/busy/backfill", {"from": rfc3339(self.now - 60 * 1000 * self.scale), "to": rfc3339(self.now), "parallel": 100})
        self.values |= {"loud_run": self.trigger("loud"),
                        "ping_key": self.ask("POST", "jobs/pinged/renew-ping-url")["ping_url"].rpartition("/")[2],
                        "hook_key": self.ask("POST", "jobs/hooked/renew-hook-url")["hook_url"].rpartition("/")[2]}

    def add_hosts(self) -> None:
        count = 100 * self.scale
        token = self.ask("POST", "host-tokens", {"name": "web", "uses": 100000, "expires_in": "1d"})["token"]
        self.swarm = self.enter_context(Swarm(token, verbose=False, hosts=count, prefix="web-", entries=5)).reach(DEADLINE_S, up=count)
        self.create([job("on-hosts", **ON_ALL_HOSTS), job("autonomous", **ON_ALL_HOSTS, schedule=self.daily(), autonomous=True)])
        for _ in range(3):
            self.values["hosts_run"] = self.wait_for_round(self.trigger("on-hosts"))
        self.swarm.reach(DEADLINE_S, jobs=count)

    def add_waiting_work(self) -> None:
        """`stuck` has runs that no node takes, `gated` has runs that wait for approval, and `queue` has calls."""
        sets = {"each": [{"n": str(n)} for n in range(100)], "concurrency": "allow", "max_concurrent": 1000}
        self.create([job("stuck", placement={"tags": {"zone": "none"}}, **sets), job("gated", approval=True, **sets), job("queue")])
        for _ in range(10 * self.scale):
            self.ask("POST", "jobs/stuck/trigger", {"force": True})
        for part in range(self.scale):
            self.ask("POST", "jobs/gated/trigger", {"force": True})
            self.ask("POST", "jobs/queue/calls", {"calls": [{"key": f"call-{part}-{i}", "group": f"group-{i % 50}", "delay": "72h"} for i in range(1000)]})

        for i in range(10):
            self.values["pause"] = self.ask("POST", "pauses", {"jobs": [self.jobs[2 + 20 * i]["name"]], "duration": "2d"})["id"]
            self.values["mute"] = self.ask("POST", "mutes", {"job": self.jobs[3 + 20 * i]["name"], "until": rfc3339(self.now + DAY), "comment": "known"})["id"]

    def find_values(self) -> None:
        def newest_run(name: str) -> str:
            return self.ask("GET", f"jobs/{name}/executions?limit=1")["executions"][0]["id"]

        shared_entry = next(entry for entry in self.ask("GET", "cron/entries?search=task-1")["entries"])
        self.values |= {
            "run": newest_run(self.values["job"]), "round": newest_run("etl-0"), "failed_round": newest_run("etl-1"),
            "problem": self.ask("GET", f"problems?job={self.values['failed_job']}")["problems"][0]["id"],
            "shared_entry": shared_entry["id"], "entry": self.ask("GET", "cron/entries?search=web-1%20")["entries"][0]["id"],
            "node": "node-1", "link": self.node.link, "work": str(self.node.work), "password": PASSWORD, "proxy_secret": PROXY_SECRET,
            "yesterday": rfc3339(self.now - DAY), "today": rfc3339(self.now), "tomorrow": rfc3339(self.now + DAY),
            "next_month": rfc3339(self.now + 30 * DAY)}
