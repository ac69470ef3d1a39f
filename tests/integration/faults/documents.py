"""Acknowledged writes: clients create, edit and delete jobs that never run. At the end every change that got a 2xx response must exist on
every node.

Each document belongs to one thread, which sends one request at a time. After a request with an unknown outcome the thread leaves the
document alone: it may have the old or the new content.
"""
import random
import threading
import time
from collections import Counter
from dataclasses import dataclass

from nodes import CLIENT_TIMEOUT_S, JOBS, request

LIVING_MAX = 20  # for each thread; beyond it the thread deletes one
FILLER_MAX = 3000


@dataclass
class Document:
    """The texts are descriptions; None: the job does not exist."""
    name: str
    text: str | None = None
    asked: str | None = None  # the content of the request with the unknown outcome
    in_doubt: bool = False
    doubt: str = ""

    def allows(self, found):
        return found == self.text or (self.in_doubt and found == self.asked)


class Documents:
    def __init__(self, cluster, seed, threads=2):
        self.seed, self.numbers = seed, [n.number for n in cluster.nodes]
        self.gate, self.stopping = cluster.gate, threading.Event()
        self.documents = [{} for _ in range(threads)]
        self.counts = Counter()
        self.problems = []
        self.threads = [threading.Thread(target=self.run, args=(i,), daemon=True) for i in range(threads)]

    def start(self):
        for thread in self.threads:
            thread.start()

    def stop(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join(60)

    def run(self, number):
        rng = random.Random(f"{self.seed} documents {number}")
        mine, living, count = self.documents[number], [], 0
        try:
            while not self.stopping.wait(rng.uniform(0.02, 0.1)):
                kind = rng.choice(("create", "edit", "edit", "delete") if len(living) < LIVING_MAX else ("edit", "delete"))
                if kind == "create" or not living:
                    count += 1
                    document = mine[f"document-{number}-{count}"] = Document(f"document-{number}-{count}")
                    living.append(document)
                    kind = "create"
                else:
                    document = rng.choice(living)
                text = None if kind == "delete" else f"{count} {time.time()} " + "x" * rng.randrange(FILLER_MAX)
                with self.gate.passing():
                    self.ask(document, kind, text, rng.choice(self.numbers))
                if document.in_doubt or document.text is None:
                    living.remove(document)
        except Exception as failure:  # pylint: disable=broad-except
            self.problems.append(f"a client of documents broke off: {type(failure).__name__}: {failure}")

    def ask(self, document, kind, text, number):
        method, path, body = {
            "create": ("POST", JOBS, {"name": document.name, "schedule": "@manually", "command": "true", "description": text}),
            "edit": ("PATCH", f"{JOBS}/{document.name}", {"description": text}),
            "delete": ("DELETE", f"{JOBS}/{document.name}", None),
        }[kind]
        try:
            answer = request(number, method, path, body, timeout=CLIENT_TIMEOUT_S)
            outcome = {2: "ok", 5: "fail" if answer.status == 503 else "unknown"}.get(answer.status // 100, "wrong")
            detail = f"{answer.status} {answer.body[:300]!r}"
        except ConnectionRefusedError as reason:
            outcome, detail = "fail", str(reason)
        except Exception as reason:  # pylint: disable=broad-except
            outcome, detail = "unknown", f"{type(reason).__name__}: {reason}"
        self.counts[outcome] += 1
        if outcome == "ok":
            document.text = text
        elif outcome != "fail":
            document.in_doubt, document.asked, document.doubt = True, text, f"{kind} by node {number}: {detail}"
        if outcome == "wrong":  # no other thread changes the document, so no conflict is possible
            self.problems.append(f"{document.name} ({'there' if document.text else 'not there'}): {document.doubt}")

    def check(self, nodes):
        """Returns messages. Reads each node's own state."""
        for node in nodes:
            found = {job["name"]: job["description"] for job in node.read_list(JOBS, "jobs") if job["name"].startswith("document-")}
            for mine in self.documents:
                for document in mine.values():
                    text = found.pop(document.name, None)
                    if not document.allows(text):
                        self.problems.append(f"{node.name} has {document.name} as {text and text[:40]!r}, acknowledged was "
                                             f"{document.text and document.text[:40]!r}; in doubt: {document.doubt or 'nothing'}")
            for name in found:
                self.problems.append(f"{node.name} has {name}, which nobody created")
        return self.problems
