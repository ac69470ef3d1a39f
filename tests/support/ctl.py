"""Runs chronosctl for its tests, with a node that the tests of a class share and that has no jobs when a test begins."""
import os
import pty
import subprocess
import threading
import time

from support.clock import Clock
from support.harness import BUILD, DEADLINE_S, Node, TestCase

CTL = BUILD / "bin" / "chronosctl"
DONE, REFUSED, USAGE, UNREACHABLE, RUN_FAILED, NOT_FOUND, DIFFERENT = range(7)


class CtlCase(TestCase):
    environment = {}
    program = CTL
    has_clock = False  # the node has `clock`, which begins a day ago: a time that it has passed is also over for chronosctl

    @classmethod
    def setUpClass(cls):
        cls.clock = cls.enterClassContext(Clock(time.time() - 86400)) if cls.has_clock else None
        cls.node = Node(environment=cls.environment, clock=cls.clock).start()
        cls.server = f"127.0.0.1:{cls.node.port}"

    @classmethod
    def tearDownClass(cls):
        cls.node.close()

    def tearDown(self):
        for job in self.node.get("/api/v1/jobs?limit=1000").json["jobs"]:
            self.node.delete(f"/api/v1/jobs/{job['id']}?cancel=true")

    def ctl(self, *words, code=DONE, stdin="", server=None, environment=None):
        """Returns standard output and standard error; checks the exit code."""
        full = {"PATH": os.environ["PATH"], "CHRONOSCTL_SERVER": server or self.server, **(environment or {}),
                **{k: v for k, v in os.environ.items() if k.endswith("SAN_OPTIONS")}}
        done = subprocess.run([str(self.program), *words], input=stdin.encode(), capture_output=True, env=full, timeout=DEADLINE_S)
        self.assertEqual(done.returncode, code, (words, done.stdout, done.stderr))
        return done.stdout.decode(errors="surrogateescape"), done.stderr.decode()

    def out(self, *words, **more):
        return self.ctl(*words, **more)[0]

    def err(self, *words, **more):
        out, err = self.ctl(*words, **more)
        self.assertEqual(out, "")
        return err

    def job(self, name):
        answer = self.node.get(f"/api/v1/jobs/{name}")
        self.assertEqual(answer.status, 200, answer)
        return answer.json

    def file(self, name, text):
        path = self.node.work / name
        path.write_text(text)
        return str(path)

    def answering(self, *words, meanwhile=lambda: None, answer="", code=DONE):
        """Standard output and error of a command that asks on a terminal; `meanwhile` runs while the question stands."""
        master, slave = pty.openpty()
        full = {"PATH": os.environ["PATH"], "CHRONOSCTL_SERVER": self.server}
        process = subprocess.Popen([str(CTL), *words], stdin=slave, stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=full)
        os.close(slave)
        asked = b""
        while not asked.endswith(b"[y/N] "):
            piece = process.stderr.read1()
            self.assertTrue(piece, asked)
            asked += piece
        meanwhile()
        os.write(master, answer.encode())
        out, err = process.communicate(timeout=DEADLINE_S)
        os.close(master)
        self.assertEqual(process.returncode, code, (out, asked, err))
        return out.decode(), (asked + err).decode()

    def on_a_terminal(self, *words, environment=None):
        """The output of chronosctl when standard output is a terminal."""
        master, slave = pty.openpty()
        written = bytearray()

        def drain():
            try:
                while piece := os.read(master, 65536):
                    written.extend(piece)
            except OSError:  # the other end was closed
                pass
        full = {"PATH": os.environ["PATH"], "TERM": "xterm", **(environment or {})}
        process = subprocess.Popen([str(CTL), "-s", self.server, *words], stdout=slave, stderr=slave, env=full)
        os.close(slave)
        reader = threading.Thread(target=drain)
        reader.start()
        process.wait(timeout=DEADLINE_S)
        reader.join()
        os.close(master)
        return bytes(written)
