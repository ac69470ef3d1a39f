# ctest: tier=long part=teams peers needs=long
"""A member of two teams signs in with Keycloak, and has the rights of a token in each grant."""
import unittest

from support.cases import grants
from support.cases.keycloak import KeycloakServer, person
from support.cases.sign_in import CLIENT


class Keycloak(grants.Grants):
    @classmethod
    def start_provider(cls, redirect_uri):
        server = cls.enterClassContext(KeycloakServer())
        mapper = {"name": "groups", "protocol": "openid-connect", "protocolMapper": "oidc-group-membership-mapper",
                  "config": {"claim.name": "groups", "full.path": "false", "id.token.claim": "true"}}
        server.admin("POST", "", {
            "realm": "staff", "enabled": True, "groups": [{"name": name} for name in grants.ROLES], "users": [person(grants.ANA, groups=list(grants.ROLES))],
            "clients": [{"clientId": CLIENT["client_id"], "secret": CLIENT["client_secret"], "redirectUris": [redirect_uri], "protocolMappers": [mapper]}]})
        return server.issuer


if __name__ == "__main__":
    unittest.main()
