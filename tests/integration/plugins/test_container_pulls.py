# ctest: tier=ci once
"""Pulls of images, logins and versions of the API, with a stand-in for Docker 29. tests/docker has the real programs."""
import base64
import http.server
import json
import os
import re
import socketserver
import tempfile
import threading
import time
import unittest
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

from support.harness import Node, TestCase, wait_for

PASSWORD = "a:b ???>>>~~~"
PAIR = base64.b64encode(f"puller:{PASSWORD}".encode()).decode()


class Engine(http.server.BaseHTTPRequestHandler):
    """The server has `versions` (oldest, newest), `containers` and `pull`, which answers a pull. It notes `requests`, `pulls` and `created`."""

    def answer(self, status, *lines):
        self.send_response(status)
        self.send_header("Api-Version", f"1.{self.server.versions[1]}")
        if self.server.is_podman:
            self.send_header("Libpod-API-Version", "4.3.1")
        self.end_headers()
        self.wfile.write("".join(json.dumps(line) + "\r\n" for line in lines).encode())

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append(f"{self.command} {self.path}")
        if self.path == "/_ping":
            return self.answer(200)
        _, version, path = urlsplit(self.path).path.split("/", 2)
        if not self.server.versions[0] <= int(version[3:]) <= self.server.versions[1]:
            return self.answer(400, {"message": f"client version {version[1:]} is not supported"})
        if path == "info":
            return self.answer(200, {"DockerRootDir": self.server.root})
        if path == "containers/create":
            self.server.created.append(json.loads(body)["HostConfig"])
        if path == "images/create":
            login = self.headers["X-Registry-Auth"]
            self.server.pulls.append((parse_qs(urlsplit(self.path).query)["fromImage"][0], login and json.loads(base64.b64decode(
                login.translate(str.maketrans("-_+/", "+/!!")), validate=True))))
            return self.answer(*self.server.pull(login))
        if path.endswith("/attach"):  # stays open until the container starts
            self.answer(200)
            self.server.started.acquire(timeout=60)
            return self.wfile.write(self.server.frames or b"")
        if path.endswith("/start"):
            self.server.started.release()
        if self.server.frames is not None:
            return self.answer(201 if path == "containers/create" else 200, {"Id": "ab", "StatusCode": 0})
        if self.server.killed is not None:  # one answer serves create, wait and inspect
            return self.answer(201 if path == "containers/create" else 200, {"Id": "ab", "StatusCode": 137, "State": {"OOMKilled": self.server.killed}})
        return self.answer(200, self.server.containers) if path == "containers/json" else self.answer(404, {"message": "network lan not found"})

    do_POST = do_DELETE = do_GET

    def log_message(self, *ignored):
        pass


class PullsTest(TestCase):
    PULLED = "the container cannot be created: network lan not found"

    @classmethod
    def setUpClass(cls):
        cls.home = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="chronos-engine-")))
        cls.engine = cls.enterClassContext(socketserver.ThreadingUnixStreamServer(f"{cls.home}/engine.sock", Engine))
        cls.reset()
        threading.Thread(target=cls.engine.serve_forever, daemon=True).start()
        cls.addClassCleanup(cls.engine.shutdown)
        cls.node = cls.enterClassContext(cls.new_node())
        cls.count = 0

    @classmethod
    def new_node(cls, options=""):
        return Node(f"executors: {{container: {{socket: {cls.home}/engine.sock{options}}}}}\n",
                    environment={"HOME": str(cls.home), "PATH": f"{cls.home}:{os.environ['PATH']}"})

    @classmethod
    def reset(cls):
        vars(cls.engine).update(versions=(44, 52), is_podman=False, containers=[], pull=lambda login: (200, {"status": "done"}), requests=[], pulls=[],
                                root=str(cls.home), created=[], killed=None, frames=None, started=threading.Semaphore(0))

    def setUp(self):
        self.reset()

    def write(self, name, content):
        path = self.home / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(content if isinstance(content, str) else json.dumps(content))
        path.chmod(0o700)
        self.addCleanup(path.unlink, missing_ok=True)

    def start(self, image, node, **config):
        type(self).count += 1
        node.create(name=f"job-{self.count}", schedule="@manually", container=image, retry_policy={"max_attempts": 1}, **config)
        return node.trigger(f"job-{self.count}")["id"]

    def pull(self, image="registry.test/app:1", node=None, **config):
        node = node or self.node
        return node.ended(self.start(image, node, **config))

    def login_for(self, image, node=None):
        self.assertEqual(self.pull(image, node)["error"], self.PULLED)
        return self.engine.pulls[-1][1]

    def test_a_missing_directory_fails_before_the_engine_creates_it(self):
        self.engine.frames, volumes = b"", [f"{self.home}:/here", f"{self.home}/a:/a", f"{self.home}/b:/b"]
        for self.engine.is_podman in False, True:
            self.engine.created.clear()
            run = self.pull(volumes=volumes)
            self.assertEqual((run["status"], self.engine.created), ("failed", []))
            advised = re.fullmatch(f"no such directory: {self.home}/a;.* add (.*) to accepted_warnings", run["error"])[1]
            for accepted in advised, "executor":
                self.assertEqual(self.pull(volumes=volumes, accepted_warnings=[accepted])["status"], "success")
                self.assertEqual(self.engine.created[-1]["Binds"], volumes)

    def test_docker_looks_for_the_directories_that_the_node_cannot_see(self):
        self.engine.frames, self.engine.root = b"", f"{self.home}/elsewhere"
        volumes = [f"{self.home}/a:/a", f"{self.home}/b:/b:ro", f"{self.home}/c:/c:ro,z"]
        self.assertEqual(self.pull(volumes=volumes)["status"], "success")
        self.assertEqual((self.engine.created[0]["Binds"], self.engine.created[0]["Mounts"]), (volumes[2:], [
            {"Type": "bind", "Source": f"{self.home}/{name}", "Target": f"/{name}", "ReadOnly": name == "b"} for name in "ab"]))

    def test_without_an_engine(self):
        node = self.enterContext(Node("executors: {container: {socket: /nowhere/engine.sock}}\n"))
        node.create(name="report", schedule="@manually", container="alpine:3", retry_policy={"max_attempts": 1})
        self.assertEqual(node.ended(node.trigger("report")["id"])["error"],
                         "no answer of /nowhere/engine.sock: No such file or directory; does the engine run, and may the node write to its socket?")

    def test_versions_of_the_api(self):
        for versions, used in (((44, 52), 52), ((12, 39), 39), ((44, 60), 52)):
            self.engine.versions = versions
            self.assertEqual(self.pull()["error"], self.PULLED)
            self.assertEqual(self.engine.requests[-1], f"POST /v1.{used}/containers/create")

    def test_a_long_pull(self):
        steps = [{"status": "Downloading", "progress": "=" * 4000}] * 5000
        self.engine.pull = lambda login: (200, *steps)
        self.assertEqual(self.pull()["error"], self.PULLED)

    def test_the_whole_reason(self):
        reason = 'Get "https://registry.test/v2/": connection refused'
        for answer in ((200, {"status": "x"}, {"error": reason}), (200, {"errorDetail": {"message": reason}}), (500, {"message": reason})):
            self.engine.pull = lambda login: answer
            self.assertEqual(self.pull()["error"], f"cannot pull registry.test/app:1: {reason}")
        self.engine.pull = lambda login: (200, {"error": "copying: " * 100 + reason})
        self.assertEqual(self.pull()["output"], "getting the image\n" + "copying: " * 100 + reason + "\n")

    def test_a_login_goes_only_to_its_registry(self):
        self.write(".docker/config.json", {"auths": {"registry.test": {"auth": PAIR}, "https://index.docker.io/v1/": {"username": "me", "password": "x"}}})
        self.assertEqual(self.login_for("registry.test/app"), {"username": "puller", "password": PASSWORD, "serveraddress": "registry.test"})
        self.assertIsNone(self.login_for("registry.test.example/app"))
        self.assertEqual(self.login_for("me/app")["username"], "me")
        self.assertEqual(self.engine.pulls[-1][0], "docker.io/me/app")
        self.engine.is_podman = True
        self.assertIsNone(self.login_for("me/app"))
        self.assertEqual(self.engine.pulls[-1][0], "me/app")
        self.assertEqual(self.login_for("docker.io/me/app")["username"], "me")
        self.write(".config/containers/auth.json", {"auths": {"registry.test/team": {"identitytoken": "token"}}})
        self.assertEqual(self.login_for("registry.test/team/app")["identitytoken"], "token")
        self.assertEqual(self.login_for("registry.test/app")["username"], "puller")

    def test_a_missing_login(self):
        self.engine.pull = lambda login: (500, {"message": "unauthorized"})
        self.assertEqual(self.pull()["error"], "cannot pull registry.test/app:1 (the node has no login for registry.test): unauthorized")

    def test_a_kill_names_the_limit_of_memory(self):
        self.engine.killed = True
        self.assertEqual(self.pull(memory="64MiB")["error"], "the container needed more than its memory of 64MiB")
        self.engine.killed = False
        self.assertEqual(self.pull(memory="64MiB")["error"], "exit code 137 (killed); the container may have needed more than its memory of 64MiB")
        self.assertEqual(self.pull()["error"], "exit code 137")

    def test_output_that_breaks_off_proves_no_absence(self):
        frame = b"\1\0\0\0\0\0\0\5fine\n"
        for self.engine.frames, result in ((frame, ("success", None)), (frame + frame[:3], ("failed", True)), (frame[:-2], ("failed", True))):
            run = self.pull(expect={"output_lacks": "ERROR"})
            self.assertEqual((run["status"], run.get("output_lost")), result, run)
        run = self.pull()
        self.assertEqual((run["status"], run["output"]), ("success", "fin\n[chronos: log lost: the engine broke off the output]\n"))

    def test_fields_of_other_tools(self):
        job = {"name": "compose", "schedule": "@manually", "container": "app", "network": "none"}
        said = self.node.post("/api/v1/jobs", {**job, "command": "true"}).body.decode()
        self.assertIn(r'the list \"args\"', said)
        self.assertNotIn("unknown field", said)
        self.assertIn(r'did you mean \"environment\"', self.node.post("/api/v1/jobs", {**job, "env": {"A": "b"}}).body.decode())

    def test_a_login_is_masked(self):
        self.write(".docker/config.json", {"auths": {"registry.test": {"auth": PAIR}}})
        self.engine.pull = lambda login: (500, {"message": f"refused {PASSWORD}, Basic {PAIR}, {login}; " * 20})
        run = self.pull()
        self.assertTrue(run["error"].startswith("cannot pull registry.test/app:1 with the node's login: refused ********, Basic ********, ********; "), run)
        self.assertEqual(run["output"], "getting the image\n" + "refused ********, Basic ********, ********; " * 20 + "\n")
        self.assertNotIn(PAIR, self.node.log())

    def test_credential_helpers(self):
        self.write("docker-credential-good", f"""#!/bin/sh
[ "$1 $(cat)" = "get registry.test" ] || {{ echo credentials not found in native keychain; exit 1; }}
echo '{json.dumps({"Username": "puller", "Secret": PASSWORD})}'""")
        self.write("docker-credential-failing", f"#!/bin/sh\necho '{PASSWORD}'; exit 3")
        self.write("docker-credential-wrong", f"#!/bin/sh\necho '{PASSWORD}'")
        self.write(".docker/config.json", {"auths": {"registry.test": {}}, "credsStore": "good",
                                           "credHelpers": {f"{name}.test": name for name in ("absent", "failing", "wrong")}})
        self.assertEqual(self.login_for("registry.test/app")["password"], PASSWORD)
        self.assertIsNone(self.login_for("absent.test/public"))
        self.engine.pull = lambda login: (500, {"message": "denied"})
        self.assertEqual(self.pull("other.test/app")["error"], "cannot pull other.test/app: denied")
        for name, why in (("absent", "it is not in the node's PATH"), ("failing", "exit code 3"), ("wrong", "its answer is not a login")):
            self.assertEqual(self.pull(f"{name}.test/app")["error"],
                             f"cannot pull {name}.test/app (docker-credential-{name} cannot be used; see the node's log): denied")
            wait_for(lambda: f"{self.home}/.docker/config.json: docker-credential-{name} cannot be used: {why}" in self.node.log(), "the reason")

    def test_cancel_ends_a_helper(self):
        self.write("docker-credential-slow", f"#!/bin/sh\necho $$ >{self.home}/pid.new; mv {self.home}/pid.new {self.home}/pid; exec sleep 1000")
        self.write(".docker/config.json", {"credsStore": "slow"})
        run = self.start("registry.test/app", self.node)
        wait_for((self.home / "pid").exists, "the helper")
        self.node.post(f"/api/v1/executions/{run}/cancel")
        self.assertEqual(self.node.ended(run)["status"], "cancelled")
        self.assertRaises(ProcessLookupError, os.kill, int((self.home / "pid").read_text()), 0)
        self.assertEqual(self.engine.pulls, [])

    def test_auth_file_belongs_to_the_node(self):
        path = self.home / "logins.json"
        node = self.enterContext(self.new_node(f", auth_file: {path}"))
        self.write("logins.json", {"auths": {"registry.test": {"auth": PAIR}}})
        self.assertEqual(self.login_for("registry.test/app", node)["password"], PASSWORD)
        self.assertIn("belongs to the node itself", self.pull(node=node, environment={"LOGINS": f"${{file:{path}}}"})["error"])
        self.problem(node.post("/api/v1/jobs", {"name": "own", "schedule": "@manually", "executor": "container",
                                                "config": {"image": "app", "auth_file": str(path)}}), 422, "INVALID", "auth_file")
        self.engine.pull = lambda login: (500, {"message": "denied"})
        self.write("logins.json", f"password {PASSWORD}")
        self.assertEqual(self.pull(node=node)["error"], "cannot pull registry.test/app:1 (the node's login cannot be used; see the node's log): denied")
        wait_for(lambda: f"{path}: it is not valid; log in again" in node.log(), "the reason")

    def test_only_certain_leftovers_are_removed(self):
        boot = Path("/proc/sys/kernel/random/boot_id").read_text().strip()
        started = Path("/proc/self/stat").read_text().rpartition(")")[2].split()[19]
        self.engine.containers = [{"Id": name, "State": state, "Created": created, "Labels": {"chronos.owner": owner}} for name, state, created, owner in (
            ("of-0.2", "running", time.time(), f"4194305-{2**60}"), ("runs-in-0.2", "running", time.time(), f"4194305-{started}"),
            ("other-namespace", "exited", time.time(), f"boot:{boot}/1/1/4194305-1"),
            ("other-kernel", "running", 1, "boot:other/1/1/1-1"), ("starts-on-other-kernel", "created", time.time(), "boot:other/1/1/1-1"),
            ("before-the-boot", "exited", 1, "boot:other/1/1/1-1"))]
        with self.new_node() as node:
            node.stop()
            warned = re.findall(r"container (\S+) of Chronos 0.2 may be left", node.log())
        sees_all = os.stat("/proc/self/ns/pid").st_ino == 0xEFFFFFFC
        self.assertEqual(warned, ["of-0.2"] * (not sees_all) + ["runs-in-0.2"])
        self.assertEqual([request for request in self.engine.requests if not request.startswith("GET")],
                         [request for name in ["of-0.2"] * sees_all + ["before-the-boot"]
                          for request in (f"POST /v1.52/containers/{name}/kill", f"DELETE /v1.52/containers/{name}?force=1&v=1")])


if __name__ == "__main__":
    unittest.main()
