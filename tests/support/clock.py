"""A clock that the test steps. It also runs by itself, as the machine's does.

    with Clock() as clock, Node(clock=clock) as node:
        clock.step(30)        # 30 s pass at once: timeouts, leases and fixed timers expire
        clock.set(midnight)   # only the wall clock changes, as with `date -s`

Node, Member, Cluster and Agent take `clock=`, and then run the programs that are linked with tests/clock/. All that share a clock see
the same time. Commands of jobs, libcurl and the timers of plugins keep the machine's time.
"""
import ctypes
import mmap
import os
import tempfile
import time

from support.harness import BUILD, wait_for


class Offsets(ctypes.Structure):
    """struct stepped_offsets"""
    _fields_ = (("passed_ms", ctypes.c_int64), ("set_ms", ctypes.c_int64), ("frozen_ms", ctypes.c_int64))


class Clock:
    programs = BUILD / "stepped"  # with bin/ and lib/, as the build itself

    def __init__(self, now=None, folder=None):
        descriptor, self.path = tempfile.mkstemp(prefix="chronos-clock-", dir=folder)
        os.fchmod(descriptor, 0o644)  # for programs that run as other users
        os.ftruncate(descriptor, ctypes.sizeof(Offsets))
        self.offsets = Offsets.from_buffer(mmap.mmap(descriptor, 0))
        os.close(descriptor)
        self.environment = {"STEPPED_CLOCK": self.path}
        if now is not None:
            self.set(now)

    def now(self):
        """The wall clock, in seconds since 1970."""
        return time.time() + (self.offsets.passed_ms + self.offsets.set_ms) / 1000

    def step(self, seconds):
        """Lets time pass. A step of more than a lease or an election timeout is a stall of each machine that has this clock."""
        assert seconds >= 0
        self.offsets.passed_ms += round(seconds * 1000)

    def set(self, moment):
        self.offsets.set_ms += round((moment - self.now()) * 1000) + 1  # never before `moment`

    def step_until(self, condition, what, step_s=1):
        """As wait_for, with a step after each look."""
        def looks():
            value = condition()
            if not value:
                self.step(step_s)
            return value
        return wait_for(looks, what)

    def close(self):
        os.unlink(self.path)

    def __enter__(self):
        return self

    def __exit__(self, *ignored):
        self.close()
