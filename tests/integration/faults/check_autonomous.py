"""Compares the results of autonomous jobs with what their commands wrote, whoever has decided them (docs/internals/faults.md).

    python3 -B tests/integration/faults/check_autonomous.py autonomous.json

The history is that of check_hosts.py, with `ranges` (job: host: what it has reported). A job with `since` is judged after that time.
"""
import json
import math
import sys

from check_hosts import (CLOCK_SKEW_S, CRASHES, FILLS, KILLS, MISLEADS, OPEN, RECONNECT_S, REPORT_S, ROLLS_BACK, SILENCES, JobCheck, Verdict,
                         clock, group)
from support.harness import instant

OLD_DISK_S = 8  # the age of the disk of old_journal


class AutonomousCheck(JobCheck):
    def __init__(self, history, name, verdict):
        super().__init__(history, name, verdict)
        self.ranges = history["ranges"][name]
        if not self.is_all:
            self.hosts, self.is_movable = history["hosts"], False
        self.run_at = group(self.runs, lambda run: instant(run["scheduled_time"]))
        self.traces_at = group(self.traces, lambda t: instant(t["slot"]))

    def due_times(self):
        """The edit that ends the schedule reaches each host at another time."""
        begin, end = self.job.get("since") or instant(self.job["created_at"]), instant(self.job["ends_at"]) - REPORT_S
        return [at for at in range(math.floor(begin) + 1, math.ceil(end)) if at % self.job["period_s"] == 0]

    def check(self):
        for due in self.due_times():
            if sum(run["reason"] != "not_reported" for run in self.run_at[due]) > 1:  # the cluster makes up for a time that a host has left
                self.wrong("due time", f"{len(self.run_at[due])} runs for {clock(due)}")
            for hosts in [[host] for host in self.hosts] if self.is_all else [self.hosts]:
                self.check_due_time(due, hosts)

    def has_wrong_clock(self, host, due):
        """The host may have passed this time with a wrong clock, and again with the right one."""
        return any(f["host"] == host and MISLEADS in f["effects"] and
                   (f["begin"] - REPORT_S <= due <= f["end"] + REPORT_S or
                    f["begin"] + min(f["offset_s"], 0) - REPORT_S <= due <= f["end"] + max(f["offset_s"], 0) + REPORT_S)
                   for f in self.faults)

    def results(self, due, hosts):
        """Those of the run, then those of the ranges."""
        of_runs = [result for run in self.run_at[due] for result in (run.get("host_runs", []) if self.is_all else [run])
                   if not self.is_all or result["host"] in hosts]
        return of_runs, [{**found, "host": host} for host in hosts for found in self.ranges[host]
                         if instant(found["first"]) <= due <= instant(found["last"])]

    def check_due_time(self, due, hosts):
        traces = [t for t in self.traces_at[due] if t["host"] in hosts]
        of_runs, of_ranges = self.results(due, hosts)
        involved = {item.get("host") for item in traces + of_runs + of_ranges} or hosts
        where = f"{clock(due)} on {hosts[0] if self.is_all else 'its host'}"
        if any(self.has_wrong_clock(host, due) for host in involved):
            self.verdict.counts["decided by a wrong clock"] += 1
            return
        if len(traces) > 1 and not self.hits(traces[0]["host"], traces[0]["begin"], traces[0]["begin"] + OLD_DISK_S, ROLLS_BACK):
            self.wrong("twice", f"{where} ran twice", traces)
        if any(t["begin"] < due - CLOCK_SKEW_S for t in traces):
            self.wrong("early", f"{where} began before its time", traces)
        if not of_runs and not of_ranges:
            self.wrong("due time", f"{where} has no result", traces)
        self.verdict.counts["decided by the agent" if of_ranges else "decided by the cluster"] += 1
        self.verdict.counts["run without a link"] += any(self.hits(t["host"], t["begin"], t["begin"], SILENCES) for t in traces)
        for result in of_runs + [found for found in of_ranges if found["status"]]:
            self.check_outcome(due, where, result, traces, bool(of_ranges))

    def check_outcome(self, due, where, result, traces, is_agents):
        status, reason, host = result["status"], result.get("reason"), result.get("host")
        end = max([due + RECONNECT_S, *(t["last"] for t in traces)])
        codes = [t["exit_code"] for t in traces if t["host"] == host]
        if status in OPEN:
            kind, is_true = "open", False
        elif status == "success":
            kind, is_true = "false success", 0 in codes
        elif reason in ("not_reported", "missed") and not is_agents:  # the host has given this time back, or never had it
            kind, is_true = "false reason", not traces and self.hits(host, due - REPORT_S, due + REPORT_S, SILENCES)
        elif not is_agents and self.run_at[due]:
            kind, is_true = "false reason", self.is_true(self.run_at[due][0], result, traces)
        elif status == "failed":
            kind, is_true = "false reason", any(codes) or (not codes and self.hits(host, due - REPORT_S, end, FILLS))
        elif status == "lost":
            kind, is_true = "false reason", self.hits(host, due - CLOCK_SKEW_S, end, KILLS, CRASHES)
        else:
            kind, is_true = "false reason", False  # these jobs catch up each due time, and may overlap
        if not is_true:
            self.wrong(kind, f"{where} is {status} on {host} ({reason}, {result.get('error')})", traces)


def judge(history):
    verdict = Verdict()
    for name in history["jobs"]:
        AutonomousCheck(history, name, verdict).check()
    return verdict


if __name__ == "__main__":
    with open(sys.argv[1]) as file:
        problems = judge(json.load(file)).lines()
    print("\n".join(problems) or "passed")
    sys.exit(bool(problems))
