# ctest: once release builds long timeout=1200
"""The tests of rolling upgrades with nodes and agents of 0.6.0."""
import unittest

import test_upgrade
import test_upgrade_agents
from releases import RELEASE_0_6


class UnderLoad(test_upgrade.UnderLoad):
    release = RELEASE_0_6


class WithAlerts(test_upgrade.WithAlerts):
    release = RELEASE_0_6
    NEW_FIELDS = ({"schedule": "@manually", "failover_after": "1m"},)


class WithCommands(test_upgrade.WithCommands):
    release = RELEASE_0_6


class WithAgents(test_upgrade.WithAgents):
    release = RELEASE_0_6


class OldAgents(test_upgrade_agents.OldAgents):
    release = RELEASE_0_6


if __name__ == "__main__":
    unittest.main()
