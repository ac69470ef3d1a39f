"""The part of integration/plugins/test_container.py that other tests use too."""
import json
import os
import shutil
import signal
import socket
import subprocess
from pathlib import Path

from support.harness import Node, wait_for
from support.values import NASTY, Steps

STORE = "--root /run/containers --runroot /run/podman-run --tmpdir /run/podman-tmp --storage-driver vfs --cgroup-manager cgroupfs --events-backend none"
PODMAN = ["podman", *STORE.split()]
IMAGE = "localhost/small:1"


def mount_own_folders():
    """The machine has the files of this one, and Podman writes to these."""
    for folder in ("/dev/shm", "/var/lib/containers"):
        os.makedirs(folder, exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", folder], check=True)


def make_archive():
    """The files of an image with busybox alone."""
    root = Path("/run/image")
    for folder in ("bin", "tmp", "etc"):
        (root / folder).mkdir(parents=True)
    shutil.copy("/bin/busybox", root / "bin")
    for name in ("sh", "echo", "sleep", "id", "cat"):
        (root / "bin" / name).symlink_to("busybox")
    return subprocess.run(["tar", "-C", root, "-c", "."], check=True, capture_output=True).stdout


class NodeInNamespace(Node):
    """Sees no other process, as a node in a container."""

    def command(self):
        return ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc", *super().command()]

    def kill9(self):
        os.kill(int(subprocess.check_output(["pgrep", "-P", str(self.process.pid)])), signal.SIGKILL)
        self.process.wait()


class EngineCases:
    """For each engine. CLIENT is its command, SOCKET its socket. It has IMAGE."""

    @classmethod
    def setUpClass(cls):
        cls.config = f"executors: {{container: {{socket: {cls.SOCKET}}}}}\nscheduler: {{grace: 20s}}\n"
        cls.node = cls.enterClassContext(Node(cls.config))

    def run_job(self, name, *args, **config):
        config = {"image": IMAGE, "args": list(args), "network": "none", "pull": "never", **config}
        self.node.create(name=name, schedule="@manually", executor="container", config=config, retry_policy={"max_attempts": 1})
        run = self.node.ended(self.node.trigger(name)["id"])
        return run, self.node.get(f"/api/v1/executions/{run['id']}/output").body.decode()

    def left(self):
        return subprocess.run([*self.CLIENT, "ps", "-aq"], check=True, capture_output=True, text=True).stdout.split()

    def reason_of_failed_pull(self, image):
        """The engine's own words. Podman 4 and Docker quote the URL; Podman 5 sends only the innermost error."""
        with socket.socket(socket.AF_UNIX) as engine:
            engine.connect(self.SOCKET)
            engine.sendall(f"POST /images/create?fromImage={image} HTTP/1.0\r\n\r\n".encode())
            last = json.loads(engine.makefile("rb").readlines()[-1])
        return last.get("errorDetail", last)["message"]

    def test_1_fencing_number(self):
        config = {"image": IMAGE, "args": ["sh", "-c", "echo $CHRONOS_FENCING_NUMBER"], "network": "none", "pull": "never"}
        self.node.create(name="fenced", schedule="@manually", executor="container", config=config, locks=["db"])
        run = self.node.ended(self.node.trigger("fenced")["id"])
        self.assertEqual(run["output"], f"{run['fencing_number']}\n")

    def test_1_output_environment_and_exit_code(self):
        run, output = self.run_job("good", "sh", "-c", "echo $CHRONOS_JOB_NAME $COLOUR; echo problem >&2; id -u; cat", environment={"COLOUR": "a b"},
                                   user="1234")
        self.assertEqual((run["status"], run["exit_code"], sorted(output.splitlines())), ("success", 0, ["1234", "good a b", "problem"]), run)
        run, _ = self.run_job("bad", "sh", "-c", "exit 3")
        self.assertEqual((run["status"], run["exit_code"], run["error"]), ("failed", 3, "exit code 3"))
        self.assertEqual(self.left(), [])

    def test_1_parameters_and_outputs(self):
        script = '{ echo "a<<END"; echo -n "$CHRONOS_PARAM_TEXT$COPY"; echo; echo END; } >>"$CHRONOS_OUTPUTS"'
        config = {"image": IMAGE, "args": ["sh", "-c", script], "environment": {"COPY": "${param:text}"}, "user": "1234",
                  "network": "none", "pull": "never"}
        run = Steps(self.node).run("container", config, {"text": NASTY}, outputs=["a"])
        self.assertEqual(run.get("outputs"), {"a": 2 * NASTY}, run)
        self.assertEqual(self.left(), [])

    def test_2_errors_say_why(self):
        self.assertRegex(self.run_job("no-image", "sh", image="localhost/none:1")[0]["error"], "image not known|No such image")
        image = "127.0.0.1:1/none:1"
        reason = self.reason_of_failed_pull(image)
        self.assertRegex(reason, "connection refused$")
        self.assertEqual(self.run_job("no-registry", "sh", image=image, pull="missing")[0]["error"], f"cannot pull {image}: {reason}")
        self.assertIn("nothing", self.run_job("no-program", "nothing")[0]["error"])
        self.assertEqual(self.left(), [])

    def test_3_cancel_ends_the_container(self):
        config = {"image": IMAGE, "args": ["sh", "-c", "trap 'echo bye; exit 7' TERM; echo ready; while :; do sleep 0.2; done"], "network": "none"}
        self.node.create(name="long", schedule="@manually", executor="container", config=config)
        run = self.node.trigger("long")["id"]
        wait_for(lambda: b"ready" in self.node.get(f"/api/v1/executions/{run}/output").body, "the container to start")
        self.node.post(f"/api/v1/executions/{run}/cancel")
        ended = self.node.ended(run)
        self.assertEqual((ended["status"], ended["exit_code"]), ("cancelled", 7), ended)
        self.assertEqual(self.node.get(f"/api/v1/executions/{run}/output").body, b"ready\nbye\n")
        self.assertEqual(self.left(), [])

    def test_3_exec_in_a_running_container(self):
        def client(*words):
            return subprocess.run([*self.CLIENT, *words], check=True, capture_output=True, text=True).stdout

        def begin(name, script, container="app", **config):
            node.create(name=name, schedule="@manually", container={"exec": container, "args": ["sh", "-c", script], **config})
            return node.trigger(name)["id"]

        def sleepers():
            return client("exec", "app", "busybox", "ps", "-o", "args").splitlines().count("sleep 777")

        client("run", "--detach", "--name", "app", "--network", "none", "--stop-signal", "KILL", "--env", "OWN=app", IMAGE, "sleep", "1000")
        self.addCleanup(client, "rm", "--force", "app")
        node = self.enterContext(Node(self.config.replace("20s", "2s")))
        run = node.ended(begin("good", "cat; echo $OWN $COLOUR $(id -u) $PWD", environment={"COLOUR": "red"}, user="1234", directory="/tmp"))
        self.assertEqual((run["status"], run["output"]), ("success", "app red 1234 /tmp\n"), run)
        self.assertEqual(node.ended(begin("bad", "exit 3"))["error"], "exit code 3")
        self.assertRegex(node.ended(begin("nowhere", "true", container="none"))["error"], "(?i)no such container")

        run = begin("polite", "trap 'echo bye; exit 1' TERM; busybox setsid sleep 777 & wait")
        wait_for(sleepers, "the command to start")
        node.post(f"/api/v1/executions/{run}/cancel")
        self.assertEqual((node.ended(run)["status"], node.ended(run)["output"], sleepers()), ("cancelled", "bye\n", 0))

        begin("stubborn", "trap '' TERM; echo ready; busybox setsid sleep 777 & sleep 777")
        wait_for(lambda: sleepers() == 2, "the command to start")
        node.patch("/api/v1/jobs/stubborn", {"timeout": "30s", "concurrency": "allow"})
        run = node.ended(node.trigger("stubborn")["id"])
        self.assertEqual((run["status"], run["output"][:6], sleepers()), ("timeout", "ready\n", 2), run)
        node.kill9()
        wait_for(lambda: sleepers() == 0, "the command of the crashed node to end")

    def test_4_a_killed_node_removes_its_containers_and_no_others(self):
        def start_job(node):
            node.create(name="busy", schedule="@manually", container=IMAGE, args=["sh", "-c", "echo ready; exec sleep 1000"], network="none",
                        on_node_loss="fail")
            run = node.trigger("busy")["id"]
            wait_for(lambda: b"ready" in node.get(f"/api/v1/executions/{run}/output").body, "the container to start")
            return run

        run = start_job(self.node)
        [first] = self.left()
        with NodeInNamespace(self.config) as other:
            start_job(other)
            other.kill9()
            self.assertEqual(len(self.left()), 2)
            other.start()
            wait_for(lambda: "removed container" in other.log(), "the container to be removed")
        self.assertEqual((self.left(), self.node.execution(run)["status"]), ([first], "running"))
        self.node.kill9()
        with Node(self.config):  # sees that the owner has ended
            wait_for(lambda: not self.left(), "the container to be removed")
