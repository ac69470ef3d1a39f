"""Measures how long the largest requests occupy the event loop of a node. During that time it schedules nothing and sends no heartbeat.

    python3 -B tests/bench/worst.py [--rounds 5] [--hosts 10000] [name...]

Each request is as large as `server.http.max_body_bytes` or its own limits allow. Prints one line of JSON for each request: `ms` is the
processor time of the loop's thread, and `ratio` compares it with the simplest body of the same size, a text that is refused. The two are
measured alternately; both figures are medians of the rounds. The exit code says whether every request got its response, and does not depend
on the times. For the cases of worst_products.py, `ms` is the longest turn of the loop.
"""
import argparse
import http.client
import json
import statistics
from pathlib import Path

HERE = Path(__file__).resolve().parent

import measured_build  # noqa: F401 (it refuses a build without optimisation)
import worst_products  # noqa: E402
from support.harness import Node # noqa: E402

SIZE = 1 << 20
JOB, JOBS, VALIDATE = "/api/v1/jobs/worst", "/api/v1/jobs", "/api/v1/schedules/validate"
MEMBERS_MAX, VALUES_MAX, ENV_MAX = 4096, 32768, 1024


def members(count, size=SIZE, value='"1"'):
    """`count` members, with the longest names that the size allows."""
    width = max(1, (size - 200) // count - len(value) - 4)
    return ",".join(f'"{str(i).rjust(min(width, 200), "k")}":{value}' for i in range(count))


def job(more):
    return '{"name":"worst2","schedule":"@manually","executor":"shell",' + more + "}"


def text(filler, size=SIZE - 200):
    return '"' + (filler * (size // len(filler) + 1))[:size] + '"'


def nested(depth, leaf):
    return '{"a":' * depth + leaf + "}" * depth


def schedule(count, expression):
    return json.dumps({"schedule": [f"{expression}"] * count, "count": 1000, "timezone": "America/New_York", "day_match": "all"})


ENV = {
    "env that fits": members(ENV_MAX, 200000),
    "env of most members": members(MEMBERS_MAX),
    "env beyond": members(70000, value="1"),
}
REQUESTS = {
    **{f"patch, {name}": ("PATCH", JOB, '{"config":{"env":{' + env + "}}}") for name, env in ENV.items()},
    **{f"trigger, {name}": ("POST", JOB + "/trigger", '{"config":{"env":{' + env + "}}}") for name, env in ENV.items()},
    **{f"create, {name}": ("POST", JOBS + "?dry_run=true", job('"config":{"command":"true","env":{' + env + "}}"))
       for name, env in ENV.items()},
    "unknown fields": ("POST", JOBS, "{" + members(MEMBERS_MAX) + "}"),
    "unknown short fields": ("POST", JOBS, "{" + members(MEMBERS_MAX, 60000) + "}"),
    "unknown options": ("POST", JOBS, job('"config":{' + members(MEMBERS_MAX - 10, 60000) + "}")),
    "tags": ("PATCH", JOB, '{"tags":{' + members(MEMBERS_MAX) + "}}"),
    "list of numbers": ("PATCH", JOB, '{"config":{"argv":[' + ",".join("1" * 30 for _ in range(VALUES_MAX - 10)) + "]}}"),
    "list of numbers beyond": ("PATCH", JOB, '{"config":{"argv":[' + ",".join("1" for _ in range(500000)) + "]}}"),
    "argv": ("POST", JOBS + "?dry_run=true", job('"config":{"argv":["/bin/true",' + ",".join(text("a", 50) for _ in range(4000)) + "]}")),
    "objects in objects": ("PATCH", JOB, '{"config":{"env":{' + members(MEMBERS_MAX, value=nested(6, "1")) + "}}}"),
    "escapes": ("PATCH", JOB, '{"description":' + text("\\u0041", (SIZE - 200) // 6 * 6) + "}"),
    "masks in env": ("PATCH", JOB, '{"config":{"env":{' + members(ENV_MAX, 200000, value='"********"') + "}}}"),
    "masks in stdin": ("PATCH", JOB, '{"config":{"stdin":' + text("a: ********&", 250000) + "}}"),
    "names in stdin": ("PATCH", JOB, json.dumps({"config": {"stdin": "token=********" + '"a":' * 35000}})),
    "references": ("PATCH", JOB, '{"config":{"command":' + text("${env:A}") + "}}"),
    "dollars": ("PATCH", JOB, '{"config":{"command":' + text("$") + "}}"),
    "open references": ("PATCH", JOB, '{"config":{"command":' + text("$${") + "}}"),
    "timeout": ("PATCH", JOB, '{"timeout":' + text("1s") + "}"),
    "timezone": ("PATCH", JOB, '{"timezone":' + text("a/") + "}"),
    "schedule": ("PATCH", JOB, '{"schedule":' + text("1,") + "}"),
    "name": ("PATCH", JOB, '{"name":' + text("a") + "}"),
    "spaces": ("PATCH", JOB, "{" + " " * (SIZE - 10) + "}"),
    "leap days": ("POST", VALIDATE, schedule(16, "0 0 29 2 *")),
    "rare weekdays": ("POST", VALIDATE, schedule(16, "59 59 23 31 12 5")),
    "fifth Mondays": ("POST", VALIDATE, schedule(16, "0 0 * 2 1#5")),
    "each second": ("POST", VALIDATE, schedule(16, "* * * * * *")),
    "job of rare schedules": ("POST", JOBS + "?dry_run=true", json.dumps(
        {"name": "worst2", "schedule": ["0 0 29 2 1"] * 16, "day_match": "all", "command": "true"})),
    "query": ("GET", JOBS + "?" + "&".join(["tag.a=b"] * 8 + ["limit=1"] * 900), None),
}
PLAIN = ("PATCH", JOB, '{"description":' + text("a") + "}")


class Loop:
    def __init__(self, node):
        self.node = node
        self.times = Path(f"/proc/{node.process.pid}/task/{node.process.pid}/schedstat")

    def ms_of(self, method, path, body):
        connection = http.client.HTTPConnection("127.0.0.1", self.node.port, timeout=300)
        before = int(self.times.read_text().split()[0])
        connection.request(method, path, body, {"Content-Type": "application/json"} if body else {})
        answer = connection.getresponse()
        said = answer.read()
        after = int(self.times.read_text().split()[0])
        connection.close()
        return (after - before) / 1e6, answer.status, said


def measure(loop, name, rounds):
    method, path, body = REQUESTS[name]
    times, ratios = [], []
    for _ in range(rounds):
        plain_ms, _, _ = loop.ms_of(*PLAIN)
        ms, status, said = loop.ms_of(method, path, body)
        times.append(ms)
        ratios.append(ms / plain_ms)
    detail = json.loads(said).get("detail", "") if said else ""
    print(json.dumps({"name": name, "ms": round(statistics.median(times), 2), "ratio": round(statistics.median(ratios), 1),
                      "bytes": len(body or ""), "status": status, "detail": detail[:120]}), flush=True)


def main():
    parser = argparse.ArgumentParser(description="Measures the requests that cost most.")
    parser.add_argument("names", nargs="*", metavar="name", help="; ".join([*REQUESTS, *worst_products.PRODUCTS]))
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--hosts", type=int, default=10000, help="of the cases with hosts")
    options = parser.parse_args()
    node = Node()
    try:
        node.start()
        node.create(name="worst", schedule="@manually", command="true")
        loop = Loop(node)
        for name in options.names or [*REQUESTS, *worst_products.PRODUCTS]:
            if name in REQUESTS:
                measure(loop, name, options.rounds)
            else:
                worst_products.measure(name, options.hosts)
    finally:
        node.close()


if __name__ == "__main__":
    main()
