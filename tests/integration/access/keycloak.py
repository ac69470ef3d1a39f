# ctest: tier=long part=peers peers needs=long
"""Signs in with Keycloak. It is slow to start, so this test is part of `tests/run.sh long`."""
import unittest

from support.cases.keycloak import KeycloakServer, person
from support.cases.sign_in import OIDC, SingleSignOn


class Keycloak(SingleSignOn):
    @classmethod
    def setUpClass(cls):
        server = cls.enterClassContext(KeycloakServer())
        cls.admin, cls.issuer = server.admin, server.issuer
        cls.start_node()

    def add_realm(self):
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
