# ctest: tier=ci once
"""Jobs belong to the machine on which they were created, and a local agent belongs to the machine of its node."""
import os
import re
import subprocess
import unittest

from support.agents import USER, Agent
from support.harness import DEADLINE_S, TestCase, wait_for
from support.joining import CTL, JoinCase
from support.members import QuickCluster
from support.cases.homes import create, run


def on_machine(name, line):
    return ["unshare", "--uts", "sh", "-c", f'hostname {name} && exec "$@"', "sh", *line]


class FirstHomeTest(TestCase):
    def start(self, *names):
        if subprocess.run(on_machine("box", ["true"]), capture_output=True).returncode != 0:
            self.skipTest("needs root for other host names")
        self.cluster = QuickCluster()
        self.first = self.cluster.nodes[0]
        for node, name in zip(self.cluster.nodes, names):
            node.command = lambda command=node.command, name=name: on_machine(name, command())
        self.addCleanup(self.cluster.__exit__)
        self.cluster.__enter__()
        wait_for(lambda: all(node["hostname"] for node in self.first.get("/api/v1/cluster/nodes").json["nodes"]), "the host names")

    def ctl(self, *words, machine="web", stdin="", **variables):
        """Always through the first node, as behind a load balancer."""
        done = subprocess.run(on_machine(machine, [CTL, "-s", self.first.address(), *words]), input=stdin, text=True, capture_output=True,
                              env={"PATH": os.environ["PATH"], "HOME": str(self.first.work), **variables}, timeout=DEADLINE_S)
        self.assertEqual(done.returncode, 0, done)
        return done

    def create(self, name, *flags, command="true", **more):
        done = self.ctl("job", "create", name, "--schedule", "@daily", "--command", command, *flags, **more)
        return done.stdout + done.stderr

    def home(self, name):
        return self.first.get(f"/api/v1/jobs/{name}?overview=true").json.get("home")

    def test_an_equal_crontab_on_two_machines(self):
        def load(*flags, machine="web"):
            return self.ctl("job", "import", "-f", "-", *flags, stdin=jobs, machine=machine)

        self.start("mail", "web", "db")
        jobs = self.ctl("migrate", "crontab", "-", stdin="0 3 * * * hostname\n").stdout
        load()
        said = load(machine="db").stderr
        self.assertIn("runs on the node chronos-2", said)
        rename = re.search("import them there with (.*)", said)[1].split()
        for machine, result in (("db", '-2": created'), ("db", '-2": unchanged'), ("web", 'hostname": unchanged')):
            done = load(*rename, machine=machine)
            self.assertIn(result, done.stdout)
            self.assertNotRegex(done.stderr, "warning|unchanged")
        self.assertEqual([run(self.first, name)["output"] for name in ("hostname", "hostname-2")], ["web\n", "db\n"])

        placement = re.search("placement: {.*}", load(*rename, machine="laptop").stderr)[0]
        jobs = jobs.replace("name: hostname", "name: own\n  " + placement.replace("NAME", "chronos-1"))
        load(*rename, machine="laptop")
        self.assertEqual(run(self.first, "own")["node_id"], "chronos-1")

        jobs = self.ctl("job", "export").stdout
        self.assertIn("3 unchanged", load(*rename).stdout)

    def test_an_import_finds_the_machine_of_a_job_that_stays(self):
        self.start("web", "db", "mail")
        for name, machine in ("renamed", "db"), ("foreign", "other"):  # each was the only node of its installation
            job = f"{{name: {name}, schedule: '@manually', command: hostname, failover_after: never, stays_on: {{node: chronos-1, hostname: {machine}}}}}"
            said = self.ctl("job", "import", "-f", "-", stdin=job)
            self.assertEqual("the job waits" in said.stdout + said.stderr, name == "foreign", said)
        self.assertEqual(run(self.first, "renamed")["output"], "db\n")
        self.assertEqual(self.first.get("/api/v1/jobs/foreign").json["stays_on"], {"node": "chronos-1(old)"})

    def test_each_way_to_create_a_job(self):
        self.start("twin", "web", "twin")
        self.assertRegex(self.create("typed", "--failover-after", "7m"), "Runs +on chronos-2,")
        self.create("broken", command="/no/script")
        for verb in ("apply", "import"):
            converted = self.ctl("migrate", "crontab", "-", stdin=f"0 3 * * * /opt/by-{verb}\n").stdout
            self.assertIn("chronos-2 is the home of 1 new job", self.ctl("job", verb, "-f", "-", stdin=converted).stderr)
        many = "".join(f"- {{name: many-{i}, schedule: '@manually', command: id}}\n" for i in range(300))
        self.ctl("job", "apply", "-f", "-", stdin=many)
        self.ctl("job", "update", "typed", "--description", "new", machine="twin")
        for name in ("typed", "broken", "by-apply", "by-import", "many-299"):
            self.assertEqual((self.home(name), run(self.first, name)["node_id"]), ("chronos-2", "chronos-2"), name)
        self.assertNotIn("any node", self.ctl("job", "get", "typed").stdout)
        self.assertEqual({one["place"] for one in self.first.get("/api/v1/forecast").json["runs"]}, {"chronos-2"})
        self.assertIn("web\n", self.ctl("job", "try", "-f", "-", "--yes", stdin="{name: new, schedule: '@daily', command: hostname}").stdout)

        self.create("pinned", "--node", "chronos-2")
        said = self.ctl("node", "drain", "chronos-2").stderr
        self.assertRegex(said, "(?s)These move .*job typed moves after 7m.*These wait .*job pinned is pinned")

        export = self.ctl("job", "export", "--name-prefix", "typed").stdout
        self.ctl("job", "import", "-f", "-", stdin=export.replace("typed", "restored"))
        self.create("laptop", machine="laptop")
        self.create("ambiguous", machine="twin")
        self.create("in-run", CHRONOS_EXECUTION_ID="exec_1")
        self.create("in-pod", KUBERNETES_SERVICE_HOST="api.invalid")
        self.create("spread", "--placement", "spread")
        for name in ("restored", "laptop", "ambiguous", "in-run", "in-pod", "spread"):
            self.assertIsNone(self.home(name), name)


class LocalAgentTest(JoinCase):
    def machine(self):
        machine = super().machine("executors: {lease_timeout: 5s}\n")
        machine.socket = str(machine.work / "agents.sock")
        machine.environment["CHRONOS_AGENTS_SOCKET"] = machine.socket
        return machine

    def agent(self):
        agent = Agent("box")
        self.addCleanup(agent.close)
        return agent

    def test_its_jobs_belong_to_the_machine(self):
        first = self.machine().start()
        old = self.agent().join("--local", "--socket", first.socket).start()
        placements = {"named": {"hosts": ["box"]}, "pattern": {"hosts": ["b*"]}, "all": {"hosts": ["box"], "all": True}}
        for name, placement in placements.items():
            create(first, name, placement=placement)
        second, third = self.grow(first)

        for parent in placements:
            steps = [create(first, f"after-{parent}-{i}", depends_on=[parent])["name"] for i in range(3)]
            run(first, parent)
            for step in steps:
                ended = first.ended(wait_for(lambda step=step: first.executions(step), "the step")[0]["id"])
                self.assertEqual(ended["node_id"], "node-1")

        def waiting(said):
            return re.findall(r"job (\w+) runs on box, the local agent of node-1", said)
        self.assertEqual(waiting(first.ctl("cluster", "status")), list(placements))
        self.assertEqual(waiting(first.ctl("node", "drain", "node-1", "--wait")), list(placements))
        self.assertIn("another host has this name", self.agent().call("join", "--socket", second.socket, "--name", "box", "--allow-user", USER).stderr)

        old.close()
        wait_for(lambda: first.get("/api/v1/hosts/box").json["status"] != "up", "the end of the link")
        first.kill9()
        self.settle(second, third)
        said = second.ctl("node", "token", "create", "--replace", "node-1")
        self.assertEqual(waiting(said), list(placements))
        late = second.trigger("named")

        heir, new = self.machine().start(), self.agent()
        heir.join(said.split("chronosctl node join ")[1].split()[0])
        joined = new.call(*re.search("sudo chronos agent (.*)", said)[1].split(), "--socket", heir.socket)
        self.assertEqual(joined.returncode, 0, joined)
        new.start()
        self.assertEqual(second.ended(late["id"])["status"], "success")


if __name__ == "__main__":
    unittest.main()
