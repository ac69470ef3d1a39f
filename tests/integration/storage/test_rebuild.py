# ctest: tier=ci
"""The state is a cache: after a power cut, or if it is damaged, the node rebuilds it from its snapshots and the log."""
import contextlib
import fcntl
import http.client
import signal
import subprocess
import unittest

from support.harness import BACKEND, BUILD, Node, TestCase, wait_for

QUIET = {"schedule": "@manually", "command": "echo pay-1000"}
STORE = {"lmdb": "data.mdb", "sqlite": "store.db"}[BACKEND]


def names(node):
    return sorted(job["name"] for job in node.get("/api/v1/jobs?limit=1000").json["jobs"])


@contextlib.contextmanager
def blocked(path):
    """Another process that opens the file waits until the end of the block. Yields a function that says whether one does."""
    with open(path, "rb") as file:
        fcntl.fcntl(file, fcntl.F_SETSIG, signal.SIGURG)  # SIGIO would end this process
        fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        yield lambda: fcntl.fcntl(file, fcntl.F_GETLEASE) != fcntl.F_WRLCK


class Rebuild(TestCase):
    def setUp(self):
        self.node = Node()
        self.addCleanup(self.node.close)
        self.node.start()

    def cut_power(self):
        """The process ends, and the state was in use under another boot."""
        self.node.kill9()
        mark = self.node.data_dir / "state-in-use"
        mark.write_text(mark.read_text().replace("boot ", "boot 0"))
        for page in self.node.data_dir.glob("state-*/*"):  # what a disk can have of a file that was never synced
            if page.name == STORE:
                page.write_bytes(b"\xff" * 8192 + page.read_bytes()[8192:])

    def test_from_the_log(self):
        made = [self.node.create(name=f"job-{i}", **QUIET)["name"] for i in range(5)]
        self.cut_power()
        self.node.start()
        self.assertEqual(names(self.node), made)
        self.assertIn("rebuilding the state", self.node.log())

    def test_from_a_snapshot(self):
        self.node.create(name="before", **QUIET)
        self.assertEqual(self.node.post("/api/v1/cluster/snapshot").status, 201)
        self.node.create(name="after", **QUIET)
        self.cut_power()
        self.node.start()
        self.assertEqual(names(self.node), ["after", "before"])
        self.assertIn("the state was rebuilt from a snapshot", self.node.log())

    def test_ready_says_so(self):
        self.node.create(name="kept", **QUIET)
        self.cut_power()
        self.node.environment["CHRONOS_SERVER_HTTP_ADDRESS"] = f"127.0.0.1:{self.node.port}"
        with blocked(self.node.data_dir / "plugin-calls") as is_awaited:  # the node reads it between the rebuild and its start
            self.node.spawn()
            wait_for(is_awaited, "the node to open the file")
            self.problem(self.node.get("/ready"), 503, "NOT_READY", "its state")
            self.assertEqual(self.node.get("/live").status, 200)
        wait_for(lambda: "chronos started" in self.node.log(), "the node to start")
        wait_for(lambda: self.node.get("/ready").status == 200, "the node to be ready")

    def test_a_clean_stop_needs_nothing(self):
        self.node.create(name="kept", **QUIET)
        self.assertEqual(self.node.stop(), 0)
        self.assertFalse((self.node.data_dir / "state-in-use").exists())
        self.node.start()
        self.assertEqual(names(self.node), ["kept"])
        self.assertNotIn("rebuil", self.node.log())
        self.node.kill9()  # the process alone
        self.node.start()
        self.assertNotIn("rebuil", self.node.log())

    def node_in_memory(self):
        node = Node(f"plugins: {{load: [{{path: {BUILD}/tests/abi/plugins/storage_memory.so}}]}}\n",
                    environment={"CHRONOS_STORAGE_BACKEND": "memory"})
        self.addCleanup(node.close)
        return node

    def test_storage_that_keeps_nothing(self):
        node = self.node_in_memory().start()
        node.create(name="in-the-log", **QUIET)
        self.assertEqual(node.stop(), 0)
        node.start()
        self.assertEqual(names(node), ["in-the-log"])
        self.assertEqual(node.post("/api/v1/cluster/snapshot").status, 201)
        node.create(name="later", **QUIET)
        for end in (node.stop, node.kill9, node.stop):
            end()
            node.start()
            self.assertEqual(names(node), ["in-the-log", "later"])

        file = node.work / "fetched"
        subprocess.run([BUILD / "bin" / "chronosctl", "-s", f"127.0.0.1:{node.port}", "cluster", "snapshot", "-f", file], check=True,
                       capture_output=True, timeout=60)
        restored = self.node_in_memory()
        restored.arguments = ["--restore-snapshot", str(file)]
        restored.start()
        for _ in range(2):  # its log begins behind the snapshot
            self.assertEqual(names(restored), ["in-the-log", "later"])
            restored.stop()
            restored.arguments = []
            restored.start()
        self.assertIn("the state was rebuilt from a snapshot", restored.log())

    def test_a_changed_byte(self):
        """The node never runs another command than the one that it was given."""
        self.node.create(name="pay", **QUIET)
        self.assertEqual(self.node.stop(), 0)
        changed = 0
        for path in self.node.data_dir.glob("state-*/" + STORE):
            data = path.read_bytes()
            changed += data.count(b"pay-1000")
            path.write_bytes(data.replace(b"pay-1000", b"pay-9000"))
        self.assertGreater(changed, 0)
        self.node.spawn()
        if self.node_ends_or_is_ready() is not None:  # it has met the row
            self.node.start()
        else:
            self.node.port = int(self.node._port()[1])
            with self.assertRaises((http.client.HTTPException, OSError)):
                self.node.post("/api/v1/jobs/pay/trigger")
            wait_for(lambda: self.node.process.poll() is not None, "the node to end")
            self.node.start()
        self.assertEqual(self.node.get("/api/v1/jobs/pay").json["config"]["command"], "echo pay-1000")

    def node_ends_or_is_ready(self):
        wait_for(lambda: self.node.process.poll() is not None or "listening" in self.node.log(), "the node to start or to end")
        return self.node.process.poll()


if __name__ == "__main__":
    unittest.main()
