"""Clients that write and read registers.

A register is the description of a job that never runs. Each change adds 1 to the job's version, so a register is the pair (version, value),
and every value is written once. An operation's outcome is

    ok        successful, with the version and value that it saw
    mismatch  412: not executed, because the version was another one
    missing   404: always an error, because the job existed before
    fail      certainly not executed: the connection was refused, or 503
    unknown   it may have been executed, or may still be: 504, 500, a connection lost or silent
"""
import itertools
import random
import threading
import time
from collections import Counter
from dataclasses import dataclass

from nodes import CLIENT_TIMEOUT_S, JOBS, certain, request

# A register is replaced by a new one before it has too many operations without a response to be checked.
OPERATIONS_MAX, UNKNOWN_MAX = 400, 12


@dataclass
class Operation:
    kind: str       # read, write, cas
    value: str  # the value that was written or read
    expected: int  # cas: the expected version; otherwise 0
    invoked: float
    returned: float = 0.0
    outcome: str = "unknown"
    version: int = 0  # ok: the version that was seen or created; 0 if the response showed a later one
    before: int = 0  # that later version
    node: int = 0
    detail: str = ""


class Register:
    def __init__(self, name):
        self.name, self.operations, self.unknown, self.version = name, [], 0, 1

    def is_full(self):
        return len(self.operations) >= OPERATIONS_MAX or self.unknown >= UNKNOWN_MAX


class Clients:
    """Threads that write and read all the time; each operation goes to a random node."""

    def __init__(self, cluster, seed, threads=6, registers=3):
        self.cluster, self.seed = cluster, seed
        self.numbers = [n.number for n in cluster.nodes]
        self.values = itertools.count(1)
        self.lock = threading.Lock()
        self.stopping = threading.Event()
        self.failure = None
        self.registers, self.current = [], []
        for slot in range(registers):
            self.current.append(self.fresh(slot))
        self.threads = [threading.Thread(target=self.run, args=(i,), daemon=True) for i in range(threads)]

    def start(self):
        for thread in self.threads:
            thread.start()

    def stop(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join(60)
        if self.failure:
            raise self.failure

    def fresh(self, slot):
        """Creates a job. A 409 means that an earlier attempt without a response has created it."""
        with self.lock:
            register = Register(f"register-{slot}-{len(self.registers)}")
            self.registers.append(register)
        numbers = itertools.cycle(self.numbers)
        answer = certain(lambda: request(next(numbers), "POST", JOBS, {
            "name": register.name, "schedule": "@manually", "command": "true", "description": "0"}, timeout=CLIENT_TIMEOUT_S))
        assert answer.status in (201, 409), answer
        return register

    def run(self, number):
        rng = random.Random(f"{self.seed} client {number}")
        try:
            while not self.stopping.wait(rng.uniform(0.02, 0.1)):
                slot = rng.randrange(len(self.current))
                with self.lock:
                    register = self.current[slot]
                    is_full = register is not None and register.is_full()
                    if is_full:
                        self.current[slot] = None  # until this thread has created the next one
                with self.cluster.gate.passing():
                    if is_full:
                        self.current[slot] = self.fresh(slot)
                    elif register is not None:
                        self.operate(register, rng.choice(self.numbers), rng.choice(("read", "read", "write", "write", "cas")))
        except Exception as failure:  # pylint: disable=broad-except
            self.failure = failure

    def operate(self, register, number, kind):
        expected = register.version if kind == "cas" else 0
        value = "" if kind == "read" else str(next(self.values))
        operation = Operation(kind, value, expected, time.monotonic(), node=number)
        try:
            if kind == "read":
                answer = request(number, "GET", f"{JOBS}/{register.name}?consistent=true", timeout=CLIENT_TIMEOUT_S)
            else:
                headers = {"If-Match": f'"{expected}"'} if expected else {}
                answer = request(number, "PATCH", f"{JOBS}/{register.name}", {"description": value}, headers, CLIENT_TIMEOUT_S)
            self.judge(operation, answer)
        except ConnectionRefusedError as reason:
            operation.outcome, operation.detail = "fail", str(reason)
        except Exception as reason:  # pylint: disable=broad-except
            # No response, a reset, or a part of a response: the outcome is unknown.
            operation.detail = f"{type(reason).__name__}: {reason}"
        operation.returned = time.monotonic()
        with self.lock:
            register.operations.append(operation)
            register.unknown += operation.outcome == "unknown" and kind != "read"
            register.version = max(register.version, operation.version, operation.before)

    def judge(self, operation, answer):
        if answer.status == 200:
            job = answer.json
            operation.outcome, operation.version = "ok", job["version"]
            if operation.kind == "read":
                operation.value = job["description"]
            elif job["description"] != operation.value:
                operation.version, operation.before = 0, job["version"]
                operation.detail = f"answered with what another one wrote: {job['description']}"
            return
        code = answer.json.get("code")
        operation.detail = f"{answer.status} {code}"
        if answer.status == 412 and operation.kind == "cas":
            operation.outcome = "mismatch"
        elif answer.status == 404:  # it was created before it was used
            operation.outcome = "missing"
        elif answer.status == 503 or (answer.status, code) == (409, "CONFLICT"):
            operation.outcome = "fail"
        elif answer.status not in (500, 504):
            raise AssertionError(f"{operation} was answered with {answer}")

    def read_all(self):
        """The last reads, after the faults, show whether operations with an unknown outcome took effect."""
        for register in self.registers:
            for number in self.numbers:
                self.operate(register, number, "read")

    def tally(self):
        counts = Counter({"ok": 0, "mismatch": 0, "fail": 0, "unknown": 0})
        for register in self.registers:
            counts.update(operation.outcome for operation in register.operations)
        return counts
