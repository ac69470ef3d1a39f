"""The jobs that run during the faults, as users would write them.

Each run writes a trace to a file, which shows its effect independently of the history.
"""
import time

from nodes import FAILOVER_S, JOBS, WITH_SECRET, certain
from operators import EDITED, TRIGGERED

EFFECT = ('echo "$CHRONOS_EXECUTION_ID $CHRONOS_JOB_NAME $CHRONOS_SCHEDULED_TIME $CHRONOS_ATTEMPT $CHRONOS_NODE_ID {what} '
          '$(date +%s.%N)" >>{folder}/$CHRONOS_NODE_ID')
USE_SECRET = 'read -r wanted <{folder}/secret || true; echo "$SECRET"; test "$SECRET" = "$wanted" || exit 9'
EACH_SECOND = "* * * * * *"
NO_SLOT_MISSED = {"missed_run_policy": "execute_all", "catchup_limit": 10000}
SPANNING_S = 12  # longer than a restart, and than a lease
SPANNING = {"concurrency": "allow", **NO_SLOT_MISSED, "schedule": "*/3 * * * * *"}
REPEATED = {"on_node_loss": "retry"}
# name: (duration of a run in seconds, fields of the document besides name, schedule and command)
KINDS = {
    "default": (0, {}),
    "default-long": (2.5, {}),
    "forbid-all": (0, {"concurrency": "forbid", **NO_SLOT_MISSED}),
    "allow": (0, {"concurrency": "allow"}),
    "allow-all": (0, {"concurrency": "allow", **NO_SLOT_MISSED}),
    "allow-all-long": (2, {"concurrency": "allow", **NO_SLOT_MISSED}),
    "spanning": (SPANNING_S, SPANNING),
    "spanning-repeated": (SPANNING_S, {**SPANNING, **REPEATED}),
    "patient": (2 * SPANNING_S, {**SPANNING, **REPEATED, "failover_after": f"{FAILOVER_S['patient']}s",  # the first run gives it a home at once
                                 "command": "{begin}; mkdir {folder}/has-home 2>/dev/null || sleep {seconds}; {end}"}),
    "spanning-spread": (SPANNING_S, {**SPANNING, "placement": "spread"}),
    "spanning-everywhere": (SPANNING_S, {**SPANNING, "placement": "all"}),
    "spread": (0, {"concurrency": "allow", **NO_SLOT_MISSED, "placement": "spread"}),
    "replace": (0, {"concurrency": "replace"}),
    "replace-long": (2.5, {"concurrency": "replace", "schedule": "*/2 * * * * *"}),
    "everywhere": (0, {"placement": "all", "schedule": "*/2 * * * * *"}),
    "retried": (0, {"concurrency": "allow", **NO_SLOT_MISSED, "command": "{begin}; test $CHRONOS_ATTEMPT -gt 1 || {{ {failure}; false; }}",
                    "retry_policy": {"max_attempts": 2, "initial_interval": "200ms", "jitter": 0}}),
    EDITED: (0, {"concurrency": "allow", **NO_SLOT_MISSED}),
    TRIGGERED: (0, {"concurrency": "allow", "schedule": "@manually"}),
}


class Jobs:
    def __init__(self, cluster):
        self.cluster = cluster
        self.folder = cluster.folder / "effects"
        self.folder.mkdir()
        self.jobs = {}

    def document(self, name, seconds, more):
        effects = {what: EFFECT.format(what=what, folder=self.folder) for what in ("begin", "end", "failure")}
        command = more.get("command", "{begin}; sleep {seconds}; {end}" if seconds else "{begin}; {end}").format(
            seconds=seconds, folder=self.cluster.folder, **effects)
        return {"name": name, "schedule": EACH_SECOND, **WITH_SECRET, **more,
                "command": f"{USE_SECRET.format(folder=self.cluster.folder)}; {command}"}

    def create(self, is_old_release=False):
        for name, (seconds, more) in KINDS.items():
            if is_old_release and name in FAILOVER_S:
                continue
            document = self.document(name, seconds, more)
            requested = time.time()
            answer = certain(lambda: self.cluster.nodes[0].request("POST", JOBS, document))
            assert answer.status == 201, answer
            self.jobs[name] = {**answer.json, "requested": requested}

    def disable(self):
        """After this every slot up to `updated_at` is decided."""
        for name in self.jobs:
            answer = certain(lambda: self.cluster.nodes[0].request("POST", f"{JOBS}/{name}/disable"))
            assert answer.status == 200, answer
            self.jobs[name] = {**answer.json, **{key: self.jobs[name][key] for key in ("created_at", "requested")}}

    def effects(self):
        lines = []
        for path in sorted(self.folder.iterdir()):
            for line in path.read_text().splitlines():
                execution, job, slot, attempt, node, what, at = line.split()
                lines.append({"execution": execution, "job": job, "slot": slot, "attempt": int(attempt), "node": node, "what": what,
                              "at": float(at)})
        return lines
