# ctest: tier=ci once
"""Stops, variables, replicas and an engine over TCP, with a stand-in that runs commands on this machine. tests/docker has the real Docker and HAProxy."""
import http.server
import json
import re
import struct
import subprocess
import threading
import unittest
from urllib.parse import urlsplit

from support.harness import Node, Receiver, TestCase, wait_for

REPLICA = {"com.docker.compose.project": "shop", "com.docker.compose.service": "db", "com.docker.compose.oneoff": "False"}
CONTAINERS = {"c0": ("copy", {**REPLICA, "com.docker.compose.container-number": "0"}), "d1": ("plain", {**REPLICA, "com.docker.compose.container-number": "1"})}
IMAGES = {"copy": CONTAINERS["c0"][1], "plain": None}
VARIABLES = {"PATH": "/usr/bin:/bin", "spring.profiles.active": "prod", "my-var": "a b", "IFS": "x", "app.mode": "old"}


class Engine(http.server.BaseHTTPRequestHandler):
    """A new container exits with 0 once `ended` is set. The server has its `events`, and notes `created` and `execs`."""

    def answer(self, status, *lines):
        self.send_response(status)
        self.end_headers()
        self.wfile.write("".join(json.dumps(line) + "\n" for line in lines).encode())

    def do_GET(self):
        engine = self.server
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        kind, name, action = (re.sub(r"^/(v[\d.]+/)?", "", urlsplit(self.path).path).split("/") + ["", ""])[:3]
        if kind == "events":
            return self.answer(engine.events_status, *engine.events)
        if kind == "images":
            return self.answer(200, {"Config": {"Labels": IMAGES[name]}}) if name in IMAGES else self.answer(500, {"message": "no registry"})
        if kind == "exec":
            return self.execute(engine.execs[int(name)], action)
        if name == "json":
            return self.answer(200, [{"Id": key, "ImageID": image, "Labels": labels, "State": "running"} for key, (image, labels) in CONTAINERS.items()])
        if name == "create":
            engine.created.append(body)
            engine.waits.clear()
            return self.answer(201, {"Id": "ab"}) if body["Image"] == "app" else self.answer(404, {"message": "no such image"})
        if action == "exec":
            engine.execs.append({**body, "container": name})
            return self.answer(201, {"Id": str(len(engine.execs) - 1)})
        if action == "stop":
            engine.ended.set()
        if action == "wait":
            engine.waits.set()
            engine.ended.wait()
        if action == "attach":
            self.answer(200)
            return engine.waits.wait()
        variables = [f"{key}={value}" for key, value in VARIABLES.items()]
        return self.answer(200, {"StatusCode": 0, "Id": name, "Name": name, "State": {"Status": "running"}, "Config": {"Env": variables}})

    def execute(self, command, action):
        """As behind a proxy, the command's input stays open and empty."""
        if action == "json":
            return self.answer(200, {"Running": "code" not in command, "ExitCode": command.get("code")})
        self.answer(200)
        environment = VARIABLES | dict(pair.split("=", 1) for pair in command["Env"])
        with subprocess.Popen(command["Cmd"], env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, start_new_session=True) as process:
            errors = threading.Thread(target=self.pump, args=(2, process.stderr))
            errors.start()
            self.pump(1, process.stdout)
            errors.join()
            command["code"] = abs(process.wait())
        return None

    def pump(self, stream, pipe):
        while data := pipe.read1():
            self.server.beats += data.count(0) * (stream == 2)
            self.wfile.write(struct.pack(">BxxxI", stream, len(data)) + data)

    do_POST = do_DELETE = do_GET

    def log_message(self, *ignored):
        pass


def kill(signal):
    return {"Action": "kill", "Actor": {"Attributes": {"signal": signal}}}


class Results(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.engine = cls.enterClassContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Engine))
        threading.Thread(target=cls.engine.serve_forever, daemon=True).start()
        cls.addClassCleanup(cls.engine.shutdown)
        cls.node = cls.enterClassContext(Node(f"executors: {{container: {{socket: 'tcp://localhost:{cls.engine.server_port}'}}}}\nscheduler: {{grace: 1m}}\n"))
        cls.count = 0

    def setUp(self):
        vars(self.engine).update(events=[], events_status=200, created=[], execs=[], beats=0, ended=threading.Event(), waits=threading.Event())

    def begin(self, **fields):
        type(self).count += 1
        self.node.create(name=f"job-{self.count}", schedule="@manually", retry_policy={"max_attempts": 1}, on_node_loss="fail", **fields)
        return self.node.trigger(f"job-{self.count}")["id"]

    def perform(self, **fields):
        self.engine.ended.set()
        return self.node.ended(self.begin(**fields))

    def test_a_cancelled_container_that_exits_with_0_is_no_success(self):
        run = self.begin(container="app")
        wait_for(self.engine.waits.is_set, "the container to start")
        self.node.post(f"/api/v1/executions/{run}/cancel")
        self.assertEqual((self.node.ended(run)["status"], self.node.ended(run)["exit_code"]), ("cancelled", 0))

    def test_only_a_container_that_nobody_has_stopped_succeeds(self):
        die = {"Action": "die"}
        for self.engine.events_status, self.engine.events, error in (
                (200, [die], None), (200, [kill("1"), die], None), (200, [die, kill("9")], None), (200, [kill("15"), die], "was stopped"),
                (200, [{"Action": "stop"}], "was stopped"), (403, [], "must allow /events"), (503, [], "did not say whether it was stopped")):
            run = self.perform(container="app")
            self.assertEqual(run["status"] == "success", error is None, run)
            self.assertIn(error or "", run.get("error") or "")

    def test_newer_takes_the_local_image_without_a_registry(self):
        self.assertEqual(self.perform(container="app", pull="newer")["status"], "success")
        self.assertEqual(self.perform(container="other", pull="newer")["error"], "cannot pull other: no registry")

    def test_a_new_container_gets_its_options(self):
        (self.node.work / "job.env").write_text("A=file\nB=file\n")
        self.perform(container={"image": "app", "hostname": "backup", "volumes_from": ["shop/db:ro"], "env_file": f"{self.node.work}/job.env", "environment": {"B": "job"}})
        [created] = self.engine.created
        self.assertEqual((created["Hostname"], created["HostConfig"]["VolumesFrom"], sorted(pair for pair in created["Env"] if pair[1] == "=")),
                         ("backup", ["d1:ro"], ["A=file", "B=job"]))

    def test_a_command_gets_each_variable_in_the_service_and_not_in_its_copy(self):
        run = self.perform(container={"exec": "shop/db", "args": ["env"], "environment": {"app.mode": "full"}})
        seen = dict(line.split("=", 1) for line in run["output"].splitlines())
        self.assertEqual({name: seen.get(name) for name in VARIABLES}, {**VARIABLES, "app.mode": "full"})
        self.assertEqual([command["container"] for command in self.engine.execs], ["d1"])
        self.assertNotIn("prod", str(self.engine.execs[0]["Cmd"]))

    def test_a_silent_command_has_a_heartbeat_and_can_be_stopped(self):
        run = self.begin(container={"exec": "d1", "args": ["sh", "-c", "trap 'echo bye >&2; exit 0' TERM; echo ready; sleep 777 & wait"]})
        wait_for(lambda: self.engine.beats and self.node.get(f"/api/v1/executions/{run}/output").body, "a heartbeat")
        self.node.post(f"/api/v1/executions/{run}/cancel")
        self.assertEqual((self.node.ended(run)["status"], self.node.ended(run)["output"]), ("cancelled", "ready\nbye\n"))

    def test_webhooks_refuse_only_the_engine(self):
        port = self.engine.server_port
        receiver = self.enterContext(Receiver(lambda path, _: (307, {"Location": f"http://127.0.0.1:{port}/_ping"}, b"") if "moved" in path else (200, {}, b"ok")))
        self.assertEqual(self.perform(webhook=receiver.url)["status"], "success")
        for url in f"http://localhost:{port}/_ping", f"http://127.0.0.1:{port}/_ping", f"http://[::ffff:127.0.0.1]:{port}/_ping", f"{receiver.url}/moved":
            self.assertIn("denies webhooks to the container engine", self.perform(webhook={"url": url, "method": "GET", "follow_redirects": True})["error"])
        self.problem(self.node.post("/api/v1/jobs", {"name": "own", "schedule": "@manually", "container": {"image": "app", "socket": f"tcp://localhost:{port}"}}),
                     422, "INVALID", "socket")


if __name__ == "__main__":
    unittest.main()
