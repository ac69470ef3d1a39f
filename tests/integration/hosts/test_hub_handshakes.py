# ctest: tier=ci part=threads once
"""The thread that accepts agents, when it is behind. ThreadSanitizer runs this test, too."""
import signal
import socket
import ssl
import time
import unittest
from contextlib import ExitStack, suppress

from support.harness import DEADLINE_S, Node, TestCase, wait_for
from support.swarm import Swarm
from support.cases.hub import LISTENS, agents_address, run_on, token

CALLERS, HANDSHAKE_RECORD = 600, b"\x16"


def client_hello():
    sent = ssl.MemoryBIO()
    with suppress(ssl.SSLWantReadError):
        ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), sent, server_hostname="node").do_handshake()
    return sent.read()


class Handshakes(TestCase):
    def test_an_agent_that_resumes_goes_before_a_queue_of_new_callers(self):
        with Node(config=LISTENS) as node, ExitStack() as stack:
            swarm = stack.enter_context(Swarm(token(node, "web"), prefix="web-", hold=True)).reach(up=1)
            run = run_on(node, "web", "web-1")
            swarm.reach(assigned=1)
            address, hello = tuple(agents_address(node).split(":")), client_hello()
            node.process.send_signal(signal.SIGSTOP)
            try:
                callers = [stack.enter_context(socket.create_connection(address, DEADLINE_S)) for _ in range(CALLERS)]
                for caller in callers:
                    caller.sendall(hello)
                swarm.order("drop")
                swarm.reach(closed=1)
                late = time.monotonic() + 1.3
                wait_for(lambda: time.monotonic() > late, "all callers to have waited for a second")
            finally:
                node.process.send_signal(signal.SIGCONT)
            answered = sum(caller.recv(1) == HANDSHAKE_RECORD for caller in callers)
            self.assertTrue(0 < answered < CALLERS, answered)
            self.assertEqual(swarm.reach(links=2, resumed=1).counts["closed"], 1)
            swarm.order("finish")
            self.assertEqual(node.ended(run)["status"], "success")


if __name__ == "__main__":
    unittest.main()
