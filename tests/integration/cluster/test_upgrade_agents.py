# ctest: tier=long part=release once release builds timeout=900
"""Agents of the newest release under a node of this build, and the lines that they have adopted. These agents have no stepped clock, so
adoptions wait for real minutes."""
import unittest

from support.cases.upgrade_agents import OldAgents  # noqa: F401 (these cases run here)


if __name__ == "__main__":
    unittest.main()
