# ctest: tier=long part=published by=packaging/tests/release.sh
"""The image of a release under a real Docker: `image.py FOLDER`. packaging/tests/release.sh runs it."""
import json
import os
import re
import sys
import unittest
import urllib.error
import urllib.request
from pathlib import Path

import engine
from support.cases import container as containers
from engine import DOCKER, WORK, call
from support.harness import wait_for


def sign_in(code):
    request = urllib.request.Request("http://127.0.0.1:8080/api/v1/session", json.dumps({"code": code}).encode(), {"Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request) as answer:
            return json.load(answer)["token"]
    except urllib.error.HTTPError as refusal:
        return refusal.code


class Image(unittest.TestCase):
    def start(self, image):
        """This Docker has no bridge, so the container has the test's own network."""
        call(*DOCKER, "run", "--detach", "--name", "chronos", "--stop-timeout", "60", "--network", "host", "--volume", "chronos:/var/lib/chronos", image)

    def log(self):
        return call("sh", "-c", '"$@" 2>&1', "sh", *DOCKER, "logs", "chronos").decode()

    def state(self, member):
        return call(*DOCKER, "inspect", "--format", "{{.State.%s}}" % member, "chronos").decode().strip()

    def await_health(self):
        try:
            wait_for(lambda: self.state("Health.Status") == "healthy", "the health check")
        except AssertionError as error:
            checks = call(*DOCKER, "inspect", "--format", "{{json .State.Health}}", "chronos").decode()
            raise AssertionError(checks) from error

    def ctl(self, token, *arguments):
        return call(*DOCKER, "exec", "--env", f"CHRONOS_TOKEN={token}", "chronos", "chronosctl", *arguments).decode()

    def test_one_docker_run(self):
        WORK.mkdir()
        containers.mount_own_folders()
        call("ip", "link", "set", "lo", "up")
        engine.start_docker()
        (archive,) = Path(os.environ["RELEASE"]).glob("chronos-image-*.tar.gz")
        call(*DOCKER, "load", "--input", archive)
        image = "chronos:" + archive.name.split("-")[2]
        self.start(image)
        code = wait_for(lambda: re.search(r"/#/sign-in/first/(\w+)", self.log()), "the link")[1]
        token = sign_in(code)
        self.assertEqual(sign_in(code), 401)
        self.ctl(token, "job", "create", "--name", "hello", "--schedule", "0 4 * * *", "--timezone", "Europe/Berlin", "--command", "echo hello from $(id -u)")
        self.assertIn("hello from 10001", self.ctl(token, "job", "trigger", "hello", "--wait"))
        self.await_health()
        call(*DOCKER, "stop", "chronos")
        self.assertEqual(self.state("ExitCode"), "0")
        self.assertNotIn("chr_", self.log())

        call(*DOCKER, "rm", "chronos")
        self.start(image)
        self.addCleanup(call, *DOCKER, "rm", "--force", "chronos")
        wait_for(lambda: "became leader" in self.log(), "the second start")
        self.assertIn("hello", self.ctl(token, "job", "list"))
        self.assertNotIn("sign-in/first", self.log())

        call(*DOCKER, "rm", "--force", "chronos")
        call(*DOCKER, "run", "--detach", "--name", "chronos", *engine.LABELLED, image, "--jobs", "docker:")
        wait_for(lambda: 'text="hello from labels"' in self.log() or self.state("Running") == "false", "the job of a label")
        self.assertIn('text="hello from labels"', self.log())


if os.environ.get("IN_MACHINE"):
    unittest.main()
sys.exit(engine.run_in_machine(__file__, memory="4G", RELEASE=Path(sys.argv.pop(1)).resolve()))
