# ctest: tier=long part=peers peers needs=long
"""Signs in with Keycloak. It is slow to start, so this test is part of `tests/run.sh long`."""
import json
import os
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path
from urllib.parse import urlencode
from urllib.request import ProxyHandler, Request, build_opener

from support.harness import wait_for
from support.members import free_port
from support.cases.sign_in import IDENTITY, OIDC, SingleSignOn

START_S = 600


class Keycloak(SingleSignOn):
    @classmethod
    def setUpClass(cls):
        home = Path(subprocess.run(["sh", IDENTITY / "keycloak.sh"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip())
        work, port = Path(cls.enterClassContext(tempfile.TemporaryDirectory())), free_port("127.0.0.1")
        log = work / "log"
        with log.open("w") as out:
            process = subprocess.Popen(
                [home / "bin" / "kc.sh", "start", "--optimized", "--http-enabled=true", "--http-host=127.0.0.1", f"--http-port={port}",
                 "--hostname-strict=false", "--cache=local", f"--db-url=jdbc:h2:file:{work}/db;NON_KEYWORDS=VALUE"],
                env={**os.environ, "KC_BOOTSTRAP_ADMIN_USERNAME": "admin", "KC_BOOTSTRAP_ADMIN_PASSWORD": "any",
                     "JAVA_OPTS_APPEND": "-XX:TieredStopAtLevel=1"}, stdout=out, stderr=out, start_new_session=True)
        cls.addClassCleanup(process.wait)
        cls.addClassCleanup(os.killpg, process.pid, signal.SIGKILL)
        wait_for(lambda: process.poll() is not None or "Listening on" in log.read_text(), "Keycloak to start", START_S)
        assert process.poll() is None, log.read_text()
        cls.server = f"http://127.0.0.1:{port}"
        cls.issuer = f"{cls.server}/realms/staff"
        cls.start_node()

    def admin(self, method, path, document=None):
        send = build_opener(ProxyHandler({})).open
        form = urlencode({"grant_type": "password", "client_id": "admin-cli", "username": "admin", "password": "any"}).encode()
        with send(f"{self.server}/realms/master/protocol/openid-connect/token", form) as answer:
            headers = {"Authorization": "Bearer " + json.load(answer)["access_token"], "Content-Type": "application/json"}
        with send(Request(f"{self.server}/admin/realms{path}", document and json.dumps(document).encode(), headers, method=method)) as answer:
            return json.loads(answer.read() or "null")

    def add_realm(self):
        def person(name, **more):
            return {"username": name, "firstName": name, "lastName": name, "email": f"{name}@example.org", "enabled": True,
                    "credentials": [{"type": "password", "value": "any"}], **more}

        self.admin("POST", "", {
            "realm": "staff", "enabled": True, "groups": [{"name": "ops"}], "roles": {"realm": [{"name": "cron-editor"}]},
            "users": [person("ana", emailVerified=True, groups=["ops"], realmRoles=["cron-editor"]), person("eve", emailVerified=False)],
            "clients": [{"id": "c1", "clientId": "chronos", "secret": "a secret: with + signs", "redirectUris": [f"{self.url}{OIDC}/callback"]}]})

    def test_keycloak(self):
        self.add_realm()
        self.configure(people={"ana@example.org": "viewer", "eve@example.org": "viewer"})
        self.assert_role("ana", "viewer")
        self.assert_refused("eve", 403, "no verified e-mail address")

        # Roles of the realm are only in the access token, until "Add to ID token" is on.
        self.configure(groups_claim="realm_access.roles", roles={"cron-editor": "editor"})
        self.assert_refused("ana", 403, "add the claim to the ID token")
        roles = next(scope for scope in self.admin("GET", "/staff/client-scopes") if scope["name"] == "roles")
        mapper = next(mapper for mapper in roles["protocolMappers"] if mapper["name"] == "realm roles")
        mapper["config"]["id.token.claim"] = "true"
        self.admin("PUT", f"/staff/client-scopes/{roles['id']}/protocol-mappers/models/{mapper['id']}", mapper)
        self.assert_role("ana", "editor")

        # The realm gets a scope "groups" for another client. Chronos has a mapper of its own.
        groups = {"name": "groups", "protocol": "openid-connect", "protocolMapper": "oidc-group-membership-mapper",
                  "config": {"claim.name": "groups", "full.path": "false", "id.token.claim": "true"}}
        self.admin("POST", "/staff/client-scopes", {"id": "s1", "name": "groups", "protocol": "openid-connect", "protocolMappers": [groups]})
        self.admin("POST", "/staff/clients/c1/protocol-mappers/models", {**groups, "id": "m1"})
        self.configure(scopes="profile groups", roles={"ops": "operator"})
        self.assert_refused("ana", 401, "invalid_scope .*auth.oidc.scopes.*: Invalid scopes: openid profile groups")
        self.configure(roles={"ops": "operator"})
        self.assert_role("ana", "operator")

        # The scope is the only source of the groups.
        self.admin("DELETE", "/staff/clients/c1/protocol-mappers/models/m1")
        self.assert_refused("ana", 403, 'allow this client the scope "groups"')
        self.admin("PUT", "/staff/clients/c1/optional-client-scopes/s1")
        self.assert_role("ana", "operator")


if __name__ == "__main__":
    unittest.main()
