# ctest: tier=long part=peers needs=long
"""Jobs with a real Docker, and private images from a real registry with Docker and Podman. Part of `tests/run.sh long`.

dockerd changes cgroups and settings of the kernel, so it runs in a Linux of its own (uml.py), in new network and mount namespaces."""
import json
import os
import socket
import subprocess
import sys
import unittest

from engine import DOCKER, WORK, await_socket, call, run_in_machines, serve, start_docker, start_proxy
from guide_blocks import GUIDE
from support.cases import container
from support import uml
from support.harness import Node, TestCase, wait_for
from support.cases.container import IMAGE, PODMAN

REGISTRY = "127.0.0.1:5000"
PRIVATE = f"{REGISTRY}/team/small:1"
PASSWORD = "a:b ???>>>~~~"
HASH = "$2b$04$.bXlnRSgLVItd6efD6/TUui6XFH1NRSNkMUSq4CwdmDQ1wXNM3ka6"  # of PASSWORD, with bcrypt


def start_registry():
    (WORK / "passwords").write_text(f"puller:{HASH}\n")
    (WORK / "registry.yaml").write_text(json.dumps({
        "version": "0.1", "storage": {"filesystem": {"rootdirectory": f"{WORK}/registry"}}, "http": {"addr": REGISTRY},
        "auth": {"htpasswd": {"realm": "test", "path": f"{WORK}/passwords"}}}))
    await_socket(serve("docker-registry", "serve", WORK / "registry.yaml"), socket.AF_INET, ("127.0.0.1", 5000))


def start_podman():
    (WORK / "registries.conf").write_text(f'[[registry]]\nlocation = "{REGISTRY}"\ninsecure = true\n')
    os.environ["CONTAINERS_REGISTRIES_CONF"] = f"{WORK}/registries.conf"
    await_socket(serve(*PODMAN, "system", "service", "--time=0", f"unix://{WORK}/podman.sock"), socket.AF_UNIX, f"{WORK}/podman.sock")


def setUpModule():
    WORK.mkdir()
    call("ip", "link", "set", "lo", "up")
    container.mount_own_folders()
    start_registry()
    start_docker()
    start_proxy(GUIDE, "5s")
    start_podman()
    call(*DOCKER, "import", "-", PRIVATE, text=container.make_archive())
    call(*DOCKER, "tag", PRIVATE, IMAGE)
    call(*DOCKER, "login", "-u", "puller", "--password-stdin", REGISTRY, text=PASSWORD.encode())
    call(*DOCKER, "push", PRIVATE)
    call(*DOCKER, "rmi", PRIVATE)


class PrivateImages(TestCase):
    def check(self, engine, log_in):
        home = WORK / f"home-{engine}"
        node = self.enterContext(Node(f"executors: {{container: {{socket: {WORK}/{engine}.sock}}}}\n", environment={"HOME": str(home)}))
        node.create(name="private", schedule="@manually", container=PRIVATE, args=["echo", "hello"], network="none", retry_policy={"max_attempts": 1})
        self.assertRegex(node.ended(node.trigger("private")["id"])["error"], f"^cannot pull {PRIVATE} .the node has no login for .*(no basic auth credentials|authentication required)")
        call(*log_in(home), "-u", "puller", "--password-stdin", REGISTRY, text=PASSWORD.encode(), home=home)
        run = node.ended(node.trigger("private")["id"])
        self.assertEqual((run["status"], run["output"]), ("success", "getting the image\nhello\n"), run)
        node.create(name="missing", schedule="@manually", container=f"{REGISTRY}/team/none", retry_policy={"max_attempts": 1})
        self.assertRegex(node.ended(node.trigger("missing")["id"])["error"], "with the node's login: .*manifest unknown")

    def test_docker(self):
        self.check("docker", lambda home: [*DOCKER, "login"])

    def test_newer_prefers_the_registry_to_the_local_image(self):
        def run(name, image):
            node.create(name=name, schedule="@manually", container=image, args=["cat", "/etc/stale"], network="none", pull="newer", retry_policy={"max_attempts": 1})
            return node.ended(node.trigger(name)["id"])

        node = self.enterContext(Node(f"executors: {{container: {{socket: {WORK}/docker.sock}}}}\n", environment={"HOME": str(WORK / "admin")}))
        call(*DOCKER, "run", "--name", "stale", "--network", "none", IMAGE, "sh", "-c", "echo stale >/etc/stale")
        for image in PRIVATE, f"{REGISTRY}/team/local:1":
            call(*DOCKER, "commit", "stale", image)
        call(*DOCKER, "rm", "stale")
        self.addCleanup(call, *DOCKER, "rmi", PRIVATE)
        self.assertEqual(run("pulled", PRIVATE)["exit_code"], 1)
        self.assertEqual(run("local", f"{REGISTRY}/team/local:1")["output"], "stale\n")
        self.assertRegex(run("nowhere", f"{REGISTRY}/team/none:1")["error"], "^cannot pull .*manifest unknown")

    def test_podman(self):
        self.check("podman", lambda home: [*PODMAN, "login", "--tls-verify=false", "--authfile", home / ".config/containers/auth.json"])


class WithDocker(container.EngineCases, TestCase):
    CLIENT, SOCKET = DOCKER, f"{WORK}/docker.sock"

    def test_3_docker_refuses_a_directory_that_the_node_cannot_look_for(self):
        def mounting(script, *volumes):
            return {"image": IMAGE, "args": ["sh", "-c", script], "network": "none", "volumes": volumes}

        place = WORK / "mounted"
        (place / "inner").mkdir(parents=True)
        (place / "inner/file").write_text("kept\n")
        (place / "link").symlink_to("inner")
        self.make_container("own")
        self.node = self.enterContext(container.NodeInContainer(self.config, self.client("inspect", "--format", "{{.HostnamePath}}", "own")))
        run = self.perform("missing", mounting("true", f"{place}/misspelt:/data"))
        self.assertEqual((run["status"], (place / "misspelt").exists()), ("failed", False), run)
        self.assertIn(f"does not exist: {place}/misspelt", run["error"])

        volumes = f"{place}/:/data:rw", f"{place}/link:/data/inner:ro", f"{place}/inner/file:/file", f"{place}/inner:/labelled:z"
        run = self.perform("forms", mounting("cat /data/inner/file /file /labelled/file && echo >/data/new && ! (echo >/data/inner/new) 2>&-", *volumes))
        self.assertEqual((run["status"], run["output"], (place / "new").exists()), ("success", "kept\n" * 3, True), run)

    def test_3_a_stop_from_outside_is_no_success(self):
        script = "trap 'echo reloaded' HUP; trap 'exit 0' TERM USR1; echo ready; while [ ! -e /tmp/done ]; do sleep 0.2; done"
        self.define("new", {"image": IMAGE, "args": ["sh", "-c", script], "network": "none"})
        run = self.node.trigger("new")["id"]
        self.await_output(run, b"ready")
        self.client("stop", *self.left())
        self.assertRegex(self.node.ended(run)["error"], "^the container was stopped while it ran")

        self.client("create", "--name", "own-signal", "--network", "none", "--stop-signal", "USR1", IMAGE, "sh", "-c", script)
        self.client("create", "--name", "reloads", "--network", "none", IMAGE, "sh", "-c", script)
        self.addCleanup(self.client, "rm", "--force", "own-signal", "reloads")
        for name, steps, status in (("own-signal", [["stop", "own-signal"]], "failed"), ("reloads", [["stop", "reloads"]], "failed"),
                                    ("reloads", [["kill", "--signal", "HUP", "reloads"], ["exec", "reloads", "sh", "-c", "echo >/tmp/done"]], "success")):
            self.define(f"{name}-{status}", {"start": name})
            run = self.node.trigger(f"{name}-{status}")["id"]
            self.await_output(run, b"ready")
            for step in steps:
                subprocess.run([*DOCKER, *step], check=False, capture_output=True)  # the end of the container may kill the last step
            self.assertEqual(self.node.ended(run)["status"], status, name)


class BehindProxy(container.EngineSteps, TestCase):
    """The proxy cuts a connection after 5 silent seconds."""
    CLIENT, SOCKET = DOCKER, "'tcp://localhost:2375'"

    def test_silent_runs_outlast_the_idle_timeout(self):
        script = "echo before; sleep 13; echo after >&2; exit $CODE"
        self.make_container("app")
        self.make_container("bare")
        self.client("exec", "bare", "busybox", "rm", "/bin/sh")
        self.make_container("stopped", "--env", "CODE=3", script=script, start=False)
        self.define("exec", {"exec": "app", "args": ["sh", "-c", script], "environment": {"CODE": "0"}})
        self.define("new", {"image": IMAGE, "args": ["sh", "-c", script], "environment": {"CODE": "0"}, "network": "none"})
        self.define("start", {"start": "stopped"})
        self.define("direct", {"exec": "bare", "args": ["sleep", "13"]})
        runs = [self.perform(name) for name in ("exec", "new", "start", "direct")]  # together, they would slow the engine beyond that timeout
        self.assertEqual([(run["status"], run["exit_code"], run["output"], run.get("output_lost")) for run in runs[:3]],
                         [("success", 0, "before\nafter\n", None)] * 2 + [("failed", 3, "before\nafter\n", None)], runs)
        self.assertEqual((runs[3]["status"], runs[3].get("output_lost")), ("success", True), runs[3])

    def test_a_command_is_stopped_and_killed(self):
        def sleepers():
            return self.client("exec", "app", "busybox", "ps", "-o", "args").splitlines().count("sleep 777")

        def begin(name, script):
            self.define(name, {"exec": "app", "args": ["sh", "-c", script]}, node)
            run = node.trigger(name)["id"]
            self.await_output(run, b"ready", node)  # asking for the sleepers would slow the engine beyond that timeout
            return run

        self.make_container("app")
        node = self.enterContext(Node(self.config))
        for name, script, output in (("polite", "trap 'sleep 6; echo bye; exit 0' TERM; sleep 777 & echo ready; wait", "ready\nbye\n"),
                                     ("stubborn", "trap '' TERM; echo ready; sleep 777", "ready\n")):
            run = begin(name, script)
            node.post(f"/api/v1/executions/{run}/cancel")
            self.assertEqual((node.ended(run)["status"], node.ended(run).get("output") or ""), ("cancelled", output), node.ended(run))
            wait_for(lambda: sleepers() == 0, "the command to end")

        begin("orphan", "echo ready; sleep 777")
        wait_for(sleepers, "the command to start")
        node.kill9()
        wait_for(lambda: sleepers() == 0, "the command of the crashed node to end")

    def test_a_stop_from_outside_is_no_success(self):
        self.define("backup", {"image": IMAGE, "args": ["sh", "-c", "trap 'exit 0' TERM; sleep 7; echo ready; sleep 777 & wait"], "network": "none"})
        run = self.node.trigger("backup")["id"]
        self.await_output(run, b"ready")
        self.client("stop", *self.left())
        self.assertRegex(self.node.ended(run)["error"], "^the container was stopped while it ran")

    def test_webhooks_refuse_the_proxy(self):
        self.node.create(name="hook", schedule="@manually", webhook="http://127.0.0.1:2375/_ping", method="GET")
        self.assertIn("denies webhooks to the container engine", self.perform("hook")["error"])


if __name__ == "__main__":
    if os.environ.get("IN_MACHINE"):
        unittest.main()
    sys.exit(run_in_machines(__file__, [["PrivateImages", "WithDocker"], ["BehindProxy"]]) if uml.is_available() else 0)
