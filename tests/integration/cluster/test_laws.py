# ctest: tier=ci once release timeout=900
"""Gives jobs random features, does random things to a cluster of three nodes, and checks twelve laws after each step. laws/case.py has the
settings."""
import unittest

from support.laws.case import Laws
from support.laws.world import World


class LawsTest(Laws, unittest.TestCase):
    new_world, seeds = World, 3
    kept_steps = ("rename-outside-of-source.json", "agent-drops-due-time.json", "first-homes.json", "jobs-that-stay.json", "all-nodes-in-a-drain.json",
                  "step-in-excluded-hours.json")


if __name__ == "__main__":
    unittest.main()
