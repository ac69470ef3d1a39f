# ctest: tier=long part=peers needs=long
"""Jobs with a real Docker, and private images from a real registry with Docker and Podman. Part of `tests/run.sh long`.

dockerd changes cgroups and settings of the kernel, so it runs in a Linux of its own (uml.py), in new network and mount namespaces."""
import json
import os
import socket
import sys
import unittest

from engine import DOCKER, WORK, await_socket, call, run_in_machine, serve, start_docker
from support.cases import container
from support import uml
from support.harness import Node, TestCase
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

    def test_podman(self):
        self.check("podman", lambda home: [*PODMAN, "login", "--tls-verify=false", "--authfile", home / ".config/containers/auth.json"])


class WithDocker(container.EngineCases, TestCase):
    CLIENT, SOCKET = DOCKER, f"{WORK}/docker.sock"


if __name__ == "__main__":
    if os.environ.get("IN_MACHINE"):
        unittest.main()
    sys.exit(run_in_machine(__file__) if uml.is_available() else 0)
