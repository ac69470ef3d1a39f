"""Real agents for tests.

    with Node(config=LISTENS) as node, Agent("web-1").join(token(node)) as agent:
        node.create(name="j", schedule="@manually", command="true", placement={"hosts": ["web-1"]})

Jobs run as the user of the test. Each agent has its own data directory, and close() ends its commands, too.
"""
import itertools
import json
import os
import pwd
import re
import select
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
from pathlib import Path

from support.harness import BUILD, DEADLINE_S, wait_for

PROGRAM = BUILD / "lib" / "chronos" / "chronos-agent"
USER = pwd.getpwuid(os.geteuid()).pw_name
LISTENS = 'agents: {address: "127.0.0.1:0"}\n'  # for the configuration of a node
SANITIZER_REPORT = re.compile(r"^.*(Sanitizer|: runtime error: )", re.MULTILINE)
token_numbers = itertools.count(1)


def check_sanitizers(errors):
    """An agent survives the crash of its network process or of a supervisor, so only their standard error tells."""
    report = SANITIZER_REPORT.search(errors)
    assert not report, errors[report.start():][:8000]


def token(node, **fields):
    """Creates a host token, by default for any name and 100 uses, and returns the word for `join`."""
    wait_for(lambda: node.get("/api/v1/host-key").json["addresses"], "the node to publish its address for agents")
    answer = node.post("/api/v1/host-tokens", {"name": f"token-{next(token_numbers)}", "names": "*", "uses": 100, **fields})
    assert answer.status == 201, answer
    return answer.json["token"]


class Agent:
    """`wrapper` comes before each command line, such as ["ip", "netns", "exec", "a"]; it must exec the program."""

    def __init__(self, name, environment=None, wrapper=(), program=PROGRAM, clock=None):
        if clock:
            program, environment = clock.programs / PROGRAM.relative_to(BUILD), {**clock.environment, **(environment or {})}
        self.name, self.wrapper, self.program = name, list(wrapper), program
        self.work = Path(tempfile.mkdtemp(prefix="chronos-agent-"))
        self.data_dir = self.work / "data"
        self.log_path = self.work / "agent.log"
        self.environment = {"PATH": os.environ["PATH"], "ASAN_OPTIONS": "handle_segv=2",  # a supervisor would reset the handler
                            **{k: v for k, v in os.environ.items() if k.endswith("SAN_OPTIONS")}, **(environment or {})}
        self.process = None

    def line(self, *arguments):
        return [*self.wrapper, str(self.program), *arguments, "--data-dir", str(self.data_dir)]

    def call(self, *arguments, input=""):
        """Runs `chronos agent ARGUMENTS`, and returns the CompletedProcess."""
        done = subprocess.run(self.line(*arguments), env=self.environment, input=input, capture_output=True, text=True, timeout=2 * DEADLINE_S)
        check_sanitizers(done.stderr)
        return done

    def join(self, *arguments):
        """`arguments`: the token, and flags."""
        settings = self.data_dir / "agent.yaml"
        if not settings.exists():
            self.data_dir.mkdir(mode=0o700, exist_ok=True)
            settings.touch(0o600)
            settings.write_text(f"users: [{USER}]\n")
        done = self.call("join", *arguments, "--name", self.name)
        if done.returncode != 0:
            self.close()
            raise AssertionError(f"join ended with {done.returncode}: {done.stderr}")
        return self

    def spawn(self):
        """Starts the agent without waiting."""
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(self.line("run"), env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return self

    def start(self):
        self.spawn().wait_state("connected")
        return self

    def status(self):
        return json.loads(self.call("status", "--json").stdout)

    def wait_state(self, state, **members):
        """Waits until `status --json` has this state and these members, and returns it."""
        def reached():
            assert self.process.poll() is None, f"the agent ended with {self.process.returncode}:\n{self.log()}"
            status = self.status()
            return status if {"state": state, **members}.items() <= status.items() else None
        try:
            return wait_for(reached, f"{self.name} to be {state} {members or ''}")
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.log()}") from None

    def log(self):
        """The log of all starts."""
        return self.log_path.read_text(errors="replace") if self.log_path.exists() else ""

    def network_pid(self):
        children = Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split()
        return next(int(pid) for pid in children if Path(f"/proc/{pid}/comm").read_text() == "chronos-network\n")

    def supervisor_pids(self):
        """The processes, other than the keeper, that have a slot of this agent open."""
        if not any(is_read(path) for path in self.data_dir.glob("runs/*.control")):
            return []
        pids = [int(name) for name in os.listdir("/proc") if name.isdigit()]
        return [pid for pid in pids if has_open(pid, str(self.data_dir / "runs"), ".result") and pid != self.process.pid]

    def kill9(self):
        """Kills the keeper. Its commands continue."""
        self.process.kill()
        self.process.wait()

    def stop(self):
        self.process.terminate()
        return self.process.wait(DEADLINE_S)

    def close(self):
        if self.process:
            self.kill9()
            for pid in self.supervisor_pids():
                try:
                    os.kill(pid, signal.SIGTERM)  # it ends its command
                except ProcessLookupError:
                    pass
        log = self.log()
        shutil.rmtree(self.work, ignore_errors=True)
        check_sanitizers(log)

    def __enter__(self):
        try:
            return self.start()
        except BaseException:
            self.close()
            raise

    def __exit__(self, kind=None, *ignored):
        if kind:
            print(f"--- agent {self.name}\n{self.log()[-4000:]}", flush=True)
        self.close()


def is_read(fifo):
    try:
        os.close(os.open(fifo, os.O_WRONLY | os.O_NONBLOCK))
        return True
    except OSError:
        return False


def has_open(pid, folder, suffix):
    try:
        return any(os.path.dirname(path) == folder and path.endswith(suffix) for path in map(os.readlink, Path(f"/proc/{pid}/fd").iterdir()))
    except OSError:
        return False


class Proxy:
    """An HTTP proxy on loopback for CONNECT to loopback, through which a test can cut an agent's link."""

    def __init__(self):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        self.requests, self.clients = [], []
        self.refusal = None  # a status line, such as "403 Forbidden"
        self.silent = []  # clients whose tunnels drop all bytes
        self.drops_from_agent = False
        self.drops_after = None  # once the node sends so many bytes at once, the proxy drops those of the agent
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            try:
                client, _ = self.listener.accept()
            except OSError:
                return
            self.clients.append(client)
            threading.Thread(target=self.serve, args=(client,), daemon=True).start()

    def serve(self, client):
        try:
            with client:
                request = client.recv(8192).decode()
                self.requests.append(request)
                host, port = request.split()[1].split(":")
                if self.refusal or not host.startswith("127."):
                    client.sendall(f"HTTP/1.1 {self.refusal or '403 Forbidden'}\r\n\r\n".encode())
                    return
                with socket.create_connection((host, int(port))) as node:
                    client.sendall(b"HTTP/1.1 200 Connection established\r\n\r\n")
                    self.relay(client, node)
        except (OSError, IndexError):
            pass

    def relay(self, client, node):
        while True:
            for source in select.select([client, node], [], [])[0]:
                data = source.recv(65536)
                if not data:
                    return
                self.drops_from_agent |= source is node and self.drops_after is not None and len(data) >= self.drops_after
                if client not in self.silent and not (source is client and self.drops_from_agent):
                    (node if source is client else client).sendall(data)

    def cut(self, refusal="503 Service Unavailable"):
        """Closes the tunnels, and refuses new ones until mend()."""
        self.refusal = refusal
        self.silent = self.silent + self.clients  # a tunnel may still read bytes from before
        while self.clients:
            try:
                self.clients.pop().shutdown(socket.SHUT_RDWR)
            except OSError:
                pass

    def silence(self):
        """The open tunnels stay open, and pass nothing on. New ones work."""
        self.silent = self.clients[:]

    def mend(self):
        self.refusal, self.drops_after, self.drops_from_agent = None, None, False

    def close(self):
        self.cut()
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()
