# ctest: tier=ci once release
"""Follows docs/guides/new-files.md with the page's own files and commands, and a real sshd, sftp, rsync, rclone and PostgreSQL.

Only the times are shorter than on the page: a list each second, and SETTLE_S."""
import getpass
import hashlib
import json
import os
import shlex
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.ctl import CtlCase
from support.harness import Node, wait_for
from support.manual import Page
from support.members import free_port
from support.postgres import PASSWORD, Postgres

GUIDE = Page("guides/new-files.md")
SSHD = "/usr/sbin/sshd"
SETTLE_S = 3
IMPORT = '#!/bin/sh\nprintf "%s %s\\n" "$(sha256sum <"$1" | cut -c1-64)" "${1##*/}" >>"${0%/*}/imported"\n'


def replaced(text, *pairs):
    for example, here in pairs:
        assert example in text, example
        text = text.replace(example, str(here))
    return text


def line_of(content, name):
    return f"{hashlib.sha256(content).hexdigest()} {name}"


@unittest.skipUnless(os.geteuid() == 0 and os.path.exists(SSHD) and shutil.which("rsync") and shutil.which("rclone"), "needs root, OpenSSH, rsync and rclone")
class Guide(CtlCase):
    """The user of the test stands for `partner`, and its group for `chronos-jobs`."""

    def setUp(self):
        self.node = self.enterContext(Node("executors: {sql: {}}\n"))
        self.server = f"127.0.0.1:{self.node.port}"
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(dir="/run")))  # sshd allows no chroot below /tmp
        self.work = self.node.work
        (self.work / "import").write_text(IMPORT)
        (self.work / "import").chmod(0o755)
        (self.work / "imported").touch()

    def start_sshd(self, more):
        folder, self.port = self.work, free_port("127.0.0.1")
        for key in "host_key", "key":
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder / key], check=True)
        (folder / "known_hosts").write_text(f"[127.0.0.1]:{self.port} {(folder / 'host_key.pub').read_text()}")
        (folder / "sshd_config").write_text(
            f"ListenAddress 127.0.0.1:{self.port}\nHostKey {folder}/host_key\nAuthorizedKeysFile {folder}/key.pub\nStrictModes no\nPidFile none\n"
            f"PasswordAuthentication no\nSubsystem sftp internal-sftp\n{more}")
        (folder / "ssh_config").write_text(
            f"Host shop\nHostName 127.0.0.1\nPort {self.port}\nIdentityFile {folder}/key\nUserKnownHostsFile {folder}/known_hosts\n")
        Path("/run/sshd").mkdir(mode=0o755, exist_ok=True)  # sshd needs it, and its service has made none if it is off

        sshd = self.enterContext(subprocess.Popen([SSHD, "-D", "-E", folder / "sshd.log", "-f", folder / "sshd_config"]))
        self.addCleanup(sshd.terminate)
        self.sftp = ["sftp", "-q", "-F", folder / "ssh_config", "-b", "-"]
        wait_for(lambda: subprocess.run([*self.sftp, "shop"], input=b"pwd\n", capture_output=True, check=False).returncode == 0, "sshd")

    def imported(self):
        return sorted((self.work / "imported").read_text().splitlines())

    def await_lists(self, job, count=2):
        def successes():
            return sum(run["status"] == "success" for run in self.node.executions(job))
        before = successes()
        wait_for(lambda: successes() >= before + count, "further lists")

    def settle(self, job, text):
        self.out("job", "update", job, "--settle", text)

    def waiting(self):
        return self.node.get("/api/v1/jobs/import?overview=true").json["new_items"]["items"]

    def test_uploads_are_imported_once_and_whole(self):
        page, inbox = GUIDE["Receive files over SFTP"], self.root / "in"
        here = ("/srv/sftp", self.root), ("partner", getpass.getuser())
        subprocess.run(["sh", "-e", "-c", replaced(page["install -d"], *here, ("chronos-jobs", os.getegid()))], check=True)
        self.start_sshd(replaced(page["Match User"], *here))

        # However slow the machine is, nothing settles before the test shortens the page's minute.
        page = GUIDE["Import each file of a directory"]
        jobs = replaced(page["- name: inbox"], ("/srv/sftp/import", self.work / "import"), ("/srv/sftp", self.root), ("@every 30s", "@every 1s"),
                        ("settle: 1m", "settle: 1h"))
        self.out(*replaced(page["job apply"], ("inbox.yaml", self.file("inbox.yaml", jobs))).split()[1:])

        content = os.urandom(200_000)
        (self.work / "orders.csv").write_bytes(content)
        os.utime(self.work / "orders.csv", (1e9, 1e9))
        upload = self.enterContext(subprocess.Popen([*self.sftp, "-l", "400", "-B", "4096", "shop"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL))
        self.addCleanup(upload.kill)
        upload.stdin.write(f"put -p {self.work}/orders.csv\n".encode())
        upload.stdin.close()
        wait_for((inbox / "orders.csv").exists, "the first bytes")
        upload.send_signal(signal.SIGSTOP)
        [early] = wait_for(self.waiting, "the file to be listed")
        page.shows("job get", self.out(*page["job get"].split()[1:]).replace(str(self.root), "/srv/sftp"))
        upload.send_signal(signal.SIGCONT)
        self.assertEqual(upload.wait(), 0)
        wait_for(lambda: self.waiting()[0]["since"] > early["since"], "the change to be listed")

        names = ["-rf.csv", "a b.csv", "$(touch x).csv", "'\"`touch x`;*.csv"]
        for name in names:
            (self.work / name).write_bytes(name.encode())
        subprocess.run(["rsync", "-t", "--", *names[:2], inbox], cwd=self.work, check=True)
        subprocess.run(["mv", "--", *names[2:], inbox], cwd=self.work, check=True)
        self.await_lists("inbox")
        self.assertEqual(self.imported(), [])
        self.settle("import", f"{SETTLE_S}s")
        wait_for(lambda: not any(inbox.iterdir()), "each file to be moved away")
        self.await_lists("inbox")
        self.assertEqual(self.imported(), sorted([line_of(content, "orders.csv"), *(line_of(name.encode(), name) for name in names)]))
        self.assertEqual((list(self.work.rglob("x")), list(self.root.rglob("x")), self.node.get("/api/v1/problems").json["problems"]), ([], [], []))

        subprocess.run(shlex.split(replaced(GUIDE["What is new"]["mv /srv"], ("/srv/sftp", self.root))), check=True)
        wait_for(lambda: self.imported().count(line_of(content, "orders.csv")) == 2, "the second import")

    def test_the_list_of_files(self):
        [shown] = json.loads(GUIDE["The executor `files`"]['"path"'])
        (self.root / "orders.csv").write_bytes(b"x" * shown["size"])
        os.utime(self.root / "orders.csv", ns=(0, 1800005412_250000000))
        self.node.create(name="inbox", schedule="@manually", files=f"{self.root}/*.csv")
        listed = self.node.ended(self.node.trigger("inbox")["id"])["outputs"]["list"]
        self.assertEqual(json.loads(listed), [{**shown, "path": f"{self.root}/orders.csv"}])

    def test_rclone(self):
        page = GUIDE["Fetch files with rclone"]
        self.start_sshd(f"ForceCommand internal-sftp -d {self.root}\n")
        remote = replaced(page["[partner]"], ("sftp.example.com", f"127.0.0.1\nport = {self.port}"), ("shop", getpass.getuser()), ("/etc/partner", self.work))
        (self.root / "out").mkdir()
        (self.root / "out" / "a b.csv").write_bytes(b"first")
        jobs = replaced(page["- name: outbox"], ("/etc/rclone.conf", self.file("rclone.conf", remote)), ("/srv/sftp", self.work), ("*/5 * * * *", "@every 1s"),
                        ("settle: 4m", "settle: 1s"))
        self.out("job", "apply", "-f", self.file("fetch.yaml", jobs))
        wait_for(self.imported, "the file")

        (self.root / "new").write_bytes(b"corrected")
        (self.root / "new").rename(self.root / "out" / "a b.csv")
        wait_for(lambda: len(self.imported()) == 2, "the correction")
        self.await_lists("outbox")
        self.assertEqual(self.imported(), sorted(line_of(content, "file.csv") for content in (b"first", b"corrected")))

    def test_rows(self):
        database = self.enterContext(Postgres())
        database.ask("CREATE TABLE orders (id int, state text, CHECK (id <> 2 OR state = 'new')); INSERT INTO orders VALUES (1, 'new'), (2, 'new')")
        self.out("variable", "set", "SHOP_PASSWORD", "--secret", "--tag", "database=shop", stdin=PASSWORD)
        jobs = replaced(GUIDE["Handle each new row"]["- name: new-orders"], ("postgresql://reports@db.example.com/shop", database.url), ("@every 1m", "@every 1s"))
        self.out("job", "apply", "-f", self.file("orders.yaml", jobs))
        [problem] = wait_for(lambda: self.node.get("/api/v1/problems").json["problems"], "the problem")

        database.ask("INSERT INTO orders VALUES (3, 'new')")
        wait_for(lambda: database.ask("SELECT count(*) FROM orders WHERE state = 'confirmed'") == "2", "the other orders")
        self.await_lists("new-orders")
        self.assertEqual((problem["params"], len(self.node.executions("confirm"))), ({"id": "2"}, 3))


if __name__ == "__main__":
    unittest.main()
