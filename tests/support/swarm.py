"""chronos-swarm (tests/agents) for tests: hosts that run nothing, and can lie."""
import json
import os
import subprocess
import threading

from support.harness import BUILD, DEADLINE_S, wait_for


class Swarm:
    """Each option is a flag of the program: Swarm(token, hosts=3, exit_code=1, hold=True). `clock`: see clock.py."""

    def __init__(self, token, verbose=True, clock=None, **options):
        line = [str(BUILD / "tests" / "chronos-swarm")]
        for name, value in {"token": token, "verbose": verbose, **options}.items():
            flag = "--" + name.replace("_", "-")
            line += [] if value is None or value is False else [flag] if value is True else [flag, str(value)]
        self.counts, self.events = {}, []
        environment = {k: v for k, v in os.environ.items() if k.endswith("SAN_OPTIONS")} | (clock.environment if clock else {})
        self.process = subprocess.Popen(line, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        for event in map(json.loads, self.process.stdout):
            if event["event"] == "counts":
                self.counts = event
            else:
                self.events.append(event)

    def order(self, line):
        print(line, file=self.process.stdin, flush=True)

    def reach(self, deadline_s=None, **least):
        try:
            wait_for(lambda: all(self.counts.get(k, 0) >= v for k, v in least.items()), f"the swarm to have {least}", deadline_s)
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.counts} {self.events[-5:]}") from None
        return self

    def event(self, kind, **members):
        """Waits for the first such event."""
        try:
            return wait_for(lambda: next((e for e in self.events if {"event": kind, **members}.items() <= e.items()), None), f"{kind} {members}")
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.counts} {self.events[-5:]}") from None

    def __enter__(self):
        return self

    def __exit__(self, *ignored):
        self.process.stdin.close()
        try:
            code = self.process.wait(DEADLINE_S)
        finally:
            self.process.kill()
        self.reader.join()
        self.process.stdout.close()
        assert code == 0, f"chronos-swarm ended with {code}"
