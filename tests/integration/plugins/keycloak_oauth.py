# ctest: tier=long part=peers peers needs=long
"""Webhooks get tokens of 5 s from a real Keycloak, while it rotates the client's secret and revokes the tokens. The API lets Keycloak judge
each token, and passes its refusal on."""
import collections
import itertools
import ssl
import time
import unittest
from urllib.error import HTTPError
from urllib.request import HTTPSHandler, ProxyHandler, Request, build_opener

from support.cases.keycloak import KeycloakServer
from support.cases.oauth import SECRET, OAuthCase, Server
from support.harness import wait_for

RUNS, BATCH = 1000, 50
ROTATION = {"expiration-period": 86400, "rotated-expiration-period": 3600, "remaining-rotation-period": 0}


class Keycloak(OAuthCase):
    def add_realm(self):
        self.admin("POST", "", {"realm": "shop", "enabled": True, "accessTokenLifespan": 5, "clients": [
            {"id": "c1", "clientId": "chronos", "secret": SECRET, "serviceAccountsEnabled": True}]})
        self.admin("PUT", "/shop/client-policies/profiles",
                   {"profiles": [{"name": "rotation", "executors": [{"executor": "secret-rotation", "configuration": ROTATION}]}]})
        self.admin("PUT", "/shop/client-policies/policies", {"policies": [
            {"name": "all", "enabled": True, "profiles": ["rotation"], "conditions": [{"condition": "any-client", "configuration": {}}]}]})

    def serve_api(self, request, body):
        header = request.headers["Authorization"]
        self.tokens.add(header.removeprefix("Bearer "))
        try:
            self.open(Request(self.endpoints + "userinfo", headers={"Authorization": header})).close()
        except HTTPError as refusal:
            with refusal:
                self.refusals.append(refusal.headers["WWW-Authenticate"])
                return refusal.code, {"WWW-Authenticate": refusal.headers["WWW-Authenticate"]}, header.encode()
        self.processed.append(request.headers["Idempotency-Key"])
        return 200, {}, header.encode()

    def trigger(self, count):
        self.triggered += count
        return [self.node.trigger(next(self.jobs))["id"] for _ in range(count)]

    def succeed(self, runs):
        for run in map(self.node.ended, runs):
            self.assertEqual((run["status"], len(run["attempts"]), run["output"]), ("success", 1, "Bearer ********"), run)

    def revoke_cached_tokens(self):
        """Repeats it until the API has refused a token, because the node may have been about to replace it."""
        def is_refused():
            second = int(time.time()) + 1
            wait_for(lambda: time.time() > second, "the next second")  # Keycloak compares whole seconds.
            self.admin("PUT", "/shop", {"notBefore": second})
            self.succeed(self.trigger(2))
            return self.refusals
        self.refusals.clear()
        self.assertIn('error="invalid_token"', wait_for(is_refused, "a refusal")[0])

    def test_1000_runs_through_a_rotation(self):
        keycloak = self.enterContext(KeycloakServer(certificate=f"{self.folder}/id"))
        self.admin, self.endpoints = keycloak.admin, f"{keycloak.https_url}/realms/shop/protocol/openid-connect/"
        self.open = build_opener(ProxyHandler({}), HTTPSHandler(context=ssl.create_default_context(cafile=self.tls["ca_file"]))).open
        self.tokens, self.processed, self.refusals, self.triggered = set(), [], [], 0
        self.add_realm()
        api = self.enterContext(Server(self.serve_api))

        self.start()
        self.set_secret(SECRET)
        oauth = {"token_url": self.endpoints + "token", "client_id": "chronos", "client_secret": "${var:SHOP_CLIENT_SECRET}", "scope": "openid"}
        for name, more in ("body", {}), ("basic", {"client_auth": "basic"}), ("outdated", {"client_secret": SECRET}):
            self.node.create(name=name, schedule="@manually", concurrency="allow", retry_policy={"max_attempts": 1},
                             webhook={"url": api.url, "tls": self.tls, "oauth": {**oauth, **more}})
        self.jobs = itertools.cycle(("body", "basic"))
        for _ in range(2):  # Keycloak's first requests are slow.
            self.succeed(self.trigger(1))

        for batch in range(RUNS // BATCH):
            runs = self.trigger(BATCH)
            if batch == 5:
                new_secret = self.admin("POST", "/shop/clients/c1/client-secret")["value"]
            if batch == 8:
                self.set_secret(new_secret)
            self.succeed(runs)
            if batch == 11:
                self.admin("DELETE", "/shop/clients/c1/client-secret/rotated")
            if batch == 14:
                self.revoke_cached_tokens()

        self.assertEqual(collections.Counter(collections.Counter(self.processed).values()), {1: self.triggered})
        self.assertRegex(self.node.ended(self.node.trigger("outdated")["id"])["error"], "not sent: .* answered 401 with .*oauth.client_secret")
        self.assert_hidden(self.tokens)
        print(f"{len(self.processed)} runs used {len(self.tokens)} tokens")


if __name__ == "__main__":
    unittest.main()
