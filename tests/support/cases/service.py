"""The part of integration/install/test_service.py that other tests use too."""
import select
import socket
import tempfile
from pathlib import Path

from support.harness import DEADLINE_S

WATCHDOG_MS = 300


class Manager:
    """The other end of NOTIFY_SOCKET."""

    def __init__(self, abstract=False):
        self.work = tempfile.TemporaryDirectory(prefix="chronos-test-")
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        path = str(Path(self.work.name) / "notify")
        self.name = "@" + path if abstract else path
        self.socket.bind("\0" + path if abstract else path)
        self.socket.settimeout(DEADLINE_S)
        self.told = []  # {name: value} of each datagram

    def environment(self, watchdog_ms=WATCHDOG_MS, **more):
        return {"NOTIFY_SOCKET": self.name, "WATCHDOG_USEC": str(watchdog_ms * 1000), **more}

    def next(self, wanted):
        """Waits for the next datagram that contains `wanted`."""
        while True:
            text = self.socket.recv(4096).decode()
            assert text.endswith("\n"), text
            fields = dict(line.split("=", 1) for line in text.splitlines())
            self.told.append(fields)
            if wanted in fields:
                return fields

    def has_message(self):
        return bool(select.select([self.socket], [], [], 0)[0])

    def close(self):
        self.socket.close()
        self.work.cleanup()
