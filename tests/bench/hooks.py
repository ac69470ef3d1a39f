"""Measures hooks, in about 40 seconds: `python3 -B tests/bench/hooks.py`. It needs wrk.

`hooks_rate`: signed events with a filter, a parameter and a delivery id, against `POST .../calls` with one call. The calls have no Idempotency-Key,
because a token has only 10,000. Both jobs are disabled, and each round has a new node.
`hooks_flood`: `started_at - scheduled_time` of a job that is due each second, while 64 connections flood the hook of another shell job.
"""
import hashlib
import hmac
import json
import os
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from support.harness import Node, wait_for  # noqa: E402
from load import alternate, wrk  # noqa: E402
from stuck import lateness  # noqa: E402

ROUNDS, ROUND_S, FLOOD_S, TARGET_RATIO, TARGET_MS = 3, 2, 10, 0.5, 100
SECRET = "only-for-this-benchmark"
JOB = {"name": "called", "command": "true", "concurrency": "allow", "params": {"user": {"type": "number"}},
       "hook": {"secret": "${var:HOOK}", "filter": {"X-GitHub-Event": "push"}, "params": {"user": "/params/user"}}}


def new_node():
    node = Node()
    (node.work / "keys").write_text(f"{1:064x}\n")
    (node.work / "keys").chmod(0o600)
    node.config = f"secrets: {{key_file: {node.work / 'keys'}}}\n"
    return node


def create(node, **fields):
    wait_for(lambda: node.put("/api/v1/variables/HOOK", {"value": SECRET, "secret": True}).status < 300, "the variable")
    return node.create(**JOB, **fields)["hook_url"]


def post(node, path, header, seconds, **body):
    text = json.dumps({"params": {"user": 1}, **body})
    return wrk(node.port, "post.lua", seconds, path, text, header, "id", "sha256=" + hmac.new(SECRET.encode(), text.encode(), hashlib.sha256).hexdigest())


def rate(of_hook):
    with new_node() as node:
        url = create(node, enabled=False)
        report = post(node, *((url, "X-GitHub-Delivery") if of_hook else ("/api/v1/jobs/called/calls", "X-Unused")), ROUND_S)
        assert report["errors"] == 0 and node.get("/api/v1/jobs/called").json["call_counts"]["waiting"] >= report["good"], report
        return report


def flood():
    """With bodies of 8 KiB, as a push has them. Answers with 429 count as load, too."""
    with new_node() as node:
        url = create(node)
        node.create(name="other", schedule="* * * * * *", concurrency="allow", command="true")
        report = post(node, url, "X-GitHub-Delivery", FLOOD_S, commits=[{"id": f"{number:040x}", "message": "x" * 100} for number in range(50)])
        wait_for(lambda: len(node.executions("other", status="success")) >= FLOOD_S, "the runs of the other job")
        return {**lateness(node, "other", FLOOD_S), "accepted": report["good"], "refused": report["status_errors"]}


def main():
    pairs, ratio, ratios = alternate(ROUNDS, lambda _: rate(True), lambda _: rate(False))
    late = flood()
    figures = [{"name": "hooks_rate", "ratio": round(ratio, 2), "rounds": [round(one, 2) for one in ratios], "hook_s": round(pairs[-1][0]["rate"]),
                "calls_s": round(pairs[-1][1]["rate"]), "target": TARGET_RATIO, "met": ratio >= TARGET_RATIO},
               {"name": "hooks_flood", **late, "target": TARGET_MS, "met": late["max_ms"] <= TARGET_MS and not late["failed"]}]
    for figure in figures:
        print(json.dumps({**figure, "load_1m": round(os.getloadavg()[0], 1)}))
    return 0 if all(figure["met"] for figure in figures) else 1


if __name__ == "__main__":
    sys.exit(main())
