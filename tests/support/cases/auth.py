"""The part of integration/access/test_auth.py that other tests use too."""
import hashlib
import signal

from support.harness import Node, wait_for


def token(n):
    return f"chr_{n:064x}"


def line(name, n):
    return f"{name}:{hashlib.sha256(token(n).encode()).hexdigest()}\n"


def bearer(n):
    return {"Authorization": f"Bearer {token(n)}"}


class Guarded(Node):
    """A node with two tokens: ci (1) and alice (2)."""

    def __init__(self, auth="", **more):
        super().__init__("", **more)
        self.tokens = self.work / "tokens"
        self.write(line("ci", 1) + line("alice", 2))
        self.config = f"auth: {{tokens_file: {self.tokens}{auth}}}\n"

    def write(self, text):
        self.tokens.write_text(text)
        self.tokens.chmod(0o600)

    def hangup(self, expected):
        """Sends SIGHUP and waits until the log contains `expected` once more than before."""
        count = self.log().count(expected)
        self.process.send_signal(signal.SIGHUP)
        wait_for(lambda: self.log().count(expected) > count, f"\"{expected}\" in the log")
