"""A real Keycloak on loopback. Its tests belong to `tests/run.sh long`, because it is slow to start."""
import json
import os
import signal
import subprocess
import tempfile
from pathlib import Path
from urllib.parse import urlencode
from urllib.request import ProxyHandler, Request, build_opener

from support.harness import wait_for
from support.members import free_port
from support.cases.sign_in import IDENTITY

START_S = 600


def person(name, **more):
    return {"username": name, "firstName": name, "lastName": name, "email": f"{name}@example.org", "enabled": True,
            "credentials": [{"type": "password", "value": "any"}], **more}


class KeycloakServer:
    """`issuer` is that of the realm "staff", which the test creates. With the files `certificate`.crt and .key, it also listens at `https_url`."""

    def __init__(self, certificate=None):
        self.certificate = certificate

    def __enter__(self):
        home = Path(subprocess.run(["sh", IDENTITY / "keycloak.sh"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip())
        self.work, port = tempfile.TemporaryDirectory(), free_port("127.0.0.1")
        self.url = f"http://127.0.0.1:{port}"
        self.issuer = f"{self.url}/realms/staff"
        https = []
        if self.certificate:
            https_port = free_port("127.0.0.1")
            self.https_url = f"https://127.0.0.1:{https_port}"
            https = [f"--https-port={https_port}", f"--https-certificate-file={self.certificate}.crt", f"--https-certificate-key-file={self.certificate}.key"]
        log = Path(self.work.name) / "log"
        with log.open("w") as out:
            self.process = subprocess.Popen(
                [home / "bin" / "kc.sh", "start", "--optimized", "--http-enabled=true", "--http-host=127.0.0.1", f"--http-port={port}",
                 "--hostname-strict=false", "--cache=local", f"--db-url=jdbc:h2:file:{self.work.name}/db;NON_KEYWORDS=VALUE", *https],
                env={**os.environ, "KC_BOOTSTRAP_ADMIN_USERNAME": "admin", "KC_BOOTSTRAP_ADMIN_PASSWORD": "any",
                     "JAVA_OPTS_APPEND": "-XX:TieredStopAtLevel=1"}, stdout=out, stderr=out, start_new_session=True)
        try:
            wait_for(lambda: self.process.poll() is not None or "Listening on" in log.read_text(), "Keycloak to start", START_S)
            assert self.process.poll() is None, log.read_text()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *ignored):
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        self.work.cleanup()

    def admin(self, method, path, document=None):
        send = build_opener(ProxyHandler({})).open
        form = urlencode({"grant_type": "password", "client_id": "admin-cli", "username": "admin", "password": "any"}).encode()
        with send(f"{self.url}/realms/master/protocol/openid-connect/token", form) as answer:
            headers = {"Authorization": "Bearer " + json.load(answer)["access_token"], "Content-Type": "application/json"}
        with send(Request(f"{self.url}/admin/realms{path}", document and json.dumps(document).encode(), headers, method=method)) as answer:
            return json.loads(answer.read() or "null")
