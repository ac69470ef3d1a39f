"""The rules for rounds, approvals and calls of docs/internals/faults.md. No rule depends on how long something took.

    python3 -B tests/integration/faults/check_pipelines.py .../pipelines.json
"""
import json
import sys
from collections import defaultdict
from pathlib import Path

from check_slots import Disturbance, clock_error, disturbed, unplanned

PARENTS = {"step-top": [], "step-left": ["step-top"], "step-right": ["step-top"], "step-last": ["step-left", "step-right"]}  # parents first
APPROVED = "step-right"
DECISIONS = ("approve", "refuse")


def judge(history):
    """Returns messages."""
    faults = unplanned([Disturbance(**one) for one in history["disturbances"]])
    by_value = defaultdict(list)
    for trace in history["traces"]:
        by_value[trace["value"]].append(trace)
    problems = []
    repeats_lost = history.get("on_node_loss", "retry") == "retry"  # jobs from before an upgrade do
    for one in history["rounds"]:
        problems += [f"{one['value']} ({one['id']}): {text}" for text in check_round(one, by_value.pop(one["value"], []), faults, repeats_lost)]
    for key, call in history["calls"].items():
        runs = {run: one["status"] for run, one in history["call_runs"].items() if one["key"] == key}
        problems += [f"{key}: {text}" for text in check_call(call, by_value.pop(key, []), runs, faults)]
    return problems + [f"{traces[0]['execution']} got the value {value}, which nobody gave" for value, traces in by_value.items()]


def restores(faults):
    return [fault for fault in faults if fault.kind == "restore"]


def check_repetitions(traces, faults):
    """`traces` are those of work that should be done once."""
    if len({(trace["execution"], trace["attempt"]) for trace in traces}) < len(traces):
        yield f"an attempt of {traces[0]['execution']} started twice"
    if len(traces) > 1 and not disturbed(faults, 0, traces[1]["at"]):
        yield f"{traces[0]['execution']} was repeated without a fault"


# --- rounds ---

def check_round(one, traces, faults, repeats_lost):
    yield from check_approvals(traces)
    traces = [trace for trace in traces if trace["job"] not in DECISIONS]
    before, known = None, set()
    for one_pass in one["passes"]:
        steps = one_pass["steps"]
        for name in PARENTS:
            execution, is_wanted = steps[name]["execution"], not before or is_repeated(name, one_pass["from"], before)
            if is_wanted and execution in known:
                yield f"a resume did not repeat {name}"
            elif not is_wanted and steps[name] != before[name]:
                yield f"a resume changed {name} from {before[name]} to {steps[name]}"
            elif is_wanted:
                yield from check_step(name, steps, traces, faults, repeats_lost)
        before, known = steps, known | {step["execution"] for step in steps.values()} - {None}
    for trace in traces:
        if trace["execution"] not in known and not disturbed(restores(faults), trace["at"], trace["at"]):
            yield f"{trace['job']} had the further run {trace['execution']}"


def is_repeated(name, named, before):
    begins = name in named if named else before[name]["status"] != "success"
    return begins or any(is_repeated(parent, named, before) for parent in PARENTS[name])


def check_step(name, steps, traces, faults, repeats_lost):
    own = [trace for trace in traces if trace["execution"] == steps[name]["execution"]]
    inputs = [steps[parent]["execution"] for parent in PARENTS[name]]
    yield from check_repetitions(own, faults)
    if len(own) > 1 and not repeats_lost:
        yield f"{name} has one attempt, and started {len(own)} times"
    if steps[name]["status"] == "success" and not own:
        yield f"{name} succeeded without its command"
    if own and any(steps[parent]["status"] != "success" for parent in PARENTS[name]):
        yield f"{name} ran although a parent did not succeed"
    for trace in own:
        if trace["inputs"] != inputs:
            yield f"{name} got the outputs {trace['inputs']}, and not {inputs}"


def check_approvals(traces):
    approved = set()
    for trace in traces:
        if trace["job"] == "approve":
            approved.add(trace["execution"])
        elif trace["job"] == APPROVED and trace["execution"] not in approved:
            yield f"{trace['execution']} ran without its approval"


# --- calls ---

def check_call(call, traces, runs, faults):
    """`runs`: the status of each run of the call."""
    successes = [run for run, status in runs.items() if status == "success"]
    yield from check_repetitions(traces, faults)
    if "deleted" in call:
        may_have_run = call["deleted"] >= call["at"] - clock_error(call["at"], faults) and disturbed(faults, 0, call["deleted"])
        if successes or (traces and not may_have_run):  # a call whose run was lost waits again, and can be deleted
            yield "it ran although it was deleted"
    elif not successes and not call.get("in_doubt") and not (call.get("is_withdrawn") and "lost" in runs.values()):
        yield "it was acknowledged, and had no successful run"
    if len(successes) > 1:
        yield f"it succeeded more than once: {successes}"
    for run in set(successes) - {trace["execution"] for trace in traces}:
        yield f"{run} succeeded without its command"
    for trace in traces:
        if trace["at"] < call["at"] - clock_error(call["at"], faults):
            yield f"it ran {call['at'] - trace['at']:.3f} s early"
        if trace["execution"] not in runs and not disturbed(restores(faults), trace["at"], trace["at"]):
            yield f"{trace['execution']} ran it, and is not among its runs"


if __name__ == "__main__":
    sys.exit("\n".join(judge(json.loads(Path(sys.argv[1]).read_text()))) or None)
