"""A name with several addresses, and servers that never answer."""
import socket
import subprocess
from contextlib import contextmanager

from support.harness import Node

NAME = "two.test"  # the resolver sorts ::1 before 127.0.0.1


def has_names():
    """It needs a mount namespace, and IPv6 on loopback."""
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        return False
    return subprocess.run(["unshare", "-m", "true"], capture_output=True, check=False).returncode == 0


class NodeWithNames(Node):
    """Has an /etc/hosts of its own, with NAME."""

    def command(self):
        if not has_names():
            return super().command()
        (self.work / "hosts").write_text(f"127.0.0.1 localhost\n::1 {NAME}\n127.0.0.1 {NAME}\n")
        self.environment["RESOLV_MULTI"] = "on"
        return ["unshare", "-m", "sh", "-c", 'mount --bind hosts /etc/hosts && exec "$@"', "sh", *super().command()]


@contextmanager
def silent(address="127.0.0.1", port=0, is_full=False):
    """Yields a port at which nobody answers. With a full queue the kernel does not even accept connections."""
    with socket.create_server((address, port), family=socket.AF_INET6 if ":" in address else socket.AF_INET, backlog=0 if is_full else 8) as server:
        port = server.getsockname()[1]
        with socket.create_connection((address, port)):
            yield port
