"""Each repeated start of a command needs a cause that docs/reference/guarantees.md names, on the node of the start before it.

    python3 -B tests/integration/faults/check_starts.py .../history.json

The check reads what the commands wrote (`effects`) and what happened to the machines (`events`), and believes nothing that a node says.
A restart or a crash of the daemon is no cause.
"""
import json
import sys
from pathlib import Path

from check_hosts import Verdict, clock, group
from nodes import FAILOVER_S, LEASE_S

# The lease, less scheduler.grace, the node's margin, and the age of its newest heartbeat; a second each. The node then ends its commands.
CUTOFF_S = LEASE_S - 3
RENEWAL_S = 1.0  # after a silence, a node renews its lease with its next heartbeat
REPORT_S = 2.0  # from the end of a command until the cluster has its result; a silence of the node adds its own length
SPAWN_S = 0.5  # a command that was being started when its supervisor died can still record its start
LOSSES = ("power cut", "supervisor killed", "removal")


def reported_by(traces, events):
    """The time after which the cluster has the result of this attempt, so that no fault may repeat it."""
    at = min((t["at"] for t in traces if t["what"] == "end"), default=float("inf")) + REPORT_S
    for event in sorted(events, key=lambda e: e["begin"]):
        if event["begin"] <= at:
            at = max(at, event["end"] + REPORT_S)
    return at


def cutoff_of(job, node, home):
    """A substitute has only the lease of its node."""
    return CUTOFF_S + (FAILOVER_S.get(job, LEASE_S) - LEASE_S if node == home else 0)


def homes_of(history):
    """The node of each job's first success, unless that node is removed later."""
    first = {t["job"]: t["node"] for t in sorted(history["effects"], key=lambda t: -t["at"]) if t["what"] == "end"}
    removed = {event["node"] for event in history["events"] if event["what"] == "removal"}
    return {job: node for job, node in first.items() if node not in removed}


def cause_of(traces, again_at, events, cutoff_s):
    """`traces` are those of the earlier attempt, and `events` those of its node. None: it has no cause."""
    if any(t["what"] == "failure" for t in traces):
        return "retry policy"
    until = min(again_at, reported_by(traces, events))
    for event in events:
        if event["begin"] > until or event["end"] + SPAWN_S < traces[0]["at"]:
            continue
        if event["what"] in LOSSES:
            return event["what"]
        if event["what"] == "silence" and event["end"] + RENEWAL_S - event["begin"] >= cutoff_s:
            return "lease ended"
    return None


def has_survived(traces, events):
    return any(e["what"] == "start" and traces[0]["at"] < e["begin"] < traces[-1]["at"] for e in events)


def judge(history):
    verdict, events = Verdict(), group(history["events"], lambda e: e["node"])
    homes = homes_of(history)
    for execution, effects in group(sorted(history["effects"], key=lambda t: t["at"]), lambda t: t["execution"]).items():
        attempts = list(group(effects, lambda t: t["attempt"]).values())
        verdict.counts["survived a restart"] += has_survived(attempts[-1], events[attempts[-1][0]["node"]])
        for before, (again, *_) in zip(attempts, attempts[1:]):
            first = before[0]
            if cause := cause_of(before, again["at"], events[first["node"]], cutoff_of(first["job"], first["node"], homes.get(first["job"]))):
                verdict.counts[f"repeated ({cause})"] += 1
            else:
                verdict.problems.append(("repeated", f"{first['job']}: {execution} started at {clock(first['at'])} on {first['node']}, "
                                                     f"and without a cause again at {clock(again['at'])} on {again['node']}"))
    return verdict


if __name__ == "__main__":
    sys.exit("\n".join(judge(json.loads(Path(sys.argv[1]).read_text())).lines()) or None)
