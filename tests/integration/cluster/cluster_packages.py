# ctest: tier=long part=upgrade by=packaging/tests/released.sh
"""Upgrades three nodes and two agents from the Debian packages of the newest release, one machine at a time, while jobs run:
`sh tests/run.sh long upgrade`, as root. $PACKAGES has the new packages, and those of the release in its directory `released`."""
import json
import os
import shutil
from collections import Counter
from datetime import datetime

from support.guests import main
from support.harness import wait_for
from support.networked_guests import NetworkCase
from support.releases import LEVEL, NEWEST_RELEASE

CERTIFICATES = """mkdir cluster; cd cluster
openssl req -x509 -newkey ed25519 -nodes -subj /CN=nodes -keyout ca.key -out ca.crt
for node in chronos-1 chronos-2 chronos-3; do
    openssl req -newkey ed25519 -nodes -subj /CN=$node -addext subjectAltName=DNS:$node -keyout $node.key -out $node.csr
    openssl x509 -req -in $node.csr -copy_extensions copy -CA ca.crt -CAkey ca.key -CAcreateserial -out $node.crt
done
cp /etc/chronos/tokens /etc/chronos/admin.token ."""
CLUSTER = """cluster:
  data_dir: /var/lib/chronos
  raft:
    address: 10.0.0.{number}:7000
    bootstrap_expect: 3
    peers: [10.0.0.1:7000, 10.0.0.2:7000, 10.0.0.3:7000]
    tls: {{cert_file: /etc/chronos/chronos-{number}.crt, key_file: /etc/chronos/chronos-{number}.key, ca_file: /etc/chronos/ca.crt}}
agents:
  address: 10.0.0.{number}:7100
server:
  http: {{address: "127.0.0.1:8080"}}
security:
  strict: true
"""
NODE_PACKAGES = "chronos_*.deb chronosctl_*.deb chronos-common_*.deb"
AGENT_PACKAGES = "chronos-agent_*.deb chronos-common_*.deb"
HOME = "/var/lib/chronos-jobs"
PERIOD_S = 2
SCHEDULE = f"--schedule '*/{PERIOD_S} * * * * *' --missed-run-policy execute_all"
ALL_HOSTS = "--hosts 'web-*' --placement all"
# The flags of each job, and its runs for one due time.
JOBS = {"plain": (SCHEDULE, 1), "step": ("--depends-on plain", 1), "one-host": (f"{SCHEDULE} --hosts 'web-*'", 1),
        "all-hosts": (f"{SCHEDULE} {ALL_HOSTS}", 2), "autonomous": (f"{SCHEDULE} {ALL_HOSTS} --autonomous", 2)}


def install(guest, folder, packages):
    guest.shell(f"rm -f /usr/sbin/policy-rc.d; cd {folder}; dpkg --force-confold --install {packages}")


class Upgrade(NetworkCase):
    def ask(self, command):
        return json.loads(self.nodes[0].shell(f"chronosctl {command} -o json 2>/dev/null"))

    def wait_for_all(self):
        for node in self.nodes:
            node.shell("until curl -fs http://127.0.0.1:8080/ready; do sleep 0.2; done")
        wait_for(lambda: len(self.ask("host list --status up")["hosts"]) == len(self.hosts), "the hosts")

    def form_cluster(self):
        self.nodes = [self.add_machine(f"chronos-{number}", number) for number in (1, 2, 3)]
        for node in self.nodes:
            install(node, "/packages/released", NODE_PACKAGES)
            node.shell("systemctl stop chronos; rm -r /var/lib/chronos/*")
        self.nodes[0].shell(CERTIFICATES)

        for number, node in enumerate(self.nodes, 1):
            shutil.copytree(self.nodes[0].path("/root/cluster"), node.path("/root/files"))
            node.path("/root/files/cluster.yaml").write_text(CLUSTER.format(number=number))
            node.shell(f"""cd files; install -m 640 -g chronos ca.crt {node.name}.crt {node.name}.key tokens /etc/chronos
                cp admin.token /etc/chronos
                cat cluster.yaml >/etc/chronos/chronos.yaml
                systemctl start --no-block chronos""")
        self.hosts = []
        self.wait_for_all()

    def join_hosts(self):
        wait_for(lambda: self.ask("cluster status")["feature_level"] == NEWEST_RELEASE.level, "the level of the release")
        self.nodes[0].shell("until [ $(chronosctl host key get | grep -o :7100 | wc -l) = 3 ]; do sleep 0.2; done")
        token = self.ask("host token create web --uses 2")["token"]
        self.hosts = [self.add_machine(f"web-{number}", 10 + number) for number in (1, 2)]
        for host in self.hosts:
            install(host, "/packages/released", AGENT_PACKAGES)
            host.shell(f"chronos agent join {token}")
        self.wait_for_all()

    def lines_of(self, job):
        files = [guest.path(f"{HOME}/{job}") for guest in self.nodes + self.hosts]
        return [line for file in files if file.exists() for line in file.read_text().splitlines()]

    def runs_by_due_time(self, job):
        return Counter(int(datetime.fromisoformat(line).timestamp()) for line in self.lines_of(job))

    def let_jobs_run(self):
        wanted = {job: len(self.runs_by_due_time(job)) + 3 for job in JOBS}
        wait_for(lambda: all(len(self.runs_by_due_time(job)) >= wanted[job] for job in JOBS), "further runs of each job")

    def upgrade(self, guest, packages):
        install(guest, "/packages", packages)
        self.wait_for_all()
        self.let_jobs_run()

    def test_each_due_time_runs_once(self):
        shutil.copytree(os.environ["PACKAGES"], self.work / "layer/packages")
        self.form_cluster()
        self.join_hosts()
        for job, (flags, _) in JOBS.items():
            self.ask(f"job create --name {job} {flags} --concurrency allow --command 'echo $CHRONOS_SCHEDULED_TIME >>{job}'")
        self.ask(f"job create --name long --schedule @manually {ALL_HOSTS} --command 'echo began >>long; until [ -e end ]; do sleep 1; done'")
        self.ask("job trigger long")
        self.let_jobs_run()
        first = max(self.runs_by_due_time("plain"))

        leader = self.ask("cluster status")["leader_id"]
        for node in sorted(self.nodes, key=lambda node: node.name == leader):
            self.assertEqual(self.ask("cluster status")["feature_level"], NEWEST_RELEASE.level)
            self.upgrade(node, NODE_PACKAGES)
        wait_for(lambda: self.ask("cluster status")["feature_level"] == LEVEL, "the new level")
        for host in self.hosts:
            self.upgrade(host, AGENT_PACKAGES)
            host.path(f"{HOME}/end").touch()
        due_times = range(first, max(self.runs_by_due_time("plain")) + 1, PERIOD_S)
        self.let_jobs_run()

        for job, (_, count) in JOBS.items():
            runs = self.runs_by_due_time(job)
            wrong = {due: runs[due] for due in due_times if runs[due] != count}
            self.assertEqual(wrong, {}, self.nodes[0].shell(f"chronosctl run list --job {job} --limit 100"))
        self.assertEqual(self.lines_of("long"), ["began", "began"])
        self.assertEqual({run["status"] for run in self.ask("run list --job long")["executions"]}, {"success"})
        version = self.nodes[0].shell("chronos --version").split()[-1]
        self.assertEqual({host["version"] for host in self.ask("host list")["hosts"]}, {version})
        self.nodes[0].shell("chronosctl status --check")


if __name__ == "__main__":
    main()
