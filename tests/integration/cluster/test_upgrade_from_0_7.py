# ctest: tier=long part=release once release builds timeout=1200
"""The tests of rolling upgrades with nodes and agents of 0.7.0."""
import unittest

from support.cases import upgrade
from support.cases import upgrade_agents
from support.releases import RELEASE_0_7


class UnderLoad(upgrade.UnderLoad):
    release = RELEASE_0_7


class WithAlerts(upgrade.WithAlerts):
    release = RELEASE_0_7
    NEW_FIELDS = ({"schedule": "@manually", "failover_after": "never"},)


class WithCommands(upgrade.WithCommands):
    release = RELEASE_0_7


class WithAgents(upgrade.WithAgents):
    release = RELEASE_0_7


class OldAgents(upgrade_agents.OldAgents):
    release = RELEASE_0_7


if __name__ == "__main__":
    unittest.main()
