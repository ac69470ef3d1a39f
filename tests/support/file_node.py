"""A node that runs with --jobs."""
import ctypes
import http.client
import os
import re
import signal
import socket
import subprocess

from support.harness import BUILD, DEADLINE_S, Node, wait_for

CLONE_NEWNET, CLONE_NEWNS = 0x40000000, 0x20000


def isolate():
    """chronosctl finds such a node by itself, so other tests must not see it. False: not permitted."""
    if ctypes.CDLL(None).unshare(CLONE_NEWNET | CLONE_NEWNS) != 0:
        return False
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    return True


class FileNode(Node):
    """Its requests use the socket in the data directory. Without a `text` it has no --jobs."""

    def __init__(self, text, name="crontab", arguments=(), **more):
        super().__init__(**more)
        self.file = self.work / name
        self.prefix = []
        self.arguments = list(arguments)
        if text is not None:
            self.write(text)
            self.arguments += ["--jobs", name]

    def command(self):
        return [*self.prefix, *super().command()]

    def full_environment(self):
        return {name: value for name, value in super().full_environment().items() if value is not None}

    def _port(self):
        if "chronos started" in (log := self.log()) and "listening" not in log:
            return re.match("(0)", "0")
        return super()._port() or re.search(r'"listening".*"port":(\d+)', self.log())

    def connect(self, timeout):
        connection = http.client.HTTPConnection("localhost", timeout=timeout)
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(timeout)
        connection.sock.connect(str(self.data_dir / f"chronos-api-{self.port}.sock"))
        return connection

    def write(self, text):
        draft = self.work / "draft"
        draft.write_bytes(text.encode())
        draft.rename(self.file)

    def hang_up(self, text):
        self.write(text)
        self.process.send_signal(signal.SIGHUP)

    def reload(self, text):
        before = self.log().count("jobs file applied")
        self.hang_up(text)
        wait_for(lambda: self.log().count("jobs file applied") > before, "the reload")

    def jobs(self):
        return self.get("/api/v1/jobs?limit=1000&consistent=true").json["jobs"]

    def job(self, prefix):
        [job] = (job for job in self.jobs() if job["name"].startswith(prefix))
        return job

    def output(self, prefix):
        return self.ended(self.trigger(self.job(prefix)["name"])["id"])["output"]

    def file_problems(self):
        return [str(problem) for problem in self.get("/api/v1/problems").json["problems"] if problem["kind"] == "jobs_file"]

    def ctl(self, *words, **more):
        """Without a token; `more` is for subprocess.run."""
        server = ["--server", f"unix://{self.data_dir}/chronos-api-{self.port}.sock"] if more.pop("names_server", True) else []
        environment = {"HOME": str(self.work), **{name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}}
        done = subprocess.run([more.pop("program", BUILD / "bin/chronosctl"), *server, *words], env=environment, cwd="/", text=True, check=False,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=3 * DEADLINE_S, **more)
        assert done.returncode == 0, done
        return done.stdout
