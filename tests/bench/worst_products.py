"""The requests of worst.py in which two inputs multiply. They take several turns of the loop, so the figure is the longest turn."""
import contextlib
import json
import random
import re
from collections.abc import Callable, Iterator
from typing import Any

from support.agents import LISTENS, token
from support.harness import Node, wait_for
from support.swarm import Swarm

JOBS = "/api/v1/jobs"
DEADLINE_S = 600
TURN_MAX_MS = 50
PREFIX = "a" * 240 + "-"
# Each character of a noisy value changes the set of positions, and most positions are in it.
PATTERN = "(.*){240}(a.{7}|b.{7})"
# Each stays possible up to its last characters, on each host.
HOST_PATTERNS = ["*" + "a?" * 118 + f"*x{number}" for number in range(99)]
HOST_TAGS = {f"{'k' * 60}{number:02}": "v" * 63 for number in range(32)}
NAMES = [f"{'n' * 24}{number:02}" for number in range(64)]

Answers = list[int]


def noise(size: int, seed: int = 0) -> str:
    return "".join(random.Random(seed).choices("ab", k=size))


def post(node: Node, path: str, body: Any) -> int:
    status: int = node.post(path, body).status
    return status


def create(node: Node, name: str, **fields: Any) -> int:
    return post(node, JOBS, {"name": name, "schedule": "@manually", "command": "true", **fields})


def add_calls(node: Node, name: str, declared: Any, values: list[Any]) -> Answers:
    """Returns when they have run."""
    answers = [create(node, name, params=declared), post(node, f"{JOBS}/{name}/calls", {"calls": [{"params": one} for one in values]})]
    wait_for(lambda: "call_counts" not in node.get(f"{JOBS}/{name}").json, "the calls to run", DEADLINE_S)
    return answers


def run(node: Node, name: str, **body: Any) -> int:
    """Returns when the job has no open run."""
    status = post(node, f"{JOBS}/{name}/trigger", body)
    wait_for(lambda: not node.get(f"{JOBS}/{name}/executions?status=pending,running&limit=1").json["executions"], "the runs to end", DEADLINE_S)
    return status


def calls_with_pattern(node: Node) -> Answers:
    return add_calls(node, "pattern", {"text": {"pattern": PATTERN}}, [{"text": noise(16000, seed)} for seed in range(63)])


def calls_with_choices(node: Node) -> Answers:
    declared = {f"p{number}": {"type": "number", "choices": list(range(256))} for number in range(30)}
    return add_calls(node, "choices", declared, [dict.fromkeys(declared, 255)] * 1000)


def calls_with_names(node: Node) -> Answers:
    return add_calls(node, "names", dict.fromkeys(NAMES, "d" * 900), [dict.fromkeys(NAMES, "")] * 440)


def costly_patterns(node: Node) -> Answers:
    patterns = ["[" + " -~" * 80 + "]{256}", "(" * 120 + "a" + ")" * 120 + "{256}", "(.*){256}"]
    return [create(node, f"compile{index}", params={name: {"pattern": pattern} for name in NAMES}) for index, pattern in enumerate(patterns)]


def choices_with_pattern(node: Node) -> Answers:
    declared = {"text": {"pattern": PATTERN, "choices": [noise(950, seed) for seed in range(256)], "default": noise(950)}}
    return [create(node, "listed", params=declared), run(node, "listed")]


def sets_with_pattern(node: Node) -> Answers:
    declared = {"text": {"pattern": PATTERN}, "more": {"pattern": PATTERN, "default": noise(8)}}
    sets = [{"text": noise(200, seed)} for seed in range(1000)]
    return [create(node, "sets", params=declared, each=sets, max_concurrent=200), run(node, "sets", params={"more": noise(1800)})]


def sets_with_names(node: Node) -> Answers:
    sets = [{NAMES[0]: str(number)} for number in range(1000)]
    return [create(node, "many", params=dict.fromkeys(NAMES[:32], "d"), each=sets), run(node, "many", params=dict.fromkeys(NAMES[1:32], "v"))]


def inherited_parameters(node: Node) -> Answers:
    choices = [noise(950, seed) for seed in range(256)]
    parents = [f"parent{number}" for number in range(100)]
    answers = {create(node, name, params={"shared": {"choices": choices, "default": choices[0]}}) for name in parents}
    return [*answers, create(node, "join", depends_on=parents), run(node, "join")]


def import_with_patterns(node: Node) -> Answers:
    sets = [{"text": noise(200, seed)} for seed in range(1000)]
    lines = [{"name": f"line{number}", "schedule": "@manually", "command": "true", "params": {"text": {"pattern": PATTERN}}, "each": sets}
             for number in range(4)]
    body = "".join(json.dumps(line) + "\n" for line in lines).encode()
    return [node.request("POST", f"{JOBS}:import", body, {"Content-Type": "application/x-ndjson"}).status]


def jobs_without_host(node: Node) -> Answers:
    names = [f"nowhere{number}" for number in range(6)]
    answers = [create(node, name, placement={"hosts": HOST_PATTERNS, "all": index % 2 == 0}, guarded=True) for index, name in enumerate(names)]
    wait_for(lambda: all(node.get(f"{JOBS}/{name}").json["health"]["state"] == "held" for name in names), "the jobs to be held", DEADLINE_S)
    return answers + [run(node, name) for name in names[:2]]


def jobs_with_tags(node: Node) -> Answers:
    tags = {**dict(list(HOST_TAGS.items())[-15:]), "z": "none"}
    answers = [create(node, "tagged", placement={"hosts": ["*"], "tags": tags}), create(node, "tagged-node", placement={"tags": tags})]
    wait_for(lambda: node.get(f"{JOBS}/tagged").json["health"]["state"] == "held", "the job to be held", DEADLINE_S)
    return answers


def trigger_with_hosts(node: Node) -> Answers:
    """The first trigger is refused when it has compared all hosts."""
    placement = {"hosts": [*HOST_PATTERNS, "*"], "all": True}
    return [create(node, "some", placement=placement), run(node, "some", hosts=HOST_PATTERNS), run(node, "some", hosts=[PREFIX + "1"])]


def lists_with_patterns(node: Node) -> Answers:
    patterns = ",".join(HOST_PATTERNS[:4])
    return [node.get(f"/api/v1/{path}={patterns}").status for path in ("hosts?name", "cron/entries?host", "search?q=x&host")]


OF_VALUES: dict[str, Callable[[Node], Answers]] = {
    "calls with a pattern": calls_with_pattern, "calls with choices": calls_with_choices, "calls with many names": calls_with_names,
    "patterns that are costly to compile": costly_patterns, "choices with a pattern": choices_with_pattern,
    "sets with a pattern": sets_with_pattern, "sets with many names": sets_with_names, "inherited parameters": inherited_parameters,
    "import with patterns": import_with_patterns}
OF_HOSTS: dict[str, Callable[[Node], Answers]] = {
    "host patterns of jobs": jobs_without_host, "host tags of jobs": jobs_with_tags, "host patterns of a trigger": trigger_with_hosts,
    "host patterns of lists": lists_with_patterns}
PRODUCTS = OF_VALUES | OF_HOSTS


def longest_turns(node: Node) -> dict[str, float]:
    page = node.get("/metrics").body.decode()
    return {work: round(float(seconds) * 1000, 1) for work, seconds in re.findall(r'^chronos_loop_longest_turn_seconds\{work="(.*)"\} (.*)$', page, re.M)}


@contextlib.contextmanager
def new_node(hosts: int) -> Iterator[Node]:
    """Each case gets its own node, because the metric keeps the longest turn since the start."""
    with Node(LISTENS if hosts else None) as node, contextlib.ExitStack() as stack:
        if hosts:
            wait_for(lambda: node.get("/api/v1/host-key").json["addresses"], "the address for agents")
            swarm = stack.enter_context(Swarm(token(node, uses=hosts, tags=HOST_TAGS), verbose=False, hosts=hosts, prefix=PREFIX))
            swarm.reach(DEADLINE_S, up=hosts)
        yield node


def measure(name: str, hosts: int) -> None:
    with new_node(hosts if name in OF_HOSTS else 0) as node:
        before = longest_turns(node)
        answers = PRODUCTS[name](node)
        turns = {work: ms for work, ms in longest_turns(node).items() if ms > before.get(work, 0)}
    longest = max(turns.values(), default=0)
    print(json.dumps({"name": name, "ms": longest, "met": longest <= TURN_MAX_MS, "status": answers, "turns": turns, "turns_before": before}), flush=True)
