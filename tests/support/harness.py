"""Runs a real node for tests: starts the daemon from the build, sends HTTP requests, and stops it by its process id.

CHRONOS_BUILD names the build folder (default: build/), CHRONOS_TEST_BACKEND the storage backend (default: lmdb). Nothing here sleeps to
synchronise: wait_for() checks a condition until a deadline and reports the last value.
"""
import contextlib
import fcntl
import gzip
import http.client
import http.server
import json
import os
import re
import shutil
import signal
import socket
import struct
import subprocess
import tempfile
import threading
import time
import unittest
from datetime import datetime, timezone
from pathlib import Path

from support import openapi

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("CHRONOS_BUILD", ROOT / "build")).resolve()
BACKEND = os.environ.get("CHRONOS_TEST_BACKEND", "lmdb")
# Deadlines only end a test that hangs. Builds with sanitizers are several times slower.
DEADLINE_S = float(os.environ.get("CHRONOS_TEST_DEADLINE", "30"))
# Nodes and their jobs inherit the signal handling of this process. A shell ignores these two signals for processes that it starts with "&".
signal.signal(signal.SIGINT, signal.default_int_handler)
signal.signal(signal.SIGQUIT, signal.SIG_DFL)
CURRENT_PROGRAMS = {BUILD / "bin" / "chronos", BUILD / "stepped" / "bin" / "chronos", BUILD / "world" / "bin" / "chronos-world"}
ENDED = {"success", "failed", "timeout", "cancelled", "lost", "skipped"}


class MachineTime:
    """The time in which tests wait. tests/world/ replaces `timeline` by simulated time."""
    deadline_s = DEADLINE_S
    monotonic = staticmethod(time.monotonic)

    def pause(self, waited_s):
        """Between two looks of wait_for. Each look costs the node processor time too."""
        time.sleep(min(0.1, max(0.02, waited_s / 10)))

    def serve(self, server):
        """Lets a socketserver answer requests; returns the function that ends this."""
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        return server.shutdown


timeline = MachineTime()


def wait_for(condition, what, deadline_s=None):
    """Returns the first true value of condition(); on failure names what it was waiting for."""
    begin = timeline.monotonic()
    while True:
        value = condition()
        if value:
            return value
        waited = timeline.monotonic() - begin
        if waited > (deadline_s or timeline.deadline_s):
            raise AssertionError(f"waited in vain for {what}; last seen: {value!r}")
        timeline.pause(waited)


def instant(text):
    """Converts RFC 3339 to seconds since 1970."""
    return datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()


def rfc3339(seconds):
    return datetime.fromtimestamp(seconds, timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")


class Answer:
    def __init__(self, status, headers, body):
        self.status, self.headers, self.body = status, headers, body

    @property
    def json(self):
        is_packed = self.headers.get("Content-Encoding") == "gzip"
        return json.loads(gzip.decompress(self.body) if is_packed else self.body)

    def __repr__(self):
        return f"{self.status} {self.body[:600]!r}"


def note_refusal(method, path, body, answer):
    """For tests/openapi/wrong_documents.py."""
    if isinstance(body, str):
        with open(os.environ["CHRONOS_TEST_REFUSED"], "ab", buffering=0) as file:
            file.write(json.dumps({"request": f"{method} {path}", "body": body, "errors": answer.json.get("errors", [])}).encode() + b"\n")


def lock_holder(path):
    """The process that has a POSIX lock on the file, or None."""
    layout = "hhqqi4x"  # struct flock
    try:
        with open(path, "rb") as file:
            kind, *_, pid = struct.unpack(layout, fcntl.fcntl(file, fcntl.F_GETLK, struct.pack(layout, fcntl.F_WRLCK, 0, 0, 0, 0)))
    except FileNotFoundError:
        return None
    return None if kind == fcntl.F_UNLCK else pid


class Node:
    """One daemon with its own data directory. `config` is YAML text; without it the embedded defaults apply. `clock`: see clock.py."""

    def __init__(self, config=None, data_dir=None, environment=None, program=None, clock=None):
        self.work = Path(tempfile.mkdtemp(prefix="chronos-test-"))
        self.data_dir = Path(data_dir) if data_dir else self.work / "data"
        self.config = config
        self.environment = environment or {}
        self.clock = clock
        self.headers = {}  # for every request
        self.tls = None  # an ssl.SSLContext: the requests use HTTPS
        self.program = program or (clock.programs if clock else BUILD) / "bin" / "chronos"
        self.arguments = []  # further arguments of the command line
        self.process = None
        self.port = None
        self.log_path = self.work / "chronos.log"

    # --- life ---

    def command(self):
        line = [str(self.program), *self.arguments]
        if self.config is not None:
            path = self.work / "chronos.yaml"
            path.write_text(self.config)
            line += ["--config", str(path)]
        return line

    def full_environment(self):
        return {"PATH": os.environ["PATH"], "CHRONOS_CLUSTER_DATA_DIR": str(self.data_dir),
                "CHRONOS_SERVER_HTTP_ADDRESS": "127.0.0.1:0", "CHRONOS_STORAGE_BACKEND": BACKEND,
                "CHRONOS_CLUSTER_NODE_ID": "node-1", "CHRONOS_STORAGE_MIN_FREE": "16MiB", "TZ": "UTC",
                **{k: v for k, v in os.environ.items() if k.endswith("SAN_OPTIONS")},
                **(self.clock.environment if self.clock else {}), **self.environment}

    def spawn(self):
        """Starts the process without waiting."""
        with open(self.log_path, "ab") as log:
            self.log_from = log.tell()
            self.process = subprocess.Popen(self.command(), env=self.full_environment(), cwd=self.work, stdout=log,
                                            stderr=log, stdin=subprocess.DEVNULL)
        return self

    def start(self):
        self.spawn()
        self.port = int(wait_for(self._port, "the node to listen")[1])
        wait_for(lambda: self.get("/ready").status == 200, "the node to be ready")
        return self

    def _port(self):
        if self.process.poll() is not None:
            raise AssertionError(f"the node ended with {self.process.returncode}:\n{self.log()}")
        return re.search(r"listening .*port=(\d+)", self.log())

    def log(self):
        """The log of this start."""
        with open(self.log_path, "rb") as log:
            log.seek(self.log_from)
            return log.read().decode(errors="replace")

    def kill9(self):
        self.process.kill()
        self.process.wait()

    def supervisors(self):
        """The processes that own the node's commands."""
        return [pid for pid in map(lock_holder, self.data_dir.glob("runs/*.lock")) if pid]

    def kill_supervisors(self):
        for pid in self.supervisors():
            with contextlib.suppress(ProcessLookupError):  # one without runs ends with its daemon
                os.kill(pid, signal.SIGKILL)

    def crash(self):
        """Kills the daemon and its supervisors, so that no command survives."""
        self.kill9()
        self.kill_supervisors()
        wait_for(lambda: not self.supervisors(), "the supervisors to end")

    def terminate(self):
        self.process.send_signal(signal.SIGTERM)

    def wait_exit(self, deadline_s=None):
        return self.process.wait(timeout=deadline_s or DEADLINE_S)

    def stop(self):
        """Sends SIGTERM and returns the exit code."""
        self.terminate()
        return self.wait_exit(60)

    def close(self):
        if self.process and self.process.poll() is None:
            self.process.kill()
            self.process.wait()
        self.kill_supervisors()
        shutil.rmtree(self.work, ignore_errors=True)

    def __enter__(self):
        return self.start()

    def __exit__(self, *ignored):
        self.close()

    # --- requests ---

    def address(self):
        """For other programs, such as chronosctl."""
        return f"127.0.0.1:{self.port}"

    def connect(self, timeout):
        if self.tls:
            return http.client.HTTPSConnection("127.0.0.1", self.port, timeout=timeout, context=self.tls)
        return http.client.HTTPConnection("127.0.0.1", self.port, timeout=timeout)

    def request(self, method, path, body=None, headers=None, timeout=DEADLINE_S):
        connection = self.connect(timeout)
        try:
            data = None
            headers = {**self.headers, **(headers or {})}
            if body is not None:
                data = body if isinstance(body, (bytes, str)) else json.dumps(body)
                headers.setdefault("Content-Type", "application/json")
            connection.request(method, path, data, headers)
            response = connection.getresponse()
            answer = Answer(response.status, response.headers, response.read())
        finally:
            connection.close()
        if self.program in CURRENT_PROGRAMS:  # not an older version
            openapi.check(BUILD / "tests" / "chronos-openapi", method, path, answer)
            if answer.status == 422 and "CHRONOS_TEST_REFUSED" in os.environ:
                note_refusal(method, path, data, answer)
        return answer

    def get(self, path, **more):
        return self.request("GET", path, **more)

    def post(self, path, body=None, **more):
        return self.request("POST", path, body, **more)

    def put(self, path, body, **more):
        return self.request("PUT", path, body, **more)

    def patch(self, path, body, **more):
        return self.request("PATCH", path, body, **more)

    def delete(self, path, **more):
        return self.request("DELETE", path, **more)

    # --- common requests of tests ---

    def create(self, **job):
        """Creates a job and returns it; on failure shows the problem document."""
        answer = self.post("/api/v1/jobs", job)
        assert answer.status == 201, answer
        return answer.json

    def trigger(self, job, **body):
        answer = self.post(f"/api/v1/jobs/{job}/trigger", body or None)
        assert answer.status == 202, answer
        return answer.json

    def end_schedule(self, job):
        """No further time comes due. Disabling would also skip the runs that wait, of which a slow machine has some."""
        answer = self.patch(f"/api/v1/jobs/{job}", {"schedule": "@manually"})
        assert answer.status == 200, answer

    def await_approvals(self, job, count=1):
        """Returns the runs of the job that wait for approval, once there are so many."""
        def listed():
            runs = self.get(f"/api/v1/approvals?job={job}&consistent=true").json["approvals"]
            return len(runs) == count and runs
        return wait_for(listed, f"{count} runs of {job} to wait")

    def execution(self, identifier):
        answer = self.get(f"/api/v1/executions/{identifier}")
        assert answer.status == 200, answer
        return answer.json

    def executions(self, job=None, **query):
        """All runs of the job, newest first."""
        return self.all_pages(f"/api/v1/jobs/{job}/executions" if job else "/api/v1/executions", "executions", **query)

    def all_pages(self, path, member, **query):
        items, cursor = [], None
        while True:
            fields = {"limit": 1000, **query, **({"cursor": cursor} if cursor else {})}
            answer = self.get(path + "?" + "&".join(f"{k}={v}" for k, v in fields.items()))
            assert answer.status == 200, answer
            page = answer.json
            items += page[member]
            cursor = page["next_cursor"]
            if cursor is None:
                return items

    def ended(self, identifier, deadline_s=None):
        """Waits until the run has ended and returns it."""
        def over():
            run = self.execution(identifier)
            return run if run["status"] in ENDED else None
        return wait_for(over, f"the end of {identifier}", deadline_s)

    def metric(self, name):
        """The value of a metric, by its full name with labels."""
        for line in self.get("/metrics").body.decode().splitlines():
            if line.startswith(name + " "):
                return float(line.split()[-1])
        return None


class LocalServer:
    """A server on a loopback port with a handler of the test; runs for the duration of a `with`."""

    def __init__(self, handler):
        class Silent(handler):
            def log_message(self, *ignored):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Silent)
        self.server.socket.listen(socket.SOMAXCONN)  # beyond the default of 5, a connection waits for a real second
        self.server.daemon_threads = True
        self.address = f"127.0.0.1:{self.server.server_address[1]}"
        self.url = f"http://{self.address}"
        self.stop_serving = timeline.serve(self.server)

    def __enter__(self):
        return self

    def __exit__(self, *ignored):
        self.stop_serving()
        self.server.server_close()


class Receiver(LocalServer):
    """An HTTP server in the test that records requests; `answer(path, nth)` returns (status, headers, body)."""

    def __init__(self, answer=lambda path, nth: (200, {}, b"ok")):
        received = self.received = []

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def handle_any(self):
                body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
                received.append((self.command, self.path, dict(self.headers), body))
                status, headers, content = answer(self.path, len(received))
                self.send_response(status)
                for name, value in {"Content-Length": str(len(content)), **headers}.items():
                    self.send_header(name, value)
                self.end_headers()
                if self.command != "HEAD":
                    self.wfile.write(content)

            do_GET = do_POST = do_PUT = do_DELETE = do_PATCH = do_HEAD = handle_any

        super().__init__(Handler)


class TestCase(unittest.TestCase):
    maxDiff = None

    def problem(self, answer, status, code, contains=None, field=None):
        """Checks that the response is a problem document with this status and code."""
        self.assertEqual(answer.status, status, answer)
        self.assertEqual(answer.headers["Content-Type"], "application/problem+json")
        document = answer.json
        self.assertEqual(document["code"], code, document)
        self.assertEqual(document["status"], status)
        if contains:
            self.assertIn(contains, answer.body.decode())
        if field:
            self.assertIn(field, [e["field"] for e in document.get("errors", [])], document)
        return document
