"""The jobs that run on hosts during the faults. Their command is trace.c."""
from support.harness import wait_for
from jobs import NO_SLOT_MISSED
from support.network import run
from nodes import HERE, JOBS, PATIENCE_S, WITH_SECRET, certain

NAMES = [f"{kind}-{number:02}" for kind, count in (("web", 10), ("db", 4), ("worker", 6)) for number in range(1, count + 1)]
ALL_KINDS = ("web-*", "db-*", "worker-*")


def everywhere(*patterns, **rollout):
    return {"placement": {"hosts": list(patterns), "all": True}, **({"rollout": rollout} if rollout else {})}


RETRIED = {"retry_policy": {"max_attempts": 3, "initial_interval": "200ms", "jitter": 0}}
ANY_WORKER = {"placement": {"hosts": ["worker-*"]}}
# name: (period in seconds, duration of a run in seconds, percentage of attempts that fail, other fields of the document)
KINDS = {
    "everywhere": (5, 0, 0, everywhere(*ALL_KINDS)),
    "forbid": (5, 7, 0, {**everywhere("web-*"), "concurrency": "forbid"}),
    "retried": (10, 0.2, 50, {**everywhere("db-*", "worker-*"), **RETRIED}),
    "in-steps": (6, 1, 0, everywhere(*ALL_KINDS, at_once="25%")),
    "stopping": (6, 0.3, 40, everywhere("web-*", "worker-*", at_once=3, stop_after=2)),
    "one-by-one": (4, 0.2, 30, everywhere("db-*", at_once=1, stop_after=1)),
    "first": (5, 0.3, 15, everywhere("db-*", first=2)),
    "spread": (10, 0, 0, everywhere(*ALL_KINDS, spread="6s")),
    "named": (2, 1, 30, {"placement": {"hosts": ["web-01"]}, **RETRIED}),
    "movable": (1, 0.5, 0, ANY_WORKER),
    "movable-retried": (2, 0.5, 30, {**ANY_WORKER, **RETRIED}),
    "movable-forbid": (2, 3, 0, {**ANY_WORKER, "concurrency": "forbid"}),
    # Longer than the cluster needs to give a host up, so that only the lease prevents two attempts at once.
    "movable-long": (None, 75, 0, {**ANY_WORKER, "on_node_loss": "retry"}),
}


class HostJobs:
    kinds = KINDS
    limits_wait = True  # `execute_all` is for outages of the cluster here; an absent host misses its runs

    def __init__(self, cluster):
        self.node, self.folder = cluster.nodes[0], cluster.folder
        self.jobs = {}
        run("gcc", "-O1", "-Wall", "-Werror", "-o", self.folder / "trace", HERE / "trace.c")
        (self.folder / "traces").touch()

    def create(self, kinds=None):
        for name, (period_s, seconds, failing_percent, more) in (kinds or self.kinds).items():
            document = {"name": name, "schedule": f"*/{period_s} * * * * *" if period_s else "@manually",
                        "concurrency": "allow", **NO_SLOT_MISSED, **WITH_SECRET, "retry_policy": {"max_attempts": 1}, **more,
                        "command": f"exec {self.folder}/trace {self.folder} {seconds * 1000:.0f} {failing_percent}"}
            if period_s and self.limits_wait:
                document["rollout"] = {**more.get("rollout", {}), "wait_for_absent": f"{period_s}s"}
            answer = certain(lambda d=document: self.node.request("POST", JOBS, d))
            assert answer.status == 201, answer
            self.jobs[name] = {**document, "period_s": period_s, **{key: answer.json[key] for key in ("created_at", "on_node_loss")}}

    def occupy(self, hosts):
        """Triggers long runs until one has begun on each of these hosts."""
        begun = set()
        while not hosts <= begun:
            answer = certain(lambda: self.node.request("POST", f"{JOBS}/movable-long/trigger"))
            assert answer.status == 202, answer
            begun |= wait_for(lambda run=answer.json["id"]: {t["host"] for t in self.traces() if t["execution"] == run},
                              "a long run to begin", PATIENCE_S)

    def finish(self):
        """Ends the schedules, and lets the commands end. Disabling would skip the runs that wait."""
        for name, job in self.jobs.items():
            answer = certain(lambda n=name: self.node.request("PATCH", f"{JOBS}/{n}", {"schedule": "@manually"}))
            assert answer.status == 200, answer
            job["ends_at"] = answer.json["updated_at"]
        (self.folder / "finish").touch()

    def resume(self):
        """Undoes finish()."""
        (self.folder / "finish").unlink(missing_ok=True)
        for name, job in self.jobs.items():
            answer = certain(lambda n=name, j=job: self.node.request("PATCH", f"{JOBS}/{n}", {"schedule": j["schedule"]}))
            assert answer.status == 200, answer

    def traces(self):
        """One for each process: `last` is the time of its last line, and `exit_code` is None unless it has ended by itself."""
        processes = {}
        for line in (self.folder / "traces").read_text().splitlines(keepends=True):
            if line.endswith("\n"):  # otherwise it is being written
                *process, at_us, code = line.split()
                processes[tuple(process)] = (int(at_us) / 1e6, None if code == "-" else int(code))
        return [{"job": job, "execution": execution, "slot": slot, "host": host, "attempt": int(attempt), "begin": int(begin_us) / 1e6,
                 "last": last, "exit_code": code} for (job, execution, slot, host, attempt, begin_us), (last, code) in processes.items()]
