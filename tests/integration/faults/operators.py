"""Actions of operators on running jobs: editing one that is due each second, and triggering one by hand.

An edit must neither lose nor repeat a slot, which check_slots.py checks. A trigger has an Idempotency-Key and is repeated on any node until
it gets a response; it must take effect once.
"""
import random
import threading
import time
import uuid
from collections import Counter

from nodes import CLIENT_TIMEOUT_S, JOBS, request

EDITED, TRIGGERED = "edited", "by-hand"
IN_VAIN_S = 120


class Operators:
    def __init__(self, cluster, seed):
        self.seed, self.numbers = seed, [n.number for n in cluster.nodes]
        self.gate, self.stopping = cluster.gate, threading.Event()
        self.executions = set()  # triggers that got a response
        self.counts = Counter()
        self.problems = []
        self.threads = [threading.Thread(target=self.run, args=(one,), daemon=True) for one in (self.edit, self.trigger)]

    def start(self):
        for thread in self.threads:
            thread.start()

    def stop(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join(IN_VAIN_S + 10)

    def run(self, act):
        rng = random.Random(f"{self.seed} {act.__name__}")
        try:
            while not self.stopping.wait(rng.uniform(0.1, 0.7)):
                with self.gate.passing():
                    act(rng)
        except Exception as failure:  # pylint: disable=broad-except
            self.problems.append(f"an operator broke off: {type(failure).__name__}: {failure}")

    def edit(self, rng):
        try:
            answer = request(rng.choice(self.numbers), "PATCH", f"{JOBS}/{EDITED}", {"description": str(time.time())},
                             timeout=CLIENT_TIMEOUT_S)
            self.counts[f"edit {answer.status}"] += 1
            if answer.status not in (200, 500, 503, 504):
                self.problems.append(f"an edit was answered with {answer}")
        except OSError:
            self.counts["edit unanswered"] += 1

    def trigger(self, rng):
        key, end = str(uuid.UUID(int=rng.getrandbits(128))), time.monotonic() + IN_VAIN_S
        while time.monotonic() < end:
            try:
                answer = request(rng.choice(self.numbers), "POST", f"{JOBS}/{TRIGGERED}/trigger", headers={"Idempotency-Key": key},
                                 timeout=CLIENT_TIMEOUT_S)
            except OSError:
                self.counts["trigger unanswered"] += 1
                time.sleep(0.1)
                continue
            self.counts[f"trigger {answer.status}"] += 1
            if answer.status == 202:
                self.executions.add(answer.json["id"])
                return
            if answer.status not in (500, 503, 504) and answer.json.get("code") != "IDEMPOTENCY_KEY_IN_USE":
                self.problems.append(f"a trigger was answered with {answer}")
                return
            time.sleep(0.1)
        self.problems.append(f"a trigger got no answer for {IN_VAIN_S} s")

    def check(self, executions):
        """Returns messages; `executions` are those of the triggered job."""
        found = {run["id"] for run in executions}
        self.problems += [f"the trigger answered with {one} left no run" for one in self.executions - found]
        self.problems += [f"{one} is the run of no trigger: one took effect twice" for one in found - self.executions]
        return self.problems
