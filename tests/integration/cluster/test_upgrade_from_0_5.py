# ctest: tier=long part=release once release builds timeout=1200
"""The tests of rolling upgrades with nodes and agents of 0.5.0."""
import unittest

from support.cases import upgrade
from support.cases import upgrade_agents
from support.releases import RELEASE_0_5


class UnderLoad(upgrade.UnderLoad):
    release = RELEASE_0_5


class WithAlerts(upgrade.WithAlerts):
    release = RELEASE_0_5
    NEW_FIELDS = ({"schedule": "@manually", "placement": "spread"},)


class WithAgents(upgrade.WithAgents):
    release = RELEASE_0_5


class OldAgents(upgrade_agents.OldAgents):
    release = RELEASE_0_5


if __name__ == "__main__":
    unittest.main()
