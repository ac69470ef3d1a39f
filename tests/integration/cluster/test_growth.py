# ctest: tier=ci once release
"""One machine with 20 ordinary jobs grows to three, each with its own systemd and disk (manual.py). Then the first machine dies."""
import json
import re
import unittest

from support.harness import wait_for
from support.manual import ManualCase

FIRST_MACHINE = """
mkdir -p /srv/bin /srv/app /home; useradd -m ann
for name in report clean sync renew index; do printf '#!/bin/sh\\necho %s done\\n' $name >/srv/bin/$name; done
printf '#!/bin/sh\\ncat >>/var/lib/chronos-jobs/mailbox\\n' >/srv/bin/deliver
chmod 755 /srv/bin/*
echo real >/srv/app/settings; echo REGION=north >/srv/app/env; echo first >/etc/site.conf
"""
NEEDS_FIRST = {
    **{name: {"command": f"/srv/bin/{name}"} for name in ("report", "clean", "sync", "renew")},
    "index": {"command": "sh /srv/bin/index | tail -1"},
    "in-directory": {"command": "cat settings", "cwd": "/srv/app"},
    "with-env": {"command": "echo $REGION", "env_file": "/srv/app/env"},
    "as-ann": {"command": "id -un", "user": "ann", "cwd": "/"},
    "mail": {"command": "/srv/bin/deliver </etc/site.conf"},
}
STARTS_ANYWHERE = {
    **{f"save-{number}": {"command": "tar -cf - -C /etc site.conf | tar -xOf -"} for number in range(4)},
    **{f"read-{number}": {"command": "cat /etc/site.conf"} for number in range(3)},
    "bookmark": {"command": "echo >>bookmark; wc -l <bookmark"},
    "dump": {"command": "echo >>dumps; wc -l <dumps | tee db.sql"},
}
JOBS = NEEDS_FIRST | STARTS_ANYWHERE


class Growth(ManualCase):
    def start(self, host):
        host.configure(more="secrets: {references: [/srv/app/env]}\n")
        path = host.path("/etc/chronos/chronos.yaml")
        path.write_text(path.read_text().replace('{"lease_timeout": "6s"}', json.dumps({"shell": {"allowed_users": ["ann"]}})))
        host.shell("install -D -t /etc/systemd/system/chronos.service.d /usr/share/chronos/systemd/run-as.conf; systemctl daemon-reload; systemctl start chronos")
        wait_for(host.is_ready, "the node to be ready")

    def run_all(self, host, names):
        """The ended runs by name, including the step `upload`."""
        ids = {name: host.request("POST", f"/api/v1/jobs/{name}/trigger", {}).json["id"] for name in names}

        def ended():
            runs = {run["job_name"]: run for run in host.get("executions?limit=200")["executions"] if run["round"] in ids.values() and run["completed_at"]}
            return len(runs) == len(ids) + 1 and runs
        return {name: host.get(f"executions/{run['id']}") for name, run in wait_for(ended, "the runs").items()}

    def test_each_job_keeps_its_results(self):
        first, *others = hosts = self.hosts.add(3)
        first.shell(FIRST_MACHINE)
        for host in others:
            host.shell("echo other >/etc/site.conf")
        for host in hosts:
            self.start(host)
        for name, job in JOBS.items():
            self.create(first, name=name, **job)
        self.create(first, name="upload", command="cat db.sql", depends_on=["dump"])
        self.create(first, name="never-ran", command="cat /etc/site.conf")
        first.shell("chronosctl notifier set local-mail --command /srv/bin/deliver")
        before = {name: run["output"] for name, run in self.run_all(first, JOBS).items()}

        said = first.shell(f"chronosctl node token create --address {first.address}")
        self.assertIn("commands stay on this machine", said)
        self.assertIn("notifier local-mail runs a local command", said)
        for host in others:
            host.shell(re.search(r"chronosctl node join \S+", said)[0])
        self.settled(hosts)

        for count in (2, 3, 4):
            runs = self.run_all(first, [*JOBS, "never-ran"])
            counted = dict.fromkeys(("bookmark", "dump", "upload"), f"{count}\n")
            self.assertEqual({name: run["output"] for name, run in runs.items()}, before | counted | {"never-ran": "first\n"})
            self.assertEqual({(run["status"], run["node_id"]) for run in runs.values()}, {("success", first.name)}, [run["error"] for run in runs.values()])

        def named():
            return set(re.findall(r"^  (?:job|notifier) (\S+) needs chronos-1", first.shell("chronosctl cluster status"), re.M))
        wait_for(lambda: named() == {*NEEDS_FIRST, "local-mail"}, "the checks of the new nodes")
        first.shell("chronosctl status --check")

        first.shell(re.search(r"chronosctl job update JOB .*", said)[0].replace("JOB", "never-ran"))
        first.kill()
        leader = wait_for(lambda: next((host for host in others if host.get("cluster/status")["is_leader"]), None), "a new leader")
        pinned = leader.request("POST", "/api/v1/jobs/never-ran/trigger", {}).json["id"]
        runs = self.run_all(leader, JOBS)
        cannot_start = {name for name, run in runs.items() if run["status"] == "failed" or "No such file" in run["output"]}
        self.assertEqual(cannot_start, set(NEEDS_FIRST))
        self.assertEqual(runs["dump"]["placement_note"], f"ran on {runs['upload']['node_id']}, because chronos-1 was down")
        self.assertIn("because chronos-1 was down", leader.get("problems?job=report")["problems"][0]["cause"])
        self.assertEqual(leader.get(f"executions/{pinned}")["attempts"], [])


if __name__ == "__main__":
    unittest.main()
