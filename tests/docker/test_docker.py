"""Jobs with a real Docker, and private images from a real registry with Docker and Podman. Part of `tests/run.sh long`.

dockerd changes cgroups and settings of the kernel, so it runs in a Linux of its own (uml.py), in new network and mount namespaces."""
import json
import os
import socket
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "integration"))
import test_container
import uml
from harness import BUILD, Node, TestCase, wait_for
from test_container import IMAGE, PODMAN

WORK = Path("/run/test")
REGISTRY = "127.0.0.1:5000"
PRIVATE = f"{REGISTRY}/team/small:1"
PASSWORD = "a:b ???>>>~~~"
HASH = "$2b$04$.bXlnRSgLVItd6efD6/TUui6XFH1NRSNkMUSq4CwdmDQ1wXNM3ka6"  # of PASSWORD, with bcrypt
DOCKER = ["docker", "--host", f"unix://{WORK}/docker.sock"]


def call(*command, text=None, home=WORK / "admin"):
    done = subprocess.run(command, input=text, env={"PATH": os.environ["PATH"], "HOME": str(home)}, capture_output=True, check=False)
    assert done.returncode == 0, done
    return done.stdout


def serve(*command):
    log = WORK / f"{command[0]}.log"
    with open(log, "wb") as output:
        process = subprocess.Popen(command, stdout=output, stderr=output)
    unittest.addModuleCleanup(process.wait)
    unittest.addModuleCleanup(process.terminate)
    return process, log


def await_socket(server, family, address):
    def listens():
        assert server[0].poll() is None, server[1].read_text()
        with socket.socket(family) as client:
            return client.connect_ex(address) == 0
    wait_for(listens, address)


def start_docker():
    (WORK / "containerd.toml").write_text(f"""version = 2
root = "{WORK}/containerd"
state = "{WORK}/containerd-state"
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]
grpc.address = "{WORK}/containerd.sock"
""")
    await_socket(serve("containerd", "--config", WORK / "containerd.toml"), socket.AF_UNIX, f"{WORK}/containerd.sock")
    has_key = b"version 20." in call("dockerd", "--version")  # it would write to /etc
    (WORK / "daemon.json").write_text(json.dumps({
        "hosts": [DOCKER[2]], "containerd": f"{WORK}/containerd.sock", "data-root": f"{WORK}/docker", "exec-root": f"{WORK}/docker-state",
        "pidfile": f"{WORK}/docker.pid", "storage-driver": "vfs", "bridge": "none", "iptables": False, "ip6tables": False, "ip-forward": False,
        "ip-masq": False, "userland-proxy": False, **({"deprecated-key-path": f"{WORK}/key.json"} if has_key else {})}))
    await_socket(serve("dockerd", "--config-file", WORK / "daemon.json"), socket.AF_UNIX, f"{WORK}/docker.sock")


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
    test_container.mount_own_folders()
    start_registry()
    start_docker()
    start_podman()
    call(*DOCKER, "import", "-", PRIVATE, text=test_container.make_archive())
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

    def test_podman(self):
        self.check("podman", lambda home: [*PODMAN, "login", "--tls-verify=false", "--authfile", home / ".config/containers/auth.json"])


class WithDocker(test_container.EngineCases, TestCase):
    CLIENT, SOCKET = DOCKER, f"{WORK}/docker.sock"


def run_in_machine(file=__file__, memory="1G", **environment):
    programs = subprocess.run(["sh", Path(__file__).with_name("install.sh")], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
    code, said = uml.run(["unshare", "--net", "--mount", sys.executable, "-B", Path(file).resolve(), "-v", *sys.argv[1:]], memory=memory, deadline_s=900, environment={
        **environment, "IN_MACHINE": "1", "CHRONOS_BUILD": str(BUILD), "CHRONOS_TEST_DEADLINE": "120", "PATH": f"{programs}/usr/sbin:{programs}/usr/bin:{os.environ['PATH']}"})
    print(said)
    return code


if __name__ == "__main__":
    if os.environ.get("IN_MACHINE"):
        unittest.main()
    sys.exit(run_in_machine() if uml.is_available() else 0)
