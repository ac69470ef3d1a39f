"""Clients of a pipeline and of calls. check_pipelines.py judges what they were answered, and what the commands saw.

Commands and approvals append to one file, so its lines are in their true order.
"""
import itertools
import random
import threading
import time
import uuid
from collections import Counter

from check_pipelines import APPROVED, PARENTS
from support.harness import rfc3339, wait_for
from nodes import CLIENT_TIMEOUT_S, JOBS, request
from operators import IN_VAIN_S

CALLED = "called"
ROUNDS = "/api/v1/rounds"
TRACE = 'echo "$CHRONOS_JOB_NAME $CHRONOS_EXECUTION_ID $CHRONOS_ATTEMPT $(date +%s.%N) $CHRONOS_PARAM_VALUE ${{INPUTS:-}}" >>{folder}/trace'
FAILING = "step-left"  # until its round is resumed


class Client:
    """Calls act() again and again, and between the faults that forget changes."""
    pause_s = (0.3, 0.9)

    def __init__(self, cluster, seed):
        self.cluster, self.folder = cluster, cluster.folder / "pipelines"
        self.folder.mkdir(exist_ok=True)
        (self.folder / "trace").touch()
        self.rng, self.numbers = random.Random(f"{seed} {type(self).__name__}"), itertools.count()
        self.stopping, self.thread = threading.Event(), threading.Thread(target=self.run, daemon=True)
        self.counts, self.problems = Counter(), []

    def start(self):
        for document in self.documents():
            self.ask("POST", JOBS, document, 201)
        self.thread.start()

    def stop(self):
        self.stopping.set()
        self.thread.join(IN_VAIN_S + 10)

    def run(self):
        try:
            while not self.stopping.wait(self.rng.uniform(*self.pause_s)):
                with self.cluster.gate.passing():
                    self.act()
        except Exception as failure:  # pylint: disable=broad-except
            self.problems.append(f"the client of {type(self).__name__} broke off: {type(failure).__name__}: {failure}")

    def ask(self, method, path, body, *statuses):
        """Repeats the request on any node until it is decided."""
        headers = {"Idempotency-Key": str(uuid.uuid4())} if method == "POST" else {}

        def decided():
            try:
                answer = request(random.choice(self.cluster.nodes).number, method, path, body, headers, CLIENT_TIMEOUT_S)
            except OSError:
                return None
            is_open = answer.status in (500, 503, 504) or (answer.status == 409 and answer.json.get("code") == "IDEMPOTENCY_KEY_IN_USE")
            return not is_open and answer
        answer = wait_for(decided, f"an answer to {method} {path}", IN_VAIN_S)
        assert answer.status in statuses, f"{method} {path}: {answer}"
        return answer

    def read(self, path):
        return self.ask("GET", f"{path}?consistent=true", None, 200).json

    def traces(self):
        lines = map(str.split, (self.folder / "trace").read_text().splitlines())
        return [{"job": job, "execution": execution, "attempt": int(attempt), "at": float(at), "value": value, "inputs": inputs}
                for job, execution, attempt, at, value, *inputs in lines]


class Rounds(Client):
    """Takes one round after the other to its success."""

    def __init__(self, cluster, seed):
        super().__init__(cluster, seed)
        self.rounds, self.open = [], None

    def documents(self):
        for name, parents in PARENTS.items():
            command = TRACE.format(folder=self.folder) + '; echo "made=$CHRONOS_EXECUTION_ID" >>"$CHRONOS_OUTPUTS"'
            place = {"depends_on": parents, "env": {"INPUTS": " ".join(f"${{output:{parent}.made}}" for parent in parents)}}
            yield {"name": name, "outputs": ["made"], "command": command + f'; test -e "{self.folder}/$CHRONOS_PARAM_VALUE"' * (name == FAILING),
                   **(place if parents else {"schedule": "@manually", "params": ["value"]}), **({"approval": True} if name == APPROVED else {})}

    def act(self):
        if not self.open:
            return self.begin()
        shown = self.read(f"{ROUNDS}/{self.open['id']}")
        if shown["status"] not in ("pending", "running"):
            return self.take_end(shown)
        for step in shown["steps"]:
            if step["reason"] == "approval":
                self.decide(step["execution_id"])

    def begin(self):
        value, began = f"round-{next(self.numbers)}", time.time()
        first = self.ask("POST", f"{JOBS}/{next(iter(PARENTS))}/trigger", {"params": {"value": value}}, 202).json
        self.open = {"id": first["id"], "value": value, "passes": [{"from": [], "began": began}]}
        self.rounds.append(self.open)

    def decide(self, execution):
        word = self.rng.choice(("approve", "approve", "approve", "refuse"))
        with open(self.folder / "trace", "a") as trace:
            trace.write(f"{word} {execution} 0 {time.time()} {self.open['value']}\n")
        self.ask("POST", f"/api/v1/executions/{execution}/{word}", None, 200)
        self.counts[word] += 1

    def take_end(self, shown):
        steps = {step["job_name"]: {"status": step["status"], "execution": step.get("execution_id")} for step in shown["steps"]}
        self.open["passes"][-1] |= {"steps": steps, "ended": time.time()}
        if shown["status"] == "success" and (self.stopping.is_set() or self.rng.random() < 0.7):
            self.counts["rounds"] += 1
            self.open = None
            return
        named = [self.rng.choice(list(PARENTS))] if shown["status"] == "success" else []
        (self.folder / self.open["value"]).touch()
        self.open["passes"].append({"from": named, "began": time.time()})
        has_lost = any(step["status"] == "lost" or step["reason"] == "restored" for step in shown["steps"])
        body = {"from": named} if named else {"include_lost": True} if has_lost else {}
        self.ask("POST", f"{ROUNDS}/{self.open['id']}/resume", body, 202)
        self.counts["resumes"] += 1

    def finish(self, patience_s):
        """After stop()."""
        wait_for(lambda: not self.open or self.act(), "the last round to succeed", patience_s)


class Calls(Client):
    """Adds calls for the next seconds, and deletes some."""
    pause_s = (0.5, 1.5)

    def __init__(self, cluster, seed):
        super().__init__(cluster, seed)
        self.calls = {}

    def documents(self):
        yield {"name": CALLED, "schedule": "@manually", "params": ["value"], "calls": {"group_max_concurrent": 1},
               "command": TRACE.format(folder=self.folder) + "; sleep 0.3"}  # long enough for faults to hit some

    def act(self):
        times = {f"call-{next(self.numbers)}": int(time.time()) + self.rng.choice((0, 2, 6)) for _ in range(2)}
        calls = [{"key": key, "group": self.rng.choice("abc"), "at": rfc3339(at), "params": {"value": key}} for key, at in times.items()]
        self.ask("POST", f"{JOBS}/{CALLED}/calls", {"calls": calls}, 202)
        self.calls |= {key: {"at": at} for key, at in times.items()}
        self.counts["calls"] += len(calls)
        if self.rng.random() < 0.4:
            self.delete(calls[0]["key"])

    def delete(self, key):
        """It is sent once, because the answer to a repetition would not tell what the first one did."""
        try:
            status = self.rng.choice(self.cluster.nodes).request("DELETE", f"{JOBS}/{CALLED}/calls/{key}", timeout=CLIENT_TIMEOUT_S).status
        except OSError:
            status = 504
        assert status in (204, 404, 409, 500, 503, 504), f"the deletion of {key} was answered with {status}"
        self.calls[key] |= {"deleted": time.time()} if status == 204 else {"in_doubt": status in (500, 504)}
        self.calls[key]["is_withdrawn"] = status == 409  # its attempt continues, and is the last one
        self.counts["deleted"] += status == 204

    def finish(self, patience_s):
        """After stop(). A full disk or a lost node can make calls fail."""
        def is_done():
            counts = self.read(f"{JOBS}/{CALLED}").get("call_counts", {})
            if counts.get("failed"):
                self.counts["repeated"] += self.ask("POST", f"{JOBS}/{CALLED}/calls/repeat", {}, 200).json["count"]
            return not any(counts.values())
        wait_for(is_done, "the last call to run", patience_s)

    def runs(self):
        return {run["id"]: {"key": run["call"]["key"], "status": run["status"]} for run in self.cluster.nodes[0].read_list(f"{JOBS}/{CALLED}/executions", "executions")}
