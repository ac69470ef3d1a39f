"""Runs the sidecar of docs/guides/container-cron.md as it is written, under a real Docker. Part of `tests/run.sh long`.

No registry is needed: the images are stand-ins, made of BusyBox, this build and this machine's libraries."""
import os
import re
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

import test_docker
from test_docker import BUILD, WORK, call

ROOT = Path(__file__).resolve().parents[2]
BLOCKS = re.findall(r"```\w+\n(.*?)```", (ROOT / "docs/guides/container-cron.md").read_text(), re.DOTALL)
CRONTAB, DOCKERFILE, START, LOOK, _, ALPINE, COMPOSE, JOBS, UP = BLOCKS
PLUGINS = ("chronos-shell-guardian", "storage_lmdb.so", *(f"executor_{name}.so" for name in ("shell", "http", "smtp", "container")))
PROGRAMS = ["bin/chronos", "bin/chronosctl", "lib/chronos/chronos-supervisor", *(f"lib/chronos/plugins/{name}" for name in PLUGINS)]
# Debian 12 has Compose only as a program of its own.
PRELUDE = 'docker() { if [ "$1" = compose ]; then shift; docker-compose "$@"; else command docker "$@"; fi; }\n'


def shell(script):
    environment = {"PATH": os.environ["PATH"], "HOME": str(WORK), "DOCKER_HOST": test_docker.DOCKER[2], "ALERT_URL": "http://127.0.0.1:1/",
                   "COMPOSE_HTTP_TIMEOUT": "600"}
    done = subprocess.run(["sh", "-ec", PRELUDE + script], cwd=WORK / "shop", env=environment, text=True, check=False, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT)
    assert done.returncode == 0, done.stdout
    return done.stdout


def log_until_a_run(container):
    return shell(f"docker logs --follow {container} 2>&1 | sed '/ job=/q'")


def copy(source, target):
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(source, target)


def make_images():
    root = Path("/run/image")
    test_docker.test_container.make_archive()
    (root / "etc/alpine-release").write_text("3.stand-in\n")
    shell(f"tar -C {root} -c . | docker import - alpine:3")

    (root / "etc/alpine-release").unlink()
    for name in ("mkdir", "chown"):
        (root / "bin" / name).symlink_to("busybox")
    (root / "etc/passwd").write_text("root:x:0:0::/:/bin/sh\n")
    for library in set(re.findall(r"(/\S+) \(0x", call("ldd", *(BUILD / name for name in PROGRAMS)).decode())):
        copy(library, root / library[1:])

    for name in PROGRAMS:
        copy(BUILD / name, root / "usr" / name)
    copy(ROOT / "packaging/container/chronos.yaml", root / "etc/chronos/chronos.yaml")
    entrypoint = re.search("ENTRYPOINT .*", (ROOT / "packaging/container/Dockerfile").read_text())[0].replace('"/usr/bin/tini", "--", ', "")
    shell(f"tar -C {root} -c . | docker import --change '{entrypoint}' - {re.search(r'image: (chronos:.*)', COMPOSE)[1]}")


def setUpModule():
    (WORK / "shop/jobs").mkdir(parents=True)
    call("ip", "link", "set", "lo", "up")
    test_docker.test_container.mount_own_folders()
    test_docker.start_docker()
    Path("/run/docker.sock").symlink_to(WORK / "docker.sock")  # /run belongs to this machine for tests
    make_images()


class Guide(unittest.TestCase):
    def test_sidecar(self):
        (WORK / "shop/compose.yaml").write_text(COMPOSE)
        (WORK / "shop/compose.override.yaml").write_text("services: {app: {network_mode: none}, cron: {network_mode: none}}\n")  # no bridge here
        (WORK / "shop/jobs/jobs.yaml").write_text(JOBS)
        shell(UP)
        cron = shell("docker ps --all --quiet --filter name=cron").strip()
        self.addCleanup(shell, f"docker rm --force app {cron}")
        self.assertIn("job=release text=3.stand-in", log_until_a_run(cron))


if __name__ == "__main__":
    if os.environ.get("IN_MACHINE"):
        unittest.main()
    sys.exit(test_docker.run_in_machine(__file__, memory="3G") if test_docker.uml.is_available() else 0)
