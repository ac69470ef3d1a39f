# ctest: tier=ci once
"""Scheduled backups: `backup` in the configuration, the job chronos:backup, and chronosctl cluster restore --check."""
import json
import os
import re
import subprocess
import unittest

from support.ctl import REFUSED, USAGE
from support.harness import Receiver, wait_for
from support.members import Cluster
from support.cases.backup import JOB, BackupCase

NAME = re.compile(r"chronos-[0-9a-f]{8}-\d{8}T\d{6}Z\.snapshot")
SECOND = "'@every 1s'"  # the shortest one


class Folder(BackupCase):
    def test_by_schedule(self):
        leftover = self.folder / "chronos-00000000-20270101T000000Z.snapshot.0123456789abcdef.tmp"  # of another cluster
        other = self.folder / "notes.txt"
        for path in (leftover, other):
            path.touch()
        node = self.node(f"schedule: {SECOND}, directory: {self.folder}, keep: 2").start()
        self.wait_for_job(node)
        runs = wait_for(lambda: [r for r in node.executions(JOB) if r["status"] == "success"][3:] and node.executions(JOB), "four backups")
        self.assertEqual({r["trigger"] for r in runs}, {"schedule"})
        self.assertEqual(len({r["scheduled_time"] for r in runs}), len(runs))
        backups = [name for name in self.files() if NAME.fullmatch(name)]
        self.assertIn(len(backups), (2, 3))  # the newest one may have come just now
        self.assertTrue({leftover.name, other.name} <= set(self.files()))
        self.assertEqual({os.stat(self.folder / name).st_mode & 0o777 for name in backups}, {0o600})
        rest = self.folder / f"{backups[0]}.0123456789abcdef.tmp"  # of a crash
        rest.touch()
        wait_for(lambda: not rest.exists(), "the next backup to clean up")
        output = node.execution([r for r in runs if r["status"] == "success"][0]["id"])["output"]
        self.assertRegex(output, rf"written to {self.folder}/chronos-\S+\.snapshot: \d\.\d KiB\nthe backup has passed its drill\ndeleted chronos-")

    def test_a_job_that_nobody_edits(self):
        node = self.node(f"schedule: 15 3 * * *, directory: {self.folder}", "scheduler: {timezone: Europe/Berlin}\n").start()
        run = self.trigger(node)
        self.assertEqual((run["status"], run["job_name"], len(self.files())), ("success", JOB, 1))
        job = node.get(f"/api/v1/jobs/{JOB}").json
        self.assertEqual((job["schedule"], job["timezone"], job["version"]), ("15 3 * * *", "Europe/Berlin", 1))
        self.assertEqual(node.get("/api/v1/jobs").json["jobs"], [])
        wait_for(lambda: node.metric(f'chronos_job_last_success_time_seconds{{job="{JOB}",job_name="{JOB}"}}'), "the metric of the last backup")
        self.assertIn("the job did not exist yet", self.ctl("job", "explain", JOB, "--at", "yesterday 03:15", node=node))
        self.assertIn(JOB, self.ctl("execution", "list", node=node))
        for answer in (node.patch(f"/api/v1/jobs/{JOB}", {"timeout": "1m"}), node.delete(f"/api/v1/jobs/{JOB}"),
                       node.post(f"/api/v1/jobs/{JOB}/disable"), node.put(f"/api/v1/jobs/{JOB}", {"name": "x", "schedule": "@daily", "command": "true"})):
            self.problem(answer, 409, "CONFLICT", "`backup` in its configuration")
        self.assertIn("`backup` in its configuration", self.ctl("job", "edit", JOB, node=node, code=REFUSED))
        self.assertEqual(self.ctl("job", "export", node=node).count(JOB), 0)
        self.ctl("job", "create", "--name", "after", "--depends-on", JOB, "--command", "true", node=node)
        self.assertEqual(node.get("/api/v1/jobs/after").json["depends_on"], [JOB])
        self.trigger(node)
        wait_for(lambda: [r for r in node.executions("after") if r["status"] == "success"], "the job behind the backup")
        # Another schedule counts from the next start on; without `backup`, the job ends.
        self.assertEqual(node.stop(), 0)
        node.config = f"backup: {{schedule: '@weekly', directory: {self.folder}}}\n"
        node.start()
        wait_for(lambda: node.get(f"/api/v1/jobs/{JOB}").json["schedule"] == "@weekly", "the new schedule")
        self.assertEqual(node.stop(), 0)
        node.config = ""
        node.start()
        wait_for(lambda: "because other jobs depend on it" in node.log(), "the warning")
        self.assertEqual(node.delete("/api/v1/jobs/after").status, 204)
        wait_for(lambda: node.get(f"/api/v1/jobs/{JOB}").status == 404, "the end of the job")

    def test_a_missing_folder_is_told(self):
        with Receiver() as receiver:
            node = self.node(f"schedule: '@daily', directory: {self.folder}/gone").start()
            wait_for(lambda: "backup.directory cannot be used: backups fail while this node leads" in node.log(), "the warning")
            answer = node.put("/api/v1/notifiers/ops", {"webhook": receiver.url, "on": ["failed"], "group_wait": "0s"})
            self.assertEqual(answer.status, 201, answer)
            run = self.trigger(node)
            self.assertEqual(run["status"], "failed")
            self.assertIn("/gone/chronos-", run["attempts"][-1]["error"])
            self.assertIn("No such file or directory", run["attempts"][-1]["error"])
            wait_for(lambda: receiver.received, "the message")
            self.assertIn(JOB, receiver.received[0][3].decode())
        self.assertEqual(self.files(), [])  # it is not created: a disk may belong there

    @unittest.skipUnless(os.geteuid() == 0, "mounts a small disk")
    def test_a_full_disk_keeps_the_old_ones(self):
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64k", "chronos-test", str(self.folder)], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", str(self.folder)], check=True)
        node = self.node(f"schedule: '@daily', directory: {self.folder}, keep: 1").start()
        self.assertEqual(self.trigger(node)["status"], "success")
        before = self.files()
        (self.folder / "fill").write_bytes(bytes(60 << 10 if os.stat(self.folder / before[0]).st_size < 4096 else 56 << 10))
        run = node.trigger(JOB)["id"]
        error = wait_for(lambda: (node.execution(run)["attempts"] or [{}])[0].get("error"), "the failure")
        self.assertRegex(error, "free some space, or lower backup.keep|No space left on device")
        self.assertEqual(self.files(), [*before, "fill"])


class Command(BackupCase):
    def test_gets_the_snapshot(self):
        node = self.node(f"""schedule: '@daily', command: 'cat >"{self.folder}/$BACKUP_NAME"; echo "got $BACKUP_SIZE"; echo oh >&2'""").start()
        run = self.trigger(node)
        self.assertEqual(run["status"], "success")
        [name] = self.files()
        self.assertRegex(name, NAME)
        self.assertEqual(run["output"], f"got {os.stat(self.folder / name).st_size}\noh\nthe backup has passed its drill\n")
        self.ctl("cluster", "restore", "--check", str(self.folder / name))

    def test_a_failure_inside_a_pipe_is_no_backup(self):
        node = self.node("schedule: '@daily', command: 'gzip | (cat; exit 3) | cat >/dev/null; true'").start()
        self.wait_for_job(node)
        run = node.trigger(JOB)["id"]
        self.assertEqual(wait_for(lambda: (node.execution(run)["attempts"] or [{}])[0].get("exit_code"), "the failure"), 3)

    def test_failure_and_cancel(self):
        node = self.node(f"schedule: '@daily', command: 'touch {self.folder}/began; read line <{self.folder}/fifo; exit 3'").start()
        os.mkfifo(self.folder / "fifo")
        self.wait_for_job(node)
        run = node.trigger(JOB)["id"]
        wait_for(lambda: "began" in self.files(), "the command")
        self.assertEqual(node.post(f"/api/v1/executions/{run}/cancel").status, 202)
        self.assertEqual(node.ended(run)["status"], "cancelled")
        run = node.trigger(JOB)["id"]
        (self.folder / "fifo").write_text("\n")
        attempt = wait_for(lambda: (node.execution(run)["attempts"] or [{}])[0].get("error") and node.execution(run)["attempts"][0], "the failure")
        self.assertEqual((attempt["error"], attempt["exit_code"]), ("backup.command ended with exit code 3", 3))


class Configuration(BackupCase):
    def test_mistakes(self):
        for backup, message in (("schedule: '@daily'", "backup.schedule: needs backup.directory or backup.command"),
                                ("directory: /srv", "backup.directory: needs backup.schedule"),
                                ("schedule: '@daily', command: cat, keep: 3", "backup.keep: has no effect without backup.directory"),
                                ("schedule: 61 3 * * *, directory: /srv", "backup.schedule: minute: 61 is out of range 0-59"),
                                ("schedule: 0 0 30 2 *, directory: /srv", "backup.schedule: "),
                                ("schedule: '@daily', directory: /srv, keep: 0", "backup.keep"),
                                ("shedule: '@daily'", 'did you mean "schedule"?')):
            with self.subTest(backup=backup):
                node = self.node(backup).spawn()
                self.assertEqual(node.wait_exit(), 78)
                self.assertRegex(node.log(), r"chronos\.yaml:1: ")
                self.assertIn(message, node.log())


class Check(BackupCase):
    def test_says_what_is_in_it(self):
        node = self.node(f"schedule: '@daily', directory: {self.folder}").start()
        for name in ("a", "b"):
            node.create(name=name, schedule="@manually", command="true")
        node.ended(node.trigger("a")["id"])
        node.put("/api/v1/calendars/days", {"days": ["12-25"]})
        node.put("/api/v1/notifiers/ops", {"webhook": "http://127.0.0.1:9/"})
        self.trigger(node)
        [name] = self.files()
        path = self.folder / name
        before = path.read_bytes()
        out = self.ctl("cluster", "restore", "--check", str(path))
        self.assertRegex(out, rf"^file +{path}, \d\.\d KiB\nmade +\S+ \(.*\) by node node-1, Chronos \S+\n")
        self.assertRegex(out, r"\njobs +2; .*\nruns +1 ended, 1 running\nalso +notifiers 1, variables 0, calendars 1, .*\nno problems found\n$")
        self.assertEqual(self.ctl("cluster", "restore", "--check", str(path), "-o", "name"), "a\nb\n")
        answer = json.loads(self.ctl("cluster", "restore", "--check", str(path), "-o", "json"))
        self.assertEqual((answer["jobs"], answer["notifiers"], answer["size_bytes"]), (["a", "b"], ["ops"], len(before)))
        self.assertIn(f"chronos --restore-snapshot {path}", self.ctl("cluster", "restore", str(path), code=USAGE))
        self.assertEqual(path.read_bytes(), before)
        path.write_bytes(before[:-9] + b"x" + before[-8:])
        self.assertIn(str(path), self.ctl("cluster", "restore", "--check", str(path), code=REFUSED))
        path.write_bytes(before[:200])
        self.ctl("cluster", "restore", "--check", str(path), code=REFUSED)
        path.write_text("jobs: []\n")
        self.ctl("cluster", "restore", "--check", str(path), code=REFUSED)
        self.assertIn("No such file", self.ctl("cluster", "restore", "--check", "/nowhere/x", code=REFUSED))


class InACluster(BackupCase):
    def test_once_for_each_time_while_leaders_die(self):
        with Cluster(extra=f"backup: {{schedule: {SECOND}, directory: {self.folder}, keep: 1000}}\n").with_elections() as cluster:
            leaders = set()
            for _ in range(3):
                leader = cluster.settle()
                leaders.add(leader.name)
                count = len(self.files())
                wait_for(lambda: len(self.files()) > count + 2, "three more backups", 60)
                if len(leaders) == 1:
                    leader.kill9()
                    cluster.leader()  # otherwise the node could win its own election
                    leader.start()
                else:
                    leader.post("/api/v1/cluster/transfer-leadership")
                wait_for(lambda: cluster.leader() is not leader, "another leader")
            node = cluster.settle()
            runs = [r for r in node.executions(JOB) if r["status"] == "success"]
            times = [r["scheduled_time"] for r in runs]
            self.assertEqual(len(times), len(set(times)))
            self.assertTrue(len({r["node_id"] for r in runs}) > 1, runs)
            backups = [name for name in self.files() if NAME.fullmatch(name)]
            made = {name.split("-")[2][:16] for name in backups}
            self.assertTrue({re.sub(r"[-:]|\.\d+", "", t) for t in times} <= made)
            self.assertEqual(len(made), len(backups))

    def test_backups_go_on_under_a_leader_without_them(self):
        with Cluster(2, extra=f"backup: {{schedule: '@daily', directory: {self.folder}}}\n") as cluster:
            first, second = cluster.nodes
            self.assertEqual(self.trigger(cluster.leader())["status"], "success")
            second.terminate()
            second.wait_exit()
            second.config = second.config.replace("backup:", "# backup:")
            second.start()
            cluster.settle()
            wait_for(lambda: first.post("/api/v1/cluster/transfer-leadership", {"node_id": second.name}).status < 300, "the transfer")
            wait_for(lambda: cluster.settle() is second, "the new leader")
            def executors():
                return next(node["executors"] for node in second.get("/api/v1/cluster/nodes").json["nodes"] if node["id"] == second.name)
            wait_for(lambda: "backup" not in " ".join(executors()), "its new row")
            run = second.ended(second.trigger(JOB)["id"])
            self.assertEqual((run["status"], run["node_id"]), ("success", first.name))


if __name__ == "__main__":
    unittest.main()
