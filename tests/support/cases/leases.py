"""The part of integration/cluster/test_leases.py that other tests use too."""
import os


LEASE = "  lease_timeout: 5s"  # with this lease, a stall of one second cancels the runs of a node


def is_alive(pid):
    try:
        os.kill(pid, 0)
        return True
    except ProcessLookupError:
        return False
