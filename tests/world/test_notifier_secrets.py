# ctest: tier=main
"""A variable with the tag for=notifiers serves the notifiers without tags, and no team."""
import unittest

from support import world  # noqa: F401

from support.harness import Receiver
from support.world_cases.plans import job
from support.world_cases.sources import WEB, SourceCase

TAG, USE = {"for": "notifiers"}, {"env": {"P": "${var:KEY}"}, "command": "true"}
SECRET = {"value": "correct-horse", "secret": True}


class NotifierSecrets(SourceCase):
    def test_the_message_has_the_secret(self):
        receiver = self.enterContext(Receiver())
        notifier = {"name": "chat", "webhook": {"url": receiver.url, "headers": {"X-Key": "${var:KEY}"}}}
        self.apply(variables=[{"name": "KEY", "tags": TAG, **SECRET}], notifiers=[notifier])
        self.assertEqual(self.node.ended(self.call("POST", "notifiers/chat/test", status=[202])["id"])["status"], "success")
        self.assertEqual(receiver.received[0][2]["X-Key"], SECRET["value"])

    def test_only_a_notifier_without_tags_may_use_it(self):
        self.call("PUT", "variables/KEY", SECRET)
        self.call("PUT", "notifiers/chat", USE)
        for tags, status in (WEB, 409), ({**WEB, **TAG}, 409), (TAG, 200):
            self.call("PUT", "variables/KEY", {**SECRET, "tags": tags}, status=[status])
        self.call("PUT", "notifiers/chat", {**USE, "tags": WEB}, status=[422])
        self.call("POST", "jobs", job("plain", **USE), status=[422])

        web = self.token("web", "editor", tags=WEB)
        self.call("GET", "variables/KEY", token=web, status=[404])
        self.call("PUT", "notifiers/chat", USE, web, [403])
        self.call("PUT", "notifiers/own", USE, web, [422])
        self.call("POST", "jobs", job("own", tags={**WEB, **TAG}, **USE), web, [422])


if __name__ == "__main__":
    unittest.main()
