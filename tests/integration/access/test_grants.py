# ctest: tier=ci once
"""A group of the identity provider (the server `oidc-provider`) gives a role and a scope."""
import unittest

from support.members import free_port
from support.cases import grants
from support.cases.sign_in import Provider, sign_in_with_provider


class Grants(grants.Grants):
    @classmethod
    def start_provider(cls, redirect_uri):
        port = free_port("127.0.0.1")
        cls.addClassCleanup(Provider("ES256", port, [redirect_uri]).stop)
        return f"http://127.0.0.1:{port}"

    def test_groups_as_an_object(self):
        self.assertEqual(sign_in_with_provider(self.node, "zita.staff.b")["grants"], [grants.B, grants.STAFF])

    def test_the_log_has_the_reason_of_a_refusal(self):
        self.assertEqual(sign_in_with_provider(self.node, "bob.others")["status"], 403)
        self.assertRegex(self.node.log(), "a sign-in was refused code=FORBIDDEN reason=.*others.* principal=oidc:bob.others")


if __name__ == "__main__":
    unittest.main()
