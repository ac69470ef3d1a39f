"""Measures how long the work of one team takes while another team keeps asking beyond its shares.

    python3 -B tests/bench/teams.py [--rounds 50] [--fill-seconds 20] [NAME...]

For each NAME, four clients of team a repeat one creating request until it is refused, and then go on asking. A share that takes
minutes to fill is lowered (SHARES); the benchmark fails if one is not reached within --fill-seconds. Team a
also holds all its searches. Meanwhile team b saves a job, triggers it and searches, and one of its jobs is due each second. Prints one line
of JSON for each NAME, with the worst times of team b in milliseconds. The target is 100 ms.
"""
import argparse
import collections
import hashlib
import http.client
import itertools
import json
import socket
import threading
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from support.harness import Node, instant, rfc3339, wait_for  # noqa: E402

ROOT_TOKEN, TARGET_MS, CLIENTS = f"chr_{1:064x}", 100, 4
DAY_S = 86400


def job(name, team, **fields):
    return {"name": name, "schedule": "@manually", "command": "true", "tags": {"team": team}, **fields}


AUTONOMOUS = {"schedule": "@yearly", "autonomous": True, "placement": {"hosts": ["web-*"], "all": True}}
# The method, path and body of the n-th request. A pause holds the job "held".
REQUESTS = {
    "jobs": lambda n: ("POST", "jobs", job(f"a{n}", "a")),
    "autonomous_jobs": lambda n: ("POST", "jobs", job(f"a{n}", "a", **AUTONOMOUS)),
    "backfills": lambda n: ("POST", "jobs/held/backfill", dict.fromkeys(("from", "to"), rfc3339((10000 + n % 9000) * DAY_S))),
    "calls": lambda n: ("POST", "jobs/held/calls", {"calls": [{"delay": "365d", "params": {"text": "x" * 16000}}] * 10}),
    "triggers": lambda n: ("POST", f"jobs/busy{n % 200}/trigger", None),
    "pauses": lambda n: ("POST", "pauses", {"jobs": ["held"]}),
    "calendars": lambda n: ("PUT", f"calendars/a{n}", {"days": ["12-25"]}),
    "locks": lambda n: ("PUT", f"locks/a{n}", {"capacity": 2}),
    "notifiers": lambda n: ("PUT", f"notifiers/a{n}", {"command": "true"}),
    "variables": lambda n: ("PUT", f"variables/a{n}", {"value": "x" * 1000}),
}

SHARES = {"jobs": {"jobs": 2000}, "calls": {"call_bytes": "20MiB"}, "triggers": {"open_runs": 2000}}


def send(node, token, method, path, body=None):
    """Status and body, without the harness's check of the answer."""
    connection = node.connect(60)
    connection.request(method, f"/api/v1/{path}", body and json.dumps(body), {"Authorization": f"Bearer {token}", "Content-Type": "application/json"})
    answer = connection.getresponse()
    result = answer.status, answer.read()
    connection.close()
    return result


def hold_searches(node, token):
    """Readers that take nothing, until the node refuses one."""
    held = []
    while True:
        connection = http.client.HTTPConnection("127.0.0.1", node.port)
        connection.sock = socket.socket()
        connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        connection.sock.connect(("127.0.0.1", node.port))
        connection.request("GET", "/api/v1/search?q=1&job=long&limit=100000", headers={"Authorization": f"Bearer {token}"})
        held.append(connection.getresponse())
        if held[-1].status != 200:
            return held


def prepare(node):
    tokens = [node.post("/api/v1/tokens", {"name": team, "role": "editor", "tags": {"team": team}}).json["token"] for team in "ab"]
    node.create(**job("held", "a", schedule="@daily", params={"text": {"default": "x"}}))
    node.post("/api/v1/pauses", {"jobs": ["held"]})
    for n in range(200):
        node.create(**job(f"busy{n}", "a", command="sleep 3600", concurrency="queue_all", locks=["one"]))
    node.ended(node.trigger(node.create(**job("long", "a", command="seq 140000"))["id"])["id"])
    return tokens


def work(node, token, name):
    """Seconds until the job is saved, its run has started, and a search has ended."""
    begun = time.time()
    assert send(node, token, "POST", "jobs", job(name, "b", command="echo needle"))[0] == 201
    saved = time.time()
    run = node.ended(json.loads(send(node, token, "POST", f"jobs/{name}/trigger")[1])["id"])
    asked = time.time()
    assert run["id"].encode() in send(node, token, "GET", f"search?q=needle&job={name}")[1]
    return saved - begun, instant(run["started_at"]) - saved, time.time() - asked


def measure(node, name, options):
    a, b = prepare(node)
    if name in SHARES:
        assert node.put("/api/v1/teams/a", {"shares": SHARES[name]}).status == 201
    numbers, is_refused, is_over, statuses = itertools.count(), threading.Event(), threading.Event(), []

    def ask():
        while not is_over.is_set():
            statuses.append(send(node, a, *REQUESTS[name](next(numbers)))[0])
            if statuses[-1] == 429:
                is_refused.set()
    searches = hold_searches(node, a)
    clients = [threading.Thread(target=ask) for _ in range(CLIENTS)]
    for client in clients:
        client.start()
    try:
        assert is_refused.wait(options.fill_seconds), f"{name} has not reached its share: {collections.Counter(statuses)}"
        node.create(**job("tick", "b", schedule="* * * * * *"))
        times = [work(node, b, f"b{n}") for n in range(options.rounds)]
        ticks = wait_for(lambda: len(runs := node.executions("tick", status="success")) >= 3 and runs, "three due times")
    finally:
        is_over.set()
        for client in clients:
            client.join()
    worst = dict(zip(("save_ms", "trigger_ms", "search_ms"), map(max, zip(*times, strict=True)), strict=True))
    worst["due_ms"] = max(instant(run["started_at"]) - instant(run["scheduled_time"]) for run in ticks)
    return {"name": f"teams_{name}", **{key: round(seconds * 1000) for key, seconds in worst.items()}, "met": max(worst.values()) * 1000 <= TARGET_MS,
            "accepted": sum(status < 400 for status in statuses), "refused": statuses.count(429), "held_searches": len(searches) - 1}


def main():
    parser = argparse.ArgumentParser(description="Measures the work of one team beside another one at its limits.")
    parser.add_argument("--rounds", type=int, default=50)
    parser.add_argument("--fill-seconds", type=float, default=20)
    parser.add_argument("names", nargs="*", metavar="NAME", help=", ".join(REQUESTS))
    options = parser.parse_args()
    for name in options.names or REQUESTS:
        node = Node()
        tokens = node.work / "tokens"
        tokens.write_text(f"root:{hashlib.sha256(ROOT_TOKEN.encode()).hexdigest()}\n")
        tokens.chmod(0o600)
        node.config, node.headers = f"auth: {{tokens_file: {tokens}}}\nagents: {{address: '127.0.0.1:0'}}\n", {"Authorization": f"Bearer {ROOT_TOKEN}"}
        with node:
            print(json.dumps(measure(node, name, options)), flush=True)


if __name__ == "__main__":
    main()
