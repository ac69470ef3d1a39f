"""The autonomous jobs that run during the faults of hosts, and their handovers. Their command is trace.c."""
import time

from check_hosts import REPORT_S
from support.harness import instant, wait_for
from host_jobs import ALL_KINDS, HostJobs, everywhere
from nodes import JOBS, PATIENCE_S, certain

# A clock that is 400 days ahead must not start 10,000 commands. No outage lasts as long as this window.
OWN = {"autonomous": True, "catchup_window": "3m"}
# As KINDS of host_jobs.py.
KINDS = {
    "own": (4, 0, 10, {**everywhere(*ALL_KINDS), **OWN}),
    "own-long": (5, 3, 0, {**everywhere("web-*"), **OWN}),
    "switched": (3, 0.2, 0, {**everywhere("web-*"), **OWN}),
    "moving": (1, 0.2, 0, {"placement": {"hosts": ["db-01"]}, **OWN}),
}
FORGOTTEN = {"forgotten": (1, 0, 10, {**everywhere("db-*"), **OWN})}


def backlog(host):
    return host.status().get("autonomous", {}).get("backlog", 0)


class AutonomousJobs(HostJobs):
    kinds, limits_wait = KINDS, False

    def __init__(self, cluster, rng):
        super().__init__(cluster)
        self.rng, self.is_on = rng, True

    def patch(self, name, fields):
        answer = certain(lambda: self.node.request("PATCH", f"{JOBS}/{name}", fields))
        assert answer.status == 200, answer

    def hand_over(self, hosts):
        """Turns `autonomous` of one job on or off, and moves the other one to one of these hosts, as autonomous or not."""
        self.is_on = not self.is_on
        host, stays_on = self.rng.choice(hosts).name, self.rng.random() < 0.7
        self.patch("switched", {"autonomous": self.is_on})
        self.patch("moving", {"autonomous": stays_on, "placement": {"hosts": [host]}})
        return f"switched: {self.is_on}; moving: {stays_on}, on {host}"

    def copies(self, name):
        return self.node.read_list(f"{JOBS}/{name}/hosts", "copies")

    def await_copies(self, name):
        def are_current():
            return all(copy["stage"] == "active" and not copy["lags"] for copy in self.copies(name))
        wait_for(are_current, f"the copies of {name} to be current", PATIENCE_S)

    def await_run(self, name, after):
        """A host with a wrong clock has run later due times already."""
        wait_for(lambda: any(t["job"] == name and min(instant(t["slot"]), t["begin"]) > after for t in self.traces()),
                 f"a further run of {name}", PATIENCE_S)

    def finish(self):
        """The agents must have caught up first: an edit of the schedule ends the due times before it."""
        for name in self.jobs:
            self.await_copies(name)
        self.await_run("moving", time.time())
        super().finish()
        for name in self.jobs:
            self.await_copies(name)

    def ranges(self, hosts):
        """job: host: what it has reported."""
        def read(name, host):
            answer = certain(lambda: self.node.request("GET", f"{JOBS}/{name}/hosts/{host}?consistent=true"))
            assert answer.status in (200, 404), answer
            return answer.json.get("ranges", [])
        return {name: {host: read(name, host) for host in hosts} for name in self.jobs}

    # --- a restore ---

    def create_forgotten(self):
        """Call it after the snapshot."""
        self.create(FORGOTTEN)
        wait_for(lambda: len({t["host"] for t in self.traces() if t["job"] == "forgotten"}) == 4, "the new job to run", PATIENCE_S)

    def import_forgotten(self):
        """Waits until the hosts have results that the restored cluster has not taken."""
        def unknown():
            copies = [copy for copy in self.node.read_list("/api/v1/host-jobs", "copies") if copy["job_name"] == "forgotten"]
            return len(copies) == 4 and all(copy["stage"] == "unknown" for copy in copies) and copies
        copy = wait_for(unknown, "four unknown copies", PATIENCE_S)[0]
        self.await_run("forgotten", time.time() + 3)
        for path in ("/api/v1/host-jobs/import?dry_run=true", "/api/v1/host-jobs/import"):
            answer = certain(lambda p=path: self.node.request("POST", p, {"job": copy["job_id"], "host": copy["host"]}))
            assert answer.status == 200, answer
        self.await_run("forgotten", time.time() + REPORT_S)  # the check leaves out the last seconds
