"""Three nodes as in three zones of a cloud: their syncs and their links are slow.

The links pass a relay, also without a delay, so that both sides of a comparison pay for it. Run as a program, this file is that relay."""
import queue
import socket
import subprocess
import sys
import threading
import time
from contextlib import contextmanager, suppress
from pathlib import Path

from servers import CHRONOS_PEER_PORT, ChronosMember, Trio

RELAY_PORT = CHRONOS_PEER_PORT + 10


class ZoneMember(ChronosMember):
    def __init__(self, options, number, sync_ms):
        super().__init__(options.work, options.backend, number)
        self.slow = {"LD_PRELOAD": str(options.work / "slow_sync.so"), "SYNC_US": str(round(sync_ms * 1000))}

    def environment(self):
        return {**super().environment(), **self.slow}

    def cluster_settings(self):
        peers = ", ".join(f'"127.0.0.1:{RELAY_PORT + n}"' for n in range(1, self.number))
        return [f"node_id: {self.name}", f'raft: {{address: "127.0.0.1:{self.ports[1]}", advertise: "127.0.0.1:{RELAY_PORT + self.number}", '
                                         f'peers: [{peers}], bootstrap: {"true" if self.number == 1 else "false"}}}']


@contextmanager
def zones(options, sync_ms, round_trip_ms):
    subprocess.run(["cc", "-D_GNU_SOURCE", "-O2", "-shared", "-fPIC", Path(__file__).with_name("slow_sync.c"), "-o", options.work / "slow_sync.so"], check=True)
    with subprocess.Popen([sys.executable, "-B", __file__, str(round_trip_ms / 2000)], stdout=subprocess.PIPE) as relay:
        try:
            relay.stdout.readline()
            with Trio(*(ZoneMember(options, number, sync_ms) for number in (1, 2, 3))) as trio:
                trio.settle()
                yield trio
        finally:
            relay.kill()


def begin(work, *arguments):
    threading.Thread(target=work, args=arguments).start()


def take(source, pieces, delay_s):
    with suppress(OSError):
        while piece := source.recv(1 << 18):
            pieces.put((time.monotonic() + delay_s, piece))
    pieces.put(None)


def give(target, pieces):
    with suppress(OSError):
        for due, piece in iter(pieces.get, None):
            if (left := due - time.monotonic()) > 0:
                time.sleep(left)
            target.sendall(piece)
        target.shutdown(socket.SHUT_RDWR)


def serve(listener, port, delay_s):
    while True:
        near = listener.accept()[0]
        with suppress(OSError):  # the node does not listen yet
            far = socket.create_connection(("127.0.0.1", port))
            for source, target in ((near, far), (far, near)):
                source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                pieces = queue.SimpleQueue()
                begin(take, source, pieces, delay_s)
                begin(give, target, pieces)


if __name__ == "__main__":
    for member in (1, 2, 3):
        begin(serve, socket.create_server(("127.0.0.1", RELAY_PORT + member)), CHRONOS_PEER_PORT + member, float(sys.argv[1]))
    print("ready", flush=True)
