# ctest: tier=ci once
"""A node without a free file descriptor: its API answers 503, the log says why, and it recovers without a restart."""
import os
import resource
import select
import socket
import unittest

from support.harness import Node, TestCase, wait_for

LINE = "no file descriptor is free: HTTP connections are refused"
REFUSALS = 30
LISTENS = "0A"  # in /proc/net/tcp


class DescriptorsTest(TestCase):
    def setUp(self):
        self.node = Node()
        self.addCleanup(self.node.close)
        self.node.start()

    def clients(self):
        """The ports of the clients whose connections the node has open."""
        ours = f"0100007F:{self.node.port:04X}"
        with open("/proc/net/tcp") as table:
            rows = [line.split() for line in table]
        return {int(row[2].split(":")[1], 16) for row in rows if row[1] == ours and row[3] != LISTENS and row[9] != "0"}

    def test_all_in_use(self):
        wait_for(lambda: not self.clients(), "the node to close the connections of its start")
        pid = self.node.process.pid
        before = resource.prlimit(pid, resource.RLIMIT_NOFILE)
        folder = f"/proc/{pid}/fd"
        # One descriptor stays free, because the node notices the lack only when it has accepted a connection.
        limit = max(int(name) for name in os.listdir(folder)) + 2
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (limit, before[1]))
        idle = {}
        self.addCleanup(lambda: [connection.close() for connection in idle.values()])

        def are_all_in_use():
            """Connections that the node has refused but not yet closed do not count: closing them frees descriptors."""
            for connection in select.select(list(idle.values()), [], [], 0)[0]:
                del idle[connection.getsockname()[1]]
                connection.close()
            if self.clients() != idle.keys():
                return False
            if len(os.listdir(folder)) < limit:
                connection = socket.create_connection(("127.0.0.1", self.node.port))
                idle[connection.getsockname()[1]] = connection
                return False
            return LINE in self.node.log()
        for _ in range(REFUSALS):
            wait_for(are_all_in_use, "all descriptors to be in use, and the log to name the cause")
            self.problem(self.node.get("/api/v1/jobs"), 503, "OVERLOADED")
        self.assertIn("LimitNOFILE=", self.node.log())
        self.assertLess(self.node.log().count(LINE), REFUSALS / 2, "each refusal has its own line")
        resource.prlimit(pid, resource.RLIMIT_NOFILE, before)
        wait_for(lambda: self.node.get("/api/v1/jobs").status == 200, "the API to answer again")
        self.assertEqual(self.node.stop(), 0)


if __name__ == "__main__":
    unittest.main()
