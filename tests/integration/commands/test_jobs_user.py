# ctest: tier=ci once timeout=300
"""Jobs that run as another user, started as the service does it: they cannot reach the node's data, and otherwise behave as usual.

The node runs as `daemon` with the capabilities that the unit gives to the launcher, and jobs run as `nobody`."""
import os
import re
import signal
import subprocess
import unittest
from contextlib import suppress
from pathlib import Path

from support.clock import Clock
from support.harness import Node, wait_for
from support.members import Cluster, Member
from support.cases.runs import alive
from support.cases.shell_cgroups import SESSION, children, guardian_of, home_of
from support.cases.jobs_user import CONFIG, JOBS, LAUNCHER, NODE, SECRET, ServiceCase, status_of


def in_group(group):
    """Ids of the processes of a process group."""
    found = []
    for path in Path("/proc").glob("[0-9]*"):
        with suppress(ProcessLookupError):
            if os.getpgid(int(path.name)) == group:
                found.append(int(path.name))
    return found


class OwnUserTest(ServiceCase):
    def setUp(self):
        super().setUp()
        self.node = self.service().start()
        self.pid = self.node.process.pid
        self.keeper, self.supervisor = children(self.pid)
        _, self.guardian = children(self.keeper)  # the first one is the daemon's

    def test_the_node_has_no_privilege(self):
        status = status_of(self.pid)
        self.assertEqual(status["Name"], "chronos")
        self.assertEqual(status["Uid"].split(), [str(NODE.pw_uid)] * 4)
        self.assertEqual({status[f"Cap{name}"] for name in ("Inh", "Prm", "Eff", "Amb")}, {"0" * 16})
        self.assertEqual({status_of(self.supervisor)[f"Cap{name}"] for name in ("Inh", "Prm", "Eff", "Amb")}, {"0" * 16})
        self.assertIn("jobs run as the user nobody", self.node.log())

    def test_names_of_the_processes(self):
        """A search for the daemon's command line finds only the daemon."""
        for pid, role in ((self.keeper, b"keeper"), (self.guardian, b"guardian")):
            self.assertEqual(Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")[1:2], [role])
            self.assertNotIn(b"--config", Path(f"/proc/{pid}/cmdline").read_bytes())

    def test_who_a_job_is(self):
        said = self.run_command(self.node, "id -u; id -g; id -G; grep -E '^(Cap|NoNewPrivs)' /proc/self/status | cut -f2; pwd; echo $HOME $USER $LOGNAME")
        groups = " ".join(str(group) for group in sorted(os.getgrouplist(JOBS.pw_name, JOBS.pw_gid)))
        self.assertEqual(said.splitlines()[:3], [str(JOBS.pw_uid), str(JOBS.pw_gid), groups])
        capabilities = said.splitlines()[3:9]
        self.assertEqual(capabilities[:3] + capabilities[4:], ["0" * 16] * 4 + ["1"])  # all except the bounding set
        home = JOBS.pw_dir if Path(JOBS.pw_dir).is_dir() else "/"
        self.assertEqual(said.splitlines()[9:], [home, f"{JOBS.pw_dir} nobody nobody"])

    def test_signals(self):
        """The unit has IgnoreSIGPIPE=no, so a job starts without ignored or blocked signals."""
        self.assertEqual(self.run_command(self.node, "grep -E '^Sig(Blk|Ign)' /proc/self/status | cut -f2"), ("0" * 16 + "\n") * 2)

    def test_output_by_name(self):
        """Scripts write to /dev/stdout and /dev/stderr, which opens the pipe again."""
        said = self.run_command(self.node, "echo one > /dev/stdout; echo two | tee /dev/stderr; cat /dev/stdin", stdin="three\n")
        self.assertEqual(sorted(said.split()), ["one", "three", "two", "two"])

    def test_nothing_of_the_node_can_be_read(self):
        data = self.node.data_dir
        files = [str(path) for path in data.rglob("*") if path.is_file()]
        self.assertTrue(files)
        places = [str(data), *files, *(f"/proc/{pid}/{name}" for pid in (self.pid, self.keeper, self.supervisor, self.guardian)
                                       for name in ("environ", "mem", "maps", "fd", "cwd/", "exe", "io"))]
        said = self.run_command(self.node, f"for path in {' '.join(places)}; do if [ -d $path ]; then ls $path; else head -c 1 $path; fi "
                                           ">/dev/null 2>&1 && echo $path; done; :")
        self.assertEqual(said, "")

    def test_nothing_of_the_node_can_be_signalled(self):
        pids = (self.pid, self.keeper, self.supervisor, self.guardian)
        self.assertEqual(self.run_command(self.node, f"for pid in {' '.join(map(str, pids))}; do kill -9 $pid 2>/dev/null && echo $pid; done; :"), "")
        self.assertTrue(all(map(alive, pids)))

    def test_the_environment(self):
        said = self.run_command(self.node, "env")
        self.assertNotIn(SECRET, said)
        self.assertNotIn("KEEPER", said)
        self.assertEqual(self.run_command(self.node, "ls /proc/self/fd | wc -l"), "4\n")  # 0, 1, 2, and the one of ls

    def test_programs_in_the_background_go_on_printing(self):
        """The process that reads their output has no privileges."""
        go = self.node.work / "go"
        left = f"sh -c 'echo $$ >> $IDS; until [ -e {go} ]; do sleep 0.05; done; seq 1 200000 && echo $$ >> $IDS; exec sleep 1000'"
        run, pids = self.begin(self.node, "left", f"{left} & until [ -s $IDS ]; do :; done", 1)
        self.assertEqual(self.node.ended(run["id"])["status"], "success")
        go.touch()
        self.assertEqual(self.pids(self.node.work / "left.pids", 2), pids * 2)
        self.expect(pids, living=True)
        [drain] = [pid for pid in in_group(os.getpgid(self.guardian)) if status_of(pid)["Name"] == "chronos-drain"]
        self.assertEqual({status_of(drain)[f"Cap{name}"] for name in ("Inh", "Prm", "Eff", "Amb")}, {"0" * 16})

    def test_cancel_and_timeout(self):
        run, pids = self.begin(self.node, "cancelled", "sleep 1000 & echo $! >> $IDS; wait", 1)
        self.assertEqual(status_of(pids[0])["Uid"].split()[0], str(JOBS.pw_uid))
        self.node.post(f"/api/v1/executions/{run['id']}/cancel")
        self.assertEqual(self.node.ended(run["id"])["status"], "cancelled")
        self.expect(pids, living=False)
        clock = self.enterContext(Clock())
        node = self.service(node=Node(CONFIG, clock=clock)).start()
        run, pids = self.begin(node, "slow", "trap '' TERM; (sleep 1000) & echo $! >> $IDS; wait; wait", 1, timeout="1m")
        clock.step(60)
        self.assertEqual(node.ended(run["id"])["status"], "timeout")
        self.expect(pids, living=False)

    def test_kill_9_of_the_node(self):
        run, pids = self.begin(self.node, "orphaned", "sleep 1000 & echo $! >> $IDS; echo $$ >> $IDS; wait", 2)
        self.node.kill9()
        self.expect([self.keeper], living=False)
        self.expect(pids, living=True)
        self.node.start()
        self.assertEqual(self.run_command(self.node, "id -un"), "nobody\n")
        self.node.post(f"/api/v1/executions/{run['id']}/cancel")
        self.expect([*pids, self.supervisor, self.guardian], living=False)

    def test_kill_9_of_the_guardian(self):
        run, pids = self.begin(self.node, "unguarded", "sleep 1000 & echo $! >> $IDS; echo $$ >> $IDS; wait", 2, retry_policy={"max_attempts": 2})
        os.kill(self.guardian, signal.SIGKILL)
        self.expect(pids, living=False)
        again = self.pids(self.node.work / "unguarded.pids", 4)[2:]  # the run continues with another attempt and another guardian
        self.assertEqual({status_of(pid)["Uid"].split()[0] for pid in again}, {str(JOBS.pw_uid)})
        self.assertNotIn(self.guardian, children(self.keeper))
        self.node.post(f"/api/v1/executions/{run['id']}/cancel")
        self.assertEqual(self.node.ended(run["id"])["status"], "cancelled")

    def test_stop(self):
        self.assertEqual(self.node.stop(), 0)
        self.expect([self.keeper, self.supervisor, self.guardian], living=False)

    def test_without_the_keeper(self):
        """Running commands continue. Without the keeper no job starts as another user."""
        os.kill(self.keeper, signal.SIGKILL)
        self.assertEqual(self.run_command(self.node, "id -un"), "nobody\n")
        os.kill(self.guardian, signal.SIGKILL)
        wait_for(lambda: "the guardian process" in self.node.log(), "the node to see it")
        job = self.node.create(name="alone", schedule="@manually", command="id -un")
        run = self.node.ended(self.node.trigger(job["name"])["id"])
        self.assertEqual((run["status"], "restart the service" in str(run)), ("failed", True), run)


class OtherDataTest(ServiceCase):
    def test_a_node_that_begins_anew(self):
        """The node replaces itself by a new process when it leaves the cluster that it has created, and continues with the same keeper."""
        trusted = "security: {trusted_network: true}\n"  # the two nodes have different users, and no TLS
        with Cluster(size=1, extra=trusted) as cluster:
            [first] = cluster.nodes
            member = Member(2, extra=trusted + CONFIG)
            member.config = member.config.replace("    peers: []\n    bootstrap: false\n", "")
            node = self.service(node=member).start()
            pid, (keeper, _) = node.process.pid, children(node.process.pid)
            self.assertEqual(first.post("/api/v1/cluster/join", {"node_id": node.name, "address": node.raft}).status, 200)
            node.port = int(wait_for(lambda: re.findall(r"listening address=\S+ port=(\d+)", node.log())[1:], "it to listen again")[0])
            cluster.nodes.append(node)
            cluster.settle()
            self.assertEqual((node.process.pid, children(pid)), (pid, [keeper, *node.supervisors()]))
            self.assertEqual(node.log().count("jobs run as the user nobody"), 2)
            node.create(name="started-with", schedule="@manually", command="umask", placement="all")
            node.trigger("started-with")
            runs = [node.ended(run["id"]) for run in node.executions("started-with")]
            self.assertEqual({run["node_id"] for run in runs}, {first.name, node.name}, runs)
            self.assertEqual(len({run["output"] for run in runs}), 1, runs)  # and with the umask of the service


class CgroupTest(ServiceCase):
    def test_programs_that_leave_their_group(self):
        folder = self.delegated(NODE)
        node = self.service(cgroup=folder).start()
        self.assertEqual(home_of(node).parent, folder)
        run, pids = self.begin(node, "left", SESSION + "wait", 1)
        self.assertIn(str(pids[0]), (home_of(node) / f"{run['id']}-1" / "cgroup.procs").read_text().split())
        node.post(f"/api/v1/executions/{run['id']}/cancel")
        self.assertEqual(node.ended(run["id"])["status"], "cancelled")
        self.expect(pids, living=False)
        run, pids = self.begin(node, "unguarded", "[ $CHRONOS_ATTEMPT -eq 1 ] || exit 0; " + SESSION + "wait", 1, retry_policy={"max_attempts": 2})
        os.kill(guardian_of(node), signal.SIGKILL)
        self.expect(pids, living=False)
        self.assertEqual(node.ended(run["id"])["status"], "success")
        self.assertEqual(node.stop(), 0)


class SameUserTest(ServiceCase):
    def expect_same_user(self, node, why):
        self.assertEqual(self.run_command(node, "id -un"), "daemon\n")
        self.assertEqual(node.log().count("jobs run as daemon, the user of this node"), 1)
        self.assertIn("with auth.local_administrator each job is an administrator", node.log())
        self.assertIn(why, node.log())
        self.assertEqual({status_of(node.process.pid)[f"Cap{name}"] for name in ("Inh", "Prm", "Eff", "Amb")}, {"0" * 16})
        # Rules that still hold.
        self.assertEqual(self.run_command(node, f"cat /proc/{node.process.pid}/environ /proc/{node.process.pid}/maps 2>/dev/null || :"), "")

    def test_no_user_is_named(self):
        self.expect_same_user(self.service(jobs_user="").start(), "names no other")

    def test_without_the_launcher(self):
        """A drop-in whose ExecStart= names the daemon: the capabilities for the launcher reach no job."""
        node = self.service()
        del node.arguments[node.arguments.index(str(LAUNCHER)):-1]
        node.start()
        self.assertEqual(self.run_command(node, "id -un; grep -c 'Cap[IPEA].*:.0000000000000000$' /proc/self/status"), "daemon\n4\n")
        self.assertEqual({status_of(node.process.pid)[f"Cap{name}"] for name in ("Inh", "Prm", "Eff", "Amb")}, {"0" * 16})

    def test_no_capabilities(self):
        self.expect_same_user(self.service(capabilities="-all").start(), "has no capabilities")

    def test_users_that_jobs_cannot_have(self):
        for name, why in (("nobody-of-this-name", "no such user"), ("root", "neither root"), ("daemon", "neither root")):
            node = self.service(jobs_user=name).spawn()
            self.assertEqual(node.wait_exit(), 78)
            self.assertIn(f'CHRONOS_JOBS_USER is "{name}": ', node.log())
            self.assertIn(why, node.log())

    def test_root(self):
        """Without a keeper the operator's root keeps its capabilities; with a keeper it loses those that the keeper has."""
        def capabilities(user):
            done = subprocess.run([LAUNCHER, "--jobs-user", user, "--", "/bin/grep", "CapEff", "/proc/self/status"], capture_output=True, text=True,
                                  check=True)
            return int(done.stdout.split()[1], 16)
        own, three = int(status_of("self")["CapEff"], 16), 1 << 5 | 1 << 6 | 1 << 7
        self.assertEqual((capabilities(""), capabilities("nobody")), (own, own & ~three))

    def test_by_hand(self):
        done = subprocess.run([LAUNCHER], capture_output=True, text=True, check=False)
        self.assertEqual((done.returncode, "not by hand" in done.stderr), (2, True))


if __name__ == "__main__":
    unittest.main()
