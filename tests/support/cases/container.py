"""The part of integration/plugins/test_container.py that other tests use too."""
import json
import os
import re
import shutil
import signal
import socket
import subprocess
from pathlib import Path

from support.harness import Node, wait_for
from support.offline_ctl import ctl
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


class NodeInContainer(Node):
    """Has the /etc/hostname that an engine has made for a container, which is how a node finds its own container."""

    def __init__(self, config, hostname_file):
        self.hostname_file = hostname_file
        super().__init__(config)

    def command(self):
        return ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hostname && exec "$@"', self.hostname_file, *super().command()]


def compose_labels(project, service, number=1, one_off=False):
    labels = {"project": project, "service": service, "container-number": number, "oneoff": one_off}
    return [f"--label=com.docker.compose.{name}={value}" for name, value in labels.items()]


class EngineSteps:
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

    def client(self, *words):
        return subprocess.run([*self.CLIENT, *words], check=True, capture_output=True, text=True).stdout.strip()

    def make_container(self, name, *flags, script="exec sleep 1000", start=True):
        """Returns the id of a container that lasts until the end of the case."""
        made = self.client("create", "--name", name, "--network", "none", "--stop-signal", "KILL", "--env", f"OWN={name}", *flags, IMAGE, "sh", "-c", script)
        self.addCleanup(self.client, "rm", "--force", name)
        if start:
            self.client("start", name)
        return made

    def define(self, name, config, node=None, **fields):
        (node or self.node).create(**{"name": name, "schedule": "@manually", "container": config, "retry_policy": {"max_attempts": 1}, **fields})

    def perform(self, name, config=None, node=None):
        node = node or self.node
        if config is not None:
            self.define(name, config, node)
        return node.ended(node.trigger(name)["id"])

    def await_output(self, run, text, node=None):
        wait_for(lambda: text in (node or self.node).get(f"/api/v1/executions/{run}/output").body, text)

    def check(self, name):
        done = ctl("--server", f"127.0.0.1:{self.node.port}", "job", "check", name)
        return " ".join((done.stdout + done.stderr).split())

    def reason_of_failed_pull(self, image):
        """The engine's own words. Podman 4 and Docker quote the URL; Podman 5 sends only the innermost error."""
        with socket.socket(socket.AF_UNIX) as engine:
            engine.connect(self.SOCKET)
            engine.sendall(f"POST /images/create?fromImage={image} HTTP/1.0\r\n\r\n".encode())
            last = json.loads(engine.makefile("rb").readlines()[-1])
        return last.get("errorDetail", last)["message"]


class EngineCases(EngineSteps):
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

    def test_3_a_timeout_is_no_success(self):
        self.make_container("polite", "--stop-signal", "TERM", script="trap 'exit 0' TERM; echo ready; sleep 777 & wait", start=False)
        self.define("polite", {"start": "polite"}, timeout="10s")
        run = self.perform("polite")
        self.assertEqual((run["status"], run["exit_code"], run["output"]), ("timeout", 0, "ready\n"), run)

    def test_3_exec_gets_each_variable(self):
        own = {"spring.profiles.active": "prod", "my-var": "a b\nc", "Strings:Main": "x=y", "1st": "'", "IFS": "z", "OPTIND": "7", "_mark": "m", "app.mode": "old"}
        mounts = [f"--volume={path}:{path}:ro" for path in re.findall(r"(/\S+) \(0x", subprocess.check_output(["ldd", "/bin/dash"], text=True))]
        self.make_container("dash", *mounts, "--volume=/bin/dash:/dash:ro", *(f"--env={name}={value}" for name, value in own.items()))
        self.define("variables", {"exec": "dash", "args": ["cat", "/proc/self/environ"], "environment": {"app.mode": "full"}})
        for step in ("ln -sf busybox /bin/env", "ln -sf /dash /bin/sh"):
            self.client("exec", "dash", "busybox", *step.split())
            run = self.perform("variables")
            output = self.node.get(f"/api/v1/executions/{run['id']}/output").body.decode()
            seen = dict(pair.split("=", 1) for pair in output.split("\0")[:-1])
            self.assertEqual({name: seen.get(name) for name in own}, {**own, "app.mode": "full"}, step)
            self.assertNotIn("_CHRONOS_VARIABLE", output)

        self.client("exec", "dash", "busybox", "rm", "/bin/env")
        self.assertIn("/bin/sh drops the variable app.mode", self.perform("variables")["output"])

    def test_3_a_copy_of_a_service_is_no_replica(self):
        self.make_container("shop-db-2", *compose_labels("shop", "db", number=2))
        self.client("commit", "--change", "LABEL com.docker.compose.container-number=0", "shop-db-2", "localhost/copy:1")
        self.client("run", "--detach", "--name", "copy", "--network", "none", "--env", "OWN=copy", "localhost/copy:1")
        self.addCleanup(self.client, "rm", "--force", "copy")
        self.assertEqual(self.perform("original", {"exec": "shop/db", "args": ["sh", "-c", "echo $OWN"]})["output"], "shop-db-2\n")
        self.client("stop", "shop-db-2")
        self.assertIn("shop-db-2 is not running", self.perform("original")["error"])

    def test_3_exec_in_a_running_container(self):
        client = self.client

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

    def test_3_start_reports_each_start_by_itself(self):
        count = "echo x >>/tmp/starts; n=$(busybox wc -l </tmp/starts); echo start $n; exit $((n % 2 * 3))"
        made = self.make_container("shop-backup-1", *compose_labels("shop", "backup"), script=count, start=False)
        self.define("start", {"start": "shop/backup"})
        self.assertIn("can start", self.check("start"))
        runs = [self.perform("start") for _ in range(3)]
        self.assertEqual([(run["status"], run["exit_code"], run["output"]) for run in runs],
                         [("failed", 3, "start 1\n"), ("success", 0, "start 2\n"), ("failed", 3, "start 3\n")], runs)
        self.assertEqual(self.left(), [made[:12]])

        self.make_container("terminal", "--tty", script="echo with a terminal", start=False)
        run = self.perform("terminal", {"start": "terminal"})
        self.assertEqual((run["status"], run["output"].strip()), ("success", "with a terminal"), run)

        self.make_container("repeats", "--restart=always", start=False)
        self.assertIn("has the restart policy always", self.perform("repeats", {"start": "repeats"})["error"])

    def test_3_start_stops_only_its_own_start(self):
        def is_running():
            return self.client("inspect", "--format", "{{.State.Running}}", "slow") == "true"

        self.make_container("slow", script="echo ready; exec sleep 1000", start=False)
        self.define("slow", {"start": "slow"})
        first = self.node.trigger("slow")["id"]
        self.await_output(first, b"ready")
        self.assertEqual(self.perform("second", {"start": "slow"})["error"], "the container slow is already running, so it was not started")
        self.assertTrue(is_running())
        self.node.post(f"/api/v1/executions/{first}/cancel")
        self.assertEqual((self.node.ended(first)["status"], is_running()), ("cancelled", False))

        self.node.patch("/api/v1/jobs/slow", {"timeout": "3s"})
        self.assertEqual((self.perform("slow")["status"], is_running()), ("timeout", False))

    def test_3_compose_services(self):
        def where(name, container, node=None):
            run = self.perform(name, {"exec": container, "args": ["sh", "-c", "echo $OWN"]}, node)
            return run["output"].strip() if run["status"] == "success" else run["error"]

        other = self.make_container("blog-db-1", *compose_labels("blog", "db"))
        self.make_container("shop-db-run-1", *compose_labels("shop", "db", number=0, one_off=True))
        # `docker run` with an image that Compose has built: the container inherits the labels of project and service.
        self.make_container("by-hand", *compose_labels("shop", "db")[:2])
        self.assertEqual(where("only-one-off", "shop/db"), "no such container: shop/db; for the Compose service, write blog/db")
        self.make_container("shop-db-2", *compose_labels("shop", "db", number=2))
        self.make_container("shop-db-10", *compose_labels("shop", "db", number=10))
        self.make_container("shop-db-1", *compose_labels("shop", "db"), start=False)
        self.assertEqual(where("replica", "shop/db"), "shop-db-2")
        self.assertIn("can start", self.check("replica"))
        self.assertRegex(where("no-project", "db"), "^no such container: db; for the Compose service, write (blog|shop)/db$")
        self.assertRegex(self.check("no-project"), "cannot start.*no such container: db")
        self.assertEqual(where("short-id", other[:8]), "blog-db-1")

        self.make_container("shop-like-id-1", *compose_labels("shop", other[:8]))
        node = self.enterContext(NodeInContainer(self.config, self.client("inspect", "--format", "{{.HostnamePath}}", "shop-db-10")))
        self.assertEqual(where("own-project", "db", node), "shop-db-2")
        self.assertEqual(where("name-first", "blog-db-1", node), "blog-db-1")
        self.assertEqual(where("service-before-id", other[:8], node), "shop-like-id-1")

    def test_3_exec_while_the_container_changes(self):
        self.make_container("late", start=False)
        self.define("late", {"exec": "late", "args": ["sh", "-c", "echo ready; sleep 1000"]})
        run = self.node.trigger("late")["id"]
        self.await_output(run, b"waiting for the container to run")
        self.client("start", "late")
        self.await_output(run, b"ready")
        self.client("stop", "late")
        self.assertEqual(self.node.ended(run)["error"], "the container late was stopped or restarted while the command ran")
        self.assertEqual(self.perform("late")["error"], "the container late is not running; its status is exited")
        self.assertRegex(self.check("late"), "cannot start.*is not running")

    def test_3_exec_without_a_shell(self):
        self.make_container("bare")
        node = self.enterContext(Node(self.config.replace("20s", "1s")))
        run = self.perform("no-program", {"exec": "bare", "args": ["nothing"]}, node)
        self.assertEqual((run["exit_code"], run["output"].count("not found")), (127, 1), run)

        self.client("exec", "bare", "busybox", "rm", "/bin/sh")
        run = self.perform("direct", {"exec": "bare", "args": ["echo", "-e", r"\n$OWN"]}, node)
        self.assertEqual((run["status"], run["output"]), ("success", "\n$OWN\n"), run)
        self.assertEqual(self.perform("direct-fails", {"exec": "bare", "args": ["busybox", "false"]}, node)["error"], "exit code 1")

        self.define("hangs", {"exec": "bare", "args": ["sleep", "777"]}, node, timeout="20s", retry_policy={"max_attempts": 3})
        run = self.perform("hangs", node=node)
        self.assertEqual((run["status"], len(run["attempts"])), ("timeout", 1), run)
        self.assertIn("the command may still run, because the container bare has no /bin/sh", run["error"])

    def test_3_volumes(self):
        def mounting(volume, script="cat /data/file"):
            return {"image": IMAGE, "args": ["sh", "-c", script], "network": "none", "pull": "never", "volumes": [volume]}

        self.client("volume", "create", "--label", "com.docker.compose.volume=data", "shop_data")
        self.assertEqual(self.perform("write", mounting("shop_data:/data", "echo kept >/data/file"))["status"], "success")
        self.assertEqual(self.perform("read", mounting("shop_data:/data:ro"))["output"], "kept\n")
        self.assertIn("can start", self.check("read"))
        self.assertEqual(self.perform("short", mounting("data:/data"))["error"], "no such volume: data; for the Compose volume, write shop_data")
        self.assertRegex(self.check("short"), "cannot start.*no such volume: data")
        self.assertEqual(self.client("volume", "ls", "--quiet"), "shop_data")

        self.define("misspelt", mounting("/run/misspelt:/data", "true"))
        self.assertRegex(self.check("misspelt"), "cannot start.*no such directory: /run/misspelt")
        run = self.perform("misspelt")
        self.assertEqual((run["status"], os.path.exists("/run/misspelt")), ("failed", False), run)
        self.assertRegex(run["error"], "^no such directory: /run/misspelt;.* add executor-8d8da770 to accepted_warnings")  # the id of version 0.9.0
        self.define("meant", mounting("/run/misspelt:/data", "true"), accepted_warnings=["executor-8d8da770"])
        self.assertIn("can start", self.check("meant"))
        self.assertEqual(self.perform("meant")["status"], "success")
        self.assertEqual(self.perform("existing", mounting("/run/misspelt:/data", "echo kept >/data/file"))["status"], "success")
        run = self.perform("read-only", mounting("/run/misspelt:/data:ro", "cat /data/file; echo >/data/file"))
        self.assertEqual((run["status"], "kept\n" in run["output"]), ("failed", True), run)

    def test_3_a_node_with_other_files_claims_nothing(self):
        class NodeWithOtherFiles(NodeInContainer):
            def command(self):
                return ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs tmpfs /run/hidden && exec "$@"', "sh", *super().command()]

        os.makedirs("/run/hidden/data")
        self.make_container("own")
        self.node = self.enterContext(NodeWithOtherFiles(self.config, self.client("inspect", "--format", "{{.HostnamePath}}", "own")))
        self.define("elsewhere", {"image": IMAGE, "args": ["echo"], "network": "none", "volumes": ["/run/hidden/data:/data"]})
        self.assertIn("can start", self.check("elsewhere"))
        run = self.perform("elsewhere")
        self.assertEqual((run["status"], run.get("warning")), ("success", None), run)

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
