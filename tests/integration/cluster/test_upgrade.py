# ctest: tier=ci once release builds timeout=900
"""A cluster of the newest release is upgraded node by node, and then its agents. Old and new nodes each lead, while jobs run and clients write."""
import unittest

from support.cases.upgrade import UnderLoad, WithCommands, WithAlerts, WithAgents  # noqa: F401 (these cases run here)


if __name__ == "__main__":
    unittest.main()
