"""The part of integration/faults/test_check_hosts.py that other tests use too."""

from check_hosts import judge
from support.harness import rfc3339

DUE = 1_800_000_000
HOSTS = ["a", "b", "c"]


class History:
    """One job with one due time. Times are seconds after it."""

    def __init__(self, hosts=("*",), is_all=True, concurrency="allow", attempts=1, **rollout):
        self.job = {"placement": {"hosts": list(hosts), "all": is_all}, "concurrency": concurrency, "rollout": rollout, "period_s": 10,
                    "on_node_loss": "retry", "retry_policy": {"max_attempts": attempts}, "created_at": rfc3339(DUE - 5), "ends_at": rfc3339(DUE + 5)}
        self.run = {"id": "run", "scheduled_time": rfc3339(DUE), "completed_at": rfc3339(DUE + 9), "status": "success", "reason": None}
        self.run |= {"host_runs": [], "hosts": {"stopped": False}} if is_all else {}
        self.runs, self.traces, self.faults = [self.run], [], []

    def trace(self, host, begin, last, exit_code=0, attempt=1, execution="run"):
        self.traces.append({"job": "j", "execution": execution, "slot": rfc3339(DUE), "host": host, "attempt": attempt,
                            "begin": DUE + begin, "last": DUE + last, "exit_code": exit_code})
        return self

    def result(self, host, status="success", reason=None, error=None):
        result = {"host": host, "status": status, "reason": reason, "error": error}
        if "host_runs" in self.run:
            self.run["host_runs"].append(result)
            self.run["status"] = "failed" if status in ("failed", "lost") else self.run["status"]
        else:
            self.run |= result
        return self

    def ran(self, host, begin, last, exit_code=0):
        return self.trace(host, begin, last, exit_code).result(host, "failed" if exit_code else "success")

    def fault(self, host, begin, end, *effects):
        self.faults.append({"name": "fault", "host": host, "begin": DUE + begin, "end": DUE + end, "effects": effects})
        return self

    def kinds(self, check=judge):
        verdict = check({"hosts": HOSTS, "jobs": {"j": self.job}, "runs": {"j": self.runs}, "read_at": DUE + 99,
                         "traces": self.traces, "faults": self.faults})
        return sorted({kind for kind, _ in verdict.problems})
