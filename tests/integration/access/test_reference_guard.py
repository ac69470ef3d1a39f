# ctest: tier=ci once
"""${file:...}, ${env:...} and the files in options of a job never reach what belongs to the node, and obey secrets.references."""
import os
import tempfile
import unittest
from pathlib import Path
from urllib.parse import urlsplit

from support.harness import Node, Receiver, TestCase, wait_for
from support.cases.message_parts import messages

OWN, UNLISTED = "belongs to the node itself", "secrets.references"


class References(TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="chronos-test-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        (self.folder / "secrets").mkdir()
        for name, text in (("secrets/hook", "hook"), ("secrets.key", "ab" * 32), ("secrets-2", "other"), ("of-node", "/")):
            (self.folder / name).write_text(text)

    def start(self, references="[]"):
        self.node = Node(f"""
secrets: {{key_file: {self.folder}/secrets.key, references: {references}}}
executors:
  shell: {{defaults: {{cwd: "${{file:{self.folder}/of-node}}${{env:OF_NODE}}"}}}}
""", environment={"APP_TOKEN": "app", "APP": "exact", "OTHER": "other", "OF_NODE": "tmp", "CHRONOS_TOKEN": "x"})
        self.addCleanup(self.node.close)
        self.node.start()

    def read(self, reference):
        """What a job prints, or its error."""
        config = {"command": "cat", "stdin": "${%s}" % reference}
        job = self.node.create(name=f"job-{len(self.node.get('/api/v1/jobs').json['jobs'])}", schedule="@manually", executor="shell",
                               config=config)
        run = self.node.ended(self.node.trigger(job["name"])["id"])
        tried = self.node.post("/api/v1/executors/shell/test", {"config": config})
        self.assertEqual(tried.json.get("output") or "", run["output"] or "", tried)
        return run["output"] if run["status"] == "success" else run["error"]

    def use(self, **tls):
        """The error of a webhook with these files."""
        with Receiver() as receiver:
            return self.node.post("/api/v1/executors/http/test", {"config": {"url": receiver.url, "tls": tls}}).json.get("error") or ""

    def test_an_unlisted_reference_gets_a_warning(self):
        self.start(f'[{self.folder}/secrets, "APP_*"]')
        for i, (reference, count) in enumerate((("env:OTHER", 1), (f"file:{self.folder}/secrets-2", 1), ("env:APP_TOKEN", 0),
                                                (f"file:{self.folder}/secrets/hook", 0))):
            job = self.node.create(name=f"job-{i}", schedule="@manually", command="cat", stdin="${%s}" % reference)
            self.assertEqual(str(job.get("warnings")).count(UNLISTED), count, job)

    def test_the_nodes_own_by_any_path(self):
        self.start()
        key, secrets = self.folder / "secrets.key", self.folder / "secrets"
        (secrets / "soft").symlink_to(key)
        (secrets / "data").symlink_to(self.node.data_dir)
        os.link(key, secrets / "hard")
        for path in (key, secrets / "soft", secrets / "hard", secrets / "../secrets.key", secrets / "data/chronos-data",
                     self.node.work / "chronos.yaml", f"/proc/self/root{key}", "/proc/self/cmdline", self.folder / "of-node"):
            self.assertIn(OWN, self.read(f"file:{path}"), path)
        other = f"{self.folder}/secrets-2"
        for option in ("ca_file", "client_cert", "client_key"):
            self.assertIn(f"tls.{option}: it {OWN}", self.use(**{"client_cert": other, option: f"{secrets}/soft"}))
        self.assertEqual(self.use(ca_file=other, client_cert=other, client_key=other), "")
        with Receiver() as receiver:
            mail = {"host": "127.0.0.1", "port": urlsplit(receiver.url).port, "from": "a@example.com", "to": ["b@example.com"], "ca_file": f"{secrets}/soft"}
            self.assertEqual(self.node.put("/api/v1/notifiers/mail", {"executor": "smtp", "config": mail}).status, 201)
            self.assertEqual(self.node.post("/api/v1/notifiers/mail/test").status, 202)
            wait_for(lambda: f"ca_file: it {OWN}" in str(messages(self.node, "mail")), "the refusal")
        for name in ("CHRONOS_TOKEN", "CHRONOS_STORAGE_BACKEND", "OF_NODE"):
            self.assertIn(OWN, self.read(f"env:{name}"), name)
        self.assertEqual([self.read(f"file:{self.folder}/secrets-2"), self.read("env:OTHER")], ["other", "other"])

    def test_only_what_is_listed(self):
        secrets = self.folder / "secrets"
        self.start(f"[{secrets}, APP, 'APP_*', 'CHRONOS_*']")
        (secrets / "inside").symlink_to("hook")
        (secrets / "outside").symlink_to(self.folder / "secrets-2")
        self.assertEqual([self.read(r) for r in (f"file:{secrets}/hook", f"file:{secrets}/inside", "env:APP", "env:APP_TOKEN")],
                         ["hook", "hook", "exact", "app"])
        for reference in (f"file:{secrets}-2", f"file:{secrets}/outside", f"file:{secrets}/../secrets-2", "file:/no/such/file",
                          "env:OTHER", "env:APPLE"):
            self.assertIn(UNLISTED, self.read(reference), reference)
        (self.folder / "secrets-link").symlink_to(secrets / "hook")
        for path in (f"{secrets}-2", f"{secrets}/outside", f"{secrets}-link"):
            self.assertIn(UNLISTED, self.use(client_cert=path), path)
        self.assertEqual(self.use(ca_file=f"{secrets}-2", client_cert=f"{secrets}/inside"), "")
        self.assertIn("No such file", self.read(f"file:{secrets}/missing"))
        self.assertIn(OWN, self.read("env:CHRONOS_TOKEN"))

    def test_a_wrong_entry_is_named(self):
        for wrong in ("secrets/hook", "'A*B'", "''"):
            node = Node(f"secrets: {{references: [{wrong}]}}")
            self.addCleanup(node.close)
            self.assertEqual(node.spawn().wait_exit(), 78)
            self.assertIn("secrets.references.0", node.log())


if __name__ == "__main__":
    unittest.main()
