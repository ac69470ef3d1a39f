# ctest: tier=long part=gitea peers
"""The sync job of docs/guides/files.md, with Gitea from conda-forge. `tests/run.sh long gitea` runs it."""
import base64
import contextlib
import hashlib
import json
import os
import pwd
import shutil
import sqlite3
import subprocess
import tempfile
import unittest
import urllib.request
from pathlib import Path

from support.harness import BUILD, DEADLINE_S, Node, Receiver, TestCase, wait_for
from support.members import free_port
from support.cases.hooks import MIB, follow_guide, key_file

VERSION = "1.25.5"
PLACE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / f"chronos-tests/gitea-{VERSION}"
TOKEN, PASSWORD = f"chr_{1:064x}", "only-for-this-test"
SETTINGS = """WORK_PATH = {folder}
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
ROOT_URL = http://127.0.0.1:{port}/
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
PATH = {folder}/gitea.db
[security]
INSTALL_LOCK = true
[webhook]
ALLOWED_HOST_LIST = loopback
[cron.update_checker]
ENABLED = false
"""


class Gitea(contextlib.ExitStack):
    """Gitea does not run as root, and another user cannot reach root's cache, so the program is copied."""

    def __enter__(self):
        self.folder, port = Path(self.enter_context(tempfile.TemporaryDirectory())), free_port("127.0.0.1")
        self.address = f"127.0.0.1:{port}"
        user = pwd.getpwnam("nobody") if os.getuid() == 0 else pwd.getpwuid(os.getuid())
        shutil.copy(PLACE / "bin/gitea", self.folder)
        (self.folder / "app.ini").write_text(SETTINGS.format(folder=self.folder, port=port))
        for path in (self.folder, self.folder / "app.ini"):
            os.chown(path, user.pw_uid, user.pw_gid)
        program = [self.folder / "gitea", "--config", self.folder / "app.ini"]
        options = {"user": user.pw_uid, "group": user.pw_gid, "cwd": self.folder, "stdout": subprocess.DEVNULL,
                   "env": {"PATH": "/usr/bin:/bin", "HOME": str(self.folder), "USER": user.pw_name}}
        subprocess.run([*program, "migrate"], check=True, **options)
        subprocess.run([*program, "admin", "user", "create", "--username", "ops", "--password", PASSWORD, "--email", "ops@example.com",
                        "--must-change-password=false"], check=True, **options)
        self.callback(self.enter_context(subprocess.Popen([*program, "web"], **options)).kill)
        return self

    def answers(self):
        with contextlib.suppress(OSError):
            return self.api("version")

    def api(self, path, body=None, method=None):
        headers = {"Authorization": "Basic " + base64.b64encode(f"ops:{PASSWORD}".encode()).decode(), "Content-Type": "application/json"}
        request = urllib.request.Request(f"http://{self.address}/api/v1/{path}", body and json.dumps(body).encode(), headers, method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=DEADLINE_S) as answer:
            return json.load(answer)

    def add_hook(self, url, secret, content_type="json"):
        config = {"url": url, "secret": secret, "content_type": content_type}
        return self.api("repos/ops/chronos/hooks", {"type": "gitea", "active": True, "events": ["push"], "config": config})["id"]

    def statuses(self, hook, count):
        """Of the answers to its deliveries, once it has so many. The API does not show them."""
        def read():
            with contextlib.closing(sqlite3.connect(f"file:{self.folder}/gitea.db?mode=ro", uri=True, timeout=DEADLINE_S)) as database:
                rows = database.execute("select response_content from hook_task where hook_id = ? and response_content != '' order by id", [hook]).fetchall()
            return len(rows) >= count and [json.loads(text)["status"] for text, in rows]
        return wait_for(read, f"{count} deliveries")


@unittest.skipUnless(PLACE.exists() or shutil.which("micromamba"), "micromamba is not installed; it gets Gitea from conda-forge")
class Guide(TestCase):
    def git(self, *words, input=None):
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.folder), "GIT_CONFIG_NOSYSTEM": "1"}
        return subprocess.run(["git", "-c", "user.name=ops", "-c", "user.email=ops@example.com", *words], cwd=self.folder / "clone", env=environment,
                              input=input, stdout=subprocess.PIPE, text=True, check=True, timeout=DEADLINE_S).stdout.strip()

    def push(self, name, schedule, message="jobs", branch="main"):
        (self.folder / "clone/jobs/job.yaml").write_text(f"name: {name}\nschedule: '{schedule}'\ncommand: 'true'\n")
        self.git("add", ".")
        self.git("commit", "-qF", "-", input=message)
        self.git("push", "-q", f"http://ops:{PASSWORD}@{self.gitea.address}/ops/chronos.git", f"HEAD:refs/heads/{branch}")

    def problems(self):
        return [one["kind"] for one in self.node.get("/api/v1/problems").json["problems"]]

    def sync(self, count):
        """The status of the newest run, which is the `count`th."""
        runs = wait_for(lambda: len(runs := self.node.executions("git-sync")) >= count and runs, f"{count} runs")
        self.assertEqual(len(runs), count)
        return self.node.ended(runs[0]["id"])["status"]

    def test_a_push_applies_the_jobs(self):
        if not PLACE.exists():
            subprocess.run(["micromamba", "create", "-qy", "-p", PLACE, "--override-channels", "-c", "conda-forge", f"gitea={VERSION}"], check=True)
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "tokens").write_text(f"root:{hashlib.sha256(TOKEN.encode()).hexdigest()}\n")
        (self.folder / "tokens").chmod(0o600)
        node = self.node = Node(key_file(self.folder) + f"auth: {{tokens_file: {self.folder}/tokens}}\n")
        node.headers["Authorization"] = f"Bearer {TOKEN}"
        self.enterContext(node)
        gitea = self.gitea = self.enterContext(Gitea())
        wait_for(gitea.answers, "Gitea")
        gitea.api("user/repos", {"name": "chronos", "default_branch": "main"})
        url, secret = follow_guide("files", "Apply jobs on each push", node, self.folder, token=TOKEN, replaced=(
            ("https://git.example.com", f"http://{gitea.address}"), ("https://chronos.example.com", f"http://{node.address()}"),
            ('schedule: "@hourly"\n', ""), ("max_attempts: 5, initial_interval: 30s", "max_attempts: 1"), ("env:\n", f"env:\n  PATH: {BUILD / 'bin'}:/usr/bin:/bin\n")))
        copies = self.enterContext(Receiver())
        hook, wrong = (gitea.add_hook(f"http://{node.address()}{url}", one) for one in (secret, "wrong"))
        gitea.add_hook(copies.url, secret, "form")
        (self.folder / "clone/jobs").mkdir(parents=True)
        self.git("init", "-qb", "main")

        self.push("report", "0 3 * * *")
        self.assertEqual(self.sync(1), "success")
        self.assertEqual(node.get("/api/v1/jobs/report").json["managed_by"]["revision"], self.git("rev-parse", "--short", "HEAD"))
        self.assertEqual(gitea.statuses(wrong, 1), [401])
        gitea.api(f"repos/ops/chronos/hooks/{wrong}", {"active": False}, "PATCH")  # a bad signature is a problem until a valid event follows

        # Gitea's own "replay" has a new delivery id, so the test repeats a recorded delivery.
        _, _, headers, body = wait_for(lambda: copies.received, "the copy of the delivery")[0]
        self.assertEqual([(answer.status, "Idempotency-Replayed" in answer.headers) for answer in (node.post(url, body, headers=headers) for _ in range(3))],
                         [(202, False), (202, True), (202, True)])
        self.assertEqual(self.sync(2), "success")

        self.push("report", "0 25 * * *")
        self.assertEqual(self.sync(3), "failed")
        self.push("sales", "0 4 * * *")
        self.assertEqual(self.sync(4), "success")
        self.assertEqual(sorted(job["name"] for job in node.get("/api/v1/jobs").json["jobs"]), ["git-sync", "sales"])
        wait_for(lambda: "hook" not in self.problems(), "the end of the problem of the signature")
        self.assertEqual(self.problems(), [])

        self.push("sales", "0 5 * * *", branch="draft")
        gitea.statuses(hook, 4)
        self.push("sales", "0 6 * * *", message="large\n\n" + "a line of the message\n" * (MIB // 40))
        self.assertEqual(gitea.statuses(hook, 5), [202, 202, 202, 200, 413])
        self.assertEqual(wait_for(self.problems, "the problem of the refused event"), ["hook"])
        self.assertEqual(self.sync(4), "success")


if __name__ == "__main__":
    unittest.main()
