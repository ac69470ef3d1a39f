# ctest: tier=ci once
"""GET /debug and chronosctl debug bundle: what they tell of a node, and that no secret is in it."""
import hashlib
import os
import re
import subprocess
import tarfile
import unittest

from support.ctl import CTL, DONE, REFUSED, UNREACHABLE, USAGE
from support.harness import DEADLINE_S, Node, Receiver, TestCase, wait_for

SECRET = "Hk7Zq"  # a part of each secret of this test
TOKEN = f"chr_{SECRET}" + "4" * 59


class Debug(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.receiver = Receiver(lambda path, nth: (500, {}, f"{SECRET}answer".encode()))
        cls.node = Node(environment={"CHRONOS_TEST_PASSWORD": f"{SECRET}environment"})
        tokens = cls.node.work / "tokens"
        tokens.write_text(f"admin:{hashlib.sha256(TOKEN.encode()).hexdigest()}\n")
        tokens.chmod(0o600)
        cls.node.config = f"""
auth: {{tokens_file: {tokens}, anonymous: read}}
logging: {{level: debug}}
cluster: {{tags: {{disk: ssd}}}}
executors:
  http: {{proxy: "http://user:{SECRET}proxy@{cls.receiver.address}", no_proxy: 127.0.0.1, max_connections: 7}}
"""
        cls.node.headers = {"Authorization": f"Bearer {TOKEN}"}
        cls.node.start()

    @classmethod
    def tearDownClass(cls):
        cls.node.close()
        cls.receiver.server.shutdown()
        cls.receiver.server.server_close()

    def ctl(self, *words, code=DONE, server=None, token=TOKEN):
        environment = {"PATH": os.environ["PATH"], "CHRONOSCTL_SERVER": server or f"127.0.0.1:{self.node.port}", "CHRONOS_TOKEN": token}
        done = subprocess.run([str(CTL), *words], capture_output=True, text=True, env=environment, cwd=self.node.work, timeout=DEADLINE_S)
        self.assertEqual(done.returncode, code, done)
        return done.stdout, done.stderr

    def bundle(self, *words, **more):
        """Returns the files of a bundle by name, what was listed, and standard error."""
        path = self.node.work / "bundle.tar"
        out, err = self.ctl("debug", "bundle", "-f", str(path), *words, **more)
        self.assertEqual(path.stat().st_mode & 0o777, 0o600)
        with tarfile.open(path) as tar:
            files = {member.name: tar.extractfile(member).read().decode() for member in tar.getmembers()}
        path.unlink()
        return {name.partition("/")[2]: text for name, text in files.items()}, out, err

    def put_secrets(self):
        """Puts a secret into every place that users can write to, and lets runs with them fail."""
        url = f"http://{self.receiver.address}/{SECRET}path?key={SECRET}query"
        job = {"schedule": "@manually", "description": f"{SECRET}description"}
        notifier = {"webhook": {"url": url, "headers": {"X-Key": f"{SECRET}header"}, "body": f"{SECRET}body"}}
        answer = self.node.put("/api/v1/notifiers/ops", notifier)
        self.assertEqual(answer.status, 201, answer)
        self.node.create(name="web", notify=["ops"], webhook={**notifier["webhook"], "auth": {"type": "bearer", "token": f"{SECRET}auth"}}, **job)
        with Receiver() as closed:
            pass  # nobody listens at its address any more
        self.node.create(name="refused", webhook={"url": f"{closed.url}/{SECRET}"}, **job)
        self.node.create(name="shell", notify=["ops"], command={"command": f"echo {SECRET}output; echo {SECRET}error >&2; exit 3", "env":
                         {"PASSWORD": f"{SECRET}variable"}}, tags={"team": f"{SECRET}tag"}, **job)
        self.node.create(name="nowhere", command={"command": f"{SECRET}command", "cwd": f"/{SECRET}folder"}, **job)
        for name in ("web", "shell", "nowhere", "refused"):
            self.assertNotEqual(self.node.ended(self.node.trigger(name)["id"])["status"], "success")
        self.node.post("/api/v1/jobs/shell/trigger", {"config": {"command": f"exit 1 # {SECRET}override"}}, headers={"Idempotency-Key": f"{SECRET}key"})
        self.node.post("/api/v1/pauses", {"jobs": ["web"], "reason": f"{SECRET}reason"})
        self.node.get(f"/{SECRET}path?token={SECRET}")
        self.node.post(f"/ping/{SECRET}ping")
        self.node.request("GET", "/api/v1/jobs", headers={"Authorization": f"Bearer {SECRET}wrong"})
        self.node.post("/api/v1/jobs", {"name": f"{SECRET}name", "schedule": f"{SECRET}schedule"})
        self.node.put("/api/v1/calendars/days", {"days": ["12-25"], "description": f"{SECRET}calendar"})

    def test_no_secret(self):
        self.put_secrets()
        wait_for(lambda: len(self.receiver.received) >= 2, "the notification")
        answer = self.node.get("/api/v1/debug")
        self.assertEqual(answer.status, 200)
        self.assertNotIn(SECRET, answer.body.decode())
        files, out, err = self.bundle()
        for name, text in {**files, "standard output": out, "standard error": err}.items():
            self.assertNotIn(SECRET, text, name)

    def test_the_answer(self):
        answer = self.node.get("/api/v1/debug").json
        configuration = answer["configuration"]
        self.assertEqual((answer["node_id"], configuration["cluster.node_id"]), ("node-1", "node-1"))
        self.assertEqual((configuration["server.http.read_timeout"], configuration["cluster.tags"], configuration["logging.level"]),
                         ("30s", ["disk=ssd"], "debug"))
        self.assertEqual(configuration["executors.*"]["http"]["proxy"], "(not shown)")
        self.assertIn("chronos_build_info", answer["metrics"])
        self.assertTrue(any("listening" in line for line in answer["log"]), answer["log"])

    def test_only_for_administrators(self):
        """`anonymous: read` does not open it."""
        self.node.headers, headers = {}, self.node.headers
        try:
            self.assertEqual(self.node.get("/api/v1/cluster/status").status, 200)
            self.problem(self.node.get("/api/v1/debug"), 401, "UNAUTHENTICATED")
        finally:
            self.node.headers = headers

    def test_the_bundle(self):
        files, out, err = self.bundle()
        self.assertEqual(sorted(files), [f"node-1/{name}" for name in
                                         ("configuration.yaml", "log.txt", "metrics.txt", "nodes.json", "status.json", "version.json")])
        for name, text in files.items():
            self.assertRegex(out, rf"chronos-debug/{re.escape(name)} +{len(text.encode())}\n")
        self.assertIn("cluster.node_id: node-1\n", files["node-1/configuration.yaml"])
        self.assertIn("read it before you send it", err)
        self.ctl("debug", "bundle", "--dry-run")
        self.assertEqual(list(self.node.work.glob("chronos-debug-*")), [])
        self.ctl("debug", "bundle")
        [path] = self.node.work.glob("chronos-debug-*.tar")
        path.unlink()

    def test_nodes_that_are_down(self):
        with Receiver() as closed:
            pass  # nobody listens at its address any more
        server = f"{closed.address},127.0.0.1:{self.node.port},localhost:{self.node.port}"
        path = self.node.work / "some.tar"
        out, err = self.ctl("debug", "bundle", "-f", str(path), server=server, code=UNREACHABLE)
        self.assertIn(f"cannot reach http://{closed.address}", err)
        self.assertEqual(out.count("log.txt"), 1)
        with tarfile.open(path) as tar:
            self.assertEqual(len(tar.getnames()), 6)
        self.ctl("debug", "bundle", server=closed.address, code=UNREACHABLE)
        self.ctl("debug", "bundle", token="chr_" + "9" * 64, code=REFUSED)
        self.ctl("debug", "bundle", "-o", "json", code=USAGE)
        self.assertEqual(list(self.node.work.glob("chronos-debug-*")), [])


if __name__ == "__main__":
    unittest.main()
