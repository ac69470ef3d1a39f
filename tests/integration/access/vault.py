# ctest: tier=long part=vault peers
"""docs/guides/secrets.md with Vault from conda-forge, in its mode for development. `tests/run.sh long vault` runs it."""
import hashlib
import os
import re
import shutil
import subprocess
import unittest
from pathlib import Path

from support.harness import ROOT, Node, TestCase, wait_for
from support.members import free_port

VERSION = "2.0.1"
PLACE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / f"chronos-tests/vault-{VERSION}"
VAULT = PLACE / "bin/vault"


@unittest.skipUnless(VAULT.exists() or shutil.which("micromamba"), "micromamba is not installed; it gets Vault from conda-forge")
class Guide(TestCase):
    def vault(self, *arguments, input=None):
        return subprocess.run([VAULT, *arguments], env=self.environment, input=input, stdout=subprocess.PIPE, text=True, check=True).stdout

    def serve(self, *arguments):
        process = self.enterContext(subprocess.Popen([VAULT, *arguments], env=self.environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.addCleanup(process.kill)
        return process

    def test_a_changed_password_reaches_the_next_run(self):
        if not VAULT.exists():
            subprocess.run(["micromamba", "create", "-qy", "-p", PLACE, "--override-channels", "-c", "conda-forge", f"vault={VERSION}"], check=True)
        node, address = self.enterContext(Node()), f"127.0.0.1:{free_port('127.0.0.1')}"
        self.environment = {"HOME": str(node.work), "VAULT_ADDR": f"http://{address}", "VAULT_TOKEN": "root"}
        server = self.serve("server", "-dev", "-dev-root-token-id=root", f"-dev-listen-address={address}")
        put = [VAULT, "kv", "put", "secret/db", "password=first-password"]
        wait_for(lambda: subprocess.run(put, env=self.environment, capture_output=True).returncode == 0, "Vault")
        self.vault("policy", "write", "db", "-", input='path "secret/data/db" { capabilities = ["read"] }')
        self.vault("auth", "enable", "approle")
        self.vault("write", "auth/approle/role/chronos", "token_policies=db")
        (node.work / "role-id").write_text(self.vault("read", "-field=role_id", "auth/approle/role/chronos/role-id"))
        (node.work / "secret-id").write_text(self.vault("write", "-f", "-field=secret_id", "auth/approle/role/chronos/secret-id"))
        config = re.search(r"```hcl\n(.*?)```", (ROOT / "docs/guides/secrets.md").read_text(), re.S)[1]
        (node.work / "agent.hcl").write_text(re.sub("/etc/vault-agent|/etc/chronos/secrets", str(node.work), config).replace('"1m"', '"1s"'))
        self.serve("agent", "-config", node.work / "agent.hcl")
        secret = node.work / "db"
        node.create(name="dump", schedule="@manually", env={"PGPASSWORD": f"${{file:{secret}}}"}, command='printf %s "$PGPASSWORD" | sha256sum')

        def check(password):
            wait_for(lambda: secret.exists() and secret.read_text() == password, "the file of the agent")
            self.assertIn(hashlib.sha256(password.encode()).hexdigest(), node.ended(node.trigger("dump")["id"])["output"])

        check("first-password")
        self.vault("kv", "put", "secret/db", "password=second-password")
        check("second-password")
        server.kill()
        server.wait()
        check("second-password")


if __name__ == "__main__":
    unittest.main()
