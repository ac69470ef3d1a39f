# ctest: tier=ci once
"""chronos --drill, and the drill of each scheduled backup."""
import hashlib
import json
import re
import shutil
import signal
import subprocess
import time
import unittest

from support.ctl import CTL
from support.harness import DEADLINE_S, Node, Receiver, wait_for
from support.members import Member
from support.cases.backup import JOB, BackupCase


def digest(folder):
    return {path: hashlib.sha256(path.read_bytes()).digest() for path in folder.rglob("*") if path.is_file()}


class Drill(BackupCase):
    def drill(self, of, *arguments):
        """With the configuration and the data directory of that node."""
        (self.folder / "tmp").mkdir(exist_ok=True)
        drill = Node(of.config, data_dir=of.data_dir, environment={**of.environment, "TMPDIR": str(self.folder / "tmp")})
        self.addCleanup(drill.close)
        drill.arguments = ["--drill", str(self.folder / "snapshot"), *arguments]
        return drill.spawn()

    def save(self, node):
        shutil.copy(node.post("/api/v1/cluster/snapshots").json["file"], self.folder / "snapshot")

    def test_it_affects_nothing(self):
        with Receiver() as receiver:
            node = Member(1, bootstrap=True, extra=f"  http: {{}}\nbackup: {{schedule: '0 0 1 1 *', directory: {self.folder}}}")
            self.addCleanup(node.close)
            node.start()
            url = receiver.url
            self.wait_for_job(node)
            self.assertEqual(node.put("/api/v1/notifiers/ops", {"executor": "http", "config": {"url": f"{url}/message"}}).status, 201)
            node.create(name="hook", schedule="* * * * * *", executor="http",
                        config={"url": f"{url}/hook", "headers": {"Authorization": "Bearer hunter2hunter2"}})
            node.create(name="open", schedule="@manually", command=f"echo ran >>{self.folder}/ran; sleep 600", notify=["ops"])
            node.trigger("open")
            wait_for((self.folder / "ran").exists, "the run to start")
            self.save(node)
            node.crash()  # a supervisor would still write to the data directory
            before = digest(node.data_dir)

            drill = self.drill(node)
            server = wait_for(lambda: re.search(r"CHRONOSCTL_SERVER=(\S+)", drill.log()), "the drill to be ready")[1]
            requests = len(receiver.received)

            def ask(*words):
                return subprocess.run([CTL, "-s", server, *words], capture_output=True, text=True, timeout=DEADLINE_S, check=True).stdout
            self.assertLessEqual({"hook", "open"}, set(ask("job", "list", "-o", "name").split()))
            self.assertNotIn("hunter2", ask("job", "get", "hook", "-o", "json"))
            self.assertIn("this node is a drill", ask("cluster", "status"))
            self.assertIn("restored", ask("execution", "list", "--job", "open", "-o", "json"))
            with open(f"/proc/{drill.process.pid}/maps") as maps:
                self.assertNotIn("executor_", maps.read())
            listening = subprocess.run(["ss", "-Htanp"], capture_output=True, text=True, check=True).stdout
            self.assertNotIn(f"pid={drill.process.pid},", listening)
            self.assertEqual(drill.stop(), 0)
            self.assertEqual((len(receiver.received), (self.folder / "ran").read_text()), (requests, "ran\n"))
            self.assertEqual(list((self.folder / "tmp").iterdir()), [])
            self.assertEqual(digest(node.data_dir), before)

    def test_check_and_wrong_usage(self):
        with Node() as node:
            node.create(name="kept", schedule="@manually", command="true")
            self.save(node)
            self.assertEqual(self.drill(node, "--check").wait_exit(), 0)
            served = self.drill(node, "--http-address", "127.0.0.1:0", "--log-level", "info")
            served.port = int(wait_for(served._port, "the drill to listen")[1])
            self.assertEqual(served.get("/api/v1/jobs/kept").status, 200)
            served.process.send_signal(signal.SIGHUP)  # its terminal was closed
            self.assertEqual(served.wait_exit(), 0)
            for wrong in (["--data-dir", "x"], ["--restore-snapshot", "x"]):
                self.assertEqual(self.drill(node, *wrong).wait_exit(), 2)
            snapshot = self.folder / "snapshot"
            snapshot.write_bytes(snapshot.read_bytes()[:-1])
            self.assertEqual(self.drill(node, "--check").wait_exit(), 65)
            self.assertEqual(list((self.folder / "tmp").iterdir()), [])

    def test_a_backup_that_cannot_be_restored_needs_attention(self):
        spoil = self.folder / "spoil"  # the command runs between the copy and the drill
        command = json.dumps(f"test ! -e {spoil} || truncate -s -1 {self.folder}/$BACKUP_NAME")
        node = self.node(f"schedule: '0 0 1 1 *', directory: {self.folder}, keep: 1, command: {command}")
        node.start()
        good = self.trigger(node)
        self.assertEqual(good["status"], "success")
        self.assertIn("passed its drill", good["output"])
        first, = self.files()
        wait_for(lambda: first[17:32] < time.strftime("%Y%m%dT%H%M%S", time.gmtime()), "another name")
        spoil.touch()
        failed = self.trigger(node)
        self.assertEqual(failed["status"], "failed")
        self.assertIn("cannot be restored", failed["error"])
        self.assertIn(first, self.files())
        self.assertFalse((node.data_dir / "drill").exists())
        self.assertIn(JOB, node.get("/api/v1/attention").body.decode())


if __name__ == "__main__":
    unittest.main()
