# ctest: tier=long part=peers needs=long
"""Runs the sidecar of docs/guides/container-cron.md as it is written, under a real Docker. Part of `tests/run.sh long`.

No registry is needed: the images are stand-ins, made of BusyBox, this build and this machine's libraries."""
import os
import sys
import unittest
from pathlib import Path

import engine
from support import uml
from support.cases import container as containers
from engine import WORK, call
from guide_blocks import COMPOSE, JOBS, UP, make_chronos_image, shell


def log_until_a_run(container):
    return shell(f"docker logs --follow {container} 2>&1 | sed -E '/ (output|run ended) job=/q'")


def make_images():
    root = Path("/run/image")
    containers.make_archive()
    (root / "etc/alpine-release").write_text("3.stand-in\n")
    shell(f"tar -C {root} -c . | docker import - alpine:3")

    (root / "etc/alpine-release").unlink()
    make_chronos_image(root)


def setUpModule():
    (WORK / "shop/jobs").mkdir(parents=True)
    call("ip", "link", "set", "lo", "up")
    containers.mount_own_folders()
    engine.start_docker()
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
    sys.exit(engine.run_in_machine(__file__, memory="3G") if uml.is_available() else 0)
