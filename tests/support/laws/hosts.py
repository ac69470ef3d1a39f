"""What the user knows of the hosts. Operations change only the last one, so each placement has a host that takes its runs."""
from dataclasses import dataclass, field
from fnmatch import fnmatch

from support.laws.commands import HOSTS

CHANGING_HOST = HOSTS[-1]
LABELS = {"tags": {"role": "web"}, "for": {"team": "ops"}}  # of a host that has just joined


@dataclass
class Host:
    name: str
    labels: set = field(default_factory=lambda: set(LABELS))
    is_drained: bool = False

    def matches(self, placement):
        return fnmatch(self.name, placement["hosts"][0]) and placement.keys() & LABELS.keys() <= self.labels

    def takes(self, placement):
        return not self.is_drained and self.matches(placement)


def takers(hosts, placement):
    return {host.name for host in hosts.values() if host.takes(placement)}


def hosts_with(run, member, *values):
    """The hosts of an ended run whose result has one of these values."""
    return {result["host"] for result in run["host_runs"] if result[member] in values}
