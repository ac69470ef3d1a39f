# ctest: tier=ci once timeout=300
# ctest: tier=long part=cases full
"""Processes that leave their process group or change their user: what happens to them after a cancellation and a crash, with and without
cgroups.

If cgroup v2 is not available, the first classes check the other behaviour; the first lines of the output say which."""
import os
import pwd
import signal
import subprocess
import sys
import unittest
from datetime import datetime, timedelta, timezone
from pathlib import Path

from support.clock import Clock
from support.harness import BUILD, Node, wait_for
from support.cases.runs import alive
from support.cases.shell_cgroups import CONFIG, SESSION, Case, cgroups_are_below, guardian_of, home_of

MANY = 3000 if os.environ.get("CHRONOS_TEST_SCALE") == "full" else 600
NOBODY = pwd.getpwnam("nobody")
ROOT = os.geteuid() == 0


OTHER_USER = f"setsid setpriv --reuid {NOBODY.pw_uid} --clear-groups sh -c 'echo $$ >> $IDS; exec sleep 1000' & " if ROOT else ""
AWAY = SESSION + OTHER_USER
AWAY_COUNT = 2 if ROOT else 1


class CancelTest(Case):
    def setUp(self):
        super().setUp()
        self.clock = self.enterContext(Clock())
        self.node = self.started(clock=self.clock)
        self.home = home_of(self.node)

    def test_cancel(self):
        run, pids = self.begin(self.node, "cancelled", AWAY + "wait", AWAY_COUNT)
        if ROOT:
            self.assertEqual(Path(f"/proc/{pids[0]}").stat().st_uid + Path(f"/proc/{pids[1]}").stat().st_uid, NOBODY.pw_uid)
        self.node.post(f"/api/v1/executions/{run['id']}/cancel")
        self.assertEqual(self.node.ended(run["id"])["status"], "cancelled")
        self.expect(pids, living=self.home is None)

    def test_timeout(self):
        run, pids = self.begin(self.node, "slow", AWAY + "wait", AWAY_COUNT, timeout="20m")
        wait_for(lambda: self.node.execution(run["id"])["status"] == "running", "the run to start")
        self.clock.step(20 * 60)
        self.assertEqual(self.node.ended(run["id"])["status"], "timeout")
        self.expect(pids, living=self.home is None)

    def test_asked_before_it_is_killed(self):
        """SIGTERM also reaches processes that have left the group; SIGKILL follows after the grace period."""
        if self.home is None:
            self.skipTest("no cgroup v2 here")
        asked = self.node.work / "asked"
        run, pids = self.begin(
            self.node, "polite", "trap : TERM; "
            f"setsid sh -c 'trap \"echo term >> {asked}\" TERM; echo $$ >> $IDS; while :; do sleep 0.05; done' & "
            "while :; do sleep 0.05; done", 1)
        self.node.post(f"/api/v1/executions/{run['id']}/cancel")
        wait_for(asked.exists, "the program to be asked")
        self.expect(pids, living=False)
        self.assertEqual(self.node.ended(run["id"])["status"], "cancelled")
        self.assertEqual(asked.read_text(), "term\n")

    def test_left_in_the_background(self):
        """A run that ended by itself keeps its background processes, also after a crash and a restart; its cgroup ends with them."""
        run, pids = self.begin(self.node, "background", SESSION + "sleep 1000 & echo $! >> $IDS; until [ $(wc -l < $IDS) = 2 ]; do :; done", 2)
        self.assertEqual(self.node.ended(run["id"])["status"], "success")
        self.expect(pids, living=True)
        self.node.kill9()
        self.expect(pids, living=True)
        self.node.start()
        self.expect(pids, living=True)
        if self.home is None:
            return
        cgroup = self.home / f"{run['id']}-1"
        self.assertEqual({int(pid) for pid in (cgroup / "cgroup.procs").read_text().split()}, set(pids))
        self.end_left()
        self.expect(pids, living=False)
        self.assertEqual(self.node.stop(), 0)
        self.node.start()
        self.assertFalse(self.home.exists(), "the next start removes what is empty")

    def test_output_of_what_is_left_in_the_background(self):
        """It continues to print after a crash of the daemon and the next start, which cleans up."""
        go = self.node.work / "go"
        left = f"sh -c 'echo $$ >> $IDS; until [ -e {go} ]; do sleep 0.05; done; seq 1 200000 && echo $$ >> $IDS; exec sleep 1000'"
        run, pids = self.begin(self.node, "printing", f"{left} & until [ -s $IDS ]; do :; done", 1)
        self.assertEqual(self.node.ended(run["id"])["status"], "success")
        self.node.kill9()
        self.node.start()
        go.touch()
        self.assertEqual(self.pids(self.node.work / "printing.pids", 2), pids * 2)
        self.expect(pids, living=True)

    def test_nothing_is_left(self):
        """The cgroup of a run is removed after its last process, and the directory with the daemon."""
        if self.home is None:
            self.skipTest("no cgroup v2 here")
        self.node.create(name="short", schedule="@manually", command="true", concurrency="allow")
        runs = [self.node.trigger("short") for _ in range(100)]
        run, pids = self.begin(self.node, "late", SESSION + "until [ -s $IDS ]; do :; done", 1)
        for each in [*runs, run]:
            self.assertEqual(self.node.ended(each["id"])["status"], "success")

        def of_runs():
            return {d.name for d in self.home.iterdir() if d.is_dir()} - {"guardian", "drain"}

        self.assertLessEqual({name for name in of_runs() if not name.startswith("spare-")}, {f"{run['id']}-1"})
        wait_for(lambda: len(of_runs()) == 1, "the empty spare cgroups to go")
        self.end_left()
        wait_for(lambda: not of_runs(), "the cgroup to go")
        self.assertEqual(self.node.stop(), 0)
        self.assertFalse(self.home.exists())


    def test_cancel_while_many_runs_start(self):
        """It ends one run alone. On a machine that starts 50 in a second, they share cgroups one after the other."""
        now = datetime.now(timezone.utc)
        self.node.create(name="many", schedule="@every 1s", command="true", concurrency="allow", start_at=(now - timedelta(hours=1)).isoformat())
        self.node.post("/api/v1/jobs/many/backfill", {"from": (now - timedelta(seconds=MANY)).isoformat(), "to": now.isoformat(), "parallel": 32})
        run, pids = self.begin(self.node, "cancelled", AWAY + "wait", AWAY_COUNT)
        self.node.post(f"/api/v1/executions/{run['id']}/cancel")
        self.assertEqual(self.node.ended(run["id"])["status"], "cancelled")
        self.expect(pids, living=self.home is None)
        wait_for(lambda: self.node.get("/api/v1/jobs/many/backfills").json["backfills"] == [], "the backfill to end", 240)
        self.node.patch("/api/v1/jobs/many", {"enabled": False})
        wait_for(lambda: self.node.metric("chronos_open_runs") == 0, "the last run to end")
        self.assertGreaterEqual(self.node.metric('chronos_runs_total{status="success"}'), MANY - 1)
        self.assertEqual(self.node.metric('chronos_runs_total{status="failed"}'), 0)
        if self.home is not None:
            wait_for(lambda: {d.name for d in self.home.iterdir() if d.is_dir()} <= {"guardian", "drain"}, "the spare cgroups to go")


class CrashTest(Case):
    def test_kill_9_of_the_daemon_and_then_the_supervisor(self):
        node = self.started()
        _, pids = self.begin(node, "orphaned", AWAY + "wait", AWAY_COUNT)
        node.kill9()
        self.expect(pids, living=True)
        node.kill_supervisors()
        self.expect(pids, living=cgroups_are_below(node) is None)

    def test_kill_9_of_the_guardian(self):
        node = self.started()
        _, pids = self.begin(node, "unguarded", AWAY + "wait", AWAY_COUNT)
        os.kill(guardian_of(node), signal.SIGKILL)
        self.expect(pids, living=cgroups_are_below(node) is None)

    def test_kill_9_of_both(self):
        """The daemon, the supervisor and the guardian are killed, so the next start cleans up, but only runs that had not ended."""
        folder = self.own_cgroup() if ROOT else None
        node = Node(CONFIG, program="sh" if folder else None)
        if folder:
            # A service manager removes the groups of a crashed service; here they stay, and so do the controllers.
            node.arguments = ["-c", f"for name in cpu memory pids; do echo -$name > {folder}/cgroup.subtree_control; done 2>/dev/null; "
                              f"echo $$ > {folder}/cgroup.procs && exec \"$@\"", "sh", str(BUILD / "bin" / "chronos")]
        self.addCleanup(node.close)
        node.start()
        home = home_of(node)
        ended, kept = self.begin(node, "ended", SESSION + "until [ -s $IDS ]; do :; done", 1)
        self.assertEqual(node.ended(ended["id"])["status"], "success")
        _, pids = self.begin(node, "orphaned", AWAY + "wait", AWAY_COUNT)
        guardian = guardian_of(node)
        os.kill(guardian, signal.SIGSTOP)
        node.crash()
        os.kill(guardian, signal.SIGKILL)
        wait_for(lambda: not alive(guardian), "the guardian to end")
        self.expect(pids + kept, living=True)
        node.start()
        self.expect(pids, living=home is None)
        self.expect(kept, living=True)


@unittest.skipUnless(ROOT, "needs root")
class OtherPlacesTest(Case):
    def test_without_cgroups(self):
        """In a mount namespace without cgroup2 file systems."""
        node = Node(CONFIG, program="unshare")
        node.arguments = ["--mount", "sh", "-c", "awk '$3 == \"cgroup2\" {print $2}' /proc/mounts | xargs -r -n1 umount -l; exec \"$@\"", "sh",
                          str(BUILD / "bin" / "chronos")]
        self.addCleanup(node.close)
        node.start()
        self.assertIsNone(home_of(node))
        self.assertEqual(node.log().count("runs have no cgroups"), 1)
        run, pids = self.begin(node, "old", SESSION + "sleep 1000 & echo $! >> $IDS; wait", 2)
        node.post(f"/api/v1/executions/{run['id']}/cancel")
        self.assertEqual(node.ended(run["id"])["status"], "cancelled")
        self.expect(pids, living=False)

    def nobodys(self):
        folder = self.delegated(NOBODY)
        node = Node(CONFIG, program="sh")
        node.arguments = ["-c", f"echo $$ > {folder}/cgroup.procs && exec setpriv --reuid {NOBODY.pw_uid} --regid {NOBODY.pw_gid} --clear-groups "
                          "\"$@\"", "sh", str(BUILD / "bin" / "chronos")]
        node.data_dir.mkdir()
        for path in (node.work, node.data_dir):
            os.chown(path, NOBODY.pw_uid, NOBODY.pw_gid)
        self.addCleanup(node.close)
        node.start()
        home = home_of(node)
        self.assertEqual(home.parent, folder)
        return node, home

    def test_unprivileged(self):
        node, home = self.nobodys()
        run, pids = self.begin(node, "delegated", SESSION + "wait", 1)
        cgroup = home / f"{run['id']}-1"
        self.assertIn(str(pids[0]), (cgroup / "cgroup.procs").read_text().split())
        roots = subprocess.Popen(["sleep", "1000"])  # as sudo would start it, so that the daemon may not signal it
        self.addCleanup(roots.kill)
        (cgroup / "cgroup.procs").write_text(str(roots.pid))
        node.post(f"/api/v1/executions/{run['id']}/cancel")
        self.assertEqual(node.ended(run["id"])["status"], "cancelled")
        self.expect(pids, living=False)
        self.assertEqual(roots.wait(30), -signal.SIGKILL)
        self.assertEqual(node.stop(), 0)

    def test_without_cgroup_kill(self):
        """As on Linux before 5.14: a program that starts new processes without end must still be killed."""
        node, home = self.nobodys()
        busy = "echo $$ >> $IDS; trap \"\" TERM; while :; do (sleep 0.001; :) & done"
        run, pids = self.begin(node, "one-by-one", f"setsid sh -c '{busy}' & wait", 1)
        cgroup = home / f"{run['id']}-1"
        os.chown(cgroup / "cgroup.kill", 0, 0)
        (cgroup / "cgroup.kill").chmod(0)
        node.post(f"/api/v1/executions/{run['id']}/cancel")
        self.assertEqual(node.ended(run["id"])["status"], "cancelled")
        self.expect(pids, living=False)
        wait_for(lambda: not cgroup.exists(), "the cgroup to be empty")
        self.assertEqual(node.stop(), 0)


if __name__ == "__main__":
    with Node(CONFIG) as probe:
        print("checked:", "cgroups" if home_of(probe) else "without cgroups", file=sys.stderr)
    unittest.main()
