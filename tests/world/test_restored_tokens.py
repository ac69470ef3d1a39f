# ctest: tier=ci
"""A restore over existing data makes no ended token or session valid again (docs/operation/storage.md, "Tokens after a restore")."""
import re
import shutil
import unittest
from pathlib import Path

from support.world import CtlCase, Node

from support.cases.sign_in import user_line

ROOT_TOKEN = f"chr_{1:064x}"
PASSWORD = "a long enough password"


class RestoredTokens(CtlCase):
    def new_node(self):
        node = Node().require_token(ROOT_TOKEN)
        node.config = re.sub(r"auth: \{(.*)\}\n", r"auth:\n  \1\n  users:\n", node.config) + user_line("ana", PASSWORD, "viewer")
        return node

    def setUp(self):
        super().setUp()
        self.secrets = {}

    def create(self, *names):
        for name in names:
            self.secrets[name] = self.node.post("/api/v1/tokens", {"name": name, "role": "editor"}).json["token"]

    def revoke(self, name):
        self.assertEqual(self.node.delete(f"/api/v1/tokens/{name}").status, 204)

    def bearer(self, name):
        return {"Authorization": f"Bearer {self.secrets[name]}"}

    def valid(self):
        return {name for name in self.secrets if self.node.get("/api/v1/jobs", headers=self.bearer(name)).status == 200}

    def snapshot(self, name):
        return shutil.copy(Path(self.node.post("/api/v1/cluster/snapshots").json["file"]), self.node.work / name)

    def restore(self, file):
        self.node.stop()
        self.node.arguments = ["--restore-snapshot", str(file)]
        self.node.start()

    def test_revocations_and_renewals_stay(self):
        self.create("kept", "revoked", "forgotten", "reused", "renewed")
        file = self.snapshot("snapshot")
        self.revoke("forgotten")
        self.revoke("reused")
        self.forget_revoked_tokens()
        self.assertEqual(self.node.get("/api/v1/tokens/forgotten").status, 404)

        self.secrets["first of its name"] = self.secrets["reused"]
        self.create("reused", "later")
        self.revoke("revoked")
        self.secrets["new secret"] = self.node.post("/api/v1/tokens/renewed/renew").json["token"]
        self.restore(file)
        self.assertEqual(self.valid(), {"kept", "new secret"})
        self.assertEqual(self.node.get("/api/v1/tokens/revoked").json["state"], "withdrawn")

        self.node.stop()
        self.assertEqual(self.node.run("node", "store", "check", self.node.data_dir).wait(), 0, self.node.log()[-2000:])

    def test_a_sign_out_stays(self):
        for name in "open", "ended":
            self.secrets[name] = self.node.post("/api/v1/session", {"name": "ana", "password": PASSWORD}).json["token"]
        file = self.snapshot("snapshot")
        self.node.delete("/api/v1/session", headers=self.bearer("ended"))
        self.restore(file)
        self.assertEqual(self.valid(), {"open"})

    def forget_revoked_tokens(self):
        self.node.clock.set(self.node.clock.now() + 2 * 86400)
        self.node.clock.step(70)

    def test_an_old_snapshot_and_then_a_newer_one(self):
        self.create("kept", "revoked", "forgotten", "revoked-between")
        old = self.snapshot("old")
        self.create("later", "later-revoked", "later-forgotten")
        new = self.snapshot("new")
        self.revoke("forgotten")
        self.revoke("later-forgotten")
        self.forget_revoked_tokens()
        self.revoke("revoked")
        self.revoke("later-revoked")

        self.restore(old)
        self.assertEqual(self.valid(), {"kept", "revoked-between"})
        self.revoke("revoked-between")
        self.forget_revoked_tokens()
        self.assertEqual(self.node.get("/api/v1/tokens/revoked-between").status, 404)
        self.restore(new)
        self.assertEqual(self.valid(), {"kept", "later"})

    def test_snapshots_of_a_restored_cluster(self):
        self.create("kept", "revoked", "renewed")
        first = self.snapshot("first")
        self.revoke("revoked")
        self.secrets["new secret"] = self.node.post("/api/v1/tokens/renewed/renew").json["token"]
        self.restore(first)
        self.create("later")
        second = self.snapshot("second")

        for file, more in (second, {"later"}), (first, set()), (second, {"later"}):
            self.restore(file)
            self.assertEqual(self.valid(), {"kept", "new secret"} | more)

    def test_a_snapshot_of_another_cluster(self):
        self.create("same-name", "foreign")
        file = self.snapshot("foreign")
        self.node.clock.step(1)
        self.node.stop()
        shutil.rmtree(self.node.data_dir)
        self.node.start()

        self.node.post("/api/v1/tokens", {"name": "same-name", "role": "editor"})
        self.revoke("same-name")
        self.restore(file)
        self.assertEqual(self.valid(), {"same-name", "foreign"})

    def test_a_damaged_file_does_not_prevent_the_restore(self):
        self.create("kept", "revoked")
        file = self.snapshot("snapshot")
        self.revoke("revoked")
        (self.node.data_dir / "known-tokens").write_text("damaged")
        self.restore(file)
        self.assertEqual(self.valid(), {"kept"})
        self.assertIn("known-tokens is damaged", self.node.log())

    def test_the_second_try_of_a_restore(self):
        self.create("kept", "revoked")
        file = self.snapshot("snapshot")
        self.revoke("revoked")
        self.node.stop()

        obstacle = self.node.data_dir / f"before-restore-{int(self.node.clock.now())}"
        obstacle.symlink_to("missing")
        self.node.arguments = ["--restore-snapshot", str(file)]
        self.assertNotEqual(self.node.spawn().wait_exit(), 0)
        self.assertTrue((self.node.data_dir / "restore-has-begun").exists())

        obstacle.unlink()
        self.node.start()
        self.assertEqual(self.valid(), {"kept"})


if __name__ == "__main__":
    unittest.main()
