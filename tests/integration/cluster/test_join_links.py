# ctest: tier=ci once
"""A node that joins has two pairs of links from the leader for a moment: those of the invitation, and those to the member.
It must find its leader in whatever order they begin and end."""
import os
import select
import signal
import socket
import threading
import unittest
from pathlib import Path

from support.harness import DEADLINE_S, TestCase, wait_for
from support.members import Member

LANES = 2


def carry(outer, inner):
    """Passes bytes both ways until one side closes."""
    with outer, inner:
        try:
            while True:
                for source in select.select([outer, inner], [], [])[0]:
                    if not (data := source.recv(65536)):
                        return
                    (inner if source is outer else outer).sendall(data)
        except OSError:
            pass


class Relay:
    """Stands before a node's port, and lets the test decide when each connection gets through."""

    def __init__(self, node):
        self.target = (node.host, int(node.raft.rsplit(":", 1)[1]))
        self.listener = socket.create_server((node.host, 0))
        self.listener.settimeout(DEADLINE_S)
        self.address = f"{node.host}:{self.listener.getsockname()[1]}"

    def accept(self):
        """The next connection of each lane, and one to the node for each."""
        return [(self.listener.accept()[0], socket.create_connection(self.target)) for _ in range(LANES)]

    @staticmethod
    def release(pairs):
        for pair in pairs:
            threading.Thread(target=carry, args=pair, daemon=True).start()


class JoinLinks(TestCase):
    def test_the_old_links_end_in_the_turn_in_which_the_new_ones_begin(self):
        leader, guest = Member(1, bootstrap=True), Member(2)
        self.addCleanup(leader.close)
        self.addCleanup(guest.close)
        relay = Relay(guest)
        self.addCleanup(relay.listener.close)
        guest.environment["CHRONOS_CLUSTER_RAFT_ADVERTISE"] = relay.address
        guest.begin()
        leader.start()
        request = {"node_id": guest.name, "address": relay.address}
        join = threading.Thread(target=leader.post, args=("/api/v1/cluster/join", request))
        join.start()
        invitation = relay.accept()
        for outer, inner in invitation: # the introductions
            inner.sendall(outer.recv(65536))
        for outer, inner in invitation:
            outer.sendall(inner.recv(65536))
        member = relay.accept()
        join.join()
        wait_for(lambda: sockets_of(guest, relay) == 2 * LANES, "the guest to accept all connections")

        # The guest gets no processor for a moment.
        guest.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, guest.process.pid, os.WSTOPPED)
        for outer, inner in invitation:
            outer.close()
            inner.close()
        for outer, inner in member:
            inner.sendall(outer.recv(65536))
        guest.process.send_signal(signal.SIGCONT)
        relay.release(member)

        wait_for(lambda: "admitted to the cluster" in guest.log(), "the admission")
        wait_for(lambda: "follows a leader" in guest.log(), "the guest to follow the leader")


def sockets_of(node, relay):
    """Connections to the node's port that it has accepted: those in the backlog have no inode."""
    local = f"{socket.inet_aton(node.host)[::-1].hex()}:{relay.target[1]:04x}".upper()
    rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return len({row[9] for row in rows if row[1] == local and row[3] == "01" and row[9] != "0"})


if __name__ == "__main__":
    unittest.main(verbosity=2)
