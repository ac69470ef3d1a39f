# ctest: tier=ci once
"""Commands over SSH, against a real sshd on loopback: what a timeout leaves behind, the advice, and the guide's recipe."""
import fcntl
import getpass
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.ctl import CtlCase
from support.harness import wait_for
from support.libraries import yaml
from support.members import free_port

GUIDE = Path(__file__).resolve().parents[3] / "docs/guides/ssh.md"
SSHD = "/usr/sbin/sshd"
BACKUP = "#!/bin/sh\necho $$ >>started\nexec flock -s gate true\n"  # it runs until the test opens the gate


def is_alive(pid):
    try:
        return ") Z " not in Path(f"/proc/{pid}/stat").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return False


@unittest.skipUnless(os.path.exists(SSHD) and shutil.which("ssh"), "needs OpenSSH")
class Ssh(CtlCase):
    def setUp(self):
        super().setUp()
        self.remote = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write_program("backup.sh", BACKUP)
        self.write_program("ssh", f'#!/bin/sh\nexec {shutil.which("ssh")} -F {self.remote}/ssh_config "$@"\n')
        (self.remote / "started").touch()
        self.start_sshd()

        self.gate = (self.remote / "gate").open("w")
        fcntl.flock(self.gate, fcntl.LOCK_EX)
        self.addCleanup(self.open_gate)

    def write_program(self, name, text):
        (self.remote / name).write_text(text)
        (self.remote / name).chmod(0o755)

    def start_sshd(self):
        folder, port = self.remote, free_port("127.0.0.1")
        for key in "host_key", "key":
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder / key], check=True)
        (folder / "known_hosts").write_text(f"[127.0.0.1]:{port} {(folder / 'host_key.pub').read_text()}")
        (folder / "sshd_config").write_text(
            f"ListenAddress 127.0.0.1:{port}\nHostKey {folder}/host_key\nAuthorizedKeysFile {folder}/key.pub\nStrictModes no\nPidFile none\n"
            f'PasswordAuthentication no\nSetEnv HOME={folder}\nForceCommand cd {folder} && eval "$SSH_ORIGINAL_COMMAND"\n')
        (folder / "ssh_config").write_text(
            f"Host db1\nHostName 127.0.0.1\nPort {port}\nUser {getpass.getuser()}\nIdentityFile {folder}/key\nUserKnownHostsFile {folder}/known_hosts\n")
        if os.geteuid() == 0:
            Path("/run/sshd").mkdir(mode=0o755, exist_ok=True)  # sshd needs it, and its service has made none if it is off

        sshd = self.enterContext(subprocess.Popen([SSHD, "-D", "-E", folder / "sshd.log", "-f", folder / "sshd_config"]))
        self.addCleanup(sshd.terminate)
        wait_for(lambda: subprocess.run([folder / "ssh", "db1", "true"], stdin=subprocess.DEVNULL, capture_output=True).returncode == 0, "sshd")

    def open_gate(self):
        self.gate.close()
        wait_for(lambda: self.copies() == 0, "the end of the remote commands")

    def started(self):
        return (self.remote / "started").read_text().split()

    def copies(self):
        return sum(map(is_alive, self.started()))

    def create(self, **job):
        return self.node.create(**{**job, "name": "backup", "schedule": "@manually", "env": {"PATH": f"{self.remote}:/usr/bin:/bin"}})

    def run_once(self):
        return self.node.ended(self.node.trigger("backup")["id"])

    def cancel_after_start(self):
        before = len(self.started())
        run = self.node.trigger("backup")["id"]
        wait_for(lambda: len(self.started()) > before, "the remote command")
        self.node.post(f"/api/v1/executions/{run}/cancel")
        return self.node.ended(run)

    def recipe(self):
        section = GUIDE.read_text().split("## Call `ssh` yourself")[1]
        return yaml.safe_load(re.search(r"(?s)```yaml\n(.*?)```", section)[1])

    def test_a_cancel_leaves_the_command_and_says_so(self):
        self.create(command="ssh db1 ./backup.sh")
        for copies in 1, 2:
            self.assertIn("the other machine may still run", self.cancel_after_start()["error"])
            self.assertEqual(self.copies(), copies)

    def test_the_advice_prevents_a_second_copy(self):
        self.check_advice("./backup.sh", quote="")

    def test_the_advice_covers_a_compound_command(self):
        self.check_advice("cd . && ./backup.sh")

    def test_the_advice_keeps_quotes_and_variables(self):
        self.check_advice('cd . && name="backup.sh" && "./$name"')

    def test_the_advice_moves_a_command_with_both_quotes_into_a_file(self):
        remote = "cd . && './backup.sh'"
        self.write_program("moved.sh", f"#!/bin/sh\n{remote}\n")
        self.check_advice(remote, quote='"')

    def check_advice(self, remote, quote="'"):
        job = self.create(command=f"ssh db1 {quote}{remote}{quote}", retry_policy={"max_attempts": 2, "initial_interval": "1s"})
        fix, = (one["fix"] for one in job["warning_details"] if one["code"] == "ssh_outlives_attempt")
        command = fix.replace("HOST", "db1").replace("LOCK_FILE", "lock").replace("COMMAND", remote).replace("SCRIPT", "./moved.sh")
        self.assertEqual(self.node.patch("/api/v1/jobs/backup", {"command": command}).json.get("warnings", []), [])

        self.cancel_after_start()
        run = self.run_once()
        self.assertEqual((run["status"], len(run["attempts"]), len(self.started())), ("failed", 2, 1))

    def test_the_recipe_runs_one_copy(self):
        self.assertEqual(self.create(**self.recipe()).get("warnings", []), [])
        self.cancel_after_start()
        self.assertEqual((self.run_once()["status"], len(self.started())), ("failed", 1))

        self.open_gate()
        with (self.remote / "backup.lock").open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)  # The first copy's flock ends a moment after its command.
        self.assertEqual((self.run_once()["status"], len(self.started())), ("success", 2))

    def test_the_recipe_ends_a_command_that_hangs(self):
        job = self.recipe()
        self.create(**job | {"command": job["command"].replace("timeout 1h", "timeout 1s")})
        self.assertEqual((self.run_once()["exit_code"], self.copies()), (124, 0))

    def test_an_unknown_host_key_gets_a_hint(self):
        (self.remote / "known_hosts").write_text("")
        self.create(**self.recipe())
        self.assertIn("add the key to that known_hosts", self.run_once()["error"])

    def test_a_parameter_arrives_as_the_guide_says(self):
        [command] = re.findall(r"(?m)^printf .* ssh db1 .*", GUIDE.read_text())
        self.create(command=command, params={"customer": "a; $(b)"})
        self.assertEqual(self.run_once()["output"], "a; $(b)\n")


if __name__ == "__main__":
    unittest.main()
