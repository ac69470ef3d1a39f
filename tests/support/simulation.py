"""The process chronos-world and its simulated time. Importing this module makes wait_for and LocalServer of harness.py use that time."""
import atexit
import contextlib
import http.client
import io
import os
import select
import socket
import socketserver
import subprocess
from collections.abc import Callable
from pathlib import Path

from support import harness

PROGRAM = harness.BUILD / "world" / "bin" / "chronos-world"
SEED = int(os.environ.get("CHRONOS_TEST_SEED", "1"))  # decides ids, and the order of threads
TAP = {name: value for name, value in os.environ.items() if name == "TAP_FOLDER"}  # see tests/replay/world.sh
NS = 10**9


class Timeline:
    """Replaces harness.MachineTime. Time passes only when the test waits."""
    deadline_s = 900.0

    def __init__(self) -> None:
        self.processes: list[Process] = []
        self.passed_s = 0.0
        self.sockets = select.epoll()  # of the test; one with an event makes a process return to the test
        self.servers: dict[int, socketserver.TCPServer] = {}

    def monotonic(self) -> float:
        return self.passed_s

    def pause(self, waited_s: float) -> None:
        self.step(max(0.01, waited_s / 8))

    def step(self, seconds: float) -> None:
        self.passed_s += seconds
        for process in self.processes:
            end_ns = process.now_ns + round(seconds * NS)
            while process.now_ns < end_ns:
                process.run(end_ns - process.now_ns)

    def serve(self, server: socketserver.TCPServer) -> Callable[[], None]:
        number = server.fileno()
        self.servers[number] = server
        self.sockets.register(number, select.EPOLLIN)

        def end() -> None:
            self.sockets.unregister(number)
            del self.servers[number]
        return end

    def answer_requests(self) -> bool:
        """One on each new connection. The client has sent all of it, because nothing in the world can run."""
        servers = [self.servers[number] for number, _ in self.sockets.poll(0) if number in self.servers]
        for server in servers:
            connection, address = server.get_request()
            with connection:
                connection.settimeout(harness.DEADLINE_S)
                handler = type("Once", (server.RequestHandlerClass,), {"handle": lambda self: self.handle_one_request()})  # type: ignore[arg-type]
                handler(connection, address, server)
        return bool(servers)


def take_cpu() -> socket.socket:
    """Pins this process, because only one thread runs at a time, and a handover to another CPU is slow.

    The name of the returned socket reserves a place on that CPU, so that other worlds prefer the other CPUs."""
    cpus = sorted(os.sched_getaffinity(0))
    claim = socket.socket(socket.AF_UNIX)
    for place in range(16 * len(cpus)):
        cpu = cpus[(os.getpid() + place) % len(cpus)]
        with contextlib.suppress(OSError):
            claim.bind(f"\0chronos-world-{cpu}-{place // len(cpus)}")
            break
    os.sched_setaffinity(0, {cpu})
    return claim


atexit.register(take_cpu().close)
timeline = Timeline()
harness.timeline = timeline  # type: ignore[assignment]


class Process:
    """main.c describes the orders."""

    def __init__(self, number: int, now_ns: int, wall_ns: int, environment: dict[str, str], log_path: Path) -> None:
        self.now_ns, self.wall_ns, self.log_path = now_ns, wall_ns, log_path
        wake = timeline.sockets.fileno()
        words = [str(word) for word in (PROGRAM, SEED * 1000 + number, now_ns, wall_ns, wake)]
        with open(log_path, "ab") as log:
            self.popen = subprocess.Popen(words, env={**environment, **TAP, "UV_USE_IO_URING": "0"}, pass_fds=[wake], bufsize=0,
                                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
        timeline.processes.append(self)

    def order(self, *words: object) -> int:
        """Returns when nothing in the world can run, and the servers of the test have answered."""
        result = self._exchange(words)
        while timeline.answer_requests():
            self._exchange(("run", 0))
        return result

    def _exchange(self, words: tuple[object, ...]) -> int:
        assert self.popen.stdin and self.popen.stdout
        self.popen.stdin.write("\t".join(map(str, words)).encode() + b"\n")
        answer = os.read(self.popen.stdout.fileno(), 100)
        assert answer, f"the world ended with {self.popen.wait()}:\n{self.log_path.read_text(errors='replace')[-4000:]}"
        self.now_ns, self.wall_ns, result = map(int, answer.split())
        return result

    def run(self, at_most_ns: int) -> None:
        self.order("run", min(-(-at_most_ns // 10**6), 2**30))

    def kill(self) -> None:
        timeline.processes.remove(self)
        with self.popen:
            self.popen.kill()


class Stream(io.RawIOBase):
    """A connection into the world, which runs while the test waits for it."""

    def __init__(self, process: Process, address: int | Path) -> None:
        """`address`: a port on loopback, or a Unix socket."""
        self.process = process
        if isinstance(address, Path):
            self.socket = socket.socket(socket.AF_UNIX)
            self.socket.connect(str(address))
        else:
            self.socket = socket.create_connection(("127.0.0.1", address))
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.setblocking(False)

    def _when_ready(self, event: int, call: Callable[[], int]) -> int:
        end_ns = self.process.now_ns + round(timeline.deadline_s * NS)
        while True:
            try:
                return call()
            except BlockingIOError:
                assert self.process.now_ns < end_ns, "the node does not answer"
            timeline.sockets.register(self.socket, event)
            try:
                self.process.run(end_ns - self.process.now_ns)
            finally:
                timeline.sockets.unregister(self.socket)

    def sendall(self, data: bytes) -> None:
        while data:
            data = data[self._when_ready(select.EPOLLOUT, lambda: self.socket.send(data)):]  # noqa: B023 (called at once)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer) -> int:  # type: ignore[no-untyped-def]
        return self._when_ready(select.EPOLLIN, lambda: self.socket.recv_into(buffer))

    def makefile(self, mode: str) -> io.BufferedReader:
        return io.BufferedReader(self)

    def close(self) -> None:
        self.socket.close()
        super().close()


class Connection(http.client.HTTPConnection):
    def __init__(self, process: Process, port: int) -> None:
        super().__init__("127.0.0.1", port)
        self.sock = Stream(process, port)  # type: ignore[assignment]
