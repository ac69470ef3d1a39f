# ctest: tier=long part=teams builds
"""During a rolling upgrade from 0.9.0, groups get scopes and a proxy is added. No node may read a grant as a plain role, or lose its other settings."""
import json
import unittest

from support.harness import wait_for
from support.joining import JoinCase
from support.members import free_port
from support.releases import NEW, NEWEST_RELEASE, programs_of
from support.cases.sign_in import CLIENT, OIDC, PROXY_SECRET, SESSION, Provider, bearer, hang_up, sign_in_as_proxy, sign_in_with_provider, user_line

TRUSTS = "server: {http: {trusted_proxies: [127.0.0.1]}}\n"
WEB, DATA = {"role": "editor", "tags": {"team": "web"}}, {"role": "editor", "tags": {"team": "data"}}
PASSWORD = "a pass phrase"


class Upgrade(JoinCase):
    def configure(self, node, auth):
        node.config = node.config.partition("/tokens\n")[0] + "/tokens\n" + auth
        (node.work / "chronos.yaml").write_text(node.config)
        hang_up(node)

    def become(self, node, program):
        self.assertEqual(node.stop(), 0)
        node.program = program
        node.start()
        self.settle(*self.nodes)

    def await_user(self, name):
        """The user was the last change, so each node has all earlier changes."""
        for node in self.nodes:
            wait_for(lambda node=node: name in (node.data_dir / "keys/member.json").read_text(), "the settings")
            self.assertEqual(node.post(SESSION, {"name": name, "password": PASSWORD}).status, 201)

    def test_scopes_wait_for_level_10(self):
        old, port = programs_of(NEWEST_RELEASE)[0], free_port("127.0.0.1")
        self.nodes = first, second, third = [self.machine(TRUSTS) for _ in range(3)]
        self.addCleanup(Provider("ES256", port, [f"http://{node.address()}{OIDC}/callback" for node in self.nodes]).stop)

        def settings(user, **roles):
            oidc = {"issuer": f"http://127.0.0.1:{port}", **CLIENT, "roles": roles}
            return f"  oidc: {json.dumps(oidc)}\n  users:\n{user_line(user, PASSWORD, 'viewer')}"

        for node in self.nodes:
            node.program = old
        first.config += settings("user-1", web="editor", staff="viewer")
        token = first.start().invite()
        for node in second, third:
            node.start().join(token)
        self.settle(*self.nodes)
        self.await_user("user-1")
        earlier = sign_in_with_provider(second, "ana.web.staff")
        self.assertEqual((earlier["role"], earlier["tags"]), ("editor", {}))

        self.become(first, NEW)
        proxy = f"  proxy: {json.dumps({'secret': PROXY_SECRET, 'roles': {'web': WEB}})}\n"
        self.configure(first, proxy + settings("user-2", web=WEB, data=DATA, staff="viewer"))
        self.await_user("user-2")
        for node in self.nodes:
            rights = node.get(SESSION, headers=bearer(earlier["token"])).json
            self.assertIn((rights["role"], rights["tags"]), [("viewer", {}), ("editor", {"team": "web"})])
            made = sign_in_with_provider(node, "ana.web.data.staff")
            self.assertEqual((made["role"], made["tags"]), ("viewer", {}))
            self.assertEqual(sign_in_with_provider(node, "bob.web")["status"], 409 if node is first else 403)
        self.assertEqual(sign_in_as_proxy(first, "ana", "web")["status"], 409)
        self.assertEqual(first.patch(SESSION, {"grant": "viewer of all jobs"}, headers=bearer(earlier["token"])).status, 409)
        self.assertEqual(first.post("/api/v1/jobs", {"name": "a", "schedule": "@manually", "command": "true", "tags": {"team": "web"}},
                                    headers=bearer(earlier["token"])).status, 201)
        wait_for(lambda: third.peek("jobs/a"), "an old node to apply the change of a grant")

        # The old nodes are left without any role, and one of them publishes the settings as it knows them.
        self.configure(first, proxy + settings("user-3", web=WEB, data=DATA))
        self.await_user("user-3")
        self.configure(second, "  users:\n" + user_line("user-4", PASSWORD, "viewer"))
        self.await_user("user-4")
        for node in self.nodes:
            self.assertNotIn("cannot use the sign-in settings", node.log())

        for node in second, third:
            self.become(node, NEW)
        for node in self.nodes:
            wait_for(lambda node=node: node.peek("cluster/status").get("feature_level") == 10, "feature level 10")
            self.assertEqual(sign_in_with_provider(node, "ana.web.data")["grants"], ["editor of team=data", "editor of team=web"])
            self.assertEqual(sign_in_as_proxy(node, "ana", "web")["grant"], "editor of team=web")


if __name__ == "__main__":
    unittest.main()
